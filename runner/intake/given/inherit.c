/* Carries settings over from an assignment's previous tests to the new ones. It composes the new
 * testmesh.ini, checks that no inherited line names a file that has disappeared, and copies the
 * bundle (compressed tar file) with that testmesh.ini at its sorted position. */
#include "runner/intake/given/inherit.h"

#include "proto/base/ini.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "runner/intake/bundle/bundle_walk.h"
#include "runner/intake/given/given.h"
#include "runner/intake/given/placement.h"

#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define NEW_FILE        "inherited.zst.tmp"
#define NAME_SEPARATORS " \t\n,;\"'/\\"

/* ---- the text -------------------------------------------------------------------------------- */

struct hiding {
    struct buf conceal, hidden; /* the lines of the key `conceal` and of the section [hidden] */
};

static int copy_row(void *arg, const struct ini_row *row, struct err *err)
{
    struct hiding *self = arg;
    const char *value = row->value + strspn(row->value, "\n");
    (void)err;
    if (row->setting == SETTING_HIDDEN)
        buf_printf(&self->hidden, "%s = %s\n", row->key, value);
    else if (row->setting == SETTING_UNKNOWN_KEY && strcasecmp(row->key, "conceal") == 0)
        buf_printf(&self->conceal, "conceal = %s\n", value);
    return 0;
}

static void hiding_fini(struct hiding *self)
{
    buf_fini(&self->conceal);
    buf_fini(&self->hidden);
}

unsigned inherit_text(const char *own, const char *previous, struct buf *out)
{
    __attribute__((cleanup(hiding_fini))) struct hiding before = {0}, now = {0};
    assert(out->len == 0);
    buf_puts(out, own ? own : previous);
    if (!own)
        return 1;
    if (ini_has_section(own, "hidden"))
        return 0;
    ini_read_all(previous, copy_row, &before);
    ini_read_all(own, copy_row, &now);
    if (before.conceal.len > 0 && now.conceal.len == 0)
        buf_printf(out, "\n[testmesh]\n%s", buf_str(&before.conceal));
    if (before.hidden.len > 0)
        buf_printf(out, "\n[hidden]\n%s", buf_str(&before.hidden));
    unsigned line = 2;
    for (const char *at = own; *at; at++)
        line += *at == '\n';
    return out->len > strlen(own) ? line : 0;
}

/* ---- the files that values name -------------------------------------------------------------- */

struct inheritance {
    json_t *missing_files; /* a set of the file names that only the previous tests have */
    const char *previous_path;
    bool has_folder; /* the new tests have the folder of `previous_path` */
    struct buf text;
    unsigned line; /* the first inherited line of `text` */
    struct tar_item item;
    struct bundle_writer *writer;
    bool has_own_settings, is_written, is_copying;
};

/* Records a file name of the previous tests. Its folder is ignored, because the support for other
 * graders' formats moves files. Names without a dot are skipped, since they could be any word of a
 * setting. */
static int list_previous(void *arg, const struct tar_item *item, struct err *err)
{
    struct inheritance *self = arg;
    (void)err;
    if (item->kind != ARCHIVE_FOLDER && strchr(path_base_name(item->path), '.'))
        json_object_set_new(self->missing_files, path_base_name(item->path), json_true());
    return 0;
}

static int list_new(void *arg, const struct tar_item *item, struct err *err)
{
    struct inheritance *self = arg;
    (void)err;
    json_object_del(self->missing_files, path_base_name(item->path));
    self->has_folder |= item->kind == ARCHIVE_FOLDER && path_is_in(self->previous_path, item->path);
    return 0;
}

/* Refuses an inherited setting that names a file which only the previous tests have. Other unknown
 * names may be students' files. The node itself checks the keys that name modules, and the
 * solution. */
static int check_row(void *arg, const struct ini_row *row, struct err *err)
{
    const struct inheritance *self = arg;
    if (row->line < self->line || placement_has_key(row->setting) ||
        row->setting == SETTING_SOLUTION)
        return 0;
    for (const char *at = row->value; *at; at += strspn(at, NAME_SEPARATORS)) {
        owned_mem char *word = mem_strndup(at, strcspn(at, NAME_SEPARATORS));
        at += strlen(word);
        if (json_object_get(self->missing_files, word))
            return err_refuse(err, ERR_UNPROCESSABLE, "bad-settings",
                              GIVEN_INHERITED ": %.100s names %.100s, which the new tests lack",
                              row->key, word);
    }
    return 0;
}

/* ---- the bundle ------------------------------------------------------------------------------ */

static int refuse_inheritance(const char *why, struct err *err)
{
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-settings",
                      "the previous settings cannot be inherited, because %s; " GIVEN_SEND_HIDDEN,
                      why);
}

static int write_settings_once(struct inheritance *self, struct err *err)
{
    if (self->is_written)
        return 0;
    self->is_written = true;
    int rc = bundle_writer_item(self->writer, &self->item, err);
    return rc || self->text.len == 0
               ? rc
               : bundle_writer_bytes(self->writer, self->text.data, self->text.len, err);
}

static int copy_item(void *arg, const struct tar_item *item, struct err *err)
{
    struct inheritance *self = arg;
    int order = archive_path_compare(item->path, self->item.path);
    self->is_copying = order != 0;
    if (order == 0 && !self->has_own_settings)
        return refuse_inheritance("the new testmesh.ini is no regular file of at most 64 KiB", err);
    if (order >= 0 && write_settings_once(self, err))
        return err->code;
    return self->is_copying ? bundle_writer_item(self->writer, item, err) : 0;
}

static int copy_content(void *arg, const char *bytes, size_t len, struct err *err)
{
    struct inheritance *self = arg;
    return self->is_copying ? bundle_writer_bytes(self->writer, bytes, len, err) : 0;
}

static int rewrite_bundle(struct inheritance *self, int previous_fd, int dir_fd, const char *name,
                          struct bundle_facts *facts, struct err *err)
{
    struct given *given = facts->given;
    struct bundle_facts written = {0};
    struct err why = ERR_INIT;
    owned_fd int from = openat(dir_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (from < 0)
        return err_set(err, ERR_IO, "open a bundle again: %m");
    if (self->text.len > GIVEN_SETTINGS_MAX)
        return refuse_inheritance("testmesh.ini would exceed 64 KiB", err);
    if (bundle_walk(previous_fd, &(struct bundle_visitor){.begin = list_previous}, self, err) ||
        bundle_walk(from, &(struct bundle_visitor){.begin = list_new}, self, err))
        return err->code;
    /* The node reports mistakes of syntax. */
    if (ini_read(buf_str(&self->text), check_row, self, &why) == ERR_UNPROCESSABLE)
        return (*err = why).code;

    const char *path = self->has_folder ? self->previous_path : path_base_name(self->previous_path);
    self->item = (struct tar_item){.kind = ARCHIVE_FILE, .size_bytes = self->text.len};
    (void)snprintf(self->item.path, sizeof self->item.path, "%s",
                   self->has_own_settings ? given->settings_path : path);
    int to = openat(dir_fd, NEW_FILE, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0644);
    if (to < 0)
        return err_set(err, ERR_IO, "create a bundle: %m");
    bundle_writer_begin(self->writer, to);
    if (bundle_walk(from, &(struct bundle_visitor){copy_item, copy_content, NULL}, self, err) ||
        write_settings_once(self, err) || bundle_writer_end(self->writer, &written, err))
        return err->code;
    if (renameat(dir_fd, NEW_FILE, dir_fd, name))
        return err_set(err, ERR_IO, "replace a bundle: %m");

    free(given->settings);
    free(given->settings_path);
    given->settings = mem_strdup(buf_str(&self->text));
    given->settings_path = mem_strdup(self->item.path);
    given->inherited_line = self->line;
    *facts = written;
    facts->given = given;
    return 0;
}

int inherit_settings(int previous_fd, int dir_fd, const char *name, struct bundle_writer *writer,
                     struct bundle_facts *facts, struct err *err)
{
    struct given *previous = given_read(previous_fd, err);
    if (!previous)
        return err_wrap(err, "the previous tests");
    struct inheritance self = {.missing_files = json_object(),
                               .previous_path = previous->settings_path,
                               .writer = writer,
                               .has_own_settings = facts->given->settings != NULL};
    int rc = 0;
    if (previous->settings)
        self.line = inherit_text(facts->given->settings, previous->settings, &self.text);
    else
        rc = refuse_inheritance("they were not stored with the tests", err);
    if (self.line > 0)
        rc = rewrite_bundle(&self, previous_fd, dir_fd, name, facts, err);
    json_decref(self.missing_files);
    buf_fini(&self.text);
    given_free(previous);
    return rc;
}

/* Converts the testmesh.ini files of an unpacked project to JSON, with notes about their mistakes,
 * for the script that works out how to set the project up. `is_given` marks the instructor's
 * files. */
#include "runner/intake/given/ini_files.h"

#include "proto/base/file.h"
#include "proto/base/ini.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "proto/base/saved.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct writer {
    struct json_out *json;
    struct opt_list notes, mistakes;
    struct buf for_class; /* the keys and sections that only instructors have, each after ", " */
    bool has_timeout;
    unsigned garbled_line; /* the first, or 0 */
};

/* Returns the note on a row, owned, or NULL. It never has the value, which may be a secret. */
static char *explain_row(const struct ini_row *row)
{
    if (ini_is_garbled(row))
        return mem_strdup(INI_GARBLED);
    if (row->is_repeated && setting_has_source(row->setting, FROM_PROJECT))
        return mem_printf("%s " INI_REPEATED, setting_key(row->setting));
    if (row->setting != SETTING_ENV && setting_type(row->setting) != TYPE_PACKAGES)
        return NULL;
    if (row->has_semicolon_comment)
        return mem_printf("%.100s: the text from \" ;\" on is a comment; to keep it, as earlier "
                          "releases did, put the value in quotes",
                          row->key);
    if (strstr(row->text, " #") || strstr(row->text, "\t#"))
        return mem_printf("%.100s: the \"#\" in quotes is part of the value; earlier releases cut "
                          "the value there",
                          row->key);
    return row->setting == SETTING_ENV ? setting_explain_variable(row->key) : NULL;
}

static void gather_class_key(struct writer *self, const struct ini_row *row)
{
    if (setting_has_source(row->setting, FROM_PROJECT))
        return;
    owned_mem char *item =
        mem_printf(", %s", row->setting < SETTING_COUNT ? setting_key(row->setting) : row->key);
    if (!strstr(buf_str(&self->for_class), item))
        buf_puts(&self->for_class, item);
    self->has_timeout |= row->setting == SETTING_TEST_TIMEOUT;
}

static void note_class_keys(struct writer *self)
{
    if (self->for_class.len == 0 || self->notes.count == INI_FILES_NOTES_MAX)
        return;
    owned_mem char *note = mem_printf(
        "has settings that apply only in an instructor's tests:%s%s", buf_str(&self->for_class) + 1,
        self->has_timeout ? "; for your own, use --test-timeout or pytest-timeout" : "");
    opt_list_add(&self->notes, note);
}

static void add_remark(struct opt_list *list, const struct ini_row *row, const char *why)
{
    owned_mem char *text = mem_printf("line %u: %s", row->line, why);
    if (list->count < INI_FILES_NOTES_MAX)
        opt_list_add(list, text);
}

static int put_row(void *arg, const struct ini_row *row, struct err *err)
{
    struct writer *self = arg;
    (void)err;
    ini_put_row(self->json, row);
    if (!self->garbled_line && ini_is_garbled(row))
        self->garbled_line = row->line;
    /* The script reports invalid values, because only the last row of a key counts. */
    owned_mem char *mistake = row->setting >= SETTING_COUNT ? ini_explain_mistake(row) : NULL;
    if (mistake) {
        add_remark(&self->mistakes, row, mistake);
        return 0;
    }
    gather_class_key(self, row);
    owned_mem char *why = explain_row(row);
    if (why)
        add_remark(&self->notes, row, why);
    return 0;
}

/* `unread` is the mistake of a file whose text is not available, or NULL. */
static void put_file(struct json_out *json, const char *path, bool is_given, const char *text,
                     const char *unread)
{
    assert(!unread || *text == '\0');
    struct writer self = {.json = json};
    json_out_open_object(json);
    json_out_key_str(json, "path", path);
    json_out_key_bool(json, "is_given", is_given);
    json_out_key_array(json, "rows");
    ini_read_all(text, put_row, &self);
    note_class_keys(&self);
    json_out_close_array(json);
    json_out_key_array(json, "mistakes");
    if (unread)
        json_out_str(json, unread);
    for (size_t i = 0; i < self.mistakes.count; i++)
        json_out_str(json, self.mistakes.items[i]);
    json_out_close_array(json);
    json_out_key_array(json, "notes");
    for (size_t i = 0; i < self.notes.count; i++)
        json_out_str(json, self.notes.items[i]);
    json_out_close_array(json);
    if (self.garbled_line) {
        owned_mem char *why = mem_printf("line %u: " INI_GARBLED, self.garbled_line);
        json_out_key_str(json, "garbled", why);
    }
    json_out_close_object(json);
    opt_list_fini(&self.notes);
    opt_list_fini(&self.mistakes);
    buf_fini(&self.for_class);
}

void ini_files_put(struct json_out *json, const char *path, bool is_given, const void *bytes,
                   size_t len)
{
    owned_buf decoded = BUF_INIT;
    saved_text(bytes, len, &decoded);
    const char *text = buf_str(&decoded);
    if (len > 5 && (memcmp(bytes, "{\\rtf", 5) == 0 || memcmp(bytes, "PK\3\4", 4) == 0))
        put_file(json, path, is_given, "", "is a word processor's document; save it as plain text");
    else
        put_file(json, path, is_given, text, NULL);
}

/* Files near the top come first, so that test data cannot use up their share of the limit. */
static int by_length(const void *a, const void *b)
{
    const char *left = *(char *const *)a, *right = *(char *const *)b;
    int longer = (strlen(left) > strlen(right)) - (strlen(left) < strlen(right));
    return longer ? longer : strcmp(left, right);
}

int ini_files_read(struct json_out *json, const char *root, struct opt_list *paths, bool is_given,
                   struct err *err)
{
    if (paths->count == 0)
        return 0;
    size_t left_bytes = INI_FILES_BYTES_MAX;
    owned_mem char *top = realpath(root, NULL);
    if (!top)
        return err_set(err, ERR_IO, "resolve %s: %m", root);
    qsort((void *)paths->items, paths->count, sizeof *paths->items, by_length);
    for (size_t i = 0; i < paths->count; i++) {
        const char *path = paths->items[i];
        owned_mem char *whole = mem_printf("%s/%s", top, path);
        owned_mem char *real = realpath(whole, NULL);
        owned_buf bytes = BUF_INIT;
        struct stat st;
        if (!real || !path_is_in(real, top) || stat(real, &st) || !S_ISREG(st.st_mode))
            continue;
        if ((uint64_t)st.st_size > left_bytes) {
            put_file(json, path, is_given, "", "was not read: the settings exceed 1 MiB");
            continue;
        }
        if (file_read(real, left_bytes, &bytes, err))
            return (int)err->code;
        assert(bytes.len <= left_bytes);
        left_bytes -= bytes.len;
        ini_files_put(json, path, is_given, buf_str(&bytes), bytes.len);
    }
    return 0;
}

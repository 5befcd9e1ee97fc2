#include "runner/intake/extract_beside.h"

#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "proto/base/str.h"
#include "runner/intake/bundle/beside.h"
#include "runner/intake/bundle/bundle_walk.h"
#include "runner/intake/layout/wanted.h"

#include <sodium.h>
#include <string.h>
#include <unistd.h>

#define TEXT_MAX                                                                                   \
    ((size_t)16 << 20)            /* bytes of each of the instructor's files that are searched     \
                                   */
#define VAULT ".testmesh-formats" /* as in runner/formats/_survey.py */

struct choice {
    struct beside_reader reader;
    struct wanted wanted;
    struct buf text; /* of the instructor's current file */
};

static void choice_fini(struct choice *self)
{
    wanted_fini(&self->wanted);
    buf_fini(&self->text);
}

/* ---- reading the tests ----------------------------------------------------------------------- */

/* The vault has hidden tests and other sources as JSON strings, some of them in Base64. */
static void read_vault(struct wanted *wanted, json_t *value)
{
    for (size_t i = 0; i < json_array_size(value); i++)
        read_vault(wanted, json_array_get(value, i));
    for (void *at = json_object_iter(value); at; at = json_object_iter_next(value, at))
        read_vault(wanted, json_object_iter_value(at));
    const char *text = json_string_value(value);
    if (!text)
        return;
    size_t len = strlen(text);
    owned_mem char *decoded = mem_new(len + 1);
    wanted_read(wanted, "", text);
    if (sodium_base642bin((unsigned char *)decoded, len, text, len, NULL, NULL, NULL,
                          sodium_base64_VARIANT_ORIGINAL) == 0)
        wanted_read(wanted, "", decoded);
}

static int begin_file(void *arg, const struct tar_item *item, struct err *err)
{
    (void)item;
    (void)err;
    buf_clear(&((struct choice *)arg)->text);
    return 0;
}

static int take_text(void *arg, const char *bytes, size_t len, struct err *err)
{
    struct choice *self = arg;
    (void)err;
    if (self->text.len < TEXT_MAX)
        buf_append(&self->text, bytes, len);
    return 0;
}

/* A binary file ends at its first zero byte. The vault's index only lists the instructor's files.
 */
static int end_file(void *arg, const struct tar_item *item, struct err *err)
{
    struct choice *self = arg;
    (void)err;
    if (!path_is_in(item->path, VAULT)) {
        wanted_read(&self->wanted, item->path, buf_str(&self->text));
    } else if (strcmp(item->path, VAULT "/formats.json") != 0) {
        owned_json *module = json_loadb(buf_str(&self->text), self->text.len, JSON_ALLOW_NUL, NULL);
        read_vault(&self->wanted, module);
    }
    return 0;
}

/* ---- the passes over the submission ---------------------------------------------------------- */

static bool choose_project(void *arg, struct tar_item *item)
{
    struct choice *self = arg;
    if (beside_read(&self->reader, item) == BESIDE_PROJECT)
        return true;
    if (beside_restore(&self->reader, item) == BESIDE_OTHER)
        wanted_offer(&self->wanted, item->path);
    return false;
}

static bool move_to(struct tar_item *item, const char *end_of_path)
{
    if (end_of_path)
        memmove(item->path, end_of_path, strlen(end_of_path) + 1);
    return end_of_path != NULL;
}

static bool choose_beside(void *arg, struct tar_item *item)
{
    struct choice *self = arg;
    return beside_restore(&self->reader, item) == BESIDE_OTHER && item->kind != ARCHIVE_FOLDER &&
           move_to(item, wanted_beside(&self->wanted, self->reader.root, item->path));
}

static bool choose_in_folder(void *arg, struct tar_item *item)
{
    struct choice *self = arg;
    return beside_restore(&self->reader, item) != BESIDE_RECORD &&
           move_to(item, wanted_in_folder(&self->wanted, self->reader.root, item->path));
}

static bool choose_all(void *arg, struct tar_item *item)
{
    return beside_restore(arg, item) != BESIDE_RECORD;
}

/* If the student has the code in the folder into which it is moved, its neighbours stay above. */
static int add_beside(struct extract *self, int fd, const struct hash *want, struct choice *choice,
                      struct err *err)
{
    const struct placement *placement = self->placement;
    owned_mem char *root = mem_printf("/%s", choice->reader.root);
    owned_mem char *folder = mem_printf("/%s", placement_folder(placement));
    if (folder[1] && str_ends_with(root, folder))
        self->placement = NULL;
    int rc = extract_more(self, fd, want, (struct extract_filter){choose_beside, choice}, err);
    self->placement = placement;
    return rc;
}

int extract_project(struct extract *self, int fd, const struct hash *want, int tests_fd,
                    struct err *err)
{
    static const struct bundle_visitor visitor = {begin_file, take_text, end_file};
    __attribute__((cleanup(choice_fini))) struct choice choice = {0};
    if (extract_chosen(self, fd, want, (struct extract_filter){choose_project, &choice}, err))
        return err->code;
    bool has_others = choice.wanted.names != NULL;
    const char *root = choice.reader.root;
    if (tests_fd < 0 || !(has_others || *root))
        return 0;
    wanted_offer(&choice.wanted, root);
    if (bundle_walk(tests_fd, &visitor, &choice, err))
        return err->code;
    if (lseek(tests_fd, 0, SEEK_SET) < 0)
        return err_set(err, ERR_IO, "rewind a bundle: %m");
    owned_mem char *inside = mem_printf("%s/", root);
    if (wanted_in_folder(&choice.wanted, root, inside) &&
        extract_more(self, fd, want, (struct extract_filter){choose_in_folder, &choice}, err))
        return err->code;
    return has_others && wanted_has_any(&choice.wanted) ? add_beside(self, fd, want, &choice, err)
                                                        : 0;
}

int extract_submission(struct extract *self, int fd, const struct hash *want, struct err *err)
{
    struct beside_reader reader = {0};
    return extract_more(self, fd, want, (struct extract_filter){choose_all, &reader}, err);
}

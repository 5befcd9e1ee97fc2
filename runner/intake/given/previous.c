/* Lists the files of both bundles (compressed tar files), and looks for a "shift": the change of
 * the top folder that leads from the new modules to the previous ones. */
#include "runner/intake/given/previous.h"

#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/intake/bundle/bundle_walk.h"
#include "runner/intake/given/given.h"
#include "runner/intake/given/inherit.h"
#include "runner/intake/layout/layout_internal.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#define NEW_FILE "placed.zst.tmp"

/* Both folders are owned, and are "" or end with a slash. */
struct shift {
    char *sent, *previous;
};

static void shift_fini(struct shift *self)
{
    free(self->sent);
    free(self->previous);
}

/* Adds an item to a JSON object, which says for each path whether it is a file or a link. */
static int list_item(void *paths, const struct tar_item *item, struct err *err)
{
    (void)err;
    if (!str_starts_with(item->path, ".testmesh"))
        json_object_set_new(paths, item->path, json_boolean(item->kind != ARCHIVE_FOLDER));
    return 0;
}

/* Returns owned: `path`, which is in the folder `from`, in the folder `to`. */
static char *move_path(const char *path, const char *from, const char *to)
{
    return mem_printf("%s%s", to, path + strlen(from));
}

/* ---- the shift ------------------------------------------------------------------------------- */

/* Returns owned: the top folder of `path` if it is named like one of tests; else "". */
static char *copy_tests_folder(const char *path)
{
    const struct layout_folder top = {.path = path, .len = strcspn(path, "/")};
    return mem_strndup(path, path[top.len] == '/' && layout_is_tests(&top) ? top.len + 1 : 0);
}

/* The tests of some graders have no Python module. Then every file counts as one. */
static bool is_module(const struct given *given, const char *path)
{
    return given->module_count == 0 || bsearch(&path, given->modules, given->module_count,
                                               sizeof *given->modules, str_compare_items);
}

/* Leaves `out` empty if no module is shared, or if one already has its previous path. */
static void find_shift(const struct given *given, json_t *before, json_t *now, struct shift *out)
{
    owned_json *moved = json_object(); /* each new module's folder, by its path within that */
    const char *path;
    const json_t *is_file;
    json_object_foreach(now, path, is_file)
    {
        if (!json_is_true(is_file) || !is_module(given, path))
            continue;
        if (json_object_get(before, path))
            return;
        owned_mem char *folder = copy_tests_folder(path);
        json_object_set_new(moved, path + strlen(folder), json_string(folder));
    }
    json_object_foreach(before, path, is_file)
    {
        owned_mem char *folder = copy_tests_folder(path);
        const char *sent = json_in_str(moved, path + strlen(folder), NULL);
        if (sent) {
            *out = (struct shift){mem_strdup(sent), steal_ptr(&folder)};
            return;
        }
    }
}

/* Whether the instructor has laid the new tests out on purpose: they have files beside their folder
 * of tests or in the previous one, or their settings name their folder. */
static bool is_on_purpose(const struct shift *shift, const struct given *given, json_t *now)
{
    const char *path;
    const json_t *is_file;
    json_object_foreach(now, path, is_file)
    {
        if (json_is_true(is_file) && (!str_starts_with(path, shift->sent) ||
                                      (*shift->previous && str_starts_with(path, shift->previous))))
            return true;
    }
    return *shift->sent && given->settings && strstr(given->settings, shift->sent);
}

/* ---- the bundle ------------------------------------------------------------------------------ */

struct copying {
    const struct shift *shift;
    struct bundle_writer *writer;
    bool is_copying; /* the current item */
};

static int copy_item(void *arg, const struct tar_item *item, struct err *err)
{
    struct copying *self = arg;
    struct tar_item moved = *item;
    self->is_copying = str_starts_with(item->path, self->shift->sent);
    if (!self->is_copying)
        return 0;
    owned_mem char *path = move_path(item->path, self->shift->sent, self->shift->previous);
    if (strlen(path) > ARCHIVE_PATH_MAX ||
        (item->kind == ARCHIVE_LINK && !layout_link_stays(path, item->target)))
        return err_refuse(err, ERR_UNPROCESSABLE, "tests-refused",
                          "%.200s cannot move to the place of the previous tests", item->path);
    (void)snprintf(moved.path, sizeof moved.path, "%s", path);
    return bundle_writer_item(self->writer, &moved, err);
}

static int copy_content(void *arg, const char *bytes, size_t len, struct err *err)
{
    struct copying *self = arg;
    return self->is_copying ? bundle_writer_bytes(self->writer, bytes, len, err) : 0;
}

static int move_bundle(struct copying *self, int from, int dir_fd, const char *name,
                       struct bundle_facts *facts, struct err *err)
{
    const char *place = self->shift->previous;
    struct bundle_facts written = {0};
    struct tar_item folder = {.kind = ARCHIVE_FOLDER};
    memcpy(folder.path, place, strcspn(place, "/"));
    int to = openat(dir_fd, NEW_FILE, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0644);
    if (to < 0)
        return err_set(err, ERR_IO, "create a bundle: %m");
    bundle_writer_begin(self->writer, to);
    if ((*place && bundle_writer_item(self->writer, &folder, err)) ||
        bundle_walk(from, &(struct bundle_visitor){copy_item, copy_content, NULL}, self, err) ||
        bundle_writer_end(self->writer, &written, err))
        return err->code;
    owned_fd int fd = openat(dir_fd, NEW_FILE, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || renameat(dir_fd, NEW_FILE, dir_fd, name))
        return err_set(err, ERR_IO, "replace a bundle: %m");
    written.given = given_read(fd, err);
    if (!written.given)
        return err->code;
    written.given->place = mem_strdup(place);
    given_free(facts->given);
    *facts = written;
    return 0;
}

/* `now` has the paths as they were sent. */
static void list_gone(struct given *given, const struct shift *shift, json_t *before,
                      const json_t *now)
{
    const char *path;
    const json_t *is_file;
    given->gone = json_array();
    json_object_foreach(before, path, is_file)
    {
        bool is_shifted = shift->sent && str_starts_with(path, shift->previous);
        owned_mem char *sent = is_shifted ? move_path(path, shift->previous, shift->sent) : NULL;
        bool is_kept =
            (sent && json_object_get(now, sent)) || (!given->place && json_object_get(now, path));
        bool is_replaced = given->settings && str_ends_with(path, "testmesh.ini");
        if (json_is_true(is_file) && !is_kept && !is_replaced &&
            json_array_size(given->gone) < GIVEN_MODULES_MAX)
            json_array_append_new(given->gone, json_string(path));
    }
}

int previous_apply(struct previous_spec spec, int previous_fd, int dir_fd, const char *name,
                   struct bundle_writer *writer, struct bundle_facts *facts, struct err *err)
{
    static const struct bundle_visitor listing = {.begin = list_item};
    __attribute__((cleanup(shift_fini))) struct shift shift = {0};
    owned_json *before = json_object();
    owned_json *now = json_object();
    owned_fd int fd = openat(dir_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return err_set(err, ERR_IO, "open a bundle again: %m");
    if (bundle_walk(previous_fd, &listing, before, err) || bundle_walk(fd, &listing, now, err))
        return err->code;
    find_shift(facts->given, before, now, &shift);
    bool is_placed = shift.sent && !spec.may_move && !is_on_purpose(&shift, facts->given, now);
    if ((is_placed && move_bundle(&(struct copying){.shift = &shift, .writer = writer}, fd, dir_fd,
                                  name, facts, err)) ||
        (spec.inherits && inherit_settings(previous_fd, dir_fd, name, writer, facts, err)))
        return err->code;
    /* A file that has moved without advice counts as gone, because a test may miss it. */
    list_gone(facts->given, is_placed || spec.may_move ? &shift : &(struct shift){0}, before, now);
    return 0;
}

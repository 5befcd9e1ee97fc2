/* Lists the files of both bundles (compressed tar files), and looks for a "shift": the change of
 * the top folder that leads from the new modules to the previous ones. */
#include "runner/intake/given/previous.h"

#include "proto/base/array.h"
#include "proto/base/folders.h"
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
/* The limit in bytes of one source, and of all files that stay at the top. */
#define READ_MAX ((size_t)8 << 20)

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
        if (!json_is_true(is_file) || !is_module(given, path) || folders_is_read_at_top(path))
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

/* ---- what moves ------------------------------------------------------------------------------ */

struct top_file {
    struct tar_item item;
    struct buf content;
};

struct move {
    const struct shift *shift;
    const json_t *before, *now; /* as list_item() makes them */
    bool is_ruled_out;          /* the new tests need the layout in which they were sent */
    struct top_file *staying;   /* in the order of a bundle */
    size_t count, capacity, bytes, written;
    struct buf content; /* of the current item */
    bool is_reading;
    struct bundle_writer *writer;
};

static void move_fini(struct move *self)
{
    for (size_t i = 0; i < self->count; i++)
        buf_fini(&self->staying[i].content);
    free(self->staying);
    buf_fini(&self->content);
}

/* A testmesh.ini beside the modules moves with them, because it may name its neighbours. */
static bool stays_at_top(const struct move *self, const char *path)
{
    owned_mem char *inside = move_path(path, "", self->shift->previous);
    return folders_is_read_at_top(path) &&
           (*self->shift->sent ||
            !(given_is_settings(path) || json_object_get(self->before, inside)));
}

static bool can_move(const struct move *self, const struct tar_item *item)
{
    const struct shift *shift = self->shift;
    if (!str_starts_with(item->path, shift->sent))
        return item->kind == ARCHIVE_FOLDER;
    owned_mem char *path = move_path(item->path, shift->sent, shift->previous);
    bool is_taken = *shift->previous ? str_starts_with(item->path, shift->previous)
                                     : json_is_true(json_object_get(self->now, path));
    return !is_taken && strlen(path) <= ARCHIVE_PATH_MAX &&
           (item->kind != ARCHIVE_LINK || layout_link_stays(path, item->target));
}

/* Whether Python source imports from the folder, or has a path that begins with it. */
static bool names_folder(const char *source, const char *folder)
{
    static const char *const forms[][2] = {
        {"\"", "/"}, {"'", "/"}, {"from ", "."}, {"from ", " import"}, {"import ", "."}};
    for (size_t i = 0; *folder && i < countof(forms); i++) {
        owned_mem char *text =
            mem_printf("%s%.*s%s", forms[i][0], (int)strlen(folder) - 1, folder, forms[i][1]);
        if (strstr(source, text))
            return true;
    }
    return false;
}

static int examine_item(void *arg, const struct tar_item *item, struct err *err)
{
    struct move *self = arg;
    bool stays = stays_at_top(self, item->path);
    (void)err;
    self->bytes += stays ? sizeof *item + item->size_bytes : 0;
    self->is_ruled_out |= stays ? self->bytes > READ_MAX : !can_move(self, item);
    self->is_reading = !self->is_ruled_out && item->size_bytes <= READ_MAX &&
                       (stays || str_ends_with(item->path, ".py"));
    buf_clear(&self->content);
    return 0;
}

static int read_content(void *arg, const char *bytes, size_t len, struct err *err)
{
    struct move *self = arg;
    (void)err;
    if (self->is_reading)
        buf_append(&self->content, bytes, len);
    return 0;
}

static int examine_content(void *arg, const struct tar_item *item, struct err *err)
{
    struct move *self = arg;
    (void)err;
    if (self->is_reading && stays_at_top(self, item->path)) {
        array_append(self->staying, self->count, self->capacity,
                     (struct top_file){*item, self->content});
        self->content = (struct buf){0};
    }
    self->is_ruled_out |= names_folder(buf_str(&self->content), self->shift->sent);
    return 0;
}

/* ---- the bundle ------------------------------------------------------------------------------ */

/* Writes the staying files that sort before `item`, and then that. NULL writes all that are left.
 */
static int write_item(struct move *self, const struct tar_item *item, struct err *err)
{
    for (; self->written < self->count; self->written++) {
        const struct top_file *file = &self->staying[self->written];
        if (item && archive_path_compare(item->path, file->item.path) < 0)
            break;
        if (bundle_writer_item(self->writer, &file->item, err) ||
            (file->content.len > 0 &&
             bundle_writer_bytes(self->writer, file->content.data, file->content.len, err)))
            return err->code;
    }
    return item ? bundle_writer_item(self->writer, item, err) : 0;
}

static int copy_item(void *arg, const struct tar_item *item, struct err *err)
{
    struct move *self = arg;
    struct tar_item moved = *item;
    self->is_reading =
        str_starts_with(item->path, self->shift->sent) && !stays_at_top(self, item->path);
    if (!self->is_reading)
        return 0;
    owned_mem char *path = move_path(item->path, self->shift->sent, self->shift->previous);
    (void)snprintf(moved.path, sizeof moved.path, "%s", path);
    return write_item(self, &moved, err);
}

static int copy_content(void *arg, const char *bytes, size_t len, struct err *err)
{
    struct move *self = arg;
    return self->is_reading ? bundle_writer_bytes(self->writer, bytes, len, err) : 0;
}

static int move_bundle(struct move *self, int from, int dir_fd, const char *name,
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
    if ((*place && write_item(self, &folder, err)) ||
        bundle_walk(from, &(struct bundle_visitor){copy_item, copy_content, NULL}, self, err) ||
        write_item(self, NULL, err) || bundle_writer_end(self->writer, &written, err))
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
            (sent && json_object_get(now, sent)) ||
            ((!given->place || folders_is_read_at_top(path)) && json_object_get(now, path));
        bool is_replaced = given->settings && str_ends_with(path, "testmesh.ini");
        if (json_is_true(is_file) && !is_kept && !is_replaced &&
            json_array_size(given->gone) < GIVEN_MODULES_MAX)
            json_array_append_new(given->gone, json_string(path));
    }
}

int previous_apply(struct previous_tests previous, int dir_fd, const char *name,
                   struct bundle_writer *writer, struct bundle_facts *facts, struct err *err)
{
    static const struct bundle_visitor listing = {.begin = list_item};
    static const struct bundle_visitor examining = {examine_item, read_content, examine_content};
    __attribute__((cleanup(shift_fini))) struct shift shift = {0};
    owned_json *before = json_object();
    owned_json *now = json_object();
    owned_fd int fd = openat(dir_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return err_set(err, ERR_IO, "open a bundle again: %m");
    if (bundle_walk(previous.fd, &listing, before, err) || bundle_walk(fd, &listing, now, err))
        return err->code;
    find_shift(facts->given, before, now, &shift);
    const char *settings = facts->given->settings;
    __attribute__((cleanup(move_fini))) struct move move = {
        .shift = &shift, .before = before, .now = now, .writer = writer};
    move.is_ruled_out = !shift.sent || previous.spec.may_move ||
                        (*shift.sent && settings && strstr(settings, shift.sent));
    if (!move.is_ruled_out && bundle_walk(fd, &examining, &move, err))
        return err->code;
    bool is_placed = !move.is_ruled_out;
    if ((is_placed && move_bundle(&move, fd, dir_fd, name, facts, err)) ||
        (previous.spec.inherits && inherit_settings(previous.fd, dir_fd, name, writer, facts, err)))
        return err->code;
    /* A file that has moved without advice counts as gone, because a test may miss it. */
    list_gone(facts->given, is_placed || previous.spec.may_move ? &shift : &(struct shift){0},
              before, now);
    return 0;
}

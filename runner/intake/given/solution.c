/* Splits the model solution off an instructor's tests. The key `solution` in testmesh.ini lists its
 * files and folders, called roots here. The tests' bundle (compressed tar file) is copied twice:
 * once without the roots, and once with only the roots, moved to the top of a new project. */
#include "runner/intake/given/solution.h"

#include "proto/base/ini.h"
#include "proto/base/mem.h"
#include "proto/base/opt.h"
#include "proto/base/path.h"
#include "runner/intake/bundle/bundle_walk.h"
#include "runner/intake/layout/documents.h"
#include "runner/intake/layout/layout.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#define REST_FILE "rest.zst.tmp"

struct splitter {
    struct documents documents; /* whether the solution has only PDF, office or image files */
    const struct given *given;
    /* Each root as the settings spell it, and as a path in the bundle. */
    struct opt_list written, roots;
    bool is_found[OPT_LIST_MAX];
    bool is_project; /* the content of the only root becomes the top of the project */
    struct bundle_writer *writer;
    bool writes_solution; /* false while the remaining tests are written */
    bool is_copying;      /* the current item belongs in the output */
    struct given_solution solution;
    struct tar_item moved;
};

/* ---- the key --------------------------------------------------------------------------------- */

/* Resolves a path relative to the settings file, with "." and "..", and with backslashes as
 * slashes. Returns owned; "" if the path leads outside of the tests. */
static char *resolve_path(const char *settings_path, const char *written)
{
    size_t len = (size_t)(path_base_name(settings_path) - settings_path);
    /* Resolving only shortens the path, so this buffer is large enough. */
    char *root = mem_printf("%.*s%s/", (int)len, settings_path, written);
    for (const char *at = written; *at; at += strspn(at, "/\\")) {
        size_t part = strcspn(at, "/\\");
        bool is_up = part == 2 && memcmp(at, "..", 2) == 0;
        if (part == 0 || (is_up && len == 0)) {
            len = 0;
            break;
        }
        if (is_up) {
            const char *slash = memrchr(root, '/', len - 1);
            len = slash ? (size_t)(slash - root) + 1 : 0;
        } else if (part > 1 || *at != '.') {
            memcpy(root + len, at, part);
            len += part;
            root[len++] = '/';
        }
        at += part;
    }
    root[len - (len > 0)] = '\0';
    return root;
}

static int read_solution_row(void *arg, const struct ini_row *row, struct err *err)
{
    struct splitter *self = arg;
    (void)err;
    if (row->setting != SETTING_SOLUTION)
        return 0;
    for (const char *at = row->value; *at; at += strspn(at, ",\n")) {
        owned_buf written = BUF_INIT;
        size_t len = strcspn(at, ",\n");
        ini_value(at, len, &written);
        at += len;
        if (written.len == 0)
            continue;
        if (self->roots.count == OPT_LIST_MAX) {
            self->solution.problem =
                mem_printf("lists more than %d paths; name their folder", OPT_LIST_MAX);
            return ERR_TOO_LARGE;
        }
        owned_mem char *root = resolve_path(self->given->settings_path, buf_str(&written));
        opt_list_add(&self->written, buf_str(&written));
        opt_list_add(&self->roots, root);
    }
    return 0;
}

/* Returns the index of the root that contains `path`, or the number of roots if none does. */
static size_t find_root(const struct splitter *self, const char *path)
{
    size_t at = 0;
    while (at < self->roots.count &&
           !(*self->roots.items[at] && path_is_in(path, self->roots.items[at])))
        at++;
    return at;
}

static char *find_problem(const struct splitter *self)
{
    for (size_t i = 0; i < self->roots.count; i++) {
        const char *root = self->roots.items[i], *written = self->written.items[i];
        for (size_t k = 0; k < i; k++)
            if (strcmp(path_base_name(root), path_base_name(self->roots.items[k])) == 0)
                return mem_printf("has the name %.100s twice", path_base_name(root));
        if (!self->is_found[i])
            return mem_printf("names %.200s, which is not among the files of the tests; send a "
                              "solution that lies elsewhere with --solution",
                              written);
    }
    return NULL;
}

/* ---- the two bundles ------------------------------------------------------------------------- */

static int begin_item(void *arg, const struct tar_item *item, struct err *err)
{
    struct splitter *self = arg;
    size_t at = find_root(self, item->path);
    self->is_copying = self->writes_solution == (at < self->roots.count);
    if (!self->is_copying || !self->writes_solution)
        return self->is_copying ? bundle_writer_item(self->writer, item, err) : 0;
    const char *root = self->roots.items[at];
    const char *path = item->path + (path_base_name(root) - root);
    bool is_inside = strlen(item->path) > strlen(root);
    self->is_found[at] = true;
    if (self->is_project && is_inside)
        path = item->path + strlen(root) + 1;
    if ((self->is_project && !is_inside && item->kind == ARCHIVE_FOLDER) ||
        (item->kind == ARCHIVE_LINK && !layout_link_stays(path, item->target)))
        return 0;
    self->moved = *item;
    snprintf(self->moved.path, sizeof self->moved.path, "%s", path);
    self->solution.file_count += item->kind == ARCHIVE_FILE;
    self->solution.source_bytes += item->size_bytes;
    if (item->kind != ARCHIVE_FOLDER)
        documents_note(&self->documents, path);
    self->solution.has_only_documents = documents_are_all(self->documents);
    return bundle_writer_item(self->writer, &self->moved, err);
}

static int copy_content(void *arg, const char *bytes, size_t len, struct err *err)
{
    struct splitter *self = arg;
    return self->is_copying ? bundle_writer_bytes(self->writer, bytes, len, err) : 0;
}

static int write_part(struct splitter *self, int from, int dir_fd, const char *name,
                      struct bundle_facts *facts, struct err *err)
{
    static const struct bundle_visitor visitor = {begin_item, copy_content, NULL};
    int fd = openat(dir_fd, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0644);
    if (fd < 0)
        return err_set(err, ERR_IO, "create a bundle: %m");
    bundle_writer_begin(self->writer, fd);
    int rc = bundle_walk(from, &visitor, self, err);
    return rc ? rc : bundle_writer_end(self->writer, facts, err);
}

static bool is_package(const struct given *given, const char *root)
{
    owned_mem char *init = mem_printf("%s/__init__.py", root);
    for (size_t i = 0; i < given->file_count; i++)
        if (strcmp(given->files[i], init) == 0)
            return true;
    return false;
}

/* Writes both bundles, replaces `name` by the tests without the solution, and describes these in
 * `rest`. */
static int split_bundle(struct splitter *self, int dir_fd, const char *name,
                        struct bundle_facts *rest, struct err *err)
{
    struct bundle_facts solution = {0};
    owned_fd int from = openat(dir_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (from < 0)
        return err_set(err, ERR_IO, "open a bundle again: %m");
    self->is_project = self->roots.count == 1 && !is_package(self->given, self->roots.items[0]);
    if (write_part(self, from, dir_fd, REST_FILE, rest, err))
        return err->code;
    self->writes_solution = true;
    if (write_part(self, from, dir_fd, SOLUTION_FILE, &solution, err))
        return err->code;
    self->solution.problem = find_problem(self);
    if (!self->solution.problem) {
        self->solution.bundle = solution.bundle;
        self->solution.tree = solution.tree;
    }
    owned_fd int fd = openat(dir_fd, REST_FILE, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || renameat(dir_fd, REST_FILE, dir_fd, name))
        return err_set(err, ERR_IO, "replace a bundle: %m");
    rest->given = given_read(fd, err);
    if (!rest->given)
        return err->code;
    rest->given->inherited_line = self->given->inherited_line;
    return 0;
}

int solution_take_out(int dir_fd, const char *name, struct bundle_writer *writer,
                      struct bundle_facts *facts, struct err *err)
{
    struct given *given = facts->given;
    owned_mem struct splitter *self = mem_new(sizeof *self);
    struct err ignored = ERR_INIT; /* the node reads the settings again, and refuses them */
    int rc = 0;
    self->given = given;
    self->writer = writer;
    bool is_named = given->settings &&
                    ini_read(given->settings, read_solution_row, self, &ignored) == 0 &&
                    self->roots.count > 0;
    if (is_named && find_root(self, given->settings_path) < self->roots.count) {
        self->solution.problem =
            mem_strdup("names the tests themselves; list the solution's files");
    } else if (is_named) {
        struct bundle_facts rest = {0};
        rc = split_bundle(self, dir_fd, name, &rest, err);
        if (rest.given) {
            rest.given->place = steal_ptr(&given->place);
            rest.given->gone = steal_ptr(&given->gone);
            given_free(given);
            *facts = rest;
        }
    }
    facts->given->solution = self->solution;
    opt_list_fini(&self->written);
    opt_list_fini(&self->roots);
    return rc;
}

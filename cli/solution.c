/* Locates the model solution, and decides how it is uploaded. If testmesh.ini names files within
 * the tests, the node can usually extract them itself. Otherwise the client sends the solution as
 * an archive of its own. */
#include "cli/solution.h"

#include "cli/pack.h"
#include "cli/solution_key.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"

#include <dirent.h>
#include <string.h>
#include <strings.h>

#define SETTINGS_MAX 65536 /* bytes; the node reads no larger file */

/* Whether `path` lies below `folder`; both are absolute. */
static bool is_below(const char *path, const char *folder)
{
    size_t len = strcmp(folder, "/") == 0 ? 0 : strlen(folder);
    return strncmp(path, folder, len) == 0 && path[len] == '/';
}

static char *parent_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    if (slash == NULL)
        return mem_strdup(".");
    return mem_strndup(path, slash == path ? 1 : (size_t)(slash - path));
}

static bool is_archive(const char *path)
{
    static const char *const extensions[] = {".zip",    ".tar",     ".tgz", ".tar.gz", ".tar.bz2",
                                             ".tar.xz", ".tar.zst", ".7z",  ".rar"};
    size_t len = strlen(path);
    for (size_t i = 0; i < countof(extensions); i++) {
        if (len > strlen(extensions[i]) &&
            strcasecmp(path + len - strlen(extensions[i]), extensions[i]) == 0)
            return !pack_is_folder(path);
    }
    return false;
}

/* ---- the key `solution` in testmesh.ini ------------------------------------------------------ */

/* Returns the path, owned, of the testmesh.ini that the node will read: in `folder`, or else the
 * shortest path at most `levels` folders further down. NULL if there is none. */
static char *find_settings(const char *folder, unsigned levels)
{
    struct dirent **entries = NULL;
    int count = scandir(folder, &entries, NULL, alphasort);
    char *best = NULL;
    for (int i = 0; i < count; i++) {
        const char *name = entries[i]->d_name;
        owned_mem char *path = mem_printf("%s/%s", folder, name);
        owned_mem char *found = NULL;
        if (strcasecmp(name, "testmesh.ini") == 0)
            found = steal_ptr(&path);
        else if (levels > 0 && name[0] != '.')
            found = find_settings(path, levels - 1);
        if (found != NULL && (best == NULL || strlen(found) < strlen(best))) {
            free(best);
            best = steal_ptr(&found);
        }
        free(entries[i]);
    }
    free(entries);
    return best;
}

/* Adds the paths that testmesh.ini names as the solution to `paths`. Returns whether the node will
 * find them all in the uploaded tests. It cannot if one lies outside or is an archive, or if
 * zipping moves testmesh.ini away from the files beside it. */
static bool read_solution_key(struct solution *self, const char *tests, struct opt_list *paths)
{
    struct err err = ERR_INIT;
    struct opt_list named = {0};
    owned_buf bytes = BUF_INIT;
    bool needs_own_upload = pack_is_called_tests(tests);
    owned_mem char *settings = find_settings(tests, needs_own_upload ? 0 : 1);
    if (settings == NULL || file_read(settings, SETTINGS_MAX, &bytes, &err) != 0)
        return false; /* packing reports a file that cannot be read */
    unsigned line = solution_key_read(buf_str(&bytes), bytes.len, &named);
    if (line > 0)
        self->named_by = mem_printf("%s:%u: solution", settings, line);
    owned_mem char *folder = parent_of(settings);
    for (size_t i = 0; i < named.count; i++) {
        const char *text = named.items[i];
        owned_mem char *path = *text == '/' ? mem_strdup(text) : mem_printf("%s/%s", folder, text);
        owned_mem char *real = realpath(path, NULL);
        needs_own_upload = needs_own_upload || real == NULL || *text == '/' ||
                           !is_below(real, tests) || is_archive(real);
        opt_list_add(paths, path);
    }
    opt_list_fini(&named);
    return !needs_own_upload;
}

/* ---- the files ------------------------------------------------------------------------------- */

/* Returns the absolute path, owned, or NULL with errno. A link to a file keeps its own name. */
static char *absolute_path(const char *path)
{
    if (access(path, R_OK) != 0)
        return NULL;
    if (pack_is_folder(path))
        return realpath(path, NULL);
    owned_mem char *parent = parent_of(path);
    owned_mem char *real = realpath(parent, NULL);
    if (real == NULL)
        return NULL;
    return mem_printf("%s/%s", strcmp(real, "/") == 0 ? "" : real, path_base_name(path));
}

static int add_paths(struct solution *self, const struct opt_list *paths, const char *tests,
                     struct err *err)
{
    for (size_t i = 0; i < paths->count; i++) {
        const char *text = paths->items[i];
        owned_mem char *path = absolute_path(text);
        if (path == NULL)
            return err_set(err, ERR_NOT_FOUND, "%.200s %.200s: %m", self->named_by, text);
        if (tests != NULL && strcmp(path, tests) == 0)
            return err_set(err, ERR_INVALID,
                           "%.150s %.150s: these are the tests; name the solution's files one by "
                           "one, or move them into a folder of their own",
                           self->named_by, text);
        if (paths->count > 1 && is_archive(path))
            return err_set(err, ERR_INVALID, "%.200s %.200s: an archive must be the only path",
                           self->named_by, text);
        opt_list_add(&self->paths, path);
    }
    return 0;
}

/* Classifies the solution's paths. A single folder is a whole project unless it is a Python
 * package; a folder that contains the tests is always a project. */
static enum solution_form find_form(const struct opt_list *paths, const char *tests)
{
    const char *first = paths->items[0];
    owned_mem char *init = mem_printf("%s/__init__.py", first);
    if (is_archive(first))
        return SOLUTION_ARCHIVE;
    if (paths->count > 1 || !pack_is_folder(first))
        return SOLUTION_PARTS;
    return !file_exists(init) || (tests != NULL && is_below(tests, first)) ? SOLUTION_PROJECT
                                                                           : SOLUTION_PARTS;
}

int solution_find(struct solution *self, const char *tests, const struct opt_list *given,
                  struct err *err)
{
    struct opt_list key_paths = {0};
    bool is_in_tests = false;
    owned_mem char *real_tests = tests != NULL ? realpath(tests, NULL) : NULL;
    if (given->count > 0)
        self->named_by = mem_strdup("--solution");
    else if (real_tests != NULL && pack_is_folder(real_tests))
        is_in_tests = read_solution_key(self, real_tests, &key_paths);
    int rc = add_paths(self, given->count > 0 ? given : &key_paths, real_tests, err);
    opt_list_fini(&key_paths);
    if (rc == 0 && self->paths.count > 0 && !is_in_tests)
        self->form = find_form(&self->paths, real_tests);
    return rc;
}

void solution_fini(struct solution *self)
{
    opt_list_fini(&self->paths);
    free(self->named_by);
    *self = (struct solution){0};
}

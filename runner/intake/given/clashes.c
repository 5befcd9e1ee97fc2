/* Finds the instructor's files that replace or shadow a student's files.
 *
 * Both bundles (compressed tar files) are read into lists of paths and content hashes. An import of
 * "a.b" can reach any file whose path ends in "a/b.py", so the lists are sorted by their reversed
 * paths. One binary search then finds all files with a given ending. */
#include "runner/intake/given/clashes.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/intake/bundle/bundle_walk.h"
#include "runner/intake/given/given.h"
#include "runner/intake/given/misplaced.h"
#include "runner/intake/layout/layout_internal.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

/* ---- the files of a bundle ------------------------------------------------------------------- */

struct file {
    char *path;
    char *key; /* the path, without a final ".py" or "/__init__.py" */
    bool is_python;
    struct hash content;
};

struct file_list {
    struct hash_state hashing;
    struct file *files; /* in the order of by_ending() */
    size_t count, capacity;
    const struct placement *placement; /* the rules that move a project's files; or NULL */
    bool is_source;                    /* the current file is Python */
    struct buf source;                 /* its beginning, if so */
    struct misplaced_files places;
};

static bool cut_ending(char *text, const char *ending)
{
    size_t len = strlen(text), ending_len = strlen(ending);
    if (len <= ending_len || strcmp(text + len - ending_len, ending) != 0)
        return false;
    text[len - ending_len] = '\0';
    return true;
}

static int begin_file(void *arg, const struct tar_item *item, struct err *err)
{
    struct file_list *self = arg;
    (void)err;
    self->is_source = str_ends_with(item->path, ".py");
    buf_clear(&self->source);
    hash_init(&self->hashing);
    return 0;
}

static int read_content(void *arg, const char *bytes, size_t len, struct err *err)
{
    struct file_list *self = arg;
    (void)err;
    if (self->is_source && self->source.len < MISPLACED_SOURCE_MAX)
        buf_append(&self->source, bytes, len);
    for (const char *end = bytes + len; bytes < end;) {
        const char *cr = memchr(bytes, '\r', (size_t)(end - bytes));
        hash_update(&self->hashing, bytes, (size_t)((cr ? cr : end) - bytes));
        bytes = cr ? cr + 1 : end;
    }
    return 0;
}

static int end_file(void *arg, const struct tar_item *item, struct err *err)
{
    struct file_list *self = arg;
    (void)err;
    if (item->kind == ARCHIVE_FOLDER)
        return 0;
    /* Paths are compared from the folder in which the instructor's files are placed. */
    const char *folder = placement_given_folder(self->placement);
    owned_mem char *path = placement_path(self->placement, item->path);
    size_t len = strlen(folder);
    if (len > 0 && (strncmp(path, folder, len) != 0 || path[len] != '/'))
        return 0;
    self->files = mem_grow(self->files, &self->capacity, self->count + 1, sizeof *self->files);
    struct file *file = &self->files[self->count++];
    *file = (struct file){.path = mem_strdup(path + len + (len > 0))};
    file->key = mem_strdup(file->path);
    file->is_python = cut_ending(file->key, "/__init__.py") || cut_ending(file->key, ".py");
    hash_update(&self->hashing, item->target, strlen(item->target));
    hash_final(&self->hashing, &file->content);
    misplaced_add(&self->places, file->path, buf_str(&self->source));
    return 0;
}

/* Compares from the last byte backwards; 0 also if `text` ends with all of `ending`. */
static int compare_ending(const char *text, const char *ending)
{
    size_t i = strlen(text), k = strlen(ending);
    for (; i > 0 && k > 0; i--, k--)
        if (text[i - 1] != ending[k - 1])
            return (unsigned char)text[i - 1] < (unsigned char)ending[k - 1] ? -1 : 1;
    return k > 0 ? -1 : 0;
}

/* Orders files by their reversed keys, so that keys with a common ending are neighbours. */
static int by_ending(const void *a, const void *b)
{
    const char *left = ((const struct file *)a)->key, *right = ((const struct file *)b)->key;
    int order = compare_ending(left, right);
    return order ? order : strlen(left) > strlen(right);
}

static int file_list_read(struct file_list *self, int fd, struct err *err)
{
    static const struct bundle_visitor visitor = {begin_file, read_content, end_file};
    int rc = bundle_walk(fd, &visitor, self, err);
    if (self->count > 0)
        qsort(self->files, self->count, sizeof *self->files, by_ending);
    return rc;
}

static void file_list_fini(struct file_list *self)
{
    for (size_t i = 0; i < self->count; i++) {
        free(self->files[i].path);
        free(self->files[i].key);
    }
    free(self->files);
    buf_fini(&self->source);
    misplaced_fini(&self->places);
}

static int compare_with_key(const void *ending, const void *file)
{
    return -compare_ending(((const struct file *)file)->key, ending);
}

/* The index of the first file whose key ends with `ending`, if there is one. */
static size_t find_first_ending(const struct file_list *self, const char *ending)
{
    return array_lower_bound(ending, self->files, self->count, sizeof *self->files,
                             compare_with_key);
}

static const struct file *find_same_path(const struct file_list *self, const struct file *like)
{
    for (size_t i = find_first_ending(self, like->key);
         i < self->count && strcmp(self->files[i].key, like->key) == 0; i++)
        if (strcmp(self->files[i].path, like->path) == 0)
            return &self->files[i];
    return NULL;
}

static bool differs(const struct file *a, const struct file *b)
{
    return memcmp(&a->content, &b->content, sizeof a->content) != 0;
}

/* ---- clashes --------------------------------------------------------------------------------- */

enum content { EQUAL, DIFFERENT };

static const struct file *find_shadowed(const struct file_list *project, const struct file *file,
                                        const char *name, enum content wanted)
{
    for (size_t i = find_first_ending(project, name);
         i < project->count && compare_ending(project->files[i].key, name) == 0; i++) {
        const struct file *other = &project->files[i];
        size_t front = strlen(other->key) - strlen(name);
        if (other->is_python && (front == 0 || other->key[front - 1] == '/') &&
            differs(file, other) == (wanted == DIFFERENT))
            return other;
    }
    return NULL;
}

static size_t tests_folder_len(const char *path)
{
    const struct layout_folder top = {.path = path, .len = strcspn(path, "/")};
    return path[top.len] == '/' && layout_is_tests(&top) ? top.len : 0;
}

/* Whether the first `len` bytes of `key` are a folder that tests import from: the top folder of
 * tests, or one in `roots`. That lists the folders with a test module, each between newlines. */
static bool is_import_root(const char *roots, const char *key, size_t len)
{
    owned_mem char *line = mem_printf("\n%.*s\n", (int)len, key);
    return len == tests_folder_len(key) || strstr(roots, line);
}

/* Returns a file of the project that `file` replaces or shadows; or NULL. */
static const struct file *find_copy(const struct file_list *project, const char *roots,
                                    const struct file *file, enum content wanted)
{
    const struct file *same = find_same_path(project, file);
    if (given_is_module(file->path, NULL) || given_is_settings(file->path) ||
        placement_is_starter(project->placement, file->path))
        return NULL;
    if (same && differs(file, same) == (wanted == DIFFERENT))
        return same;
    if (!file->is_python || strlen(file->key) == tests_folder_len(file->path))
        return NULL;
    const struct file *found = find_shadowed(project, file, file->key, wanted);
    for (const char *slash = file->key; !found && (slash = strchr(slash, '/')) != NULL; slash++)
        if (is_import_root(roots, file->key, (size_t)(slash - file->key)))
            found = find_shadowed(project, file, slash + 1, wanted);
    return found;
}

static void list_import_roots(const struct file_list *tests, struct buf *roots)
{
    buf_putc(roots, '\n');
    for (size_t i = 0; i < tests->count; i++) {
        const char *path = tests->files[i].path, *slash = strrchr(path, '/');
        if (slash && given_is_module(path, NULL) &&
            !is_import_root(buf_str(roots), path, (size_t)(slash - path)))
            buf_printf(roots, "%.*s\n", (int)(slash - path), path);
    }
}

static const struct file *find_module(const struct file_list *self, const char *key)
{
    for (size_t i = find_first_ending(self, key);
         i < self->count && strcmp(self->files[i].key, key) == 0; i++)
        if (self->files[i].is_python)
            return &self->files[i];
    return NULL;
}

/* The module that `import name` finds in a project without the instructor's files; or NULL. */
static const struct file *find_import(const struct file_list *project, const char *name)
{
    owned_mem char *in_src = mem_printf("src/%s", name);
    const struct file *found = find_module(project, name);
    return found ? found : find_module(project, in_src);
}

/* Returns the project's module in place of which the tests import `file`; or NULL. A folder of
 * tests that is a package is not on Python's path. */
static const struct file *find_displaced(const struct file_list *project,
                                         const struct file_list *tests, const char *roots,
                                         const struct file *file)
{
    if (!file->is_python || strlen(file->key) == tests_folder_len(file->path))
        return NULL;
    const struct file *found = find_import(project, file->key);
    for (const char *slash = file->key; (slash = strchr(slash, '/')) != NULL; slash++) {
        owned_mem char *folder = mem_strndup(file->key, (size_t)(slash - file->key));
        if ((!found || !differs(file, found)) && is_import_root(roots, file->key, strlen(folder)) &&
            !find_module(tests, folder))
            found = find_import(project, slash + 1);
    }
    return found && differs(file, found) ? found : NULL;
}

/* Some of the instructor's files. */
struct selection {
    const struct file *files[CLASHES_MAX];
    size_t count;
};

static struct selection select_with_copy(const struct file_list *project,
                                         const struct file_list *tests, const char *roots,
                                         enum content wanted)
{
    struct selection found = {0};
    for (int is_python = 1; is_python >= 0; is_python--)
        for (size_t i = 0; i < tests->count && found.count < CLASHES_MAX; i++)
            if (tests->files[i].is_python == is_python &&
                find_copy(project, roots, &tests->files[i], wanted))
                found.files[found.count++] = &tests->files[i];
    return found;
}

static void put_paths(struct json_out *json, const char *key, const struct selection *selection)
{
    if (selection->count == 0)
        return;
    json_out_key_array(json, key);
    for (size_t i = 0; i < selection->count; i++)
        json_out_str(json, selection->files[i]->path);
    json_out_close_array(json);
}

static void put_version(struct json_out *json, const char *key, const struct file *own)
{
    if (!own)
        return;
    owned_mem char *version = mem_printf("%" PRIx64, hash_u64(&own->content, sizeof own->content));
    json_out_key_str(json, key, version);
}

static void put_replacing(struct json_out *json, const struct file_list *project,
                          const struct file_list *tests)
{
    owned_buf text = BUF_INIT;
    list_import_roots(tests, &text);
    const char *roots = buf_str(&text);
    const struct selection equal = select_with_copy(project, tests, roots, EQUAL);
    const struct selection found = select_with_copy(project, tests, roots, DIFFERENT);
    put_paths(json, "unchanged", &equal);
    put_paths(json, "replacing", &found);
    if (found.count == 0)
        return;
    json_out_key_object(json, "replaced");
    for (size_t i = 0; i < found.count; i++)
        put_version(json, found.files[i]->path,
                    find_displaced(project, tests, roots, found.files[i]));
    json_out_close_object(json);
    json_out_key_object(json, "copies");
    for (size_t i = 0; i < found.count; i++)
        put_version(json, found.files[i]->path,
                    find_copy(project, roots, found.files[i], DIFFERENT));
    json_out_close_object(json);
}

static bool has_folder(const struct file_list *self, const char *path, size_t len)
{
    for (size_t i = 0; i < self->count; i++)
        if (strncasecmp(self->files[i].path, path, len + 1) == 0)
            return true;
    return false;
}

static void put_lost_tests(struct json_out *json, const struct file_list *project,
                           const struct file_list *tests)
{
    const char *last_folder = ""; /* a path in the folder that was checked last */
    for (size_t i = 0; i < project->count; i++) {
        const struct file *file = &project->files[i], *same = find_same_path(tests, file);
        size_t len = tests_folder_len(file->path);
        if (len == 0 || (same && !differs(file, same)) ||
            strncmp(last_folder, file->path, len + 1) == 0)
            continue;
        last_folder = file->path;
        if (has_folder(tests, file->path, len)) {
            json_out_key(json, "lost_tests");
            json_out_strn(json, file->path, len);
            return;
        }
    }
}

int clashes_write(struct json_out *json, int project_fd, int tests_fd,
                  const struct placement *placement, struct err *err)
{
    __attribute__((cleanup(file_list_fini))) struct file_list project = {.placement = placement};
    __attribute__((cleanup(file_list_fini))) struct file_list tests = {0};
    if (file_list_read(&project, project_fd, err) || file_list_read(&tests, tests_fd, err))
        return err->code;
    put_replacing(json, &project, &tests);
    misplaced_write(json, &project.places, &tests.places);
    if (!placement_is_in_tests(placement))
        put_lost_tests(json, &project, &tests);
    return 0;
}

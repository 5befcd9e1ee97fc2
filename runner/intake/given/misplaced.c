/* Compares the paths in the strings of Python sources with the places of data files.
 *
 * A path is often built from several strings, so only its parts (`names`) are collected. A file's
 * "named path" is the end of its path, as far up as the sources name every folder. */
#include "runner/intake/given/misplaced.h"

#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "proto/base/str.h"
#include "runner/intake/layout/layout_internal.h"

#include <string.h>

#define ENTRIES_MAX 50000 /* of `paths`, and of `names` */
#define STRING_MAX  256   /* bytes; a longer string is taken for text */

enum {
    NAMED = 1,
    AS_PATH = 2, /* it has an extension or stands beside a slash, unlike the key in row["data"] */
    OPENED = 4,  /* its string begins the argument of open() */
    JOINED = 8,  /* its string is appended to another path */
};

static const json_t *get_entry(const json_t *object, const char *key, size_t len)
{
    owned_mem char *copy = mem_strndup(key, len);
    return json_object_get(object, copy);
}

static void set_entry(json_t *object, const char *key, size_t len, json_t *value_owned)
{
    owned_mem char *copy = mem_strndup(key, len);
    json_object_set_new_nocheck(object, copy, value_owned);
}

/* ---- sources --------------------------------------------------------------------------------- */

static unsigned get_uses(const struct misplaced_files *self, const char *name, size_t len)
{
    return (unsigned)json_integer_value(get_entry(self->names, name, len));
}

/* A string with spaces is a command or a message, so its plain words are left out. */
static void add_names(struct misplaced_files *self, const char *text, unsigned uses)
{
    for (const char *at = text; *at && json_object_size(self->names) < ENTRIES_MAX;) {
        size_t len = strcspn(at, "/ <=");
        bool is_path = memchr(at, '.', len) || at[len] == '/' || (at > text && at[-1] == '/');
        unsigned all = get_uses(self, at, len) | uses | (is_path ? AS_PATH : 0);
        if (is_path || !strchr(text, ' '))
            set_entry(self->names, at, len, json_integer(all));
        at += len + (at[len] != '\0');
    }
}

/* Reads the string whose opening quote is at `at`, and returns the position behind it. `code` is
 * what precedes it, without spaces and strings. Docstrings are skipped. */
static const char *read_string(struct misplaced_files *self, const char *at, const struct buf *code)
{
    size_t quotes = at[1] == at[0] && at[2] == at[0] ? 3 : 1;
    const char *text = at + quotes, *end = text;
    while (*end && strncmp(end, at, quotes) != 0)
        end += end[0] == '\\' && end[1] ? 2 : 1;
    if (quotes == 1 && end - text <= STRING_MAX) {
        owned_mem char *copy = mem_strndup(text, (size_t)(end - text));
        const char *before = buf_str(code) + (code->len > STRING_MAX ? code->len - STRING_MAX : 0);
        bool is_opened = str_ends_with(before, "open(") && !str_ends_with(before, ".open(");
        bool is_joined = str_ends_with(before, "/") || strstr(before, "join") || *copy == '/';
        add_names(self, copy, NAMED | (is_opened ? OPENED : 0u) | (is_joined ? JOINED : 0u));
    }
    return *end ? end + quotes : end;
}

static void read_strings(struct misplaced_files *self, const char *at)
{
    owned_buf code = BUF_INIT; /* of the current line */
    while (*at) {
        if (*at == '"' || *at == '\'') {
            at = read_string(self, at, &code);
        } else if (*at == '#') {
            at += strcspn(at, "\n");
        } else {
            if (*at == '\n')
                buf_clear(&code);
            else if (*at != ' ')
                buf_putc(&code, *at);
            at++;
        }
    }
}

static bool finds_own_folder(const char *source)
{
    static const char *const signs[] = {"__file__", "request.path", ".fspath",        "datadir",
                                        "pkgutil",  "_resources",   "resources.files"};
    owned_mem char *copy = mem_strdup(source);
    for (char *rest = copy, *line; (line = strsep(&rest, "\n")) != NULL;)
        for (size_t i = 0; i < countof(signs); i++)
            if (strstr(line, signs[i]) && !strstr(line, "sys.path") && !strstr(line, "pytest.main"))
                return true;
    return false;
}

void misplaced_add(struct misplaced_files *self, const char *path, const char *source)
{
    const char *base = path_base_name(path);
    bool is_data = !layout_python(base, strlen(base)) && !layout_is_settings(base, strlen(base)) &&
                   !layout_is_requirements(base, strlen(base));
    if (!self->paths)
        *self = (struct misplaced_files){.paths = json_object(), .names = json_object()};
    if (path[0] == '.' || json_object_size(self->paths) >= ENTRIES_MAX)
        return;
    for (const char *slash = path; (slash = strchr(slash, '/')) != NULL; slash++)
        set_entry(self->paths, path, (size_t)(slash - path), json_false());
    json_object_set_new_nocheck(self->paths, path, json_boolean(is_data));
    if (!str_ends_with(path, ".py"))
        return;
    read_strings(self, source);
    self->finds_own_folder |= finds_own_folder(source);
    self->changes_folder |= strstr(source, "chdir") || strstr(source, "cwd=");
}

void misplaced_fini(struct misplaced_files *self)
{
    json_decref(self->paths);
    json_decref(self->names);
}

/* ---- signs ----------------------------------------------------------------------------------- */

/* Returns the named path, which points into `path`, if its first part has all of `uses`. Returns
 * NULL otherwise, and if the sources do not name the file. */
static const char *find_named_path(const struct misplaced_files *sources, const char *path,
                                   unsigned uses)
{
    const char *found = NULL, *run = NULL; /* `run` begins the latest series of named parts */
    for (const char *at = path; *at;) {
        size_t len = strcspn(at, "/");
        unsigned of_part = get_uses(sources, at, len);
        if (!of_part || !run)
            run = of_part ? at : NULL;
        if (of_part & AS_PATH)
            found = run;
        at += len + (at[len] == '/');
    }
    return found && (get_uses(sources, found, strcspn(found, "/")) & uses) == uses ? found : NULL;
}

/* Returns the named path of a file of the instructor's, if it lacks just the folder of tests. */
static const char *find_sought_at_top(const struct misplaced_files *project,
                                      const struct misplaced_files *tests, const char *path)
{
    const struct layout_folder top = {.path = path, .len = strcspn(path, "/")};
    if (!path[top.len] || !layout_is_tests(&top) || tests->changes_folder)
        return NULL;
    const char *named = find_named_path(tests, path, tests->finds_own_folder ? OPENED : NAMED);
    if (!tests->finds_own_folder && !get_uses(tests, path, top.len) && !named)
        named = find_named_path(project, path, NAMED);
    return named == path + top.len + 1 ? named : NULL;
}

/* Returns the named path of a project's file, if the tests seem to expect it near themselves. */
static const char *find_sought_nearby(const struct misplaced_files *tests,
                                      const json_t *given_names, const char *path)
{
    if (!tests->finds_own_folder || get_entry(tests->paths, path, strcspn(path, "/")))
        return NULL;
    const char *named = find_named_path(tests, path, JOINED);
    return named && !get_entry(given_names, named, strcspn(named, "/")) ? named : NULL;
}

static bool is_absent(const struct misplaced_files *project, const struct misplaced_files *tests,
                      const char *named)
{
    return named && !json_object_get(project->paths, named) &&
           !json_object_get(tests->paths, named);
}

static void put_sign(struct json_out *json, const char *path, const char *named, bool is_given)
{
    owned_mem char *folder = mem_strndup(path, (size_t)(named - path));
    owned_mem char *finding =
        is_given ? mem_printf("%s seems to be opened from the project's top folder, but the "
                              "instructor's file is placed at %s",
                              named, path)
                 : mem_printf("the tests seem to look for %s from their own folder, but that file "
                              "is in %s and they are placed outside of it",
                              named, folder);
    owned_mem char *remedy =
        is_given
            ? mem_printf("Send the content of %s in a folder with another name, such as "
                         "grading: it is then placed at the top.",
                         folder)
            : mem_printf("Send a folder that has the tests at their whole path, inside %s, and "
                         "a testmesh.ini at its top, which may be empty.",
                         folder);
    json_out_key_str(json, "misplaced", finding);
    json_out_key_str(json, "remedy", remedy);
}

void misplaced_write(struct json_out *json, const struct misplaced_files *project,
                     const struct misplaced_files *tests)
{
    owned_json *given_names = json_object(); /* of the instructor's files and folders */
    const char *path;
    json_t *is_data;
    json_object_foreach(tests->paths, path, is_data)
    {
        const char *named = json_is_true(is_data) ? find_sought_at_top(project, tests, path) : NULL;
        if (is_absent(project, tests, named)) {
            put_sign(json, path, named, true);
            return;
        }
        json_object_set_new_nocheck(given_names, path_base_name(path), json_true());
    }
    json_object_foreach(project->paths, path, is_data)
    {
        const char *named =
            json_is_true(is_data) ? find_sought_nearby(tests, given_names, path) : NULL;
        if (is_absent(project, tests, named)) {
            put_sign(json, path, named, false);
            return;
        }
    }
}

#include "runner/intake/layout/wanted.h"

#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "proto/base/str.h"
#include "runner/intake/archive/archive.h"

#include <ctype.h>
#include <string.h>

#define STRING_ENDS "\"'`/\\"
#define WORD_ENDS   STRING_ENDS " \t\r()[]{}<>=,;:|&"

/* Adds each part of the first `len` bytes of `path`. */
static void add_parts(json_t **names, const char *path, size_t len)
{
    if (!*names)
        *names = json_object();
    for (const char *at = path; at < path + len; at += strcspn(at, "/") + 1) {
        owned_mem char *name = mem_strndup(at, strcspn(at, "/"));
        json_object_set_new_nocheck(*names, name, json_false());
    }
}

static json_t *find(const json_t *names, const char *at, size_t len)
{
    char name[ARCHIVE_PART_MAX + 1];
    if (len > ARCHIVE_PART_MAX)
        return NULL;
    memcpy(name, at, len);
    name[len] = '\0';
    return json_object_get(names, name);
}

void wanted_fini(struct wanted *self)
{
    json_decref(self->names);
    json_decref(self->folders);
}

void wanted_offer(struct wanted *self, const char *path)
{
    add_parts(&self->names, path, strlen(path));
}

/* ---- the text of the tests ------------------------------------------------------------------- */

static bool has_extension(const char *name, size_t len)
{
    const char *dot = memrchr(name, '.', len);
    return dot && dot + 1 < name + len && isalpha((unsigned char)dot[1]);
}

static bool handles_paths(const char *line)
{
    static const char *const signs[] = {"path", "open", "dir", "folder", "glob", " / "};
    for (size_t i = 0; i < countof(signs); i++)
        if (strcasestr(line, signs[i]))
            return true;
    return false;
}

/* Cuts the line at each of `ends`. Without `takes_all`, a piece must look like part of a path. */
static void read_pieces(struct wanted *self, const char *line, const char *ends, bool takes_all)
{
    size_t len;
    for (const char *at = line; *(at += strspn(at, ends)); at += len) {
        len = strcspn(at, ends);
        if ((takes_all || has_extension(at, len) || at[len] == '/' ||
             (at > line && at[-1] == '/')) &&
            json_is_false(find(self->names, at, len))) {
            owned_mem char *name = mem_strndup(at, len);
            json_object_set_new_nocheck(self->names, name, json_true());
        }
    }
}

void wanted_read(struct wanted *self, const char *path, const char *text)
{
    const char *base = path_base_name(path);
    bool is_autograder = strcmp(base, WANTED_AUTOGRADER) == 0;
    bool is_script = is_autograder || str_ends_with(base, ".sh");
    self->is_autograder |= is_autograder;
    add_parts(&self->folders, path, (size_t)(base - path));
    owned_mem char *copy = mem_strdup(text);
    for (char *rest = copy, *line; (line = strsep(&rest, "\n"));) {
        line += strspn(line, " \t");
        if (*line == '#')
            continue;
        self->takes_any |= strstr(line, "submission/*/") != NULL;
        bool is_command = is_script && !str_starts_with(line, "echo ");
        read_pieces(self, line, STRING_ENDS, is_command || handles_paths(line));
        read_pieces(self, line, WORD_ENDS, is_command);
    }
}

/* ---- decisions ------------------------------------------------------------------------------- */

static bool is_named(const struct wanted *self, const char *part)
{
    return json_is_true(find(self->names, part, strcspn(part, "/")));
}

bool wanted_has_any(const struct wanted *self)
{
    for (void *at = json_object_iter(self->names); at; at = json_object_iter_next(self->names, at))
        if (json_is_true(json_object_iter_value(at)))
            return true;
    return self->is_autograder;
}

const char *wanted_beside(const struct wanted *self, const char *root, const char *path)
{
    for (size_t len;
         (len = strcspn(root, "/")) > 0 && strncmp(root, path, len) == 0 && path[len] == '/';
         root += len + (root[len] == '/'))
        path += len + 1;
    /* Python outside of the project is another version, which must not be imported. */
    if (str_ends_with(path, ".py"))
        return NULL;
    const char *base = path_base_name(path);
    if (is_named(self, base) || (self->is_autograder && base == path))
        return path;
    /* Tests that name a folder of their own do not mean the student's. */
    size_t len = strcspn(path, "/");
    return is_named(self, path) && !find(self->folders, path, len) ? path : NULL;
}

/* Every script has these names, whatever it expects of a submission. */
static bool is_gradescopes(const char *part)
{
    static const char *const names[] = {"autograder", "submission", "source", "results"};
    for (size_t i = 0; i < countof(names); i++)
        if (path_is_in(part, names[i]))
            return true;
    return false;
}

/* A folder that the autograder does not ask for stays out: a second copy of the code would break
 * scripts that search the submission, or that copy all of it without -r. */
const char *wanted_in_folder(const struct wanted *self, const char *root, const char *path)
{
    const char *outer = NULL, *part = root;
    for (; *part && (!is_named(self, part) || is_gradescopes(part)); part += *part == '/') {
        outer = part;
        part += strcspn(part, "/");
    }
    if (self->takes_any && outer)
        part = outer;
    size_t start = (size_t)(part - root), end = start + strcspn(part, "/");
    return self->is_autograder && *part && strncmp(root, path, end) == 0 && path[end] == '/'
               ? path + start
               : NULL;
}

#include "runner/intake/layout/wanted.h"

#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "proto/base/str.h"
#include "runner/intake/archive/archive.h"

#include <assert.h>
#include <ctype.h>
#include <regex.h>
#include <string.h>

#define STRING_ENDS    "\"'`/\\"
#define WORD_ENDS      STRING_ENDS " \t\r()[]{}<>=,;:|&"
#define LINE_MAX_BYTES 500 /* a longer line is data, and is not matched against a pattern */

/* Lines that make or remove the files that they name, or expect them to be absent. */
#define MAKES                                                                                      \
    "^[^\"']*(create|save|savefig|write|export|dump|to_csv|mkdir|makedirs|remove|rmtree)"          \
    "([_A-Z][A-Za-z_]*)?\\(|\\)\\.(write_|touch|mkdir|unlink)|open\\(.*[\"'][wax][b+]?[\"']|"      \
    "(assert not |assertFalse).*(exists|is_?file|is_?dir)|[rR]aises\\("
#define FLATTENS "(^|[ (`])(find .*submission|cp +(-[^ rRa]+ +)*[^- ]*submission\"?/\\* )"

/* Adds each part of the first `len` bytes of `path`. */
static void add_parts(json_t **names, const char *path, size_t len)
{
    if (!*names)
        *names = json_object();
    owned_mem char *copy = mem_strndup(path, len);
    for (char *rest = copy, *name; (name = strsep(&rest, "/"));)
        if (*name)
            json_object_set_new_nocheck(*names, name, json_false());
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
    json_decref(self->unwanted);
    json_decref(self->folders);
    json_decref(self->expected);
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

/* Marks the submission's names in `line`, and in the assignments to the variables that it uses. */
static void read_made(struct wanted *self, const char *line, const json_t *assignments)
{
    size_t len;
    for (const char *at = line; *(at += strspn(at, WORD_ENDS ".")); at += len) {
        len = strcspn(at, WORD_ENDS ".");
        const char *assignment = json_string_value(find(assignments, at, len));
        if (assignment)
            read_made(self, assignment, NULL);
    }
    for (const char *at = line; *(at += strspn(at, STRING_ENDS)); at += len)
        if (find(self->names, at, len = strcspn(at, STRING_ENDS)))
            add_parts(&self->unwanted, at, len);
}

static bool matches(const regex_t *pattern, const char *line)
{
    return strlen(line) <= LINE_MAX_BYTES && regexec(pattern, line, 0, NULL, 0) == 0;
}

/* A variable stands for a file unless it has that file's content. */
static void remember_assignment(json_t *assignments, const char *line)
{
    size_t len = strcspn(line, WORD_ENDS);
    if (line[len + strspn(line + len, " ")] != '=' || strlen(line) > LINE_MAX_BYTES ||
        strstr(line, "open(") || strstr(line, ".read"))
        return;
    owned_mem char *target = mem_strndup(line, len);
    const char *dot = strrchr(target, '.');
    json_object_set_new_nocheck(assignments, dot ? dot + 1 : target, json_string_nocheck(line));
}

void wanted_read(struct wanted *self, const char *path, const char *text)
{
    const char *base = path_base_name(path);
    bool is_autograder = strcmp(base, WANTED_AUTOGRADER) == 0;
    bool is_script = is_autograder || str_ends_with(base, ".sh");
    bool is_python = !*base || str_ends_with(base, ".py"), expects_error = false;
    self->is_autograder |= is_autograder;
    add_parts(&self->folders, path, (size_t)(base - path));
    add_parts(&self->unwanted, base, strlen(base));
    regex_t pattern;
    int rc = regcomp(&pattern, is_script ? FLATTENS : MAKES, REG_EXTENDED | REG_NOSUB);
    assert(rc == 0);
    owned_json *assignments = json_object();
    owned_mem char *copy = mem_strdup(text);
    for (char *rest = copy, *line; (line = strsep(&rest, "\n"));) {
        line += strspn(line, " \t");
        if (*line == '#')
            continue;
        self->takes_any |= strstr(line, "submission/*/") != NULL;
        for (const char *at = line; (at = strstr(at, "submission/"));) {
            at += strlen("submission/");
            add_parts(&self->expected, at, strcspn(at, WORD_ENDS));
        }
        bool is_command = is_script && !str_starts_with(line, "echo ");
        read_pieces(self, line, STRING_ENDS, is_command || handles_paths(line));
        read_pieces(self, line, WORD_ENDS, is_command);
        self->flattens |= is_command && matches(&pattern, line);
        if (!is_python)
            continue;
        if (expects_error || matches(&pattern, line))
            read_made(self, line, assignments);
        expects_error = str_starts_with(line, "with ") && strcasestr(line, "raises(");
        remember_assignment(assignments, line);
    }
    regfree(&pattern);
}

/* ---- decisions ------------------------------------------------------------------------------- */

static bool is_named(const struct wanted *self, const char *part)
{
    return json_is_true(find(self->names, part, strcspn(part, "/")));
}

/* Python outside of the project is another version, which must not be imported. A database or a log
 * is made by the code that the tests give its name to. */
static bool is_unwanted(const struct wanted *self, const char *path)
{
    static const char *const endings[] = {".py", ".db", ".sqlite", ".sqlite3", ".log"};
    for (size_t i = 0; i < countof(endings); i++)
        if (str_ends_with(path, endings[i]))
            return true;
    return json_object_get(self->unwanted, path_base_name(path)) ||
           find(self->unwanted, path, strcspn(path, "/"));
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
    if (is_unwanted(self, path))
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

/* A second copy of the code would break a script that flattens the submission. Such a script may
 * well have a folder of the same name, so there only the full path counts. */
static bool is_asked_for(const struct wanted *self, const char *part)
{
    return is_named(self, part) && !is_gradescopes(part) &&
           (!self->flattens || find(self->expected, part, strcspn(part, "/")));
}

const char *wanted_in_folder(const struct wanted *self, const char *root, const char *path)
{
    const char *outer = NULL, *part = root;
    for (; *part && !is_asked_for(self, part); part += *part == '/') {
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

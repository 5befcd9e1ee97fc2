/* Refuses a test file or a folder of tests that `testmesh run` was given without its project. It
 * guesses the project's root folder, and suggests the command that uploads that folder and selects
 * the tests. */
#include "cli/lone_module.h"

#include "cli/pack.h"
#include "proto/base/dir.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "proto/base/pytest_files.h"
#include "proto/base/shell.h"
#include "proto/base/str.h"

#include <fnmatch.h>
#include <fts.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SETTINGS_MAX ((size_t)1 << 20) /* bytes */
#define SEARCH_DEPTH 3 /* the levels below a folder of tests that are searched for imports */

/* Returns the last component "tests/" or "test/" in `path`, or NULL. */
static const char *find_tests_folder(const char *path)
{
    const char *found = NULL;
    for (const char *at = path; *at != '\0'; at++)
        if ((at == path || at[-1] == '/') &&
            (str_starts_with(at, "tests/") || str_starts_with(at, "test/")))
            found = at;
    return found;
}

static size_t count_python_files(const char *folder)
{
    owned_dir DIR *dir = opendir(folder);
    size_t count = 0;
    for (const char *name; (name = dir_next_name(dir)) != NULL;)
        count += fnmatch("*.py", name, 0) == 0;
    return count;
}

/* Returns whether `folder` is or contains the home folder. Advice to send it would upload all of
 * the user's files. */
static bool contains_home(const char *folder)
{
    const char *variable = getenv("HOME");
    owned_mem char *home = variable != NULL ? realpath(variable, NULL) : NULL;
    owned_mem char *real = realpath(folder, NULL);
    if (home == NULL || real == NULL)
        return false;
    size_t len = strcmp(real, "/") == 0 ? 0 : strlen(real);
    return strncmp(home, real, len) == 0 && (home[len] == '/' || home[len] == '\0');
}

/* Returns the folder that contains `component`, which points into `path`; owned. */
static char *copy_parent(const char *path, const char *component)
{
    size_t len = (size_t)(component - path);
    return len == 0 ? mem_strdup(".") : mem_strndup(path, len > 1 ? len - 1 : len);
}

/* `test` is the "::name" behind a module's path, or NULL. */
static int refuse_path(const char *root, const char *path, const char *test, const char *kind,
                       struct err *err)
{
    owned_buf command = BUF_INIT;
    shell_put_word(root, &command);
    buf_puts(&command, " --path ");
    shell_put_word(path, &command);
    if (test != NULL) {
        buf_puts(&command, " -k ");
        shell_put_word(strrchr(test, ':') + 1, &command);
    }
    return err_set(err, ERR_INVALID,
                   "%.100s is %s; run it as a part of its project, and add your other options:\n"
                   "  testmesh run %s",
                   path_base_name(path), kind, buf_str(&command));
}

/* Returns whether `folder` or its src/ has a module or a package of that name. */
static bool has_module(const char *folder, const char *name)
{
    static const char *const places[] = {".", "src"};
    for (size_t i = 0; i < countof(places); i++) {
        owned_mem char *package = mem_printf("%s/%s/%s", folder, places[i], name);
        owned_mem char *module = mem_printf("%s.py", package);
        if (count_python_files(package) > 0 || file_exists(module))
            return true;
    }
    return false;
}

/* Returns whether a Python file imports a module that `root` has and the folder `sent` lacks. */
static bool imports_unsent(const char *path, const char *root, const char *sent)
{
    char line[256], name[100];
    bool is_found = false;
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return false;
    while (!is_found && fgets(line, sizeof line, file) != NULL)
        if (sscanf(line, " import%*[ ]%99[A-Za-z0-9_]", name) == 1 ||
            sscanf(line, " from%*[ ]%99[A-Za-z0-9_]", name) == 1)
            is_found = strcmp(name, path_base_name(sent)) != 0 && has_module(root, name) &&
                       !has_module(sent, name);
    (void)fclose(file);
    return is_found;
}

/* Applies imports_unsent() to the Python files in `sent` and its subfolders. */
static bool needs_project(const char *root, char *sent)
{
    bool is_found = false;
    FTS *walk = fts_open((char *[]){sent, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    if (walk == NULL)
        return false;
    for (FTSENT *entry; !is_found && (entry = fts_read(walk)) != NULL;) {
        if (entry->fts_level >= SEARCH_DEPTH)
            (void)fts_set(walk, entry, FTS_SKIP);
        is_found = entry->fts_info == FTS_F && fnmatch("*.py", entry->fts_name, 0) == 0 &&
                   imports_unsent(entry->fts_path, root, sent);
    }
    (void)fts_close(walk);
    return is_found;
}

static bool contains_text(const char *folder, const char *name, const char *text)
{
    owned_mem char *path = mem_printf("%s/%s", folder, name);
    owned_buf content = BUF_INIT;
    return file_read(path, SETTINGS_MAX, &content, NULL) == 0 && strstr(buf_str(&content), text);
}

static const char *find_settings(const char *folder)
{
    for (size_t i = 0; i < PYTEST_FILE_COUNT; i++)
        if (contains_text(folder, pytest_files[i].name, pytest_files[i].section))
            return pytest_files[i].name;
    return NULL;
}

static void print_note(const char *root, const char *file, const char *path)
{
    owned_buf command = BUF_INIT;
    shell_put_word(root, &command);
    buf_puts(&command, " --path ");
    shell_put_word(path, &command);
    (void)fprintf(
        stderr,
        "testmesh: note: the %s above this folder is not sent; to include it:\n  testmesh run %s\n",
        file, buf_str(&command));
}

void lone_module_note_settings(const char *argument)
{
    owned_mem char *sent = pack_is_folder(argument) ? realpath(argument, NULL) : NULL;
    owned_mem char *folder = str_dup_or_null(sent);
    owned_mem char *root = NULL;
    const char *file = NULL;
    bool has_settings = sent && find_settings(sent);
    while (folder && *folder != '\0' && !contains_home(folder)) {
        owned_mem char *git = mem_printf("%s/.git", folder);
        if (file_exists(git)) {
            if (root)
                print_note(root, file, sent + strlen(root) + 1);
            return;
        }
        *strrchr(folder, '/') = '\0';
        if (root)
            continue;
        file = has_settings ? NULL : find_settings(folder);
        if (contains_text(folder, "pyproject.toml", "[tool.uv.workspace]"))
            file = "workspace";
        root = file ? mem_strdup(folder) : NULL;
    }
}

/* A folder of tests may be a complete project, so its imports decide. */
static int check_folder(const char *argument, struct err *err)
{
    owned_mem char *real = realpath(argument, NULL);
    owned_mem char *here = realpath(".", NULL);
    if (real == NULL || here == NULL)
        return 0;
    bool is_below_here = str_starts_with(real, here) && real[strlen(here)] == '/';
    owned_mem char *path = mem_printf("%s/", real);
    const char *tests = find_tests_folder(path);
    if (tests == NULL)
        return 0;
    path[strlen(real)] = '\0';
    const char *relative = is_below_here ? path + strlen(here) + 1 : path;
    owned_mem char *root = copy_parent(relative <= tests ? relative : path, tests);
    if (contains_home(root) || !needs_project(root, real))
        return 0;
    return refuse_path(root, tests, NULL, "a folder of tests that import code outside of it", err);
}

int lone_module_check(const char *argument, struct err *err)
{
    if (pack_is_folder(argument))
        return check_folder(argument, err);
    const char *test = strstr(argument, "::");
    owned_mem char *path =
        mem_strndup(argument, test != NULL ? (size_t)(test - argument) : strlen(argument));
    const char *name = path_base_name(path);
    if ((fnmatch("test_*.py", name, 0) != 0 && fnmatch("*_test.py", name, 0) != 0) ||
        !file_exists(path))
        return 0;
    const char *tests = find_tests_folder(path), *module = tests != NULL ? tests : name;
    owned_mem char *root = copy_parent(path, module);
    if (contains_home(root) || (tests == NULL && test == NULL && count_python_files(root) < 2))
        return 0;
    return refuse_path(root, module, test, "a test module", err);
}

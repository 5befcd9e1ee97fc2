/* Refuses a test file that `testmesh run` was given without its project. It guesses the project's
 * root folder, and suggests the command that uploads that folder and selects the file. */
#include "cli/lone_module.h"

#include "proto/base/dir.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "proto/base/shell.h"
#include "proto/base/str.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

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

static bool has_several_python_files(const char *folder)
{
    owned_dir DIR *dir = opendir(folder);
    size_t count = 0;
    for (const char *name; (name = dir_next_name(dir)) != NULL;)
        count += fnmatch("*.py", name, 0) == 0;
    return count > 1;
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

int lone_module_check(const char *argument, struct err *err)
{
    const char *test = strstr(argument, "::");
    owned_mem char *path =
        mem_strndup(argument, test != NULL ? (size_t)(test - argument) : strlen(argument));
    const char *name = path_base_name(path);
    if ((fnmatch("test_*.py", name, 0) != 0 && fnmatch("*_test.py", name, 0) != 0) ||
        !file_exists(path))
        return 0;
    const char *tests = find_tests_folder(path), *module = tests != NULL ? tests : name;
    owned_mem char *root =
        module > path ? mem_strndup(path, (size_t)(module - path)) : mem_strdup(".");
    if (contains_home(root) || (tests == NULL && test == NULL && !has_several_python_files(root)))
        return 0;
    owned_buf command = BUF_INIT;
    shell_put_word(root, &command);
    buf_puts(&command, " --path ");
    shell_put_word(module, &command);
    if (test != NULL) {
        buf_puts(&command, " -k ");
        shell_put_word(strrchr(test, ':') + 1, &command);
    }
    return err_set(err, ERR_INVALID,
                   "%.100s is a test module; run it as a part of its project:\n"
                   "  testmesh run %s",
                   name, buf_str(&command));
}

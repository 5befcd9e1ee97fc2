/* Finds the machine's Python interpreters at start-up, one for each minor version.
 *
 * Candidates come from PATH, uv and pyenv, and are grouped by the version in their names. One
 * thread for each version tries them until one works. An interpreter's folders ("binds") are
 * mounted into every sandbox, so it is rejected if they contain private files, or lie where a
 * sandbox mounts its own folders. */
#include "runner/env/python_installed.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <dirent.h>
#include <fnmatch.h>
#include <pthread.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MINOR_FIRST 8
#define MINOR_END   64

/* The search for one minor version. */
struct minor_search {
    struct buf programs; /* NUL-terminated paths of the candidates, best first */
    const struct python_private *paths;
    struct python found; /* zeroed if no candidate works */
    struct buf skipped;
    pthread_t thread;
    bool has_thread;
    bool needs_pip;
};

/* ---- private paths --------------------------------------------------------------------------- */

/* Returns the bound folder that contains `path`, or NULL. A path that does not exist yet is
 * compared as it is written. */
static const char *find_bind(const struct python *self, const char *path)
{
    owned_mem char *real = path != NULL ? realpath(path, NULL) : NULL;
    for (size_t i = 0; path != NULL && i < self->bind_count; i++) {
        if (python_is_below(real != NULL ? real : path, self->binds[i]))
            return self->binds[i];
    }
    return NULL;
}

bool python_exposes(const struct python *self, const struct python_private *paths, struct buf *why)
{
    char texts[4096];
    struct passwd entry;
    struct passwd *user = NULL;
    (void)getpwuid_r(geteuid(), &entry, texts, sizeof texts, &user);
    const char *const named[][2] = {
        {"home folder", getenv("HOME")},   {"home folder", user != NULL ? user->pw_dir : NULL},
        {"data folder", paths->data},      {"key file", paths->key_file},
        {"token file", paths->token_file},
    };
    for (size_t i = 0; i < countof(named); i++) {
        const char *bind = find_bind(self, named[i][1]);
        if (bind != NULL) {
            buf_printf(why, "%s: tests would see all of %s, which contains the %s %s",
                       self->executable, bind, named[i][0], named[i][1]);
            return true;
        }
    }
    return false;
}

bool python_is_covered(const struct python *self, struct buf *why)
{
    static const char *const covered[] = {"/tmp", "/var/tmp", "/dev/shm", "/work"};
    for (size_t i = 0; i < countof(covered); i++) {
        for (size_t k = 0; k < self->bind_count; k++) {
            if (python_is_below(self->binds[k], covered[i])) {
                buf_printf(why,
                           "%s: tests cannot use a Python below %s, because each sandbox has "
                           "its own %s",
                           self->executable, covered[i], covered[i]);
                return true;
            }
        }
    }
    return false;
}

static bool is_unusable(const struct python *self, const struct python_private *paths,
                        struct buf *why)
{
    return python_exposes(self, paths, why) || python_is_covered(self, why);
}

/* ---- candidates ------------------------------------------------------------------------------ */

static size_t parse_minor(const char *name)
{
    const char *version = strstr(name, "3.");
    return version != NULL ? strtoul(version + 2, NULL, 10) : 0;
}

/* Adds the candidate `folder`/NAME`suffix` for each NAME that matches, newest first. Scripts are
 * skipped: they are the shims of a version manager, which are slow and fail for versions that are
 * not selected. */
static void scan_folder(struct minor_search *minors, const char *folder, const char *pattern,
                        const char *suffix)
{
    struct dirent **entries = NULL;
    int count =
        folder != NULL && folder[0] == '/' ? scandir(folder, &entries, NULL, versionsort) : 0;
    while (count-- > 0) {
        owned_mem struct dirent *entry = entries[count];
        size_t minor = parse_minor(entry->d_name);
        if (minor < MINOR_FIRST || minor >= MINOR_END ||
            fnmatch(pattern, entry->d_name, FNM_EXTMATCH) != 0)
            continue;
        owned_mem char *program = mem_printf("%s/%s%s", folder, entry->d_name, suffix);
        if (python_is_binary(program))
            buf_append(&minors[minor].programs, program, strlen(program) + 1);
    }
    free(entries);
}

/* Returns $`variable` followed by `suffix`, owned; NULL if the variable is unset or empty. */
static char *path_from_env(const char *variable, const char *suffix)
{
    const char *value = getenv(variable);
    return value != NULL && value[0] != '\0' ? mem_printf("%s%s", value, suffix) : NULL;
}

static void find_candidates(struct minor_search *minors)
{
    owned_mem char *path = path_from_env("PATH", "");
    for (char *left = path; left != NULL;)
        scan_folder(minors, strsep(&left, ":"), "python3.+([0-9])", "");

    owned_mem char *uv = path_from_env("UV_PYTHON_INSTALL_DIR", "");
    if (uv == NULL)
        uv = path_from_env("XDG_DATA_HOME", "/uv/python");
    if (uv == NULL)
        uv = path_from_env("HOME", "/.local/share/uv/python");
    scan_folder(minors, uv, "cpython-3.+([0-9]).+([0-9])-*", "/bin/python3");

    owned_mem char *pyenv = path_from_env("PYENV_ROOT", "/versions");
    if (pyenv == NULL)
        pyenv = path_from_env("HOME", "/.pyenv/versions");
    scan_folder(minors, pyenv, "3.+([0-9]).+([0-9])", "/bin/python3");
}

/* ---- probing --------------------------------------------------------------------------------- */

static bool try_program(struct minor_search *self, const char *program)
{
    /* The sandbox is entered through ctypes, and the harness reads zip archives. */
    const struct python_query query = {.name = program,
                                       .uid = (uid_t)-1,
                                       .modules = self->needs_pip ? "_ctypes zlib _ssl pip"
                                                                  : "_ctypes zlib"};
    struct err err = ERR_INIT;
    if (python_probe(&self->found, &query, &err) != 0)
        buf_puts(&self->skipped, err.text);
    else if (is_unusable(&self->found, self->paths, &self->skipped))
        python_fini(&self->found);
    else
        return true;
    buf_putc(&self->skipped, '\n');
    return false;
}

static void *try_candidates(void *arg)
{
    struct minor_search *self = arg;
    size_t at = 0;
    while (at < self->programs.len && !try_program(self, self->programs.data + at))
        at += strlen(self->programs.data + at) + 1;
    return NULL;
}

static void run_searches(struct minor_search *minors)
{
    for (struct minor_search *search = minors; search < minors + MINOR_END; search++) {
        search->has_thread = search->programs.len > 0 &&
                             pthread_create(&search->thread, NULL, try_candidates, search) == 0;
        if (!search->has_thread)
            try_candidates(search);
    }
    for (struct minor_search *search = minors; search < minors + MINOR_END; search++) {
        if (search->has_thread)
            pthread_join(search->thread, NULL);
    }
}

/* ---- the list -------------------------------------------------------------------------------- */

static bool has_minor(const struct python *all, size_t count, size_t minor)
{
    for (size_t i = 0; i < count; i++) {
        if (parse_minor(all[i].version) == minor)
            return true;
    }
    return false;
}

/* Moves the interpreter that a search found to the end of `all`, which must have space for it, and
 * frees the search. */
static void collect_result(struct minor_search *from, struct python *all, size_t *count,
                           struct buf *skipped)
{
    if (from->found.version != NULL && !has_minor(all, *count, parse_minor(from->found.version)))
        all[(*count)++] = from->found;
    else
        python_fini(&from->found);
    buf_puts(skipped, buf_str(&from->skipped));
    buf_fini(&from->skipped);
    buf_fini(&from->programs);
}

void python_add_installed(struct python **all, size_t *count, const struct python_private *paths,
                          bool needs_pip, struct buf *skipped)
{
    assert(*count == 1);
    const struct minor_search blank = {.paths = paths, .needs_pip = needs_pip};
    *all = mem_resize(*all, MINOR_END + 1, sizeof **all);
    if (is_unusable(*all, paths, skipped)) {
        struct minor_search system = blank;
        buf_putc(skipped, '\n');
        python_fini(*all);
        *count = 0;
        (void)try_program(&system, PYTHON_SYSTEM);
        collect_result(&system, *all, count, skipped);
    }
    struct minor_search minors[MINOR_END];
    for (size_t i = 0; i < MINOR_END; i++)
        minors[i] = blank;
    find_candidates(minors);
    for (size_t i = 0; i < MINOR_END; i++) {
        if (has_minor(*all, *count, i))
            buf_clear(&minors[i].programs);
    }
    run_searches(minors);
    for (size_t i = MINOR_END; i-- > 0;)
        collect_result(&minors[i], *all, count, skipped);
}

void python_list_installed(const char *data, const char *key_file, const char *token_file,
                           bool needs_pip, struct buf *found, struct buf *skipped)
{
    const struct python_private paths = {data, key_file, token_file};
    struct err err = ERR_INIT;
    owned_mem char *warning = NULL;
    size_t count = 0;
    struct python *all = python_probe_all(NULL, 0, (uid_t)-1, &count, &warning, &err);
    if (all == NULL)
        return;
    python_add_installed(&all, &count, &paths, needs_pip, skipped);
    for (size_t i = 0; i < count; i++)
        buf_printf(found, "%s%s", i > 0 ? ", " : "", all[i].version);
    python_free_all(all, count);
}

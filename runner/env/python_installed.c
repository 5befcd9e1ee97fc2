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
struct minor {
    struct buf programs; /* candidates, best first, each with its NUL */
    const struct python_private *paths;
    struct python found; /* zeros: none */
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

static bool is_unfit(const struct python *self, const struct python_private *paths, struct buf *why)
{
    return python_exposes(self, paths, why) || python_is_covered(self, why);
}

/* ---- candidates ------------------------------------------------------------------------------ */

static size_t minor_of(const char *name)
{
    const char *version = strstr(name, "3.");
    return version != NULL ? strtoul(version + 2, NULL, 10) : 0;
}

/* Adds `folder`/NAME`rest` for each NAME that matches, the newest first. Scripts are the shims of a
 * version manager: they are slow, and fail for versions that are not selected. */
static void scan(struct minor *minors, const char *folder, const char *pattern, const char *rest)
{
    struct dirent **entries = NULL;
    int count =
        folder != NULL && folder[0] == '/' ? scandir(folder, &entries, NULL, versionsort) : 0;
    while (count-- > 0) {
        owned_mem struct dirent *entry = entries[count];
        size_t minor = minor_of(entry->d_name);
        if (minor < MINOR_FIRST || minor >= MINOR_END ||
            fnmatch(pattern, entry->d_name, FNM_EXTMATCH) != 0)
            continue;
        owned_mem char *program = mem_printf("%s/%s%s", folder, entry->d_name, rest);
        if (python_is_binary(program))
            buf_append(&minors[minor].programs, program, strlen(program) + 1);
    }
    free(entries);
}

/* Returns $`variable` followed by `rest`, owned; NULL if the variable is not set. */
static char *below(const char *variable, const char *rest)
{
    const char *value = getenv(variable);
    return value != NULL && value[0] != '\0' ? mem_printf("%s%s", value, rest) : NULL;
}

static void find_candidates(struct minor *minors)
{
    owned_mem char *path = below("PATH", "");
    for (char *left = path; left != NULL;)
        scan(minors, strsep(&left, ":"), "python3.+([0-9])", "");

    owned_mem char *uv = below("UV_PYTHON_INSTALL_DIR", "");
    if (uv == NULL)
        uv = below("XDG_DATA_HOME", "/uv/python");
    if (uv == NULL)
        uv = below("HOME", "/.local/share/uv/python");
    scan(minors, uv, "cpython-3.+([0-9]).+([0-9])-*", "/bin/python3");

    owned_mem char *pyenv = below("PYENV_ROOT", "/versions");
    if (pyenv == NULL)
        pyenv = below("HOME", "/.pyenv/versions");
    scan(minors, pyenv, "3.+([0-9]).+([0-9])", "/bin/python3");
}

/* ---- probing --------------------------------------------------------------------------------- */

static bool try_program(struct minor *self, const char *program)
{
    /* The sandbox is entered through ctypes, and the harness reads zip archives. */
    const struct python_query query = {.name = program,
                                       .uid = (uid_t)-1,
                                       .modules = self->needs_pip ? "_ctypes zlib _ssl pip"
                                                                  : "_ctypes zlib"};
    struct err err = ERR_INIT;
    if (python_probe(&self->found, &query, &err) != 0)
        buf_puts(&self->skipped, err.text);
    else if (is_unfit(&self->found, self->paths, &self->skipped))
        python_fini(&self->found);
    else
        return true;
    buf_putc(&self->skipped, '\n');
    return false;
}

static void *try_candidates(void *arg)
{
    struct minor *self = arg;
    size_t at = 0;
    while (at < self->programs.len && !try_program(self, self->programs.data + at))
        at += strlen(self->programs.data + at) + 1;
    return NULL;
}

static void try_all(struct minor *minors)
{
    for (struct minor *one = minors; one < minors + MINOR_END; one++) {
        one->has_thread =
            one->programs.len > 0 && pthread_create(&one->thread, NULL, try_candidates, one) == 0;
        if (!one->has_thread)
            try_candidates(one);
    }
    for (struct minor *one = minors; one < minors + MINOR_END; one++) {
        if (one->has_thread)
            pthread_join(one->thread, NULL);
    }
}

/* ---- the list -------------------------------------------------------------------------------- */

static bool has_minor(const struct python *all, size_t count, size_t minor)
{
    for (size_t i = 0; i < count; i++) {
        if (minor_of(all[i].version) == minor)
            return true;
    }
    return false;
}

/* Moves what a search found to the end of `all`, which has room for it. */
static void take(struct minor *from, struct python *all, size_t *count, struct buf *skipped)
{
    if (from->found.version != NULL && !has_minor(all, *count, minor_of(from->found.version)))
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
    const struct minor blank = {.paths = paths, .needs_pip = needs_pip};
    *all = mem_resize(*all, MINOR_END + 1, sizeof **all);
    if (is_unfit(*all, paths, skipped)) {
        struct minor system = blank;
        buf_putc(skipped, '\n');
        python_fini(*all);
        *count = 0;
        (void)try_program(&system, PYTHON_SYSTEM);
        take(&system, *all, count, skipped);
    }
    struct minor minors[MINOR_END];
    for (size_t i = 0; i < MINOR_END; i++)
        minors[i] = blank;
    find_candidates(minors);
    for (size_t i = 0; i < MINOR_END; i++) {
        if (has_minor(*all, *count, i))
            buf_clear(&minors[i].programs);
    }
    try_all(minors);
    for (size_t i = MINOR_END; i-- > 0;)
        take(&minors[i], *all, count, skipped);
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

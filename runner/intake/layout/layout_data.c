/* Decides whether a file or folder beside a project's code folder is data that belongs to the
 * project.
 *
 * A neighbour belongs to it if the code mentions its name as part of a path. A folder with a name
 * such as "data" also does if the code folder has only Python files (`is_bare`), or has settings or
 * requirements and runs its own tests (`is_home`). No neighbour does if the code folder has no
 * Python, or has settings and runs an instructor's tests (`is_root`). */
#include "proto/base/mem.h"
#include "runner/intake/layout/layout_internal.h"

#include <fnmatch.h>
#include <string.h>

#define FILES_READ      64
#define HOME_FILES_READ 1024
#define BYTES_READ      ((size_t)64 << 10) /* of each file */
#define NEIGHBOURS_MAX  256                /* the most names that are searched for in the code */

static void read_sources(struct layout_data *self)
{
    const struct archive *archive = self->archive;
    size_t left = self->is_home ? HOME_FILES_READ : FILES_READ;
    for (size_t i = self->code.begin; i < self->code.end && archive->peek; i++) {
        const struct archive_entry *entry = &archive->entries[i];
        if (entry->skipped || entry->fault || entry->kind != ARCHIVE_FILE ||
            !layout_python(entry->path, entry->path_len))
            continue;
        self->is_partial = left == 0 || entry->size_bytes > BYTES_READ ||
                           self->sources.len >= FILES_READ * BYTES_READ;
        if (self->is_partial)
            return;
        char *buffer = buf_reserve(&self->sources, BYTES_READ);
        buf_added(&self->sources, archive->peek(archive->peek_arg, entry, buffer, BYTES_READ));
        buf_putc(&self->sources, '\n');
        left--;
    }
}

static bool is_one_of(char c, const char *set) { return c != '\0' && strchr(set, c); }

/* Whether the name at `at` is used as part of a path. "../data/w.txt" and parent / "data" are
 * paths; row["data"] and {"data": 1} are not. */
static bool is_path_part(const char *text, const char *at, size_t len)
{
    if (at - text < 2 || !is_one_of(at[-1], "\"'/\\") || !is_one_of(at[len], "\"'/\\"))
        return false;
    return !is_one_of(at[len], "\"'") || !is_one_of(at[-1], "\"'") ||
           (at[-2] != '[' && at[len + 1] != ':');
}

/* Past a limit of the search, any name may be. */
static bool is_in_sources(struct layout_data *self, const char *name)
{
    if (self->asked++ == 0)
        read_sources(self);
    if (self->is_partial || self->asked > NEIGHBOURS_MAX)
        return true;
    const char *text = buf_str(&self->sources);
    size_t len = strlen(name);
    for (const char *at = text; (at = strstr(at, name)); at += len)
        if (is_path_part(text, at, len))
            return true;
    return false;
}

void layout_data_init(struct layout_data *self, const struct archive *archive,
                      const struct layout_folder *code, bool has_given_tests)
{
    struct layout_folder child;
    *self = (struct layout_data){.archive = archive, .code = *code, .is_bare = true};
    for (size_t at = code->begin; layout_next(archive, code, &at, &child);) {
        const char *base;
        size_t len = layout_base(&child, &base);
        bool is_settings = layout_is_settings(base, len);
        self->is_root |= is_settings && has_given_tests;
        self->is_home |= (is_settings || layout_is_requirements(base, len)) && !has_given_tests;
        self->is_bare &= base[0] == '.' || layout_python(base, len);
    }
    self->is_root |= !layout_python_below(archive, code);
}

void layout_data_fini(struct layout_data *self) { buf_fini(&self->sources); }

/* Whether this is a configuration file that counts for a project even from above its folder
 * (describe.py reads it there). */
static bool is_outer_config(const char *name)
{
    static const char *const patterns[] = {".env",    ".env.*",         "env.example",   "*.env",
                                           ".github", ".gitlab-ci.yml", "*compose*.y*ml"};
    for (size_t i = 0; i < countof(patterns); i++)
        if (fnmatch(patterns[i], name, FNM_CASEFOLD) == 0)
            return true;
    return false;
}

bool layout_data_has(struct layout_data *self, const struct layout_folder *neighbour)
{
    const char *base;
    size_t len = layout_base(neighbour, &base);
    owned_mem char *name = mem_strndup(base, len);
    owned_mem char *inner_path = mem_printf("%.*s/%s", (int)self->code.len, self->code.path, name);
    if (self->is_root ||
        archive_folder_begin(self->archive, inner_path, strlen(inner_path)) < self->archive->count)
        return false;
    if (self->is_home && is_outer_config(name))
        return true;
    bool has_data_name = layout_is_folder(self->archive, neighbour) && layout_is_data(neighbour);
    return (has_data_name && (self->is_bare || self->is_home)) ||
           (name[0] != '.' && is_in_sources(self, name));
}

/* Searches this machine for the servers that tests can use, such as PostgreSQL. Each service has
 * glob patterns for its program; the newest executable of the first pattern that has one is
 * used. */
#include "runner/services/installed.h"

#include "proto/base/mem.h"

#include <glob.h>
#include <string.h>
#include <unistd.h>

static char *find_newest(const char *pattern)
{
    glob_t found;
    const char *newest = NULL;
    if (glob(pattern, GLOB_NOSORT, NULL, &found) != 0)
        return NULL;
    for (char **path = found.gl_pathv; *path; path++)
        if (access(*path, X_OK) == 0 && (!newest || strverscmp(*path, newest) > 0))
            newest = *path;
    char *program = newest ? mem_strdup(newest) : NULL;
    globfree(&found);
    return program;
}

char *service_find_program(const struct service *self)
{
    char *program = NULL;
    for (const char *const *pattern = self->programs; *pattern && !program; pattern++)
        program = find_newest(*pattern);
    return program;
}

uint32_t service_find_installed(void)
{
    size_t count;
    const struct service *all = service_all(&count);
    uint32_t set = 0;
    for (size_t i = 0; i < count; i++) {
        owned_mem char *program = service_find_program(&all[i]);
        set |= program ? 1u << i : 0;
    }
    return set;
}

void service_list_installed(struct buf *found, struct buf *missing)
{
    size_t count;
    const struct service *all = service_all(&count);
    for (size_t i = 0; i < count; i++) {
        owned_mem char *program = service_find_program(&all[i]);
        if (program)
            buf_printf(found, "%s at %s\n", all[i].name, program);
        else
            buf_printf(missing, "%s is not installed (package %s)\n", all[i].name, all[i].packages);
    }
}

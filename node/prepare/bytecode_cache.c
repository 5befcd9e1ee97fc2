/* Reuses byte code between compile jobs. Each folder of byte code (layer) has the path
 * DIR/<unit>/pyc-<environment>-<project>, and a file with its reusable code (pack) beside it.
 * Comparing prefixes of the last component therefore finds a recent pack of the same project or
 * environment, which is hard-linked into the job's output folder, `fresh`. */
#include "node/prepare/bytecode_cache.h"

#include "proto/base/mem.h"
#include "runner/cache/cache.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define PACK_NAME ".testmesh-codes" /* in the job's folder; must equal PACK in compiler.py */

/* Returns the last two components of the path, "<unit>/<layer>". */
static const char *get_relative_name(const char *layer)
{
    const char *last = strrchr(layer, '/');
    return (const char *)memrchr(layer, '/', (size_t)(last - layer)) + 1;
}

/* Links `target` to the newest pack whose layer has the same first `len` bytes as `layer`, counted
 * from the last slash. Returns false if there is none. */
static bool link_pack(const struct bytecode_cache *self, const char *layer, size_t len,
                      const char *target)
{
    for (size_t i = 0; i < BYTECODE_CACHE_RECENT && self->recent[i][0] != '\0'; i++) {
        if (strncmp(strchr(self->recent[i], '/'), strrchr(layer, '/'), len) != 0)
            continue;
        owned_mem char *pack =
            mem_printf("%.*s%s" CACHE_CODES_EXT, (int)(get_relative_name(layer) - layer), layer,
                       self->recent[i]);
        if (link(pack, target) == 0)
            return true;
    }
    return false;
}

void bytecode_cache_seed(const struct bytecode_cache *self, const char *layer, const char *fresh)
{
    owned_mem char *target = mem_printf("%s/" PACK_NAME, fresh);
    const char *base_name = strrchr(layer, '/');
    size_t env_prefix_len = (size_t)(strrchr(base_name, '-') + 1 - base_name);
    if (link_pack(self, layer, strlen(base_name), target) ||
        link_pack(self, layer, env_prefix_len, target))
        return;
    int fd = open(target, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    mem_close_at(&fd);
}

bool bytecode_cache_save(const char *layer, const char *fresh)
{
    owned_mem char *made = mem_printf("%s/" PACK_NAME, fresh);
    owned_mem char *pack = mem_printf("%s" CACHE_CODES_EXT, layer);
    return rename(made, pack) == 0 || errno == ENOENT;
}

void bytecode_cache_touch(struct bytecode_cache *self, const char *layer)
{
    const char *name = get_relative_name(layer);
    size_t at = 0;
    if (strlen(name) >= BYTECODE_CACHE_NAME_MAX)
        return;
    while (at + 1 < BYTECODE_CACHE_RECENT && strcmp(self->recent[at], name) != 0)
        at++;
    memmove(self->recent[1], self->recent[0], at * sizeof self->recent[0]);
    snprintf(self->recent[0], sizeof self->recent[0], "%s", name);
}

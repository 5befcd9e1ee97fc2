#include "runner/intake/bundle/beside.h"

#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "proto/base/str.h"

#include <string.h>

enum beside_part beside_read(struct beside_reader *self, const struct tar_item *item)
{
    if (!path_is_in(item->path, BESIDE_FOLDER))
        return BESIDE_PROJECT;
    if (strcmp(item->path, BESIDE_ROOT) == 0 && path_is_below(item->target) &&
        strlen(item->target) < sizeof self->root)
        memcpy(self->root, item->target, strlen(item->target) + 1);
    return str_starts_with(item->path, BESIDE_FILES "/") ? BESIDE_OTHER : BESIDE_RECORD;
}

enum beside_part beside_restore(struct beside_reader *self, struct tar_item *item)
{
    enum beside_part part = beside_read(self, item);
    if (part == BESIDE_RECORD || (part == BESIDE_PROJECT && !self->root[0]))
        return part;
    owned_mem char *path = part == BESIDE_OTHER ? mem_strdup(item->path + strlen(BESIDE_FILES "/"))
                                                : mem_printf("%s/%s", self->root, item->path);
    if (strlen(path) >= sizeof item->path)
        return BESIDE_RECORD;
    memcpy(item->path, path, strlen(path) + 1);
    return part;
}

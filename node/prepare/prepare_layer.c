/* prepare_layer: folders that jobs fill, and that later jobs of the same tree lie on. */
#include "node/prepare/prepare_work.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/rand.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

void prepare_layer_name(struct prepare_layer *self, char *path_owned)
{
    free(self->path);
    self->path = path_owned;
}

void prepare_layer_name_here(const struct prepare_work *work, struct prepare_layer *self,
                             const char *kind)
{
    struct hash hash = hash_of(work->project, strlen(work->project));
    char name[HASH_HEX];
    hash_hex(&hash, name);
    prepare_layer_name(
        self, mem_printf("%s/%s-%.32s-%.16s", work->unit, kind, work->self.env->key, name));
}

bool prepare_layer_is_there(const struct prepare_layer *self)
{
    return self->path && file_exists(self->path);
}

int prepare_layer_open(struct prepare_layer *self, struct err *err)
{
    uint64_t random;
    rand_system(&random, sizeof random);
    free(self->fresh);
    self->fresh = mem_printf("%s.%016" PRIx64, self->path, random);
    if (mkdir(self->fresh, 0755))
        return err_set(err, ERR_IO, "make %s: %m", self->fresh);
    return 0;
}

void prepare_layer_drop(struct prepare_work *work, struct prepare_layer *self)
{
    if (self->fresh)
        prepare_remove(work->host, self->fresh);
    free(steal_ptr(&self->fresh));
}

int prepare_layer_keep(struct prepare_work *work, struct prepare_layer *self, struct err *err)
{
    int code = rename(self->fresh, self->path) ? errno : 0;
    if (code)
        prepare_layer_drop(work, self);
    free(steal_ptr(&self->fresh));
    errno = code;
    return code && code != EEXIST && code != ENOTEMPTY
               ? err_set(err, ERR_IO, "keep %s: %m", self->path)
               : 0;
}

void prepare_layer_fini(struct prepare_layer *self)
{
    free(self->path);
    free(self->fresh);
}

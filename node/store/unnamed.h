/* unnamed: blobs that were put and that no document names yet: an upload that goes on, a result
 * that was not told. Nothing on the disk says that they are needed.
 *
 * One that is put several times waits for as many names, since each may be another upload. One that
 * nobody names is forgotten after a while. */
#ifndef NODE_STORE_UNNAMED_H
#define NODE_STORE_UNNAMED_H

#include "proto/base/hash.h"

#include <stdbool.h>

#define UNNAMED_FOR_S 3600

struct unnamed_blob;

struct unnamed {
    struct unnamed_blob **blobs; /* by id */
    size_t count, capacity;
};

void unnamed_fini(struct unnamed *self);
void unnamed_put(struct unnamed *self, const struct hash *blob, int64_t now_s);

/* The put before this call was of a copy from another node. */
void unnamed_mark_copy(struct unnamed *self, const struct hash *blob);
void unnamed_name(struct unnamed *self, const struct hash *blob);

/* Forgets those that were put too long ago. */
void unnamed_expire(struct unnamed *self, int64_t now_s);
bool unnamed_has(const struct unnamed *self, const struct hash *blob);

/* Like unnamed_has(), but copies do not count. */
bool unnamed_has_original(const struct unnamed *self, const struct hash *blob);

#endif

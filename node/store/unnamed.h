/* unnamed: the blobs that were stored but that no document refers to (names) yet, such as those of
 * a running upload or of an unreported result. Nothing on the disk shows that they are needed, so
 * eviction and garbage collection consult this table.
 *
 * A blob that is stored several times waits for as many references, since each may come from
 * another upload. A blob that gets no reference is forgotten after UNNAMED_FOR_S seconds. */
#ifndef NODE_STORE_UNNAMED_H
#define NODE_STORE_UNNAMED_H

#include "proto/base/hash.h"

#define UNNAMED_FOR_S 3600

struct unnamed_blob;

struct unnamed {
    struct unnamed_blob **blobs; /* sorted by short hash; owned */
    size_t count, capacity;
};

void unnamed_fini(struct unnamed *self);
/* Records that the blob was stored, and waits for one more reference. */
void unnamed_put(struct unnamed *self, const struct hash *blob, int64_t now_s);

/* Records that the preceding unnamed_put() was for a copy from another node. */
void unnamed_mark_copy(struct unnamed *self, const struct hash *blob);
/* Records one reference to the blob, and forgets the blob after the last. */
void unnamed_name(struct unnamed *self, const struct hash *blob);

/* Forgets the blobs that were last stored at least UNNAMED_FOR_S seconds ago. */
void unnamed_expire(struct unnamed *self, int64_t now_s);
bool unnamed_has(const struct unnamed *self, const struct hash *blob);

/* Like unnamed_has(), but copies do not count. */
bool unnamed_has_original(const struct unnamed *self, const struct hash *blob);

#endif

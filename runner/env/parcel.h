/* parcel: an environment as one file, for another machine: a bundle (runner/intake/bundle.h) of its
 * packages and their byte code. Only of environments that were installed from wheels: what was
 * built on a machine may need that machine's libraries. Packing and unpacking block: for helpers.
 */
#ifndef ENV_PARCEL_H
#define ENV_PARCEL_H

#include "proto/base/err.h"
#include "proto/base/hash.h"

/* What nodes call the parcel of `content` (env_same.c). The name is the same where the same wheels
 * would be chosen, which also depends on the C library. */
struct hash parcel_name(const char *content);

/* Packs the environment `dir` into the new file `path`. Errors: ERR_IO, ERR_UNAVAILABLE the disk is
 * full, ERR_TOO_LARGE a path. The caller removes what is left. */
int parcel_pack(const char *dir, const char *path, struct hash *out, struct err *err) ERR_CHECKED;

/* Unpacks `path`, which must have that hash, into the empty environment `dir`. Errors: as of
 * extract_bundle(), ERR_TOO_LARGE over `max_bytes`. The tree is to be thrown away then. */
int parcel_unpack(const char *path, const struct hash *hash, const char *dir, uint64_t max_bytes,
                  struct err *err) ERR_CHECKED;

#endif

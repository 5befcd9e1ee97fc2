/* parcel: packs an installed environment, with its byte code, into one compressed tar file for
 * another node, and unpacks it there.
 *
 * Only environments that were installed from wheels are packed, because a package built from source
 * may need the libraries of its machine. Packing and unpacking block, so they run in helper
 * processes. */
#ifndef ENV_PARCEL_H
#define ENV_PARCEL_H

#include "proto/base/err.h"
#include "proto/base/hash.h"

/* Returns the name by which nodes ask for a parcel. It combines `content`, the hash of the
 * interpreter and the resolved packages, with the version of the C library, which affects the
 * choice of wheels. */
struct hash parcel_name(const char *content);

/* Packs the environment `dir` into the new file `path`, and sets `out` to the file's hash. Errors:
 * ERR_IO, ERR_UNAVAILABLE if the disk is full, ERR_TOO_LARGE if a path is too long. The caller then
 * removes the file. */
int parcel_pack(const char *dir, const char *path, struct hash *out, struct err *err) ERR_CHECKED;

/* Unpacks `path`, which must have the hash `hash`, into the empty environment `dir`. Errors: those
 * of extract_bundle(), and ERR_TOO_LARGE beyond `max_bytes`. The caller must then discard `dir`. */
int parcel_unpack(const char *path, const struct hash *hash, const char *dir, uint64_t max_bytes,
                  struct err *err) ERR_CHECKED;

#endif

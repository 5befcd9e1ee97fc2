/* cache_manifest: finds damage in a file or folder that never changes and can be rebuilt.
 *
 * PATH.manifest has a line for PATH and for each entry below it, depth first and sorted by name,
 * and a last line "end":
 *
 *   f 5d1c7e02 000000000412 ./tests/test_steps.py
 *
 * The columns are the kind (d folder, f file, x program, l link, o other), the CRC-32C and size of
 * the content, and the path. Owners and times are left out, so a copy of a data folder is sound. A
 * check generates the lines again and compares bytes.
 *
 * Nothing is synced: a power cut leaves a difference like any other damage. The functions block,
 * follow no link, and may run in any thread. */
#ifndef CACHE_CACHE_MANIFEST_H
#define CACHE_CACHE_MANIFEST_H

#include "proto/base/err.h"

#include <stdint.h>
#include <sys/types.h>

#define CACHE_MANIFEST_EXT ".manifest"

/* Returns the path of the manifest of `path`. The caller frees it. */
char *cache_manifest_path(const char *path);

/* Writes or replaces the manifest of `path`. Errors: ERR_TOO_LARGE the files have more than
 * `max_bytes`; ERR_CORRUPT one cannot be read; ERR_UNAVAILABLE; ERR_IO. */
int cache_manifest_write(const char *path, uint64_t max_bytes, struct err *err) ERR_CHECKED;

/* Like cache_manifest_write(), for a folder whose files may be hard links to the same paths in the
 * folder `origin`, which may be NULL. The lines of such files are copied from the origin's
 * manifest, so earlier damage is still found. */
int cache_manifest_derive(const char *path, const char *origin, uint64_t max_bytes,
                          struct err *err) ERR_CHECKED;

/* Compares `path` with its manifest, and adds the bytes that it read to `*bytes`. Added entries are
 * damage, except in __pycache__, where Python writes if no sandbox prevents it.
 * Errors: ERR_CORRUPT names the first difference; ERR_NOT_FOUND there is no manifest;
 * ERR_UNAVAILABLE descriptors, memory or permissions are lacking, which is no damage. */
int cache_manifest_check(const char *path, uint64_t *bytes, struct err *err) ERR_CHECKED;

/* Replaces a file atomically by a rename, without syncing it to the disk. Errors: ERR_IO. */
int cache_write_file(const char *path, const void *bytes, size_t len, mode_t mode,
                     struct err *err) ERR_CHECKED;

#endif

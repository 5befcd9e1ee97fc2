/* cache: verifies the folders of data/cache and data/envs against their manifests
 * (cache_manifest.h). The functions block, change nothing, and need no running node.
 *
 * Both add the bytes that they read to `*bytes`. Errors: ERR_CORRUPT names the damage;
 * ERR_NOT_FOUND the folder is unfinished or from a release without manifests; ERR_UNAVAILABLE the
 * check could not be made. */
#ifndef CACHE_CACHE_H
#define CACHE_CACHE_H

#include "proto/base/err.h"

#include <stdint.h>

/* These entries of a tree's folder need no manifest. */
#define CACHE_RUN_PREFIX "run-"   /* every preparation writes this layer again */
#define CACHE_CODES_EXT  ".codes" /* a pack has a checksum of its own */

/* The marker of a finished environment. Without write permission it promises a manifest; the mode
 * says so because it can change atomically, and without changing the manifest. */
#define CACHE_ENV_MARKER      ".testmesh.json"
#define CACHE_ENV_MARKER_MODE 0444

/* `dir` is data/cache/<unit>. Each of its entries has a manifest. */
int cache_verify_tree(const char *dir, uint64_t *bytes, struct err *err) ERR_CHECKED;

/* `dir` is data/envs/<key>. The whole folder has one manifest. */
int cache_verify_env(const char *dir, uint64_t *bytes, struct err *err) ERR_CHECKED;

/* Reports the end of a check that ran off the event loop. */
typedef void cache_checked_fn(void *arg, uint64_t bytes_read);

#endif

/* cache: verifies a node's cached folders: the unpacked projects in data/cache and the installed
 * environments in data/envs. Each is compared with its manifest, the list of checksums that was
 * written with it (cache_manifest.h). The functions block, change nothing, and need no running
 * node.
 *
 * Both add the bytes that they read to `*bytes`. Errors: ERR_CORRUPT names the damage;
 * ERR_NOT_FOUND if the folder is unfinished or from a release without manifests; ERR_UNAVAILABLE if
 * the check could not be made. */
#ifndef CACHE_CACHE_H
#define CACHE_CACHE_H

#include "proto/base/err.h"

#include <stdint.h>

/* Entries of a project's cache folder that have this prefix or extension need no manifest. */
#define CACHE_RUN_PREFIX "run-"   /* rewritten each time the project is prepared */
#define CACHE_CODES_EXT  ".codes" /* packed byte code, which has its own checksum */

/* This file marks an environment as finished. If it is read-only, the environment must have a
 * manifest. The mode carries that flag because it can change atomically, and without changing the
 * manifest. */
#define CACHE_ENV_MARKER      ".testmesh.json"
#define CACHE_ENV_MARKER_MODE 0444

/* Verifies the folder of one project in data/cache. Each of its entries has a manifest. */
int cache_verify_tree(const char *dir, uint64_t *bytes, struct err *err) ERR_CHECKED;

/* Verifies the folder of one environment in data/envs. The whole folder has one manifest. */
int cache_verify_env(const char *dir, uint64_t *bytes, struct err *err) ERR_CHECKED;

/* Reports the end of a check that ran off the event loop. */
typedef void cache_checked_fn(void *arg, uint64_t bytes_read);

#endif

/* bytecode_cache: passes the byte code of one project tree to the compile job of the next, which
 * then compiles only the files whose content differs (runner/harness/compiler.py). stage_compile.c
 * calls it before and after each job.
 *
 * A layer is a folder of byte code that is mounted over a tree. Beside it lies its pack, the file
 * "<layer>.codes", which has the code in reusable form and is evicted and deleted with the tree.
 * Only compile jobs see a pack, and they run no code of a project. Packages of the environment do
 * run in them, so a pack never serves another environment. A pack begins with its checksum, and a
 * job ignores a damaged one. */
#ifndef NODE_PREPARE_BYTECODE_CACHE_H
#define NODE_PREPARE_BYTECODE_CACHE_H

#define BYTECODE_CACHE_RECENT   64
#define BYTECODE_CACHE_NAME_MAX 128

/* The most recently used layers, newest first, as "<unit>/<layer>". A unit is the cache folder of
 * one tree. A zeroed struct is empty. */
struct bytecode_cache {
    char recent[BYTECODE_CACHE_RECENT][BYTECODE_CACHE_NAME_MAX];
};

/* `layer` is the path DIR/<unit>/pyc-<environment>-<project>, and `fresh` the folder that a job
 * fills for it. Failures only cost time, so none is returned. */

/* Call before the job. Puts a pack into `fresh`: the newest with the same environment and project
 * name, else the newest with the same environment, else an empty one. */
void bytecode_cache_seed(const struct bytecode_cache *self, const char *layer, const char *fresh);

/* Call after the job. Moves its pack from `fresh` to its place beside `layer`. Returns false if the
 * pack is still in `fresh`. */
bool bytecode_cache_save(const char *layer, const char *fresh);

/* Moves `layer` to the front of the recently used layers. */
void bytecode_cache_touch(struct bytecode_cache *self, const char *layer);

#endif

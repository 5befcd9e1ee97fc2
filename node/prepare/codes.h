/* codes: hands the byte code of one tree to the compile job of the next, which compiles only the
 * files with another content (runner/harness/compiler.py).
 *
 * Beside each layer of byte code lies its pack, "<layer>.codes". It is evicted and deleted with its
 * tree. Only compile jobs see a pack, and they run no code of a project. Packages of the
 * environment do run in them, so a pack never serves another environment. A pack begins
 * with its checksum, and a job ignores a damaged one. */
#ifndef NODE_PREPARE_CODES_H
#define NODE_PREPARE_CODES_H

#include <stdbool.h>

#define CODES_RECENT   64
#define CODES_NAME_MAX 128

/* The layers that were used last, newest first, as "<unit>/<layer>". Begins zeroed. */
struct codes {
    char recent[CODES_RECENT][CODES_NAME_MAX];
};

/* `layer` is the path DIR/<unit>/pyc-<environment>-<project>, and `fresh` the folder that a job
 * fills for it. Failures only cost time, so none is returned. */

/* Before the job: puts the best pack into `fresh`, or an empty one. That is the newest of the same
 * project name, else the newest of the same environment. */
void codes_offer(const struct codes *self, const char *layer, const char *fresh);

/* After the job: moves its pack out of `fresh`. Returns false if it is still there. */
bool codes_keep(const char *layer, const char *fresh);

/* Notes that a layer is in use. */
void codes_note(struct codes *self, const char *layer);

#endif

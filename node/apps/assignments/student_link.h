/* student_link: the secret token in the URL through which a student hands in. It is signed, and
 * stored nowhere. Pure.
 *
 *     "tml_" | assignment 7 | student 7 | epoch 7 | tag 16        bytes, written in hex
 *
 * The tag is BLAKE2b under a key derived from the mesh key, so every node can verify a link. The
 * epoch is the link's generation: raising it in the assignment's document revokes earlier links.
 *
 * In the URL the token follows a "#". Browsers do not send that part, so it is in no access log. */
#ifndef NODE_APPS_ASSIGNMENTS_STUDENT_LINK_H
#define NODE_APPS_ASSIGNMENTS_STUDENT_LINK_H

#include "proto/wire/keys.h"

#include <stdint.h>

#define STUDENT_LINK_TEXT 79 /* with the terminating zero */

/* Each is at most ID_EVAL_MAX. */
struct student_link {
    uint64_t assignment;
    uint64_t student;
    uint64_t epoch;
};

/* Signs with the first of the keys. Returns `out`. */
char *student_link_write(const struct student_link *self, const struct keys *keys,
                         char out[STUDENT_LINK_TEXT]);

/* Says whether a token begins as links do, even if it is damaged. */
bool student_link_is_one(const char *text);

/* Reads a link that any of the keys has signed; false for all other text. */
bool student_link_read(struct student_link *out, const struct keys *keys, const char *text);

#endif

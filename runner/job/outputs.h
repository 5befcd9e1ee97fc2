/* outputs: splits the output of a process that runs several test modules into one capture for each
 * module. No I/O.
 *
 * When another module begins, the harness writes a mark into the stream: a control byte, a token
 * that only this job knows, and the module's number. */
#ifndef RUNNER_JOB_OUTPUTS_H
#define RUNNER_JOB_OUTPUTS_H

#include "runner/child/capture.h"

#define OUTPUTS_TOKEN_BYTES 16
#define OUTPUTS_MARK_BYTES  (1 + OUTPUTS_TOKEN_BYTES + 9) /* \x1e, token, 8 hex digits, newline */

struct outputs {
    char token[OUTPUTS_TOKEN_BYTES + 1];
    struct capture *modules; /* [0] is for output outside of modules; `now` is the active index */
    size_t count;
    size_t now;
    char pending[OUTPUTS_MARK_BYTES]; /* bytes that may be the start of a mark */
    size_t pending_len;
};

/* `token` has OUTPUTS_TOKEN_BYTES characters, and is copied. */
void outputs_init(struct outputs *self, size_t modules, const char *token);
void outputs_fini(struct outputs *self);

/* Adds the next bytes of the stream. A mark may be split between calls. */
void outputs_add(struct outputs *self, const char *bytes, size_t len);

/* Adds text of the node's own to the output of a module. */
void outputs_append(struct outputs *self, size_t module, const char *bytes, size_t len);

/* Frees the output of a module whose result has been reported. */
void outputs_drop(struct outputs *self, size_t module);

/* Returns the output that belongs to no module, from the start and end of pytest's run.
 * Borrowed. */
const struct capture *outputs_outside_modules(const struct outputs *self);

/* Returns the output of the module with this 0-based index. Borrowed. */
const struct capture *outputs_of(const struct outputs *self, size_t module);

#endif

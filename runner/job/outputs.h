/* outputs: what modules print that share a process, each by itself.
 *
 * The harness writes a mark into the stream when another module begins to print: a byte, a word
 * that the job alone was told, and the module's number. Pure. */
#ifndef RUNNER_JOB_OUTPUTS_H
#define RUNNER_JOB_OUTPUTS_H

#include "runner/child/capture.h"

#include <stdbool.h>

#define OUTPUTS_TOKEN_BYTES 16                            /* bytes */
#define OUTPUTS_MARK_BYTES  (1 + OUTPUTS_TOKEN_BYTES + 9) /* \x1e, word, 8 hex digits, newline */

struct outputs {
    char token[OUTPUTS_TOKEN_BYTES + 1];
    struct capture *modules; /* 0: of nobody */
    size_t count;
    size_t now;
    char pending[OUTPUTS_MARK_BYTES]; /* what may be the beginning of a mark */
    size_t pending_len;
};

/* `word` has OUTPUTS_TOKEN_BYTES characters. */
void outputs_init(struct outputs *self, size_t modules, const char *token);
void outputs_fini(struct outputs *self);

void outputs_add(struct outputs *self, const char *bytes, size_t len);

/* Frees what was kept of a module that is told. */
void outputs_drop(struct outputs *self, size_t module);

/* Returns what was kept of no module's: the beginning and the end of pytest's run. */
const struct capture *outputs_outside_modules(const struct outputs *self);

/* Returns what was kept of a module (from 0). */
const struct capture *outputs_of(const struct outputs *self, size_t module);

#endif

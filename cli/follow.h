/* follow: waits for an evaluation and shows how it goes. */
#ifndef CLI_FOLLOW_H
#define CLI_FOLLOW_H

#include "cli/http.h"
#include "cli/result.h"
#include "cli/temporary_node.h"

#include <stdbool.h>
#include <stdint.h>

struct follow_options {
    const char *id;
    uint64_t timeout_ms; /* 0: none */
    double fail_under;   /* percent, below 0: all tests must pass */
    const char *token_hint; /* shown if a clone may have failed for lack of a token; or NULL */
    const struct temporary_node *own; /* if it has started, its pages get no link; may be NULL */
    bool lists_changes; /* for run_upload(): a rerun ends with the marks that it has changed */
    bool is_accepted; /* the node has just accepted it, so the address is right */
    bool json;           /* the last document on standard output, progress on a terminal only */
};

/* Waits until the evaluation is final, or the time is over, or the user interrupts. Shows failures
 * when they happen and again at the end, then the table of marks. Returns the exit code. */
int follow_evaluation(struct http_client *http, const struct follow_options *options);

/* Waits in the same way, but shows neither results nor advice. Returns CLI_PASSED and fills the
 * zeroed `out` if the evaluation became final; else says why not and returns that exit code. */
int follow_wait(struct http_client *http, const struct follow_options *options, struct result *out);

/* Whether SIGINT or SIGTERM has come since follow_catch_signals(). */
bool follow_interrupted(void);
void follow_catch_signals(void);

#endif

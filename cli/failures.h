/* failures: prints the failed tests of a lone project while the client follows its evaluation.
 *
 * A test is "failing" as soon as a node reports it. When its module has a result, the test has
 * "failed", or has passed in a repeat. */
#ifndef CLI_FAILURES_H
#define CLI_FAILURES_H

#include "cli/http.h"
#include "cli/result.h"
#include "cli/seen.h"
#include "cli/terminal.h"

struct failures {
    /* The caller sets these three, which are borrowed, and zeroes the rest. */
    struct http_client *http;
    struct terminal *terminal;
    const struct result *result; /* always the latest */

    bool has_equal_errors; /* errors were not shown because an earlier one had their message */

    size_t uncollected; /* modules whose only result is an error of the whole file */

    /* private */
    json_t *alike;   /* maps the message of such an error to the paths of its modules */
    json_t *waiting; /* `test` events whose module the result does not list yet */
    json_t *failing; /* maps each test that is "failing" to its module */
    struct seen seen;
    bool advises_verbosity;             /* pytest has cut a message, and names its option -v */
    size_t failing_count, failed_count; /* shown so far */
    size_t module_count;                /* failed tests of the module at hand */
    struct buf summary;                 /* the text of the failed tests */
    size_t first_line;                  /* of the terminal, before the first failure */
    size_t own_lines;                   /* that failures have taken since then */
};

void failures_fini(struct failures *self);

/* Takes the data of a `test` event, or NULL after the result has changed. */
void failures_show_early(struct failures *self, json_t *event);

/* Call this once for each module that is done. If the whole module is one error, shows that error
 * unless it has been shown, and returns true. */
bool failures_show_uncollected(struct failures *self, const struct result_module *module);

/* Call this for each other module that is done. Asks the node for its failures. */
void failures_show_module(struct failures *self, const struct result_module *module);

/* Call this at the end. Names the modules whose error was shown for another module. */
void failures_show_alike(struct failures *self);

/* Call this at the end. Repeats the failed tests if other lines have pushed them out of view. */
void failures_show_again(struct failures *self);

#endif

/* outcome: how a test, a module or a project ended, and who is to blame for a failure. The runner,
 * stored results, messages between nodes and the API all use these values. */
#ifndef PROTO_BASE_OUTCOME_H
#define PROTO_BASE_OUTCOME_H

enum outcome {
    OUTCOME_NONE, /* not finished; never in a stored result */
    OUTCOME_PASSED,
    OUTCOME_FAILED,
    OUTCOME_ERROR,
    OUTCOME_SKIPPED,
    OUTCOME_TIMEOUT,
    OUTCOME_OOM,
    OUTCOME_OUTPUT_LIMIT,
    OUTCOME_CRASHED,
    OUTCOME_SETUP_FAILED,
    OUTCOME_NO_TESTS,
    OUTCOME_CANCELLED,
    OUTCOME_LOST,
    OUTCOME_COUNT
};

/* The cause of a failure. The numbers are sent between nodes, and must not change. */
enum blame {
    BLAME_NONE,
    BLAME_TESTS,
    BLAME_PROJECT,
    BLAME_CLUSTER, /* testmesh itself failed: the project gets no mark rather than a low one */
    BLAME_COUNT
};

/* Returns the API's name, such as "output_limit", as a static string; NULL for OUTCOME_NONE. */
const char *outcome_name(enum outcome outcome);

/* Returns the static string "none", "tests", "project" or "cluster". */
const char *blame_name(enum blame blame);

/* These parse such names. For an unknown name they return false, and leave `*out` unchanged. */
bool outcome_parse(const char *name, enum outcome *out);
bool blame_parse(const char *name, enum blame *out);

#endif

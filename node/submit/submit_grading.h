/* submit_grading: how a submission's tests count, from its options, from the testmesh.ini that
 * came with the tests, and from their survey. Pure. */
#ifndef NODE_SUBMIT_SUBMIT_GRADING_H
#define NODE_SUBMIT_SUBMIT_GRADING_H

#include "node/submit/submit_options.h"
#include "proto/base/opt.h"
#include "runner/intake/given.h"

#define SUBMIT_TEST_TIMEOUT_MS 30000 /* of a test of the instructor's, where nothing is said */

struct submit_note {
    char *path;
    char *why;
};

struct submit_grading {
    struct opt_list variables; /* NAME=VALUE, of the section [env] */
    char *python;              /* the value of that key; or NULL */
    char *setup;               /* likewise */
    char as_of[DOC_DATE_TEXT]; /* likewise; or "" */
    uint32_t services;         /* the set that this key names */
    struct doc_grading doc;    /* borrows from the rest, and from what it was made of */
    bool is_said;              /* false: `doc` says nothing, and a document needs none */
    struct opt_list formats;
    struct opt_list listed; /* as in struct doc_grading, even if no test is hidden */
    struct buf placement;
    struct buf keys; /* that formats read, each with a space in front */
    struct doc_points *points;
    struct doc_hidden *hidden;
    uint32_t *runs;
    size_t point_capacity;
    size_t hidden_capacity;
    struct submit_note *notes; /* for the user: what was not understood */
    size_t note_count;
    size_t note_capacity;
    const char *path;             /* of the file at hand */
    const char *solution_problem; /* with its key `solution`; or NULL */
    unsigned inherited_line;      /* as in struct given */
};

/* `given`: what came with the tests, borrowed for as long as `self` lives; NULL for no tests.
 * Options win over the file. To be ended by submit_grading_fini() in any case. Errors:
 * ERR_UNPROCESSABLE "bad-settings" with file and line, or "tests-refused". */
int submit_grading_read(struct submit_grading *self, const struct given *given,
                        const struct submit_options *options, struct err *err) ERR_CHECKED;

/* Whether that line of testmesh.ini comes from the previous tests. */
bool submit_grading_inherits(const struct submit_grading *self, unsigned line);

/* Adds a note about the tests as a whole. Copies `text`. */
void submit_grading_note(struct submit_grading *self, const char *text);

/* Notes the names of form fields that nobody reads: one may be a known name with a slip. */
void submit_grading_note_fields(struct submit_grading *self, const struct opt_list *names);

/* Notes the time limits of the request that exceed `limit_ms`, the node's limit of a module. */
void submit_grading_note_limit(struct submit_grading *self, uint32_t timeout_s, uint64_t limit_ms);

/* Notes that the instructor's tests do not get the newest rules of marking, if that is so. The
 * cause is an older node, unless the rules are inherited from the tests that these replace. */
void submit_grading_note_rules(struct submit_grading *self, bool is_inherited);

/* Adds the warning that secret variables are no secret to the projects. */
void submit_grading_note_env(struct submit_grading *self);

void submit_grading_fini(struct submit_grading *self);

/* Reads the value of test_timeout; "none" is 0. */
bool submit_read_timeout(const char *text, uint64_t *ms);

/* Reads "2", "2.5" or "2,5" as thousandths, at most DOC_POINTS_MAX. */
bool submit_read_points(const char *text, uint32_t *milli);

#endif

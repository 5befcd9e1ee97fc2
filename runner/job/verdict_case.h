/* verdict_case: one collected test, and the line that is written about it. Part of verdict. */
#ifndef RUNNER_JOB_VERDICT_CASE_H
#define RUNNER_JOB_VERDICT_CASE_H

#include "proto/base/buf.h"
#include "proto/base/message.h"
#include "runner/job/record.h"
#include "runner/job/verdict.h"

#define CASE_CUT_OFF "the process ended while the test ran"

enum case_outcome {
    CASE_PASSED,
    CASE_SKIPPED,
    CASE_XFAILED,
    CASE_XPASSED,
    CASE_FAILED,
    CASE_ERROR,
};

/* Texts that a test holds, most wanted first: what goes first when there are too many goes last in
 * this list. */
/* Where a test passed that ran both among other modules and alone. */
enum case_only { CASE_ANYWHERE, CASE_ONLY_ALONE, CASE_ONLY_TOGETHER };

enum case_text {
    CASE_MESSAGE,
    CASE_LONGREPR,
    CASE_OUT,
    CASE_ERR,
    CASE_LOG,
    CASE_TITLE, /* for display, as is the next */
    CASE_NUMBER,
    CASE_HINT, /* what students read of a failure whose messages are hidden */
    CASE_OTHER_MESSAGE, /* of the phase that did not pass either, but does not decide */
    CASE_OTHER_LONGREPR,
    CASE_TEXTS
};

struct verdict_case {
    char *id;                /* owned; NULL until announced */
    char *texts[CASE_TEXTS]; /* owned; NULL for none */
    char *sought; /* owned; as in struct doc_function, or NULL */
    char *stacks; /* owned; the traceback of a test that a time limit or a crash has ended, or NULL */
    enum message message;    /* of texts[CASE_MESSAGE] */
    struct buf reports;      /* owned; of harness/reporter.py, and opaque to the node */
    uint64_t duration_us;
    uint64_t phase_us[RECORD_SUBTEST];
    bool has_phase[RECORD_SUBTEST];
    enum case_outcome worst; /* of the phases so far */
    enum case_outcome other; /* passed: there is none */
    enum record_when worst_when;
    enum record_when other_when;
    bool is_collector; /* no test: a file or a class that could not be collected */
    bool lacks_reports; /* a piece of them had no room */
    bool setup_passed;
    bool called;   /* a call was reported, or will never be: the set-up did not pass */
    bool finished; /* its teardown was reported */
    bool removed;  /* deselected after it had been collected */
    bool begun;    /* its turn came */
    bool late;     /* it was ended for its time */
    bool is_missed;   /* of a given module: stands for a function of which no test was collected */
    bool has_crashed; /* of the project's own: it ended its process by a signal */
    bool is_void;     /* its outcome is not the one that it reported, so its score does not count */
    struct record_credit told;
    enum case_only only;
    struct disturbance disturbance; /* of its run; it counts only if the test did not pass */
};

/* Adds one that was collected, to those of `verdict`. Returns borrowed, until the next is added. */
struct verdict_case *verdict_add_case(struct verdict *verdict, const char *id, size_t len);

/* Folds one phase into the test; a text longer than `room` is left out. */
void verdict_case_fold(struct verdict_case *self, const struct record *phase, size_t room);

/* Adds a phase's log on a new line, unless that needs more than `room`. Returns bytes added. */
size_t verdict_case_log(struct verdict_case *self, struct cursor_text text, size_t room);

/* Takes a credit record; a text longer than `room` is left out. */
void verdict_case_tell(struct verdict_case *self, const struct record *credit, size_t room);

/* Called when the test has finished: a pass that earned less than its points becomes a failure. */
void verdict_case_settle(struct verdict_case *self);

/* Its points, and what it has earned so far. Both are set even if nothing was told. */
struct credit verdict_case_credit(const struct verdict_case *self);

/* Returns how many bytes of text it holds. */
size_t verdict_case_bytes(const struct verdict_case *self);

/* True when nothing more is needed to know its outcome: its teardown is over. */
bool verdict_case_is_complete(const struct verdict_case *self);

/* Keeps a copy of the stacks of its threads. verdict_case_fail() then makes a traceback of its
 * message, an earlier failure and these stacks. */
void verdict_case_set_stacks(struct verdict_case *self, const char *stacks);

/* Replaces the outcome by an error that nothing better is known about. */
void verdict_case_fail(struct verdict_case *self, const char *message);

void verdict_case_count(enum case_outcome outcome, struct job_counts *counts);
const char *case_outcome_name(enum case_outcome outcome);

/* Appends one line of JSON. Leaves the texts out when `texts` is false. */
void verdict_case_write(const struct verdict_case *self, bool texts, struct buf *out);

/* Adds the field "reports" to the test's line, which ends `out`, unless they are incomplete or the
 * node has replaced their outcome. Returns by how many bytes `out` grows. */
size_t verdict_case_add_reports(const struct verdict_case *self, struct buf *out);

/* Appends to its standard output. */
void verdict_case_add_output(struct verdict_case *self, const char *text);

void verdict_case_fini(struct verdict_case *self);

#endif

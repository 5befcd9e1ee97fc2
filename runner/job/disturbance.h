/* disturbance: records that load on the machine, or a pause of the node, may have caused a test to
 * fail. own_span_judge() detects it, and it can be a reason to run the module again. No I/O. */
#ifndef RUNNER_JOB_DISTURBANCE_H
#define RUNNER_JOB_DISTURBANCE_H

#include <stddef.h>
#include <stdint.h>

/* A test that fails sooner is never disturbed: on a busy machine, one turn of the scheduler is most
 * of the time of any short test. */
#define DISTURBANCE_LEAST_MS 50

/* The kinds are ordered by increasing severity. */
enum disturbance_kind {
    DISTURBANCE_NONE,
    DISTURBANCE_PLAIN,       /* a test failed under load, but nothing suggests load as the cause */
    DISTURBANCE_FAILED,      /* a test failed under load, with a message that is about timing */
    DISTURBANCE_LATE,        /* a test timed out, having used less CPU time than its limit */
    DISTURBANCE_LATE_PROVEN, /* it timed out so, and cannot have caused the waiting itself */
};

/* A zeroed value means no disturbance. */
struct disturbance {
    enum disturbance_kind kind;
    uint8_t percent; /* the share of the elapsed time that was lost */
    bool is_pause;   /* more was lost to pauses of the node than to other processes */
};

/* Keeps the more severe of the two in `self`. */
void disturbance_add(struct disturbance *self, struct disturbance other);

/* Whether the message or the traceback of a failure mentions time, waiting or concurrency, so that
 * load can be its cause. A limit that is only set, as in `timeout=5`, does not count. NULL: false.
 */
bool disturbance_may_explain(const char *text);

/* Writes the text that follows "it ran again because ". There must be a disturbance. */
void disturbance_describe(struct disturbance self, char *out, size_t size);

#endif

/* disturbance: how the machine may have caused a failure. own_time.h finds it. Pure. */
#ifndef RUNNER_JOB_DISTURBANCE_H
#define RUNNER_JOB_DISTURBANCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A test that fails sooner is never disturbed: on a busy machine, one turn of the scheduler is most
 * of the time of any short test. */
#define DISTURBANCE_LEAST_MS 50

/* From harmless to grave. */
enum disturbance_kind {
    DISTURBANCE_NONE,
    DISTURBANCE_PLAIN,  /* a test failed by itself, and nothing suggests that load is the cause */
    DISTURBANCE_FAILED, /* the same, but disturbance_may_explain() it */
    DISTURBANCE_LATE,   /* a time limit was reached, with less than that in CPU time */
    DISTURBANCE_LATE_PROVEN, /* the same, and the tests cannot have caused the waiting */
};

/* Zeros: none. */
struct disturbance {
    enum disturbance_kind kind;
    uint8_t percent; /* of the time that was lost */
    bool is_pause;   /* most of it to pauses of the node; else to other processes */
};

/* Keeps the graver of the two in `self`. */
void disturbance_add(struct disturbance *self, struct disturbance other);

/* Whether the message or the traceback of a failure mentions time, waiting or concurrency, so that
 * load can be its cause. A limit that is only set, as in `timeout=5`, does not count. NULL: false.
 */
bool disturbance_may_explain(const char *text);

/* Writes words that follow "it ran again because ". The text is empty if the disturbance is no
 * reason for a repeat: in strict mode, a failure that no limit caused stands. */
void disturbance_describe(struct disturbance self, bool is_strict, char *out, size_t size);

#endif

/* work: the types that identify a unit of work and its outcome. The scheduler, the runner and the
 * messages between nodes share them.
 *
 * A module is a file of tests. A chore is the preparation of one project on one node: its files,
 * environment and byte code and, if it is not known yet, its plan (the list of its modules). Each
 * run of either is an attempt, which (evaluation, project, module, ballot, n) identifies uniquely.
 * The ballot is the leader's term number (epoch) and its id, because two nodes that claim an
 * evaluation at the same time can choose the same epoch. */
#ifndef WIRE_WORK_H
#define WIRE_WORK_H

#include "proto/base/ballot.h"
#include "proto/base/outcome.h"
#include "proto/base/repeats.h"

#include <stddef.h>
#include <stdint.h>

/* The module index that stands for the preparation of the project. */
#define WORK_CHORE UINT32_MAX

/* The limits of scheduling. Work with a larger index is ignored and counted. */
#define WORK_PROJECTS_MAX 4096
#define WORK_MODULES_MAX  100000 /* of one project */

/* A node that doubts its own result may pass the work on to another node, once. For example, its
 * machine has disturbed the module, or it could not find or build a package.
 *
 * A chore's *shortfall* weighs the packages that its node could not get. If the second node has a
 * greater one than the first, it passes the chore on once more, and the third result counts. */
enum work_turn {
    WORK_ONLY,   /* no other node could take it: this result counts */
    WORK_FIRST,  /* it may be passed on */
    WORK_SECOND, /* it was passed on: this result counts */
    WORK_HELPER, /* a chore beside the one that finds the plan: its own plan or failure is dropped
                  */
    WORK_VOLUNTEER, /* a helper that may be of no use: it needs an idle machine, and yields */
};

/* The step of a preparation, as users see it. */
enum work_step {
    WORK_NO_STEP, /* the project is being read, or waits */
    WORK_CLONING,
    WORK_INSTALLING,
    WORK_BUILDING,
    WORK_COLLECTING,
    WORK_AWAITING_MAJORITY,  /* of a whole evaluation: it cannot go on without missing replicas */
    WORK_AWAITING_SLOT,      /* of a whole evaluation: nothing of it runs */
    WORK_AWAITING_INSTALLER, /* of a chore, or likewise of a whole evaluation */
    WORK_AWAITING_CHORE,     /* of either: the nodes prepare too many other projects */
    WORK_STEPS
};

#define WORK_LINE_MAX 200 /* bytes */

/* The current step of a chore, or the import at which a session hangs. A node reports each new step
 * at once, and a slow step or import every WORK_ACTIVITY_MS. */
#define WORK_ACTIVITY_MS 1000
struct work_activity {
    uint8_t step;   /* of a chore: enum work_step or a later one */
    bool is_import; /* `line` is the path of a test module or conftest.py that is being imported */
    uint32_t seconds;             /* of the step or the import so far; 0 while it is not slow */
    char line[WORK_LINE_MAX + 1]; /* fit for wire_text_ok(), without secrets; may be empty */
};

/* The preparations of an evaluation, as its leader knows them. */
struct work_preparation {
    /* The number of projects in each step, without the controls. WORK_NO_STEP counts the other
     * projects that are not ready yet. */
    uint32_t counts[WORK_COLLECTING + 1];
    uint64_t node; /* of `activity`; 0 if nothing is slow */
    uint32_t p;
    struct work_activity activity;
};

/* The slots of all nodes that take work. */
struct work_slots {
    uint32_t busy;
    uint32_t total;
};

struct work {
    uint64_t eval;
    uint32_t p;        /* project */
    uint32_t m;        /* module, or WORK_CHORE */
    uint16_t n;        /* the number of the attempt, from 1 under each ballot */
    uint8_t turn;      /* enum work_turn; set only on the node that runs the attempt */
    uint8_t shortfall; /* with WORK_SECOND: that of the first node; 0 if this turn is final */
    bool follows_loss; /* an earlier attempt began and was lost; set only on that node, too */
    uint64_t lost_on;  /* with `follows_loss`: that attempt's node */
    /* If not 0, the suite is not divided yet: the session runs it from its first module, and tells
     * the leader when its tests have run this long. */
    uint32_t divide_ms;
    struct repeats repeats; /* of the module, in all its attempts */
    struct ballot ballot;
};

/* The phase of an attempt on the node to which it is assigned. */
enum work_phase {
    WORK_WAITING,   /* assigned; has not begun */
    WORK_PREPARING, /* a chore, without or with a slot */
    WORK_RUNNING,   /* a module that has begun */
    WORK_ENDED,     /* over; its result is on the way to the leader */
};

enum work_end {
    WORK_DONE = 1, /* a module has produced its result, or a chore its plan */
    /* the runner died during the attempt (blame tests), or could not be started through no fault of
     * the module (blame cluster) */
    WORK_LOST,
    WORK_CANCELLED,  /* stopped because it was not wanted any more */
    WORK_UNPREPARED, /* a chore that failed; blame project: the failure is recorded in the plan;
                        blame cluster: another node may do better */
    WORK_REFUSED,    /* the node gave it back before it started; never in a RESULT */
    WORK_LEFT,       /* its session ended before it began; never in a RESULT */
};

/* The reasons for which a node gives assigned work back to the leader. */
enum work_refusal {
    WORK_FULL = 1, /* no slot for it */
    WORK_DRAINING, /* the node accepts no more work */
    WORK_DISK,     /* its store cannot keep a result */
    WORK_FENCED,   /* the node knows a higher ballot */
    WORK_UNREADY,  /* the project is not (or no longer) ready there */
    WORK_UNKNOWN,  /* the node does not know the evaluation, or saw its end */
};

/* How an attempt ended. Its result or plan, if any, is passed separately as a delta. */
struct work_ending {
    struct work work;
    enum work_end end;
    enum blame blame;
    uint32_t took_ms;  /* the duration of a chore; 0 if it was not measured */
    bool is_passed_on; /* with WORK_CANCELLED: another node should repeat it (enum work_turn) */
    uint8_t shortfall; /* of a chore that is passed on */
};

/* Returns whether `a` and `b` identify the same attempt. */
static inline bool work_is_same(const struct work *a, const struct work *b)
{
    return a->eval == b->eval && a->p == b->p && a->m == b->m && a->n == b->n &&
           ballot_compare(a->ballot, b->ballot) == 0;
}

#endif

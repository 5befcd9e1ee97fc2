/* standing: a student's final mark and its warnings. It combines the student's row of the ledger
 * (the attempts) with the review (adjusted marks, and points by hand). Pages, feedback and exports
 * all start from here. Pure. */
#ifndef NODE_APPS_ASSIGNMENTS_STANDING_H
#define NODE_APPS_ASSIGNMENTS_STANDING_H

#include "node/apps/assignments/ledger.h"
#include "node/marks/gaps.h"
#include "node/marks/points.h"
#include "node/marks/review.h"
#include "node/marks/visibility.h"

/* Reasons for the staff to look at a student. An adjustment settles all but the last. */
enum standing_warning {
    /* The attempt that counts will get no mark unless the staff act. */
    STANDING_NO_MARK,
    /* The mark is 0. */
    STANDING_ZERO,
    /* An earlier attempt has a better mark than the one that counts. */
    STANDING_EARLIER_BETTER,
    /* Points were given for an attempt other than the one that counts. */
    STANDING_OTHER_ATTEMPT,
    /* Points exceed a lowered maximum. */
    STANDING_ABOVE_MAXIMUM,
    /* The automatic mark has changed since it was adjusted. */
    STANDING_OUTDATED,
    STANDING_WARNINGS
};

/* Marks are out of `scale`, multiplied by 100,000, and 0 where there is none. */
struct standing {
    uint32_t scale;
    bool has_mark;
    uint32_t mark_e5;              /* final, as in mark.h */
    struct doc_standing automatic; /* the attempt's mark and its late deduction */
    uint32_t tests_e5;             /* if `automatic.has_nota`: before the deduction */
    bool is_pending;               /* the attempt waits for a run */
    bool is_adjusted;
    struct adjustment adjustment; /* owned */
    struct criteria criteria;
    struct points *points; /* owned; NULL without criteria */
    bool is_incomplete;    /* only points are missing for a mark */
    bool has_previous;
    uint32_t previous_e5; /* the mark under the previous tests, without an adjustment */
    bool warns[STANDING_WARNINGS];
    const struct ledger_attempt *better; /* with STANDING_EARLIER_BETTER; borrowed */
};

/* The standing of the student of `row`. A NULL `review` gives the automatic mark. */
void standing_init(struct standing *out, const struct ledger *ledger, const struct ledger_row *row,
                   const struct doc *review);
void standing_fini(struct standing *self); /* a zeroed one is fine */
#define owned_standing __attribute__((cleanup(standing_fini))) struct standing

/* Says whether the student has STANDING_NO_MARK, at less cost than standing_init(). */
bool standing_lacks_mark(const struct ledger_row *row, const struct doc *review);

/* The automatic mark of any attempt, counted or not. NULL has no mark. */
struct doc_standing standing_of_attempt(const struct ledger_attempt *attempt, bool is_withheld);

/* Returns whether the evaluation `run` is late and whether it counts, as far as `audience` may
 * know. The deduction is right even if the ledger has not seen the result yet. */
struct gaps_attempt standing_of_run(const struct ledger *ledger, const struct doc *run,
                                    enum audience audience);

/* Presents the standing as a project, for the functions of node/marks. Borrows from `self`. */
struct summary_project standing_as_project(const struct standing *self);

/* Writes the field "attention" of an open object: the warnings, for the staff. */
void standing_put_attention(const struct standing *self, struct json_out *out);

#endif

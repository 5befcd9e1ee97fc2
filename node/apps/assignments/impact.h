/* impact: finds the marks that an edit of an assignment changes, and why, for the edit's response.
 * The ledger (the table of attempts) is recomputed on an edited copy, so a dry run and the edit
 * itself give the same list. Pure. */
#ifndef NODE_APPS_ASSIGNMENTS_IMPACT_H
#define NODE_APPS_ASSIGNMENTS_IMPACT_H

#include "node/apps/assignments/edits.h"
#include "node/apps/assignments/ledger.h"

/* An assignment as it will be after an edit. Must not move. */
struct forecast {
    struct assignment assignment;
    struct ledger ledger;
};

/* Applies `edits` to a copy of `doc`. `runs` are the assignment's evaluations, with any that the
 * edit adds. `out` borrows nothing, and needs forecast_fini() in any case. Returns false if the
 * edited assignment is deleted or incomplete. */
bool forecast_init(struct forecast *out, const struct doc *doc, const struct edits *edits,
                   const struct marking *runs, size_t count);
void forecast_fini(struct forecast *self); /* a zeroed one is fine */
#define owned_forecast __attribute__((cleanup(forecast_fini))) struct forecast

/* A final mark, as the staff see it. */
struct impact_mark {
    bool is_set;
    uint32_t e5;     /* the mark times 100,000; 0 unless set */
    bool is_pending; /* not set, because a run has yet to decide */
};

struct impact_change {
    uint64_t student;
    char *name, *project;
    struct impact_mark before, after;
    char *reason; /* a sentence for the staff */
};

/* Starts as zeros, and owns all texts. */
struct impact {
    struct impact_change *items;
    size_t count, capacity;
    struct opt_list notes; /* about effects that change no final mark, and advice */
};

/* The inputs of a class's marks, before or after the edit. */
struct impact_side {
    const struct ledger *ledger;
    const struct doc *review; /* the document with the adjusted marks; or NULL */
};

/* Adds each student whose final mark differs, or may differ when the runs have ended. A person who
 * moves to a link with another mark is added under that link, with the person's own name. */
void impact_find(struct impact *self, struct impact_side before, struct impact_side after);

/* Removes the changes of a student for whom the edit has failed. */
void impact_drop(struct impact *self, uint64_t student);

/* Writes the fields "changes" and "notes" of an open object. The edit's own `notes` come first. */
void impact_put(const struct impact *self, const struct opt_list *notes, struct json_out *out);

void impact_fini(struct impact *self);
#define owned_impact __attribute__((cleanup(impact_fini))) struct impact

#endif

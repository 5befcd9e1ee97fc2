/* ledger: the attempts of each student, and which of them counts. All marks of an assignment come
 * from here. It is a pure function of the assignment and its evaluations, so nodes with the same
 * documents agree.
 *
 * A run is one evaluation of a student's files, summarised in a `struct marking`. An attempt is the
 * group of runs with one student and one time of arrival. It is permitted if the staff added it, or
 * if it is within the limit and was not refused for being late. An attempt without files is not
 * permitted, and does not count against the limit. Its repository is never cloned again, whoever is
 * at fault: a later clone could have commits that were not handed in.
 *
 * A hand-in that the mesh has accepted twice is one attempt (duplicates.h). A provisional result
 * counts until a later run has one that is not.
 *
 * A discarded attempt keeps its number, is not permitted, and does not count against the limit.
 * Values named `_e5` are in 1/100,000 of a mark. */
#ifndef NODE_APPS_ASSIGNMENTS_LEDGER_H
#define NODE_APPS_ASSIGNMENTS_LEDGER_H

#include "node/apps/assignments/assignment.h"
#include "node/apps/assignments/duplicates.h"
#include "node/marks/criteria.h"

#define LEDGER_FAULTS_MAX 30 /* about a day of retries; then an attempt is MARKING_STALLED */

struct ledger_attempt {
    uint32_t number;                /* from 1 */
    const struct marking *files;    /* a run that has the files, if any has */
    const struct marking *run;      /* the run that counts under the current tests; or NULL */
    const struct marking *previous; /* a marked run under the previous tests; or NULL */
    uint64_t request;               /* `marking.request` of its first run */
    enum marking_state state;       /* MARKING_RUNNING also while it waits for a run */
    uint32_t faults;                /* of the mesh, since the tests changed or the last retry */
    uint32_t tries;                 /* runs of any outcome since then */
    uint64_t tried_ms;              /* the creation of the newest run under the current tests */
    bool is_running;                /* one of those runs has not ended */
    bool is_unconfirmed;            /* `run` is provisional, and is to be repeated */
    bool is_permitted;
    bool is_discarded;
    uint32_t late_days;
    uint32_t deduction_e5; /* for those days; may exceed the mark */
    uint32_t mark_e5;      /* if MARKING_MARKED: after the deduction */
    int64_t worth_e5;      /* likewise: its part of the total (ledger_weigh()), perhaps negative */
};

struct ledger_row {
    const struct assignee *student;
    const struct ledger_attempt *attempts; /* the oldest first */
    size_t attempt_count;
    uint32_t permitted; /* the number of permitted attempts */
    uint32_t used;      /* the attempts that count against the limit */
    /* The attempt that gives the mark, or NULL. If the best attempt counts, an attempt that still
     * waits for its mark is chosen, because it may turn out best. */
    const struct ledger_attempt *counted;
    const struct ledger_attempt *counted_by_tests; /* the same, as if there were no criteria */
    const struct ledger_attempt *previous;         /* that counted under the previous tests */
    bool has_hidden; /* there are hidden tests, whose results a mark would reveal */
    bool has_twin;   /* a run has DISCLAIMER_TWO_REQUESTS, so other nodes may differ */
};

struct ledger {
    const struct assignment *assignment; /* borrowed */
    struct ledger_row *rows;             /* one for each of its students, in their order */
    size_t handed_in;                    /* students with an attempt that counts */
    size_t pending;                      /* permitted attempts that wait for a mark */
    size_t provisional;                  /* permitted attempts with a provisional result */
    size_t stalled;   /* permitted attempts that wait for the staff to retry them */
    size_t discarded; /* discarded attempts */
    size_t strays;    /* runs of students whom the roster lacks; they are ignored */
    /* Why no mark may be shown, or NULL: the counted attempts share a sign that the tests are
     * broken. The text is static, and fits after "because". */
    const char *withheld;
    struct duplicates duplicates;
    struct criteria_weight weight; /* of the tests; zero without criteria */

    /* private */
    struct marking *runs;
    struct ledger_attempt *attempts;
};

/* Says whether a run is part of an attempt at this assignment. */
bool ledger_takes_run(const struct assignment *assignment, const struct marking *run);

/* Computes the ledger. Copies `runs`, which may be in any order. They should include the evaluation
 * that holds the tests, which says whether any are hidden. */
void ledger_init(struct ledger *out, const struct assignment *assignment,
                 const struct marking *runs, size_t count);
void ledger_fini(struct ledger *self);
#define owned_ledger __attribute__((cleanup(ledger_fini))) struct ledger

/* Chooses the attempts that count again, for criteria that give the tests this weight. Lateness is
 * charged on the total, so the weight can change which attempt is best. The points cannot: they
 * belong to the student, and add the same to each attempt. */
void ledger_weigh(struct ledger *self, struct criteria_weight weight);

/* Returns the row as its student may know it, which ignores criteria until they are published. */
struct ledger_row ledger_student_row(const struct ledger *self, const struct ledger_row *row);

/* Returns borrowed, NULL if the roster lacks the student. */
const struct ledger_row *ledger_find(const struct ledger *self, uint64_t student);

/* Returns the attempt to which a run with `hand_in` belongs (borrowed), or NULL. */
const struct ledger_attempt *ledger_find_attempt(const struct ledger *self,
                                                 const struct doc_hand_in *hand_in);

/* The cost of `days` late days, out of `scale`. The cost may exceed the mark. */
uint32_t ledger_deduction_e5(const struct settings *settings, uint32_t scale, uint32_t days);

/* Returns the id of the evaluation that shows an attempt. */
uint64_t ledger_evaluation(const struct ledger_attempt *attempt);

/* Says whether a hand-in that arrives now would be permitted. `err` may be NULL. Errors:
 * ERR_CONFLICT hand-ins-closed, deadline-passed or no-attempts-left. */
int ledger_admit(const struct ledger *self, const struct ledger_row *row, uint64_t now_ms,
                 struct err *err) ERR_CHECKED;

/* Like ledger_admit(), for a hand-in with this marking_request(). A retry of an attempt is always
 * permitted, with one exception: too late to count by itself, it must wait while the mesh may still
 * refuse the first copy. That error is ERR_UNAVAILABLE. */
int ledger_admit_request(const struct ledger *self, const struct ledger_row *row, uint64_t request,
                         uint64_t now_ms, struct err *err) ERR_CHECKED;

/* An attempt's time of arrival, which identifies it, and its sort key. `order_ms` is 0 unless the
 * nodes' clocks would put the attempt before an earlier one. */
struct ledger_place {
    uint64_t at_ms, order_ms;
};

/* Places a new attempt after all attempts of `row`. Attempt rules 1 ignore `order_ms`. */
struct ledger_place ledger_next_place(const struct ledger *self, const struct ledger_row *row,
                                      uint64_t now_ms);

/* Says whether attempt rules 2 would give the attempts of `row` another order. */
bool ledger_is_misordered(const struct ledger_row *row);

/* Says whether the attempt is discarded, and its `run` should be cancelled now. */
bool ledger_must_stop(const struct ledger_attempt *attempt);

/* Says whether an attempt needs a new run now: the tests have changed, or the last run ended in a
 * fault of the mesh and its backoff has passed. The backoff grows from 5 s to an hour. */
bool ledger_is_due(const struct ledger_attempt *attempt, uint64_t now_ms);

/* Says whether an attempt needs a new run to replace its provisional result, with the same backoff.
 * That holds for results without RULE_CONFIRMED_ATTEMPTS only after the staff's retry. */
bool ledger_needs_confirmation(const struct ledger_attempt *attempt, uint64_t now_ms);

#endif

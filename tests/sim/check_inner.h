/* check_inner: what the checker remembers of a history. */
#ifndef TESTS_SIM_CHECK_INNER_H
#define TESTS_SIM_CHECK_INNER_H

#include "tests/sim/sim.h"

#define CHECK_MAX_SHOWN 5 /* violations of one run that are printed */

struct check_fence { /* one ballot of one evaluation */
    uint64_t eval;
    struct ballot ballot;
    uint64_t gen;
    struct id_node reps[DOC_REPS_MAX]; /* once a gen is known */
    size_t rep_count;
    uint64_t first_us; /* durable anywhere */
    bool has_seal;
    uint64_t vector; /* that it sealed */
    bool is_committed;
};

struct check_run { /* one module */
    uint64_t eval;
    uint32_t p, m;
    unsigned begun, lost, finished;
    /* With WORK_CHORE, of the whole project: */
    bool may_be_divided;
    uint64_t tests_ms; /* of all finished runs */
};

struct check_ran { /* one execution that came to its end */
    uint64_t eval, plan, node;
    uint32_t p, m, n;
    struct ballot ballot;
    enum outcome outcome;
    struct doc_tally tally;
};

struct check_put { /* a question that is out */
    unsigned from, to;
    uint32_t rid;
    uint64_t eval;
    uint8_t kind;
    struct ballot fence, seal;
    uint64_t confirmed_by; /* the node that has answered with PUT_OK; or 0 */
    uint64_t sender;
};

struct check_shown { /* finished modules of a project, as a node showed last */
    uint64_t eval, plan;
    uint32_t p;
    unsigned node;
    unsigned terminal;
};

struct check_minted { /* the newest incarnation that a node gave itself */
    uint64_t node, gen;
    uint32_t ver;
};

struct check_holder { /* of a secret */
    uint64_t node, eval;
};

struct check_evidence { /* a blob that a result names */
    struct hash blob;
    uint64_t node; /* that made it */
    uint64_t made_us;
    bool is_shown;
    bool is_safe; /* two nodes had it then */
};

struct check_loss { /* see damage.h */
    unsigned node;
    uint64_t eval;
    struct hash blob; /* not set: the final document */
};

struct check_debt { /* a document that a peer had when a node started */
    unsigned node, peer;
    uint32_t life;
    uint64_t peer_id, eval;
    bool is_final;
};

struct check {
    struct check_debt *debts;
    size_t debt_count, debt_room;
    struct check_loss *losses;
    size_t loss_count, loss_room;
    struct check_evidence *evidence;
    size_t evidence_count, evidence_room;
    struct check_holder *holders;
    size_t holder_count, holder_room;
    struct check_fence *fences;
    size_t fence_count, fence_room;
    struct check_run *runs;
    size_t run_count, run_room;
    struct check_ran *ran;
    size_t ran_count, ran_room;
    struct check_put *puts;
    size_t put_count, put_room;
    struct check_shown *shown;
    size_t shown_count, shown_room;
    struct check_minted *minted;
    size_t minted_count, minted_room;
};

#define CHECK_ADD(self, list, count, room, ...)                                                    \
    do {                                                                                           \
        (self)->list =                                                                             \
            mem_grow((self)->list, &(self)->room, (self)->count + 1, sizeof *(self)->list);        \
        (self)->list[(self)->count++] = __VA_ARGS__;                                               \
    } while (0)

/* How many of an evaluation's reps, and whether they are more than half; by what is durable on
 * their disks now. A rep whose disk was lost cannot be asked and is taken to be one. */
typedef bool check_rep_fn(const struct doc *doc, struct ballot ballot);
bool check_majority(struct sim *self, const struct doc_fence *fence, uint64_t eval,
                    check_rep_fn *fn, struct ballot ballot);

/* Adds it when it is new. */
struct check_fence *check_fence_of(struct sim *self, uint64_t eval, struct ballot ballot);

/* The ballot that wins: NULL while there is none. */
const struct doc_fence *check_newest_fence(struct sim *self, uint64_t eval);

/* Hash of what a final document counts. */
uint64_t check_vector(const struct doc_seal *seal);

void check_seal_truth(struct sim *self, struct sim_node *node, const struct doc *doc);

/* check_evidence.c: a node writes; it tells a result that it has not written; a result at the end.
 */
void check_append(struct sim *self, const struct sim_node *node, const struct delta *delta);
void check_told(struct sim *self, const struct sim_node *node, const struct wire_result *result);
void check_evidence_end(struct sim *self, const struct sim_node *node, const struct doc *doc);

bool check_is_hatch_due(struct sim *self, uint64_t eval, struct ballot ballot);

/* check_catch_up.c: L8. Returns false, and says why, while a node waits to catch up. */
bool check_all_serve(const struct sim *self, struct buf *why);

/* check_copies.c: L6. Returns false, and says why, while a file has too few copies. */
bool check_copies(const struct sim *self, struct buf *why);

/* Two nodes took one key at the same time, and gave the request two dates: the documents cannot be
 * joined, and stay two. True only when every node that has one of them shows the warning. */
bool check_is_torn(const struct sim *self, uint64_t eval);

void check_lasting(struct sim *self, const struct sim_node *node, const struct doc *doc);

#endif

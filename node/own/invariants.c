/* The invariants of leadership, as one node can check them.
 *
 * A node leads an evaluation under a ballot: a term number and the node's id. It stores the ballot
 * in the document (`fence`), collects promises from the replicas, hands out work, and finally
 * proposes a result (`seal`) on which the replicas vote. Each request to all replicas is a round.
 * The first checks below protect that order. The others ensure progress: whatever waits must have
 * an append, a read or a timer that ends the wait. */
#include "node/own/invariants.h"

#include "node/own/own_inner.h"

/* Records `violation` in `*first` if a condition fails and no earlier one has. */
static void require(const char **first, bool holds, const char *violation)
{
    if (!holds && !*first)
        *first = violation;
}

static bool is_leading(const struct eval *eval)
{
    return eval->stage == STAGE_ACTIVE || eval->stage == STAGE_SEALING ||
           eval->stage == STAGE_VOTING || eval->stage == STAGE_COMMITTING;
}

/* ---- safety ---------------------------------------------------------------------------------- */

/* Checks an evaluation that this node leads, or for which it collects promises. */
static void check_ballot(const struct own *self, const struct eval *eval, const struct doc *doc,
                         const char **first)
{
    /* Ballots are unique only because each node uses its own id in them. */
    require(first, eval->mine.owner == self->self, "the ballot belongs to another node");

    /* A ballot is stored before it is used, or a restarted node could use it a second time. */
    require(first, doc->fence && ballot_compare(doc->fence->ballot, eval->mine) >= 0,
            "the ballot is not stored");

    /* A node steps down in the same step in which it learns of a higher ballot. */
    require(first, ballot_compare(eval_top(eval, doc), eval->mine) <= 0,
            "a higher ballot is known");
    if (*first)
        return;

    /* `acked` has a bit for each replica. This node's vote is added separately, so its own bit
     * would count twice. */
    int own_index = fence_index(doc->fence, self->self);
    require(first, own_index < 0 || !(eval->round.acked >> own_index & 1),
            "the node's own vote counts twice");

    /* A leader has the promises of a majority, or knows that it lacks them (`is_solo`) and will
     * mark its result as provisional. */
    size_t votes = own_index >= 0;
    for (size_t i = 0; i < doc->fence->rep_count; i++)
        votes += eval->round.acked >> i & 1;
    if (eval->stage == STAGE_ACTIVE && !eval->is_solo)
        require(first, votes > doc->fence->rep_count / 2, "the leader has no majority");

    /* The leader counts itself as a voter, so it must have stored its proposal. */
    if (eval->stage == STAGE_VOTING)
        require(first, doc->seal && ballot_compare(doc->seal->ballot, eval->mine) == 0,
                "the proposal is not stored");
}

static void check_safety(const struct own *self, const struct eval *eval, const char **first)
{
    /* `is_told` lets the queue hand out work. Only a leader may do that, and never for a submission
     * whose client got a refusal. */
    if (eval->is_told)
        require(first, is_leading(eval) && !eval->is_refused,
                "work is handed out without the lead");

    if (!is_leading(eval) && eval->stage != STAGE_CLAIMING)
        return;
    /* Leadership ends with the final result; own_doc() returns only unfinished documents. */
    const struct doc *doc = own_doc(self, eval->id);
    require(first, doc != NULL, "the leader has no unfinished document");
    if (doc)
        check_ballot(self, eval, doc, first);
}

/* ---- progress -------------------------------------------------------------------------------- */

static bool has_append(const struct own *self, const struct eval *eval, enum append_kind kind)
{
    for (size_t i = self->append_first; i < self->append_count; i++)
        if (self->appends[i].id == eval->id && self->appends[i].kind == kind)
            return true;
    return false;
}

static size_t count_claim_reads(const struct own *self, const struct eval *eval)
{
    size_t count = 0;
    for (size_t i = 0; i < self->read_count; i++)
        count += self->reads[i].id == eval->id && self->reads[i].purpose == READ_CLAIM;
    return count;
}

/* A round repeats its request until enough replicas have responded, so it needs a timer. */
static bool has_round(const struct own *self, const struct eval *eval, enum wire_put_kind kind)
{
    return eval->round.rid != 0 && eval->round.kind == kind && self->due_ms <= eval->round.next_ms;
}

/* Returns whether the operation that ends the evaluation's stage is under way. */
static bool can_advance(const struct own *self, const struct eval *eval)
{
    switch (eval->stage) {
    case STAGE_ACCEPTING:
        return eval->is_minting ? has_append(self, eval, APPEND_SUBMIT)
                                : has_round(self, eval, WIRE_PUT_SUBMIT);
    case STAGE_READING:
        return eval->reads > 0 && eval->reads <= count_claim_reads(self, eval);
    case STAGE_MINTING:
        return has_append(self, eval, APPEND_FENCE) || has_append(self, eval, APPEND_HAND_OVER);
    case STAGE_CLAIMING:
    case STAGE_HANDING:
        return has_round(self, eval, WIRE_PUT_CLAIM);
    case STAGE_SEALING:
        return has_append(self, eval, APPEND_SEAL);
    case STAGE_VOTING:
        return has_round(self, eval, WIRE_PUT_SEAL);
    case STAGE_COMMITTING:
        return has_append(self, eval, APPEND_COM);
    case STAGE_IDLE:
    case STAGE_ACTIVE:
    case STAGE_DEAD:
        break; /* These stages wait for other nodes or for test results. */
    }
    return true;
}

/* A client's request for a document (`struct ask`) gets its response at the latest when its last
 * read ends, and every read ends at the latest with its timeout. */
static void check_reads(const struct own *self, const char **first)
{
    for (size_t i = 0; i < self->read_count; i++)
        require(first, self->due_ms <= self->reads[i].until_ms, "a read has no timer");
    for (size_t a = 0; a < self->ask_count; a++) {
        const struct ask *ask = &self->asks[a];
        size_t reads = 0;
        for (size_t i = 0; i < self->read_count; i++)
            reads += self->reads[i].purpose == READ_ASK && self->reads[i].ask == ask->number;
        require(first, reads > 0 && reads == ask->reads, "a request miscounts its reads");
    }
}

const char *own_find_violation(const struct own *self)
{
    const char *first = NULL;
    for (size_t i = 0; i < self->eval_count; i++) {
        const struct eval *eval = self->evals[i];
        /* The table is searched by bisection, and has one entry for each evaluation. */
        require(&first, i == 0 || self->evals[i - 1]->id < eval->id, "evaluations are not sorted");
        check_safety(self, eval, &first);
        require(&first, can_advance(self, eval), "a stage would wait for ever");
    }
    check_reads(self, &first);
    return first;
}

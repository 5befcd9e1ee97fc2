#include "node/mesh/failure.h"

#include "node/doc/doc_copy.h"
#include "proto/base/mem.h"

struct failure *failure_find(const struct mesh *self, uint64_t eval, uint32_t p)
{
    for (struct failure *at = self->failures; at; at = at->next)
        if (at->eval == eval && at->p == p)
            return at;
    return NULL;
}

void failure_keep(struct mesh *self, const struct work *preparation, const struct delta *delta)
{
    if (delta->id != preparation->eval || delta->plan_count != 1 ||
        delta->plans[0].p != preparation->p || delta->plans[0].setup.outcome == OUTCOME_NONE)
        return;
    struct failure *failure = failure_find(self, preparation->eval, preparation->p);
    if (!failure) {
        failure = mem_new(sizeof *failure);
        failure->eval = preparation->eval;
        failure->p = preparation->p;
        failure->next = self->failures;
        self->failures = failure;
    }
    delta_fini(&failure->delta);
    delta_copy(delta, &failure->delta);
}

void failure_forget(struct mesh *self, uint64_t eval)
{
    for (struct failure **at = &self->failures; *at;) {
        struct failure *failure = *at;
        if (eval && failure->eval != eval) {
            at = &failure->next;
            continue;
        }
        *at = failure->next;
        delta_fini(&failure->delta);
        free(failure);
    }
}

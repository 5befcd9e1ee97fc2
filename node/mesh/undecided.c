#include "node/mesh/undecided.h"

#include "node/doc/doc_copy.h"
#include "node/mesh/ending.h"
#include "node/mesh/evidence.h"
#include "node/mesh/share.h"
#include "node/mesh/step.h"
#include "proto/base/mem.h"

struct undecided {
    struct work work;
    struct delta delta; /* owned */
    struct undecided *next;
};

void undecided_keep(struct mesh *self, const struct work *work, const struct delta *delta)
{
    const struct doc *doc = mesh_doc(self, work->eval);
    if (!doc || mesh_is_over(doc)) /* it would never be freed */
        return;
    struct undecided *kept = mem_new(sizeof *kept);
    *kept = (struct undecided){.work = *work, .next = self->undecided};
    delta_copy(delta, &kept->delta);
    self->undecided = kept;
}

static void remove_result(struct undecided **at)
{
    owned_mem struct undecided *kept = *at;
    *at = kept->next;
    delta_fini(&kept->delta);
}

static bool is_named(const struct work *work, const struct wire_stands *stands)
{
    const struct wire_ref *ref = &stands->work;
    return work->eval == stands->eid && work->p == ref->p && work->m == ref->m && work->n == ref->n;
}

/* No document names these blobs yet, so the store may have removed them. */
static bool has_evidence(const struct mesh *self, const struct delta *delta)
{
    struct evidence evidence = evidence_list(delta);
    for (size_t i = 0; i < evidence.count; i++)
        if (!mesh_has_blob(self, &evidence.blobs[i]))
            return false;
    return true;
}

void undecided_on_stands(struct mesh *self, uint64_t peer, const struct wire_stands *stands)
{
    struct undecided **at = &self->undecided;
    while (*at && !is_named(&(*at)->work, stands))
        at = &(*at)->next;
    if (!*at || self->is_agent_drained || !has_evidence(self, &(*at)->delta)) {
        struct wire_refuse refuse = {.eid = stands->eid,
                                     .fence = stands->fence,
                                     .why = WORK_UNKNOWN,
                                     .work = step_copy(self, &stands->work, sizeof stands->work),
                                     .work_count = 1};
        step_send(self, peer, &(struct wire_msg){.kind = WIRE_REFUSE, .refuse = refuse});
        return;
    }
    struct work_ending ending = {.work = (*at)->work, .end = WORK_DONE};
    share_begin(self, &(*at)->delta, &ending);
    ending_notify_agent(self, &ending);
    remove_result(at);
}

void undecided_forget(struct mesh *self, uint64_t eval)
{
    for (struct undecided **at = &self->undecided; *at;)
        if (eval && (*at)->work.eval != eval)
            at = &(*at)->next;
        else
            remove_result(at);
}

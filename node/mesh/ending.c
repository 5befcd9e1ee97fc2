#include "node/mesh/ending.h"

#include "node/mesh/step.h"

void ending_notify_agent(struct mesh *self, const struct work_ending *ending)
{
    step_agent(self, (struct agent_event){.kind = AGENT_ENDED, .ending = *ending});
}

/* Says whether a preparation has brought a plan whose sets of versions do not count. */
static bool is_overtaken(const struct doc *doc, const struct work_ending *ending)
{
    bool brings_plan = ending->end == WORK_DONE ||
                       (ending->end == WORK_UNPREPARED && ending->blame == BLAME_PROJECT);
    return brings_plan && doc && doc_own_sets(doc).count > 0 && !doc_plan(doc, ending->work.p);
}

void ending_confirm(struct mesh *self, uint64_t peer, const struct work_ending *ending)
{
    const struct work *work = &ending->work;
    struct wire_done *done = step_scratch(self, sizeof *done);
    *done = (struct wire_done){.fence = work->ballot, .p = work->p, .m = work->m, .n = work->n};
    struct wire_msg msg = {.kind = WIRE_RESULT_OK,
                           .result_ok = {.eid = work->eval, .done = done, .done_count = 1}};
    step_send(self, peer, &msg);
    struct queue_event event = {.kind = QUEUE_ENDED, .peer = peer, .ending = *ending};
    if (work->m == WORK_CHORE && is_overtaken(mesh_doc(self, work->eval), ending))
        event.ending.end = WORK_CANCELLED;
    step_queue(self, event);
}

void ending_send(struct mesh *self, uint64_t to, const struct work_ending *ending,
                 const struct buf *delta, bool keep)
{
    struct wire_msg msg = {.kind = WIRE_RESULT,
                           .result = {.ending = *ending,
                                      .delta = {(const uint8_t *)delta->data, delta->len},
                                      .keep = keep}};
    step_send(self, to, &msg);
}

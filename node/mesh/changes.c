/* Dispatches finished appends and fetches. An append is first reported to the part that requested
 * it. If it changed the document, on_changed() then informs every part that depends on documents,
 * and replication (sync) passes the change on to other nodes. */
#include "node/mesh/changes.h"

#include "node/doc/doc_copy.h"
#include "node/mesh/clone.h"
#include "node/mesh/copies.h"
#include "node/mesh/edit.h"
#include "node/mesh/ending.h"
#include "node/mesh/execution.h"
#include "node/mesh/failure.h"
#include "node/mesh/home.h"
#include "node/mesh/keeper.h"
#include "node/mesh/led.h"
#include "node/mesh/pending.h"
#include "node/mesh/refetch.h"
#include "node/mesh/results.h"
#include "node/mesh/share.h"
#include "node/mesh/step.h"
#include "node/mesh/tree.h"
#include "proto/base/mem.h"

static void append_fini(void *object)
{
    struct pending_append *append = object;
    delta_fini(&append->delta);
}

static void notify_requester(struct mesh *self, const struct pending_append *append,
                             const struct mesh_event *event)
{
    bool is_ok = event->is_ok;
    struct work_ending ending = append->ending;
    switch (append->purpose) {
    case PENDING_OWN:
        step_own(self, (struct own_event){.kind = OWN_APPENDED,
                                          .id = append->delta.id,
                                          .token = append->caller_token,
                                          .is_ok = is_ok,
                                          .code = event->code,
                                          .changed = event->changed});
        break;
    case PENDING_SYNC:
        step_sync(self, (struct sync_event){.kind = SYNC_APPENDED,
                                            .token = append->caller_token,
                                            .is_ok = is_ok,
                                            .changed = event->changed,
                                            .delta = &append->delta});
        break;
    case PENDING_RESULT:
        if (is_ok)
            ending_confirm(self, append->peer, &ending);
        break;
    case PENDING_SHARE:
    case PENDING_END:
        if (!is_ok) { /* A result that could not be stored counts as a lost attempt. */
            ending.end = WORK_LOST;
            ending.blame = BLAME_CLUSTER;
        } else if (tree_is_old(self, &ending.work, NULL)) {
            ending.end = WORK_CANCELLED;
        }
        if (append->purpose == PENDING_SHARE)
            share_written(self, &ending);
        else
            ending_notify_agent(self, &ending);
        break;
    case PENDING_CLONE:
    case PENDING_ADOPT:
        clone_appended(self, &append->ending.work, is_ok);
        break;
    case PENDING_NOTE: {
        struct mesh_effect *noted = step_effect(self, MESH_NOTED);
        noted->token = append->caller_token;
        noted->is_ok = is_ok;
        break;
    }
    case PENDING_EDIT:
        edit_appended(self, append->caller_token, is_ok);
        break;
    case PENDING_NOBODY:
        break;
    }
}

/* ---- reactions to a changed document --------------------------------------------------------- */

/* Stops the local work of a finished or cancelled evaluation, and frees its temporary state. */
static void drop_evaluation(struct mesh *self, uint64_t eval)
{
    step_agent(self, (struct agent_event){.kind = AGENT_DROP, .eval = eval});
    failure_forget(self, eval);
    share_forget(self, eval);
    tree_forget(self, eval);
    step_effect(self, MESH_DROP)->eval = eval;
}

/* These changes may start or stop a clone, or make the token of the repositories unnecessary. */
#define RECHECKED_CHANGES                                                                          \
    (DOC_CHANGED_REQ | DOC_CHANGED_FENCE | DOC_CHANGED_CANCEL | DOC_CHANGED_SEAL |                 \
     DOC_CHANGED_COM | DOC_CHANGED_PAST)

static void on_changed(struct mesh *self, const struct delta *delta, unsigned changed)
{
    copies_changed(self, delta->id, changed);
    refetch_changed(self, delta->id, changed);
    if (changed == DOC_CHANGED_FACT)
        return; /* Facts (key-value data such as accounts) affect neither leadership nor work. */
    const struct doc *doc = mesh_doc(self, delta->id);
    step_own(self, (struct own_event){.kind = OWN_CHANGED, .id = delta->id, .changed = changed});
    if (!doc)
        return;
    if ((changed & DOC_CHANGED_FENCE) && doc->fence)
        step_agent(self, (struct agent_event){
                             .kind = AGENT_OWNER, .eval = delta->id, .ballot = doc->fence->ballot});
    if (changed & DOC_CHANGED_SOURCE)
        clone_look_sources(self, delta);
    if (changed & (DOC_CHANGED_PLAN | DOC_CHANGED_RES))
        led_feed_changes(self, delta, changed);
    if ((changed & (DOC_CHANGED_SEAL | DOC_CHANGED_COM | DOC_CHANGED_CANCEL | DOC_CHANGED_PAST)) &&
        (doc->cancel || doc_is_final(doc)))
        drop_evaluation(self, delta->id);
    if (changed & (DOC_CHANGED_CANCEL | DOC_CHANGED_PAST))
        led_end(self, delta->id);
    if (changed & RECHECKED_CHANGES)
        step_recheck(self, delta->id, WORK_CHORE);
}

void changes_appended(struct mesh *self, const struct mesh_event *event)
{
    struct pending_append *append = pending_take_append(self, event->token);
    if (!append)
        return;
    step_hold(self, append, append_fini);
    step_recheck_secret(self, append->held.eval, &append->held.hash);
    notify_requester(self, append, event);
    if (!event->is_ok || !event->changed)
        return;
    on_changed(self, &append->delta, event->changed);
    if (append->purpose != PENDING_SYNC)
        step_sync(self, (struct sync_event){.kind = SYNC_LEARNED,
                                            .is_ok = true,
                                            .changed = event->changed,
                                            .delta = &append->delta});
}

void changes_fetched(struct mesh *self, const struct mesh_event *event)
{
    owned_mem struct pending_fetch *fetch = pending_take_fetch(self, event->token);
    if (!fetch)
        return;
    step_recheck_secret(self, fetch->held.eval, &fetch->held.hash);
    if (fetch->brings_files) /* Even a failed fetch may have brought some files. */
        copies_got_files(self, fetch->kept_for);
    if (fetch->incoming)
        results_fetched(self, fetch->incoming, event->is_ok);
    else if (fetch->offerer)
        keeper_fetched(self, fetch, event->is_ok);
    else if (fetch->is_sought)
        refetch_fetched(self);
    else if (fetch->is_clone)
        clone_fetched(self, fetch, event->is_ok);
    else if (fetch->is_submission)
        home_fetched(self, fetch, event->is_ok);
    else if (fetch->work.eval)
        execution_fetched(self, fetch, event->is_ok);
    else
        step_own(self, (struct own_event){.kind = OWN_FETCHED,
                                          .token = fetch->caller_token,
                                          .is_ok = event->is_ok});
}

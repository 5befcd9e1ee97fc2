/* Holds results in memory until a second node has stored them, and then appends them locally. A
 * `struct share` is one such result. This file has no timer: the agent, or the worker that ran the
 * module, repeats its report every second, and each repetition calls share_send(). */
#include "node/mesh/share.h"

#include "node/doc/doc_copy.h"
#include "node/doc/doc_json.h"
#include "node/mesh/ending.h"
#include "node/mesh/pending.h"
#include "node/mesh/replicas.h"
#include "node/mesh/step.h"
#include "proto/base/mem.h"

struct share {
    struct delta delta; /* owned */
    struct work_ending ending;
    uint64_t since_ms;
    uint64_t leader; /* The leader at the last share_send(); 0 before the first. */
    uint64_t worker; /* The worker that ran the attempt, or 0 for this node. */
    uint32_t tries;
    bool is_writing;
    bool is_confirmed; /* The leader itself has confirmed the result. */
    struct share *next;
};

/* ---- the hash table -------------------------------------------------------------------------- */

static struct share **find_link(struct mesh *self, const struct work *work)
{
    struct share **at = &self->shares[(work->p * 31 + work->m) % MESH_SHARE_BUCKETS];
    while (*at && !work_is_same(&(*at)->ending.work, work))
        at = &(*at)->next;
    return at;
}

static void remove_share(struct share **at)
{
    struct share *share = *at;
    *at = share->next;
    delta_fini(&share->delta);
    free(share);
}

void share_begin(struct mesh *self, const struct delta *delta, const struct work_ending *ending)
{
    struct share **at = find_link(self, &ending->work);
    if (*at)
        return;
    *at = mem_new(sizeof **at);
    **at = (struct share){.ending = *ending, .since_ms = self->now_ms};
    delta_copy(delta, &(*at)->delta);
}

void share_drop_unsent(struct mesh *self, const struct work *work)
{
    struct share **at = find_link(self, work);
    if (*at && !(*at)->leader)
        remove_share(at);
}

void share_forget(struct mesh *self, uint64_t eval)
{
    for (size_t i = 0; i < MESH_SHARE_BUCKETS; i++)
        for (struct share **at = &self->shares[i]; *at;) {
            if (eval && (*at)->delta.id != eval)
                at = &(*at)->next;
            else
                remove_share(at);
        }
}

/* ---- choosing the second node ---------------------------------------------------------------- */

/* Returns the first live full peer from index `turn` on, so that retries rotate, or 0 if there is
 * none. */
static uint64_t choose_node(const struct mesh *self, const uint64_t *nodes, size_t count,
                            uint32_t turn)
{
    for (size_t i = 0; i < count; i++) {
        uint64_t node = nodes[(turn + i) % count];
        if (node != self->self && mesh_is_full_node(self, node))
            return node;
    }
    return 0;
}

/* Prefers a replica, which needs the result anyway, and falls back to any live full node. */
static uint64_t choose_second_node(const struct mesh *self, const struct share *share)
{
    uint64_t reps[WIRE_SOURCES_MAX];
    const struct doc *doc = mesh_doc(self, share->delta.id);
    size_t count = doc ? replicas_list(self, doc, reps) : 0;
    uint32_t turn = share->ending.work.m + share->tries;
    uint64_t found =
        count > 1 ? choose_node(self, reps + 1, count - 1, turn) : 0; /* reps[0] is this node. */
    if (found)
        return found;
    const uint64_t *alive = swim_alive(self->swim, &count);
    return choose_node(self, alive, count, turn);
}

/* ---- writing --------------------------------------------------------------------------------- */

static bool is_failure(const struct share *share)
{
    return share->ending.end == WORK_UNPREPARED && share->ending.blame == BLAME_CLUSTER;
}

/* Returns whether the result belongs to a plan (a list of modules) that has since been replaced. */
static bool is_outdated(const struct mesh *self, const struct share *share)
{
    const struct doc *doc = mesh_doc(self, share->delta.id);
    const struct doc_plan *plan = doc ? doc_plan(doc, share->ending.work.p) : NULL;
    return share->delta.res_count > 0 && (!plan || plan->hash != share->delta.res[0].plan);
}

static void write_result(struct mesh *self, struct share *share)
{
    share->is_writing = true;
    /* A preparation that failed through its node is not stored, because another node may
     * succeed. */
    if (is_failure(share))
        share_written(self, &share->ending);
    else
        pending_append(self, PENDING_SHARE, &share->delta)->ending = share->ending;
}

bool share_send(struct mesh *self, uint64_t leader, const struct work *work)
{
    struct share **at = find_link(self, work), *share = *at;
    if (share && !share->worker && !share->is_writing && is_outdated(self, share)) {
        remove_share(at);
        return false;
    }
    if (!share)
        return false;
    share->leader = leader;
    if (share->is_writing)
        return true;
    bool is_led_here = leader == self->self;
    uint64_t peer = is_led_here ? choose_second_node(self, share) : leader;
    share->tries++;
    if (!peer || self->now_ms >= share->since_ms + SHARE_ALONE_MS ||
        OWN_BREAKS(self, OWN_TELL_ALONE)) {
        write_result(self, share);
        return true;
    }
    owned_buf delta = BUF_INIT;
    delta_encode(&share->delta, &delta);
    ending_send(self, peer, &share->ending, &delta, is_led_here);
    return true;
}

void share_relay(struct mesh *self, uint64_t worker, const struct delta *delta,
                 const struct work_ending *ending)
{
    share_begin(self, delta, ending);
    (*find_link(self, &ending->work))->worker = worker;
    (void)share_send(self, self->self, &ending->work);
}

bool share_confirmed(struct mesh *self, uint64_t peer, const struct work *work)
{
    struct share *share = *find_link(self, work);
    if (!share)
        return false;
    share->is_confirmed = share->is_confirmed || peer == share->leader;
    if (!share->is_writing)
        write_result(self, share);
    return true;
}

/* If the leader has not confirmed the result, the agent goes on reporting it. */
void share_written(struct mesh *self, const struct work_ending *ending)
{
    struct share **at = find_link(self, &ending->work);
    if (!*at)
        return;
    if ((*at)->leader == self->self)
        ending_confirm(self, (*at)->worker ? (*at)->worker : self->self, ending);
    else if ((*at)->is_confirmed)
        step_agent(self, (struct agent_event){.kind = AGENT_ACKED, .work = ending->work});
    remove_share(at); /* This comes last, because `ending` may point into the share. */
}

/* Detects work that is tied to busy nodes while other nodes are idle.
 *
 * Modules run only on nodes that have prepared their project. A project is stuck if all these nodes
 * are full and it has waited for as long as a preparation takes; the queue then lets an idle node
 * prepare it too. A full node would be hoarding if it took a new project although idle nodes could
 * take all unprepared ones. */
#include "loadbalance/queue_inner.h"

/* Counts from the sessions that this leader has assigned to the peer. Sessions of other leaders
 * show only in the load that the peer announces. A slot in which the project is being prepared
 * counts as free, because its modules will get it. */
static uint32_t count_free_slots(const struct queue_peer *peer, uint64_t eval, uint32_t p)
{
    const struct queue_run *preparation = queue_run_find_chore(peer, eval, p);
    uint32_t busy = 0;
    uint32_t session = 0;
    for (const struct queue_run *run = peer->first; run; run = run->next) {
        if (run->work.m == WORK_CHORE || run->is_ended)
            continue;
        busy += run->session == 0 || run->session != session;
        session = run->session;
    }
    bool is_full = busy >= peer->load.slots || peer->load.free == 0 || peer->load.is_draining;
    return is_full ? preparation && preparation->has_slot : peer->load.slots - busy;
}

uint32_t queue_free_for(const struct queue_eval *eval, const struct queue_project *project)
{
    uint32_t slots = 0;
    for (size_t i = 0; i < eval->link_count; i++)
        if (queue_link_bits(eval->links[i], project->p) & (LINK_READY | LINK_PREPARING))
            slots += count_free_slots(eval->links[i]->peer, eval->id, project->p);
    return slots;
}

/* A project whose preparation (`chore`) was passed on to a second node is not stuck, or the first
 * node could get it back as a helper. */
bool queue_is_stuck(const struct queue_eval *eval, const struct queue_project *project,
                    uint64_t now_ms)
{
    bool has_work = project->has_plan ? project->heap_count > 0 : !project->chore.passed_by;
    return has_work && !project->is_over && project->slots > 0 &&
           project->moved_ms + queue_prepare_ms(eval->queue, project) < now_ms &&
           queue_free_for(eval, project) == 0;
}

size_t queue_count_needy(const struct queue_eval *eval, uint64_t now_ms)
{
    size_t count = 0;
    for (uint32_t p = 0; p < eval->project_count; p++) {
        const struct queue_project *project = &eval->projects[p];
        count += queue_is_stuck(eval, project, now_ms) ||
                 (project->ready + project->preparing < eval->queue->peer_count &&
                  queue_seems_long(eval, project, now_ms));
    }
    return count;
}

bool queue_is_hoarding(const struct queue_eval *eval, const struct queue_peer *peer)
{
    size_t idle = 0;
    if (peer->running < peer->load.slots)
        return false;
    for (size_t i = 0; i < eval->queue->peer_count; i++) {
        const struct queue_peer *other = eval->queue->peers[i];
        if (other->running == 0 && !other->load.is_draining)
            idle += other->load.free;
    }
    return idle > 0 && eval->unready <= idle;
}

/* Volunteers are counted anew each time, because one that has found its machine busy may do better
 * a moment later. */
void queue_review_help(struct queue_eval *eval, uint64_t now_ms)
{
    const struct queue_project *project = eval->projects;
    if (eval->help_until_ms <= now_ms) {
        eval->wanted_slots = 0;
    } else if (eval->guessed_slots > 0) {
        bool is_slow = project->preparing > 0 && !project->has_plan && !project->is_over &&
                       eval->help_until_ms <= now_ms + QUEUE_HELP_MS;
        bool is_short = is_slow && project->slots < eval->guessed_slots;
        eval->is_news |= is_short && eval->wanted_slots == 0;
        eval->wanted_slots = is_short ? eval->guessed_slots - project->slots : 0;
    }
}

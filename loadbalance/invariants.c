/* The invariants of scheduling: no module is lost or handed out twice, and no slot leaks.
 *
 * The queue and the agent decide from counters and heaps that they update incrementally. A missed
 * update crashes nothing: it leaves a module waiting or a slot idle, often much later. So most
 * checks here recompute such a value from the modules and attempts themselves.
 *
 * A "run" (queue) or an "entry" (agent) is one attempt, and a "chore" is the preparation of a
 * project on a node. A "link" records which projects of an evaluation a node has prepared. */
#include "loadbalance/invariants.h"

#include "loadbalance/agent_inner.h"
#include "loadbalance/queue_inner.h"

/* Records `violation` in `*first` if a condition fails and no earlier one has. */
static void require(const char **first, bool holds, const char *violation)
{
    if (!holds && !*first)
        *first = violation;
}

/* ---- the queue ------------------------------------------------------------------------------- */

/* Returns whether a waiting module is where a claim looks for it: in its project's heap or, if not
 * every node may run it, among the evaluation's suspects. */
static bool is_claimable(const struct queue_eval *eval, const struct queue_project *project,
                         uint32_t m)
{
    const struct queue_task *task = &project->modules[m];
    if (!queue_task_is_choosy(task))
        return m >= project->first && task->place < project->heap_count &&
               project->heap[task->place] == m;
    for (size_t i = 0; i < eval->suspect_count; i++)
        if (eval->suspects[i].p == project->p && eval->suspects[i].m == m)
            return true;
    return false;
}

static void check_modules(const struct queue_eval *eval, const struct queue_project *project,
                          const char **first)
{
    size_t waiting = 0, running = 0;
    uint64_t waiting_ms = 0;
    for (uint32_t m = 0; m < project->module_capacity; m++) {
        const struct queue_task *task = &project->modules[m];
        if (task->state == TASK_WAITING) {
            require(first, is_claimable(eval, project, m), "a waiting module cannot be claimed");
            waiting++;
            waiting_ms += task->estimate_ms;
        } else if (task->state == TASK_RUNNING) {
            /* Timeouts and deaths of nodes reach a module only through its attempt. */
            require(first, task->run != NULL, "a running module has no attempt");
            running++;
        }
    }
    require(first,
            project->waiting == waiting && project->waiting_ms == waiting_ms &&
                project->running == running,
            "a project miscounts its modules");

    /* The most urgent module is at the top of the heap. */
    for (size_t i = 1; i < project->heap_count; i++)
        require(first,
                queue_task_rank(&project->modules[project->heap[(i - 1) / 2]]) >=
                    queue_task_rank(&project->modules[project->heap[i]]),
                "a heap is out of order");
}

/* The numbers of nodes and slots that have a project decide whether another node prepares it. */
static void check_links(const struct queue_eval *eval, const struct queue_project *project,
                        const char **first)
{
    uint32_t ready = 0, preparing = 0, slots = 0;
    for (size_t i = 0; i < eval->link_count; i++) {
        const struct queue_link *link = eval->links[i];
        uint8_t bits = queue_link_bits(link, project->p);
        if (!(bits & (LINK_READY | LINK_PREPARING)))
            continue;
        ready += (bits & LINK_READY) != 0;
        preparing += (bits & LINK_PREPARING) != 0;
        slots += link->slots;
        /* A node's claim finds projects through the heap of its link. */
        if ((bits & LINK_READY) && project->heap_count > 0)
            require(first, bits & LINK_IN_HEAP, "a node cannot claim a project that it has");
    }
    require(first,
            project->ready == ready && project->preparing == preparing && project->slots == slots,
            "a project miscounts its nodes");
}

static void check_queue_eval(const struct queue_eval *eval, const char **first)
{
    size_t waiting = 0, running = 0, unready = 0, in_heaps = 0;
    for (size_t p = 0; p < eval->project_count; p++) {
        const struct queue_project *project = &eval->projects[p];
        if (!project->is_known)
            continue;
        check_modules(eval, project, first);
        check_links(eval, project, first);
        waiting += project->waiting;
        running += project->running;
        unready += project->is_unready;
        in_heaps += project->heap_count;
    }
    /* Every waiting module is listed, so a further item would be handed out without waiting. */
    require(first, in_heaps + eval->suspect_count == waiting, "a listed module does not wait");

    /* Offers announce these totals, and nodes claim only work that was offered. */
    require(first,
            eval->waiting == waiting && eval->unready == unready &&
                eval->running == running + eval->chores,
            "an evaluation miscounts its work");
}

/* A module has at most one attempt at a time: the attempt to which it points. */
static void check_runs(const struct queue_peer *peer, const char **first)
{
    size_t count = 0;
    for (const struct queue_run *run = peer->first; run; run = run->next) {
        const struct queue_task *task = queue_task_find(run->eval, &run->work);
        if (run->work.m != WORK_CHORE)
            require(first, task && task->state == TASK_RUNNING && task->run == run,
                    "a module has a stray attempt");
        count++;
    }
    require(first, peer->running == count, "a node miscounts its attempts");
}

const char *queue_find_violation(const struct queue *self)
{
    const char *first = NULL;
    size_t waiting = 0, runs_in_evals = 0, runs_on_peers = 0;
    uint64_t slots = 0;
    for (size_t i = 0; i < self->eval_count; i++) {
        check_queue_eval(self->evals[i], &first);
        waiting += self->evals[i]->waiting;
        runs_in_evals += self->evals[i]->running;
    }
    for (size_t i = 0; i < self->peer_count; i++) {
        const struct queue_peer *peer = self->peers[i];
        check_runs(peer, &first);
        runs_on_peers += peer->running;
        slots += peer->load.is_draining ? 0 : peer->load.slots;
    }
    /* An attempt outlives neither its node nor its evaluation. */
    require(&first, runs_in_evals == runs_on_peers, "an attempt has no node or no evaluation");
    require(&first, self->waiting == waiting && self->slots == slots,
            "the queue miscounts its totals");
    return first;
}

/* ---- the agent ------------------------------------------------------------------------------- */

/* A slot holds one preparation or one session, which is a group of modules of one project. */
static void check_slot(const struct agent *self, uint32_t slot, const char **first)
{
    const struct work *previous = NULL;
    uint32_t count = 0;
    for (const struct agent_entry *entry = self->active.first; entry; entry = entry->next) {
        if (entry->slot != slot)
            continue;
        const struct work *work = &entry->work;
        if (previous)
            require(first,
                    work->eval == previous->eval && work->p == previous->p &&
                        work->m != WORK_CHORE && previous->m != WORK_CHORE,
                    "unrelated attempts share a slot");
        previous = work;
        count++;
    }
    require(first, self->slots[slot].count == count, "a slot miscounts its attempts");
}

/* Checks the `taken` occupied slots in [begin, end), and returns the number of attempts in them. */
static size_t check_slots(const struct agent *self, uint32_t begin, uint32_t end, uint32_t taken,
                          const char **first)
{
    size_t attempts = 0;
    for (uint32_t slot = begin; slot < end && taken > 0; slot++) {
        if (self->slots[slot].count == 0)
            continue;
        check_slot(self, slot, first);
        attempts += self->slots[slot].count;
        taken--;
    }
    require(first, taken == 0, "a free slot counts as taken");
    return attempts;
}

/* `busy <= slot_count` is no invariant: running modules go on when the number of slots shrinks. */
static void check_entries(const struct agent *self, const char **first)
{
    size_t waiting = 0, ended = 0, chores = 0, installing = 0, wanting = 0, in_slots = 0;
    for (size_t i = 0; i < self->entry_count; i++) {
        const struct agent_entry *entry = self->entries[i];
        waiting += entry->phase == WORK_WAITING;
        ended += entry->has_result;
        chores += entry->phase == WORK_PREPARING;
        installing += entry->phase == WORK_PREPARING && entry->installs;
        wanting += entry->wants_slot;
        in_slots += entry->slot != AGENT_NO_SLOT;
    }
    for (size_t i = 0; i < self->eval_count; i++)
        installing -= self->evals[i]->installing;
    /* Each attempt is in exactly one of the three lists. */
    require(first,
            self->waiting.count == waiting && self->ended.count == ended &&
                waiting + self->active.count + ended == self->entry_count &&
                self->chores == chores && installing == 0 && self->wanting == wanting,
            "the agent miscounts its attempts");

    /* Sessions that have yielded their slot are parked behind the real slots. */
    size_t running = check_slots(self, 0, AGENT_SLOTS_MAX, self->busy, first);
    size_t parked = check_slots(self, AGENT_SLOTS_MAX, AGENT_PLACES, self->yielded, first);
    require(first, running + parked == in_slots, "a taken slot counts as free");

    /* A result is sent again until the leader confirms it. */
    require(first, ended == 0 || self->resend_ms != UINT64_MAX, "a result has no timer");
}

/* Slots are reserved only for open claims. The response or a timeout frees them. */
static void check_claims(const struct agent *self, const char **first)
{
    uint32_t slots = 0, chores = 0;
    for (size_t i = 0; i < self->pending_count; i++) {
        slots += self->pending[i].slots;
        chores += self->pending[i].chores;
    }
    require(first, self->claimed == slots && self->claimed_chores == chores,
            "reservations differ from the open claims");
}

/* Slots are shared fairly by what each evaluation holds, so the shares must add up. Preparations
 * take slots too, but are not counted in `here`. */
static void check_shares(const struct agent *self, const char **first)
{
    size_t entries = 0, held = 0, claimed = 0, chores = 0, yielded = 0;
    for (size_t i = 0; i < self->eval_count; i++) {
        const struct agent_eval *eval = self->evals[i];
        entries += eval->entries;
        held += eval->here;
        claimed += eval->claimed;
        chores += eval->chores;
        yielded += eval->yielded;
    }
    for (const struct agent_entry *entry = self->active.first; entry; entry = entry->next)
        held += entry->work.m == WORK_CHORE && entry->slot != AGENT_NO_SLOT;
    require(first,
            entries == self->entry_count && held == self->busy + self->claimed &&
                claimed == self->claimed && chores == self->chores + self->claimed_chores &&
                yielded == self->yielded,
            "the shares of the evaluations do not add up");
}

/* A lease names a slot only while its evaluation is in it. */
static void check_leases(const struct agent *self, const char **first)
{
    for (size_t i = 0; i < AGENT_SPARES; i++) {
        const struct agent_lease *lease = &self->leases[i];
        if (!lease->eval || lease->slot == AGENT_NO_SLOT)
            continue;
        const struct agent_slot *slot = &self->slots[lease->slot];
        require(first, slot->count > 0 && (!slot->eval || slot->eval == lease->eval),
                "a lease outlives its use of a slot");
    }
}

const char *agent_find_violation(const struct agent *self)
{
    const char *first = NULL;
    check_entries(self, &first);
    check_claims(self, &first);
    check_shares(self, &first);
    check_leases(self, &first);
    return first;
}

/* The background work of assignments. On each tick, the node looks at the assignments for which it
 * is responsible. It submits the runs that are due, cancels those of discarded attempts, and purges
 * the evaluations of deleted assignments. Each tick does a bounded amount, and waits for the
 * submissions and purges of the last one. No progress is stored: the documents show what is
 * left. */
#include "node/apps/assignments/remarker.h"

#include "node/apps/assignments/classes.h"
#include "node/apps/assignments/derived_doc.h"
#include "node/apps/assignments/hand_ins.h"
#include "node/apps/assignments/state.h"
#include "node/store/losses.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/rand.h"

#include <event2/event.h>

#define TICK_US        500000
#define PAUSE_MS       5000 /* after a refusal */
#define BATCH_MAX      16   /* runs of one tick; each reads a document on the loop */
#define RUNNING_MAX    64   /* of one assignment */
#define PURGES_AT_ONCE 64

struct remarker {
    struct backend *backend;
    struct event *timer;
    struct hand_ins batch;
    bool is_submitting;
    size_t purging;
    uint64_t resume_ms; /* monotonic */
};

/* Chooses one node for each assignment by rendezvous hashing. Workers and draining nodes do not
 * compete. */
static bool is_responsible_node(const struct backend *backend, uint64_t assignment)
{
    const struct swim *swim = host_members(backend->config.host);
    uint64_t self = host_self(backend->config.host);
    size_t count;
    const uint64_t *alive = swim_alive(swim, &count);
    for (size_t i = 0; i < count; i++) {
        struct swim_view view;
        if (swim_member(swim, alive[i], &view) &&
            !(view.member.flags & (WIRE_FLAG_DRAINING | WIRE_FLAG_WORKER)) &&
            hash_weight(assignment, alive[i]) > hash_weight(assignment, self))
            return false;
    }
    return true;
}

/* ---- running again --------------------------------------------------------------------------- */

static size_t count_running(const struct ledger *ledger)
{
    size_t count = 0;
    for (size_t i = 0; i < ledger->assignment->student_count; i++)
        for (size_t a = 0; a < ledger->rows[i].attempt_count; a++)
            count += ledger->rows[i].attempts[a].is_running;
    return count;
}

static void add_run(struct remarker *self, const struct ledger *ledger,
                    const struct ledger_row *row, const struct marking *earlier)
{
    struct doc_project files;
    struct delta draft;
    const struct doc *doc = store_find(self->backend->config.store, earlier->id, NULL);
    if (!doc)
        return;
    doc_project(doc, 0, &files);
    derived_doc_draft(ledger->assignment, row->student,
                      (struct ledger_place){earlier->hand_in.at_ms, earlier->hand_in.order_ms},
                      &files, doc->req, &draft);
    hand_ins_add(&self->batch, &draft, earlier->id, NULL);
}

/* A new run needs a second replica. */
static bool can_confirm(const struct host *host)
{
    return host_count_full(host) > 1 || !host_may_be_stale(host);
}

/* Attempts that count go first. A random start keeps runs that are always refused from blocking
 * the others. */
static void add_due_runs(struct remarker *self, const struct ledger *ledger)
{
    size_t students = ledger->assignment->student_count, running = count_running(ledger), first;
    uint64_t now_ms = clock_wall_ms();
    bool confirms = can_confirm(self->backend->config.host);
    rand_system(&first, sizeof first);
    for (size_t i = 0; students > 0 && i < 2 * students; i++) {
        const struct ledger_row *row = &ledger->rows[(first % students + i) % students];
        for (size_t a = 0; a < row->attempt_count; a++) {
            const struct ledger_attempt *attempt = &row->attempts[a];
            if (hand_ins_count(&self->batch) == BATCH_MAX || running >= RUNNING_MAX)
                return;
            bool is_due = ledger_is_due(attempt, now_ms) ||
                          (confirms && ledger_needs_confirmation(attempt, now_ms));
            if ((attempt == row->counted) != (i < students) || !is_due ||
                store_has_lost(self->backend->config.store, attempt->files->id))
                continue;
            add_run(self, ledger, row, attempt->files);
            running++;
        }
    }
}

static void on_submitted(void *arg)
{
    struct remarker *self = arg;
    if (self->batch.refused > 0) {
        log_warn("attempts_not_run", "count=%zu %s: %s", self->batch.refused,
                 err_name(&self->batch.why), self->batch.why.text);
        self->resume_ms = clock_mono_ms() + PAUSE_MS;
    }
    hand_ins_fini(&self->batch);
    self->is_submitting = false;
}

/* ---- discarding ------------------------------------------------------------------------------ */

static void stop_discarded(struct remarker *self, const struct ledger *ledger)
{
    uint64_t runs[BATCH_MAX]; /* collected first, because a cancellation invalidates the ledger */
    size_t count = 0;
    for (size_t i = 0; i < ledger->assignment->student_count; i++)
        for (size_t a = 0; a < ledger->rows[i].attempt_count && count < BATCH_MAX; a++)
            if (ledger_must_stop(&ledger->rows[i].attempts[a]))
                runs[count++] = ledger->rows[i].attempts[a].run->id;
    for (size_t i = 0; i < count; i++)
        host_cancel(self->backend->config.host, runs[i], NULL, NULL);
}

/* ---- deleting -------------------------------------------------------------------------------- */

static void on_purged(void *arg, bool is_stored)
{
    (void)is_stored;
    ((struct remarker *)arg)->purging--;
}

static void purge_runs(struct remarker *self, uint64_t assignment)
{
    size_t count;
    owned_mem struct marking *runs = classes_runs(self->backend, assignment, &count);
    for (size_t i = 0; i < count && self->purging < PURGES_AT_ONCE; i++) {
        struct delta purge;
        doc_purge(runs[i].id, &purge);
        self->purging++;
        host_note(self->backend->config.host, &purge, on_purged, self);
    }
}

/* ---- the timer ------------------------------------------------------------------------------- */

static void on_tick(evutil_socket_t fd, short what, void *arg)
{
    struct remarker *self = arg;
    struct backend *backend = self->backend;
    size_t count;
    (void)fd;
    (void)what;
    if (self->is_submitting || self->purging > 0 || clock_mono_ms() < self->resume_ms ||
        backend->is_draining || !store_writable(backend->config.store, NULL) ||
        !host_has_caught_up(backend->config.host))
        return;
    owned_mem uint64_t *ids = classes_list(backend, &count);
    for (size_t i = 0; i < count; i++) {
        if (!is_responsible_node(backend, ids[i]))
            continue;
        const struct ledger *ledger = classes_find(backend, ids[i]);
        if (ledger && ledger->pending + ledger->provisional > 0)
            add_due_runs(self, ledger);
        else if (assignment_is_deleted(store_find(backend->config.store, ids[i], NULL)))
            purge_runs(self, ids[i]);
        if (ledger && ledger->discarded > 0)
            stop_discarded(self, ledger);
    }
    self->is_submitting = true;
    hand_ins_start(&self->batch, backend, on_submitted, self);
}

void remarker_open(struct backend *backend)
{
    struct remarker *self = assignments_state_of(backend)->remarker = mem_new(sizeof *self);
    self->backend = backend;
    self->timer = event_new(backend->config.base, -1, EV_PERSIST, on_tick, self);
    if (!backend->config.is_worker)
        event_add(self->timer, &(struct timeval){.tv_usec = TICK_US});
}

void remarker_close(struct backend *backend)
{
    struct remarker *self = assignments_state_of(backend)->remarker;
    event_free(self->timer);
    host_forget(backend->config.host, self);
    hand_ins_fini(&self->batch);
    free(self);
}

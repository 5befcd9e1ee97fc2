/* Both sides of a worker's read of a document. The worker sends a sketch, which summarises the
 * records that it has. The full node sends each missing piece that the worker's projects need as a
 * DOC message, and ends with an empty piece. Workers get no replication, so they poll to learn that
 * an evaluation has ended. */
#include "node/mesh/excerpt.h"

#include "node/doc/doc_sketch.h"
#include "node/mesh/step.h"
#include "node/own/packed.h"
#include "proto/base/mem.h"

/* ---- a full node responds -------------------------------------------------------------------- */

struct response {
    struct mesh *mesh;
    uint64_t worker;
    const struct wire_read *read;
    bool *is_assigned; /* For each project, whether the worker has an attempt of it. */
    size_t project_count;
    uint32_t seq;
};

static void send_piece(struct response *self, const struct delta *piece, bool is_last)
{
    owned_buf bytes = BUF_INIT;
    if (piece)
        packed_encode(piece, &bytes);
    if (bytes.len > WIRE_DELTA_MAX)
        return;
    struct wire_msg msg = {.kind = WIRE_DOC,
                           .doc = {.rid = self->read->rid,
                                   .eid = self->read->eid,
                                   .seq = self->seq++,
                                   .more = !is_last,
                                   .delta = {(const uint8_t *)bytes.data, bytes.len}}};
    step_send(self->mesh, self->worker, &msg);
}

static bool is_assigned(const struct response *self, uint32_t p)
{
    return p < self->project_count && self->is_assigned[p];
}

static void send_if_needed(void *arg, const struct delta *piece)
{
    struct response *self = arg;
    if (piece->req || piece->fence || piece->sets.count > 0 ||
        (piece->source_count == 1 && is_assigned(self, piece->sources[0].p)) ||
        (piece->plan_count == 1 && is_assigned(self, piece->plans[0].p)))
        send_piece(self, piece, false);
}

static void find_assigned(struct response *self)
{
    const struct queue *queue = self->mesh->queue;
    size_t count = queue_attempts(queue, self->read->eid, NULL, 0);
    owned_mem struct queue_attempt *attempts = mem_new_array(count + 1, sizeof *attempts);
    queue_attempts(queue, self->read->eid, attempts, count);
    for (size_t i = 0; i < count; i++)
        if (attempts[i].peer == self->worker && attempts[i].work.p < self->project_count)
            self->is_assigned[attempts[i].work.p] = true;
}

void excerpt_send(struct mesh *self, uint64_t worker, const struct wire_read *read)
{
    struct response response = {.mesh = self, .worker = worker, .read = read};
    struct delta last = {.id = read->eid};
    struct docs_info info;
    bool is_known = self->config.docs->info(self->config.docs->arg, read->eid, &info);
    const struct doc *doc = is_known && !info.is_final ? mesh_doc(self, read->eid) : NULL;
    if ((is_known && info.is_final) || (doc && doc->cancel)) {
        doc_purge(read->eid, &last);
        send_piece(&response, &last, true);
        return;
    }
    if (!doc || !doc->req) {
        send_piece(&response, NULL, true);
        return;
    }
    owned_mem bool *assigned = mem_new_array(doc->req->project_count + 1, sizeof *assigned);
    response.is_assigned = assigned;
    response.project_count = doc->req->project_count;
    find_assigned(&response);
    doc_sketch_split(doc, read->sketch.data, read->sketch.len, send_if_needed, &response);
    send_piece(&response, &last, true);
}

/* ---- a worker asks --------------------------------------------------------------------------- */

/* Picks a pseudo-random full node, or 0. Every full node learns when an evaluation ends, so workers
 * spread their polls over all of them. */
static uint64_t choose_full_node(const struct mesh *self)
{
    size_t count;
    const uint64_t *alive = swim_alive(self->swim, &count);
    uint64_t draw = self->self ^ self->now_ms;
    uint64_t best = 0;
    for (size_t i = 0; i < count; i++)
        if (mesh_is_full_node(self, alive[i]) &&
            (!best || hash_weight(draw, alive[i]) > hash_weight(draw, best)))
            best = alive[i];
    return best;
}

static void poll_document(void *arg, const struct doc *doc)
{
    struct mesh *self = arg;
    step_own(self, (struct own_event){.kind = OWN_ASK,
                                      .id = doc->id,
                                      .peer = choose_full_node(self),
                                      .token = MESH_OWN_TOKEN | ++self->last_token});
}

uint64_t excerpt_deadline(const struct mesh *self)
{
    if (!wire_member_is_worker(&self->config.self))
        return UINT64_MAX;
    return self->polled_ms + (self->is_poll_wanted ? EXCERPT_SOON_MS : EXCERPT_POLL_MS);
}

void excerpt_tick(struct mesh *self)
{
    if (self->now_ms < excerpt_deadline(self))
        return;
    self->polled_ms = self->now_ms;
    self->is_poll_wanted = false;
    self->config.docs->each_open(self->config.docs->arg, poll_document, self);
}

void excerpt_poll_soon(struct mesh *self) { self->is_poll_wanted = true; }

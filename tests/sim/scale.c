/* mesh-scale: the cost of a large mesh of workers, with the real machines and no faults.
 *
 * Three full nodes run no tests. Each worker has one slot and, on average, five modules of 20 s
 * whose durations are known. A message takes 1 ms, a preparation 1 s, and the disk no time. Nodes
 * have unlimited CPU time; the time that their steps take here is reported. Blobs are not
 * transferred. */
#include "node/doc/doc_copy.h"
#include "node/mesh/mesh.h"
#include "proto/base/array.h"
#include "proto/base/opt.h"
#include "proto/base/u64.h"
#include "proto/wire/squeeze.h"
#include "tests/unit/own_core/fake_docs.h"

#include <assert.h>
#include <stdio.h>
#include <time.h>

#define FULL_NODES     3
#define MODULES        5
#define MODULE_MS      20000
#define PREPARE_MS     1000
#define SETTLE_MS      20000 /* from the start to the submission */
#define EVAL           1
#define DATAGRAM_BYTES 40 /* The overhead of encryption for a datagram and for a frame. */
#define FRAME_BYTES    22
#define SQUEEZE_FROM   4096

struct node {
    uint64_t id;
    struct wire_member member;
    struct fake_docs docs;
    struct mesh *mesh;
    uint64_t slot_free_ms;
    uint64_t cpu_ns, sent_bytes;
};

/* An event for a node. The events of one millisecond are delivered in the order of their
 * creation. */
struct delivery {
    struct node *to;
    struct mesh_event event; /* owns `bytes` */
    struct delta delta;      /* owned; the change that a MESH_APPENDED applies */
    uint64_t at_ms;
};

struct deliveries {
    struct delivery *list;
    size_t count, capacity;
};

struct world {
    struct node *nodes;
    /* The deadline of each node. It is a separate array because it is scanned every millisecond. */
    uint64_t *due_ms;
    size_t count;
    size_t project_count;
    uint64_t now_ms;
    struct deliveries next; /* due in 1 ms */
    struct deliveries work; /* future events of the runners */
    uint64_t work_ms;       /* no event in `work` is due before this time */
    struct mesh_out out;
    uint64_t gossip_bytes, document_bytes, work_bytes;
};

static void add_delivery(struct deliveries *self, struct delivery delivery)
{
    array_append(self->list, self->count, self->capacity, delivery);
}

static uint64_t read_cpu_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

/* ---- effects --------------------------------------------------------------------------------- */

static void count_bytes(struct world *self, struct node *from, const struct mesh_effect *effect)
{
    owned_buf small = BUF_INIT;
    enum wire_kind kind =
        effect->kind == MESH_SEND_FRAME ? wire_peek(effect->bytes, effect->len) : WIRE_PING;
    bool is_squeezed = effect->len > SQUEEZE_FROM && squeeze(effect->bytes, effect->len, &small);
    size_t len = (is_squeezed ? small.len : effect->len) +
                 (kind == WIRE_PING ? DATAGRAM_BYTES : FRAME_BYTES);
    from->sent_bytes += len;
    if (kind < WIRE_OFFER)
        self->gossip_bytes += len;
    else if (kind < WIRE_READ)
        self->work_bytes += len;
    else
        self->document_bytes += len;
}

static void send_message(struct world *self, struct node *from, const struct mesh_effect *effect)
{
    count_bytes(self, from, effect);
    add_delivery(&self->next,
                 (struct delivery){
                     .to = &self->nodes[effect->addr.port - 1],
                     .event = {.kind = effect->kind == MESH_SEND_FRAME ? MESH_FRAME : MESH_DATAGRAM,
                               .addr = from->member.addr,
                               .peer = from->id,
                               .boot = from->id,
                               .bytes = mem_dup(effect->bytes, effect->len),
                               .len = effect->len}});
}

/* The modules of a session run one after the other. */
static void start_work(struct world *self, struct node *node, const struct mesh_effect *effect)
{
    struct delivery end = {
        .to = node,
        .event = {.kind = MESH_ENDED,
                  .ending = {.work = effect->work, .end = WORK_DONE, .took_ms = PREPARE_MS}},
        .at_ms = self->now_ms + PREPARE_MS};
    if (effect->kind == MESH_START) {
        uint64_t start_ms = u64_max(node->slot_free_ms, self->now_ms);
        end.at_ms = node->slot_free_ms = start_ms + MODULE_MS;
        end.event.ending.took_ms = MODULE_MS;
        add_delivery(&self->work,
                     (struct delivery){.to = node,
                                       .event = {.kind = MESH_BEGUN, .work = effect->work},
                                       .at_ms = start_ms + 1});
    }
    add_delivery(&self->work, end);
    self->work_ms = 0;
}

/* Only modules that wait in a session are ever stopped here, and the last ones first. */
static void stop_work(struct world *self, struct node *node, const struct work *work)
{
    for (size_t i = 0; i < self->work.count; i++) {
        struct delivery *delivery = &self->work.list[i];
        if (delivery->to != node)
            continue;
        if (delivery->event.kind == MESH_BEGUN && work_is_same(&delivery->event.work, work)) {
            delivery->event.kind = MESH_TICK;
        } else if (work_is_same(&delivery->event.ending.work, work)) {
            delivery->event.ending.end = WORK_CANCELLED;
            delivery->at_ms = self->work_ms = self->now_ms + 1;
            node->slot_free_ms -= work->m == WORK_CHORE ? 0 : MODULE_MS;
        }
    }
}

static void step_node(struct world *self, struct node *node, struct mesh_event event)
{
    bool is_timed = node < &self->nodes[FULL_NODES];
    uint64_t began_ns = is_timed ? read_cpu_ns() : 0;
    event.now_ms = event.wall_ms = self->now_ms;
    mesh_step(node->mesh, &event, &self->out);
    self->due_ms[node - self->nodes] = mesh_deadline(node->mesh);
    node->cpu_ns += is_timed ? read_cpu_ns() - began_ns : 0;
    for (size_t i = 0; i < self->out.count; i++) {
        const struct mesh_effect *effect = &self->out.effects[i];
        if (effect->kind == MESH_SEND_DATAGRAM || effect->kind == MESH_SEND_FRAME) {
            send_message(self, node, effect);
        } else if (effect->kind == MESH_PREPARE || effect->kind == MESH_START) {
            start_work(self, node, effect);
        } else if (effect->kind == MESH_STOP) {
            stop_work(self, node, &effect->work);
        } else if (effect->kind == MESH_APPEND) {
            struct delivery done = {.to = node,
                                    .event = {.kind = MESH_APPENDED, .token = effect->token}};
            delta_copy(effect->delta, &done.delta);
            add_delivery(&self->next, done);
        }
    }
}

/* ---- events ---------------------------------------------------------------------------------- */

#define NAME_BYTES 40

static void end_preparation(struct world *self, struct node *node, struct mesh_event event)
{
    const struct work *work = &event.ending.work;
    const struct doc_plan *known = doc_plan(fake_find(&node->docs, EVAL), work->p);
    size_t count = known ? 0 : (self->count - FULL_NODES) * MODULES / self->project_count;
    owned_mem struct doc_module *modules = mem_new_array(count + 1, sizeof *modules);
    owned_mem char *names = mem_new_array(count + 1, NAME_BYTES);
    for (size_t m = 0; m < count; m++) {
        snprintf(names + m * NAME_BYTES, NAME_BYTES, "tests/test_%zu.py", m);
        modules[m] = (struct doc_module){.path = names + m * NAME_BYTES, .bytes = 100};
    }
    struct doc_plan plan = {.p = work->p,
                            .ballot = work->ballot,
                            .is_divided = true,
                            .modules = modules,
                            .module_count = count};
    struct delta delta = {.id = EVAL, .plans = &plan, .plan_count = 1};
    event.delta = known ? NULL : &delta;
    step_node(self, node, event);
}

static void end_module(struct world *self, struct node *node, struct mesh_event event)
{
    const struct work *work = &event.ending.work;
    struct doc_rec rec = {.p = work->p,
                          .plan = doc_plan(fake_find(&node->docs, EVAL), work->p)->hash,
                          .m = work->m,
                          .ballot = work->ballot,
                          .n = work->n,
                          .node = node->id,
                          .addr = node->member.address,
                          .real = true,
                          .outcome = OUTCOME_PASSED,
                          .start_ms = self->now_ms - MODULE_MS,
                          .ms = MODULE_MS,
                          .tally = {.passed = 1},
                          .cases = hash_of(work, sizeof *work)};
    event.delta = &(struct delta){.id = EVAL, .res = &rec, .res_count = 1};
    step_node(self, node, event);
}

static void deliver_event(struct world *self, struct delivery *delivery)
{
    struct mesh_event event = delivery->event;
    if (event.kind == MESH_APPENDED)
        event.is_ok = fake_apply(&delivery->to->docs, &delivery->delta, &event.changed) == ERR_NONE;
    if (event.kind != MESH_ENDED || event.ending.end != WORK_DONE)
        step_node(self, delivery->to, event);
    else if (event.ending.work.m == WORK_CHORE)
        end_preparation(self, delivery->to, event);
    else
        end_module(self, delivery->to, event);
    free((void *)(uintptr_t)event.bytes);
    delta_fini(&delivery->delta);
}

static void take_work(struct world *self, struct deliveries *due)
{
    size_t kept = 0;
    self->work_ms = UINT64_MAX;
    for (size_t i = 0; i < self->work.count; i++) {
        const struct delivery *delivery = &self->work.list[i];
        if (delivery->at_ms <= self->now_ms) {
            add_delivery(due, *delivery);
            continue;
        }
        self->work_ms = u64_min(delivery->at_ms, self->work_ms);
        if (kept++ != i)
            self->work.list[kept - 1] = *delivery;
    }
    self->work.count = kept;
}

static void simulate_one_ms(struct world *self)
{
    struct deliveries due = self->next;
    self->next = (struct deliveries){0};
    if (++self->now_ms >= self->work_ms)
        take_work(self, &due);
    for (size_t i = 0; i < due.count; i++)
        deliver_event(self, &due.list[i]);
    free(due.list);
    for (size_t i = 0; i < self->count; i++)
        if (self->due_ms[i] <= self->now_ms)
            step_node(self, &self->nodes[i], (struct mesh_event){.kind = MESH_TICK});
}

static void simulate_period(struct world *self, unsigned ms)
{
    while (ms-- > 0)
        simulate_one_ms(self);
}

/* ---- the run --------------------------------------------------------------------------------- */

static uint32_t estimate(void *arg, const struct doc *doc, uint32_t p, uint32_t m,
                         bool *is_measured)
{
    (void)arg, (void)doc, (void)p, (void)m;
    *is_measured = true;
    return MODULE_MS;
}

static void start_node(struct world *self, size_t index)
{
    struct node *node = &self->nodes[index];
    bool is_worker = index >= FULL_NODES;
    struct hash id = hash_of(&index, sizeof index);
    node->member = (struct wire_member){
        .gen = 1,
        .addr = wire_addr_v4((const uint8_t[4]){10, 0, 0, 1}, (uint16_t)(index + 1)),
        .version = WIRE_VERSION,
        .flags = is_worker ? WIRE_FLAG_WORKER : 0,
        .caps = {.slots = is_worker},
        .name = "worker-0000",
        .address = "10.0.0.100:5001"};
    memcpy(node->member.node.bytes, id.bytes, sizeof node->member.node.bytes);
    node->id = id_node_short(&node->member.node);
    fake_docs_init(&node->docs);
    node->mesh = mesh_new(&(struct mesh_config){.self = node->member,
                                                .boot = node->id,
                                                .seed = node->id,
                                                .now_ms = self->now_ms,
                                                .timing = SWIM_TIMING,
                                                .docs = &node->docs.read,
                                                .estimate = estimate,
                                                .slots = is_worker,
                                                .chores = 8});
}

/* Gives each node the whole table at once: the rumors of N joins would cost N * N messages. */
static void introduce_members(struct world *self)
{
    owned_mem struct wire_member *members = mem_new_array(self->count, sizeof *members);
    owned_buf frame = BUF_INIT;
    for (size_t i = 0; i < self->count; i++)
        members[i] = self->nodes[i].member;
    wire_encode(&(struct wire_msg){.kind = WIRE_MFULL,
                                   .mfull = {.members = members, .member_count = self->count}},
                &frame);
    for (size_t i = 0; i < self->count; i++) {
        const struct node *from = &self->nodes[i == 0];
        struct mesh_event event = {.addr = from->member.addr, .peer = from->id, .boot = from->id};
        struct wire_packet packet;
        wire_packet_init(&packet, &(struct wire_packet_head){.gen = 1}, WIRE_PACKET_BODY);
        wire_packet_add(&packet, &(struct wire_msg){.kind = WIRE_ALIVE, .alive = from->member});
        event.kind = MESH_DATAGRAM;
        event.bytes = packet.body.data;
        event.len = packet.body.len;
        step_node(self, &self->nodes[i], event);
        event.kind = MESH_FRAME;
        event.bytes = frame.data;
        event.len = frame.len;
        step_node(self, &self->nodes[i], event);
        wire_packet_fini(&packet);
    }
}

static void submit_evaluation(struct world *self)
{
    owned_mem struct doc_project *projects = mem_new_array(self->project_count, sizeof *projects);
    owned_mem char *names = mem_new_array(self->project_count, NAME_BYTES);
    for (size_t p = 0; p < self->project_count; p++) {
        char *name = names + p * NAME_BYTES;
        snprintf(name, NAME_BYTES, "pupil-%zu", p);
        projects[p] = (struct doc_project){
            .name = name, .source = "class.zip", .bundle = hash_of(&p, sizeof p), .files = MODULES};
    }
    struct doc_req req = {.created_ms = self->now_ms,
                          .name = "class.zip",
                          .projects = projects,
                          .project_count = self->project_count};
    self->gossip_bytes = self->document_bytes = self->work_bytes = 0;
    self->nodes[0].cpu_ns = self->nodes[0].sent_bytes = 0;
    step_node(self, &self->nodes[0],
              (struct mesh_event){.kind = MESH_SUBMIT,
                                  .eval = EVAL,
                                  .delta = &(struct delta){.id = EVAL, .req = &req}});
}

static void print_report(const struct world *self, uint64_t took_ms)
{
    size_t workers = self->count - FULL_NODES;
    double per_module = 1e-3 / (double)(workers * MODULES);
    printf("workers %zu seconds %.1f linear %.0f%% KB/module %.1f (membership %.1f, work %.1f, "
           "documents %.1f) leader: KB/s %.0f CPU %.1f%%\n",
           workers, (double)took_ms / 1e3, 100.0 * MODULES * MODULE_MS / (double)took_ms,
           (double)(self->gossip_bytes + self->work_bytes + self->document_bytes) * per_module,
           (double)self->gossip_bytes * per_module, (double)self->work_bytes * per_module,
           (double)self->document_bytes * per_module,
           (double)self->nodes[0].sent_bytes / (double)took_ms,
           (double)self->nodes[0].cpu_ns / 1e4 / (double)took_ms);
}

struct options {
    int64_t workers;
    bool is_class;
};

static const struct opt_row rows[] = {
    {.flag = "workers",
     .type = OPT_INT,
     .min = 1,
     .max = SWIM_NODES_MAX - FULL_NODES,
     .fallback = "1000",
     .help = "how many",
     .offset = offsetof(struct options, workers)},
    {.flag = "class",
     .type = OPT_BOOL,
     .help = "one project for each worker, in place of one for all",
     .offset = offsetof(struct options, is_class)},
};

static const struct opt_table table = {
    .program = "mesh-scale", .usage = "[options]", .rows = rows, .row_count = countof(rows)};

int main(int argc, char **argv)
{
    static struct world world; /* its memory is left to the end of the process */
    struct options options = {0};
    struct opt_parsed parsed = {0};
    struct err err = ERR_INIT;
    if (opt_load(&table, argc - 1, argv + 1, &options, &parsed, &err) != 0 || parsed.help) {
        fprintf(stderr, "usage: mesh-scale [--workers N] [--class]\n%s\n", err.text);
        return 2;
    }
    opt_parsed_fini(&parsed);
    world.now_ms = 1000;
    world.count = FULL_NODES + (size_t)options.workers;
    world.project_count = options.is_class ? (size_t)options.workers : 1;
    world.nodes = mem_new_array(world.count, sizeof *world.nodes);
    world.due_ms = mem_new_array(world.count, sizeof *world.due_ms);
    for (size_t i = 0; i < world.count; i++)
        start_node(&world, i);
    introduce_members(&world);
    simulate_period(&world, SETTLE_MS);
    uint64_t began_ms = world.now_ms;
    submit_evaluation(&world);
    for (const struct doc *doc = NULL; !doc || !doc_is_final(doc); simulate_one_ms(&world)) {
        doc = fake_find(&world.nodes[0].docs, EVAL);
        assert(world.now_ms - began_ms < (uint64_t)10 * MODULES * MODULE_MS);
    }
    print_report(&world, world.now_ms - began_ms);
    return 0;
}

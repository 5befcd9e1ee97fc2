/* Some stores that are made equal, over a network that loses nothing, and sometimes something. */
#include "node/own/own.h"
#include "node/doc/doc_json.h"
#include "node/sync/sync.h"
#include "proto/base/rand.h"
#include "tests/unit/own_core/fake_docs.h"
#include "tests/unit/sync_core/messages.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#define NODES 32

struct post {
    unsigned from, to;
    struct wire_msg msg;
    void *bytes;
};

struct peer_node {
    struct fake_docs docs;
    struct sync *sync;
    struct sync_out out;
    struct own *reader; /* answers READ */
    struct own_out reader_out;
    size_t synced, whole, appends;
};

static struct peer_node nodes[NODES];
static unsigned node_count;
static struct post *posts;
static size_t post_first, post_count, post_room;
static uint64_t now;
static unsigned lose_every; /* 0: nothing */
static struct rand chance;
static size_t sent[80], sent_bytes;

static uint64_t id_of(unsigned n) { return (uint64_t)(n + 1) << 56; }
static unsigned index_of(uint64_t id) { return (unsigned)(id >> 56) - 1; }

static void post(unsigned from, uint64_t to, const struct wire_msg *msg)
{
    const struct wire_bytes *bytes = message_bytes((struct wire_msg *)(uintptr_t)msg);
    sent[msg->kind]++;
    sent_bytes += (bytes ? bytes->len : 0) +
                  (msg->kind == WIRE_DIFF ? msg->diff.have_count * sizeof *msg->diff.have : 0);
    assert_true(!bytes || bytes->len <= WIRE_DELTA_MAX);
    assert_true(msg->kind != WIRE_DIFF || msg->diff.have_count <= WIRE_DIGESTS_MAX);
    if (lose_every && rand_below(&chance, lose_every) == 0)
        return;
    posts = mem_grow(posts, &post_room, post_count + 1, sizeof *posts);
    struct post *it = &posts[post_count++];
    *it = (struct post){.from = from, .to = index_of(to), .msg = *msg};
    it->bytes = message_copy(&it->msg);
}

static void step(unsigned n, struct sync_event event);

static void append(unsigned n, uint64_t token, const struct delta *delta)
{
    unsigned changed = 0;
    enum err_code code = fake_apply(&nodes[n].docs, delta, &changed);
    nodes[n].appends++;
    step(n, (struct sync_event){.kind = SYNC_APPENDED,
                                .token = token,
                                .is_ok = code == ERR_NONE,
                                .changed = changed,
                                .delta = delta});
}

/* Effects are taken off before they are done: doing one may step again. */
static void step(unsigned n, struct sync_event event)
{
    struct peer_node *node = &nodes[n];
    event.now_ms = now;
    struct sync_out out = {0};
    sync_step(node->sync, &event, &out);
    assert_true(sync_stats(node->sync).waiting <= 4096);
    for (size_t i = 0; i < out.count; i++) {
        const struct sync_effect *effect = &out.effects[i];
        if (effect->kind == SYNC_SEND)
            post(n, effect->peer, &effect->msg);
        else if (effect->kind == SYNC_APPEND)
            append(n, effect->token, effect->delta);
        node->synced += effect->kind == SYNC_SYNCED;
        node->whole += effect->kind == SYNC_WHOLE;
    }
    sync_out_fini(&out);
}

static void read_for(unsigned n, const struct post *it)
{
    struct peer_node *node = &nodes[n];
    own_step(node->reader,
             &(struct own_event){
                 .kind = OWN_MESSAGE, .now_ms = now, .peer = id_of(it->from), .msg = &it->msg},
             &node->reader_out);
    for (size_t i = 0; i < node->reader_out.count; i++)
        post(n, node->reader_out.effects[i].peer, &node->reader_out.effects[i].msg);
}

static void deliver_all(void)
{
    while (post_first < post_count) {
        struct post it = posts[post_first++];
        if (it.msg.kind == WIRE_READ)
            read_for(it.to, &it);
        else
            step(it.to,
                 (struct sync_event){.kind = SYNC_MESSAGE, .peer = id_of(it.from), .msg = &it.msg});
        free(it.bytes);
    }
    post_first = post_count = 0;
}

static void start(unsigned n)
{
    struct id_node self = {.bytes = {(uint8_t)(n + 1)}};
    nodes[n].sync = sync_new(&(struct sync_config){
        .self = id_of(n), .docs = &nodes[n].docs.read, .seed = n, .now_ms = now});
    nodes[n].reader =
        own_new(&(struct own_config){.node = self, .docs = &nodes[n].docs.read, .now_ms = now});
}

static void open_nodes(unsigned count)
{
    now = 1000;
    lose_every = 0;
    node_count = count;
    memset(sent, 0, sizeof sent);
    sent_bytes = 0;
    for (unsigned n = 0; n < count; n++) {
        nodes[n] = (struct peer_node){0};
        fake_docs_init(&nodes[n].docs);
        start(n);
    }
}

static int close_nodes(void **unused)
{
    (void)unused;
    for (; post_first < post_count; post_first++)
        free(posts[post_first].bytes);
    mem_free_at(&posts);
    post_first = post_count = post_room = 0;
    for (unsigned n = 0; n < node_count; n++) {
        sync_free(nodes[n].sync);
        own_free(nodes[n].reader);
        own_out_fini(&nodes[n].reader_out);
        fake_docs_fini(&nodes[n].docs);
    }
    return 0;
}

static void meet(unsigned n, unsigned m)
{
    step(n, (struct sync_event){.kind = SYNC_MEMBER, .peer = id_of(m), .is_ok = true});
    step(m, (struct sync_event){.kind = SYNC_MEMBER, .peer = id_of(n), .is_ok = true});
}

static bool are_equal(void)
{
    for (unsigned n = 1; n < node_count; n++)
        if (docs_root(&nodes[n].docs.read) != docs_root(&nodes[0].docs.read))
            return false;
    return true;
}

/* Lets time pass until the stores are equal. Returns how much; fails after `most`. */
static uint64_t until_equal(uint64_t most)
{
    uint64_t begun = now;
    deliver_all();
    for (; !are_equal(); now += 100) {
        if (now - begun > most)
            fail_msg("not equal after %llu ms", (unsigned long long)most);
        for (unsigned n = 0; n < node_count; n++) {
            if (sync_deadline(nodes[n].sync) <= now)
                step(n, (struct sync_event){.kind = SYNC_TICK});
            for (unsigned m = 0; m < node_count; m++)
                if (m != n && now % 1000 == 0)
                    step(n, (struct sync_event){.kind = SYNC_DIFFERS, .peer = id_of(m)});
        }
        deliver_all();
    }
    return now - begun;
}

/* ---- documents ------------------------------------------------------------------------------- */

static void add(unsigned n, uint64_t id, const char *name)
{
    struct doc_req req = {.created_ms = id, .name = name};
    struct doc_seal seal = {.ballot = {1, id_of(0)}, .gen = 1, .at_ms = id};
    struct delta delta = {.id = id, .req = &req, .seal = &seal, .com = seal.ballot};
    unsigned changed;
    (void)!fake_apply(&nodes[n].docs, &delta, &changed);
}

static void ten_thousand_come_to_a_new_node(void **unused)
{
    (void)unused;
    open_nodes(2);
    for (uint64_t id = 1; id <= 10000; id++)
        add(0, id, "x");
    for (uint64_t id = 9500; id <= 10500; id++)
        add(1, id, "x"); /* a few are there, a few are nowhere else */
    meet(0, 1);
    uint64_t took = until_equal(20000);
    printf("%llu ms, %zu READ, %zu DIFF, %zu bytes\n", (unsigned long long)took, sent[WIRE_READ],
           sent[WIRE_DIFF], sent_bytes);
    assert_int_equal(nodes[1].docs.count, 10500);
    assert_true(sent[WIRE_READ] <= 9499 + 500 + 10); /* each is asked for once */
    assert_true(nodes[0].synced > 0 && nodes[1].synced > 0);
    assert_int_equal(nodes[1].whole, 1);
}

/* As large as what tests leave, and as little alike. */
static void add_large(unsigned n, uint64_t id, uint32_t modules)
{
    static const struct doc_project project = {.name = "large", .source = "large.zip", .bundle = {{1}}};
    struct doc_req req = {.created_ms = id, .name = "x", .projects = &project, .project_count = 1};
    owned_mem struct doc_module *list = mem_new_array(modules, sizeof *list);
    owned_mem char(*paths)[40] = mem_new_array(modules, sizeof *paths);
    owned_mem struct doc_rec *recs = mem_new_array(modules, sizeof *recs);
    for (uint32_t m = 0; m < modules; m++) {
        (void)snprintf(paths[m], sizeof paths[m], "tests/unit/test_module_%06u.py", m);
        list[m] = (struct doc_module){.path = paths[m], .bytes = 900 + m % 100};
    }
    struct doc_plan plan = {.ballot = {1, 1}, .modules = list, .module_count = modules};
    plan.hash = doc_plan_hash(&plan);
    for (uint32_t m = 0; m < modules; m++)
        recs[m] = (struct doc_rec){.plan = plan.hash,
                                   .m = m,
                                   .ballot = {1, 1},
                                   .n = 1,
                                   .node = id_of(m % 4),
                                   .addr = "192.168.1.20:5001",
                                   .real = true,
                                   .outcome = OUTCOME_PASSED,
                                   .start_ms = 1790000000000 + rand_below(&chance, 1000000),
                                   .ms = (uint32_t)rand_below(&chance, 30000),
                                   .tally = {.passed = m % 20},
                                   .tier = 'A',
                                   .cases = hash_of(&m, sizeof m),
                                   .out = hash_of(&m, 3)};
    unsigned changed;
    struct delta delta = {.id = id, .req = &req, .plans = &plan, .plan_count = 1, .res = recs,
                          .res_count = modules};
    (void)!fake_apply(&nodes[n].docs, &delta, &changed);
    owned_delta seal = {0};
    doc_make_seal(fake_find(&nodes[n].docs, id), (struct ballot){1, 1}, 1, id, &seal);
    seal.com = (struct ballot){1, 1};
    (void)!fake_apply(&nodes[n].docs, &seal, &changed);
}

static void a_result_of_many_modules_reaches_others(void **unused)
{
    (void)unused;
    open_nodes(2);
    rand_init(&chance, 3);
    add_large(0, 5, 40000);
    owned_buf text = BUF_INIT;
    delta_encode(&(struct delta){.id = 5, .seal = fake_find(&nodes[0].docs, 5)->seal}, &text);
    assert_true(text.len > WIRE_DELTA_MAX); /* it fits into no message as it is */
    meet(0, 1);
    until_equal(10000);
    const struct doc *doc = fake_find(&nodes[1].docs, 5);
    assert_true(doc_is_final(doc));
    assert_int_equal(doc->seal->vec_count, 40000);
    printf("%zu bytes, of which %zu were sent\n", text.len, sent_bytes);
}

static void equal_stores_cost_one_round(void **unused)
{
    (void)unused;
    open_nodes(2);
    for (uint64_t id = 1; id <= 500; id++) {
        add(0, id, "x");
        add(1, id, "x");
    }
    nodes[0].docs.read.each = nodes[1].docs.read.each = NULL; /* neither scans its store */
    meet(0, 1);
    deliver_all();
    assert_int_equal(sent[WIRE_SYNC], 2);
    assert_int_equal(sent[WIRE_READ], 0);
    assert_true(nodes[0].synced == 1 && nodes[1].synced == 1);
}

static void what_is_lost_on_the_way_is_asked_for_again(void **unused)
{
    (void)unused;
    open_nodes(3);
    rand_init(&chance, 7);
    for (uint64_t id = 1; id <= 200; id++)
        add((unsigned)(id % 3), id, "x");
    lose_every = 5;
    meet(0, 1);
    meet(1, 2);
    meet(0, 2);
    until_equal(120000);
    assert_int_equal(nodes[0].docs.count, 200);
}

/* While one document changes with every step, another one still gets through. */
static void a_busy_document_starves_nobody(void **unused)
{
    (void)unused;
    open_nodes(2);
    add(0, 1, "quiet");
    meet(0, 1);
    for (uint32_t i = 0; i < 20; i++) {
        struct doc_rec rec = {
            .plan = 5, .m = i, .ballot = {1, 1}, .n = 1, .outcome = OUTCOME_PASSED, .real = true};
        unsigned changed;
        (void)!fake_apply(&nodes[0].docs, &(struct delta){.id = 2, .res = &rec, .res_count = 1},
                          &changed);
        now += 100;
        step(1, (struct sync_event){.kind = SYNC_DIFFERS, .peer = id_of(0)});
        step(1, (struct sync_event){.kind = SYNC_TICK});
        deliver_all();
    }
    assert_non_null(fake_find(&nodes[1].docs, 1));
    assert_true(sent[WIRE_SYNC] <= 2 + 2 * 3); /* at most one a second each */
    until_equal(5000);
}

/* ---- news ------------------------------------------------------------------------------------ */

#define EVAL     9
#define REPLICAS 3 /* the first nodes; node 0 leads */
#define MODULES  1000
#define STEP_MS  20

static void learn(unsigned n, const struct delta *delta)
{
    unsigned changed;
    assert_int_equal(fake_apply(&nodes[n].docs, delta, &changed), 0);
    if (changed)
        step(n, (struct sync_event){.kind = SYNC_LEARNED, .delta = delta});
}

/* Each node hears the digest of one other node a second, as from a probe. */
static void pass_time(uint64_t ms)
{
    for (uint64_t end = now + ms; now < end;) {
        now += STEP_MS;
        for (unsigned n = 0; n < node_count; n++) {
            unsigned other = (n + 1 + (unsigned)(now / 1000) % (node_count - 1)) % node_count;
            if (sync_deadline(nodes[n].sync) <= now)
                step(n, (struct sync_event){.kind = SYNC_TICK});
            if (now % 1000 == 500 &&
                docs_root(&nodes[n].docs.read) != docs_root(&nodes[other].docs.read))
                step(n, (struct sync_event){.kind = SYNC_DIFFERS, .peer = id_of(other)});
        }
        deliver_all();
    }
}

static void open_mesh(unsigned count)
{
    open_nodes(count);
    for (unsigned n = 0; n < count; n++)
        for (unsigned m = 0; m < n; m++)
            meet(n, m);
    deliver_all();
    memset(sent, 0, sizeof sent);
}

static void begin_evaluation(void)
{
    static const struct id_node reps[REPLICAS] = {{{1}}, {{2}}, {{3}}};
    static const struct doc_project project = {.name = "p", .source = "p.zip", .bundle = {{1}}};
    static struct doc_module modules[MODULES];
    for (size_t m = 0; m < MODULES; m++)
        modules[m].path = "test.py";
    struct doc_req req = {.created_ms = 1, .name = "x", .projects = &project, .project_count = 1};
    struct doc_fence fence = {.ballot = {1, id_of(0)}, .gen = 1, .reps = reps, .rep_count = REPLICAS};
    struct doc_plan plan = {.ballot = fence.ballot, .modules = modules, .module_count = MODULES};
    learn(0, &(struct delta){.id = EVAL, .req = &req, .fence = &fence});
    learn(0, &(struct delta){.id = EVAL, .plans = &plan, .plan_count = 1});
    pass_time(100);
}

static void store_result(unsigned n, uint32_t m)
{
    struct doc_rec rec = {.plan = doc_plan(fake_find(&nodes[0].docs, EVAL), 0)->hash,
                          .m = m,
                          .ballot = {1, id_of(0)},
                          .n = 1,
                          .real = true,
                          .outcome = OUTCOME_PASSED};
    learn(n, &(struct delta){.id = EVAL, .res = &rec, .res_count = 1});
}

static bool has_result(unsigned n, uint32_t m)
{
    return doc_result(fake_find(&nodes[n].docs, EVAL), 0, m) != NULL;
}

/* The leader stores one result in each step, and so does the node that ran the module. */
static void run_modules(uint32_t from, uint32_t to)
{
    for (uint32_t m = from; m < to; m++) {
        store_result(0, m);
        store_result(m % node_count, m);
        pass_time(STEP_MS);
    }
}

static void seal_evaluation(enum doc_seal_state state)
{
    owned_delta proposal = {0};
    doc_make_seal(fake_find(&nodes[0].docs, EVAL), (struct ballot){1, id_of(0)}, 1, 1, &proposal);
    struct doc_seal seal = *proposal.seal;
    seal.state = state;
    learn(0, &(struct delta){.id = EVAL, .seal = &seal});
    deliver_all();
}

/* /stats is derived from the stored results. Of its two seconds, one is left for links and disks. */
static void every_node_stores_every_result_within_a_second(void **unused)
{
    (void)unused;
    const uint32_t seconds = 5, count = seconds * 1000 / STEP_MS;
    open_mesh(NODES);
    begin_evaluation();
    for (uint32_t m = 0; m < count; m++) {
        run_modules(m, m + 1);
        for (unsigned n = 0; n < NODES; n++) {
            uint32_t lag = (n < REPLICAS ? 100u : 1000u) / STEP_MS;
            assert_true(m < lag || has_result(n, m - lag));
        }
    }
    pass_time(1000);
    assert_true(are_equal());
    assert_int_equal(sent[WIRE_SYNC], 0);
    assert_int_equal(sent[WIRE_DELTA], sync_stats(nodes[0].sync).pushed);
    for (unsigned n = REPLICAS; n < NODES; n++) /* the request, the plan and the batches */
        assert_int_equal(nodes[n].appends, 2 + seconds + 1);
}

static void a_large_final_result_reaches_all_at_once(void **unused)
{
    (void)unused;
    open_mesh(6);
    begin_evaluation();
    for (uint32_t m = 0; m < MODULES; m++)
        store_result(0, m);
    seal_evaluation(DOC_PROPOSED);
    assert_null(fake_find(&nodes[5].docs, EVAL)->seal);
    seal_evaluation(DOC_COMMITTED);
    assert_true(doc_is_final(fake_find(&nodes[5].docs, EVAL)));
    assert_true(are_equal());
    assert_int_equal(sent[WIRE_READ], 0);
}

static void a_final_result_without_its_request_is_read_at_once(void **unused)
{
    (void)unused;
    open_mesh(4);
    lose_every = 1;
    begin_evaluation();
    lose_every = 0;
    seal_evaluation(DOC_COMMITTED);
    assert_true(are_equal());
}

/* Returns how long node 3 lacks a result whose batch was lost, while further results arrive. */
static uint64_t time_repair(const struct sync_event *sign)
{
    open_mesh(4);
    begin_evaluation();
    run_modules(0, 40);
    lose_every = 1;
    pass_time(100);
    lose_every = 0;
    step(3, *sign);
    uint64_t lost_ms = now;
    for (uint32_t m = 40; m < MODULES && !has_result(3, 0); m++)
        run_modules(m, m + 1);
    close_nodes(NULL);
    return now - lost_ms;
}

static void lost_news_is_repaired_while_results_arrive(void **unused)
{
    (void)unused;
    const struct sync_event broken_link = {.kind = SYNC_DOUBT, .peer = id_of(0)};
    const struct sync_event death = {.kind = SYNC_MEMBER, .peer = id_of(1)};
    assert_in_range(time_repair(&broken_link), 1, 1000);
    assert_in_range(time_repair(&death), 1, 1000);
    assert_in_range(time_repair(&(struct sync_event){.kind = SYNC_TICK}), 5000, 10000);
}

static void news_cancels_the_rounds_that_wait(void **unused)
{
    (void)unused;
    open_mesh(6);
    for (unsigned n = 0; n < 5; n++)
        step(5, (struct sync_event){.kind = SYNC_DIFFERS, .peer = id_of(n)});
    begin_evaluation();
    run_modules(0, 100);
    assert_int_equal(sent[WIRE_SYNC], 0);
}

static void the_leader_passes_on_a_result_that_it_has_copied(void **unused)
{
    (void)unused;
    open_mesh(5);
    begin_evaluation();
    store_result(3, 0);
    step(0, (struct sync_event){.kind = SYNC_HURRY, .peer = id_of(3)});
    pass_time(1000);
    assert_true(are_equal());
}

static void any_node_announces_a_cancellation(void **unused)
{
    (void)unused;
    open_mesh(6);
    begin_evaluation();
    learn(4, &(struct delta){.id = EVAL, .cancel = true});
    pass_time(100);
    assert_true(are_equal());
}

static void com_is_no_news_without_its_seal(void **unused)
{
    (void)unused;
    open_nodes(2);
    meet(0, 1);
    deliver_all();
    add(0, 3, "x");
    const struct delta request = {.id = 3, .req = fake_find(&nodes[0].docs, 3)->req};
    unsigned changed;
    assert_int_equal(fake_apply(&nodes[1].docs, &request, &changed), 0);
    step(0, (struct sync_event){.kind = SYNC_LEARNED,
                                .delta = &(struct delta){.id = 3, .com = {1, id_of(0)}}});
    now += 200;
    step(0, (struct sync_event){.kind = SYNC_TICK});
    deliver_all();
    assert_int_equal(sent[WIRE_DELTA], 1);
    assert_non_null(fake_find(&nodes[1].docs, 3)->seal);
}

static void two_requests_under_one_id_stay_apart(void **unused)
{
    (void)unused;
    open_nodes(2);
    add(0, 1, "one");
    add(1, 1, "other");
    add(0, 2, "x");
    uint64_t sealed = fake_find(&nodes[1].docs, 1)->seal->dig;
    meet(0, 1);
    for (int i = 0; i < 100; i++) {
        now += 100;
        step(0, (struct sync_event){.kind = SYNC_DIFFERS, .peer = id_of(1)});
        step(1, (struct sync_event){.kind = SYNC_DIFFERS, .peer = id_of(0)});
        deliver_all();
    }
    const struct doc_seal result = {.state = DOC_COMMITTED, .ballot = {1, id_of(0)}};
    step(0, (struct sync_event){.kind = SYNC_LEARNED,
                                .delta = &(struct delta){.id = 1, .seal = &result}});
    now += 200;
    step(0, (struct sync_event){.kind = SYNC_TICK});
    deliver_all();
    assert_int_equal(sent[WIRE_DELTA], 1);
    assert_true(fake_find(&nodes[1].docs, 1)->seal->dig == sealed);
    for (unsigned n = 0; n < 2; n++) {
        assert_string_equal(fake_find(&nodes[n].docs, 1)->req->name, n ? "other" : "one");
        assert_int_equal(fake_find(&nodes[n].docs, 1)->conflicts, DOC_TWO_REQUESTS);
    }
    assert_non_null(fake_find(&nodes[1].docs, 2));
    assert_true(sent[WIRE_READ] <= 6); /* once without the warning, and once with it */
    assert_true(sync_stats(nodes[0].sync).conflicts >= 1);
    assert_true(nodes[0].whole == 1 && nodes[1].whole == 1);
}

static void a_link_that_breaks_is_no_end(void **unused)
{
    (void)unused;
    open_nodes(2);
    for (uint64_t id = 1; id <= 100; id++)
        add(0, id, "x");
    meet(0, 1);
    for (size_t i = 0; i < post_count; i++) /* nothing of it arrives */
        free(posts[i].bytes);
    post_count = 0;
    for (unsigned n = 0; n < 2; n++)
        step(n, (struct sync_event){.kind = SYNC_LINK_DOWN, .peer = id_of(1 - n)});
    assert_int_equal(nodes[1].synced, 0);
    assert_true(until_equal(5000) <= 2000);
    assert_true(nodes[1].synced > 0);
}

static void a_round_ends_although_its_documents_are_being_read(void **unused)
{
    (void)unused;
    open_nodes(2);
    add(0, 1, "x");
    meet(0, 1);
    const struct wire_digest have = {.eid = 1, .dig = fake_find(&nodes[0].docs, 1)->digest};
    const struct wire_msg offer = {.kind = WIRE_DIFF, .diff = {.have = &have, .have_count = 1}};
    step(1, (struct sync_event){.kind = SYNC_MESSAGE, .peer = id_of(0), .msg = &offer});
    deliver_all();
    assert_int_equal(nodes[1].synced, 1);
    assert_int_equal(sync_stats(nodes[1].sync).rounds, 1);
    assert_int_equal(sent[WIRE_READ], 1);
}

static void a_stranger_is_answered_when_it_becomes_a_member(void **unused)
{
    (void)unused;
    open_nodes(2);
    step(1, (struct sync_event){.kind = SYNC_MEMBER, .peer = id_of(0), .is_ok = true});
    deliver_all();
    assert_int_equal(sent[WIRE_DIFF], 0);
    step(0, (struct sync_event){.kind = SYNC_MEMBER, .peer = id_of(1), .is_ok = true});
    deliver_all();
    assert_int_equal(nodes[1].synced, 1);
}

static void nonsense_is_counted(void **unused)
{
    (void)unused;
    open_nodes(1);
    struct wire_msg msg = {.kind = WIRE_SYNC}; /* without buckets */
    step(0, (struct sync_event){.kind = SYNC_MESSAGE, .peer = id_of(1), .msg = &msg});
    msg = (struct wire_msg){.kind = WIRE_DIFF}; /* an answer to nothing */
    msg.diff.rid = 77;
    step(0, (struct sync_event){.kind = SYNC_MESSAGE, .peer = id_of(1), .msg = &msg});
    msg = (struct wire_msg){.kind = WIRE_DELTA};
    msg.delta = (struct wire_delta){.eid = 1, .delta = {(const uint8_t *)"{}", 2}};
    step(0, (struct sync_event){.kind = SYNC_MESSAGE, .peer = id_of(1), .msg = &msg});
    assert_int_equal(sync_stats(nodes[0].sync).ignored, 3);
    assert_int_equal(nodes[0].docs.count, 0);
}

int main(void)
{
#define STORY(f) cmocka_unit_test_teardown(f, close_nodes)
    const struct CMUnitTest tests[] = {
        STORY(ten_thousand_come_to_a_new_node),
        STORY(a_result_of_many_modules_reaches_others),
        STORY(equal_stores_cost_one_round),
        STORY(what_is_lost_on_the_way_is_asked_for_again),
        STORY(a_busy_document_starves_nobody),
        STORY(every_node_stores_every_result_within_a_second),
        STORY(a_large_final_result_reaches_all_at_once),
        STORY(a_final_result_without_its_request_is_read_at_once),
        cmocka_unit_test(lost_news_is_repaired_while_results_arrive),
        STORY(news_cancels_the_rounds_that_wait),
        STORY(the_leader_passes_on_a_result_that_it_has_copied),
        STORY(any_node_announces_a_cancellation),
        STORY(com_is_no_news_without_its_seal),
        STORY(two_requests_under_one_id_stay_apart),
        STORY(a_link_that_breaks_is_no_end),
        STORY(a_round_ends_although_its_documents_are_being_read),
        STORY(a_stranger_is_answered_when_it_becomes_a_member),
        STORY(nonsense_is_counted),
    };
    return cmocka_run_group_tests_name("sync", tests, NULL, NULL);
}

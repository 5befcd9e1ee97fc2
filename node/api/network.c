/* network: the members of the mesh, and whether this node is well. /network has exactly the keys
 * that its users know. */
#include "node/api/handlers.h"
#include "node/api/node_list.h"
#include "node/api/setup.h"
#include "node/report/document.h"
#include "node/store/losses.h"
#include "node/submit/submitter.h"

#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "runner/languages/languages.h"
#include "runner/services/services.h"

#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#define LOSSES_LISTED 100
#define CONFLICTS_LISTED 100

extern const unsigned char openapi_json[]; /* docs/openapi.json */
extern const size_t openapi_json_len;

static void begin(struct json_out *out, struct buf *text)
{
    json_out_init(out, text);
    json_out_open_object(out);
}

static void answer(struct http_exchange *x, struct json_out *out)
{
    json_out_close_object(out);
    buf_putc(out->to, '\n');
    http_reply_json(x, 200, out->to);
}

/* ---- members --------------------------------------------------------------------------------- */

static void put_peers(struct json_out *out, const char *key, const struct node_list *live,
                      uint64_t node)
{
    json_out_key_array(out, key);
    for (size_t i = 0; i < live->count; i++)
        if (live->nodes[i].id != node)
            json_out_str(out, live->nodes[i].address);
    json_out_close_array(out);
}

void network_network(struct http_exchange *x, void *arg)
{
    owned_node_list live = node_list_of(arg, NODES_LIVE);
    owned_buf text = BUF_INIT;
    struct json_out out;
    begin(&out, &text);
    for (size_t i = 0; i < live.count; i++)
        put_peers(&out, live.nodes[i].address, &live, live.nodes[i].id);
    answer(x, &out);
}

void network_peers(struct http_exchange *x, void *arg)
{
    const struct backend *self = arg;
    owned_node_list live = node_list_of(self, NODES_LIVE);
    owned_buf text = BUF_INIT;
    struct json_out out;
    begin(&out, &text);
    put_peers(&out, "peers", &live, host_self(self->config.host));
    answer(x, &out);
}

static void put_load(struct json_out *out, const struct backend *self)
{
    struct mesh_load load = host_load(self->config.host);
    uint64_t unprepared = submitter_unprepared(self);
    uint64_t begun = unprepared < load.preparing ? unprepared : load.preparing;
    json_out_key_uint(out, "slots", load.slots);
    json_out_key_uint(out, "running", load.running);
    json_out_key_uint(out, "free", load.slots > load.running ? load.slots - load.running : 0);
    json_out_key_uint(out, "waiting", load.waiting + unprepared - begun);
    json_out_key_uint(out, "preparing", load.preparing > unprepared ? load.preparing : unprepared);
    json_out_key_real(out, "waiting_s", (double)load.waiting_ms / 1e3, 3);
    json_out_key_uint(out, "evaluations", load.owned);
}

void network_load(struct http_exchange *x, void *arg)
{
    owned_buf text = BUF_INIT;
    struct json_out out;
    begin(&out, &text);
    put_load(&out, arg);
    answer(x, &out);
}

struct counters {
    struct json_out *out;
    const char *part; /* static */
};

static void put_counter(void *arg, const char *part, const char *name, uint64_t value)
{
    struct counters *self = arg;
    if (!self->part || strcmp(self->part, part) != 0) {
        if (self->part)
            json_out_close_object(self->out);
        self->part = part;
        json_out_key(self->out, part);
        json_out_open_object(self->out);
    }
    json_out_key_uint(self->out, name, value);
}

/* For operators and `testmesh mesh`: {"net": {"datagrams_in": 7, …}, "swim": {…}, …}. */
static void put_counters(struct json_out *out, const struct backend *self)
{
    struct counters counters = {.out = out};
    json_out_key(out, "counters");
    json_out_open_object(out);
    host_each_counter(self->config.host, put_counter, &counters);
    json_out_close_object(out);
    json_out_close_object(out);
}

/* What only the node itself knows. */
static void put_conflicts(struct json_out *out, const struct store *store)
{
    uint64_t ids[CONFLICTS_LISTED];
    char text[ID_EVAL_TEXT];
    size_t count = store_list_conflicts(store, ids, CONFLICTS_LISTED);
    if (count == 0)
        return;
    json_out_key(out, "conflicts");
    json_out_open_array(out);
    for (size_t i = 0; i < count; i++)
        json_out_str(out, id_eval_format(ids[i], text));
    json_out_close_array(out);
}

static void put_advice(struct json_out *out, const struct host *host)
{
    owned_buf advice = BUF_INIT;
    host_advise(host, &advice);
    if (advice.len > 0)
        json_out_key_str(out, "advice", buf_str(&advice));
}

static void put_self(struct json_out *out, const struct backend *self)
{
    const struct backend_facts *facts = &self->config.facts;
    json_out_key_real(out, "uptime_s", (double)(clock_mono_ms() - self->started_ms) / 1e3, 3);
    json_out_key_str(out, "version", facts->version);
    json_out_key_str(out, "sandbox", facts->tier_text);
    json_out_key_str(out, "python", facts->python);
    json_out_key_str(out, "installer", facts->installer);
    json_out_key_bool(out, "has_key", host_has_key(self->config.host));
    json_out_key_bool(out, "one_copy", host_why_one_copy(self->config.host) != NULL);
    json_out_key_bool(out, "may_be_stale", host_may_be_stale(self->config.host));
    put_advice(out, self->config.host);
    setup_put_own(self, out);
    json_out_key(out, "load");
    json_out_open_object(out);
    put_load(out, self);
    json_out_close_object(out);
    json_out_key_uint(out, "documents", store_count(self->config.store));
    json_out_key_uint(out, "documents_max", DOCS_MAX);
    put_counters(out, self);
    put_conflicts(out, self->config.store);
}

static void put_ago(struct json_out *out, const char *key, uint64_t at_ms)
{
    uint64_t now_ms = clock_mono_ms();
    json_out_key_real(out, key, now_ms > at_ms ? (double)(now_ms - at_ms) / 1e3 : 0, 3);
}

static void put_peer(struct json_out *out, const struct backend *self, const struct swim_view *view)
{
    const struct wire_load *load =
        swim_load(host_members(self->config.host), id_node_short(&view->member.node));
    json_out_key_uint(out, "rtt_ms", view->rtt_ms);
    if (view->has_clock && view->member.st <= WIRE_STATE_SUSPECT)
        json_out_key_real(out, "clock_ahead_s", (double)view->clock_ahead_ms / 1e3, 3);
    if (view->heard_ms)
        put_ago(out, "heard_s", view->heard_ms);
    json_out_key_bool(out, "agrees", view->agrees);
    json_out_key_bool(out, "reachable",
                      view->member.st <= WIRE_STATE_SUSPECT &&
                          !host_is_cut(self->config.host, id_node_short(&view->member.node)));
    json_out_key_bool(out, "compatible", view->is_compatible);
    setup_put_differences(self, &view->member, out);
    json_out_key(out, "load");
    json_out_open_object(out);
    json_out_key_uint(out, "slots", view->member.caps.slots);
    if (load) {
        json_out_key_uint(out, "free", load->free_slots);
        json_out_key_uint(out, "waiting", load->queued);
        json_out_key_uint(out, "running", load->running);
    }
    json_out_close_object(out);
}

static void put_tools(struct json_out *out, const struct wire_caps *caps)
{
    const char tier[2] = {(char)(caps->tier & 0x7f), '\0'};
    size_t count;
    const struct language *languages = language_all(&count);
    if (caps->pythons == 0)
        return;
    json_out_key(out, "tools");
    json_out_open_object(out);
    json_out_key(out, "pythons");
    json_out_open_array(out);
    for (unsigned i = 0; i < DOC_PYTHON_MINORS; i++) { /* the default first */
        unsigned minor = i == 0 ? caps->python : i;
        owned_mem char *version = mem_printf("3.%u", minor);
        if (i == 0 || (i != caps->python && (caps->pythons >> i & 1)))
            json_out_str(out, version);
    }
    json_out_close_array(out);
    json_out_key_str(out, "architecture",
                     caps->architecture == WIRE_X86_64    ? "x86_64"
                     : caps->architecture == WIRE_AARCH64 ? "aarch64"
                                                          : "other");
    json_out_key(out, "compilers");
    json_out_open_array(out);
    for (size_t i = 0; i < count; i++)
        if (caps->compilers >> i & 1)
            json_out_str(out, languages[i].name);
    json_out_close_array(out);
    const struct service *services = service_all(&count);
    json_out_key(out, "services");
    json_out_open_array(out);
    for (size_t i = 0; i < count; i++)
        if (caps->services >> i & 1)
            json_out_str(out, services[i].name);
    json_out_close_array(out);
    json_out_key_str(out, "tier", tier[0] ? tier : NULL);
    json_out_close_object(out);
}

static void put_release_and_disk(struct json_out *out, const struct wire_caps *caps)
{
    owned_mem char *release = mem_printf("%u.%u.%u", caps->release / 1000000,
                                         caps->release / 1000 % 1000, caps->release % 1000);
    if (caps->release)
        json_out_key_str(out, "release", release);
    if (caps->free_mib)
        json_out_key_uint(out, "free_bytes", (uint64_t)caps->free_mib << 20);
}

static void put_underreplicated(struct json_out *out, const struct backend *self, uint64_t node)
{
    struct mesh_scarce scarce = host_scarce(self->config.host, node);
    if (scarce.count == 0)
        return;
    json_out_key(out, "underreplicated");
    json_out_open_object(out);
    json_out_key_uint(out, "count", scarce.count);
    json_out_key(out, "evaluations");
    json_out_open_array(out);
    for (size_t i = 0; i < scarce.eval_count; i++) {
        owned_mem char *id = mem_printf("%" PRIu64, scarce.evals[i]);
        json_out_str(out, id);
    }
    json_out_close_array(out);
    json_out_close_object(out);
}

static void put_loss(struct json_out *out, const struct store_loss *loss)
{
    char id[ID_EVAL_TEXT];
    json_out_open_object(out);
    json_out_key_str(out, "id", id_eval_format(loss->id, id));
    json_out_key_str(out, "kind", loss_kind_name(loss->kind));
    if (loss->eval)
        json_out_key_str(out, "evaluation", id_eval_format(loss->eval, id));
    if (loss->assignment && loss->assignment != LOSS_ANY_ASSIGNMENT)
        json_out_key_str(out, "assignment", id_eval_format(loss->assignment, id));
    json_out_key_str(out, "file", loss->file);
    document_put_time(out, "found_at", loss->found_ms);
    json_out_close_object(out);
}

/* A peer announces only the number of its losses. */
static void put_losses(struct json_out *out, const struct backend *self,
                       const struct swim_view *view)
{
    size_t count = view->member.caps.losses;
    const struct store_loss *own = view->is_self ? store_losses(self->config.store, &count) : NULL;
    if (count == 0 || view->member.st == WIRE_STATE_LEFT)
        return;
    json_out_key(out, "losses");
    json_out_open_object(out);
    json_out_key_uint(out, "count", count);
    json_out_key(out, "items");
    json_out_open_array(out);
    for (size_t i = 0; own && i < count && i < LOSSES_LISTED; i++)
        put_loss(out, &own[i]);
    json_out_close_array(out);
    json_out_close_object(out);
}

/* Those that are gone, too, for as long as they are remembered. */
static void put_node(struct json_out *out, const struct backend *self, const struct swim_view *view)
{
    char nid[ID_NODE_HEX];
    char mesh[WIRE_ADDR_TEXT];
    json_out_open_object(out);
    json_out_key_str(out, "address", view->member.address);
    json_out_key_str(out, "mesh", wire_addr_format(&view->member.addr, mesh));
    json_out_key_str(out, "name", view->member.name);
    json_out_key_str(out, "id", id_node_hex(&view->member.node, nid));
    json_out_key_uint(out, "generation", view->member.gen);
    json_out_key_uint(out, "protocol", view->member.version);
    json_out_key_str(out, "role", wire_member_is_worker(&view->member) ? "worker" : "full");
    json_out_key_str(out, "state", node_list_state(self, view));
    if (view->state_since_ms)
        put_ago(out, "since_s", view->state_since_ms);
    put_tools(out, &view->member.caps);
    put_release_and_disk(out, &view->member.caps);
    put_underreplicated(out, self, id_node_short(&view->member.node));
    put_losses(out, self, view);
    if (view->is_self)
        put_self(out, self);
    else
        put_peer(out, self, view);
    json_out_close_object(out);
}

void network_nodes(struct http_exchange *x, void *arg)
{
    const struct backend *self = arg;
    owned_node_list known = node_list_of(self, NODES_KNOWN);
    owned_buf text = BUF_INIT;
    struct json_out out;
    begin(&out, &text);
    json_out_key(&out, "nodes");
    json_out_open_array(&out);
    for (size_t i = 0; i < known.count; i++)
        put_node(&out, self, &known.nodes[i].view);
    json_out_close_array(&out);
    stats_put_load(&out, self);
    answer(x, &out);
}

void network_ping(struct http_exchange *x, void *arg)
{
    struct backend *self = arg;
    owned_buf text = BUF_INIT;
    struct json_out out;
    begin(&out, &text);
    json_out_key_str(&out, "status", "ok");
    json_out_key_str(&out, "address", self->config.address);
    json_out_key_str(&out, "version", self->config.facts.version);
    json_out_key_bool(&out, "safe_retries", true);
    stats_put_upgrade(&out, self);
    answer(x, &out);
}

void network_healthz(struct http_exchange *x, void *arg)
{
    const struct backend *self = arg;
    static const char ok[] = "ok\n";
    struct err err = ERR_INIT;
    if (store_writable(self->config.store, NULL)) {
        http_reply_static(x, 200, "text/plain; charset=utf-8", ok, sizeof ok - 1);
        return;
    }
    (void)err_refuse(&err, ERR_UNAVAILABLE, "store-not-writable", "a write to the disk has failed");
    http_reply_problem(x, &err);
}

void network_readyz(struct http_exchange *x, void *arg)
{
    struct backend *self = arg;
    struct err err = ERR_INIT;
    if (backend_check_all(self, &err))
        http_reply_problem(x, &err);
    else
        network_healthz(x, arg);
}

void network_openapi(struct http_exchange *x, void *arg)
{
    (void)arg;
    http_reply_static(x, 200, "application/json", openapi_json, openapi_json_len);
}

void network_problem(struct http_exchange *x, void *arg)
{
    (void)arg;
    struct err err = ERR_INIT;
    const struct problem *row = problem_find(http_param(x, "code"));
    if (!row) {
        err_set(&err, ERR_NOT_FOUND, "there is no problem of that name");
        http_reply_problem(x, &err);
        return;
    }
    owned_buf page = BUF_INIT;
    problem_page(&page, row);
    http_reply_take(x, 200, "text/html; charset=utf-8", &page);
}

void network_home(struct http_exchange *x, void *arg)
{
    struct backend *self = arg;
    owned_buf text = BUF_INIT;
    if (page_is_wanted(x)) {
        page_show(x, arg);
        return;
    }
    http_set_header(x, "Vary", "Accept");
    owned_mem char *url = http_base_url(x, self->config.address);
    buf_printf(&text,
               "testmesh %s at %s\n\n"
               "Grade a zip of Python projects:\n\n"
               "    curl -F file=@projects.zip %s/evaluation\n"
               "    curl '%s/evaluation/<id>?wait=60'\n\n"
               "See also /openapi.json, /evaluation, /stats, /network, /nodes, /load.\n",
               self->config.facts.version, url, url, url);
    http_reply_take(x, 200, "text/plain; charset=utf-8", &text);
}

/* stats: GET /stats. The totals come from the store, and the loads from gossip. */
#include "node/api/handlers.h"
#include "node/api/node_list.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

struct stats {
    const struct backend *backend;
    struct json_out out;
    bool has_ids;
};

/* Returns NULL if the node has not reported its load, or runs another release. */
static const struct wire_load *find_load(const struct backend *backend,
                                         const struct listed_node *node)
{
    return node->view.is_compatible ? swim_load(host_members(backend->config.host), node->id)
                                    : NULL;
}

static void put_if_known(struct json_out *out, const char *key, bool is_known, uint64_t value)
{
    json_out_key(out, key);
    if (is_known)
        json_out_uint(out, value);
    else
        json_out_null(out);
}

void stats_put_load(struct json_out *out, const struct backend *backend)
{
    owned_node_list live = node_list_of(backend, NODES_LIVE);
    uint64_t running = 0, waiting = 0, preparing = 0, slots = 0;
    size_t known = 0;
    for (size_t i = 0; i < live.count; i++) {
        const struct wire_load *load = find_load(backend, &live.nodes[i]);
        slots += live.nodes[i].view.member.caps.slots;
        if (!load)
            continue;
        known++;
        running += load->running;
        waiting += load->queued;
        preparing += load->preparing;
    }
    json_out_key_object(out, "load");
    put_if_known(out, "running", known == live.count, running);
    put_if_known(out, "waiting", known == live.count, waiting);
    put_if_known(out, "preparing", known == live.count, preparing);
    json_out_key_uint(out, "slots", slots);
    json_out_close_object(out);
}

void stats_put_upgrade(struct json_out *out, const struct backend *backend)
{
    const char *advice = host_upgrade_advice(backend->config.host);
    if (advice)
        json_out_key_str(out, "advice", advice);
}

static const struct totals_node *find_share(const struct totals *totals, uint64_t node)
{
    static const struct totals_node none;
    char name[TOTALS_NODE_NAME];
    (void)snprintf(name, sizeof name, "%016" PRIx64, node);
    for (size_t i = 0; i < totals->node_count; i++)
        if (strcmp(totals->nodes[i].name, name) == 0)
            return &totals->nodes[i];
    return &none;
}

static void put_node(struct stats *self, const struct listed_node *node,
                     const struct totals_node *share)
{
    struct json_out *out = &self->out;
    const struct wire_member *member = &node->view.member;
    const struct wire_load *load = find_load(self->backend, node);
    json_out_open_object(out);
    json_out_key_str(out, "address", node->address);
    json_out_key_str(out, "name", member->name && *member->name ? member->name : NULL);
    json_out_key_str(out, "state", node_list_state(self->backend, &node->view));
    put_if_known(out, "slots", member->st != WIRE_STATE_DEAD, member->caps.slots);
    put_if_known(out, "running", load != NULL, load ? load->running : 0);
    json_out_key_uint(out, "failed", share->failed);
    json_out_key_uint(out, "passed", share->passed);
    json_out_key_uint(out, "projects", share->projects.different);
    json_out_key_uint(out, "modules", share->modules);
    if (self->has_ids) {
        json_out_key_array(out, "evaluations");
        for (size_t i = 0; i < share->evaluation_count; i++)
            json_out_uint(out, share->evaluations[i]);
        json_out_close_array(out);
    }
    json_out_close_object(out);
}

static void put_nodes(struct stats *self, const char *key, const struct node_list *list,
                      const struct totals *totals)
{
    json_out_key_array(&self->out, key);
    for (size_t i = 0; i < list->count; i++)
        put_node(self, &list->nodes[i], find_share(totals, list->nodes[i].id));
    json_out_close_array(&self->out);
}

static void put_stats(void *arg, const struct totals *totals)
{
    struct stats *self = arg;
    struct json_out *out = &self->out;
    owned_node_list live = node_list_of(self->backend, NODES_LIVE);
    owned_node_list dead = node_list_of(self->backend, NODES_DEAD);
    json_out_open_object(out);
    json_out_key_object(out, "all");
    json_out_key_uint(out, "failed", totals->failed);
    json_out_key_uint(out, "passed", totals->passed);
    json_out_key_uint(out, "projects", totals->projects.different);
    json_out_key_uint(out, "evaluations", totals->evaluations);
    json_out_close_object(out);
    stats_put_load(out, self->backend);
    put_nodes(self, "nodes", &live, totals);
    put_nodes(self, "down", &dead, totals);
    stats_put_upgrade(out, self->backend);
    json_out_close_object(out);
}

void stats_show(struct http_exchange *x, void *arg)
{
    struct err err = ERR_INIT;
    int64_t has_ids;
    if (http_query_int(x, "ids", 1, 0, 1, &has_ids, &err)) {
        http_reply_problem(x, &err);
        return;
    }
    struct stats stats = {.backend = arg, .has_ids = has_ids};
    owned_buf text = BUF_INIT;
    json_out_init(&stats.out, &text);
    store_totals(stats.backend->config.store, put_stats, &stats);
    buf_putc(&text, '\n');
    http_reply_json(x, 200, &text);
}

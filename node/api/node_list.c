#include "node/api/node_list.h"

#include "proto/base/mem.h"

#include <stdio.h>
#include <string.h>

static void add_node(struct node_list *self, uint64_t id, const struct swim_view *view)
{
    struct listed_node *node = &self->nodes[self->count++];
    const char *address = view->member.address;
    char mesh[WIRE_ADDR_TEXT];
    node->id = id;
    node->view = *view;
    (void)snprintf(node->address, sizeof node->address, "%s",
                   address && *address ? address : wire_addr_format(&view->member.addr, mesh));
}

static void add_members(struct node_list *self, const struct backend *backend, bool only_live)
{
    const struct swim *swim = host_members(backend->config.host);
    self->nodes = mem_new_array(swim_count(swim), sizeof *self->nodes);
    for (size_t i = 0; i < swim_count(swim); i++) {
        struct swim_view view;
        swim_at(swim, i, &view);
        if (only_live && view.member.st > WIRE_STATE_SUSPECT)
            continue;
        uint64_t id = id_node_short(&view.member.node);
        const struct listed_member *listed =
            member_list_find(host_member_list(backend->config.host), id);
        if (listed && !listed->is_live && listed->status != WIRE_ACTIVE)
            view.member.st = WIRE_STATE_LEFT;
        if (view.is_self)
            view.member.address = backend->config.address;
        add_node(self, id, &view);
    }
}

static void add_dead(struct node_list *self, const struct member_list *list)
{
    self->nodes = mem_new_array(list->count + 1, sizeof *self->nodes);
    for (size_t i = 0; i < list->count; i++) {
        const struct listed_member *member = list->members[i];
        const struct swim_view view = {.member = {.st = WIRE_STATE_DEAD,
                                                  .name = member->name,
                                                  .addr = member->addr,
                                                  .address = member->address}};
        if (!member->is_live && member->status == WIRE_ACTIVE)
            add_node(self, member->id, &view);
    }
}

static const char *name_of(const struct listed_node *node)
{
    return node->view.member.name ? node->view.member.name : "";
}

static int by_name(const void *left, const void *right)
{
    const struct listed_node *a = left, *b = right;
    int order = strverscmp(name_of(a), name_of(b));
    return order != 0 ? order : strverscmp(a->address, b->address);
}

struct node_list node_list_of(const struct backend *backend, enum node_choice choice)
{
    struct node_list list = {0};
    if (choice == NODES_DEAD)
        add_dead(&list, host_member_list(backend->config.host));
    else
        add_members(&list, backend, choice == NODES_LIVE);
    qsort(list.nodes, list.count, sizeof *list.nodes, by_name);
    return list;
}

void node_list_fini(struct node_list *self) { free(self->nodes); }

const char *node_list_state(const struct backend *backend, const struct swim_view *view)
{
    bool is_full = view->is_self ? space_is_short(backend->config.space)
                                 : (view->member.flags & WIRE_FLAG_FULL) != 0;
    bool is_draining =
        view->is_self ? backend->is_draining : (view->member.flags & WIRE_FLAG_DRAINING) != 0;
    if (view->member.st == WIRE_STATE_ALIVE && is_full && !(view->is_self && is_draining))
        return "full";
    if (view->member.st == WIRE_STATE_ALIVE && is_draining)
        return "draining";
    if (view->is_self && store_repairing(backend->config.store))
        return "repairing";
    if (view->is_self && !host_has_caught_up(backend->config.host))
        return host_catch_up(backend->config.host) == CATCH_UP_STALE ? "stale" : "catching-up";
    if (view->member.st == WIRE_STATE_ALIVE && (view->member.flags & WIRE_FLAG_SICK))
        return "sick";
    if (view->member.st == WIRE_STATE_ALIVE && !view->is_compatible)
        return "incompatible";
    return wire_state_name(view->member.st);
}

#include "node/mesh/absent.h"

#include "node/mesh/copies.h"
#include "node/mesh/step.h"
#include "proto/base/mem.h"

/* The rest of SWIM's addresses is left for --join. */
#define CONTACTS_MAX (SWIM_ADDRESSES_MAX / 2)

/* Puts the members first that were live last. */
static int compare_recency(const void *a, const void *b)
{
    const struct listed_member *first = *(struct listed_member *const *)a;
    const struct listed_member *second = *(struct listed_member *const *)b;
    if (first->down_ms != second->down_ms)
        return first->down_ms > second->down_ms ? -1 : 1;
    return (first->id > second->id) - (first->id < second->id);
}

void absent_init(struct mesh *self)
{
    struct member_list *list = &self->members;
    if (self->config.member_list)
        member_list_read(list, self->config.member_list, self->now_ms, self->config.wall_ms);
    self->config.member_list = NULL;
    owned_mem struct listed_member **absent = mem_new_array(list->count + 1, sizeof(void *));
    size_t count = 0;
    for (size_t i = 0; i < list->count; i++)
        if (member_list_is_absent(list->members[i]))
            absent[count++] = list->members[i];
    qsort(absent, count, sizeof(void *), compare_recency);
    /* Backwards, because SWIM expects the last node that it was given for an address. */
    for (size_t i = count < CONTACTS_MAX ? count : CONTACTS_MAX; i-- > 0;)
        step_swim(self, (struct swim_event){.kind = SWIM_JOIN_ADDRESS,
                                            .addr = absent[i]->addr,
                                            .node = absent[i]->id});
}

/* ---- other lists ----------------------------------------------------------------------------- */

static void send_entries(struct mesh *self, uint64_t peer, struct wire_absent entries)
{
    if (entries.node_count > 0 && mesh_is_live(self, peer))
        step_send(self, peer, &(struct wire_msg){.kind = WIRE_ABSENT, .absent = entries});
}

void absent_send(struct mesh *self, uint64_t peer)
{
    const struct member_list *list = &self->members;
    owned_mem struct wire_absent_node *entries = mem_new_array(list->count + 1, sizeof *entries);
    size_t count = 0;
    for (size_t i = 0; i < list->count && count < WIRE_ABSENT_MAX; i++)
        if (!list->members[i]->is_live)
            entries[count++] = member_list_export(list->members[i], self->now_ms);
    send_entries(self, peer, (struct wire_absent){entries, count});
}

void absent_merge(struct mesh *self, const struct wire_absent *list)
{
    for (size_t i = 0; i < list->node_count; i++)
        if (list->nodes[i].node != self->self)
            member_list_merge(&self->members, &list->nodes[i], self->now_ms);
}

/* ---- changes --------------------------------------------------------------------------------- */

void absent_retire(struct mesh *self, uint64_t node)
{
    struct listed_member *member = member_list_find(&self->members, node);
    if (member && !member->is_live)
        member_list_raise(&self->members, member, WIRE_RETIRED);
}

void absent_leave(struct mesh *self)
{
    struct swim_view me;
    if (!self->must_verify || mesh_hand_over(self).stage != MESH_VERIFIED ||
        !swim_member(self->swim, self->self, &me))
        return;
    const struct wire_absent_node entry = {.node = self->self,
                                           .gen = me.member.gen,
                                           .returns = UINT32_MAX, /* this process cannot return */
                                           .status = WIRE_RETIRED,
                                           .addr = me.member.addr,
                                           .name = me.member.name,
                                           .address = me.member.address};
    for (size_t i = 0; i < self->members.count; i++)
        send_entries(self, self->members.members[i]->id, (struct wire_absent){&entry, 1});
}

void absent_left(struct mesh *self)
{
    for (size_t i = 0; i < self->members.count; i++) {
        struct listed_member *member = self->members.members[i];
        struct swim_view view;
        if (member->is_live && swim_member(self->swim, member->id, &view) &&
            (view.member.flags & (WIRE_FLAG_DRAINING | WIRE_FLAG_FULL)) == WIRE_FLAG_DRAINING)
            member_list_raise(&self->members, member, WIRE_STOPPED);
    }
}

static void retire_predecessors(struct mesh *self)
{
    for (size_t i = 0; i < self->members.count; i++) {
        const struct listed_member *member = self->members.members[i];
        if (member_list_is_absent(member) &&
            wire_addr_compare(&member->addr, &self->config.self.addr) == 0)
            absent_retire(self, member->id);
    }
}

/* Neither the documents nor the copies of a retired member are awaited. */
static void stop_missing(struct mesh *self, uint64_t node)
{
    struct swim_view view;
    (void)catch_up_step(
        self->catch_up,
        &(struct catch_up_event){.kind = CATCH_UP_RETIRED, .now_ms = self->now_ms, .peer = node});
    if (!swim_member(self->swim, node, &view))
        return;
    view.member.st = WIRE_STATE_LEFT;
    copies_member(self, &view);
}

void absent_tick(struct mesh *self)
{
    if (self->was_whole && catch_up_state(self->catch_up) == CATCH_UP_DONE)
        retire_predecessors(self);
    if (!self->members.has_changed)
        return;
    self->members.has_changed = false;
    step_effect(self, MESH_MEMBER_LIST);
    for (size_t i = 0; i < self->members.count; i++) {
        struct listed_member *member = self->members.members[i];
        if (member->is_live)
            absent_send(self, member->id);
        else if (member->status == WIRE_RETIRED)
            stop_missing(self, member->id);
    }
}

/* ---- conclusions ----------------------------------------------------------------------------- */

const struct member_list *mesh_member_list(const struct mesh *self) { return &self->members; }

bool absent_are_all_retired(const struct mesh *self)
{
    return self->members.count > 0 && member_list_lowest(&self->members) == WIRE_RETIRED;
}

bool mesh_expects_peer(const struct mesh *self)
{
    if (self->members.count == 0)
        return self->config.has_joins;
    return member_list_lowest(&self->members) == WIRE_ACTIVE;
}

bool mesh_needs_copy(const struct mesh *self)
{
    return !self->config.allow_single && mesh_expects_peer(self);
}

bool mesh_is_left_alone(const struct mesh *self)
{
    return member_list_lowest(&self->members) == WIRE_STOPPED;
}

bool mesh_may_be_stale(const struct mesh *self)
{
    if (catch_up_state(self->catch_up) != CATCH_UP_DONE)
        return catch_up_state(self->catch_up) == CATCH_UP_STALE;
    int64_t forgotten_ms = (int64_t)self->now_ms - (int64_t)self->config.timing.dead_keep_ms;
    size_t peers = 0, lost = 0;
    for (size_t i = 0; i < self->members.count; i++) {
        const struct listed_member *member = self->members.members[i];
        if (!member->is_live && (member->status != WIRE_ACTIVE || member->down_ms <= forgotten_ms))
            continue;
        peers++;
        lost += !member->is_live || sync_has_lost(self->sync, member->id, self->now_ms);
    }
    return lost >= (peers == 1 ? 1 : 2);
}

/* Feeds the catch-up machine, which decides when a starting node may serve clients. On each tick,
 * the addresses of --join are compared with the table of members and reduced to their worst status:
 * this node itself, a live member, or silent. */
#include "node/mesh/joining.h"

#include "node/mesh/absent.h"
#include "node/mesh/step.h"
#include "proto/base/mem.h"

#include <assert.h>

/* One value of --join, with the addresses to which it last resolved. */
struct join_name {
    struct wire_addr *addrs;
    size_t count;
};

void joining_init(struct mesh *self)
{
    self->catch_up = catch_up_new(&self->config.catch_up, self->now_ms);
    self->join_names = mem_new_array(self->config.join_count + 1, sizeof *self->join_names);
}

void joining_free(struct mesh *self)
{
    for (size_t i = 0; i < self->config.join_count; i++)
        free(self->join_names[i].addrs);
    free(self->join_names);
    catch_up_free(self->catch_up);
}

void joining_resolved(struct mesh *self, const struct mesh_event *event)
{
    assert(event->addr_count > 0);
    for (size_t i = 0; i < event->addr_count; i++)
        step_swim(self, (struct swim_event){.kind = SWIM_JOIN_ADDRESS, .addr = event->addrs[i]});
    if (event->token >= self->config.join_count)
        return;
    struct join_name *name = &self->join_names[event->token];
    free(name->addrs);
    name->addrs = mem_dup(event->addrs, event->addr_count * sizeof *event->addrs);
    name->count = event->addr_count;
}

/* ---- the status of the join addresses -------------------------------------------------------- */

static enum catch_up_joins pick_worse_status(enum catch_up_joins a, enum catch_up_joins b)
{
    return a > b ? a : b;
}

static enum catch_up_joins check_address(const struct mesh *self, const struct wire_addr *addr)
{
    uint64_t node = swim_node_at(self->swim, addr);
    if (node == self->self)
        return CATCH_UP_JOINS_SELF;
    return mesh_is_live(self, node) ? CATCH_UP_JOINS_ANSWERED : CATCH_UP_JOINS_SILENT;
}

static enum catch_up_joins check_family(const struct mesh *self, const struct join_name *name,
                                        uint8_t family)
{
    enum catch_up_joins status = CATCH_UP_JOINS_SELF;
    size_t count = 0;
    for (size_t i = 0; i < name->count; i++) {
        if (name->addrs[i].family != family)
            continue;
        status = pick_worse_status(status, check_address(self, &name->addrs[i]));
        count++;
    }
    return count > 0 ? status : CATCH_UP_JOINS_SILENT;
}

/* A name such as localhost has IPv4 and IPv6 addresses, and a node may listen on only one kind. */
static enum catch_up_joins check_name(const struct mesh *self, const struct join_name *name)
{
    enum catch_up_joins status = check_family(self, name, 4);
    return status == CATCH_UP_JOINS_SILENT ? check_family(self, name, 6) : status;
}

static enum catch_up_joins check_all_names(const struct mesh *self)
{
    enum catch_up_joins status = CATCH_UP_JOINS_SELF;
    for (size_t i = 0; i < self->config.join_count; i++)
        status = pick_worse_status(status, check_name(self, &self->join_names[i]));
    return status;
}

bool mesh_is_join_silent(const struct mesh *self, size_t index)
{
    assert(index < self->config.join_count);
    return check_name(self, &self->join_names[index]) == CATCH_UP_JOINS_SILENT;
}

bool joining_is_unused(const struct mesh *self)
{
    return swim_count(self->swim) == 1 && docs_root(self->config.docs) == 0 &&
           check_all_names(self) == CATCH_UP_JOINS_SELF;
}

/* ---- the catch-up machine -------------------------------------------------------------------- */

static void retry_peers(struct mesh *self)
{
    size_t count;
    const uint64_t *alive = swim_alive(self->swim, &count);
    step_swim(self, (struct swim_event){.kind = SWIM_CONTACT});
    for (size_t i = 0; i < count; i++)
        if (catch_up_needs(self->catch_up, alive[i]))
            step_sync(self, (struct sync_event){.kind = SYNC_HURRY, .peer = alive[i]});
}

void joining_step(struct mesh *self, struct catch_up_event event)
{
    event.now_ms = self->now_ms;
    switch (catch_up_step(self->catch_up, &event)) {
    case CATCH_UP_NOTHING:
        break;
    case CATCH_UP_RETRY:
        retry_peers(self);
        break;
    case CATCH_UP_CHANGED:
        step_effect(self, MESH_CATCH_UP);
        break;
    }
}

void joining_tick(struct mesh *self)
{
    if (catch_up_state(self->catch_up) == CATCH_UP_DONE)
        return;
    joining_step(self, (struct catch_up_event){.kind = CATCH_UP_TICK,
                                               .joins = check_all_names(self),
                                               .is_last = absent_are_all_retired(self)});
}

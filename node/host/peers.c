/* peers: where others may be: what the operator named, and who was there in an earlier life. */
#include "node/host/host_inner.h"

#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DEFAULT_PORT 5001
#define JOIN_WARN_S  10

/* The first releases stored only an address on each line, which accepts any node. */
void host_join_nameless_peers(struct host *self, const struct buf *peers)
{
    owned_mem char *text = mem_strdup(buf_str(peers));
    char *rest = NULL;
    for (char *line = strtok_r(text, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
        struct wire_addr addr;
        if (!strchr(line, ' ') && wire_addr_parse(line, &addr))
            host_feed(self, (struct mesh_event){.kind = MESH_JOIN, .addr = addr});
    }
}

void host_write_peers(struct host *self)
{
    owned_buf text = BUF_INIT;
    member_list_write(host_member_list(self), clock_mono_ms(), clock_wall_ms(), &text);
    store_save_peers(self->config.store, buf_str(&text));
}

const struct member_list *host_member_list(const struct host *self)
{
    return mesh_member_list(self->mesh);
}

bool host_needs_copy(const struct host *self) { return mesh_needs_copy(self->mesh); }

void host_retire(struct host *self, uint64_t node)
{
    log_info("member_retired", "node=%016" PRIx64, node);
    host_feed(self, (struct mesh_event){.kind = MESH_RETIRE, .peer = node});
}

static void advise_on_absent(const struct host *self, struct buf *out)
{
    const struct member_list *list = host_member_list(self);
    bool is_alone = host_count_full(self) <= 1;
    owned_buf names = BUF_INIT;
    owned_buf ids = BUF_INIT;
    for (size_t i = 0; i < list->count; i++) {
        const struct listed_member *member = list->members[i];
        if (!member_list_is_absent(member) || (member->status == WIRE_STOPPED && !is_alone))
            continue;
        buf_printf(&names, "%s%s%s%s (%s)", names.len ? ", " : "", member->name,
                   *member->name ? " at " : "", member->address,
                   member->status == WIRE_STOPPED ? "stopped" : "dead");
        buf_printf(&ids, " %016" PRIx64, member->id);
    }
    if (ids.len > 0)
        buf_printf(out, "%sMissing: %s. Start each node again, or if none will return, run "
                        "`testmesh retire%s`.",
                   out->len ? " " : "", buf_str(&names), buf_str(&ids));
}

static void advise_on_joins(const struct host *self, struct buf *out)
{
    owned_buf silent = BUF_INIT;
    for (size_t i = 0; i < self->config.join_count && !self->has_met_peer; i++)
        if (self->config.is_worker || mesh_is_join_silent(self->mesh, i))
            buf_printf(&silent, "%s%s", silent.len ? ", " : "", self->config.join[i]);
    if (silent.len > 0)
        buf_printf(out,
                   "%sNo node responds at --join %s. Check that a node listens there, not a reverse "
                   "proxy; that both have the same --key-file%s and --cluster; and that firewalls "
                   "let UDP and TCP through.",
                   out->len ? " " : "", buf_str(&silent),
                   host_has_key(self) ? "" : " (this one has none)");
}

void host_advise(const struct host *self, struct buf *out)
{
    const char *upgrade = host_upgrade_advice(self);
    if (upgrade)
        buf_printf(out, "%s%s", out->len ? " " : "", upgrade);
    if (host_member_list(self)->count > 0)
        advise_on_absent(self, out);
    else
        advise_on_joins(self, out);
}

void host_warn_of_joins(struct host *self)
{
    owned_buf advice = BUF_INIT;
    if (self->has_warned_of_joins || self->watched < JOIN_WARN_S)
        return;
    self->has_warned_of_joins = true;
    advise_on_joins(self, &advice);
    if (advice.len > 0)
        log_warn("join_failed", "%s", buf_str(&advice));
}

/* ---- names ----------------------------------------------------------------------------------- */

static void on_resolved(void *arg, const struct wire_addr *addrs, size_t count)
{
    struct join *join = arg;
    if (count == 0 && !join->is_unknown)
        log_warn("name_not_found", "name=%s", join->text);
    join->is_resolving = false;
    join->is_unknown = count == 0;
    if (count > 0)
        host_feed(join->host, (struct mesh_event){.kind = MESH_RESOLVED,
                                                  .token = join->number,
                                                  .addrs = addrs,
                                                  .addr_count = count});
}

static int resolve(struct join *join, struct err *err)
{
    if (join->is_resolving)
        return 0;
    int rc = net_resolve(join->host->net, join->text, DEFAULT_PORT, on_resolved, join, err);
    join->is_resolving = rc == 0;
    return rc;
}

void host_resolve_joins(struct host *self)
{
    struct err err = ERR_INIT;
    for (struct join *join = self->joins; join; join = join->next)
        if (resolve(join, &err))
            log_warn("name_not_found", "%s", err.text);
}

int host_join(struct host *self, const char *address, struct err *err)
{
    struct join *join = mem_new(sizeof *join);
    *join = (struct join){.host = self, .text = mem_strdup(address)};
    join->number = self->joins ? self->joins->number + 1 : 0;
    if (resolve(join, err)) {
        free(join->text);
        free(join);
        return err->code;
    }
    join->next = self->joins;
    self->joins = join;
    return 0;
}

void host_free_joins(struct host *self)
{
    while (self->joins) {
        struct join *next = self->joins->next;
        free(self->joins->text);
        free(self->joins);
        self->joins = next;
    }
}

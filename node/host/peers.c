/* peers: where others may be: what the operator named, and who was there in an earlier life. */
#include "node/host/host_inner.h"

#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PEERS_FILE_MAX 65536
#define DEFAULT_PORT   5001

void host_read_peers(const struct host *self, struct buf *out)
{
    struct err err = ERR_INIT;
    if (file_read(self->peers_path, PEERS_FILE_MAX, out, &err))
        buf_clear(out);
}

/* A line is "ADDRESS NODE". Earlier releases wrote only the address, which accepts any node. */
void host_join_peers(struct host *self, const struct buf *peers)
{
    owned_mem char *text = mem_strdup(buf_str(peers));
    char *rest = NULL;
    for (char *line = strtok_r(text, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
        struct wire_addr addr;
        const char *address = strsep(&line, " ");
        uint64_t node = line ? strtoull(line, NULL, 16) : 0;
        if (wire_addr_parse(address, &addr))
            host_feed(self, (struct mesh_event){.kind = MESH_JOIN, .addr = addr, .peer = node});
    }
}

void host_write_peers(struct host *self)
{
    const struct swim *swim = mesh_members(self->mesh);
    owned_buf text = BUF_INIT;
    struct err err = ERR_INIT;
    for (size_t i = 0; i < swim_count(swim); i++) {
        struct swim_view view;
        char addr[WIRE_ADDR_TEXT];
        swim_at(swim, i, &view);
        if (!view.is_self && view.member.st != WIRE_STATE_LEFT &&
            !wire_member_is_worker(&view.member))
            buf_printf(&text, "%s %016" PRIx64 "\n", wire_addr_format(&view.member.addr, addr),
                       id_node_short(&view.member.node));
    }
    if (self->peers && strcmp(self->peers, buf_str(&text)) == 0)
        return;
    free(self->peers);
    self->peers = mem_strdup(buf_str(&text));
    if (file_replace(self->peers_path, buf_str(&text), text.len, 0600, &err))
        log_warn("peers_not_written", "%s", err.text);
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

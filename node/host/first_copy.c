/* first_copy: the I/O for catching up (node/sync/catch_up.h), in which a starting node copies
 * documents from its peers before it serves requests. The marker file JOINING exists from the start
 * of an empty node until it serves, so that a restart does not mistake half a copy for complete
 * data. */
#include "node/host/host_inner.h"

#include "node/store/losses.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <unistd.h>

static char *make_marker_path(const struct host *self)
{
    return mem_printf("%s/JOINING", self->config.data);
}

int host_plan_catch_up(const struct host *self, bool remembers_peers, struct catch_up_config *out,
                       struct err *err)
{
    const struct host_config *config = &self->config;
    *out = (struct catch_up_config){.remembers_peers = remembers_peers && !config->is_worker,
                                    .allow_single = config->allow_single};
    if (!remembers_peers)
        store_had_no_peers(config->store);
    if (config->is_worker || config->allow_single)
        return 0;
    owned_mem char *path = make_marker_path(self);
    bool is_new = config->join_count > 0 && !remembers_peers && docs_root(&self->docs) == 0;
    out->is_empty = is_new || file_exists(path);
    return is_new ? file_replace(path, "", 0, 0600, err) : 0;
}

void host_note_catch_up(const struct host *self)
{
    owned_mem char *path = make_marker_path(self);
    (void)unlink(path); /* If the file stays, the next start only waits for a peer again. */
    if (host_has_caught_up(self) && host_count_full(self) > 1 && !self->config.is_worker)
        log_info("caught_up", "peers=%zu", host_count_full(self) - 1);
}

bool host_may_be_stale(const struct host *self)
{
    return self->mesh && mesh_may_be_stale(self->mesh);
}

void host_tell_staleness(struct host *self)
{
    bool was_stale = self->is_stale;
    self->is_stale = host_may_be_stale(self);
    if (!self->is_stale || was_stale)
        return;
    owned_buf text = BUF_INIT;
    buf_puts(&text, "this node serves although it could not compare its data with all other nodes: "
                    "results may be missing or out of date.");
    host_advise(self, &text);
    log_warn("may_be_stale", "%s", buf_str(&text));
}

enum catch_up_state host_catch_up(const struct host *self)
{
    return self->mesh ? mesh_catch_up(self->mesh) : CATCH_UP_WAITING;
}

bool host_has_caught_up(const struct host *self) { return host_catch_up(self) == CATCH_UP_DONE; }

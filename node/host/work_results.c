/* work_results: passes the end of a module or preparation from the executor to the mesh's state
 * machine. A result (`delta`) is reported only when its evidence, the blobs with its details and
 * output, is on the disk. That takes a moment, so the slot is reported as free at once. */
#include "node/host/host_inner.h"

#include "node/doc/doc_copy.h"
#include "node/mesh/evidence.h"
#include "proto/base/mem.h"

struct pending_result {
    struct host *host;
    struct delta delta; /* owned */
    struct mesh_event event;
};

static bool has_all_evidence(const struct store *store, const struct delta *delta)
{
    struct evidence evidence = evidence_list(delta);
    for (size_t i = 0; i < evidence.count; i++)
        if (!store_has_blob(store, &evidence.blobs[i], evidence.exts[i]))
            return false;
    return true;
}

/* Called when the store has finished the earlier writes. A result without its evidence counts as
 * lost. The store is then stopped, since a disk that cannot take blobs cannot take records
 * either. */
static void on_written(void *arg)
{
    struct pending_result *pending_result = arg;
    struct store *store = pending_result->host->config.store;
    if (!has_all_evidence(store, &pending_result->delta)) {
        store_give_up(store, "the results of tests could not be written");
        pending_result->event.ending.end = WORK_LOST;
        pending_result->event.ending.blame = BLAME_CLUSTER;
        pending_result->event.delta = NULL;
    }
    host_feed(pending_result->host, pending_result->event);
    delta_fini(&pending_result->delta);
    free(pending_result);
}

void host_ended(void *host, const struct work_ending *ending, const struct delta *delta)
{
    struct host *self = host;
    struct mesh_event event = {.kind = MESH_ENDED, .ending = *ending, .delta = delta};
    if (!delta || evidence_list(delta).count == 0) {
        host_feed(self, event);
        return;
    }
    struct pending_result *pending_result = mem_new(sizeof *pending_result);
    pending_result->host = self;
    delta_copy(delta, &pending_result->delta);
    event.delta = &pending_result->delta;
    pending_result->event = event;
    store_after(self->config.store, on_written, pending_result);
    host_feed(self, (struct mesh_event){.kind = MESH_FREED, .work = ending->work});
}

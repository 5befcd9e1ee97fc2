/* ended: a result is told when its evidence is on the disk, which takes a moment: the slot is free
 * at once. */
#include "node/host/host_inner.h"

#include "node/doc/doc_copy.h"
#include "node/mesh/evidence.h"
#include "proto/base/mem.h"

struct ended {
    struct host *host;
    struct delta delta; /* owned */
    struct mesh_event event;
};

static bool is_kept(const struct store *store, const struct delta *delta)
{
    struct evidence evidence = evidence_of(delta);
    for (size_t i = 0; i < evidence.count; i++)
        if (!store_has_blob(store, &evidence.blobs[i], evidence.exts[i]))
            return false;
    return true;
}

/* What cannot be proved has not happened; and a disk that cannot take it takes no record either. */
static void on_written(void *arg)
{
    struct ended *ended = arg;
    struct store *store = ended->host->config.store;
    if (!is_kept(store, &ended->delta)) {
        store_give_up(store, "the results of tests could not be written");
        ended->event.ending.end = WORK_LOST;
        ended->event.ending.blame = BLAME_CLUSTER;
        ended->event.delta = NULL;
    }
    host_feed(ended->host, ended->event);
    delta_fini(&ended->delta);
    free(ended);
}

void host_ended(void *host, const struct work_ending *ending, const struct delta *delta)
{
    struct host *self = host;
    struct mesh_event event = {.kind = MESH_ENDED, .ending = *ending, .delta = delta};
    if (!delta || evidence_of(delta).count == 0) {
        host_feed(self, event);
        return;
    }
    struct ended *ended = mem_new(sizeof *ended);
    ended->host = self;
    delta_copy(delta, &ended->delta);
    event.delta = &ended->delta;
    ended->event = event;
    store_after(self->config.store, on_written, ended);
    host_feed(self, (struct mesh_event){.kind = MESH_FREED, .work = ending->work});
}

#include "node/report/report.h"

#include "node/marks/cells.h"
#include "node/report/cache.h"
#include "node/report/evaluation.h"
#include "node/report/events.h"
#include "proto/base/mem.h"

#define CELLS_BYTES_MAX ((size_t)32 << 20)

static void on_final(void *backend, uint64_t id)
{
    evaluation_end_waits(backend, id);
    events_final(backend, id);
}

void reports_open(struct backend *backend)
{
    struct reports *self = backend->reports = mem_new(sizeof *self);
    self->cells = cells_cache_new(CELLS_BYTES_MAX);
    pthread_mutex_init(&self->cells_mutex, NULL);
    host_on_final(backend->config.host, on_final, backend);
}

void reports_close(struct backend *backend)
{
    struct reports *self = backend->reports;
    events_free_all(backend);
    cells_cache_free(self->cells);
    pthread_mutex_destroy(&self->cells_mutex);
    free(self->final_tag);
    buf_fini(&self->final_text);
    free(self);
}

void reports_drain(struct backend *backend)
{
    evaluation_end_waits(backend, 0);
    events_end_all(backend);
}

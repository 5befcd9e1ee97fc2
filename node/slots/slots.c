/* Sizes a node for its machine, and adapts the number of test modules that run at a time (slots).
 * `gauge` measures the machine, and `pace` turns samples of the load into a number of slots. */
#include "node/slots/slots.h"

#include "loadbalance/agent.h"
#include "proto/base/clock.h"

#include <event2/event.h>

#define SLOTS_PER_CORE 8

/* One warm Python server is allowed for each SERVER_BYTES of memory; it uses under a tenth of
 * that. */
#define SERVER_BYTES ((uint64_t)512 << 20)
#define SERVERS_MIN  8
#define SERVERS_MAX  32

#define PRELOAD_PARTS 6 /* servers that preload heavy packages get a sixth of the memory */

static unsigned at_most(uint64_t a, uint64_t b) { return (unsigned)(a < b ? a : b); }

/* The minimum of slots is safe whatever the modules do: each gets a core and a GiB of memory. */
void slots_init(struct slots *self, unsigned fixed, unsigned nodes)
{
    *self = (struct slots){.pace = {.least = fixed, .most = fixed, .slots = fixed}};
    gauge_open(&self->gauge);
    unsigned servers = at_most(self->gauge.memory_bytes / nodes / SERVER_BYTES, SERVERS_MAX);
    self->servers = servers > SERVERS_MIN ? servers : SERVERS_MIN;
    self->preload_bytes = self->gauge.memory_bytes / nodes / PRELOAD_PARTS;
    if (fixed)
        return;
    unsigned cores = (self->gauge.cores + nodes - 1) / nodes;
    uint64_t gib = (self->gauge.memory_bytes >> 30) / nodes;
    self->pace = (struct pace){.least = at_most(at_most(cores, gib ? gib : 1), AGENT_SLOTS_MAX),
                               .most = at_most((uint64_t)cores * SLOTS_PER_CORE, AGENT_SLOTS_MAX),
                               .cores = cores};
    self->pace.slots = self->pace.least;
}

unsigned slots_count_numbers(const struct slots *self)
{
    return self->pace.most + (self->pace.least < self->pace.most ? AGENT_SPARES : 0);
}

unsigned slots_for_calls(const struct slots *self, uint64_t memory_bytes)
{
    if (self->pace.least == self->pace.most)
        return self->pace.least;
    unsigned slots = at_most(self->gauge.memory_bytes / 2 / memory_bytes, self->pace.most);
    return slots > self->pace.least ? slots : self->pace.least;
}

/* A slot whose module has no process yet is taken to hold a core. */
static void sample_load(struct slots *self, unsigned busy, uint64_t now_ms)
{
    struct engine_load load = engine_load(self->engine);
    unsigned starting = busy > load.jobs ? busy - load.jobs : 0;
    struct pace_sample sample = {.elapsed_ms = (uint32_t)(now_ms - self->measured_ms),
                                 .busy = busy,
                                 .held = load.held + starting * PACE_CORE,
                                 .memory_bytes = self->gauge.memory_bytes,
                                 .free_bytes = gauge_free_bytes(&self->gauge),
                                 .job_bytes = load.largest_bytes};
    (void)pace_step(&self->pace, &sample);
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct slots *self = arg;
    struct mesh_load load = host_load(self->host);
    uint64_t now_ms = clock_mono_ms();
    if (load.running > 0)
        sample_load(self, (unsigned)load.running, now_ms);
    else
        pace_reset(&self->pace);
    self->measured_ms = now_ms;
    unsigned capacity = at_most(self->pace.fitting, slots_count_numbers(self));
    if (self->pace.slots != load.slots || capacity != self->capacity)
        host_set_slots(self->host, self->pace.slots, capacity);
    self->capacity = capacity;
}

void slots_start(struct slots *self, struct event_base *base, struct host *host,
                 struct engine *engine)
{
    if (self->pace.least == self->pace.most)
        return;
    self->measured_ms = clock_mono_ms();
    self->host = host;
    self->engine = engine;
    self->timer = event_new(base, -1, EV_PERSIST, on_timer, self);
    event_add(self->timer, &(struct timeval){.tv_usec = (suseconds_t)PACE_EVERY_MS * 1000});
}

void slots_stop(struct slots *self)
{
    if (self->timer)
        event_free(self->timer);
    self->timer = NULL;
}

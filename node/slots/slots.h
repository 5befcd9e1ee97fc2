/* slots: sets how many test modules this node runs at a time. At the start it derives limits from
 * the machine's cores and memory (gauge.h). A timer then samples the load, lets pace.h choose a
 * number, and passes it to the host. */
#ifndef NODE_SLOTS_SLOTS_H
#define NODE_SLOTS_SLOTS_H

#include "node/host/host.h"
#include "node/slots/gauge.h"
#include "node/slots/pace.h"
#include "runner/job/engine.h"

struct event;
struct event_base;

struct slots {
    struct pace pace;
    struct gauge gauge;
    unsigned servers;       /* how many environments may keep their warm Python server */
    uint64_t preload_bytes; /* the memory for servers that have imported heavy packages */
    struct host *host;
    struct engine *engine;
    struct event *timer; /* NULL if the number is fixed, or before slots_start() */
    uint64_t measured_ms;
    unsigned capacity; /* as last passed to host_set_slots() */
};

/* Computes the limits. `fixed` is the operator's number of slots, or 0 to adapt it. `nodes` is the
 * number of nodes that share this machine. */
void slots_init(struct slots *self, unsigned fixed, unsigned nodes);

/* Returns how many of the engine's slot numbers, from 0, are reserved for modules. That includes
 * the spare slots (loadbalance/agent.h). */
unsigned slots_count_numbers(const struct slots *self);

/* Returns the default number of scripts (calls) that may run beside the modules. It is generous:
 * scripts are short and mostly small, and a sleeping one must not hold up the next. `memory_bytes`
 * is the limit of one script. */
unsigned slots_for_calls(const struct slots *self, uint64_t memory_bytes);

/* Adapts the number from now on, unless it is fixed. Borrows host and engine. */
void slots_start(struct slots *self, struct event_base *base, struct host *host,
                 struct engine *engine);

void slots_stop(struct slots *self); /* also allowed without slots_start() */

#endif

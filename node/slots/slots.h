/* slots: has as many modules run on this node as its machine has room for (node/slots/pace.h). */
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
    uint64_t preload_bytes; /* for the servers that have imported heavy packages */
    struct host *host;
    struct engine *engine;
    struct event *timer; /* NULL: the number is fixed, or nothing is started */
    uint64_t measured_ms;
};

/* `fixed`: the number that the operator wants, 0 for none. `nodes`: on this machine. */
void slots_init(struct slots *self, unsigned fixed, unsigned nodes);

/* Returns how many scripts may run beside the modules, for as long as nobody says: they are short
 * and mostly small, and one that sleeps must not hold up the next. `memory_bytes`: of one at most.
 */
unsigned slots_for_calls(const struct slots *self, uint64_t memory_bytes);

/* Adapts the number from now on, unless it is fixed. Borrows host and engine. */
void slots_start(struct slots *self, struct event_base *base, struct host *host,
                 struct engine *engine);

void slots_stop(struct slots *self); /* one that was never started is fine */

#endif

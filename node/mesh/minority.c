/* A held fault leaves no trace but the state of its evaluation in `struct led`. The queue has given
 * the work up, and waits for a record that does not come, until QUEUE_RETRY. A clone repeats by
 * itself. */
#include "node/mesh/minority.h"

#include "node/mesh/led.h"
#include "node/mesh/step.h"
#include "proto/base/u64.h"

bool minority_holds_back(struct mesh *self, uint64_t eval)
{
    struct led *led = led_find(self, eval);
    if (!led || led->was_stranded || own_reaches_majority(self->own, eval) ||
        OWN_BREAKS(self, OWN_BLAME_IN_MINORITY))
        return false;
    if (led->hold == LED_NOT_HOLDING) {
        led->hold = LED_HOLDING;
        led->hold_until_ms = self->now_ms + OWN_PATIENCE_MS;
        step_effect(self, MESH_RUNNING)->eval = eval;
    }
    return led->hold == LED_HOLDING;
}

static bool end_hold(struct mesh *self, struct led *led, enum led_hold next)
{
    bool was_holding = led->hold == LED_HOLDING;
    if (was_holding) {
        step_queue(self, (struct queue_event){.kind = QUEUE_RETRY, .eval = led->eval});
        step_effect(self, MESH_RUNNING)->eval = led->eval;
    }
    led->hold = next;
    return was_holding;
}

bool minority_tick(struct mesh *self)
{
    bool has_ended = false;
    for (size_t i = 0; i < self->led_count; i++) {
        struct led *led = self->leds[i];
        if (led->hold != LED_NOT_HOLDING && own_reaches_majority(self->own, led->eval))
            has_ended |= end_hold(self, led, LED_NOT_HOLDING);
        else if (led->hold == LED_HOLDING && self->now_ms >= led->hold_until_ms)
            has_ended |= end_hold(self, led, LED_HOLD_EXPIRED);
    }
    return has_ended;
}

uint64_t minority_deadline(const struct mesh *self)
{
    uint64_t first = UINT64_MAX;
    for (size_t i = 0; i < self->led_count; i++)
        if (self->leds[i]->hold == LED_HOLDING)
            first = u64_min(first, self->leds[i]->hold_until_ms);
    return first;
}

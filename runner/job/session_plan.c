/* Chooses the next process of a session. Waiting modules run together first, then the failed ones
 * alone. A session that has used up its time ("late") returns its waiting modules instead. */
#include "runner/job/session_plan.h"

static size_t count_in_state(const struct session_plan *self, enum session_state state,
                             size_t *first)
{
    size_t count = 0;
    for (size_t i = self->count; i-- > 0;) {
        if (self->modules[i] != state)
            continue;
        *first = i;
        count++;
    }
    return count;
}

static void change_states(struct session_plan *self, enum session_state from, enum session_state to)
{
    for (size_t i = 0; i < self->count; i++)
        if (self->modules[i] == from)
            self->modules[i] = to;
}

static bool has_lasted(const struct session_age *age, uint64_t ms, uint64_t starts)
{
    return age->lasted_ms >= ms && age->lasted_ms >= starts * age->start_ms;
}

bool session_plan_is_late(const struct session_age *age)
{
    return (age->is_pressed && has_lasted(age, SESSION_MS, SESSION_STARTS)) ||
           (age->holds && has_lasted(age, SESSION_HOLD_MS, SESSION_HOLD_STARTS));
}

struct session_next session_plan_next(struct session_plan *self, bool is_late)
{
    struct session_next next = {.act = SESSION_END};
    size_t waiting = count_in_state(self, SESSION_WAITS, &next.module);
    if (waiting > 0 && is_late && self->has_run && !self->is_undivided) {
        next.act = SESSION_LEAVE;
        return next;
    }
    size_t fewest = self->has_neighbours || (self->is_undivided && !self->has_run) ? 1 : 2;
    self->has_run = true;
    if (waiting >= fewest && self->deaths < SESSION_DEATHS_MAX) {
        next.act = SESSION_RUN_TOGETHER;
        change_states(self, SESSION_WAITS, SESSION_SHARES);
        return next;
    }
    if (waiting > 0 && count_in_state(self, SESSION_ALONE, &(size_t){0}) == 0)
        self->modules[next.module] = SESSION_ALONE; /* only one, so the others can be returned */
    if (count_in_state(self, SESSION_ALONE, &next.module) > 0)
        next.act = SESSION_RUN_ALONE;
    return next;
}

void session_plan_shared(struct session_plan *self, const struct together *together,
                         const size_t *indexes, bool has_ended)
{
    /* Modules that were not reached can share another process if this one ended in a known module
     * or on request. Otherwise there is no culprit to leave out, and all run alone. */
    bool has_known_cause = together->now > 0 || together->leaves;
    self->deaths += !has_ended || !together->leaves;
    for (size_t i = 0; i < together->count; i++) {
        enum session_state *state = &self->modules[indexes[i]];
        enum together_state reached = together->modules[i].state;
        bool was_reached = reached >= TOGETHER_BEGUN || i + 1 == together->now;
        if (*state == SESSION_SHARES)
            *state = was_reached || !has_known_cause ? SESSION_ALONE : SESSION_WAITS;
    }
}

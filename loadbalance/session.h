/* session: computes how much of a project the leader's queue gives to one slot at a time.
 *
 * The modules run one after the other in one session of pytest. Each session pays for its start:
 * collection, and the fixtures that all modules share. If the start is costly or no times are
 * known, a slot gets its even share of the remaining work at once. If the start is cheap, the slot
 * gets half of that, so that wrong estimates even out (guided self-scheduling; Polychronopoulos and
 * Kuck, 1987). Idle slots later take over modules that a session has not begun.
 *
 * All times are predictions in ms. `start_ms` is the measured start-up time, or 0 if it is
 * unknown. */
#ifndef LOADBALANCE_SESSION_H
#define LOADBALANCE_SESSION_H

#include <stdint.h>

#define SESSION_START_MS     150 /* The assumed start-up time before one is measured. */
#define SESSION_START_MIN_MS 50  /* Shorter start-up times are rounded up to this. */

/* Returns the minimum work that justifies a session: ten times its start-up time. */
uint32_t session_least_ms(uint32_t start_ms);

/* Returns the minimum work for a slot that would otherwise be idle. It is below session_least_ms()
 * if the start is slow. */
uint32_t session_gain_ms(uint32_t start_ms);

/* Returns whether the start is so costly that `work_ms` should be handed out in one session,
 * instead of keeping a part for the next free slot. */
bool session_is_costly(uint32_t start_ms, uint64_t work_ms);

/* Returns the minimum backlog of a session from which an idle slot may take modules. With that
 * much, the project ends earlier although the idle slot must start a session first. */
uint64_t session_spare_ms(uint32_t start_ms);

/* The input of session_share_ms(), which returns the amount of work for a project's next
 * session. */
struct session_state {
    uint64_t project_ms; /* The project's work that is not handed out yet. */
    uint64_t left_ms;    /* The waiting work of all projects that compete for the slots. */
    uint64_t running_ms; /* The work that is handed out and not yet done. */
    uint64_t slots;      /* The number of slots in the mesh. */
    uint32_t least_ms;   /* The minimum length of a session; not 0. */
    uint32_t start_ms;
    bool is_guess; /* No module of the project has a measured time. */
};
uint32_t session_share_ms(const struct session_state *state);

/* Returns whether adding a module brings a session of `sum_ms` at least as close to `share_ms`. */
bool session_fits_module(uint64_t sum_ms, uint32_t module_ms, uint32_t share_ms);

#endif

/* session: how much of a project one slot gets at a time.
 *
 * Modules of one project run in a slot one after the other, in one session of pytest. Each session
 * pays for its start: collection, and the fixtures that all modules share. Where that is costly, or
 * nothing is known, a slot gets its even share of what is left at once. Where it is cheap, the slot
 * gets half of that, so that wrong estimates even out (guided self-scheduling; Polychronopoulos and
 * Kuck, 1987). Slots that have nothing to do take over what a session has not begun.
 *
 * Pure; all times are predicted. */
#ifndef LOADBALANCE_SESSION_H
#define LOADBALANCE_SESSION_H

#include <stdbool.h>
#include <stdint.h>

#define SESSION_START_MS     150 /* of one start, while none was measured */
#define SESSION_START_MIN_MS 50  /* none is taken for less */

/* The least that is worth a session, in ms: its start, as measured, or 0, is a tenth of it. */
uint32_t session_least_ms(uint32_t start_ms);

/* The same for a slot that would be idle otherwise: less, where the start is long. */
uint32_t session_gain_ms(uint32_t start_ms);

/* Is it better to hand out `work_ms` in one session than to keep a part for whichever slot is free
 * first? `start_ms` as above. */
bool session_is_costly(uint32_t start_ms, uint64_t work_ms);

/* The least that a session must have left for an idle slot to take a part of it, in ms: so much
 * that the project ends earlier although that slot has to start first. */
uint64_t session_spare_ms(uint32_t start_ms);

/* What the next session of a project is to get, in ms. */
struct session_state {
    uint64_t project_ms; /* of the project, not handed out */
    uint64_t left_ms;    /* the same of everything that the slots below may get */
    uint64_t running_ms; /* what they have, and have not done */
    uint64_t slots;      /* of the mesh */
    uint32_t least_ms;   /* no session is to be shorter */
    uint32_t start_ms;   /* 0: not measured */
    bool is_guess;       /* nothing of the project was ever measured */
};
uint32_t session_share_ms(const struct session_state *state);

/* Is a session of `sum_ms` nearer to its share with one more module than without? */
bool session_fits_module(uint64_t sum_ms, uint32_t module_ms, uint32_t share_ms);

#endif

/* The formulas that size a session of pytest. Each weighs the work in a session against its
 * start-up time, `start_ms`, which is 0 until it has been measured. */
#include "loadbalance/session.h"

#include "proto/base/u64.h"

#define MIN_WORK_PER_START 10 /* A session should work for at least this many start-up times. */
/* A start is costly if the work takes at most this many start-up times. */
#define COSTLY_WORK_PER_START 50

uint32_t session_least_ms(uint32_t start_ms)
{
    uint64_t start = u64_max(start_ms ? start_ms : SESSION_START_MS, SESSION_START_MIN_MS);
    return (uint32_t)u64_min(MIN_WORK_PER_START * start, UINT32_MAX);
}

bool session_is_costly(uint32_t start_ms, uint64_t work_ms)
{
    return work_ms <= (uint64_t)COSTLY_WORK_PER_START * start_ms;
}

uint32_t session_gain_ms(uint32_t start_ms)
{
    return (uint32_t)u64_min(session_least_ms(start_ms),
                             u64_max(session_least_ms(0), start_ms / 4));
}

uint64_t session_spare_ms(uint32_t start_ms)
{
    return u64_min(session_least_ms(start_ms), (uint64_t)start_ms + session_gain_ms(start_ms));
}

/* The project is cut into equal parts, so that no tiny session is left at its end. */
uint32_t session_share_ms(const struct session_state *state)
{
    uint64_t slots = u64_max(state->slots, 1);
    uint64_t even = (state->left_ms + state->running_ms) / slots;
    bool is_whole = slots == 1 || state->is_guess || session_is_costly(state->start_ms, even);
    uint64_t wanted = u64_max(is_whole ? even : state->left_ms / (2 * slots), 1);
    uint64_t parts = (state->project_ms + wanted / 2) / wanted;
    parts = u64_max(u64_min(parts, state->project_ms / state->least_ms), 1);
    return (uint32_t)u64_min((state->project_ms + parts - 1) / parts, UINT32_MAX);
}

bool session_fits_module(uint64_t sum_ms, uint32_t module_ms, uint32_t share_ms)
{
    return 2 * sum_ms + module_ms <= 2 * (uint64_t)share_ms;
}

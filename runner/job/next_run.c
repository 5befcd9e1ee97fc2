#include "runner/job/next_run.h"

bool next_run_is_once(const struct repeat_policy *policy, const struct module_runs *runs)
{
    if (!policy->has_given_tests)
        return !runs->met_shared_limit;
    return policy->is_strict || policy->is_complete_run || runs->has_timed_out;
}

/* Returns the least disturbance for which a module runs again. */
static enum disturbance_kind find_threshold(const struct repeat_policy *policy)
{
    if (policy->is_strict || policy->is_independent)
        return DISTURBANCE_LATE;
    return policy->has_given_tests ? DISTURBANCE_PLAIN : DISTURBANCE_FAILED;
}

static bool is_disturbed(const struct repeat_policy *policy, const struct module_runs *runs)
{
    return !policy->counts_disturbed && !runs->is_unwanted && !runs->is_tampered &&
           runs->last != LAST_CUT_OFF && runs->disturbance >= find_threshold(policy);
}

struct next_run next_run_decide(const struct repeat_policy *policy, const struct module_runs *runs)
{
    if (runs->last < LAST_GOOD) {
        bool is_repeat = runs->last == LAST_BAD_SHARED && !next_run_is_once(policy, runs);
        return (struct next_run){.act = NEXT_ALONE, .cause = is_repeat ? REPEAT_ALONE : 0};
    }
    struct next_run next = {.act = NEXT_COUNT, .is_disturbed = is_disturbed(policy, runs)};
    if (next.is_disturbed && !policy->is_quiet) {
        next.act = NEXT_QUIET;
        next.cause = REPEAT_LOAD | (runs->is_in_order ? REPEAT_FROM_START : 0u);
    } else if (next.is_disturbed && runs->may_pass_on) {
        next.act = NEXT_ELSEWHERE;
    }
    return next;
}

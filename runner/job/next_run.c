#include "runner/job/next_run.h"

#include <assert.h>

/* Whether the module may run among other modules than in its first run. */
static bool may_change_company(const struct repeat_policy *policy, const struct module_runs *runs)
{
    return !policy->is_complete_run && !runs->is_part && !runs->has_timed_out;
}

bool next_run_is_once(const struct repeat_policy *policy, const struct module_runs *runs)
{
    return policy->is_never_alone || !may_change_company(policy, runs);
}

/* Whether a failure may be due to the lack of the earlier modules, which could run before it. */
static bool needs_predecessors(const struct repeat_policy *policy, const struct module_runs *runs)
{
    return runs->lacks_predecessors && !runs->is_tampered && policy->order < SESSION_FROM_START &&
           may_change_company(policy, runs) && !policy->neighbours_suffice;
}

/* Whether the leader's run in order will probably come, so that no other repeat should precede it.
 * The result of a quiet run is never dropped, because load would repeat it again. */
static bool expects_order(const struct repeat_policy *policy)
{
    return policy->order != SESSION_ORDERS && policy->is_short_suite && !policy->is_quiet;
}

/* Where a failure gets no run alone, load repeats only a timeout. */
static bool is_disturbed(const struct repeat_policy *policy, const struct module_runs *runs)
{
    return !policy->counts_disturbed && !runs->is_unwanted && !runs->is_tampered &&
           runs->last != LAST_CUT_OFF &&
           runs->disturbance >= (policy->is_never_alone ? DISTURBANCE_LATE : DISTURBANCE_PLAIN);
}

static struct next_run decide_without_result(const struct repeat_policy *policy,
                                             const struct module_runs *runs)
{
    bool is_once = next_run_is_once(policy, runs);
    assert(!is_once || runs->last != LAST_FAILED_SHARED);
    if (runs->last == LAST_FAILED_SHARED && needs_predecessors(policy, runs) &&
        expects_order(policy))
        return (struct next_run){.act = NEXT_DEFER};
    if (runs->last == LAST_UNREACHED || is_once) /* no test runs twice */
        return (struct next_run){.act = NEXT_ALONE};
    return (struct next_run){.act = NEXT_ALONE,
                             .cause = runs->last == LAST_SLOW ? REPEAT_SLOW : REPEAT_ALONE};
}

/* For a bad result that needs its predecessors. A disturbed one is not kept, so that the run in
 * order also serves as its repeat for load. */
static struct next_run decide_on_order(const struct repeat_policy *policy,
                                       const struct module_runs *runs)
{
    struct next_run next = {.act = NEXT_COUNT, .needs_predecessors = true};
    bool is_doubtful = runs->disturbance != DISTURBANCE_NONE && !policy->counts_disturbed &&
                       !policy->is_never_alone;
    if (expects_order(policy) && (policy->order == SESSION_DEFERS || is_doubtful)) {
        next.act = NEXT_DEFER;
        next.cause = is_doubtful ? REPEAT_LOAD : 0;
    } else if (policy->order == SESSION_ASKS) {
        next.act = NEXT_KEEP;
    } else if (policy->is_short_suite) {
        next.act = NEXT_IN_ORDER;
        next.cause = REPEAT_IN_ORDER;
    }
    return next;
}

struct next_run next_run_decide(const struct repeat_policy *policy, const struct module_runs *runs)
{
    if (runs->last < LAST_GOOD)
        return decide_without_result(policy, runs);
    /* Load has caused the equal failures, and they may have hidden a need for the order. */
    if (runs->last == LAST_BAD && runs->fails_anew && !runs->is_unwanted)
        return (struct next_run){.act = NEXT_QUIET, .cause = REPEAT_LOAD};
    struct next_run next = {.act = NEXT_COUNT};
    if (runs->last == LAST_BAD && needs_predecessors(policy, runs))
        next = decide_on_order(policy, runs);
    next.is_disturbed =
        (next.act == NEXT_COUNT || next.act == NEXT_KEEP) && is_disturbed(policy, runs);
    if (next.is_disturbed && !policy->is_quiet) {
        next.act = NEXT_QUIET;
        next.cause = REPEAT_LOAD;
        next.skips_order = policy->may_skip_order && policy->order == SESSION_FROM_START &&
                           runs->disturbance == DISTURBANCE_PLAIN && runs->fails_alike &&
                           !runs->lacks_predecessors;
    } else if (next.is_disturbed && runs->may_pass_on) {
        next.act = NEXT_ELSEWHERE;
    }
    return next;
}

enum session_order next_run_order(enum work_order order, bool leader_measures)
{
    switch (order) {
    case WORK_MAY_DEFER:
        return leader_measures ? SESSION_ASKS : SESSION_DEFERS;
    case WORK_FROM_START:
        return SESSION_FROM_START;
    case WORK_LONG:
    case WORK_ALONE:
        return SESSION_UNORDERED;
    case WORK_UNORDERED:
        break;
    }
    return SESSION_ORDERS;
}

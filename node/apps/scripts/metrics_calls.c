#include "node/apps/scripts/metrics_calls.h"

#include "node/apps/scripts/call.h"
#include "node/apps/scripts/state.h"

void metrics_put_calls(struct exposition *out, const struct backend *backend)
{
    struct call_stats stats = call_host_stats(scripts_state_of(backend)->calls);
    exposition_family(out, EXPOSITION_COUNTER, "testmesh_calls_total",
                      "Scripts that ran on this node, by outcome.");
    for (enum outcome i = OUTCOME_PASSED; i < OUTCOME_COUNT; i++)
        if (stats.outcomes[i] > 0 || i == OUTCOME_PASSED)
            exposition_uint(out, EXPOSITION_LABEL("outcome", outcome_name(i)), stats.outcomes[i]);
    exposition_family(out, EXPOSITION_HISTOGRAM, "testmesh_call_duration_seconds",
                      "Time that scripts took on this node.");
    exposition_histogram(out, EXPOSITION_NONE, &stats.took);
    exposition_gauge(out, "testmesh_calls_running", "Scripts that run on this node.",
                     stats.running);
    exposition_gauge(out, "testmesh_calls_slots", "Maximum number of scripts that run at once.",
                     stats.slots);
    exposition_gauge(out, "testmesh_calls_waiting", "Scripts that wait on this node.",
                     stats.waiting);
}

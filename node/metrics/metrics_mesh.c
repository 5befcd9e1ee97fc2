/* metrics_mesh: the part of GET /metrics that describes the mesh: its members, the traffic between
 * nodes, and the progress of replication and scheduling. */
#include "node/metrics/metrics.h"
#include "node/request/backend.h"

#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"

#include <string.h>

/* ---- members --------------------------------------------------------------------------------- */

struct members {
    uint64_t by_state[WIRE_STATE_COUNT];
    uint64_t draining, incompatible, disagreeing, workers;
    uint64_t slots; /* the sum over members that are alive or suspected */
    uint32_t rtt_ms;
    uint64_t differs_ms;
};

static void count_living(struct members *self, const struct swim_view *view, uint64_t now_ms)
{
    uint64_t since_ms = view->differs_since_ms;
    uint64_t differs_ms = since_ms && now_ms > since_ms ? now_ms - since_ms : 0;
    self->draining += (view->member.flags & WIRE_FLAG_DRAINING) != 0;
    self->incompatible += !view->is_compatible;
    self->workers += wire_member_is_worker(&view->member);
    self->disagreeing += !view->agrees;
    self->slots += view->member.caps.slots;
    if (view->rtt_ms > self->rtt_ms)
        self->rtt_ms = view->rtt_ms;
    if (differs_ms > self->differs_ms)
        self->differs_ms = differs_ms;
}

static void count_members(struct members *self, const struct swim *swim)
{
    uint64_t now_ms = clock_mono_ms();
    *self = (struct members){0};
    for (size_t i = 0; i < swim_count(swim); i++) {
        struct swim_view view;
        swim_at(swim, i, &view);
        if ((unsigned)view.member.st < WIRE_STATE_COUNT)
            self->by_state[view.member.st]++;
        if (view.member.st <= WIRE_STATE_SUSPECT)
            count_living(self, &view, now_ms);
    }
}

static void put_members(struct exposition *out, const struct swim *swim)
{
    struct members members;
    count_members(&members, swim);
    exposition_family(out, EXPOSITION_GAUGE, "testmesh_mesh_members",
                      "Members as this node sees them, including itself. Dead ones are remembered "
                      "for a day, those that left for an hour, workers for ten minutes.");
    for (enum wire_state st = 0; st < WIRE_STATE_COUNT; st++)
        exposition_uint(out, EXPOSITION_LABEL("state", wire_state_name(st)), members.by_state[st]);
    exposition_gauge(out, "testmesh_mesh_workers", "Living members that are workers.",
                     (double)members.workers);
    exposition_gauge(out, "testmesh_mesh_members_draining", "Living members that accept no work.",
                     (double)members.draining);
    exposition_gauge(out, "testmesh_mesh_members_incompatible",
                     "Living members that run another release.", (double)members.incompatible);
    exposition_gauge(out, "testmesh_mesh_members_disagreeing",
                     "Living members whose last packet had another list of members.",
                     (double)members.disagreeing);
    exposition_gauge(out, "testmesh_mesh_slots", "Slots of all living members.",
                     (double)members.slots);
    exposition_family(out, EXPOSITION_GAUGE, "testmesh_mesh_round_trip_max_seconds",
                      "Smoothed round trip time to the slowest living member.");
    exposition_ms(out, EXPOSITION_NONE, members.rtt_ms);
    exposition_family(
        out, EXPOSITION_GAUGE, "testmesh_mesh_store_differs_seconds",
        "Longest time for which the store of a living member has differed from this one.");
    exposition_ms(out, EXPOSITION_NONE, members.differs_ms);
    exposition_gauge(out, "testmesh_mesh_local_health",
                     "How slow this node is with its own probes, from 0 (good) to 8.",
                     swim_health(swim));
}

/* ---- counters of the protocol state machines ------------------------------------------------- */

#define SOURCES_MAX 12

/* Maps internal counters to the samples of one metric family. host_each_counter() identifies a
 * counter by its component (`part`) and its name. */
struct family {
    enum exposition_kind kind;
    const char *name;
    const char *help;
    const char *label; /* the label's name; NULL if the family has a single sample */
    struct {
        const char *part, *counter;
        const char *value; /* the label's value for this counter */
    } sources[SOURCES_MAX];
};

static const struct family families[] = {
    {EXPOSITION_COUNTER,
     "testmesh_mesh_probes_total",
     "Pings to other members.",
     NULL,
     {{"swim", "probes", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_mesh_probes_failed_total",
     "Pings without a response, neither directly nor through other members.",
     NULL,
     {{"swim", "probes_failed", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_mesh_refutations_total",
     "Accusations that this node had to refute.",
     NULL,
     {{"swim", "refutations", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_mesh_pauses_total",
     "Times that this process was stopped or got no CPU time for more than 250 ms.",
     NULL,
     {{"swim", "pauses", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_mesh_datagrams_total",
     "Datagrams between nodes.",
     "direction",
     {{"net", "datagrams_in", "in"}, {"net", "datagrams_out", "out"}}},
    {EXPOSITION_COUNTER,
     "testmesh_mesh_datagram_bytes_total",
     "Bytes of these.",
     "direction",
     {{"net", "datagram_bytes_in", "in"}, {"net", "datagram_bytes_out", "out"}}},
    {EXPOSITION_COUNTER,
     "testmesh_mesh_datagrams_dropped_total",
     "Datagrams that were dropped or could not be sent.",
     "reason",
     {{"net", "datagrams_foreign", "foreign"},
      {"net", "datagrams_malformed", "malformed"},
      {"net", "datagrams_keyless", "unknown_key"},
      {"net", "datagrams_forged", "forged"},
      {"net", "datagrams_replayed", "replayed"},
      {"net", "datagrams_unsent", "unsent"}}},
    {EXPOSITION_COUNTER,
     "testmesh_mesh_frames_total",
     "Messages on links between nodes.",
     "direction",
     {{"net", "frames_in", "in"}, {"net", "frames_out", "out"}}},
    {EXPOSITION_COUNTER,
     "testmesh_mesh_frame_bytes_total",
     "Bytes of these, including blobs.",
     "direction",
     {{"net", "frame_bytes_in", "in"}, {"net", "frame_bytes_out", "out"}}},
    {EXPOSITION_COUNTER,
     "testmesh_mesh_frames_dropped_total",
     "Messages that were lost.",
     "reason",
     {{"net", "frames_refused", "refused"}, {"net", "frames_lost", "lost"}}},
    {EXPOSITION_GAUGE,
     "testmesh_mesh_links",
     "Links to other nodes.",
     NULL,
     {{"net", "links", NULL}}},
    {EXPOSITION_GAUGE,
     "testmesh_mesh_queued_bytes",
     "Bytes that wait to be sent on links.",
     NULL,
     {{"net", "queued_bytes", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_mesh_links_up_total",
     "Established links.",
     NULL,
     {{"net", "links_up", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_mesh_links_failed_total",
     "Broken links and failed attempts.",
     "reason",
     {{"net", "links_lost", "lost"},
      {"net", "links_stalled", "stalled"},
      {"net", "links_refused", "refused"},
      {"net", "links_unreached", "unreached"},
      {"net", "links_mismatched", "mismatched"},
      {"net", "links_foreign", "foreign"},
      {"net", "links_garbage", "garbage"},
      {"net", "links_forged", "forged"},
      {"net", "links_oversized", "oversized"},
      {"net", "links_crowded", "crowded"}}},
    {EXPOSITION_COUNTER,
     "testmesh_mesh_names_failed_total",
     "Names in --join without an address.",
     NULL,
     {{"net", "names_failed", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_mesh_messages_refused_total",
     "Messages of other nodes that this one refused.",
     "reason",
     {{"mesh", "bad_frames", "bad_frame"},
      {"mesh", "unknown_messages", "unknown_message"},
      {"mesh", "refused_deltas", "refused_delta"}}},
    {EXPOSITION_COUNTER,
     "testmesh_blob_fetches_total",
     "Files that were fetched from other nodes.",
     "outcome",
     {{"net", "blobs_fetched", "fetched"}, {"net", "blobs_failed", "failed"}}},
    {EXPOSITION_COUNTER,
     "testmesh_blob_bytes_total",
     "Bytes of these.",
     "direction",
     {{"net", "blob_bytes_in", "in"}, {"net", "blob_bytes_out", "out"}}},
    {EXPOSITION_COUNTER,
     "testmesh_blobs_corrupt_total",
     "Fetched files that did not match their hash.",
     NULL,
     {{"net", "blobs_corrupt", NULL}}},
    {EXPOSITION_GAUGE,
     "testmesh_replication_waiting",
     "Evaluations that other nodes have in a newer state.",
     NULL,
     {{"sync", "waiting", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_replication_rounds_total",
     "Comparisons of stores that this node started.",
     NULL,
     {{"sync", "rounds", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_replication_conflicts_total",
     "Evaluations that cannot be merged because two requests have one id.",
     NULL,
     {{"sync", "conflicts", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_ownership_claims_total",
     "Attempts of this node to lead an evaluation whose leader was gone.",
     NULL,
     {{"own", "claims", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_ownership_lost_total",
     "Attempts that ended because another node leads.",
     NULL,
     {{"own", "stepped_down", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_evaluations_degraded_total",
     "Results that this node committed without a majority of the replicas.",
     NULL,
     {{"own", "degraded", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_replicas_replaced_total",
     "Silent replicas that were replaced.",
     NULL,
     {{"own", "replaced", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_queue_assigned_total",
     "Work that this node assigned, also to itself.",
     "kind",
     {{"queue", "assigned", "module"}, {"queue", "chores_assigned", "project"}}},
    {EXPOSITION_COUNTER,
     "testmesh_queue_lost_total",
     "Runs that were lost with their node or runner.",
     NULL,
     {{"queue", "lost", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_queue_given_up_total",
     "Work that was given up.",
     NULL,
     {{"queue", "given_up", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_claims_total",
     "Requests of this node for work.",
     NULL,
     {{"agent", "claims", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_claims_unanswered_total",
     "Requests for work without a response.",
     NULL,
     {{"agent", "claim_timeouts", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_results_sent_again_total",
     "Results that had to be sent to the leader again.",
     NULL,
     {{"agent", "resent", NULL}}},
    {EXPOSITION_COUNTER,
     "testmesh_commit_statuses_total",
     "Commit statuses, by outcome.",
     "outcome",
     {{"statuses", "sent", "sent"},
      {"statuses", "failed", "failed"},
      {"statuses", "dropped", "dropped"}}},
    {EXPOSITION_GAUGE,
     "testmesh_commit_statuses_waiting",
     "Commit statuses that wait.",
     NULL,
     {{"statuses", "waiting", NULL}}},
};

struct counter_value {
    const char *part, *counter;
    uint64_t value;
};

struct counters {
    struct counter_value *items;
    size_t count, capacity;
};

static void collect_counter(void *arg, const char *part, const char *name, uint64_t value)
{
    struct counters *self = arg;
    array_append(self->items, self->count, self->capacity,
                 (struct counter_value){part, name, value});
}

static const struct counter_value *find_counter(const struct counters *self, const char *part,
                                                const char *counter)
{
    for (size_t i = 0; i < self->count; i++)
        if (strcmp(self->items[i].counter, counter) == 0 && strcmp(self->items[i].part, part) == 0)
            return &self->items[i];
    return NULL;
}

/* A counter that no component reports is silently omitted. test_metrics.py checks that none is
 * missing. */
static void put_family(struct exposition *out, const struct family *family,
                       const struct counters *counters)
{
    exposition_family(out, family->kind, family->name, family->help);
    for (size_t i = 0; i < SOURCES_MAX && family->sources[i].part; i++) {
        const struct counter_value *found =
            find_counter(counters, family->sources[i].part, family->sources[i].counter);
        if (found)
            exposition_uint(out,
                            family->label
                                ? EXPOSITION_LABEL(family->label, family->sources[i].value)
                                : EXPOSITION_NONE,
                            found->value);
    }
}

void metrics_put_mesh(struct exposition *out, const struct backend *backend)
{
    struct counters counters = {0};
    put_members(out, host_members(backend->config.host));
    host_each_counter(backend->config.host, collect_counter, &counters);
    for (size_t i = 0; i < countof(families); i++)
        put_family(out, &families[i], &counters);
    free(counters.items);
}

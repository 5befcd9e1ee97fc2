/* metrics_work: the part of GET /metrics that describes the node's work: evaluations, test modules,
 * Python environments, cloned repositories and the store. */
#include "node/metrics/metrics.h"
#include "node/request/backend.h"

#include "node/store/losses.h"
#include "proto/base/clock.h"

/* ---- evaluations and the store --------------------------------------------------------------- */

static void put_evaluations(struct exposition *out, const struct store_stats *stats)
{
    uint64_t now_ms = clock_wall_ms();
    uint64_t since_ms = stats->oldest_open_ms;
    exposition_family(
        out, EXPOSITION_GAUGE, "testmesh_evaluations",
        "Evaluations in the store of this node; all of the mesh if the stores are equal.");
    for (enum summary_status i = 0; i < SUMMARY_STATUS_COUNT; i++)
        exposition_uint(out, EXPOSITION_LABEL("state", summary_status_name(i)),
                        stats->evaluations[i]);
    exposition_family(out, EXPOSITION_GAUGE, "testmesh_evaluations_oldest_open_age_seconds",
                      "Age of the oldest unfinished evaluation; 0 if there is none.");
    exposition_ms(out, EXPOSITION_NONE, since_ms && now_ms > since_ms ? now_ms - since_ms : 0);
}

static void put_store(struct exposition *out, const struct store *store,
                      const struct store_stats *stats)
{
    exposition_gauge(out, "testmesh_store_writable",
                     "Whether the store is writable; 0 from a failed write until the restart.",
                     store_writable(store, NULL));
    exposition_gauge(out, "testmesh_store_repairing", "Whether the store is being repaired.",
                     store_repairing(store));
    exposition_gauge(
        out, "testmesh_store_documents",
        "Stored evaluations, deleted ones included, and accounts, assignments and reviews.",
        (double)store_count(store));
    exposition_gauge(out, "testmesh_store_documents_max",
                     "The most documents with which a node can still catch up.", DOCS_MAX);
    size_t losses;
    (void)store_losses(store, &losses);
    exposition_gauge(out, "testmesh_store_losses",
                     "Losses of stored data that are neither repaired nor acknowledged.",
                     (double)losses);
    exposition_family(out, EXPOSITION_COUNTER, "testmesh_store_appends_total",
                      "Records that were stored, or could not be stored.");
    exposition_uint(out, EXPOSITION_LABEL("outcome", "durable"), stats->records);
    exposition_uint(out, EXPOSITION_LABEL("outcome", "failed"), stats->records_failed);
    exposition_family(out, EXPOSITION_HISTOGRAM, "testmesh_store_append_duration_seconds",
                      "Time to store a record on the disk.");
    exposition_histogram(out, EXPOSITION_NONE, &stats->append);
    exposition_gauge(out, "testmesh_store_writes_waiting", "Waiting jobs of the disk thread.",
                     (double)stats->writes_waiting);
    exposition_gauge(out, "testmesh_store_log_bytes", "Size of the log since its last snapshot.",
                     (double)stats->log_bytes);
    exposition_gauge(out, "testmesh_store_blobs_bytes",
                     "Size of bundles, outputs and details, measured every ten minutes; 0 before.",
                     (double)stats->blob_bytes);
    exposition_gauge(out, "testmesh_store_blobs_needed_bytes",
                     "Size of the blobs that cannot be evicted, and do not count for --keep-bytes.",
                     (double)stats->needed_bytes);
    exposition_counter(out, "testmesh_store_blobs_collected_bytes_total",
                       "Bytes of blobs that were deleted to free space.", stats->blobs_gone_bytes);
}

/* ---- modules and projects -------------------------------------------------------------------- */

static void put_modules(struct exposition *out, const struct executor_stats *stats)
{
    exposition_family(out, EXPOSITION_COUNTER, "testmesh_modules_total",
                      "Completed runs of modules on this node.");
    for (enum outcome outcome = OUTCOME_NONE + 1; outcome < OUTCOME_COUNT; outcome++)
        for (enum blame blame = 0; blame < BLAME_COUNT; blame++)
            exposition_uint(out,
                            &(struct exposition_labels){
                                {{"outcome", outcome_name(outcome)}, {"blame", blame_name(blame)}}},
                            stats->modules[outcome][blame]);
    exposition_family(out, EXPOSITION_HISTOGRAM, "testmesh_module_duration_seconds",
                      "Wall-clock time of modules that were neither lost nor cancelled.");
    exposition_histogram(out, EXPOSITION_NONE, &stats->module);
}

static void put_tests(struct exposition *out, const struct summary_tally *tests)
{
    const struct {
        const char *name;
        uint64_t count;
    } rows[] = {{"passed", tests->passed},   {"failed", tests->failed},
                {"error", tests->errors},    {"skipped", tests->skipped},
                {"xfailed", tests->xfailed}, {"xpassed", tests->xpassed}};
    exposition_family(out, EXPOSITION_COUNTER, "testmesh_tests_total",
                      "Tests that ran on this node.");
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        exposition_uint(out, EXPOSITION_LABEL("outcome", rows[i].name), rows[i].count);
}

static void put_projects(struct exposition *out, const struct executor_stats *stats)
{
    exposition_family(out, EXPOSITION_COUNTER, "testmesh_projects_total",
                      "Projects that this node prepared, by outcome.");
    exposition_uint(out, &(struct exposition_labels){{{"outcome", "ready"}, {"blame", "none"}}},
                    histogram_count(&stats->prepare));
    for (enum blame blame = BLAME_PROJECT; blame < BLAME_COUNT; blame++)
        exposition_uint(
            out, &(struct exposition_labels){{{"outcome", "failed"}, {"blame", blame_name(blame)}}},
            stats->projects_failed[blame]);
    exposition_uint(out, &(struct exposition_labels){{{"outcome", "cancelled"}, {"blame", "none"}}},
                    stats->projects_cancelled);
    exposition_family(out, EXPOSITION_HISTOGRAM, "testmesh_project_prepare_duration_seconds",
                      "Time to prepare a project, including its environment.");
    exposition_histogram(out, EXPOSITION_NONE, &stats->prepare);
}

static void put_load(struct exposition *out, const struct backend *backend)
{
    const struct host *host = backend->config.host;
    struct mesh_load load = host_load(host);
    unsigned busy = load.running < load.slots ? (unsigned)load.running : load.slots;
    exposition_family(out, EXPOSITION_GAUGE, "testmesh_slots", "Slots of this node.");
    exposition_uint(out, EXPOSITION_LABEL("state", "busy"), busy);
    exposition_uint(out, EXPOSITION_LABEL("state", "free"), load.slots - busy);
    struct mesh_backlog backlog = host_backlog(backend->config.host);
    exposition_gauge(out, "testmesh_queue_modules",
                     "Waiting modules of evaluations that this node leads. While no node has a "
                     "slot, a project without a plan counts as one.",
                     (double)(load.waiting + (backlog.has_slots ? 0 : backlog.unplanned)));
    exposition_gauge(out, "testmesh_queue_unfinished",
                     "Waiting and running modules, and projects without a plan, of evaluations "
                     "that this node leads.",
                     (double)(backlog.modules + backlog.unplanned));
    exposition_family(out, EXPOSITION_GAUGE, "testmesh_queue_predicted_seconds",
                      "Predicted time for these, one after the other.");
    exposition_ms(out, EXPOSITION_NONE, load.waiting_ms);
    exposition_gauge(out, "testmesh_projects_preparing", "Projects that this node is preparing.",
                     (double)load.preparing);
    exposition_gauge(out, "testmesh_evaluations_led", "Evaluations that this node leads.",
                     (double)load.owned);
    exposition_gauge(out, "testmesh_evaluations_underreplicated",
                     "Evaluations whose files are on this node and have too few copies.",
                     host_scarce(host, host_self(host)).count);
    exposition_gauge(out, "testmesh_evaluations_unconfirmed",
                     "Evaluations whose copies this node still has to check.",
                     (double)host_unconfirmed(host));
}

/* ---- environments and repositories ----------------------------------------------------------- */

static void put_builds(struct exposition *out, const struct env_stats *stats)
{
    exposition_family(out, EXPOSITION_COUNTER, "testmesh_environment_builds_total",
                      "Installations of environments, by outcome.");
    exposition_uint(out, &(struct exposition_labels){{{"outcome", "built"}, {"blame", "none"}}},
                    stats->built);
    exposition_uint(out, &(struct exposition_labels){{{"outcome", "failed"}, {"blame", "project"}}},
                    stats->failed[BLAME_PROJECT]);
    exposition_uint(out, &(struct exposition_labels){{{"outcome", "failed"}, {"blame", "cluster"}}},
                    stats->failed[BLAME_CLUSTER]);
    exposition_family(out, EXPOSITION_HISTOGRAM, "testmesh_environment_build_duration_seconds",
                      "Time to build an environment.");
    exposition_histogram(out, EXPOSITION_NONE, &stats->build);
}

static void put_environments(struct exposition *out, const struct backend *backend)
{
    struct env_stats stats;
    env_store_stats(backend->config.metrics.envs, &stats);
    exposition_family(out, EXPOSITION_COUNTER, "testmesh_environment_requests_total",
                      "Requests for an environment: it existed (hit) or had to be built (miss).");
    exposition_uint(out, EXPOSITION_LABEL("result", "hit"), stats.hits);
    exposition_uint(out, EXPOSITION_LABEL("result", "miss"), stats.misses);
    put_builds(out, &stats);
    exposition_family(out, EXPOSITION_GAUGE, "testmesh_environments",
                      "Environments on the disk, including those that are being built.");
    exposition_uint(out, EXPOSITION_LABEL("state", "ready"), stats.ready);
    exposition_uint(out, EXPOSITION_LABEL("state", "building"), stats.building);
    exposition_uint(out, EXPOSITION_LABEL("state", "waiting"), stats.waiting);
    exposition_gauge(out, "testmesh_environments_bytes", "Disk space of the environments.",
                     (double)stats.bytes);
    exposition_counter(out, "testmesh_environments_evicted_total",
                       "Environments that were deleted to free space.", stats.evicted);
}

static void put_repositories(struct exposition *out, const struct backend *backend)
{
    struct clones_stats stats = host_clones_stats(backend->config.host);
    exposition_family(out, EXPOSITION_COUNTER, "testmesh_repositories_total",
                      "Repositories that this node cloned, by outcome.");
    exposition_uint(out, &(struct exposition_labels){{{"outcome", "fetched"}, {"blame", "none"}}},
                    stats.fetched);
    exposition_uint(out, &(struct exposition_labels){{{"outcome", "failed"}, {"blame", "project"}}},
                    stats.failed_projects);
    exposition_uint(out, &(struct exposition_labels){{{"outcome", "failed"}, {"blame", "cluster"}}},
                    stats.failed_clusters);
    exposition_counter(out, "testmesh_repositories_received_bytes_total",
                       "Bytes received for cloned repositories.", stats.bytes);
    exposition_gauge(out, "testmesh_repositories_fetching", "Clones in progress.", stats.running);
}

void metrics_put_work(struct exposition *out, const struct backend *backend)
{
    const struct executor_stats *executor = host_executor_stats(backend->config.host);
    struct store_stats store;
    store_stats(backend->config.store, &store);
    put_evaluations(out, &store);
    put_load(out, backend);
    put_modules(out, executor);
    put_tests(out, &executor->tests);
    exposition_counter(out, "testmesh_rounds_total",
                       "Rounds of stress tests that ran on this node.", executor->rounds);
    put_projects(out, executor);
    put_environments(out, backend);
    put_repositories(out, backend);
    put_store(out, backend->config.store, &store);
}

/* stage_services: chooses the servers, such as PostgreSQL, that run beside a project's tests, and
 * creates their initial data. runner/harness/services.py starts them. A set of services is a mask
 * with one bit for each.
 *
 * The request lists the services that the mesh had when it was accepted, so every node decides
 * alike which of them a project gets. A node that lacks one names them in the report of its failed
 * preparation, and the leader asks a node that has them (node/mesh/needs.h).
 *
 * A service's initial data is made when it is first needed, in a folder that all jobs can read:
 *
 *   RUNTIME/services/<name>-<hash of the program's path and time>/data/ */
#include "node/prepare/stage.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/services/installed.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

static const struct service *get_service(uint32_t service_bit)
{
    size_t count;
    return &service_all(&count)[__builtin_ctz(service_bit)];
}

/* Returns why the mesh cannot start a service, to follow "the service NAME"; owned. */
static char *explain_absence(uint32_t service_bit)
{
    owned_mem char *known = service_name_set(UINT32_MAX);
    if (!service_bit)
        return mem_printf("is not supported; the services are %s", known);
    return mem_printf("is on no node (package %s; see `testmesh doctor`)",
                      get_service(service_bit)->packages);
}

/* Adds the server's program, its script and the name of its initial data to `wanted`. Returns false
 * if this node cannot start the service. */
static bool add_local_details(const struct prepare_work *work, uint32_t service_bit, json_t *wanted)
{
    const struct service *service = get_service(service_bit);
    owned_mem char *program = service_find_program(service);
    struct stat st;
    if (!(work->host->config.services & service_bit) || !program || stat(program, &st) != 0)
        return false;
    uint64_t version = hash_u64(program, strlen(program)) ^ (uint64_t)st.st_mtime;
    json_object_set_new(wanted, "program", json_string(program));
    json_object_set_new(wanted, "script", json_string(service->script));
    json_object_set_new(wanted, "template", json_sprintf("%s-%016" PRIx64, service->name, version));
    return true;
}

static char *format_start_note(const json_t *wanted)
{
    const char *source = json_in_str(wanted, "source", "");
    return mem_printf("the service %s runs beside the tests%s%s: %.600s",
                      json_in_str(wanted, "name", ""), *source ? ", for " : "", source,
                      json_in_str(wanted, "details", ""));
}

/* Stores the chosen services as a mask in `work->self.services` and as JSON in `work->services`. A
 * service that the mesh lacks is a failure if it was asked for explicitly, and otherwise only a
 * note. */
static enum stage_result choose_services(struct prepare_work *work)
{
    struct prepared *self = &work->self;
    const char *text = self->recipe.services.wanted;
    owned_json *all = text ? json_in_parse(text, strlen(text), NULL) : NULL;
    owned_json *chosen = json_array();
    uint32_t lacking = 0;
    self->services = 0;
    assert(!work->services);
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *wanted = json_array_get(all, i);
        const char *name = json_in_str(wanted, "name", "");
        uint32_t service_bit = service_find(name);
        owned_mem char *absent =
            service_bit & self->recipe.services.usable ? NULL : explain_absence(service_bit);
        if (absent && json_in_bool(wanted, "is_explicit", false)) {
            self->services = 0;
            return stage_fail(work, BLAME_CLUSTER, "the service %.60s %s", name, absent);
        }
        if (absent) {
            stage_note(work, mem_printf("%s is left out: the service %s %s",
                                        json_in_str(wanted, "source", ""), name, absent));
            continue;
        }
        self->services |= service_bit;
        lacking |= add_local_details(work, service_bit, wanted) ? 0 : service_bit;
        json_array_append(chosen, wanted);
        stage_note_as(work, MESSAGE_SERVICE, format_start_note(wanted));
    }
    if (lacking) {
        owned_mem char *names = service_name_set(lacking);
        return stage_fail(work, BLAME_CLUSTER,
                          "the project needs %s, which this node does not have", names);
    }
    work->services = self->services ? json_dumps(chosen, JSON_COMPACT) : NULL;
    work->service_count = json_array_size(chosen);
    return STAGE_DONE;
}

const struct stage stage_services = {.count = stage_once_for_tests, .start = choose_services};

/* ---- initial data ---------------------------------------------------------------------------- */

static size_t count_services(const struct prepare_work *work) { return work->service_count; }

/* Returns the JSON of the service that the stage is working on, owned. */
static json_t *get_current_service(const struct prepare_work *work)
{
    assert(work->services);
    owned_json *all = json_in_parse(work->services, strlen(work->services), NULL);
    return json_incref(json_array_get(all, work->order.item));
}

static char *key(struct prepare_work *work)
{
    owned_json *service = get_current_service(work);
    return mem_printf("%s/%s", work->host->services_dir, json_in_str(service, "template", ""));
}

static enum stage_result start(struct prepare_work *work)
{
    struct err err = ERR_INIT;
    if (file_make_dirs(work->host->services_dir, 0755, &err) || stage_open_output(work, &err))
        return stage_fail(work, BLAME_CLUSTER, "%s", err.text);
    owned_json *only = json_pack("[o]", get_current_service(work));
    owned_mem char *text = json_dumps(only, JSON_COMPACT);
    struct job_spec spec = stage_job(work, JOB_BUILD, NULL);
    spec.layer_count = 0; /* all projects share the data, so the job sees no project's files */
    spec.project = "service";
    spec.services = text;
    return stage_start_job(work, &spec);
}

static enum stage_result finish(struct prepare_work *work, const struct operation_end *end)
{
    const struct job_result *result = end->job;
    struct err err = ERR_INIT;
    owned_json *report = json_in_parse(buf_str(&result->blob), result->blob.len, NULL);
    const char *error = result->verdict.outcome == OUTCOME_PASSED
                            ? json_in_str(report, "error", NULL)
                            : result->verdict.message;
    if (!error && stage_keep_output(work, &err) == 0)
        return STAGE_DONE;
    return stage_fail(work, BLAME_CLUSTER,
                      "the initial data of a service could not be made: %.600s",
                      error ? error : err.text);
}

const struct stage stage_service_data = {.count = count_services,
                                         .key = key,
                                         .start = start,
                                         .finish = finish,
                                         .activity = "creating a service's data"};

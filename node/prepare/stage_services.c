/* prepare_services: the servers that run beside a project's tests (runner/harness/services.py).
 *
 * The request lists the services that the mesh had when it was accepted, so every node decides
 * alike which of them a project gets. A node that lacks one names them in the plan of its failed
 * preparation, and the leader asks a node that has them (node/mesh/needs.h).
 *
 * A service's initial data is made when it is first needed, in a folder that all jobs can read:
 *
 *   RUNTIME/services/<name>-<hash of the program's path and time>/data/ */
#include "node/prepare/prepare_work.h"

#include "proto/base/file.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "runner/services/installed.h"

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

void prepare_put_services(const struct prepare_work *work, struct buf *out)
{
    uint32_t asked = work->req->options.services | work->req->given_services;
    size_t count;
    const struct service *all = service_all(&count);
    for (size_t i = 0; i < count; i++)
        if (asked >> i & 1)
            buf_printf(out, "--service=%s\n", all[i].name);
}

static const struct service *row_of(uint32_t one)
{
    size_t count;
    return &service_all(&count)[__builtin_ctz(one)];
}

/* Returns why the mesh cannot start a service, to follow "the service NAME"; owned. */
static char *say_absent(const struct prepare_work *work, uint32_t one)
{
    owned_mem char *known = service_name_set(UINT32_MAX);
    if (!one)
        return mem_printf("is not supported; the services are %s", known);
    if (!work->req->rules)
        return mem_strdup("is not available while a node runs an earlier release");
    return mem_printf("is on no node (package %s; see `testmesh doctor`)", row_of(one)->packages);
}

/* Adds what the script needs. Returns false if this node cannot start the service. */
static bool complete(const struct prepare_work *work, uint32_t one, json_t *wanted)
{
    const struct service *service = row_of(one);
    owned_mem char *program = service_find_program(service);
    struct stat st;
    if (!(work->host->config.services & one) || !program || stat(program, &st) != 0)
        return false;
    uint64_t version = hash_u64(program, strlen(program)) ^ (uint64_t)st.st_mtime;
    json_object_set_new(wanted, "program", json_string(program));
    json_object_set_new(wanted, "script", json_string(service->script));
    json_object_set_new(wanted, "template", json_sprintf("%s-%016" PRIx64, service->name, version));
    return true;
}

static char *say_started(const json_t *wanted)
{
    const char *source = json_in_str(wanted, "source", "");
    return mem_printf("the service %s runs beside the tests%s%s: %.600s",
                      json_in_str(wanted, "name", ""), *source ? ", for " : "", source,
                      json_in_str(wanted, "details", ""));
}

bool prepare_choose_services(struct prepare_work *work)
{
    struct prepared *self = &work->self;
    const char *text = self->describe.services;
    owned_json *all = text ? json_in_parse(text, strlen(text), NULL) : NULL;
    owned_json *chosen = json_array();
    uint32_t lacking = 0;
    self->services = 0;
    mem_free_at(&work->services);
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *wanted = json_array_get(all, i);
        const char *name = json_in_str(wanted, "name", "");
        uint32_t one = service_find(name);
        owned_mem char *absent = one & work->usable_services ? NULL : say_absent(work, one);
        if (absent && json_in_bool(wanted, "is_explicit", false)) {
            self->services = 0;
            return prepare_fail_without(work, mem_printf("the service %.60s %s", name, absent));
        }
        if (absent) {
            prepare_note(self, mem_printf("%s is left out: the service %s %s",
                                          json_in_str(wanted, "source", ""), name, absent));
            continue;
        }
        self->services |= one;
        lacking |= complete(work, one, wanted) ? 0 : one;
        json_array_append(chosen, wanted);
        prepare_note(self, say_started(wanted));
    }
    if (lacking) {
        owned_mem char *names = service_name_set(lacking);
        return prepare_fail_without(
            work, mem_printf("the project needs %s, which this node does not have", names));
    }
    work->services = self->services ? json_dumps(chosen, JSON_COMPACT) : NULL;
    return true;
}

/* ---- initial data ---------------------------------------------------------------------------- */

static void on_initialised(void *arg, struct job *job, struct job_result *result)
{
    (void)job;
    struct prepare_work *work = arg;
    struct err err = ERR_INIT;
    owned_json *report = json_in_parse(buf_str(&result->blob), result->blob.len, NULL);
    const char *error = result->verdict.outcome == OUTCOME_PASSED
                            ? json_in_str(report, "error", NULL)
                            : result->verdict.message;
    work->job = NULL;
    if (!error && !work->is_cancelled && prepare_layer_keep(work, &work->initial, &err) == 0) {
        prepare_services(work);
        return;
    }
    prepare_layer_drop(work, &work->initial);
    owned_mem char *why = mem_printf("the initial data of a service could not be made: %.600s",
                                     error ? error : err.text);
    if (work->is_cancelled)
        prepare_cancelled(work);
    else
        prepare_fail(work, BLAME_CLUSTER, why);
}

/* No file of the project is in this job. */
static int initialise(struct prepare_work *work, json_t *service, struct err *err)
{
    static const struct job_callbacks callbacks = {.done = on_initialised};
    const struct prepare_host *host = work->host;
    if (file_make_dirs(host->services_dir, 0755, err) || prepare_layer_open(&work->initial, err))
        return (int)err->code;
    owned_json *only = json_pack("[O]", service);
    owned_mem char *text = json_dumps(only, JSON_COMPACT);
    struct job_spec spec = {.kind = JOB_BUILD,
                            .environment = host->bare,
                            .output_dir = work->initial.fresh,
                            .project = "service",
                            .services = text,
                            .limits = host->config.limits,
                            .slot = work->slot};
    work->job = engine_start(host->config.engine, &spec, &callbacks, work, err);
    return work->job ? 0 : (int)err->code;
}

void prepare_services(struct prepare_work *work)
{
    const char *text = work->services;
    owned_json *all = text ? json_in_parse(text, strlen(text), NULL) : NULL;
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *service = json_array_get(all, i);
        struct err err = ERR_INIT;
        prepare_layer_name(&work->initial, mem_printf("%s/%s", work->host->services_dir,
                                                      json_in_str(service, "template", "")));
        if (prepare_layer_is_there(&work->initial))
            continue;
        if (initialise(work, service, &err)) {
            prepare_layer_drop(work, &work->initial);
            prepare_fail(work, BLAME_CLUSTER, err.text);
        }
        return;
    }
    prepare_editable_install(work);
}

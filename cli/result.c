/* Parses a node's JSON of an evaluation, and derives the exit code from it. Counts, states and
 * marks ("nota") are checked strictly, and an error names the offending field. Texts that are only
 * displayed are optional. */
#include "cli/result.h"

#include "cli/cli.h"
#include "cli/labels.h"
#include "cli/points.h"
#include "cli/warnings.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <string.h>

/* The location of a JSON object, for errors: "module_results.calc.tests/test_a.py". */
struct json_path {
    const char *section, *project, *module;
};

static int reject_field(const struct json_path *location, const char *key, const char *expected,
                        struct err *err)
{
    owned_buf text = BUF_INIT;
    const char *const parts[] = {location->section, location->project, location->module};
    for (size_t i = 0; i < countof(parts); i++) {
        if (parts[i] != NULL)
            buf_printf(&text, "%.60s.", parts[i]);
    }
    return err_set(err, ERR_CORRUPT, "unexpected response from the node: %s%s is not %s",
                   buf_str(&text), key, expected);
}

static int get_count(const json_t *object, const char *key, const struct json_path *location,
                     uint64_t *out, struct err *err)
{
    const json_t *value = json_object_get(object, key);
    if (!json_is_integer(value) || json_integer_value(value) < 0)
        return reject_field(location, key, "a count", err);
    *out = (uint64_t)json_integer_value(value);
    return 0;
}

static int get_number(const json_t *object, const char *key, const struct json_path *location,
                      double *out, struct err *err)
{
    const json_t *value = json_object_get(object, key);
    if (!json_is_number(value))
        return reject_field(location, key, "a number", err);
    *out = json_number_value(value);
    return 0;
}

static int get_counts(const json_t *object, const struct json_path *location,
                      struct result_counts *out, struct err *err)
{
    int rc = get_count(object, "passed", location, &out->passed, err);
    if (rc == 0)
        rc = get_count(object, "failed", location, &out->failed, err);
    if (rc == 0)
        rc = get_count(object, "errors", location, &out->errors, err);
    if (rc == 0)
        rc = get_count(object, "skipped", location, &out->skipped, err);
    if (rc == 0 && json_object_get(object, "xfailed") != NULL)
        rc = get_count(object, "xfailed", location, &out->xfailed, err);
    return rc;
}

static int get_state(const json_t *object, const struct json_path *location, enum result_state *out,
                     struct err *err)
{
    static const char *const names[] = {"pending", "running", "done"};
    const char *status = json_in_str(object, "status", "");
    for (int i = 0; i < (int)countof(names); i++) {
        if (strcmp(status, names[i]) == 0) {
            *out = (enum result_state)i;
            return 0;
        }
    }
    return reject_field(location, "status", "pending, running or done", err);
}

static int read_module(const json_t *object, const struct json_path *location,
                       struct result_module *out, struct err *err)
{
    int rc = get_state(object, location, &out->state, err);
    if (rc == 0)
        rc = get_counts(object, location, &out->counts, err);
    if (rc == 0)
        rc = get_number(object, "time", location, &out->time_s, err);
    if (rc != 0)
        return rc;
    out->outcome = mem_strdup(json_in_str(object, "outcome", ""));
    out->blame = mem_strdup(json_in_str(object, "blame", ""));
    out->message = mem_strdup(json_in_str(object, "message", ""));
    out->path = mem_strdup(location->module);
    return 0;
}

static void add_counts(struct result_counts *sum, const struct result_counts *more)
{
    sum->passed += more->passed;
    sum->failed += more->failed;
    sum->errors += more->errors;
    sum->skipped += more->skipped;
    sum->xfailed += more->xfailed;
}

static int read_modules(struct result *self, size_t project, const json_t *modules, struct err *err)
{
    struct result_project *owner = &self->projects[project];
    const char *path;
    json_t *value;
    json_object_foreach((json_t *)(uintptr_t)modules, path, value)
    {
        if (self->module_count == RESULT_MODULES_MAX)
            return err_set(err, ERR_CORRUPT, "the node's response has too many modules");
        struct json_path location = {"module_results", owner->name, path};
        struct result_module *module = &self->modules[self->module_count];
        int rc = read_module(value, &location, module, err);
        if (rc != 0)
            return rc;
        module->project = project;
        self->module_count++;
        owner->modules++;
        owner->modules_done += module->state == RESULT_DONE;
        owner->is_concealed |= json_in_bool(value, "hidden", false) && !self->incomplete;
        add_counts(&owner->counts, &module->counts);
        add_counts(&self->counts, &module->counts);
    }
    return 0;
}

/* Returns the node's main message about a project: the first of these fields that is not empty. */
static const char *find_note(const json_t *object)
{
    static const char *const keys[] = {"note", "message", "failure"};
    for (size_t i = 0; i < countof(keys); i++) {
        const char *text = json_in_str(object, keys[i], "");
        if (*text != '\0')
            return text;
    }
    return "";
}

static int read_fetch(struct result_fetch *out, const char *name, const json_t *object,
                      struct err *err)
{
    struct json_path location = {"projects", name, "fetch"};
    const char *phase = json_in_str(object, "phase", NULL);
    if (!json_is_object(object))
        return 0;
    if (phase == NULL)
        return reject_field(&location, "phase", "a text", err);
    int rc = get_count(object, "received_bytes", &location, &out->received_bytes, err);
    if (rc == 0)
        rc = get_count(object, "objects", &location, &out->objects, err);
    if (rc == 0)
        rc = get_count(object, "tries", &location, &out->tries, err);
    if (rc == 0)
        out->phase = mem_strdup(phase);
    return rc;
}

bool result_is_final(const char *status)
{
    return strcmp(status, "done") == 0 || strcmp(status, "cancelled") == 0 ||
           strcmp(status, "failed") == 0;
}

bool result_is_fetching(const struct result_fetch *self)
{
    return self->phase != NULL && strcmp(self->phase, "done") != 0 &&
           strcmp(self->phase, "failed") != 0;
}

/* Copies a project's notes. They are only displayed, so items that are not strings are skipped. */
static void read_notes(struct result_project *out, const json_t *project)
{
    const json_t *notes = json_object_get(project, "notes");
    size_t i;
    json_t *note;
    out->notes = mem_new_array(json_array_size(notes), sizeof(*out->notes));
    out->note_messages = mem_new_array(json_array_size(notes), sizeof(*out->note_messages));
    json_array_foreach((json_t *)(uintptr_t)notes, i, note)
    {
        if (!json_is_string(note))
            continue;
        out->note_messages[out->note_count] = result_identify_note(project, i);
        out->notes[out->note_count++] = mem_strdup(json_string_value(note));
    }
}

enum message result_identify_note(const json_t *project, size_t index)
{
    const json_t *code = json_array_get(json_object_get(project, "note_codes"), index);
    const json_t *text = json_array_get(json_object_get(project, "notes"), index);
    return message_identify(json_string_value(code), json_string_value(text));
}

static void read_faults(struct result_project *out, const json_t *faults)
{
    out->faults = mem_new_array(json_array_size(faults) + 1, sizeof(*out->faults));
    for (; out->fault_count < json_array_size(faults); out->fault_count++) {
        const json_t *fault = json_array_get(faults, out->fault_count);
        out->faults[out->fault_count] = mem_printf("%s\n%s", json_in_str(fault, "message", ""),
                                                   json_in_str(fault, "detail", ""));
    }
}

static void read_rows(struct result_rows *out, const json_t *rows)
{
    size_t i;
    json_t *row;
    out->items = mem_new_array(json_array_size(rows), sizeof(*out->items));
    json_array_foreach((json_t *)(uintptr_t)rows, i, row) out->items[out->count++] =
        (struct result_row){mem_strdup(json_in_str(row, "path", "")),
                            mem_strdup(json_in_str(row, "why", ""))};
}

static int read_project(struct result_project *out, const char *name, const json_t *object,
                        struct err *err)
{
    struct json_path location = {"projects", name, NULL};
    const json_t *nota = json_object_get(object, "nota");
    out->has_nota = !json_is_null(nota);
    if (out->has_nota) {
        int rc = get_number(object, "nota", &location, &out->nota, err);
        if (rc != 0)
            return rc;
    }
    int rc = get_number(object, "time", &location, &out->time_s, err);
    if (rc == 0)
        rc = read_fetch(&out->fetch, name, json_object_get(object, "fetch"), err);
    if (rc != 0)
        return rc;
    out->note = mem_strdup(find_note(object));
    out->repair = json_in_str(object, "repair", NULL);
    out->has_no_tests = strcmp(json_in_str(object, "verdict", ""), "no_tests") == 0;
    read_notes(out, object);
    read_faults(out, json_object_get(object, "faults"));
    out->coverage = json_in_real(object, "coverage", -1);
    out->failed_skips = (uint64_t)json_in_int(object, "failed_skips", 0);
    out->mark = json_in_real(object, "mark", -1);
    out->has_criteria = points_have_criteria(object);
    out->is_adjusted = out->mark >= 0 && !points_have_total(object);
    out->is_ungraded = json_in_bool(object, "ungraded", false);
    out->is_unsupported = json_in_bool(object, "unsupported", false);
    out->points = json_in_real(object, "points", 0);
    out->earned = json_in_real(object, "earned", 0);
    out->is_late = json_in_bool(object, "late", false);
    out->name = mem_strdup(name);
    return 0;
}

/* Returns an object's keys in byte order; the array is owned, the keys belong to the object. */
static const char **sorted_keys(json_t *object)
{
    const char **keys = mem_new_array(json_object_size(object), sizeof(*keys));
    size_t count = 0;
    for (void *it = json_object_iter(object); it != NULL; it = json_object_iter_next(object, it))
        keys[count++] = json_object_iter_key(it);
    qsort(keys, count, sizeof(*keys), str_compare_items);
    return keys;
}

static int read_projects(struct result *self, const json_t *root, struct err *err)
{
    json_t *projects = json_object_get(root, "projects");
    json_t *results = json_object_get(root, "module_results");
    const struct json_path location = {NULL, NULL, NULL};
    if (!json_is_object(projects) || json_object_size(projects) > RESULT_PROJECTS_MAX)
        return reject_field(&location, "projects", "an object of reasonable size", err);
    if (!json_is_object(results))
        return reject_field(&location, "module_results", "an object", err);
    size_t total = 0;
    const char *name;
    json_t *value;
    json_object_foreach(results, name, value) total += json_object_size(value);
    self->projects = mem_new_array(json_object_size(projects), sizeof(*self->projects));
    self->modules = mem_new_array(total, sizeof(*self->modules));
    self->labels = labels_new(projects);
    owned_mem const char **names = sorted_keys(projects);
    for (size_t i = 0; i < json_object_size(projects); i++) {
        const json_t *project = json_object_get(projects, names[i]);
        int rc = read_project(&self->projects[i], names[i], project, err);
        if (rc != 0)
            return rc;
        self->project_count++;
        self->has_criteria |= points_have_criteria(project) || points_are_ignored(project);
        self->projects[i].label = labels_of(self->labels, self->projects[i].name);
        rc = read_modules(self, i, json_object_get(results, names[i]), err);
        if (rc != 0)
            return rc;
    }
    return 0;
}

static int read_info(struct result *self, const json_t *root, struct err *err)
{
    const struct json_path location = {"_run_info", NULL, NULL};
    const json_t *info = json_object_get(root, "_run_info");
    int rc = get_number(info, "nota", &location, &self->nota, err);
    if (rc == 0)
        rc = get_number(info, "%passed", &location, &self->percent_passed, err);
    if (rc != 0)
        return rc;
    self->has_mean_nota = json_is_number(json_object_get(info, "mean_nota"));
    self->mean_nota = json_in_real(info, "mean_nota", 0);
    self->eval_time_s = json_in_real(info, "eval_time", 0);
    self->scale = json_in_real(info, "scale", RESULT_SCALE);
    if (self->scale < 1 || self->scale > RESULT_SCALE_MAX)
        return reject_field(&location, "scale", "a maximum mark", err);
    return 0;
}

static int read_root(struct result *self, const json_t *root, struct err *err)
{
    const struct json_path location = {NULL, NULL, NULL};
    const char *id = json_in_str(root, "id", NULL);
    const char *status = json_in_str(root, "status", NULL);
    if (id == NULL)
        return reject_field(&location, "id", "a text", err);
    if (status == NULL)
        return reject_field(&location, "status", "a text", err);
    self->json = json_incref((json_t *)(uintptr_t)root);
    self->withheld = warnings_withheld(root);
    self->step = json_in_str(root, "step", NULL);
    const json_t *wait = json_object_get(root, "wait");
    self->wait = json_in_str(wait, "message", NULL);
    self->wait_code = json_in_str(wait, "code", "");
    self->preparation = json_in_str(json_object_get(root, "preparation"), "message", NULL);
    self->is_slow =
        self->preparation && json_object_get(json_object_get(root, "preparation"), "node");
    self->id = mem_strdup(id);
    self->status = mem_strdup(status);
    self->final = result_is_final(status);
    self->incomplete = json_in_bool(root, "incomplete", false);
    int rc = get_count(root, "executed", &location, &self->executed, err);
    if (rc == 0)
        rc = get_count(root, "executing", &location, &self->executing, err);
    if (rc == 0)
        rc = get_count(root, "pending", &location, &self->pending, err);
    if (rc == 0)
        rc = read_info(self, root, err);
    if (rc != 0)
        return rc;
    read_rows(&self->ignored, json_object_get(root, "ignored"));
    read_rows(&self->remarks, json_object_get(root, "remarks"));
    return read_projects(self, root, err);
}

int result_read(struct result *out, const json_t *root, struct err *err)
{
    int rc = read_root(out, root, err);
    if (rc != 0)
        result_fini(out);
    return rc;
}

int result_read_answer(struct result *out, const char *json, size_t len, struct err *err)
{
    owned_json *root = json_in_parse(json, len, err);
    if (root == NULL) {
        err_wrap(err, "the node's response is not JSON");
        err->code = ERR_CORRUPT;
        return ERR_CORRUPT;
    }
    return result_read(out, root, err);
}

static void free_rows(struct result_rows *rows)
{
    for (size_t i = 0; i < rows->count; i++) {
        free(rows->items[i].path);
        free(rows->items[i].why);
    }
    free(rows->items);
}

void result_fini(struct result *self)
{
    free_rows(&self->ignored);
    free_rows(&self->remarks);
    for (size_t i = 0; i < self->project_count; i++) {
        for (size_t j = 0; j < self->projects[i].note_count; j++)
            free(self->projects[i].notes[j]);
        free(self->projects[i].notes);
        free(self->projects[i].note_messages);
        for (size_t j = 0; j < self->projects[i].fault_count; j++)
            free(self->projects[i].faults[j]);
        free(self->projects[i].faults);
        free(self->projects[i].name);
        free(self->projects[i].note);
        free(self->projects[i].fetch.phase);
    }
    for (size_t i = 0; i < self->module_count; i++) {
        free(self->modules[i].path);
        free(self->modules[i].outcome);
        free(self->modules[i].blame);
        free(self->modules[i].message);
    }
    free(self->projects);
    free(self->modules);
    json_decref(self->labels);
    json_decref(self->json);
    free(self->id);
    free(self->status);
    *self = (struct result){0};
}

static int compare_with_project(const void *name, const void *project)
{
    return strcmp(name, ((const struct result_project *)project)->name);
}

const struct result_project *result_find(const struct result *self, const char *name)
{
    if (self->project_count == 0)
        return NULL;
    return bsearch(name, self->projects, self->project_count, sizeof(*self->projects),
                   compare_with_project);
}

const double *result_find_mark(const struct result_project *project)
{
    if (project->is_adjusted || project->has_criteria)
        return project->mark >= 0 ? &project->mark : NULL;
    return project->has_nota ? &project->nota : NULL;
}

const json_t *result_find_module(const struct result *self, const char *path)
{
    const json_t *all = json_object_get(self->json, "module_results");
    if (self->project_count != 1)
        return NULL;
    return json_object_get(json_object_get(all, self->projects[0].name), path);
}

static bool has_outcome(const struct result *self, const char *outcome)
{
    for (size_t i = 0; i < self->module_count; i++) {
        if (strcmp(self->modules[i].outcome, outcome) == 0)
            return true;
    }
    return false;
}

static bool has_project_without_tests(const struct result *self)
{
    for (size_t i = 0; i < self->project_count; i++) {
        const struct result_counts *c = &self->projects[i].counts;
        if (self->projects[i].has_no_tests ||
            (self->projects[i].has_nota &&
             c->passed + c->failed + c->errors + c->skipped + c->xfailed == 0))
            return true;
    }
    return false;
}

/* Returns whether any test failed. Errors of modules that could not be set up do not count, since
 * they have their own exit code. */
static bool tests_failed(const struct result *self)
{
    for (size_t i = 0; i < self->project_count; i++) {
        if (self->projects[i].failed_skips > 0)
            return true;
    }
    for (size_t i = 0; i < self->module_count; i++) {
        const struct result_module *module = &self->modules[i];
        if (module->counts.failed + module->counts.errors > 0 &&
            strcmp(module->outcome, "setup_failed") != 0)
            return true;
    }
    return false;
}

int result_exit_code(const struct result *self, double fail_under)
{
    if (strcmp(self->status, "cancelled") == 0)
        return CLI_CANCELLED;
    if (self->withheld != NULL && !self->incomplete)
        return CLI_USAGE;
    if (strcmp(self->status, "failed") == 0 || self->incomplete)
        return CLI_CLUSTER;
    for (size_t i = 0; i < self->project_count; i++) {
        const struct result_project *project = &self->projects[i];
        if (!project->has_nota && !project->is_ungraded && !project->is_concealed)
            return CLI_CLUSTER;
    }
    for (size_t i = 0; i < self->project_count; i++) {
        if (self->projects[i].fault_count > 0 ||
            (self->projects[i].is_ungraded && !self->projects[i].is_unsupported))
            return CLI_FAILED;
    }
    uint64_t counted = self->counts.passed + self->counts.failed + self->counts.errors;
    if (fail_under >= 0 && counted > 0)
        return self->percent_passed >= fail_under ? CLI_PASSED : CLI_FAILED;
    if (tests_failed(self))
        return CLI_FAILED;
    if (has_outcome(self, "setup_failed"))
        return CLI_SETUP;
    for (size_t i = 0; i < self->project_count; i++) {
        if (self->projects[i].repair != NULL)
            return CLI_SETUP;
    }
    return self->project_count == 0 || has_project_without_tests(self) ? CLI_NO_TESTS : CLI_PASSED;
}

bool result_is_lone_suite(const struct result *self)
{
    return self->project_count == 1 && json_object_get(self->json, "verdict") != NULL;
}

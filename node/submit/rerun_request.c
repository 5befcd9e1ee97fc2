/* rerun_request: parses and validates the JSON of a rerun. rerun_delta.c applies it to the earlier
 * evaluation. */
#include "node/submit/rerun_request.h"

#include "node/submit/submit_options.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"

#include <string.h>

static int refuse_body(struct err *err, const char *what)
{
    return err_refuse(err, ERR_UNPROCESSABLE, "unprocessable", "%s", what);
}

static int read_projects(struct rerun_request *self, const json_t *list, struct err *err)
{
    size_t count = json_array_size(list);
    if (!json_is_array(list) || count > DOC_PROJECTS_MAX)
        return refuse_body(err, "projects must be a list of names");
    self->projects = mem_new_array(count + 1, sizeof *self->projects);
    for (size_t i = 0; i < count; i++) {
        const char *name = json_string_value(json_array_get(list, i));
        if (!name)
            return refuse_body(err, "projects must be a list of names");
        self->projects[self->project_count++] = mem_strdup(name);
    }
    return count > 0 ? 0 : refuse_body(err, "projects is empty; leave it out to run all of them");
}

/* Keeps the options as JSON text, which submit_options_read() parses later. */
static int read_options(struct rerun_request *self, const json_t *value, struct err *err)
{
    if (!json_is_object(value))
        return refuse_body(err, "options must be an object");
    self->options = json_dumps(value, JSON_COMPACT);
    return self->options ? 0 : refuse_body(err, "options cannot be read");
}

static int read_changes(struct rerun_request *self, const json_t *value, struct err *err)
{
    const json_t *list = json_object_get(value, "removed");
    size_t count = json_array_size(list);
    if (!json_is_object(value) || json_object_size(value) > (list ? 1 : 0) ||
        (list && !json_is_array(list)))
        return refuse_body(err, "changes must be {\"removed\": [PATH, …]}");
    self->has_changes = true;
    self->removed = mem_new_array(count + 1, sizeof *self->removed);
    for (size_t i = 0; i < count; i++) {
        const char *path = json_string_value(json_array_get(list, i));
        if (!path || !path_is_below(path))
            return refuse_body(err, "changes: removed must be a list of paths in the project");
        self->removed[self->removed_count++] = mem_strdup(path);
    }
    return 0;
}

static int read_field(struct rerun_request *self, const char *key, const json_t *value,
                      struct err *err)
{
    const char *text = json_string_value(value);
    if (json_is_null(value))
        return 0;
    if (strcmp(key, "projects") == 0)
        return read_projects(self, value, err);
    if (strcmp(key, "changes") == 0)
        return read_changes(self, value, err);
    if (strcmp(key, "options") == 0)
        return read_options(self, value, err);
    if (strcmp(key, "trust_tests") == 0) {
        self->trusts_tests = json_is_true(value);
        return json_is_boolean(value) ? 0 : refuse_body(err, "trust_tests must be true or false");
    }
    if (strcmp(key, "only") == 0) {
        self->is_failed = text && strcmp(text, "failed") == 0;
        return self->is_failed ? 0 : refuse_body(err, "only must be \"failed\"");
    }
    if (strcmp(key, "by") != 0)
        return err_refuse(err, ERR_UNPROCESSABLE, "unprocessable",
                          "unknown field \"%.40s\"; known are only, projects, changes, options, "
                          "trust_tests and by",
                          key);
    if (!text)
        return refuse_body(err, "by must be a string");
    if (submit_check_by(text, err))
        return (int)err->code;
    self->by = text[0] ? mem_strdup(text) : NULL;
    return 0;
}

int rerun_request_read(struct rerun_request *self, const char *text, size_t len, struct err *err)
{
    *self = (struct rerun_request){0};
    if (len == 0)
        return 0;
    owned_json *root = json_in_saved(text, len, err);
    if (!root)
        return (int)err->code;
    int rc = json_is_object(root) ? 0 : refuse_body(err, "the body must be a JSON object");
    for (void *at = json_object_iter(root); at && !rc; at = json_object_iter_next(root, at))
        rc = read_field(self, json_object_iter_key(at), json_object_iter_value(at), err);
    return rc;
}

int rerun_request_take_changes(struct rerun_request *self, struct buf *options,
                               uint64_t *earlier_id, struct err *err)
{
    struct err later = ERR_INIT; /* ignored: submit_options_read() reports invalid JSON */
    owned_json *root = json_in_saved(buf_str(options), options->len, &later);
    json_t *changes = json_object_get(root, "changes");
    if (!changes)
        return 0;
    if (!id_eval_parse(json_in_str(changes, "of", ""), earlier_id))
        return refuse_body(err, "changes: of must be the id of an evaluation, as a string");
    json_object_del(changes, "of");
    if (read_changes(self, changes, err))
        return (int)err->code;
    json_object_del(root, "changes");
    owned_mem char *rest = json_dumps(root, JSON_COMPACT);
    if (!rest)
        return refuse_body(err, "options cannot be read");
    buf_clear(options);
    buf_puts(options, rest);
    return 0;
}

void rerun_request_fini(struct rerun_request *self)
{
    for (size_t i = 0; i < self->project_count; i++)
        free(self->projects[i]);
    for (size_t i = 0; i < self->removed_count; i++)
        free(self->removed[i]);
    free(self->projects);
    free(self->removed);
    free(self->options);
    rerun_logs_fini(&self->logs);
    free(self->by);
    *self = (struct rerun_request){0};
}

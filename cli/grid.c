/* Parses and validates a node's matrix of test outcomes (GET /evaluation/<id>/matrix). All strings
 * of the resulting grid point into the parsed JSON, which the grid owns. */
#include "cli/grid.h"

#include "proto/base/mem.h"

#include <string.h>

static int reject_response(const char *problem, struct err *err)
{
    return err_set(err, ERR_CORRUPT, "unexpected response from the node: %s", problem);
}

/* Returns an owned array of borrowed strings, or NULL if `array` is not an array of strings. */
static const char **read_strings(const json_t *array, size_t *count)
{
    size_t i;
    json_t *value;
    *count = json_array_size(array);
    const char **texts = mem_new_array(*count + 1, sizeof *texts);
    bool is_valid = json_is_array(array);
    json_array_foreach(array, i, value)
    {
        texts[i] = json_string_value(value);
        is_valid = is_valid && texts[i] != NULL;
    }
    if (is_valid)
        return texts;
    free(texts);
    return NULL;
}

static int compare_rows(const void *a, const void *b)
{
    return strcmp(((const struct grid_row *)a)->project, ((const struct grid_row *)b)->project);
}

/* Whether `text` begins with exactly `count` visible ASCII characters, which are safe to print. */
static bool are_letters(const char *text, size_t count)
{
    size_t i = 0;
    while (text[i] > ' ' && text[i] <= '~')
        i++;
    return i == count;
}

static int read_rows(struct grid *self, struct err *err)
{
    json_t *projects = json_object_get(self->json, "projects");
    const char *name;
    json_t *value;
    if (!json_is_object(projects))
        return reject_response("projects is no object", err);
    self->rows = mem_new_array(json_object_size(projects) + 1, sizeof *self->rows);
    json_object_foreach(projects, name, value)
    {
        if (!json_is_string(value) || json_string_length(value) != self->test_count ||
            !are_letters(json_string_value(value), self->test_count))
            return reject_response("a project does not have one letter for each test", err);
        self->rows[self->row_count++] = (struct grid_row){name, json_string_value(value)};
    }
    qsort(self->rows, self->row_count, sizeof *self->rows, compare_rows);
    return 0;
}

static int read_failures(struct grid *self, struct err *err)
{
    const json_t *failures = json_object_get(self->json, "failures");
    size_t i;
    json_t *value;
    if (failures != NULL && !json_is_array(failures))
        return reject_response("failures is no array", err);
    self->failures = mem_new_array(json_array_size(failures) + 1, sizeof *self->failures);
    json_array_foreach(failures, i, value)
    {
        struct grid_failure *failure = &self->failures[self->failure_count++];
        failure->tests = read_strings(json_object_get(value, "tests"), &failure->test_count);
        failure->projects =
            read_strings(json_object_get(value, "projects"), &failure->project_count);
        failure->message = json_in_str(value, "message", "");
        if (failure->tests == NULL || failure->projects == NULL || failure->test_count == 0 ||
            failure->project_count == 0)
            return reject_response("a failure has no tests or no projects", err);
    }
    return 0;
}

static int read_all(struct grid *self, struct err *err)
{
    int64_t waiting = json_in_int(self->json, "waiting", -1);
    self->tests = read_strings(json_object_get(self->json, "tests"), &self->test_count);
    if (self->tests == NULL || waiting < 0)
        return reject_response(
            waiting < 0 ? "waiting is not a count" : "tests is not a list of names", err);
    self->waiting = (size_t)waiting;
    int rc = read_rows(self, err);
    return rc != 0 ? rc : read_failures(self, err);
}

int grid_read(struct grid *out, const char *json, size_t len, struct err *err)
{
    *out = (struct grid){.json = json_in_parse(json, len, err)};
    if (out->json == NULL)
        return err_set(err, ERR_CORRUPT, "the node's response is not JSON");
    int rc = read_all(out, err);
    if (rc != 0)
        grid_fini(out);
    return rc;
}

bool grid_credit(const struct grid *self, const char *project, const char *test,
                 struct grid_credit *out)
{
    const json_t *cell =
        json_object_get(json_object_get(json_object_get(self->json, "partial"), project), test);
    if (cell != NULL)
        *out =
            (struct grid_credit){json_in_real(cell, "earned", 0), json_in_real(cell, "points", 0)};
    return cell != NULL;
}

void grid_fini(struct grid *self)
{
    for (size_t i = 0; i < self->failure_count; i++) {
        free(self->failures[i].tests);
        free(self->failures[i].projects);
    }
    free(self->failures);
    free(self->rows);
    free(self->tests);
    json_decref(self->json);
    *self = (struct grid){0};
}

/* submit_run: parses the options for running tests. An option's row in `doc_options_rows` gives its
 * type, limits and error message, and the row's `form` selects the parser. */
#include "node/submit/submit_run.h"

#include "node/doc/arena.h"
#include "node/doc/doc_options.h"
#include "node/prepare/job_options.h"
#include "node/submit/submit_paths.h"
#include "proto/base/mem.h"
#include "runner/services/services.h"

#include <assert.h>
#include <string.h>

static int refuse_option(struct err *err, const char *name, const char *why)
{
    assert(why);
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-option", "options: %s %s", name, why);
}

static int read_text(const char **out, struct arena *arena, const struct doc_option *row,
                     const json_t *value, struct err *err)
{
    const char *text = json_string_value(value);
    size_t max_bytes = row->field.type == FIELD_TYPE_TEXT ? row->field.limit : DOC_TEXT_MAX;
    if (!text || (row->fits && !row->fits(text)))
        return refuse_option(err, row->field.key, row->why);
    if (strlen(text) > max_bytes)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-option",
                          "options: %s has a string of more than %zu bytes", row->field.key,
                          max_bytes);
    *out = arena_text(arena, text, max_bytes);
    return 0;
}

static int read_list(struct doc_words *out, struct arena *arena, const struct doc_option *row,
                     const json_t *list, struct err *err)
{
    if (!json_is_array(list))
        return refuse_option(err, row->field.key, row->why);
    if (json_array_size(list) > row->field.limit)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-option",
                          "options: %s must be a list of at most %u strings", row->field.key,
                          (unsigned)row->field.limit);
    const char **items = arena_take_array(arena, json_array_size(list), sizeof *items);
    for (size_t i = 0; i < json_array_size(list); i++)
        if (read_text(&items[i], arena, row, json_array_get(list, i), err))
            return (int)err->code;
    *out = (struct doc_words){items, json_array_size(list)};
    return 0;
}

static int read_plain(struct doc_option_value *out, struct arena *arena,
                      const struct doc_option *row, const json_t *value, struct err *err)
{
    if (row->field.type == FIELD_TYPE_TEXT)
        return read_text(&out->text, arena, row, value, err);
    if (row->field.type == FIELD_TYPE_TEXTS)
        return read_list(&out->list, arena, row, value, err);
    if (row->field.type == FIELD_TYPE_BOOL) {
        out->number = json_is_true(value);
        return json_is_boolean(value) ? 0
                                      : refuse_option(err, row->field.key, "must be true or false");
    }
    out->number = json_integer_value(value);
    if (json_is_integer(value) && out->number >= row->min && out->number <= row->max)
        return 0;
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-option",
                      "options: %s must be a whole number from %d to %d", row->field.key, row->min,
                      row->max);
}

static int read_variables(struct doc_words *out, struct arena *arena, const json_t *value,
                          struct err *err)
{
    json_t *object = (json_t *)(uintptr_t)value; /* iterating does not modify the object */
    size_t count = 0;
    if (!json_is_object(object) || json_object_size(object) > DOC_WORDS_MAX)
        return refuse_option(err, "variables",
                             "must be an object with at most 128 names and their values");
    const char **items = arena_take_array(arena, json_object_size(object), sizeof *items);
    for (void *at = json_object_iter(object); at; at = json_object_iter_next(object, at)) {
        const char *name = json_object_iter_key(at);
        const char *text = json_string_value(json_object_iter_value(at));
        owned_mem char *definition = mem_printf("%s=%s", name, text ? text : "");
        if (!text || !variables_is_name(name, strlen(name)) || strlen(definition) > DOC_TEXT_MAX)
            return refuse_option(err, "variables",
                                 "must have names of variables, and strings of up to 2 KB");
        items[count++] = arena_text(arena, definition, DOC_TEXT_MAX);
    }
    *out = (struct doc_words){items, count};
    return 0;
}

static int read_services(int64_t *out, const json_t *list, struct err *err)
{
    owned_mem char *known = service_name_set(UINT32_MAX);
    owned_mem char *why = mem_printf("must be a list of these names: %s", known);
    *out = 0;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *name = json_string_value(json_array_get(list, i));
        if (!name || !service_find(name))
            return refuse_option(err, "services", why);
        *out |= service_find(name);
    }
    return json_is_array(list) ? 0 : refuse_option(err, "services", why);
}

static int read_choice(int64_t *out, const struct doc_option *row, const json_t *value,
                       struct err *err)
{
    const char *word = json_string_value(value);
    for (*out = 0; word && *out < DOC_OPTION_CHOICES_MAX; ++*out)
        if (row->choices[*out] && strcmp(row->choices[*out], word) == 0)
            return 0;
    return refuse_option(err, row->field.key, row->why);
}

static int read_date(const char **out, struct arena *arena, const struct doc_option *row,
                     const json_t *value, struct err *err)
{
    char date[SETTING_DATE_TEXT];
    if (!json_is_string(value) || !setting_read_date(json_string_value(value), date))
        return refuse_option(err, row->field.key, row->why);
    *out = arena_text(arena, date, sizeof date);
    return 0;
}

static int read_value(struct doc_option_value *out, struct arena *arena,
                      const struct doc_option *row, const json_t *value, struct err *err)
{
    switch (row->form) {
    case DOC_FORM_PLAIN:
        return read_plain(out, arena, row, value, err);
    case DOC_FORM_CHOICE:
        return read_choice(&out->number, row, value, err);
    case DOC_FORM_PATHS:
        return submit_paths_read(&out->list, arena, value, err);
    case DOC_FORM_VARIABLES:
        return read_variables(&out->list, arena, value, err);
    case DOC_FORM_SERVICES:
        return read_services(&out->number, value, err);
    case DOC_FORM_DATE:
        return read_date(&out->text, arena, row, value, err);
    case DOC_FORM_RESERVED:
        if (read_plain(out, arena, row, value, &(struct err)ERR_INIT) == 0 && out->number == 0)
            return 0;
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-option", "options: %s: %s", row->field.key,
                          row->why);
    case DOC_FORM_DERIVED:
        break;
    }
    return ERR_NOT_FOUND;
}

int submit_run_read(struct doc_options *out, struct arena *arena, const char *name,
                    const json_t *value, struct err *err)
{
    const struct doc_option *row = doc_options_rows, *end = row + doc_options_row_count;
    struct doc_option_value read = {0};
    while (row < end && strcmp(row->field.key, name) != 0)
        row++;
    int rc = row < end ? read_value(&read, arena, row, value, err) : ERR_NOT_FOUND;
    if (rc)
        return rc;
    doc_options_set(out, row, read);
    if (strcmp(name, "dist") == 0) /* documents store "no" under a key of its own */
        out->is_undivided = out->dist == DOC_DIST_AS_SET;
    return 0;
}

void submit_run_put_names(struct buf *out)
{
    for (size_t i = 0; i < doc_options_row_count; i++) {
        const struct doc_option *row = &doc_options_rows[i];
        if (row->form != DOC_FORM_RESERVED && row->form != DOC_FORM_DERIVED)
            buf_printf(out, "%s ", row->field.key);
    }
}

int submit_run_check(const struct doc_req *req, struct err *err)
{
    const struct doc_options *options = &req->options;
    if (options->is_mirror && options->with.count > 0)
        return refuse_option(err, "with",
                             "is not allowed with mirror, which copies an environment");
    if (!doc_has_given_tests(req))
        return 0;
    for (size_t i = 0; i < options->pytest_arg_count; i++)
        if (!job_arg_allowed(options->pytest_args[i]))
            return err_refuse(err, ERR_UNPROCESSABLE, "bad-option",
                              "options: pytest_args: \"%.80s\" is not allowed with an "
                              "instructor's tests%s",
                              options->pytest_args[i],
                              strlen(options->pytest_args[i]) > 512 ? ": the limit is 512 bytes"
                                                                    : "");
    if (options->directory)
        return refuse_option(err, "directory", "is not allowed with an instructor's tests");
    if (options->is_independent)
        return refuse_option(err, "independent", "is not allowed with an instructor's tests");
    if (options->together.count > 0)
        return refuse_option(err, "together", "is not allowed with an instructor's tests");
    if (options->is_mirror)
        return refuse_option(err, "mirror", "is not allowed with an instructor's tests");
    if (options->tox && strcasecmp(options->tox, "none") != 0)
        return refuse_option(err, "tox", "is not allowed with an instructor's tests");
    if (options->coverage == DOC_COVERAGE_REPORT &&
        (req->grading->counts_own || req->grading->hidden_count > 0))
        return refuse_option(
            err, "coverage",
            "needs all tests in one process, so it cannot be combined with hidden tests or "
            "with own_tests = count");
    return 0;
}

/* form: text fields are buffered as they arrive, and interpreted together at the end, when the kind
 * of submission is known. The fields are also hashed into a digest, which tells a retry from
 * another request with the same Idempotency-Key. Buffers for secrets get their full size in
 * advance, so that growing them leaves no unwiped copy. */
#include "node/submit/form.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

#define TEXT_MAX    1024
#define UNKNOWN_MAX 16 /* unknown fields that are reported to the user */

static const struct {
    const char *name;
    size_t max_bytes;
    bool is_secret; /* never hashed into the stored digest, and never moved in memory */
} fields[FORM_UNKNOWN] = {
    [FORM_NAME] = {"name", .max_bytes = TEXT_MAX},
    [FORM_BY] = {"by", .max_bytes = TEXT_MAX},
    [FORM_OPTIONS] = {"options", .max_bytes = SUBMIT_OPTIONS_MAX},
    [FORM_ENV] = {"env", .max_bytes = (size_t)2 * VARIABLES_BYTES, .is_secret = true},
    [FORM_LAYOUT] = {"layout", .max_bytes = TEXT_MAX},
    [FORM_JSON] = {FORM_JSON_FIELD, .max_bytes = GIT_REQUEST_MAX - 1, .is_secret = true},
};

static const char *field_name(unsigned field)
{
    return field < SUBMIT_ARCHIVES ? submit_archive_name(field) : fields[field].name;
}

static bool has_field(const struct submit_form *self, unsigned field)
{
    return self->seen >> field & 1;
}

void submit_form_init(struct submit_form *out, struct submit_input *input)
{
    assert(input->kind != SUBMIT_SEARCH && input->kind != SUBMIT_REPOSITORIES);
    *out = (struct submit_form){.input = input};
    hash_init(&out->hashing);
}

void submit_form_fini(struct submit_form *self)
{
    for (size_t i = 0; i < countof(self->texts); i++) {
        if (self->texts[i].capacity)
            explicit_bzero(self->texts[i].data, self->texts[i].capacity);
        buf_fini(&self->texts[i]);
    }
}

/* ---- the fields ------------------------------------------------------------------------------ */

int submit_form_begin(struct submit_form *self, const char *name, const char *filename,
                      struct err *err)
{
    struct submit_input *input = self->input;
    unsigned field = 0;
    while (field < FORM_UNKNOWN && strcmp(field_name(field), name) != 0)
        field++;
    bool is_repeated = field != FORM_UNKNOWN && has_field(self, field);
    if (is_repeated && field >= SUBMIT_ARCHIVES)
        return err_refuse(err, ERR_INVALID, "field-twice", "the field \"%s\" is present twice",
                          name);
    self->field = field;
    self->seen |= 1u << field;
    if (field != FORM_JSON)
        hash_update(&self->hashing, name, strlen(name) + 1);
    if (field < SUBMIT_ARCHIVES)
        input->has_archive[field] = true;
    if (field == SUBMIT_PROJECTS && is_repeated)
        mem_free_at(&input->filename);
    else if (field == SUBMIT_PROJECTS && filename)
        input->filename = mem_strdup(filename);
    if (field == FORM_UNKNOWN && input->unknown_fields.count < UNKNOWN_MAX)
        opt_list_add(&input->unknown_fields, name);
    if (field != FORM_UNKNOWN && fields[field].is_secret)
        buf_reserve(&self->texts[field], fields[field].max_bytes + 1);
    return 0;
}

int submit_form_data(struct submit_form *self, const void *bytes, size_t len, struct err *err)
{
    unsigned field = self->field;
    assert(has_field(self, field));
    if (field == FORM_UNKNOWN || !fields[field].is_secret)
        hash_update(&self->hashing, bytes, len);
    if (field < SUBMIT_ARCHIVES || field == FORM_UNKNOWN)
        return 0;
    if (self->texts[field].len + len > fields[field].max_bytes)
        return err_refuse(err, ERR_TOO_LARGE, "field-too-large", "a field has more than %zu bytes",
                          fields[field].max_bytes);
    buf_append(&self->texts[field], bytes, len);
    return 0;
}

void submit_form_end(struct submit_form *self)
{
    if (self->field != FORM_JSON)
        hash_update(&self->hashing, "\0end", 5);
}

void submit_form_name_file(struct submit_form *self, const char *path)
{
    hash_update(&self->hashing, path, strlen(path) + 1);
}

/* ---- the whole form -------------------------------------------------------------------------- */

static char *copy_text(const char *text) { return text && *text ? mem_strdup(text) : NULL; }

static int read_options(struct submit_form *self, const char *text, size_t len, struct err *err)
{
    struct submit_options *options = &self->input->options;
    const struct buf *layout = &self->texts[FORM_LAYOUT];
    if (submit_options_read(options, text, len, err) ||
        submit_check_by(buf_str(&self->texts[FORM_BY]), err))
        return err->code;
    if (layout->len > 0 && !submit_read_layout(buf_str(layout), &options->layout))
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-option",
                          "the field \"layout\" must be one, class, whole or auto");
    return 0;
}

static int read_options_of_json(struct submit_form *self, const char *options, struct err *err)
{
    return read_options(self, options ? options : "", options ? strlen(options) : 0, err);
}

static int finish_archive(struct submit_form *self, struct err *err)
{
    struct submit_input *input = self->input;
    struct buf *options = &self->texts[FORM_OPTIONS];
    if (!has_field(self, SUBMIT_PROJECTS) && input->kind != SUBMIT_CHECK)
        return err_refuse(
            err, ERR_INVALID, "field-missing",
            "the form has no field \"file\" with the zip of projects, nor \"projects\"");
    hash_final(&self->hashing, &input->digest);
    input->name = copy_text(buf_str(&self->texts[FORM_NAME]));
    input->by = copy_text(buf_str(&self->texts[FORM_BY]));
    if (input->kind == SUBMIT_ARCHIVE &&
        rerun_request_take_changes(&input->rerun, options, &input->rerun_of, err))
        return err->code;
    return read_options(self, buf_str(options), options->len, err);
}

static int finish_check(struct submit_form *self, struct err *err)
{
    if (has_field(self, SUBMIT_TESTS) && !has_field(self, SUBMIT_PROJECTS) &&
        !has_field(self, FORM_JSON))
        return finish_archive(self, err);
    return err_refuse(err, ERR_INVALID,
                      has_field(self, SUBMIT_TESTS) ? "field-mixed" : "field-missing",
                      "a check takes the field \"tests\", perhaps \"solution\", and no projects");
}

static int finish_repositories(struct submit_form *self, struct err *err)
{
    const unsigned in_json = 1u << SUBMIT_PROJECTS | 1u << FORM_NAME | 1u << FORM_BY |
                             1u << FORM_OPTIONS | 1u << FORM_LAYOUT;
    struct submit_input *input = self->input;
    struct buf *json = &self->texts[FORM_JSON];
    if (input->kind == SUBMIT_PREVIEW)
        return err_refuse(err, ERR_UNPROCESSABLE, "unprocessable",
                          "the content of repositories is known only after they are cloned");
    if (self->seen & in_json)
        return err_refuse(err, ERR_INVALID, "field-mixed",
                          "the field \"projects\" can only be combined with \"tests\", "
                          "\"solution\" and \"env\"; put a name and options into its JSON, and "
                          "send a zip as another evaluation");
    input->kind = SUBMIT_REPOSITORIES;
    if (git_request_read(&input->git, json->data, json->len, err))
        return err->code;
    input->digest = input->git.digest;
    if (has_field(self, SUBMIT_TESTS)) {
        hash_update(&self->hashing, &input->git.digest, sizeof input->git.digest);
        hash_final(&self->hashing, &input->digest);
    }
    input->name = copy_text(input->git.name);
    input->by = copy_text(input->git.by);
    return read_options_of_json(self, input->git.options, err);
}

static int check_rerun_fields(const struct submit_form *self, struct err *err)
{
    const struct rerun_request *rerun = &self->input->rerun;
    const unsigned marking = 1u << SUBMIT_TESTS | 1u << SUBMIT_SOLUTION;
    const unsigned meaningful =
        marking | 1u << SUBMIT_PROJECTS | 1u << FORM_OPTIONS | 1u << FORM_JSON | 1u << FORM_ENV;
    if (has_field(self, FORM_NAME))
        return err_refuse(
            err, ERR_UNPROCESSABLE, "unprocessable",
            "the field \"name\" is taken from the earlier evaluation; to change it, send "
            "a new evaluation");
    if ((self->seen & marking) &&
        (rerun->is_failed || rerun->project_count > 0 || rerun->has_changes))
        return err_refuse(
            err, ERR_UNPROCESSABLE, "unprocessable",
            "new tests or a new solution mark the whole class again, so the rerun cannot be "
            "limited to failures, to some projects or to changed files");
    if (self->input->rerun.has_changes && !has_field(self, SUBMIT_PROJECTS))
        return err_refuse(err, ERR_INVALID, "field-missing",
                          "changes: the form has no field \"file\" with the changed files");
    if (self->seen && !(self->seen & meaningful))
        return err_refuse(err, ERR_INVALID, "field-missing",
                          "the form has no field \"file\" with a zip of projects");
    return 0;
}

/* A rerun's request is the whole body, or the field `options`, or absent. */
static int finish_rerun(struct submit_form *self, struct err *err)
{
    struct submit_input *input = self->input;
    const struct buf *json = &self->texts[has_field(self, FORM_JSON) ? FORM_JSON : FORM_OPTIONS];
    if (rerun_request_read(&input->rerun, buf_str(json), json->len, err) ||
        check_rerun_fields(self, err))
        return err->code;
    input->rerun.has_tests = has_field(self, SUBMIT_TESTS);
    input->rerun.has_solution = has_field(self, SUBMIT_SOLUTION);
    hash_update(&self->hashing, &input->rerun_of, sizeof input->rerun_of);
    hash_update(&self->hashing, buf_str(json), json->len);
    hash_final(&self->hashing, &input->digest);
    input->by = copy_text(input->rerun.by ? input->rerun.by : buf_str(&self->texts[FORM_BY]));
    return read_options_of_json(self, input->rerun.options, err);
}

int submit_form_finish(struct submit_form *self, struct err *err)
{
    struct buf *env = &self->texts[FORM_ENV];
    if (env->len > 0 && variables_read(&self->input->env, env->data, env->len, err))
        return err->code;
    if (self->input->kind == SUBMIT_RERUN)
        return finish_rerun(self, err);
    if (self->input->kind == SUBMIT_CHECK)
        return finish_check(self, err);
    return has_field(self, FORM_JSON) ? finish_repositories(self, err) : finish_archive(self, err);
}

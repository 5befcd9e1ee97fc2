/* stages_survey: the stages around the survey, a sandboxed job that detects the format of an
 * instructor's tests (survey.h). The first stage writes the job's input (the "question") and reads
 * its report. The other two unpack the archives that the job may have written: a model solution,
 * and the tests with their answers concealed. */
#include "node/submit/stages.h"

#include "node/score/vault.h"
#include "proto/base/ini.h"
#include "proto/base/mem.h"

#include <string.h>

/* The instructor's tests; NULL if there are none. */
static struct intake_project *tests_of(struct submit *self)
{
    struct intake_result *tests = &self->unpacked[SUBMIT_TESTS];
    return tests->project_count > 0 && tests->projects[0].given ? &tests->projects[0] : NULL;
}

static bool has_own_solution(const struct submit *self, const struct given *given)
{
    return self->input.has_archive[SUBMIT_SOLUTION] || doc_hash_is_set(&given->solution.bundle);
}

/* ---- running the survey ---------------------------------------------------------------------- */

static int put_row(void *arg, const struct ini_row *row, struct err *err)
{
    (void)err;
    ini_put_row(arg, row);
    return 0;
}

static void put_question(const struct submit *self, const struct given *given, struct buf *out)
{
    const struct submit_earlier *earlier = &self->input.options.earlier;
    struct setting_sources sources;
    struct json_out *json = &(struct json_out){0};
    submit_grading_gather(&sources, given, &self->input.options);
    struct setting_value timeout = setting_resolve(&sources, SETTING_TEST_TIMEOUT);
    json_out_init(json, out);
    json_out_open_object(json);
    json_out_key_bool(json, "has_solution", has_own_solution(self, given) || earlier->has_solution);
    json_out_key_array(json, "modules");
    for (size_t i = 0; i < given->module_count; i++)
        json_out_str(json, given->modules[i]);
    json_out_close_array(json);
    if (given->gone) {
        json_out_key(json, "gone");
        json_out_value(json, given->gone);
    }
    json_out_key_str(json, "settings_path", given->settings ? given->settings_path : "");
    json_out_key_bool(json, "inherits_settings", given->inherited_line == 1);
    json_out_key_array(json, "rows");
    if (given->settings)
        ini_read_all(given->settings, put_row, json); /* submit_stage_check refuses its mistakes */
    json_out_close_array(json);
    if (timeout.origin != FROM_DEFAULT)
        json_out_key_real(json, "test_timeout", timeout.number / 1e3, 3);
    json_out_close_object(json);
}

static int start_survey(struct submit *self, const struct submit_facts *facts,
                        struct submit_effect *out, struct err *err)
{
    const struct intake_project *tests = tests_of(self);
    (void)facts;
    (void)err;
    if (!tests)
        return 0;
    put_question(self, tests->given, &self->question);
    *out = (struct submit_effect){
        .kind = SUBMIT_SURVEY, .tests = tests, .question = buf_str(&self->question)};
    return 0;
}

static int on_report(struct submit *self, const struct submit_event *event,
                     const struct submit_facts *facts, struct err *err)
{
    (void)facts;
    if (event->err)
        return (*err = *event->err).code;
    struct given *given = tests_of(self)->given;
    int rc = given_apply_survey(given, event->report, err);
    return rc && given->inherited_line == 1 ? err_wrap(err, "with the previous testmesh.ini") : rc;
}

const struct submit_stage submit_stage_survey = {start_survey, on_report};

/* ---- the survey's archives ------------------------------------------------------------------- */

static struct submit_effect make_unpack_effect(enum submit_archive archive)
{
    return (struct submit_effect){.kind = SUBMIT_UNPACK,
                                  .archive = archive,
                                  .is_of_survey = true,
                                  .intake = {.layout = INTAKE_LAYOUT_WHOLE}};
}

/* Unpacks the solution that the survey has extracted, unless the instructor has supplied one. */
static int unpack_solution(struct submit *self, const struct submit_facts *facts,
                           struct submit_effect *out, struct err *err)
{
    const struct intake_project *tests = tests_of(self);
    (void)facts;
    (void)err;
    if (tests && json_in_bool(tests->given->survey, "has_solution", false) &&
        !has_own_solution(self, tests->given))
        *out = make_unpack_effect(SUBMIT_SOLUTION);
    return 0;
}

static int on_solution(struct submit *self, const struct submit_event *event,
                       const struct submit_facts *facts, struct err *err)
{
    (void)facts;
    if (event->err) {
        *err = *event->err;
        return err_wrap(err, "the solution in the tests");
    }
    self->unpacked[SUBMIT_SOLUTION] = *event->unpacked;
    *event->unpacked = (struct intake_result){0};
    return 0;
}

const struct submit_stage submit_stage_derive_solution = {unpack_solution, on_solution};

static int unpack_tests(struct submit *self, const struct submit_facts *facts,
                        struct submit_effect *out, struct err *err)
{
    (void)facts;
    (void)err;
    if (vault_exists(&self->grading.doc))
        *out = make_unpack_effect(SUBMIT_TESTS);
    return 0;
}

static int on_tests(struct submit *self, const struct submit_event *event,
                    const struct submit_facts *facts, struct err *err)
{
    struct intake_project *tests = tests_of(self);
    (void)facts;
    if (event->err) {
        *err = *event->err;
        return err_wrap(err, "tests");
    }
    struct intake_project *concealed = &event->unpacked->projects[0];
    free(tests->path);
    tests->path = steal_ptr(&concealed->path);
    tests->bundle = concealed->bundle;
    tests->tree = concealed->tree;
    return 0;
}

const struct submit_stage submit_stage_conceal = {unpack_tests, on_tests};

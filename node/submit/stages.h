/* stages: the steps of which submit.c composes each kind of submission. An application may
 * combine them with stages of its own, in `submit_input.stages`. */
#ifndef NODE_SUBMIT_STAGES_H
#define NODE_SUBMIT_STAGES_H

#include "node/submit/submit.h"

#define SUBMIT_STAGE_AGAIN 1 /* from finish(): begin the same stage again */

/* One stage of a submission. Both functions return 0, or an error that refuses the submission. A
 * stage can also end the submission by setting `outcome.kind`. */
struct submit_stage {
    /* Starts the stage. It may request I/O by setting an effect in `out`; otherwise the next stage
     * begins at once. */
    int (*begin)(struct submit *self, const struct submit_facts *facts, struct submit_effect *out,
                 struct err *err);
    /* Receives the effect's result. May be NULL if `begin` never sets an effect. */
    int (*finish)(struct submit *self, const struct submit_event *event,
                  const struct submit_facts *facts, struct err *err);
};

/* stages_accept.c: check that the request is allowed and is not a retry; store its files, and give
 * the evaluation to the mesh. */
extern const struct submit_stage submit_stage_admit;
extern const struct submit_stage submit_stage_look_up_key;
extern const struct submit_stage submit_stage_store;
extern const struct submit_stage submit_stage_announce;
extern const struct submit_stage submit_stage_preview;

/* stages_unpack.c: turn archives, URLs or the programs of a stress test into projects. */
extern const struct submit_stage submit_stage_unpack_projects;
extern const struct submit_stage submit_stage_unpack_tests;
extern const struct submit_stage submit_stage_unpack_solution;
extern const struct submit_stage submit_stage_name_repositories;
extern const struct submit_stage submit_stage_pack_programs;

/* stages_survey.c: detect the format of the instructor's tests, extract a solution from them, and
 * conceal the answers in them. */
extern const struct submit_stage submit_stage_survey;
extern const struct submit_stage submit_stage_derive_solution;
extern const struct submit_stage submit_stage_conceal;

/* stages_check.c: validate the settings, refuse `grading.slips` unless the request is forced, and
 * add the empty project and the solution as control runs. */
extern const struct submit_stage submit_stage_check;
extern const struct submit_stage submit_stage_refuse_slips;
extern const struct submit_stage submit_stage_add_controls;

/* stages_rerun.c: take files and results from an earlier evaluation. */
extern const struct submit_stage submit_stage_read_changed, submit_stage_read_earlier;
extern const struct submit_stage submit_stage_read_logs;
extern const struct submit_stage submit_stage_fetch_base;
extern const struct submit_stage submit_stage_find_earlier;
extern const struct submit_stage submit_stage_merge_earlier;
extern const struct submit_stage submit_stage_fetch_kept;
extern const struct submit_stage submit_stage_read_marking;
extern const struct submit_stage submit_stage_take_solution;

/* stages_series.c: refuse a rerun that would drop the tests or submissions of a later one. */
extern const struct submit_stage submit_stage_list_series;
extern const struct submit_stage submit_stage_read_series;

/* stages_repeat.c: refuse a new evaluation that repeats a class with adjustments or points. */
extern const struct submit_stage submit_stage_list_marked;
extern const struct submit_stage submit_stage_read_marked;

/* stages_inherit.c: relate new tests to those that they replace. */
extern const struct submit_stage submit_stage_fetch_previous;
extern const struct submit_stage submit_stage_inherit;
extern const struct submit_stage submit_stage_compare_previous;

/* Says that the uploaded tests replace those of `previous`, the evaluation `base_id`, and notes
 * its time limit and whether it has a solution in `options.earlier`. */
void submit_replace_tests(struct submit *self, const struct doc *previous);

/* Whether the uploaded tests lack a section [hidden], and so inherit the previous settings. */
bool submit_needs_previous(const struct submit *self);

/* Refuses new tests because the previous ones cannot be had. Returns ERR_UNAVAILABLE. */
int submit_refuse_inheriting(const struct submit *self, struct err *err) ERR_CHECKED;

/* Returns the name of the new evaluation, borrowed from `input` or static. */
const char *submit_request_name(const struct submit_input *input);

/* Returns an owned array of the uploaded projects, followed by the controls (the empty project and
 * the solution). They borrow from `self`. */
struct doc_project *submit_request_projects(const struct submit *self);

/* submit_request.c: builds the request with which the new document begins. `out` needs delta_fini()
 * even after an error. Errors: ERR_UNPROCESSABLE "python-missing". */
extern const struct submit_stage submit_stage_build_request;
int submit_request_build(const struct submit *self, const struct submit_facts *facts,
                         struct delta *out, struct err *err) ERR_CHECKED;

#endif

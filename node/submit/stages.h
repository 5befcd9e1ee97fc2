/* stages: the steps of which submit.c composes each kind of submission. An application may
 * combine them with stages of its own, in `submit_input.stages`. */
#ifndef NODE_SUBMIT_STAGES_H
#define NODE_SUBMIT_STAGES_H

#include "node/submit/submit.h"

#define STAGE_AGAIN 1 /* from finish(): begin the same stage again */

/* Both functions return 0, or an error that refuses the submission. A stage ends the submission in
 * another way by setting `outcome.kind`. */
struct submit_stage {
    /* May set an effect in `out`; if it does not, the next stage begins. */
    int (*begin)(struct submit *self, const struct submit_facts *facts, struct submit_effect *out,
                 struct err *err);
    /* When the effect has returned. */
    int (*finish)(struct submit *self, const struct submit_event *event,
                  const struct submit_facts *facts, struct err *err);
};

/* stages_accept.c */
extern const struct submit_stage stage_admit;
extern const struct submit_stage stage_look_up_key;
extern const struct submit_stage stage_store;
extern const struct submit_stage stage_announce;
extern const struct submit_stage stage_preview;

/* stages_unpack.c */
extern const struct submit_stage stage_unpack_projects;
extern const struct submit_stage stage_unpack_tests;
extern const struct submit_stage stage_unpack_solution;
extern const struct submit_stage stage_name_repositories;
extern const struct submit_stage stage_pack_programs;

/* stages_survey.c */
extern const struct submit_stage stage_survey;
extern const struct submit_stage stage_derive_solution;
extern const struct submit_stage stage_conceal;

/* stages_check.c */
extern const struct submit_stage stage_check;
extern const struct submit_stage stage_add_controls;

/* stages_rerun.c */
extern const struct submit_stage stage_read_changed, stage_read_earlier;
extern const struct submit_stage stage_read_logs;
extern const struct submit_stage stage_fetch_base;
extern const struct submit_stage stage_find_earlier;
extern const struct submit_stage stage_merge_earlier;
extern const struct submit_stage stage_fetch_kept;

/* submit_request.c: fills `out` (delta_fini) with the request of the new document, also after an
 * error. Errors: ERR_UNAVAILABLE "mesh-upgrading". */
extern const struct submit_stage stage_build_request;
int submit_request_build(const struct submit *self, const struct submit_facts *facts,
                         struct delta *out, struct err *err) ERR_CHECKED;

#endif

/* submit_grading: determines how a submission is marked: points, hidden tests, time limits and the
 * scale. It combines the request's options, the instructor's testmesh.ini, and the survey that
 * detected the tests' format (survey.h). It does no I/O. */
#ifndef NODE_SUBMIT_SUBMIT_GRADING_H
#define NODE_SUBMIT_SUBMIT_GRADING_H

#include "node/submit/submit_options.h"
#include "proto/base/message.h"
#include "proto/base/opt.h"
#include "runner/intake/given/given.h"

struct submit_note {
    char *path;
    char *why;
    enum message message;
};

struct submit_grading {
    struct opt_list variables;     /* NAME=VALUE, of the section [env] */
    char *python;                  /* the key `python` of testmesh.ini, or NULL */
    char *folder;                  /* the key `folder`, or NULL */
    bool has_submission;           /* the key `submission` has been read */
    char *setup;                   /* the key `setup`, or NULL */
    char as_of[SETTING_DATE_TEXT]; /* the key `as_of`, or "" */
    uint32_t services;             /* the key `services`, as a bit set */
    struct doc_grading doc;        /* the result; borrows from the other fields and from `given` */
    bool is_stated;                /* `doc` has settings, so the document must store it */
    struct opt_list formats;
    struct opt_list listed; /* the test functions that the survey found */
    struct opt_list uses;   /* as in struct doc_grading */
    struct opt_list slips;  /* a sentence for each kind of likely mistake in the tests */
    struct submit_earlier earlier;
    struct buf placement;
    struct doc_points *points;
    struct doc_hidden *hidden;
    uint32_t *runs;
    size_t point_capacity;
    size_t hidden_capacity;
    struct submit_note *notes; /* remarks for the user, such as repeated keys */
    size_t note_count;
    size_t note_capacity;
    const char *path;             /* the path of testmesh.ini, for messages */
    const char *solution_problem; /* why its key `solution` is invalid; or NULL */
    unsigned inherited_line;      /* its first line that comes from the previous tests; or 0 */
};

/* Initializes `self`. `given` describes the instructor's tests, or is NULL without any; it must
 * outlive `self`. Options override testmesh.ini. Call submit_grading_fini() even after an error.
 * Errors: ERR_UNPROCESSABLE "bad-settings" with file and line, or "tests-refused". */
int submit_grading_read(struct submit_grading *self, const struct given *given,
                        const struct submit_options *options, struct err *err) ERR_CHECKED;

/* Fills `out` with what the options, testmesh.ini and the earlier evaluation say about marking,
 * in the mode IN_CLASS. Invalid lines are skipped. The survey need not have run. */
void submit_grading_gather(struct setting_sources *out, const struct given *given,
                           const struct submit_options *options);

/* Whether that line of testmesh.ini comes from the previous tests. */
bool submit_grading_inherits(const struct submit_grading *self, unsigned line);

/* Adds a note about the tests as a whole. Copies `text`. */
void submit_grading_note(struct submit_grading *self, const char *text);

/* Likewise, for something that the tests lose of the previous ones. It also becomes a warning. */
void submit_grading_warn(struct submit_grading *self, const char *text);

/* Adds a note for each unknown form field, with a suggestion if the name looks like a typo. */
void submit_grading_note_fields(struct submit_grading *self, const struct opt_list *names);

/* Notes the time limits of the request that exceed `limit_ms`, the node's limit of a module. */
void submit_grading_note_limit(struct submit_grading *self, uint32_t timeout_s, uint64_t limit_ms);

/* Adds the warning that the projects' code can read the secret variables. */
void submit_grading_note_env(struct submit_grading *self);

void submit_grading_fini(struct submit_grading *self);

/* Reads "2", "2.5" or "2,5" as thousandths, at most DOC_POINTS_MAX. */
bool submit_read_points(const char *text, uint32_t *milli);

#endif

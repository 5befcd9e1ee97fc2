/* doubts: checks the instructor's tests against the controls and the class, and finds the reasons
 * to doubt the marks, or to give none. Pure. */
#ifndef NODE_SCORE_DOUBTS_H
#define NODE_SCORE_DOUBTS_H

#include "node/score/weights.h"

/* Fills the warnings, `withheld` and `is_undecided` of `summary`, takes the marks away where either
 * is set, and widens its `grading` where a row of hidden tests names no test. `summary` has its
 * marks but no sums yet. Does nothing under the first rules. */
void doubts_find(struct summary *summary, const struct doc *doc, const struct weights *weights);

/* Adds a warning for each module whose failures count although the machine disturbed its last run.
 */
void doubts_find_disturbed(struct summary *summary);

/* Adds the warnings of caveats.h that apply, however many others there are. */
void doubts_find_caveats(struct summary *summary, const struct doc *doc);

/* Takes the mark from the complete summary of an attempt whose class has its marks withheld. */
void doubts_withhold_attempt(struct summary *summary);

/* ---- for the parts of this module ------------------------------------------------------------ */

struct doubts {
    struct summary *summary;
    const struct doc *doc;
    const struct weights *weights;
    size_t capacity;
    bool is_over; /* no result is to come */
};

/* `kind` is static; `path` is copied. */
void doubts_warn(struct doubts *self, const char *kind, const char *path, char *why_owned);

/* The same, and nobody gets a mark. */
void doubts_withhold(struct doubts *self, const char *kind, const char *path, char *why_owned);

/* Withholds the marks, or only warns if the tests are trusted. `finding` follows "because", and
 * `advice` is whole sentences. Copies all texts but `kind`. */
void doubts_distrust(struct doubts *self, const char *kind, const char *path, const char *finding,
                     const char *advice);

/* doubts_class.c: the symptoms of symptoms.h, and the packages that the solution lacks. */
void doubts_check_class(struct doubts *self);

/* doubts_files.c: the instructor's files that replace submitted ones. */
void doubts_check_files(struct doubts *self);

/* doubts_runs.c: complete runs that are not complete, second runs that disagree or are lost, and
 * submitted files that could not be imported. */
void doubts_check_runs(struct doubts *self);

/* doubts_lines.c: rows of testmesh.ini that name no function. */
void doubts_check_lines(struct doubts *self);

#endif

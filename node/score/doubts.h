/* doubts: finds reasons to distrust the marks of an evaluation, while its summary is built. Each
 * doubt becomes a warning, and a serious one withholds all marks. The evidence is the results of
 * the class and of the controls, which are runs of the instructor's tests on an empty project and
 * on the model solution. Does no I/O. */
#ifndef NODE_SCORE_DOUBTS_H
#define NODE_SCORE_DOUBTS_H

#include "node/score/weights.h"

/* Fills the warnings, `withheld` and `is_undecided` of `summary`, and removes the marks if either
 * is set. If a line of [hidden] in testmesh.ini matches no test, extends `summary->grading` to hide
 * whole modules. Call it after the projects are marked, and before they are summed. Does nothing
 * for evaluations without RULE_CONTROL_RUNS. */
void doubts_find(struct summary *summary, const struct doc *doc, const struct weights *weights);

/* Adds a warning for each module whose failures count although the machine disturbed its last run.
 */
void doubts_find_disturbed(struct summary *summary);

/* Adds the warnings about how the mesh reached the result (disclaimers.h). The limit on the number
 * of warnings does not apply to them. Also warns of inherited versions that were lost, and of what
 * a rerun or new tests have lost. */
void doubts_find_disclaimers(struct summary *summary, const struct doc *doc);

/* Removes the mark from the complete summary of a student's attempt, because the marks of its
 * assignment are withheld. */
void doubts_withhold_attempt(struct summary *summary);

/* ---- internal to the doubts*.c files --------------------------------------------------------- */

struct doubts {
    struct summary *summary;
    const struct doc *doc;
    const struct weights *weights;
    size_t capacity;
    bool is_over; /* all projects and controls have finished */
};

/* Adds a warning, and takes ownership of its text. `kind` must be static; `path` is copied. */
void doubts_warn(struct doubts *self, const char *kind, const char *path, char *why_owned);

/* Like doubts_warn(), and also withholds all marks. */
void doubts_withhold(struct doubts *self, const char *kind, const char *path, char *why_owned);

/* Withholds all marks, or only warns if the instructor passed --trust-tests. `finding` is a clause
 * to follow "because", and `advice` is whole sentences. Copies all texts but `kind`. */
void doubts_distrust(struct doubts *self, const char *kind, const char *path, const char *finding,
                     const char *advice);

/* The same if the advice is to set `folder`, which a rerun cannot change. */
void doubts_distrust_folder(struct doubts *self, const char *finding, const char *advice);

/* Returns the static sentence, after a space, with the command that marks a class again; "" for an
 * assignment or a check. */
const char *doubts_rerun_advice(const struct doubts *self);

/* Whether the function adds to the maximum, and whether any student passes all of it. */
bool doubts_counts_for_maximum(const struct weights_function *function);
bool doubts_is_passed(const struct weights_function *function);

/* A file of the instructor's that replaces or shadows one of the project `p`. */
struct doubts_clash {
    const char *file;
    const char *version; /* identifies the replaced Python module's content; else "" */
    const char *copy;    /* identifies the content of any replaced file; "" if it is not known */
    uint32_t p;
};

/* All clashes of one file; at least one. */
struct doubts_clashes {
    const struct doubts_clash *items;
    size_t count;
};

/* Checks whether the file seems to be a starter file. If so, removes the marks of the students who
 * have filled it in, warns and returns true (doubts_starters.c). */
bool doubts_check_starter(struct doubts *self, struct doubts_clashes clashes);

/* Warns of a file that withholds no mark. If most of its copies are equal, names the students who
 * have another. `finding` is a clause that begins with "the". */
void doubts_warn_of_clash(struct doubts *self, struct doubts_clashes clashes, const char *finding);

/* Checks for packages that the solution or the whole class lacks, and for tests that any project
 * passes (doubts_class.c). */
void doubts_check_class(struct doubts *self);

/* Checks for failures of the solution, or else for a file that the class cannot find
 * (doubts_solution.c). It replaces the other checks' rules about the solution. */
void doubts_check_solution(struct doubts *self);

/* Checks for files of the instructor that replace submitted ones (doubts_files.c). */
void doubts_check_files(struct doubts *self);

/* Checks for tests that fail because of where the instructor's files are placed
 * (doubts_misplaced.c). */
void doubts_check_misplaced(struct doubts *self);

/* Checks for runs of only a part of the tests, for runs without the hidden tests that disagree or
 * are lost, and for submitted files that could not be imported (doubts_runs.c). */
void doubts_check_runs(struct doubts *self);

/* Checks for lines of testmesh.ini that are unknown or match no test function (doubts_lines.c). */
void doubts_check_lines(struct doubts *self);

#endif

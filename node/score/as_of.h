/* as_of: the date of the packages that suits an old commit, and the texts about such dates. Pure.
 */
#ifndef NODE_SCORE_AS_OF_H
#define NODE_SCORE_AS_OF_H

#include "node/score/summary.h"

/* Writes the day of the commit in UTC, but none before mid-2019: earlier packages rarely run on a
 * supported Python. Returns false if `committed_s` is 0, or at most a year before `now_ms`. */
bool as_of_commit(uint32_t committed_s, uint64_t now_ms, char out[static DOC_DATE_TEXT]);

/* Appends "packages as of 2020-08-07", and "; with today's: ImportError …" if testmesh chose the
 * date. The project must have a date. */
void as_of_put(const struct summary_project *project, struct buf *out);

/* Says whether a date could cure an import that failed with `message`. With a lock file it changes
 * only the Python. */
bool as_of_could_help(const char *message, bool is_locked);

/* Says whether a date may choose among several Pythons. */
bool as_of_chooses_python(const struct doc_req *req);

/* Sets the fields of `project` that concern the date. `modules` are the project's. */
void as_of_fill(struct summary_project *project, const struct summary_module *modules,
                const struct doc *doc);

/* Appends the note on a date that testmesh has chosen or suggests; nothing if there is neither. */
void as_of_put_note(const struct summary_project *project, struct buf *out);

#endif

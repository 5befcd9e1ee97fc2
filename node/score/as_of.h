/* as_of: chooses and explains a package date. An old project may fail with today's packages, so it
 * can be installed with the versions that existed on a given day (--as-of). Preparation uses this
 * module to choose that day, and the summary to report or suggest it. Does no I/O. */
#ifndef NODE_SCORE_AS_OF_H
#define NODE_SCORE_AS_OF_H

#include "node/score/summary.h"
#include "proto/base/message.h"

/* Writes the day of the commit in UTC, but none before mid-2019: earlier packages rarely run on a
 * supported Python. Returns false if `committed_s` is 0, or at most a year before `now_ms`. */
bool as_of_commit(uint32_t committed_s, uint64_t now_ms, char out[static SETTING_DATE_TEXT]);

/* Appends "packages as of 2020-08-07", and "; with today's: ImportError …" if testmesh chose the
 * date. The project must have a date. */
void as_of_put(const struct summary_project *project, struct buf *out);

/* Returns whether older packages could cure an import that failed with `message`. `codes` are
 * as in struct doc_rec. If the project has a lock file (`is_locked`), a date changes only the
 * version of Python. */
bool as_of_could_help(const char *message, const char *codes, bool is_locked);

/* Returns whether a date may affect the version of Python: several are available, and the request
 * names none. */
bool as_of_chooses_python(const struct doc_req *req);

/* Sets the package date that `project` was installed with. If it had none and its `modules` have
 * failed, may set a suggested date instead. */
void as_of_fill(struct summary_project *project, const struct summary_module *modules,
                const struct doc *doc);

/* Appends the note on a date that testmesh has chosen or suggests; nothing if there is neither.
 * Returns its message. */
enum message as_of_put_note(const struct summary_project *project, struct buf *out);

#endif

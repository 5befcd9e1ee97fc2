/* skips: summarises why tests were skipped. Does no I/O.
 *
 * When a module ends, its most frequent reasons are stored in its result (`doc_rec.skips`) as lines
 * "COUNT REASON". A report adds these up for each project, without reading the lists of tests. */
#ifndef NODE_SCORE_SKIPS_H
#define NODE_SCORE_SKIPS_H

#include "node/score/summary.h"
#include "proto/base/json.h"

#define SKIPS_PERCENT     5 /* reasons are reported only above this share of skipped tests */
#define SKIPS_REASONS_MAX 8

/* Returns the text for `doc_rec.skips`, owned, or NULL if no skip has a reason. `tests` has one
 * JSON object per line and test. Secrets must be masked already, because reasons are truncated. */
char *skips_of_tests(const struct buf *tests);

/* Writes the field "skip_reasons" into an open object, if the project has more than SKIPS_PERCENT
 * of skips and some reason is known. The counts add up to the project's skips. */
void skips_put(const struct summary *summary, const struct summary_project *project,
               struct json_out *out);

#endif

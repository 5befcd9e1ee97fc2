/* skips: the reasons for which tests were skipped. Pure.
 *
 * `doc_rec.skips` has the most frequent reasons of one module, as lines "COUNT REASON", so that a
 * project's summary needs no list of tests. */
#ifndef NODE_SCORE_SKIPS_H
#define NODE_SCORE_SKIPS_H

#include "node/score/summary.h"
#include "proto/base/json.h"

#define SKIPS_PERCENT     5 /* of a project's tests may be skipped without a summary */
#define SKIPS_REASONS_MAX 8

/* Makes `doc_rec.skips` from a module's tests, as verdict_conclude() writes them. Secrets must be
 * masked already, because reasons are cut. Returns owned; NULL if no skip has a reason. */
char *skips_of_tests(const struct buf *tests);

/* Writes the field "skip_reasons" into an open object, if the project has more than SKIPS_PERCENT
 * of skips and some reason is known. The counts add up to the project's skips. */
void skips_put(const struct summary *summary, const struct summary_project *project,
               struct json_out *out);

#endif

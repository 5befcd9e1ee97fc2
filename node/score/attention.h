/* attention: why the marks of an evaluation or an assignment cannot simply be used. Lists, headings
 * and the client show it before the status, which may well be "done". Does no I/O. */
#ifndef NODE_SCORE_ATTENTION_H
#define NODE_SCORE_ATTENTION_H

#include "node/score/summary.h"
#include "proto/base/json.h"

/* All zero if nothing needs attention. */
struct attention {
    bool is_withheld;     /* nobody gets a mark */
    bool is_provisional;  /* another result may replace this one */
    size_t unmarked;      /* projects or students that have ended without a mark */
    uint64_t handed_back; /* tests whose results only `pytest --mesh` has */
};

/* A project lacks a mark only when its evaluation is done. An adjustment is a mark. */
bool attention_lacks_mark(const struct summary *summary, const struct summary_project *project);

struct attention attention_of(const struct summary *summary);

/* Writes the field "attention" with a few words, such as "marks withheld", or nothing. */
void attention_put(struct attention self, struct json_out *out);

#endif

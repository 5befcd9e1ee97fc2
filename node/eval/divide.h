/* divide: which files of a plan run in parts (node/score/parts.h), and how long each module takes.
 *
 * A node remembers the time of each slice of a long file beside the time of the file. Without
 * these, the slices count as equal. A file without any time is dealt (proto/base/slices.h), unless
 * a node of an earlier release may run it. */
#ifndef NODE_EVAL_DIVIDE_H
#define NODE_EVAL_DIVIDE_H

#include "node/eval/internal.h"

/* Owns the lists of a plan whose files may be divided; borrows their paths. */
struct division {
    struct doc_module *modules;
    struct slices *slices;
};

/* If the request asks for it, or leaves it to a project that `is_wished` it, slices all files of
 * `plan` and divides the long ones. `plan` then borrows from `out`, which is zero before. Returns a
 * static note if that is asked for and not possible, else NULL. */
const char *divide_plan(struct executor *executor, const struct doc *doc, bool project_wants_parts,
                        struct division *out, struct doc_plan *plan);
void divide_fini(struct division *self);

/* Adds what the run of a sliced module reported to its record, which then borrows `slice_ms`. */
void divide_record(struct slices range, const struct slices_report *report,
                   uint32_t slice_ms[static SLICES], struct doc_rec *rec);

/* Remembers the times of a record of `plan`, of a whole file or of a part. */
void divide_learn(struct executor *executor, const struct doc *doc, const struct doc_plan *plan,
                  const struct doc_rec *rec);

/* How long a module took, a whole file or a part, in ms; 0: not known. */
uint32_t divide_known_ms(const struct executor *executor, const struct doc *doc,
                         const struct doc_plan *plan, size_t m);

/* The same, or else a guess. */
uint32_t divide_estimate_ms(const struct executor *executor, const struct doc *doc,
                            const struct doc_plan *plan, size_t m, bool *is_measured);

#endif

/* divide: splits long test files into parts that can run on different slots, and estimates how long
 * each module takes. The executor calls it when it makes a project's plan (the list of its
 * modules), and when results arrive.
 *
 * The tests of a file fall into SLICES consecutive slices, and a part is a range of them. A node
 * remembers the time of each slice of a long file; without these times, the slices count as equal.
 * A file without any known time is dealt instead: its tests go to the parts in turn. */
#ifndef NODE_EVAL_DIVIDE_H
#define NODE_EVAL_DIVIDE_H

#include "node/eval/internal.h"

/* Owns the lists of a plan whose files may be divided; borrows their paths. */
struct division {
    struct doc_module *modules;
    struct slices *slices;
};

/* Divides the long files of `plan`, which then borrows from `out`. That must be zeroed. Returns a
 * static note for the user if division is impossible, else NULL. */
const char *divide_plan(struct executor *executor, const struct doc *doc, struct division *out,
                        struct doc_plan *plan);
void divide_fini(struct division *self);

/* Adds the times of the slices in `report` to a module's result `rec`, which then borrows
 * `slice_ms`. */
void divide_record(struct slices range, const struct slices_report *report,
                   uint32_t slice_ms[static SLICES], struct doc_rec *rec);

/* Remembers the times in the result of a file or part, for later estimates. */
void divide_learn(struct executor *executor, const struct doc *doc, const struct doc_plan *plan,
                  const struct doc_rec *rec);

/* Returns the remembered time of module number `m`, a file or a part; 0 if it is unknown. */
uint32_t divide_known_ms(const struct executor *executor, const struct doc *doc,
                         const struct doc_plan *plan, size_t m);

/* Like divide_known_ms(), but guesses an unknown time, and then clears `*is_measured`. */
uint32_t divide_estimate_ms(const struct executor *executor, const struct doc *doc,
                            const struct doc_plan *plan, size_t m, bool *is_measured);

#endif

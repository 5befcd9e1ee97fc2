/* doc_search: the parameters and results of a stress test (POST /stress), which the code calls a
 * search. Each round generates an input, and checks the tested program on it.
 *
 * A search is an evaluation of one project, whose files are the programs. Its modules are batches
 * of consecutive rounds, so the mesh distributes them like test modules. Round r, counted from 1,
 * has the seed `seed + r - 1`. */
#ifndef NODE_DOC_DOC_SEARCH_H
#define NODE_DOC_DOC_SEARCH_H

#include <stddef.h>
#include <stdint.h>

struct doc;
struct doc_rec;

#define DOC_ROUNDS_MAX       100000
#define DOC_SEED_MAX         (UINT64_C(1) << 52) /* keeps the seeds of all rounds exact in JSON */
#define DOC_BATCH_ROUNDS_MAX 32                  /* rounds in one batch */
#define DOC_BATCH_PATH       16                  /* bytes of a batch's name, including the NUL */
#define DOC_VERDICT_MAX      32                  /* bytes of a verdict, or of a program's name */
#define DOC_VERDICT_SAME     "same"              /* the verdict if no round failed */

struct doc_search {
    uint32_t rounds; /* 1 … DOC_ROUNDS_MAX */
    uint64_t seed;   /* the first round's seed; at most DOC_SEED_MAX */
    uint32_t size;   /* the largest input size that the generator is asked for; at least 1 */
    uint32_t time_limit_ms;
    uint32_t memory_mb;
    uint64_t account; /* the id of the account that owns the search, or 0 */
};

/* The first failure in a batch. Its input and outputs are stored separately, in the file that
 * `doc_rec.cases` names. */
struct doc_found {
    const char *verdict; /* "different", "runtime_error", "time_limit", "compile_error" */
    const char *program; /* which one failed: "generator", "reference", "tested" or "checker" */
    uint64_t first_seed; /* the lowest seed that failed */
    uint64_t seed;       /* the seed of the stored example, which may have a shorter input */
    uint32_t size;       /* the example's input size; 0 if compiling failed and no round ran */
    bool confirmed;      /* the failure was the same when the round ran again */
};

/* Returns the input size for a seed. Consecutive seeds cycle through 1 … `self->size`. */
uint32_t doc_search_size(const struct doc_search *self, uint64_t seed);

/* Writes the module path of the batch with the rounds `first` to `last`, inclusive. The numbers are
 * padded, so that names sort in the order of rounds. */
void doc_batch_name(uint32_t first, uint32_t last, char out[DOC_BATCH_PATH]);

/* Parses a batch's name. Returns false if it is malformed, or has rounds outside the search. */
bool doc_batch_parse(const struct doc_search *self, const char *name, uint32_t *first,
                     uint32_t *last);

/* The progress of a search. */
struct doc_search_state {
    uint32_t rounds;             /* the rounds that passed, plus the first that failed */
    const struct doc_rec *found; /* the result of the first batch with a failure, or NULL */
    const struct doc_rec *lost;  /* the first earlier batch that could not be run, or NULL */
};

/* Reads the state from a document with a search. Borrows until the next doc_apply(). */
struct doc_search_state doc_search_state(const struct doc *doc);

#endif

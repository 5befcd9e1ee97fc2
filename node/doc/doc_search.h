/* doc_search: what a search (POST /stress) is to do, and what a batch of its rounds found. Parts of
 * a document (doc.h).
 *
 * A search is an evaluation of one project, whose files are the programs. Its modules are batches:
 * ranges of rounds, in order. Round r, counted from 1, has the seed `seed + r - 1`. */
#ifndef NODE_DOC_DOC_SEARCH_H
#define NODE_DOC_DOC_SEARCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct doc;
struct doc_rec;

#define DOC_ROUNDS_MAX   100000
#define DOC_SEED_MAX     (UINT64_C(1) << 52) /* and as many rounds more are exact in JSON */
#define DOC_BATCH_MAX    32
#define DOC_BATCH_PATH   16 /* bytes of a batch's name, its end included */
#define DOC_VERDICT_MAX  32
#define DOC_VERDICT_SAME "same"

struct doc_search {
    uint32_t rounds; /* 1 … DOC_ROUNDS_MAX */
    uint64_t seed;   /* of the first round; at most DOC_SEED_MAX */
    uint32_t size;   /* the largest SIZE that the generator is asked for, from 1 */
    uint32_t time_limit_ms;
    uint32_t memory_mb;
    uint64_t account; /* whose it is (node/apps/accounts/); 0: of nobody in particular */
};

/* The first failure of a batch. Its texts are the record's `cases`. */
struct doc_found {
    const char *verdict; /* "different", "runtime_error", "time_limit", "compile_error" */
    const char *program; /* whose: "generator", "reference", "tested", "checker" */
    uint64_t first_seed; /* the lowest that failed */
    uint64_t seed;       /* that the texts are of: one with a shorter input, where there was one */
    uint32_t size;       /* 0: it does not compile, and no round ran */
    bool confirmed;      /* it failed in the same way when it ran again */
};

/* The SIZE that goes with a seed. */
uint32_t doc_search_size(const struct doc_search *self, uint64_t seed);

/* A batch's name as the path of its module: byte order is the order of rounds. */
void doc_batch_name(uint32_t first, uint32_t last, char out[DOC_BATCH_PATH]);

/* False for what doc_batch_name() never writes, and for rounds that the search does not have. */
bool doc_batch_parse(const struct doc_search *self, const char *name, uint32_t *first,
                     uint32_t *last);

/* What a search came to so far. */
struct doc_search_state {
    uint32_t rounds;             /* that ran and passed, and the one that failed first */
    const struct doc_rec *found; /* the batch with the lowest seed that failed, or NULL; borrowed */
    const struct doc_rec *lost;  /* a batch before that one that could not be run, or NULL */
};

/* Reads the state from a document with a search. Borrows until the next doc_apply(). */
struct doc_search_state doc_search_state(const struct doc *doc);

#endif

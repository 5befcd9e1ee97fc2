/* cells: a compact form of a module's stored list of test results, from which matrix.h builds its
 * table. Each test has one letter for its outcome, and the start of its message if it failed or was
 * skipped. Pure.
 *
 * The lists are long, and all projects of a class have the same tests. So a cache keeps the cells
 * of each list under the list's hash, and stores equal sequences of test names once. Entries that
 * have not been used recently are evicted. */
#ifndef NODE_MARKS_CELLS_H
#define NODE_MARKS_CELLS_H

#include "proto/base/credit.h"
#include "proto/base/hash.h"

#include <stddef.h>
#include <stdint.h>

#define CELL_NONE        '-'
#define CELL_MESSAGE_MAX 400 /* bytes */

/* Returns pytest's letter for an outcome ('.' for "passed"), or CELL_NONE for an unknown one. */
char cell_letter(const char *outcome);
const char *cell_outcome(char letter); /* the reverse; static, and "" for CELL_NONE */
bool cell_is_bad(char letter);         /* failed, or in error */
bool cell_is_skip(char letter);        /* skipped, or failed as expected */

struct cells_names {
    uint64_t id; /* a hash of the names, in their order */
    size_t ref_count;
    size_t count;
    const char **items; /* pytest's node ids; they point into `text` */
    char *text;
};

struct cells_message {
    uint32_t test;
    char *text; /* without memory addresses, so that equal failures have equal texts */
};

/* The points, visibility and title that a test format (the conventions of another autograder) has
 * reported for the test with the index `test`. */
struct cells_format_info {
    uint32_t test;
    struct credit credit;
    char *title; /* such as "1.2 Adds numbers"; or NULL */
};

struct cells {
    uint64_t id; /* the first 8 bytes of the list's hash */
    size_t ref_count;
    struct cells_names *names;
    char *letters;                  /* one for each name */
    struct cells_message *messages; /* of bad and skipped tests, in order */
    size_t message_count;
    struct cells_format_info *format_info; /* sorted by test */
    size_t format_info_count;
    size_t bytes;
};

/* Returns the message of a failed or skipped test, borrowed; NULL if it has none. */
const char *cells_message(const struct cells *self, uint32_t test);

struct cells_cache;

/* Creates a cache that keeps about `bytes_max` bytes, not counting cells that only callers hold. */
struct cells_cache *cells_cache_new(size_t bytes_max);
void cells_cache_free(struct cells_cache *self_owned); /* all cells must have been released */

/* Returns the cells of the list with this hash, valid until cells_release(); NULL if not cached. */
const struct cells *cells_hold(struct cells_cache *self, const struct hash *list);
void cells_release(struct cells_cache *self, const struct cells *held);

/* Builds the cells of a list from its lines, each a JSON object. Invalid lines are ignored. */
struct cells_builder;
struct cells_builder *cells_builder_new(void);
void cells_builder_free(struct cells_builder *self_owned);
void cells_builder_line(struct cells_builder *self, const char *line, size_t len);

/* Frees the builder, and caches its cells under the hash `list`. Returns the cells, which the
 * caller must pass to cells_release(). */
const struct cells *cells_builder_end(struct cells_builder *self_owned, struct cells_cache *cache,
                                      const struct hash *list);

#endif

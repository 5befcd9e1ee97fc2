/* cells: what a module's list of tests says, in one letter a test, and the first words of those
 * that failed or were skipped. Pure.
 *
 * Lists are long, and a class has the same tests many times: a shelf keeps the cells of each list
 * under its hash, and equal names once. What has not been used for long leaves it. */
#ifndef NODE_MARKS_CELLS_H
#define NODE_MARKS_CELLS_H

#include "proto/base/credit.h"
#include "proto/base/hash.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define CELL_NONE        '-'
#define CELL_MESSAGE_MAX 400 /* bytes */

/* pytest's letter of an outcome ("passed": '.'), CELL_NONE for any other word. */
char cell_letter(const char *outcome);
const char *cell_outcome(char letter); /* static; "" for none */
bool cell_is_bad(char letter);         /* failed, or in error */
bool cell_is_skip(char letter);        /* skipped, or failed as expected */

struct cells_names {
    uint64_t id; /* of the names, in their order */
    size_t ref_count;
    size_t count;
    const char **items; /* node ids as the list has them */
    char *text;
};

struct cells_message {
    uint32_t test;
    char *text; /* without addresses in memory, so that equal failures say the same */
};

/* Of a test that a format said something of. */
struct cells_told {
    uint32_t test;
    struct credit credit;
    char *title; /* as of told_title(); or NULL */
};

struct cells {
    uint64_t id; /* of the list's hash */
    size_t ref_count;
    struct cells_names *names;
    char *letters;                  /* names->count */
    struct cells_message *messages; /* of bad and skipped tests, in order */
    size_t message_count;
    struct cells_told *told; /* in order */
    size_t told_count;
    size_t bytes;
};

/* Returns what a bad or skipped test said; NULL for nothing. */
const char *cells_message(const struct cells *self, uint32_t test);

struct cells_shelf;

/* `bytes_max`: what may stay without anybody who holds it. */
struct cells_shelf *cells_shelf_new(size_t bytes_max);
void cells_shelf_free(struct cells_shelf *self_owned); /* nobody may hold anything of it */

/* Returns the cells of a list, held until cells_release(); NULL where they are not there. */
const struct cells *cells_hold(struct cells_shelf *self, const struct hash *list);
void cells_release(struct cells_shelf *self, const struct cells *held);

/* Takes a list in, a line after the other. */
struct cells_maker;
struct cells_maker *cells_maker_new(void);
void cells_maker_free(struct cells_maker *self_owned);
void cells_maker_line(struct cells_maker *self, const char *line, size_t len);

/* Ends the list, and returns its cells, held as above. */
const struct cells *cells_maker_end(struct cells_maker *self_owned, struct cells_shelf *cache,
                                    const struct hash *list);

#endif

/* collector: the part of the sweep that removes files (sweep.h). It finishes the store's deletions
 * by itself, at full speed. */
#ifndef NODE_SPACE_COLLECTOR_H
#define NODE_SPACE_COLLECTOR_H

#include "node/pool.h"
#include "node/space/census.h"
#include "node/space/sweep.h"

struct collector;

/* Borrows all three, and adds the rows that the census lacks. Returns owned. */
struct collector *collector_new(const struct sweep_config *config, struct pool *pool,
                                struct census *census);

/* Blocks, as sweep_free() does. */
void collector_free(struct collector *self_owned);

/* Removes the file later, if it is garbage then. While too many files wait, this one is left to the
 * next pass. */
void collector_offer(struct collector *self, const struct census_file *file);

/* Stops waiting for more files. This also finds the results whose file is missing. */
void collector_flush(struct collector *self);

#endif

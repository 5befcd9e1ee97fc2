/* given_pins: decides which of a student's pins count, among those that given_set.h has dropped.
 * Pure.
 *
 * A pin counts if the student's code imports its package, or imports a package that needs it and
 * that the instructor does not name. It never counts for pytest and its dependencies, nor for a
 * package that the instructor names or the instructor's tests import.
 *
 * The *base* is the environment without these pins: the instructor's set, with the student's added
 * packages if there are any. Only it tells the needs of the added packages. The pins become
 * constraints on the base's lists, so those that cannot be installed are dropped one by one. */
#ifndef ENV_GIVEN_PINS_H
#define ENV_GIVEN_PINS_H

#include "runner/env/given_set.h"

/* The texts are borrowed lines, and never NULL. */
struct given_uses {
    const char *graph;                   /* of an environment (graph.h) */
    const char *imports, *given_imports; /* modules of the student's code, and of the tests */
    const char *pins;                    /* `given_join.ignored` */
};

/* The base, with its lists from given_set_join(). `versions` and `missing` are as in a set. */
struct given_base {
    const struct given_join *lists;
    const char *versions, *missing;
};

/* Fills the zeroed `out` with the lists that install the pins that count. Appends those pins to
 * `pins`, imported ones first, and the versions that they must not change to `held`. Returns false
 * if the base has all of these pins already, or if there are none. */
bool given_pins_join(const struct given_set *set, const struct given_base *base,
                     const struct given_uses *uses, struct given_join *out, struct buf *pins,
                     struct buf *held);

/* Appends a note that quotes up to ten pins that an environment ignores, imported ones first. It
 * has the `versions`, and has left out the lines `missing` of the `counted` pins. */
void given_pins_note_ignored(const struct given_uses *uses, const char *versions,
                             const char *counted, const char *missing, struct buf *notes);

#endif

/* given_set: joins a student's lists of packages with the *set* that the instructor's list has got
 * alone. Pure.
 *
 * The instructor's lines stay, and the packages that they name are pinned to the set. The student's
 * lines are dropped, apart from their extras, if the set has their package or has had to leave it
 * out. The set's other packages are not pinned: a resolver would then search through all old
 * releases of the student's packages. No line keeps its hashes, since pip wants them on all or
 * none. */
#ifndef ENV_GIVEN_SET_H
#define ENV_GIVEN_SET_H

#include "proto/base/buf.h"
#include "proto/base/opt.h"

/* Texts as requirements_check() accepts them, with the lines of indexes.h; never NULL. */
struct given_lists {
    const char *requirements, *constraints, *overrides;
};

/* The texts are borrowed, and never NULL. */
struct given_set {
    struct given_lists lists; /* the instructor's */
    const char *versions;     /* NAME==VERSION on each line */
    const char *missing;      /* as in struct env */
    const char *needless;     /* a line for each other package whose modules the set supplies */
    const char *lost;         /* versions that the index no longer has, with ", " between them */
};

/* Zero it before use. */
struct given_join {
    struct buf requirements, constraints, overrides;
    struct buf fixed;     /* the lines among them that come from the instructor's list */
    struct buf preferred; /* the set without the lost versions */
    struct buf notes;     /* for the student, a line each */
    struct buf ignored;   /* the student's dropped pins, as constraints, for given_pins.h */
    struct buf added;     /* the student's lines among `requirements` */
    bool adds;            /* the student asks for something that the set may lack */
};

/* `student` may also have the instructor's lines. */
void given_set_join(const struct given_set *self, struct given_lists student,
                    struct given_join *out);

/* Appends the lines of `versions` that are not among the set's lost ones. */
void given_set_put_available(const struct given_set *self, const char *versions, struct buf *out);

/* Appends a note on the packages of the lines `added` that `versions` has and the set lacks. */
void given_set_note_added(const char *set_versions, const char *added, const char *versions,
                          struct buf *notes);

/* Appends a line with `words` and the first ten distinct `items`, unless there are none. Equal
 * items must be neighbours. */
void given_put_note(const char *words, const struct opt_list *items, struct buf *notes);

/* Appends a note if `versions` has other versions of the set's packages. */
void given_set_note_moves(const char *set_versions, const char *versions, struct buf *notes);

void given_join_fini(struct given_join *self);
#define owned_given_join __attribute__((cleanup(given_join_fini))) struct given_join

#endif

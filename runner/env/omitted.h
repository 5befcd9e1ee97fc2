/* omitted: records which of a project's requirements could not be installed, so that other nodes
 * can leave out the same ones. No I/O.
 *
 * The record depends only on the lists before and after sift.py has reduced them, not on the
 * installer's messages. Its lines are sorted, have no hashes, and each ends with a line feed:
 *
 *     gone==1                   the package is left out
 *     old==1 # version          the package is installed in another version
 *     locked==2 # constraint    the constraint is ignored */
#ifndef ENV_OMITTED_H
#define ENV_OMITTED_H

#include "proto/base/buf.h"
#include "proto/base/json.h"
#include "proto/base/repair.h"

#include <stdint.h>

/* After this time a node checks again whether the omitted packages can be installed. */
#define OMITTED_LIFE_MS ((uint64_t)15 * 60 * 1000)

/* A zeroed struct means that nothing is omitted. */
struct omitted {
    struct buf lines;        /* in the format above */
    struct buf notes;        /* for users, with the reasons; one per line */
    struct buf older;        /* likewise, on older wheels that replace failed builds */
    enum repair_kind repair; /* the gravest change to a list that the project declares */
    struct buf repair_note;  /* the line of `notes` on that change */
    bool is_from_index;      /* the index lacks at least one of the packages or versions */
    bool has_failed_build;   /* a build from source has failed, even if no line is omitted */
    uint64_t found_ms;       /* when the omission was found, by the wall clock */
};

/* Both lists have passed requirements_check(). */
struct omitted_lists {
    const char *requirements;
    const char *constraints;
};

/* Appends to `lines` the lines of `wanted` that `kept` lacks. */
void omitted_find(struct omitted_lists wanted, struct omitted_lists kept, struct buf *lines);

/* Applies a record: appends the lines of `wanted` that remain to `requirements` and `constraints`,
 * and a note for each dropped line to `notes`. `lines` may be any text; unknown lines have no
 * effect. */
void omitted_apply(struct omitted_lists wanted, const char *lines, struct buf *requirements,
                   struct buf *constraints, struct buf *notes);

/* Whether the record `lines` has dropped this constraint. */
bool omitted_has_constraint(const char *lines, const char *constraint);

/* Whether the record has reached the age OMITTED_LIFE_MS, or the clock was set back to before
 * `found_ms`. An empty record never expires. */
bool omitted_is_expired(const struct omitted *self, uint64_t now_ms);

/* Writes the fields into an open JSON object. */
void omitted_put(const struct omitted *self, struct json_out *out);

/* Reads the fields of omitted_put() into an empty `self`; `object` may be NULL. An object with
 * notes but no lines gives an expired record that matches no list. One without a date is expired
 * too. */
void omitted_read(struct omitted *self, const json_t *object);

/* Replaces the content of `self`. */
void omitted_copy(struct omitted *self, const struct omitted *from);
void omitted_fini(struct omitted *self);

#endif

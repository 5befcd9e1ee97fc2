/* enrolment: reads a roster: a platform's worksheet or gradebook, any table with a column of names,
 * or one name on each line with an optional email address. Pure. */
#ifndef NODE_APPS_ASSIGNMENTS_ENROLMENT_H
#define NODE_APPS_ASSIGNMENTS_ENROLMENT_H

#include "node/apps/assignments/assignment.h"

struct enrolled {
    struct person person;
    const char *group;    /* "" for none */
    const char *no_group; /* the cell, if it says that the person has no group */
    /* as release 3fc932f7 read them; stored ids may derive from these */
    const char *former_name, *former_email;
};

/* Starts as zeros, and owns all texts. */
struct enrolment {
    struct enrolled *rows;
    size_t count, capacity;
    bool has_group_column;
    bool is_moodle;     /* Moodle has a group column only if groups hand in together */
    bool are_new;       /* the caller has found that no row is a stored student */
    struct buf reading; /* sentences that say how the file was read */
    struct arena *arena;
};

/* Parses an uploaded file into `self`. Errors: ERR_UNPROCESSABLE bad-roster or worksheet-scale,
 * ERR_TOO_LARGE. */
int enrolment_read(struct enrolment *self, const void *bytes, size_t len,
                   struct err *err) ERR_CHECKED;

/* Copies `row` without aliases. Each NULL text but the platform becomes "". */
void enrolment_add(struct enrolment *self, const struct enrolled *row);

void enrolment_fini(struct enrolment *self);
#define owned_enrolment __attribute__((cleanup(enrolment_fini))) struct enrolment

/* The id that a new student or group gets, unless it is taken. All nodes and releases derive the
 * same id, so a roster that two nodes add at once gives each student one link. */
uint64_t enrolled_id(const struct person *person);
uint64_t enrolled_group_id(const char *name);

#endif

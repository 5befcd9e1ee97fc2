/* admission: merges an uploaded roster into the students of an assignment; edits_enrol() stores the
 * result. A person who is recognised keeps the student id, and with it the personal hand-in link
 * and the attempts. No student is removed. Pure.
 *
 * A recognised student gets the row's name, address, number and platform id, but a name from Moodle
 * or Canvas is replaced only by a row with a platform id. A file without a group column leaves
 * everybody in their groups. */
#ifndef NODE_APPS_ASSIGNMENTS_ADMISSION_H
#define NODE_APPS_ASSIGNMENTS_ADMISSION_H

#include "node/apps/assignments/enrolment.h"

/* A student or group as it is after the merge. */
struct admitted {
    uint64_t id;
    const struct assignee *stored; /* NULL: new */
    const char *group;             /* NULL for one person */
    struct person *members;
    size_t member_count, member_capacity;
    bool is_listed; /* in the roster, and so to be stored */
};

struct admission {
    struct admitted *students; /* the stored ones first, in their order */
    size_t count;
    struct opt_list summary; /* sentences about the whole roster */
    struct opt_list notes;   /* sentences about single people */
    struct opt_list renames; /* a sentence for each changed name */
};

/* `out` borrows texts from `before` and `roster`. */
void admission_init(struct admission *out, const struct assignment *before,
                    const struct enrolment *roster, bool has_groups);
void admission_fini(struct admission *self);
#define owned_admission __attribute__((cleanup(admission_fini))) struct admission

#endif

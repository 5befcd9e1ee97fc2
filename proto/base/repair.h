/* repair: a change that testmesh makes to a project's declared set-up. The project's own tests
 * still run and get a nota, but the kind of repair decides whether the project can pass. */
#ifndef PROTO_BASE_REPAIR_H
#define PROTO_BASE_REPAIR_H

#include <stdint.h>

/* In order of gravity. The numbers are stored, and describe.py and sift.py write them. */
enum repair_kind {
    REPAIR_NONE,
    REPAIR_LEFT_OUT,   /* the nodes cannot fetch or build a part: incomplete if a test is skipped */
    REPAIR_INCOMPLETE, /* the nodes lack something that the project requires */
    REPAIR_FAILED,     /* the project cannot be set up as it is written */
};

/* A zeroed struct means that nothing was repaired. */
struct repaired {
    enum repair_kind kind;
    const char *text; /* what is wrong, and how to declare the repair; NULL with REPAIR_NONE */
};

/* Reads an untrusted number. */
static inline enum repair_kind repair_kind_of(int64_t number)
{
    return number > REPAIR_NONE && number <= REPAIR_FAILED ? (enum repair_kind)number : REPAIR_NONE;
}

#endif

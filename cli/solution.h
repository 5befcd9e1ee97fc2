/* solution: finds the instructor's model solution on this machine before the tests are uploaded. It
 * is named by --solution, or by the key `solution` in the tests' testmesh.ini. */
#ifndef CLI_SOLUTION_H
#define CLI_SOLUTION_H

#include "proto/base/err.h"
#include "proto/base/opt.h"

enum solution_form {
    SOLUTION_NOT_SENT, /* there is none, or the node extracts it from the uploaded tests */
    SOLUTION_ARCHIVE,  /* one archive */
    SOLUTION_PROJECT,  /* one folder that is no Python package */
    SOLUTION_PARTS,    /* files and folders that go into the root of a project */
};

struct solution {
    enum solution_form form;
    struct opt_list paths; /* absolute; a link to a file is not resolved */
    char *named_by;        /* "--solution" or "FILE:LINE: solution"; NULL if no solution is named */
};

/* Fills the zeroed `self`. `tests` is the path of --tests, or NULL. `given` has the paths of
 * --solution, which override testmesh.ini. Call solution_fini() even after an error. Errors:
 * ERR_NOT_FOUND, ERR_INVALID. */
int solution_find(struct solution *self, const char *tests, const struct opt_list *given,
                  struct err *err) ERR_CHECKED;

void solution_fini(struct solution *self);

#endif

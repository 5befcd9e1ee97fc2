/* restrictions: confines tests and installers on a machine where no sandbox can be created.
 *
 * The restrictions need no namespaces and are weaker than a sandbox: restricted processes share the
 * network, the process table and /tmp with the machine. Any of them may keep a program from
 * running, so restrictions_probe() tries them at start-up. */
#ifndef RUNNER_JAIL_RESTRICTIONS_H
#define RUNNER_JAIL_RESTRICTIONS_H

#include "runner/jail/jail.h"

enum restriction {
    RESTRICTION_USER,   /* a user id other than the node's */
    RESTRICTION_FILTER, /* the seccomp filter of confine_spec.h */
    RESTRICTION_FILES,  /* the Landlock rules of file_rules.h */
    RESTRICTION_COUNT,
};

struct restrictions {
    const char *helper;         /* path of this binary; borrowed */
    const char *const *secrets; /* NULL-terminated paths to keep unreadable; borrowed */
    bool has[RESTRICTION_COUNT];
    char why_not[RESTRICTION_COUNT][ERR_TEXT_MAX];
};

/* `self` may be NULL, which means no restrictions, here and in restrictions_start(). */
static inline bool restrictions_have(const struct restrictions *self, enum restriction which)
{
    return self != NULL && self->has[which];
}

/* A program to restrict. Everything is borrowed for the call. */
struct restricted {
    const struct child_spec *child;
    uid_t uid;                     /* the user and group id to run as; not 0 */
    const struct jail_bind *paths; /* the paths that it may use beside the system's */
    size_t path_count;
    bool is_template; /* a fork server: it gets no file rules, and gives each job its own */
};

/* child_start() under the restrictions. If one cannot be applied, the program does not run, and the
 * child exits with 125. Errors: as of child_start() and file_rules_open(). */
struct child *restrictions_start(const struct restrictions *self, struct event_base *base,
                                 const struct restricted *spec, child_done_fn *done, void *arg,
                                 struct err *err) ERR_CHECKED;

/* Everything that must still work under the restrictions. The lists end with NULL, and all pointers
 * are borrowed for the call. */
struct restrictions_needs {
    uid_t uid;
    const char *const *pythons; /* these must start and load their extension modules */
    const char *const *paths;   /* these must be readable; includes the folders of `pythons` */
    const char *program;        /* must run with --version; may be NULL */
};

/* Fills `has` and `why_not`. Blocks while each Python runs two to five times; for start-up. */
void restrictions_probe(struct restrictions *self, const struct restrictions_needs *needs);

/* Appends one line, without a newline, that names each restriction or the reason for its
 * absence. */
void restrictions_describe(const struct restrictions *self, struct buf *out);

/* `testmesh --helper restrict UID FILTER RULES PROGRAM…` executes the program as the user UID,
 * under the filter, and under the file rules in the descriptor RULES; 0 leaves one out. On failure
 * it exits with 125 and a sentence on standard error. */
int helper_restrict_main(int argc, char **argv);

#endif

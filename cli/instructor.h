/* instructor: zips an instructor's tests and model solution for upload, for the commands `run`,
 * `check` and `assignment`. */
#ifndef CLI_INSTRUCTOR_H
#define CLI_INSTRUCTOR_H

#include "cli/client.h"
#include "cli/pack.h"
#include "cli/solution.h"

/* Option rows that these commands share. Each fills a field of the options struct `type_`. */
#define INSTRUCTOR_SOLUTION_ROW(type_)                                                             \
    {.flag = "solution",                                                                           \
     .type = OPT_LIST,                                                                             \
     .metavar = "PATH",                                                                            \
     .help = "Your solution, on which the tests are checked; it never gets into a student's "      \
             "project. A folder, an archive, or single files",                                     \
     .offset = offsetof(type_, solution)}

#define INSTRUCTOR_TEST_TIMEOUT_ROW(type_, condition_)                                             \
    {.flag = "test-timeout",                                                                       \
     .type = OPT_DURATION,                                                                         \
     .fallback = "0",                                                                              \
     .zero_word = condition_ "from testmesh.ini, else 30s",                                        \
     .min = 1000,                                                                                  \
     .max = 86400000,                                                                              \
     .help = "Time limit of one test",                                                             \
     .offset = offsetof(type_, test_timeout_ms)}

#define INSTRUCTOR_SCALE_ROW(type_)                                                                \
    {.flag = "scale",                                                                              \
     .type = OPT_INT,                                                                              \
     .fallback = "0",                                                                              \
     .zero_word = "20",                                                                            \
     .min = 1,                                                                                     \
     .max = 1000,                                                                                  \
     .help = "The maximum mark",                                                                   \
     .offset = offsetof(type_, scale)}

#define INSTRUCTOR_TRUST_ROW(type_)                                                                \
    {.flag = "trust-tests",                                                                        \
     .type = OPT_BOOL,                                                                             \
     .help = "Give marks even if the tests or the solution lack a package, your module "           \
             "replaces the students', your files seem misplaced, or everybody gets full marks",    \
     .offset = offsetof(type_, trusts_tests)}

#define INSTRUCTOR_FORCE_ROW(type_)                                                                \
    {.flag = "force",                                                                              \
     .type = OPT_BOOL,                                                                             \
     .help = "Go ahead although the node has refused the command as a likely mistake",             \
     .offset = offsetof(type_, is_forced)}

#define INSTRUCTOR_PYTHON_ROW(type_)                                                               \
    {.flag = "python",                                                                             \
     .type = OPT_STRING,                                                                           \
     .metavar = "VERSION",                                                                         \
     .refuses_repeat = true,                                                                       \
     .help = "The version of Python that must run the tests, such as 3.13",                        \
     .offset = offsetof(type_, python)}

struct instructor {
    struct solution solution;
    struct opt_list solution_paths; /* paths that all other archives must omit */
    bool announces_solution;        /* the solution is sent because testmesh.ini names it */
    struct pack tests_pack, solution_pack;
};

/* Zips `tests` (may be NULL) and the solution, each without the other's files. `solution` has the
 * paths of --solution; if it is empty, the tests' testmesh.ini decides. The solution's archive also
 * omits the paths in `submissions`.
 *
 * Sets the tests and the solution of `upload`, which then borrows from `self` and `tests`. `self`
 * must be zeroed, and needs instructor_fini() even after an error. Errors: those of solution_find()
 * and pack_tests(). */
int instructor_pack(struct instructor *self, const char *tests, const struct opt_list *solution,
                    const struct opt_list *submissions, struct client_upload *upload,
                    struct err *err) ERR_CHECKED;

/* Prints the solution's paths if they are sent because testmesh.ini names them, rather than
 * --solution. */
void instructor_announce_solution(const struct instructor *self);

void instructor_fini(struct instructor *self);
#define owned_instructor __attribute__((cleanup(instructor_fini))) struct instructor

#endif

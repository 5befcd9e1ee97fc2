/* rules: says how the stored results of a request are read.
 *
 * Marks are computed at each read, and stored marks never change. So a result from before one of
 * these rules is read without it. Every new request has them all, and nothing that prepares, runs
 * or replicates asks for one. The list does not grow: a change of behaviour applies to every new
 * run, which stores whatever decides its mark or verdict.
 *
 * A request stores switches, which imply the rules. Only this module and the encoders touch a field
 * called `switches`; tests/check_layers.py enforces that. */
#ifndef NODE_DOC_RULES_H
#define NODE_DOC_RULES_H

#include <stdint.h>

struct doc_grading;
struct doc_req;

enum rule {
    /* of an instructor's tests */
    RULE_CONTROL_RUNS,     /* the runs on an empty project and the solution can withhold marks */
    RULE_EXACT_WEIGHTS,    /* each test function has its own weight, and points are not rounded */
    RULE_FAILING_SKIPS,    /* a skipped test fails, unless the solution or the class skips it */
    RULE_REAL_RUNNERS,     /* other graders were not imitated; the API's `marking_rules` is 1 */
    RULE_CLASS_SYMPTOMS,   /* the class's results can show a fault of the tests */
    RULE_SOLUTION_IMPORTS, /* a module that the solution lacks withholds the marks */
    RULE_SOLUTION_DECIDES, /* any failure of the solution withholds the marks */
    RULE_STARTER_FILES,    /* a starter file among the tests withholds its editors' marks */
    /* of a request */
    RULE_CAVEATS,            /* the result lists its caveats */
    RULE_FOLDER_IDENTITY,    /* runs of `pytest --mesh` are one project if their folders agree */
    RULE_REDONE_RUNS,        /* the result says which modules ran again after a loss */
    RULE_CONFIRMED_ATTEMPTS, /* an attempt with a provisional result runs again */
};

struct request_switches {
    uint32_t rules;
    uint32_t version; /* at most RULES_VERSION */
    bool is_lasting;
};

struct grading_switches {
    uint64_t seed;  /* secret, at most ID_EVAL_MAX: the source of the tests' random inputs */
    uint32_t rules; /* at most RULES_MARKING */
    bool has_evidence;
    bool solution_decides;
    bool has_file_rules;
    uint32_t generation;
};

#define RULES_VERSION           11
#define RULES_VERSION_CONFIRMED 7 /* the first with RULE_CONFIRMED_ATTEMPTS */
#define RULES_MARKING           1

/* NULL has no rules. The second function needs a rule of an instructor's tests. */
bool rules_apply(const struct doc_req *req, enum rule rule);
bool rules_apply_to_tests(const struct doc_grading *grading, enum rule rule);

/* The seed of an instructor's tests. It is 0 only without RULE_CONTROL_RUNS. */
uint64_t rules_seed(const struct doc_grading *grading);

/* Sets the switches of a new request, except those of its tests. */
void rules_store(struct doc_req *req);

/* Sets the switches of tests with which every project is about to run. Tests without modules get
 * only the seed. */
void rules_store_in_tests(uint64_t seed, struct doc_grading *grading);

/* Says whether stored tests may give other marks today than under the release that stored them.
 * Accepts NULL. */
bool rules_are_tests_older(const struct doc_grading *grading);

/* Says whether a new run may reuse the results of `req`, because it would get the same ones. */
bool rules_allow_reuse(const struct doc_req *req);

#endif

/* rules: says which behaviours a request has, and chooses those of a new request.
 *
 * Stored marks never change, and nodes of several releases share one mesh. So a change to how
 * projects are set up, run or marked applies only to later requests. Each such behaviour is a row
 * of rules.tbl, and code asks for it by name:
 *
 *     if (rules_apply(req, RULE_SKIP_REASONS))
 *
 * A request does not store these names but switches, which imply them. The switches cannot be one
 * number, because a rerun and new tests each keep some and renew others. New rules for an
 * instructor's tests take SWITCH_TESTS. Only this module and the encoders touch a member called
 * `switches`; tests/check_layers.py enforces that. */
#ifndef NODE_DOC_RULES_H
#define NODE_DOC_RULES_H

#include <stdbool.h>
#include <stdint.h>

struct buf;
struct doc_grading;
struct doc_req;

enum rule {
#define RULE(name, ...) RULE_##name,
#include "node/doc/rules.tbl"
    RULE_COUNT
};

/* The comments have the stored keys, which docs/generate.py reads. */
enum rule_switch {
    SWITCH_RULES,    /* rules */
    SWITCH_VERSION,  /* version */
    SWITCH_LASTING,  /* lasting */
    SWITCH_SEED,     /* grading.seed */
    SWITCH_MARKING,  /* grading.rules */
    SWITCH_EVIDENCE, /* grading.evidence */
    SWITCH_SOLUTION, /* grading.solution_decides */
    SWITCH_FILES,    /* grading.file_rules */
    SWITCH_TESTS,    /* grading.generation */
    SWITCH_COUNT
};

/* The stored switches of a request, and those of an instructor's tests. */
struct request_switches {
    uint32_t rules;
    uint32_t version; /* 0, or a protocol version that decides which keys the results may have */
    bool is_lasting;
};

struct grading_switches {
    uint64_t seed; /* secret, at most ID_EVAL_MAX: the source of the tests' random inputs */
    uint32_t rules;
    bool has_evidence;
    bool solution_decides;
    bool has_file_rules;
    uint32_t generation;
};

#define RULES_MARKING 1 /* the highest value of SWITCH_MARKING */

/* A set of rules, passed by value. */
struct rules {
    uint8_t switches[SWITCH_COUNT];
};

#define RULES_NONE ((struct rules){0})

/* ---- asking ---------------------------------------------------------------------------------- */

/* The rules of a request, including those of its tests; and those of the tests alone. NULL has
 * none. */
struct rules rules_of_request(const struct doc_req *req);
struct rules rules_of_tests(const struct doc_grading *grading);

bool rules_have(struct rules self, enum rule rule);

/* Short for rules_have() of the two sets above. The second needs a rule whose switch is stored in
 * `grading`. */
bool rules_apply(const struct doc_req *req, enum rule rule);
bool rules_apply_to_tests(const struct doc_grading *grading, enum rule rule);

/* The seed of an instructor's tests; 0 without RULE_SEEDED_TESTS. */
uint64_t rules_seed(const struct doc_grading *grading);

/* These convert to and from the number that the API and assignments call the rules of marking. */
unsigned rules_marking(struct rules self);
struct rules rules_of_marking(unsigned marking);

/* The names of all rules, as rules_put_names() writes them. */
extern const char rules_all_names[];

/* Appends the names of the rules, each followed by a comma, for the Python side. */
void rules_put_names(struct rules self, struct buf *out);

/* The first protocol version that knows a rule, and the first that knows all rules of a request. */
unsigned rules_first_version(enum rule rule);
unsigned rules_version(const struct doc_req *req);

/* ---- choosing -------------------------------------------------------------------------------- */

/* The rules that a mesh offers if its oldest node speaks the protocol `version`. */
struct rules rules_of_mesh(unsigned version);

/* Adds a rule, and with it the rules that its switch then implies. A request that older nodes would
 * misread gets its rule in this way, although the mesh does not offer it; they never see it then.
 */
struct rules rules_with(struct rules self, enum rule rule);

/* Adds the rules that the projects of `req` need, if they come from an earlier evaluation. */
struct rules rules_with_projects(struct rules self, const struct doc_req *req);

enum rules_occasion {
    RULES_FOR_UPLOAD,        /* projects or tests; nothing is earlier */
    RULES_FOR_SEARCH,        /* a stress test; nothing is earlier */
    RULES_FOR_NEW_TESTS,     /* tests that replace the earlier ones of an assignment */
    RULES_FOR_ATTEMPT,       /* a hand-in; the earlier request holds the assignment's tests */
    RULES_FOR_RERUN,         /* a rerun that keeps no results */
    RULES_FOR_PARTIAL_RERUN, /* a rerun that keeps some results, and so their keys */
    RULES_FOR_NEW_SETUP,     /* a rerun that takes only files and tests from the earlier request */
};

/* Chooses the rules of a new request from those that the mesh offers and those of the earlier
 * request. */
struct rules rules_choose(enum rules_occasion occasion, struct rules offered, struct rules earlier);

/* Sets the switches of a new request, except those of its tests. */
void rules_store(struct doc_req *req);

/* Sets the switches of new tests. Without modules, they get only the seed. */
void rules_store_in_tests(uint64_t seed, struct doc_grading *grading);

/* Says whether stored tests would give other marks today than under the release that stored them.
 * Accepts NULL. */
bool rules_are_tests_older(const struct doc_grading *grading);

/* Says whether a new run may reuse the results of `req`, because it would get the same ones. */
bool rules_allow_reuse(const struct doc_req *req);

/* For stored tests with which every project runs again. What their upload has decided stays. */
void rules_renew_tests(struct doc_grading *grading);

#endif

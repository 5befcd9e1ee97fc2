/* Translates between the rules and the switches that the releases have stored. */
#include "node/doc/rules.h"

#include "node/doc/doc.h"

#include <assert.h>

/* Raise this only if ordinary stored files and tests would get another mark. */
#define GENERATION 3

#define REQUEST_RULES         8
#define REQUEST_RULES_CAVEATS 6

static bool imply(struct request_switches request, const struct doc_grading *grading,
                  enum rule rule)
{
    const struct grading_switches tests =
        grading ? grading->switches : (struct grading_switches){0};
    switch (rule) {
    case RULE_CONTROL_RUNS:
    case RULE_EXACT_WEIGHTS:
    case RULE_FAILING_SKIPS:
        return tests.seed != 0;
    case RULE_REAL_RUNNERS:
    case RULE_CLASS_SYMPTOMS:
        return tests.rules == RULES_MARKING;
    case RULE_SOLUTION_IMPORTS:
        return tests.has_evidence;
    case RULE_SOLUTION_DECIDES:
        return tests.solution_decides;
    case RULE_STARTER_FILES:
        return tests.has_file_rules;
    case RULE_CAVEATS:
        return request.rules >= REQUEST_RULES_CAVEATS;
    case RULE_FOLDER_IDENTITY:
    case RULE_REDONE_RUNS:
        return request.is_lasting;
    case RULE_CONFIRMED_ATTEMPTS:
        return request.version >= RULES_VERSION_CONFIRMED;
    }
    return false;
}

bool rules_apply(const struct doc_req *req, enum rule rule)
{
    return req && imply(req->switches, req->grading, rule);
}

bool rules_apply_to_tests(const struct doc_grading *grading, enum rule rule)
{
    assert(rule <= RULE_STARTER_FILES);
    return imply((struct request_switches){0}, grading, rule);
}

uint64_t rules_seed(const struct doc_grading *grading) { return grading->switches.seed; }

/* A stress test has no caveats. */
void rules_store(struct doc_req *req)
{
    req->switches = (struct request_switches){
        .rules = req->search ? 0 : REQUEST_RULES, .version = RULES_VERSION, .is_lasting = true};
}

void rules_store_in_tests(uint64_t seed, struct doc_grading *grading)
{
    static const struct grading_switches all = {.rules = RULES_MARKING,
                                                .has_evidence = true,
                                                .solution_decides = true,
                                                .has_file_rules = true,
                                                .generation = GENERATION};
    grading->switches = grading->module_count > 0 ? all : (struct grading_switches){0};
    grading->switches.seed = seed;
}

/* New tests for an assignment once got the newest generation, but kept its rules of marking. */
bool rules_are_tests_older(const struct doc_grading *grading)
{
    return grading && grading->module_count > 0 &&
           (grading->switches.generation < GENERATION || grading->switches.rules < RULES_MARKING);
}

bool rules_allow_reuse(const struct doc_req *req)
{
    return req->switches.rules >= REQUEST_RULES && !rules_are_tests_older(req->grading);
}

/* Reads rules.tbl. A set of rules holds the value of each switch, so a question is one comparison.
 */
#include "node/doc/rules.h"

#include "node/doc/doc.h"

#include <assert.h>

/* Raise this only if ordinary stored files and tests would get another mark. */
#define GENERATION    3
#define REQUEST_RULES 8

/* When a rerun has a rule. */
enum rule_rerun {
    KEPT,    /* if the earlier request has it */
    RENEWED, /* if the mesh offers it */
    GAINED,  /* in both cases */
};

enum release {
#define RELEASE(name, version, title) name = (version),
#include "node/doc/rules.tbl"
};

static const struct row {
    const char *name;
    unsigned version;
    enum rule_switch which;
    uint8_t value;
    enum rule_rerun rerun;
} rows[RULE_COUNT] = {
#define RULE(name, release, which, value, rerun, sentence)                                         \
    {#name, release, SWITCH_##which, value, rerun},
#include "node/doc/rules.tbl"
};

const char rules_all_names[] =
#define RULE(name, ...) #name ","
#include "node/doc/rules.tbl"
    ;

static const struct row *row_of(enum rule rule)
{
    assert(rule < RULE_COUNT);
    return &rows[rule];
}

static bool is_of_tests(enum rule rule) { return row_of(rule)->which >= SWITCH_SEED; }

static uint8_t clamp(uint32_t value) { return value < UINT8_MAX ? (uint8_t)value : UINT8_MAX; }

/* ---- asking ---------------------------------------------------------------------------------- */

struct rules rules_of_tests(const struct doc_grading *grading)
{
    if (!grading)
        return RULES_NONE;
    return (struct rules){{[SWITCH_SEED] = grading->switches.seed != 0,
                           [SWITCH_MARKING] = clamp(grading->switches.rules),
                           [SWITCH_EVIDENCE] = grading->switches.has_evidence,
                           [SWITCH_SOLUTION] = grading->switches.solution_decides,
                           [SWITCH_FILES] = grading->switches.has_file_rules,
                           [SWITCH_TESTS] = clamp(grading->switches.generation)}};
}

struct rules rules_of_request(const struct doc_req *req)
{
    if (!req)
        return RULES_NONE;
    struct rules self = rules_of_tests(req->grading);
    self.switches[SWITCH_RULES] = clamp(req->switches.rules);
    self.switches[SWITCH_VERSION] = clamp(req->switches.version);
    self.switches[SWITCH_LASTING] = req->switches.is_lasting;
    return self;
}

bool rules_have(struct rules self, enum rule rule)
{
    return self.switches[row_of(rule)->which] >= row_of(rule)->value;
}

bool rules_apply(const struct doc_req *req, enum rule rule)
{
    return rules_have(rules_of_request(req), rule);
}

bool rules_apply_to_tests(const struct doc_grading *grading, enum rule rule)
{
    assert(is_of_tests(rule));
    return rules_have(rules_of_tests(grading), rule);
}

uint64_t rules_seed(const struct doc_grading *grading) { return grading->switches.seed; }

unsigned rules_marking(struct rules self) { return self.switches[SWITCH_MARKING]; }

struct rules rules_of_marking(unsigned marking)
{
    return (struct rules){{[SWITCH_MARKING] = clamp(marking)}};
}

void rules_put_names(struct rules self, struct buf *out)
{
    for (enum rule rule = 0; rule < RULE_COUNT; rule++)
        if (rules_have(self, rule))
            buf_printf(out, "%s,", rows[rule].name);
}

unsigned rules_first_version(enum rule rule) { return row_of(rule)->version; }

unsigned rules_version(const struct doc_req *req)
{
    struct rules self = rules_of_request(req);
    unsigned version = req->switches.version;
    self.switches[SWITCH_SEED] = 0; /* released nodes do not count it, and all nodes must agree */
    for (enum rule rule = 0; rule < RULE_COUNT; rule++)
        if (rows[rule].version > version && rules_have(self, rule))
            version = rows[rule].version;
    return version;
}

/* ---- choosing -------------------------------------------------------------------------------- */

struct rules rules_with(struct rules self, enum rule rule)
{
    if (!rules_have(self, rule))
        self.switches[rows[rule].which] = rows[rule].value;
    return self;
}

struct rules rules_of_mesh(unsigned version)
{
    struct rules self = RULES_NONE;
    for (enum rule rule = 0; rule < RULE_COUNT; rule++)
        if (rows[rule].version <= version)
            self = rules_with(self, rule);
    return self;
}

/* Earlier releases would give marks to projects that could not be fully cloned or unpacked. */
struct rules rules_with_projects(struct rules self, const struct doc_req *req)
{
    for (size_t p = 0; p < req->project_count; p++) {
        const struct doc_lacks *lacks = &req->projects[p].lacks;
        if (lacks->access || lacks->submodule)
            self = rules_with(self, RULE_CLONE_GAPS);
        if (lacks->room)
            self = rules_with(self, RULE_UNMARKED_LIMITS);
    }
    return self;
}

/* The table's column `rerun`, with the exceptions of each occasion. */
static enum rule_rerun find_source(enum rules_occasion occasion, enum rule rule)
{
    const struct row *row = row_of(rule);
    switch (occasion) {
    case RULES_FOR_UPLOAD:
        return RENEWED;
    case RULES_FOR_NEW_TESTS:
        return row->which == SWITCH_MARKING ? KEPT : RENEWED;
    case RULES_FOR_SEARCH:
    case RULES_FOR_ATTEMPT:
        return row->rerun == RENEWED ? RENEWED : KEPT;
    case RULES_FOR_PARTIAL_RERUN:
        return row->which == SWITCH_VERSION ? GAINED : row->rerun;
    case RULES_FOR_NEW_SETUP:
        return is_of_tests(rule) ? KEPT : RENEWED;
    case RULES_FOR_RERUN:
        break;
    }
    return row->rerun;
}

struct rules rules_choose(enum rules_occasion occasion, struct rules offered, struct rules earlier)
{
    struct rules self = RULES_NONE;
    for (enum rule rule = 0; rule < RULE_COUNT; rule++) {
        enum rule_rerun source = find_source(occasion, rule);
        if ((source != KEPT && rules_have(offered, rule)) ||
            (source != RENEWED && rules_have(earlier, rule)))
            self = rules_with(self, rule);
    }
    if (!rules_have(self, RULE_REAL_RUNNERS)) /* the imitations collect no evidence */
        self.switches[SWITCH_EVIDENCE] = self.switches[SWITCH_SOLUTION] =
            self.switches[SWITCH_FILES] = 0;
    return self;
}

void rules_store(struct doc_req *req)
{
    req->switches = (struct request_switches){
        .rules = req->search ? 0 : REQUEST_RULES, .version = 11, .is_lasting = true};
}

void rules_store_in_tests(uint64_t seed, struct doc_grading *grading)
{
    grading->switches = (struct grading_switches){.seed = seed};
    if (grading->module_count > 0)
        grading->switches = (struct grading_switches){.seed = seed,
                                                      .rules = RULES_MARKING,
                                                      .has_evidence = true,
                                                      .solution_decides = true,
                                                      .has_file_rules = true,
                                                      .generation = GENERATION};
}

bool rules_are_tests_older(const struct doc_grading *grading)
{
    return grading && grading->module_count > 0 &&
           (grading->switches.generation < GENERATION || grading->switches.rules < RULES_MARKING);
}

bool rules_allow_reuse(const struct doc_req *req)
{
    return req->switches.rules >= REQUEST_RULES && !rules_are_tests_older(req->grading);
}

void rules_renew_tests(struct doc_grading *grading)
{
    if (rules_are_tests_older(grading)) {
        grading->switches.generation = GENERATION;
        grading->switches.rules = RULES_MARKING;
    }
}

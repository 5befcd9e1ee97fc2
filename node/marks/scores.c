/* Divides the weight of each of the instructor's test functions among its cases: equally, unless
 * the cases report their own points. Any other test is worth one point. */
#include "node/marks/scores.h"

#include "node/marks/case_credit.h"
#include "node/marks/cells.h"
#include "node/marks/criteria.h"
#include "proto/base/hash.h"
#include "proto/base/id.h"
#include "proto/base/mem.h"

#include <string.h>

void scores_init(struct scores *out, const struct summary *summary,
                 const struct doc_grading *grading)
{
    *out = (struct scores){.summary = summary};
    if (grading && grading->module_count > 0)
        weights_init(&out->weights, summary);
}

void scores_fini(struct scores *self) { weights_fini(&self->weights); }

static bool is_excused(const struct weights_function *function, const char *parameters)
{
    owned_buf lines = BUF_INIT;
    owned_mem char *line = mem_printf("\n%s\n", parameters);
    buf_putc(&lines, '\n');
    weights_put_excused(function, &lines);
    return strstr(buf_str(&lines), line) != NULL;
}

static struct score score_all_or_nothing(uint64_t points, char letter)
{
    bool has_passed = letter == '.' || letter == 'X';
    return (struct score){.points = (int64_t)points, .earned = has_passed ? (int64_t)points : 0};
}

static struct score score_instructor_test(const struct weights *weights,
                                          const struct summary_module *module, const char *test,
                                          const struct credit *reported, char letter)
{
    size_t path = strlen(module->path);
    uint32_t index = doc_given_index(weights->grading, module->path);
    if (strcmp(test, module->path) == 0)
        return score_all_or_nothing(weights->modules[index].worth, letter);
    const char *name = strncmp(test, module->path, path) == 0 && strncmp(test + path, "::", 2) == 0
                           ? test + path + 2
                           : test;
    size_t len = strcspn(name, "[");
    const struct weights_function *function =
        weights_find(weights, index, hash_u64(name, len) & ID_EVAL_MAX);
    const struct weights_row *row = function ? weights_row_of(function, module->p) : NULL;
    if (!row || (function->excused && is_excused(function, name + len)))
        return (struct score){0};
    if (row->result->credit.is_reported && weights_has_credit(function, row)) {
        struct score raw = score_all_or_nothing(CREDIT_POINT, letter);
        raw = reported->is_reported
                  ? (struct score){.points = reported->points, .earned = reported->earned}
                  : raw;
        struct score score = {.points = weights_convert(weights, function, row, raw.points),
                              .earned = weights_convert(weights, function, row, raw.earned)};
        score.is_partial =
            score.earned != score_all_or_nothing((uint64_t)score.points, letter).earned;
        return score;
    }
    uint64_t tests = weights_share(weights, function, row).tests;
    if (tests > 0 && name[len] == '\0') /* a function that was not collected is listed once */
        return score_all_or_nothing(function->worth, letter);
    return score_all_or_nothing(tests > 0 ? function->worth / tests : 0, letter);
}

static bool is_weighed(const struct scores *self, const struct summary_module *module)
{
    return self->summary->projects[module->p].whole > 0 && self->weights.grading;
}

struct score scores_of(const struct scores *self, const struct summary_module *module,
                       const char *test, const struct credit *reported, char letter)
{
    return module->is_given && is_weighed(self, module)
               ? score_instructor_test(&self->weights, module, test, reported, letter)
               : score_all_or_nothing(WEIGHTS_POINT, letter);
}

struct score scores_of_record(const struct scores *self, const struct summary_module *module,
                              const json_t *record)
{
    const struct credit reported = case_credit_read(record);
    return scores_of(self, module, json_in_str(record, "test", module->path), &reported,
                     cell_letter(json_in_str(record, "outcome", "error")));
}

int64_t scores_to_mark(const struct scores *self, const struct summary_module *module,
                       int64_t points)
{
    const struct summary_project *project = &self->summary->projects[module->p];
    uint64_t tests = summary_good(&project->tally) + summary_bad(&project->tally);
    summary_wide whole =
        is_weighed(self, module) ? project->whole : (summary_wide)tests * WEIGHTS_POINT;
    credit_wide scaled = (credit_wide)points * self->summary->scale * 100000;
    int64_t mark_e5 = whole > 0 ? credit_clamp(scaled / (credit_wide)whole) : 0;
    return project->criteria ? criteria_weigh(project->criteria->weight, mark_e5) : mark_e5;
}

static void put_points(int64_t points, struct buf *to)
{
    struct json_out number;
    json_out_init(&number, to);
    json_out_real(&number, (double)points / CREDIT_POINT, 2);
}

void score_put(struct score score, struct buf *to)
{
    put_points(score.earned, to);
    if (score.points > 0) {
        buf_puts(to, " of ");
        put_points(score.points, to);
    }
    buf_puts(to, (score.points > 0 ? score.points : score.earned) == CREDIT_POINT ? " point"
                                                                                  : " points");
}

void score_put_fields(struct score score, struct json_out *out)
{
    json_out_key_real(out, "points", (double)score.points / CREDIT_POINT, 5);
    json_out_key_real(out, "earned", (double)score.earned / CREDIT_POINT, 5);
}

bool scores_counts_skips(const struct scores *self, const struct summary_module *module)
{
    return module->is_given && rules_apply_to_tests(self->weights.grading, RULE_FAILING_SKIPS);
}

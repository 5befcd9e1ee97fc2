/* Merges the results (verdicts) of two runs of a module: one in a process shared with other
 * modules, and one alone.
 *
 * The runs may have collected different tests, so one is chosen as the *base* that supplies the
 * list. Tests are matched by id, and each gets the better of its two outcomes. Failures that only
 * the other run has are added, so that a test cannot escape by disappearing. A *problem* is a
 * failure or skip during collection. */
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "runner/job/verdict_case.h"
#include "runner/job/verdict_problem.h"

#include <string.h>

/* The outcome of a test in one run. Of two runs, the higher rank counts. */
enum rank { RANK_UNKNOWN, RANK_SKIPPED, RANK_FAILED, RANK_PASSED };

static enum rank rank_test(const struct verdict_case *test)
{
    if (!verdict_case_is_complete(test))
        return test->begun ? RANK_FAILED : RANK_UNKNOWN;
    if (test->is_missed)
        return RANK_UNKNOWN;
    if (test->worst >= CASE_FAILED)
        return RANK_FAILED;
    return test->worst == CASE_PASSED || test->worst == CASE_XPASSED ? RANK_PASSED : RANK_SKIPPED;
}

static size_t count_problems(const struct verdict *self)
{
    size_t count = 0;
    for (size_t i = 0; i < self->problem_count; i++)
        count += self->problems[i].failed;
    return count;
}

static bool has_only_good_tests(const struct verdict *self)
{
    for (size_t i = 0; i < self->case_count; i++) {
        const struct verdict_case *test = &self->cases[i];
        enum rank rank = rank_test(test);
        if (!test->removed && rank != RANK_PASSED && rank != RANK_SKIPPED)
            return false;
    }
    return count_problems(self) == 0;
}

bool verdict_is_good(const struct verdict *self)
{
    return self->ended && !self->tampered && self->internal.len == 0 && has_only_good_tests(self);
}

uint32_t verdict_digest_failures(const struct verdict *self)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < self->case_count; i++) {
        const struct verdict_case *test = &self->cases[i];
        if (!test->removed && rank_test(test) == RANK_FAILED)
            sum += hash_u64(test->id, strlen(test->id));
    }
    for (size_t i = 0; i < self->problem_count; i++)
        if (self->problems[i].failed)
            sum += hash_u64(self->problems[i].id, strlen(self->problems[i].id));
    return (uint32_t)sum | 1;
}

/* ---- the tests of a run ---------------------------------------------------------------------- */

struct entry {
    struct verdict_case *test;
    enum rank rank;
    bool is_matched; /* the other run has it, too */
};

/* The tests of one run that were not removed, sorted by id. */
struct run {
    struct verdict *verdict;
    struct entry *list;
    size_t count;
    size_t passed;
    size_t failed;
    size_t problems;
    enum case_only only; /* the label for tests that pass only in this run */
};

static int by_test_id(const void *a, const void *b)
{
    const struct verdict_case *x = ((const struct entry *)a)->test;
    const struct verdict_case *y = ((const struct entry *)b)->test;
    int order = strcmp(x->id, y->id);
    return order != 0 ? order : (x > y) - (x < y);
}

static struct run index_run(struct verdict *verdict, enum case_only only)
{
    struct run run = {.verdict = verdict,
                      .list = mem_new_array(verdict->case_count + 1, sizeof(struct entry)),
                      .problems = count_problems(verdict),
                      .only = only};
    for (size_t i = 0; i < verdict->case_count; i++) {
        struct verdict_case *test = &verdict->cases[i];
        if (test->removed)
            continue;
        enum rank rank = rank_test(test);
        run.list[run.count++] = (struct entry){.test = test, .rank = rank};
        run.passed += rank == RANK_PASSED;
        run.failed += rank == RANK_FAILED;
    }
    qsort(run.list, run.count, sizeof *run.list, by_test_id);
    return run;
}

static bool have_same_tests(const struct run *a, const struct run *b)
{
    bool is_same = a->count == b->count && a->problems == b->problems;
    for (size_t i = 0; is_same && i < a->count; i++)
        is_same = strcmp(a->list[i].test->id, b->list[i].test->id) == 0;
    return is_same;
}

/* Whether the shared run supplies the list of tests. If the lists differ, the run with the higher
 * share of passes does. */
static bool is_shared_run_base(const struct run *together, const struct run *alone)
{
    if (together->passed + together->failed == 0 || have_same_tests(together, alone))
        return false;
    uint64_t all = together->count + together->problems;
    uint64_t all_alone = alone->count + alone->problems;
    uint64_t share = together->passed * (all_alone ? all_alone : 1);
    uint64_t share_alone = alone->passed * all;
    if (share != share_alone)
        return share > share_alone;
    return together->passed + together->failed > alone->passed + alone->failed;
}

/* ---- merging --------------------------------------------------------------------------------- */

/* Fails a test that was still running when its process ended. */
static void complete_test(struct verdict_case *test)
{
    if (verdict_case_is_complete(test))
        return;
    verdict_case_fail(test, CASE_CUT_OFF);
    test->called = test->finished = true;
}

/* Gives `mine` the result of `theirs`. They are swapped so that each is freed once. */
static void swap_tests(struct entry *mine, struct entry *theirs)
{
    struct verdict_case kept = *mine->test;
    *mine->test = *theirs->test;
    *theirs->test = kept;
    complete_test(mine->test);
}

static bool is_better(const struct entry *a, const struct entry *b)
{
    if (a->rank == RANK_FAILED && b->rank == RANK_FAILED)
        return verdict_case_credit(a->test).earned > verdict_case_credit(b->test).earned;
    return a->rank > b->rank;
}

/* Gives both results the stricter visibility, since one run may have ended before the test was
 * hidden. */
static void merge_visibility(struct record_credit *a, struct record_credit *b)
{
    a->visibility = b->visibility = a->visibility > b->visibility ? a->visibility : b->visibility;
}

/* Merges the tests that both runs have into `base`. */
static void join_matches(struct run *base, struct run *other)
{
    size_t at = 0;
    for (size_t i = 0; i < base->count; i++) {
        struct entry *mine = &base->list[i];
        while (at < other->count && strcmp(other->list[at].test->id, mine->test->id) < 0)
            at++;
        if (at == other->count || strcmp(other->list[at].test->id, mine->test->id) != 0)
            continue;
        struct entry *theirs = &other->list[at++];
        mine->is_matched = theirs->is_matched = true;
        merge_visibility(&mine->test->told, &theirs->test->told);
        if (theirs->rank == RANK_PASSED && mine->rank == RANK_FAILED)
            theirs->test->only = other->only;
        if (is_better(theirs, mine))
            swap_tests(mine, theirs);
        else if (mine->rank == RANK_PASSED && theirs->rank == RANK_FAILED)
            mine->test->only = base->only;
    }
}

/* Labels tests as passing only in `base` if the other run could not collect them. */
static void mark_unmatched(const struct run *base, const struct run *other)
{
    bool has_died = other->count == 0 && other->only == CASE_ONLY_ALONE && !other->verdict->ended;
    for (size_t i = 0; (other->problems > 0 || has_died) && i < base->count; i++) {
        const struct entry *mine = &base->list[i];
        if (mine->rank == RANK_PASSED && (!mine->is_matched || other->passed + other->failed == 0))
            mine->test->only = base->only;
    }
}

static bool is_unmatched_failure(const struct entry *entry)
{
    return !entry->is_matched && entry->rank == RANK_FAILED;
}

/* Orders two ids by their function; equal where they differ in parameters alone. */
static int compare_functions(const char *a, const char *b)
{
    size_t len_a = strcspn(a, "["), len_b = strcspn(b, "[");
    return len_a == len_b && strncmp(a, b, len_a) == 0 ? 0 : strcmp(a, b);
}

/* Pairs up unmatched failures of the same function. Random parameters give its tests different ids
 * in each run, and the same failure would otherwise count twice. */
static void match_failures(const struct run *base, const struct run *other)
{
    size_t at = 0;
    for (size_t i = 0; i < other->count; i++) {
        struct entry *theirs = &other->list[i];
        if (!is_unmatched_failure(theirs))
            continue;
        while (at < base->count &&
               (!is_unmatched_failure(&base->list[at]) ||
                compare_functions(base->list[at].test->id, theirs->test->id) < 0))
            at++;
        if (at < base->count && compare_functions(base->list[at].test->id, theirs->test->id) == 0)
            base->list[at++].is_matched = theirs->is_matched = true;
    }
}

static bool has_result_below(const struct verdict *self, const char *collector)
{
    for (size_t i = 0; i < self->case_count; i++) {
        const struct verdict_case *test = &self->cases[i];
        if (!test->removed && rank_test(test) >= RANK_FAILED &&
            strncmp(test->id, collector, strlen(collector)) == 0)
            return true;
    }
    return false;
}

static struct verdict_problem *find_or_add_problem(struct verdict *self, const char *id)
{
    for (size_t i = 0; i < self->problem_count; i++)
        if (strcmp(self->problems[i].id, id) == 0)
            return &self->problems[i];
    self->problems = mem_grow(self->problems, &self->problem_capacity, self->problem_count + 1,
                              sizeof *self->problems);
    self->problems[self->problem_count] = (struct verdict_problem){0};
    return &self->problems[self->problem_count++];
}

/* Takes over the collection failures of `other`, unless `self` has its own. One is dropped if
 * `self` has a pass or a failure below that collector. */
static void add_problems(struct verdict *self, struct verdict *other)
{
    bool has_own = count_problems(self) > 0;
    for (size_t i = 0; !has_own && i < other->problem_count; i++) {
        struct verdict_problem *theirs = &other->problems[i];
        if (!theirs->failed || has_result_below(self, theirs->id))
            continue;
        struct verdict_problem *mine = find_or_add_problem(self, theirs->id);
        struct verdict_problem kept = *mine;
        *mine = *theirs;
        *theirs = kept;
        mine->is_told = false;
    }
}

/* Adds the failures that only `other` has. This may reallocate the tests of `base`, which
 * invalidates its list. A test that reports its own points is not added, because under another name
 * they would count twice. */
static void add_failures(const struct run *base, const struct run *other)
{
    for (size_t i = 0; i < other->count; i++) {
        if (!is_unmatched_failure(&other->list[i]) || other->list[i].test->told.has_points)
            continue;
        struct entry mine = {.test = verdict_add_case(base->verdict, "", 0)};
        swap_tests(&mine, &other->list[i]);
    }
}

/* Forgets an abnormal end of the process if every test has passed or was skipped after the
 * merge. */
static void clear_harmless_end(struct verdict *self, struct job_end *end)
{
    if (self->case_count == 0 || !has_only_good_tests(self))
        return;
    *end = (struct job_end){0};
    buf_clear(&self->internal);
    self->ended = true;
    self->exit_status = 0;
}

void verdict_join(struct verdict *self, struct verdict *together, struct job_end *end)
{
    if (self->tampered || together->tampered || end->foreign_record || end->cancelled ||
        end->lost || end->setup_failed)
        return;
    struct run alone = index_run(self, CASE_ONLY_ALONE);
    struct run shared = index_run(together, CASE_ONLY_TOGETHER);
    bool is_swapped = is_shared_run_base(&shared, &alone);
    struct run *base = is_swapped ? &shared : &alone;
    struct run *other = is_swapped ? &alone : &shared;
    join_matches(base, other);
    mark_unmatched(base, other);
    match_failures(base, other);
    add_problems(base->verdict, other->verdict);
    add_failures(base, other);
    if (is_swapped) {
        struct verdict kept = *self;
        *self = *together;
        *together = kept;
        self->module = kept.module;
        self->given = kept.given;
        if (self->ended)
            *end = (struct job_end){0};
    }
    if (self->exit_status == 0 && shared.failed > 0 && !has_only_good_tests(self))
        self->exit_status = 1; /* the failure comes from the other run */
    if (shared.passed > 0)
        clear_harmless_end(self, end);
    free(alone.list);
    free(shared.list);
}

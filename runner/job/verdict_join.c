/* One verdict of two runs of a module: among others, and alone. */
#include "proto/base/mem.h"
#include "runner/job/verdict_case.h"
#include "runner/job/verdict_problem.h"

#include <string.h>

static bool is_fine(enum case_outcome outcome) { return outcome < CASE_FAILED; }

static enum case_outcome outcome_of(const struct verdict *self, const struct verdict_case *test)
{
    return verdict_case_is_complete(test, self->ended) ? test->worst : CASE_ERROR;
}

static size_t count_problems(const struct verdict *self)
{
    size_t count = 0;
    for (size_t i = 0; i < self->problem_count; i++)
        count += self->problems[i].failed;
    return count;
}

bool verdict_is_good(const struct verdict *self)
{
    if (!self->ended || self->tampered || self->internal.len > 0 || count_problems(self) > 0)
        return false;
    if (self->case_count == 0 && self->problem_count == 0 && self->deselected == 0)
        return false;
    for (size_t i = 0; i < self->case_count; i++) {
        const struct verdict_case *test = &self->cases[i];
        if (!test->removed && !is_fine(outcome_of(self, test)))
            return false;
    }
    return true;
}

/* ---- the tests of both ----------------------------------------------------------------------- */

/* Those that count, by id. */
struct tests {
    struct verdict *verdict;
    struct verdict_case **list;
    size_t count;
    size_t fine;
};

static int compare(const void *a, const void *b)
{
    const struct verdict_case *const *x = a;
    const struct verdict_case *const *y = b;
    int order = strcmp((*x)->id, (*y)->id);
    return order != 0 ? order : (*x > *y) - (*x < *y);
}

static struct tests tests_of(struct verdict *verdict)
{
    struct tests tests = {
        .verdict = verdict,
        .list = mem_new_array(verdict->case_count + 1, sizeof(struct verdict_case *))};
    for (size_t i = 0; i < verdict->case_count; i++) {
        struct verdict_case *test = &verdict->cases[i];
        if (test->removed)
            continue;
        tests.list[tests.count++] = test;
        tests.fine += is_fine(outcome_of(verdict, test));
    }
    qsort(tests.list, tests.count, sizeof(struct verdict_case *), compare);
    return tests;
}

static bool are_same(const struct tests *a, const struct tests *b)
{
    if (a->count != b->count || a->count == 0 ||
        count_problems(a->verdict) != count_problems(b->verdict))
        return false;
    for (size_t i = 0; i < a->count; i++)
        if (strcmp(a->list[i]->id, b->list[i]->id) != 0)
            return false;
    return true;
}

/* Marks what passed in `self` and not in the other run. Returns whether there is any. */
static bool mark(const struct tests *self, const struct tests *other, enum case_only only)
{
    size_t at = 0;
    bool found = false;
    for (size_t i = 0; i < self->count; i++) {
        struct verdict_case *test = self->list[i];
        while (at < other->count && strcmp(other->list[at]->id, test->id) < 0)
            at++;
        bool is_there = at < other->count && strcmp(other->list[at]->id, test->id) == 0;
        bool was_fine = is_there && is_fine(outcome_of(other->verdict, other->list[at]));
        if (is_fine(outcome_of(self->verdict, test)) && !was_fine) {
            test->only = only;
            found = true;
        }
        at += is_there;
    }
    return found;
}

bool verdict_adds_to(struct verdict *self, struct verdict *other)
{
    struct tests mine = tests_of(self);
    struct tests theirs = tests_of(other);
    bool adds = mark(&mine, &theirs, CASE_ONLY_TOGETHER);
    free(mine.list);
    free(theirs.list);
    return adds;
}

/* ---- what counts ----------------------------------------------------------------------------- */

/* The contents of two tests, or verdicts, change places: what is not taken is freed with the other
 * one. */
static void take_passed_tests(const struct tests *self, const struct tests *other)
{
    for (size_t i = 0; i < self->count; i++) {
        struct verdict_case *mine = self->list[i];
        struct verdict_case *theirs = other->list[i];
        if (is_fine(outcome_of(self->verdict, mine)) ||
            !is_fine(outcome_of(other->verdict, theirs)))
            continue;
        struct verdict_case kept = *mine;
        *mine = *theirs;
        *theirs = kept;
        mine->called = mine->finished = true;
    }
}

static void take_whole(struct verdict *self, struct verdict *other)
{
    struct verdict kept = *self;
    *self = *other;
    *other = kept;
}

/* Has `b` the larger share of tests that passed? Of the same share, more of them. */
static bool is_better(const struct tests *a, const struct tests *b)
{
    uint64_t all_a = a->count + count_problems(a->verdict);
    uint64_t all_b = b->count + count_problems(b->verdict);
    uint64_t share_a = a->fine * (all_b ? all_b : 1);
    uint64_t share_b = b->fine * (all_a ? all_a : 1);
    return share_b != share_a ? share_b > share_a : b->fine > a->fine;
}

/* How it ended is of no account where every test has passed in one of both. */
static void forget_end(struct verdict *self, struct job_end *end)
{
    struct verdict ended = *self;
    ended.ended = true;
    ended.internal = (struct buf)BUF_INIT;
    if (!verdict_is_good(&ended))
        return;
    *end = (struct job_end){0};
    buf_clear(&self->internal);
    self->ended = true;
    self->exit_status = 0;
}

void verdict_join(struct verdict *self, struct verdict *together, struct job_end *end)
{
    if (self->tampered || end->foreign_record || end->cancelled || end->lost || end->setup_failed)
        return;
    struct tests mine = tests_of(self);
    struct tests theirs = tests_of(together);
    if (together->ended)
        mark(&mine, &theirs, CASE_ONLY_ALONE);
    mark(&theirs, &mine, CASE_ONLY_TOGETHER);
    if (are_same(&mine, &theirs)) {
        take_passed_tests(&mine, &theirs);
        forget_end(self, end);
    } else if (is_better(&mine, &theirs)) {
        take_whole(self, together);
        if (self->ended)
            *end = (struct job_end){0};
    }
    free(mine.list);
    free(theirs.list);
}

/* Cuts a test file into parts, and joins their results (`rec`). A part is a range of slices, the
 * fixed number of groups over which a file's tests are distributed. Cutting is greedy: a part takes
 * slices up to a time limit, and the limit grows until there are few enough parts.
 *
 * Joining adds up the counts and takes the worst outcome. Each part reports a digest of all tests
 * that it collected. If the digests differ, tests may be missing or counted twice, and the file
 * gets an error. */
#include "node/score/parts.h"

#include "node/score/summary.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

/* A part may exceed its share by a twentieth. Less work than that gets no part of its own. */
#define SLACK_DIVISOR 20

#define MISMATCH                                                                                   \
    "the parts of this file collected different tests, so some may be missing or counted twice. "  \
    "Give its tests fixed ids, or keep them together with the mark xdist_group"

#ifdef TESTMESH_FAULTS
static enum parts_fault fault;
void parts_break(enum parts_fault which) { fault = which; }
#define PARTS_BREAK(which) (fault == (which))
#else
void parts_break(enum parts_fault which) { (void)which; }
#define PARTS_BREAK(which) false
#endif

static size_t cut_at_limit(const uint64_t *weights, uint64_t limit, struct slices *out)
{
    size_t count = 0;
    uint64_t sum = 0;
    out[0] = (struct slices){0};
    for (uint8_t slice = 0; slice < SLICES; slice++) {
        if (sum + weights[slice] > limit && sum > limit / SLACK_DIVISOR) {
            out[count++].to = (uint8_t)(slice + PARTS_BREAK(PARTS_COUNT_TWICE));
            out[count] = (struct slices){.from = slice};
            sum = 0;
        }
        sum += weights[slice];
    }
    if (count > 0 && sum <= limit / SLACK_DIVISOR)
        count--;
    out[count].to = SLICES;
    return count + 1;
}

size_t parts_cut(const uint64_t weights[static SLICES], uint64_t share, size_t max_parts,
                 struct slices out[static SLICES])
{
    assert(max_parts > 0);
    size_t count;
    do {
        share += share / SLACK_DIVISOR + 1;
        count = cut_at_limit(weights, share, out);
    } while (count > max_parts);
    return count;
}

size_t parts_count(const struct doc_plan *plan, uint32_t m)
{
    size_t count = 1;
    while (count < SLICES && m + count < plan->module_count && doc_slices(plan, m + count).from > 0)
        count++;
    return count;
}

uint32_t parts_first(const struct doc_plan *plan, uint32_t m)
{
    while (m > 0 && doc_slices(plan, m).from > 0)
        m--;
    return m;
}

static const struct doc_rec *find_worst(const struct parts_result *self)
{
    const struct doc_rec *worst = self->recs[0];
    for (size_t i = 1; i < self->count && worst->blame != BLAME_CLUSTER; i++) {
        const struct doc_rec *rec = self->recs[i];
        if (rec->blame == BLAME_CLUSTER ||
            summary_gravity(rec->outcome) > summary_gravity(worst->outcome))
            worst = rec;
    }
    return worst;
}

/* Returns whether a part's digest differs from `collected`. A part that failed before collecting
 * anything is no mismatch, since its own error explains the missing tests. */
static bool is_mismatch(const struct parts_result *self, uint64_t collected)
{
    for (size_t i = 0; i < self->count; i++) {
        const struct doc_rec *rec = self->recs[i];
        if (rec->collected ? rec->collected != collected : !summary_is_bad(rec->outcome))
            return true;
    }
    return false;
}

static void choose_recs(struct parts_result *self)
{
    uint64_t collected = 0;
    for (size_t i = 0; i < self->count && !collected; i++)
        collected = self->recs[i]->collected;
    if (!collected) {
        self->recs[0] = find_worst(self);
        self->count = 1;
    } else if (is_mismatch(self, collected)) {
        self->mismatch = (struct doc_rec){
            .outcome = OUTCOME_ERROR, .blame = BLAME_TESTS, .message = MISMATCH, .exit_code = 1};
        self->recs[self->count++] = &self->mismatch;
    }
}

static void add_tests(struct doc_tally *to, const struct doc_rec *rec)
{
    const struct doc_tally *from = &rec->tally;
    to->passed += from->passed;
    to->failed += from->failed;
    to->errors += from->errors + (summary_is_bad(rec->outcome) && !from->failed && !from->errors);
    to->skipped += from->skipped;
    to->xfailed += from->xfailed;
    to->xpassed += from->xpassed;
}

/* Adds a part's run, even if its tests do not count. Each part may report all deselected tests. */
static void add_run(struct doc_rec *whole, const struct doc_rec *rec)
{
    whole->ms += rec->ms < UINT32_MAX - whole->ms ? rec->ms : UINT32_MAX - whole->ms;
    whole->start_ms = rec->start_ms < whole->start_ms ? rec->start_ms : whole->start_ms;
    whole->n = rec->n > whole->n ? rec->n : whole->n;
    if (rec->tally.deselected > whole->tally.deselected)
        whole->tally.deselected = rec->tally.deselected;
    whole->fault = whole->fault.text ? whole->fault : rec->fault;
    whole->repeated = whole->repeated ? whole->repeated : rec->repeated;
    whole->repeats |= rec->repeats;
    whole->repeat_changed |= rec->repeat_changed;
    whole->disturbed = whole->disturbed ? whole->disturbed : rec->disturbed;
    whole->python = whole->python ? whole->python : rec->python;
    whole->cached = whole->cached && rec->cached;
    whole->real = whole->real && rec->real;
}

struct parts_result *parts_join(const struct doc *doc, uint32_t p, uint32_t m, size_t count)
{
    assert(count > 1 && count <= SLICES);
    owned_mem struct parts_result *self = mem_new(sizeof *self);
    struct doc_rec *whole = &self->whole;
    uint64_t digests[SLICES];
    *whole = (struct doc_rec){.p = p, .m = m, .start_ms = UINT64_MAX, .cached = true, .real = true};
    for (size_t i = 0; i < count; i++) {
        const struct doc_rec *rec = doc_counted(doc, p, m + (uint32_t)i);
        if (!rec)
            return NULL;
        add_run(whole, rec);
        digests[i] = rec->dig;
        self->recs[i] = rec;
    }
    self->count = count - PARTS_BREAK(PARTS_LOSE_LAST);
    const struct doc_rec *ran = find_worst(self);
    whole->node = ran->node;
    whole->addr = ran->addr;
    whole->tier = ran->tier;
    for (size_t i = 0; i < count; i++)
        if (self->recs[i]->real && self->recs[i]->tier == 0)
            whole->tier = 0;
    whole->cases = hash_of(digests, count * sizeof *digests);
    whole->dig = hash_u64(digests, count * sizeof *digests);
    choose_recs(self);
    for (size_t i = 0; i < self->count; i++)
        add_tests(&whole->tally, self->recs[i]);
    const struct doc_rec *worst = find_worst(self);
    whole->outcome = worst->outcome;
    whole->blame = worst->blame;
    whole->message = worst->message;
    whole->codes = worst->codes;
    whole->exit_code = worst->exit_code;
    whole->limit = worst->limit;
    whole->is_over_limit = worst->is_over_limit;
    whole->skips_itself = worst->skips_itself;
    return steal_ptr(&self);
}

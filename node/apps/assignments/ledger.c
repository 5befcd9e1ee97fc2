/* Computes the ledger. The runs (evaluations, each a `struct marking`) are sorted by student and
 * arrival, so each attempt is a contiguous range. A student's attempts are then judged oldest
 * first, because each permitted one uses up part of the limit. Ties are broken by creation time and
 * id, so the result does not depend on the order in which a node received the runs. */
#include "node/apps/assignments/ledger.h"

#include "node/score/disclaimers.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#define DAY_MS       86400000
#define RETRY_MIN_MS 5000
#define RETRY_MAX_MS 3600000

static int by_time(const void *a, const void *b)
{
    const struct marking *left = a, *right = b;
    int order = u64_compare(left->hand_in.student, right->hand_in.student);
    order = order ? order : u64_compare(left->hand_in.at_ms, right->hand_in.at_ms);
    order = order ? order : u64_compare(left->created_ms, right->created_ms);
    return order ? order : u64_compare(left->id, right->id);
}

static uint64_t get_order_ms(const struct marking *run)
{
    return run->hand_in.order_ms ? run->hand_in.order_ms : run->hand_in.at_ms;
}

static int by_order(const void *a, const void *b)
{
    const struct marking *left = a, *right = b;
    int order = u64_compare(left->hand_in.student, right->hand_in.student);
    order = order ? order : u64_compare(get_order_ms(left), get_order_ms(right));
    return order ? order : by_time(a, b);
}

static uint32_t late_days(const struct deadline *deadline, uint64_t at_ms)
{
    return deadline->text && at_ms > deadline->ms
               ? (uint32_t)((at_ms - deadline->ms + DAY_MS - 1) / DAY_MS)
               : 0;
}

uint32_t ledger_deduction_e5(const struct settings *settings, uint32_t scale, uint32_t days)
{
    return (uint32_t)u64_min((uint64_t)days * settings->late_e2 * scale * 10, UINT32_MAX);
}

static uint32_t deduct_late_penalty(const struct settings *settings, const struct marking *run,
                                    uint32_t days)
{
    uint32_t deduction_e5 = ledger_deduction_e5(settings, run->scale, days);
    return deduction_e5 < run->nota_e5 ? run->nota_e5 - deduction_e5 : 0;
}

static int64_t compute_worth_e5(const struct ledger *self, const struct marking *run, uint32_t days)
{
    const struct settings *settings = &self->assignment->settings;
    if (self->weight.all_e5 == 0)
        return deduct_late_penalty(settings, run, days);
    return criteria_weigh(self->weight, run->nota_e5) -
           ledger_deduction_e5(settings, run->scale, days);
}

/* ---- one attempt ----------------------------------------------------------------------------- */

static bool has_verdict(const struct marking *run) { return run->state <= MARKING_UNMARKED; }

static bool is_provisional(const struct marking *run)
{
    return run && has_verdict(run) && (run->disclaimers & DISCLAIMER_BIT(DISCLAIMER_PROVISIONAL));
}

/* Prefers the run with the lowest state. Among equals the first wins, except among faults: the last
 * fault determines when to run again. Stored marks stay, so only a run that `confirms` replaces
 * a provisional one. */
static bool is_better(const struct marking *later, const struct marking *earlier)
{
    return !earlier || later->state < earlier->state || earlier->state == MARKING_FAULT ||
           (is_provisional(earlier) && has_verdict(later) && !is_provisional(later) &&
            later->confirms);
}

static void choose_runs(struct ledger_attempt *self, const struct assignment *assignment,
                        const struct marking *runs, size_t count)
{
    const struct assignment_tests *tests = &assignment->tests;
    for (const struct marking *run = runs; run < runs + count; run++) {
        if (!self->files || !doc_hash_is_set(&self->files->tree))
            self->files = run;
        self->request = self->request ? self->request : run->request;
        if (run->hand_in.tests == tests->previous && run->state == MARKING_MARKED &&
            !self->previous)
            self->previous = run;
        if (run->hand_in.tests != tests->id || run->state == MARKING_WITHDRAWN)
            continue;
        self->faults += run->state == MARKING_FAULT && run->created_ms >= assignment->retry_ms;
        self->tries += run->created_ms >= assignment->retry_ms;
        self->tried_ms = run->created_ms;
        self->is_running |= run->state == MARKING_RUNNING;
        if (is_better(run, self->run))
            self->run = run;
    }
    if (self->run && doc_hash_is_set(&self->run->tree))
        self->files = self->run;
}

static bool is_discarded(const struct ledger *ledger, const struct doc_hand_in *attempt)
{
    const struct duplicates *all = &ledger->duplicates;
    for (const struct duplicate *at = NULL; (at = duplicates_next(all, attempt, at));)
        if (assignment_discard(ledger->assignment, &at->hand_in) == DISCARD_IN_FORCE)
            return true;
    return assignment_discard(ledger->assignment, attempt) == DISCARD_IN_FORCE;
}

static void judge_attempt(struct ledger_attempt *self, const struct ledger *ledger,
                          struct ledger_row *row)
{
    const struct assignment *assignment = ledger->assignment;
    const struct settings *settings = &assignment->settings;
    bool by_staff = self->files->hand_in.by_staff;
    self->is_discarded = is_discarded(ledger, &self->files->hand_in);
    if (!by_staff)
        self->late_days =
            late_days(assignment_deadline(assignment, row->student), self->files->hand_in.at_ms);
    if (self->files->state == MARKING_NO_FILES || self->files->state == MARKING_NOT_CLONED) {
        self->state = self->files->state;
        return;
    }
    bool is_within_rules = (settings->accepts_late || self->late_days == 0) &&
                           (settings->attempts == 0 || row->used < settings->attempts);
    self->is_permitted = !self->is_discarded && (by_staff || is_within_rules);
    row->permitted += self->is_permitted;
    row->used += self->is_permitted && !by_staff;
    if (self->run)
        self->state = self->run->state;
    else
        self->state = self->is_permitted ? MARKING_RUNNING : MARKING_UNMARKED;
    if (self->state == MARKING_FAULT && self->faults >= LEDGER_FAULTS_MAX)
        self->state = MARKING_STALLED;
    if (self->run && self->state == MARKING_MARKED) {
        self->deduction_e5 = ledger_deduction_e5(settings, self->run->scale, self->late_days);
        self->mark_e5 = deduct_late_penalty(settings, self->run, self->late_days);
    }
    self->is_unconfirmed = self->is_permitted && is_provisional(self->run) &&
                           (self->run->confirms || self->run->created_ms < assignment->confirm_ms);
}

/* ---- one student ----------------------------------------------------------------------------- */

static bool is_pending(const struct ledger_attempt *attempt)
{
    return attempt->state == MARKING_RUNNING || attempt->state == MARKING_FAULT;
}

/* An attempt that waits for its mark may turn out to be the best. */
static int64_t rank_attempt(const struct ledger_attempt *attempt)
{
    if (attempt->state == MARKING_MARKED)
        return attempt->worth_e5;
    bool waits = is_pending(attempt) || attempt->state == MARKING_STALLED ||
                 (attempt->run && attempt->run->awaits_tests);
    return waits ? INT64_MAX : INT64_MIN;
}

static int64_t rank_previous(const struct ledger *self, const struct ledger_attempt *attempt)
{
    return compute_worth_e5(self, attempt->previous, attempt->late_days);
}

static void count_attempts(struct ledger *self, struct ledger_row *row)
{
    bool takes_latest = !self->assignment->settings.counts_best;
    row->counted = row->previous = NULL;
    for (size_t a = 0; a < row->attempt_count; a++) {
        struct ledger_attempt *at = &self->attempts[&row->attempts[a] - self->attempts];
        if (at->run && at->state == MARKING_MARKED)
            at->worth_e5 = compute_worth_e5(self, at->run, at->late_days);
        if (!at->is_permitted)
            continue;
        if (takes_latest || !row->counted || rank_attempt(at) >= rank_attempt(row->counted))
            row->counted = at;
        if (at->previous && (takes_latest || !row->previous ||
                             rank_previous(self, at) > rank_previous(self, row->previous)))
            row->previous = at;
    }
}

/* Returns the index of the student's first run, or of the place where it would be. */
static size_t first_run(const struct marking *runs, size_t count, uint64_t student)
{
    size_t low = 0, high = count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (runs[middle].hand_in.student < student)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void fill_row(struct ledger *self, struct ledger_row *row, size_t run_count)
{
    const struct marking *runs = self->runs;
    uint64_t student = row->student->id;
    size_t at = first_run(runs, run_count, student), end = first_run(runs, run_count, student + 1);
    struct ledger_attempt *attempts = self->attempts + at;
    row->attempts = attempts;
    self->strays -= end - at;
    for (size_t next = at; at < end; at = next) {
        for (; next < end && runs[next].hand_in.at_ms == runs[at].hand_in.at_ms; next++)
            row->has_hidden = row->has_hidden || runs[next].has_hidden;
        struct ledger_attempt *attempt = &attempts[row->attempt_count++];
        attempt->number = (uint32_t)row->attempt_count;
        choose_runs(attempt, self->assignment, runs + at, next - at);
        judge_attempt(attempt, self, row);
        self->discarded += attempt->is_discarded;
        if (!attempt->is_permitted)
            continue;
        self->pending += is_pending(attempt);
        self->provisional += is_provisional(attempt->run);
        self->stalled += attempt->state == MARKING_STALLED;
    }
    count_attempts(self, row);
    row->counted_by_tests = row->counted;
    self->handed_in += row->counted != NULL;
}

/* ---- the class ------------------------------------------------------------------------------- */

/* Returns why the marks of the class are withheld, or NULL. Missing packages matter here only
 * without a solution: if the solution lacks a package, no run is marked anyway. */
static const char *why_withheld(const struct ledger *self)
{
    size_t count = self->assignment->student_count;
    owned_mem struct symptoms *all = mem_new_array(count + 1, sizeof *all);
    for (size_t i = 0; i < count; i++)
        if (self->rows[i].counted && self->rows[i].counted->run)
            all[i] = self->rows[i].counted->run->symptoms;
    struct symptoms_shared shared = symptoms_share(all, count);
    if (shared.lacking >= SYMPTOMS_CLASS_MIN && !self->assignment->tests.has_solution)
        return "an import in the tests fails for every student: the tests lack a package, or "
               "nobody submitted that module";
    return shared.free_marks >= SYMPTOMS_CLASS_MIN ? SYMPTOMS_FREE_MARKS : NULL;
}

/* A run that a discard has cancelled still has the attempt's files. Any other cancelled run was
 * refused by the mesh. */
bool ledger_takes_run(const struct assignment *assignment, const struct marking *run)
{
    return run->hand_in.assignment == assignment->id && run->hand_in.student &&
           (run->state != MARKING_WITHDRAWN ||
            (doc_hash_is_set(&run->tree) &&
             assignment_discard(assignment, &run->hand_in) != DISCARD_NEVER));
}

/* Cancelled runs count too: the other request may have been accepted, and is missing here. */
static void find_twins(struct ledger *self, const struct marking *runs, size_t count)
{
    for (const struct marking *run = runs; run < runs + count; run++) {
        if (!(run->disclaimers & DISCLAIMER_BIT(DISCLAIMER_TWO_REQUESTS)) ||
            run->hand_in.assignment != self->assignment->id)
            continue;
        const struct ledger_row *row = ledger_find(self, run->hand_in.student);
        if (row)
            self->rows[row - self->rows].has_twin = true;
    }
}

void ledger_init(struct ledger *out, const struct assignment *assignment,
                 const struct marking *runs, size_t count)
{
    size_t kept = 0;
    bool has_hidden = false;
    *out = (struct ledger){.assignment = assignment,
                           .rows = mem_new_array(assignment->student_count + 1, sizeof *out->rows),
                           .runs = mem_new_array(count + 1, sizeof *out->runs),
                           .attempts = mem_new_array(count + 1, sizeof *out->attempts)};
    for (const struct marking *run = runs; run < runs + count; run++) {
        has_hidden = has_hidden || (run->id == assignment->tests.id && run->has_hidden);
        if (ledger_takes_run(assignment, run))
            out->runs[kept++] = *run;
    }
    kept = duplicates_remove(&out->duplicates, out->runs, kept);
    out->strays = kept; /* fill_row() subtracts each student's runs */
    qsort(out->runs, kept, sizeof *out->runs,
          assignment->settings.has_new_rules ? by_order : by_time);
    for (size_t i = 0; i < assignment->student_count; i++) {
        out->rows[i] =
            (struct ledger_row){.student = &assignment->students[i], .has_hidden = has_hidden};
        fill_row(out, &out->rows[i], kept);
    }
    find_twins(out, runs, count);
    out->withheld = why_withheld(out);
}

void ledger_fini(struct ledger *self)
{
    free(self->rows);
    free(self->runs);
    free(self->attempts);
    free(self->duplicates.items);
    *self = (struct ledger){0};
}

void ledger_weigh(struct ledger *self, struct criteria_weight weight)
{
    if (weight.tests_e5 == self->weight.tests_e5 && weight.all_e5 == self->weight.all_e5)
        return;
    self->weight = weight;
    for (size_t i = 0; i < self->assignment->student_count; i++)
        count_attempts(self, &self->rows[i]);
}

struct ledger_row ledger_student_row(const struct ledger *self, const struct ledger_row *row)
{
    struct ledger_row shown = *row;
    if (!self->assignment->settings.is_published)
        shown.counted = row->counted_by_tests;
    return shown;
}

const struct ledger_row *ledger_find(const struct ledger *self, uint64_t student)
{
    const struct assignee *found = assignment_find(self->assignment, student);
    return found ? &self->rows[found - self->assignment->students] : NULL;
}

static const struct ledger_attempt *find_attempt_at(const struct ledger_row *row, uint64_t at_ms)
{
    for (size_t a = 0; row && a < row->attempt_count; a++)
        if (row->attempts[a].files->hand_in.at_ms == at_ms)
            return &row->attempts[a];
    return NULL;
}

const struct ledger_attempt *ledger_find_attempt(const struct ledger *self,
                                                 const struct doc_hand_in *hand_in)
{
    return find_attempt_at(ledger_find(self, hand_in->student),
                           duplicates_resolve(&self->duplicates, hand_in));
}

uint64_t ledger_evaluation(const struct ledger_attempt *attempt)
{
    return attempt->run ? attempt->run->id : attempt->files->id;
}

int ledger_admit(const struct ledger *self, const struct ledger_row *row, uint64_t now_ms,
                 struct err *err)
{
    const struct settings *settings = &self->assignment->settings;
    if (assignment_admit(self->assignment, row->student, now_ms, err))
        return ERR_CONFLICT;
    if (settings->attempts > 0 && row->used >= settings->attempts)
        return err_refuse(err, ERR_CONFLICT, "no-attempts-left",
                          "the limit on attempts is %u, and all are used", settings->attempts);
    return 0;
}

int ledger_admit_request(const struct ledger *self, const struct ledger_row *row, uint64_t request,
                         uint64_t now_ms, struct err *err)
{
    const struct ledger_attempt *first = NULL;
    for (size_t a = 0; request && a < row->attempt_count; a++)
        if (row->attempts[a].request == request && row->attempts[a].is_permitted)
            first = &row->attempts[a];
    if (!first)
        return ledger_admit(self, row, now_ms, err);
    if (first->state == MARKING_RUNNING &&
        assignment_admit(self->assignment, row->student, now_ms, NULL))
        return err_refuse(err, ERR_UNAVAILABLE, "unavailable",
                          "this hand-in has arrived before, and is not confirmed yet");
    return 0;
}

/* The time identifies an attempt, so it must be unique. It moves backwards, which cannot make a
 * student late. */
struct ledger_place ledger_next_place(const struct ledger *self, const struct ledger_row *row,
                                      uint64_t now_ms)
{
    struct ledger_place place = {.at_ms = now_ms};
    while (ledger_find_attempt(
        self, &(struct doc_hand_in){.student = row->student->id, .at_ms = place.at_ms}))
        place.at_ms--;
    for (size_t a = 0; a < row->attempt_count; a++) {
        uint64_t known_ms = get_order_ms(row->attempts[a].files);
        if (known_ms >= place.at_ms && known_ms >= place.order_ms)
            place.order_ms = known_ms + 1;
    }
    return place;
}

bool ledger_is_misordered(const struct ledger_row *row)
{
    for (size_t a = 1; a < row->attempt_count; a++)
        if (by_order(row->attempts[a - 1].files, row->attempts[a].files) > 0)
            return true;
    return false;
}

/* A run that is still cloning may continue, so that the attempt has files if it is restored. */
bool ledger_must_stop(const struct ledger_attempt *attempt)
{
    return attempt->is_discarded && attempt->run && attempt->run->state == MARKING_RUNNING &&
           doc_hash_is_set(&attempt->run->tree);
}

static uint64_t get_backoff_ms(uint32_t failures)
{
    uint64_t delay_ms = RETRY_MIN_MS;
    for (uint32_t i = 1; i < failures && delay_ms < RETRY_MAX_MS; i++)
        delay_ms = u64_min(delay_ms * 4, RETRY_MAX_MS);
    return delay_ms;
}

bool ledger_is_due(const struct ledger_attempt *attempt, uint64_t now_ms)
{
    if (!attempt->is_permitted)
        return false;
    if (!attempt->run) /* a clone that still runs decides the commit */
        return doc_hash_is_set(&attempt->files->tree);
    return attempt->state == MARKING_FAULT &&
           now_ms >= attempt->run->created_ms + get_backoff_ms(attempt->faults);
}

/* The first repetition does not wait, so a wrong clock cannot delay it. */
bool ledger_needs_confirmation(const struct ledger_attempt *attempt, uint64_t now_ms)
{
    return attempt->is_unconfirmed && !attempt->is_running && attempt->tries < LEDGER_FAULTS_MAX &&
           (attempt->tries <= 1 || now_ms >= attempt->tried_ms + get_backoff_ms(attempt->tries));
}

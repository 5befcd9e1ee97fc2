/* Walks the tree of trials. It knows no fallback by name. */
#include "node/prepare/setup.h"

#include "node/doc/arena.h"
#include "node/score/as_of.h"

#include <assert.h>

void setup_init(struct setup_search *self, struct arena *arena, const struct doc_req *req,
                uint32_t committed_s)
{
    struct setup_trial *first = arena_take(arena, sizeof *first);
    *self = (struct setup_search){.arena = arena, .current = first, .latest = first};
    if (!req)
        return;
    self->facts = (struct setup_facts){
        .needs_all = req->options.has_strict_requirements || req->options.has_strict_verdicts,
        .may_retry = !doc_has_given_tests(req) && !req->options.has_strict_verdicts,
        .chooses_python = as_of_chooses_python(req),
        .has_date_code = doc_installs_as_author(req)};
    (void)as_of_commit(committed_s, req->created_ms, self->facts.date);
}

void setup_bind(struct setup_search *self, const char *python, const struct doc_choices *choices)
{
    struct setup *setup = &self->current->setup;
    char date[SETTING_DATE_TEXT];
    assert(!self->latest->base);
    *setup = (struct setup){.python = arena_text(self->arena, python, DOC_NAME_MAX),
                            .is_python_fixed = python != NULL};
    self->facts.may_retry = false;
    if (!choices)
        return;
    self->facts.keeps_tox = true;
    setup->is_without_tox = choices->tox_failure != NULL;
    setup->tox_note = arena_text(self->arena, choices->tox_failure, DOC_TEXT_MAX);
    if (choices->as_of && choices->todays_error && setting_read_date(choices->as_of, date)) {
        setup->date = arena_text(self->arena, date, sizeof date);
        setup->todays_error = arena_text(self->arena, choices->todays_error, DOC_TEXT_MAX);
    } else if (choices->python_date && setting_read_date(choices->python_date, date)) {
        setup->date = arena_text(self->arena, date, sizeof date);
        setup->is_date_for_python = true;
    }
}

void setup_bind_list(struct setup_search *self, enum list_kind list)
{
    assert(self->facts.keeps_tox);
    self->current->setup.list = list;
    self->facts.keeps_list = true;
}

static bool was_tried(const struct setup_search *self, const struct setup *next)
{
    for (const struct setup_trial *each = self->latest; each; each = each->earlier) {
        const struct setup *tried = &each->setup;
        if (doc_choice_is_equal(tried->python, next->python) &&
            tried->is_python_fixed == next->is_python_fixed &&
            tried->unfit_python == next->unfit_python &&
            doc_choice_is_equal(tried->date, next->date) && tried->list == next->list &&
            tried->is_date_for_python == next->is_date_for_python &&
            tried->is_without_tox == next->is_without_tox &&
            tried->keeps_omissions == next->keeps_omissions &&
            doc_choice_is_equal(tried->lost_pins, next->lost_pins))
            return true;
    }
    return false;
}

/* Begins a trial with the first fallback that applies. Returns false if none does. */
static bool fall_back(struct setup_search *self)
{
    struct setup_trial *base = self->current;
    for (const struct fallback *row = fallbacks; row < fallbacks + FALLBACK_COUNT; row++) {
        struct setup next = base->setup;
        if (row->start == SETUP_TRY_ANEW) {
            next.list = LIST_NONE;
            next.python = next.is_python_fixed ? next.python : NULL;
        }
        if (!row->propose(self, &next) || was_tried(self, &next))
            continue;
        self->current = arena_take(self->arena, sizeof *self->current);
        *self->current = (struct setup_trial){
            .setup = next, .fallback = row, .base = base, .earlier = self->latest};
        self->latest = self->current;
        return true;
    }
    return false;
}

static bool gains_no_package(const struct setup_trial *trial)
{
    if (!trial->base || trial->fallback->keep != KEEP_MORE_PACKAGES)
        return false;
    const struct setup_report *before = &trial->base->report, *now = &trial->report;
    return before->is_installed && !now->imports.is_counted &&
           (!now->is_installed || now->left_out_count >= before->left_out_count);
}

/* Gives up a retry. Its base has its report, so the next retry follows without running it. */
static enum setup_move reject(struct setup_search *self, struct setup_trial *retry, const char *why)
{
    retry->rejection = why;
    self->current = retry->base;
    (void)fall_back(self);
    return SETUP_TRY_ANEW;
}

enum setup_move setup_next(struct setup_search *self)
{
    const struct setup_report *report = &self->current->report;
    struct setup_trial *retry = fallback_find_retry(self->current);
    assert(!report->failure || report->error);
    if (gains_no_package(self->current)) {
        self->current = self->current->base;
        return SETUP_TRY_PACKAGES;
    }
    if (report->failure == SETUP_MESH_FAULT)
        return SETUP_FAIL;
    if (retry && report->imports.is_counted &&
        report->imports.imported <
            retry->base->report.imports.imported + (retry->fallback->keep == KEEP_MORE_IMPORTS))
        return reject(self, retry, report->imports.error);
    if (fall_back(self))
        return self->current->fallback->start;
    if (!report->failure)
        return SETUP_ACCEPT;
    return retry ? reject(self, retry, report->error) : SETUP_FAIL;
}

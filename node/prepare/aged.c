#include "node/prepare/aged.h"

#include "node/score/as_of.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static void set_error(struct aged *self, const char *text)
{
    (void)snprintf(self->todays_error, sizeof self->todays_error, "%.*s",
                   (int)strcspn(text, "\r\n"), text);
}

void aged_init(struct aged *self, const struct doc_req *req, uint32_t committed_s)
{
    bool has_given_tests = req->grading && req->grading->module_count > 0;
    *self = (struct aged){.chooses_python = as_of_chooses_python(req)};
    if (doc_has_recipes(req) && !req->options.has_strict_verdicts && !has_given_tests &&
        as_of_commit(committed_s, req->created_ms, self->date))
        self->state = AGED_OPEN;
}

void aged_bind(struct aged *self, const struct doc_choices *choices)
{
    *self = (struct aged){0};
    if (!choices->as_of || !choices->todays_error || !doc_read_date(choices->as_of, self->date))
        return;
    self->state = AGED_KEPT;
    set_error(self, choices->todays_error);
}

const char *aged_date(const struct aged *self)
{
    return self->state == AGED_TRYING || self->state == AGED_KEPT ? self->date : NULL;
}

bool aged_take_imports(struct aged *self, const struct aged_imports *imports)
{
    assert(self->state == AGED_OPEN || self->state == AGED_TRYING);
    if (self->state == AGED_OPEN) {
        bool is_broken = imports->failed > imports->modules / 2;
        self->state = is_broken && !imports->is_locked ? AGED_TRYING : AGED_TODAY;
        if (is_broken && imports->is_locked && self->chooses_python &&
            as_of_could_help(imports->error, true))
            (void)snprintf(self->note, sizeof self->note,
                           "most test modules cannot be imported; try --as-of %s, which keeps the "
                           "locked versions and prefers a Python of that time",
                           self->date);
        self->todays_imported = imports->imported;
        set_error(self, imports->error);
        return self->state == AGED_TRYING;
    }
    if (imports->imported > self->todays_imported) {
        self->state = AGED_KEPT;
        return false;
    }
    aged_give_up(self, imports->error);
    return true;
}

void aged_give_up(struct aged *self, const char *why)
{
    assert(self->state == AGED_TRYING);
    self->state = AGED_TODAY;
    (void)snprintf(self->note, sizeof self->note,
                   "today's packages are used, because --as-of %s did not help%s%.*s", self->date,
                   *why != '\0' ? ": " : "", (int)strcspn(why, "\r\n"), why);
}

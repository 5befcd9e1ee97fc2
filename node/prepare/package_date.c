/* Decides whether a project whose test modules cannot be imported is prepared again, with a newer
 * Python or with the packages as of its commit's date. A retry is kept if it imports more
 * modules than the attempt before it. */
#include "node/prepare/package_date.h"

#include "node/score/as_of.h"
#include "proto/base/str.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

/* Python 3.N appears N years after this day, from 3.8 on. */
#define OCTOBER_2011_S UINT64_C(1317427200)
#define YEAR_S         UINT64_C(31557600)

static void set_error(struct package_date *self, const char *text)
{
    (void)snprintf(self->todays_error, sizeof self->todays_error, "%.*s",
                   (int)strcspn(text, "\r\n"), text);
}

void package_date_init(struct package_date *self, const struct doc_req *req, uint32_t committed_s)
{
    bool has_given_tests = doc_has_given_tests(req);
    *self = (struct package_date){.committed_s = committed_s,
                                  .has_one_retry = !rules_apply(req, RULE_SEPARATE_RETRIES),
                                  .chooses_python = as_of_chooses_python(req)};
    if (!rules_apply(req, RULE_PACKAGE_DATES) || req->options.has_strict_verdicts ||
        has_given_tests)
        return;
    self->state = PACKAGE_DATE_OPEN;
    (void)as_of_commit(committed_s, req->created_ms, self->date);
}

void package_date_bind(struct package_date *self, const struct doc_choices *choices)
{
    *self = (struct package_date){0};
    if (!choices->as_of || !choices->todays_error || !doc_read_date(choices->as_of, self->date))
        return;
    self->state = PACKAGE_DATE_KEPT;
    set_error(self, choices->todays_error);
}

static bool is_retried(const struct package_date *self)
{
    return self->state == PACKAGE_DATE_TRYING || self->state == PACKAGE_DATE_KEPT;
}

const char *package_date_current(const struct package_date *self)
{
    return is_retried(self) && !*self->python ? self->date : NULL;
}

const char *package_date_python(const struct package_date *self)
{
    const char *python = is_retried(self) ? self->python : self->kept_python;
    return *python ? python : NULL;
}

/* Chooses the newest Python that existed at the time of the commit, or else the oldest. Bit N of
 * `minors` says that Python 3.N is a candidate. */
static void choose_python(struct package_date *self, uint64_t minors)
{
    for (unsigned minor = 0; minor < 64; minor++) {
        bool existed =
            self->committed_s == 0 || OCTOBER_2011_S + minor * YEAR_S <= self->committed_s;
        if ((minors >> minor & 1) && (existed || !*self->python))
            (void)snprintf(self->python, sizeof self->python, "3.%u", minor);
    }
}

/* Chooses between a newer Python and an earlier date. Returns false if no retry is to be made. */
static bool choose_retry(struct package_date *self, const struct package_date_imports *imports)
{
    bool most_fail = imports->failed > imports->modules / 2;
    bool is_syntax = most_fail && str_starts_with(imports->error, "SyntaxError: ");
    *self->python = '\0';
    self->returns_to_first =
        !self->has_returned && imports->replaced_python > 0 && imports->failed > 0;
    if (self->returns_to_first) {
        (void)snprintf(self->python, sizeof self->python, "3.%u", imports->replaced_python % 100);
        self->has_returned = true;
        return true;
    }
    if (self->has_tried_newer)
        return most_fail && !is_syntax && *self->date;
    if (!imports->is_locked && (is_syntax || (imports->has_syntax_error && !self->has_one_retry)))
        choose_python(self, imports->newer_pythons);
    self->has_tried_newer = *self->python != '\0';
    if (self->has_tried_newer || !most_fail)
        return self->has_tried_newer;
    if (imports->is_locked && *self->date && self->chooses_python &&
        as_of_could_help(imports->error, imports->codes, true))
        (void)snprintf(self->note, sizeof self->note,
                       "most test modules cannot be imported; try --as-of %s, which keeps the "
                       "locked versions and prefers a Python of that time",
                       self->date);
    return !imports->is_locked && *self->date;
}

bool package_date_take_imports(struct package_date *self,
                               const struct package_date_imports *imports)
{
    assert(self->state == PACKAGE_DATE_OPEN || self->state == PACKAGE_DATE_TRYING);
    if (self->state == PACKAGE_DATE_OPEN) {
        self->state = choose_retry(self, imports) ? PACKAGE_DATE_TRYING : PACKAGE_DATE_TODAY;
        self->has_tried_date = self->state == PACKAGE_DATE_TRYING && !*self->python;
        self->todays_imported = imports->imported;
        set_error(self, imports->error);
        return self->state == PACKAGE_DATE_TRYING;
    }
    if (imports->imported <= self->todays_imported) {
        package_date_give_up(self, imports->error);
        return true;
    }
    self->state = PACKAGE_DATE_KEPT;
    *self->note = '\0';
    if (self->returns_to_first)
        (void)snprintf(
            self->note, sizeof self->note,
            "Python %s is used, although an older one has wheels for more of the packages, because "
            "more test modules can be imported; --python chooses another",
            self->python);
    else if (*self->python)
        (void)snprintf(self->note, sizeof self->note,
                       "Python %s is used, because test modules meet a SyntaxError with the "
                       "default version; --python chooses another",
                       self->python);
    if (!*self->python || self->has_one_retry || imports->failed == 0)
        return false;
    memcpy(self->kept_python, self->python, sizeof self->python);
    self->state = PACKAGE_DATE_OPEN;
    return true;
}

void package_date_give_up(struct package_date *self, const char *reason)
{
    assert(self->state == PACKAGE_DATE_TRYING);
    self->state = *self->python && !self->has_one_retry ? PACKAGE_DATE_OPEN : PACKAGE_DATE_TODAY;
    size_t len = *self->kept_python ? strlen(self->note) : 0; /* its reason stays */
    (void)snprintf(self->note + len, sizeof self->note - len, "%s%s %s did not help%s%.*s",
                   len > 0 ? "; " : "",
                   self->returns_to_first || (len > 0 && *self->python) ? "--python"
                   : *self->python ? "the default Python is used, because --python"
                                   : "today's packages are used, because --as-of",
                   *self->python ? self->python : self->date, *reason != '\0' ? ": " : "",
                   (int)strcspn(reason, "\r\n"), reason);
}

/* The trigger, change and note of each fallback. */
#include "node/prepare/fallbacks.h"

#include "node/doc/arena.h"
#include "proto/base/buf.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

__attribute__((format(printf, 2, 3))) static const char *format(const struct setup_search *search,
                                                                const char *fmt, ...)
{
    char text[DOC_TEXT_MAX];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof text, fmt, args);
    va_end(args);
    return arena_text(search->arena, text, DOC_TEXT_MAX);
}

static bool is_by(const struct setup_trial *trial, size_t row)
{
    return trial->fallback == &fallbacks[row];
}

static bool is_retry(const struct setup_trial *trial)
{
    return trial->fallback && trial->fallback->keep >= KEEP_MORE_IMPORTS;
}

struct setup_trial *fallback_find_retry(struct setup_trial *trial)
{
    while (trial && !is_retry(trial))
        trial = trial->base;
    return trial;
}

/* `reason` goes on after "Python 3.N is used, ". Returns true. */
static bool fix_python(const struct setup_search *search, const char *version, const char *reason,
                       struct setup *next)
{
    next->python = version;
    next->is_python_fixed = true;
    next->python_note = format(search, "Python 3.%u is used, %s; --python chooses another",
                               doc_python_minor(version), reason);
    return true;
}

/* ---- after an installation ------------------------------------------------------------------- */

bool setup_wants_wheels(const struct setup_search *self)
{
    const struct setup_trial *trial = self->current;
    return !trial->setup.is_python_fixed && !is_by(trial, FALLBACK_default_python);
}

static bool try_without_pin(const struct setup_search *search, struct setup *next)
{
    const struct setup_report *report = &search->current->report;
    if (report->failure != SETUP_LOST_PIN)
        return false;
    next->lost_pins =
        next->lost_pins ? format(search, "%s, %s", next->lost_pins, report->error) : report->error;
    return true;
}

static bool try_same_omissions(const struct setup_search *search, struct setup *next)
{
    next->keeps_omissions = true;
    return search->current->report.failure == SETUP_LACKS_MORE;
}

static bool try_wheels(const struct setup_search *search, struct setup *next)
{
    const struct setup_report *report = &search->current->report;
    if (report->failure != SETUP_LACKS_WHEELS)
        return false;
    size_t len = strcspn(report->error, " ");
    return fix_python(search, arena_text(search->arena, report->error, len),
                      format(search, "because%.500s", report->error + len), next);
}

static bool try_tools_again(const struct setup_search *search, struct setup *next)
{
    const struct setup_report *report = &search->current->report;
    if (!is_by(search->current, FALLBACK_default_python) || !report->has_answers)
        return false;
    next->unfit_python = doc_python_minor(report->described_python);
    return next->unfit_python != doc_python_minor(report->default_python);
}

static bool has_replaced_wish(const struct setup_trial *trial)
{
    return trial->report.default_python &&
           (trial->setup.python ||
            trial->setup.unfit_python == doc_python_minor(trial->report.described_python));
}

static bool try_default_python(const struct setup_search *search, struct setup *next)
{
    const struct setup_report *report = &search->current->report;
    bool lacks_packages =
        report->failure ? report->failure == SETUP_UNINSTALLED && !list_is_optional(report->list)
                        : report->left_out_count > 0;
    next->python = report->default_python;
    return lacks_packages && next->python && !has_replaced_wish(search->current);
}

static bool try_shorter_list(const struct setup_search *search, struct setup *next)
{
    const struct setup_report *report = &search->current->report;
    next->list = report->shorter_list;
    if (!setup_has_failed_list(report) || next->list == LIST_NONE || next->list == LIST_OWN ||
        search->facts.keeps_list)
        return false;
    return list_is_optional(report->list) ||
           (report->failure != SETUP_REFUSED && !report->lacks_source && !search->facts.needs_all);
}

static bool try_own_list(const struct setup_search *search, struct setup *next)
{
    const struct setup_report *report = &search->current->report;
    next->list = LIST_OWN;
    return setup_has_failed_list(report) && report->is_borrowed && !search->facts.keeps_list;
}

static bool try_without_tox(const struct setup_search *search, struct setup *next)
{
    const struct setup_report *report = &search->current->report;
    if (!report->tox || next->is_without_tox || search->facts.keeps_tox ||
        fallback_find_retry(search->current) ||
        !(setup_has_failed_list(report) || report->failure == SETUP_TOX_COMMAND))
        return false;
    next->is_without_tox = true;
    next->tox_note =
        format(search,
               "the tox environment %.100s is not used, so the tests run without %.800sits "
               "packages, its variables and its test command: %.900s",
               report->tox, report->tox_commands, report->error);
    return true;
}

/* ---- retries, after a count of imports ------------------------------------------------------- */

/* Retries come in the order of their rows, and each comes once. */
static bool may_retry(const struct setup_search *search, size_t row)
{
    for (const struct setup_trial *each = search->latest; each; each = each->earlier)
        if (is_retry(each) && each->fallback >= &fallbacks[row])
            return false;
    return search->facts.may_retry;
}

static bool do_most_fail(const struct setup_imports *imports)
{
    return imports->failed > imports->modules / 2;
}

static bool may_try_unpinned(const struct setup_search *search)
{
    return search->current->report.list == LIST_PINNED && !search->facts.keeps_list;
}

static bool may_try_first_python(const struct setup_search *search)
{
    const struct setup_trial *trial = search->current;
    return may_retry(search, FALLBACK_first_python) && trial->setup.is_python_fixed &&
           trial->report.described_python &&
           doc_python_minor(trial->setup.python) < doc_python_minor(trial->report.described_python);
}

static bool may_try_newer_python(const struct setup_search *search)
{
    const struct setup_report *report = &search->current->report;
    return may_retry(search, FALLBACK_newer_python) && !report->is_locked && report->newer_pythons;
}

static bool may_try_date(const struct setup_search *search)
{
    return may_retry(search, FALLBACK_commit_date) && search->current->report.is_date_open &&
           *search->facts.date;
}

bool setup_wants_imports(const struct setup_search *self)
{
    return !self->current->report.imports.is_counted &&
           (fallback_find_retry(self->current) || may_try_unpinned(self) ||
            may_try_first_python(self) || may_try_newer_python(self) || may_try_date(self));
}

static bool try_unpinned(const struct setup_search *search, struct setup *next)
{
    const struct setup_report *report = &search->current->report;
    next->list = report->shorter_list;
    return report->imports.failed > 0 && may_try_unpinned(search);
}

static bool try_first_python(const struct setup_search *search, struct setup *next)
{
    const struct setup_report *report = &search->current->report;
    return report->imports.failed > 0 && may_try_first_python(search) &&
           fix_python(search, format(search, "3.%u", doc_python_minor(report->described_python)),
                      "although an older one has wheels for more of the packages, because more "
                      "test modules can be imported",
                      next);
}

static bool try_newer_python(const struct setup_search *search, struct setup *next)
{
    const struct setup_report *report = &search->current->report;
    unsigned minor = report->imports.parsing_python;
    return report->imports.has_syntax_error && may_try_newer_python(search) && minor < 64 &&
           (report->newer_pythons >> minor & 1) &&
           fix_python(search, format(search, "3.%u", minor),
                      "because test modules meet a SyntaxError with the default version", next);
}

static bool try_commit_date(const struct setup_search *search, struct setup *next)
{
    const struct setup_report *report = &search->current->report;
    next->date = search->facts.date;
    next->todays_error = report->imports.error;
    next->python = next->python_note = NULL;
    next->is_python_fixed = false;
    return do_most_fail(&report->imports) && may_try_date(search) && !report->is_locked &&
           !report->imports.is_syntax_error;
}

static unsigned find_minor(const struct setup_trial *trial)
{
    const char *python = trial->setup.python ? trial->setup.python : trial->report.described_python;
    return python ? doc_python_minor(python) : 0;
}

/* Older packages are a repair, whereas the Python is the choice of testmesh. */
static bool try_todays_packages(const struct setup_search *search, struct setup *next)
{
    const struct setup_trial *trial = search->current;
    const struct setup_trial *retry = fallback_find_retry(search->current);
    if (!retry || !is_by(retry, FALLBACK_commit_date) || !trial->report.imports.is_counted ||
        !may_retry(search, FALLBACK_todays_packages) ||
        find_minor(trial) == find_minor(retry->base))
        return false;
    next->is_date_for_python = true;
    next->todays_error = NULL;
    next->python_note = format(search,
                               "a Python of the commit's time is used, because most test modules "
                               "cannot be imported with 3.%u; --python chooses another",
                               find_minor(retry->base));
    return true;
}

const struct fallback fallbacks[FALLBACK_COUNT] = {
#define FALLBACK(name, start, keep, ...) {SETUP_TRY_##start, KEEP_##keep, try_##name},
#include "node/prepare/fallbacks.tbl"
#undef FALLBACK
};

/* ---- notes ----------------------------------------------------------------------------------- */

static void put_rejection(const struct setup_trial *retry, struct buf *out)
{
    const char *why = retry->rejection, *date = retry->setup.date;
    if (out->len > 0)
        buf_puts(out, "; ");
    else if (is_by(retry, FALLBACK_newer_python))
        buf_puts(out, "the default Python is used, because ");
    buf_printf(out, "%s %s did not help%s%.*s",
               date ? "today's packages are used, because --as-of" : "--python",
               date ? date : retry->setup.python, *why ? ": " : "", (int)strcspn(why, "\r\n"), why);
}

/* The note of a kept retry goes on with all later ones. Otherwise the last retry gets a note. */
static void explain_python_and_date(const struct setup_search *self, setup_note_fn *note, void *arg)
{
    const struct setup_trial *trial = self->current, *rejected[FALLBACK_COUNT];
    bool has_kept_retry = fallback_find_retry(self->current) != NULL;
    size_t count = 0;
    owned_buf text = BUF_INIT;
    for (const struct setup_trial *each = self->latest; each; each = each->earlier)
        if (each->rejection && each->base == trial && !is_by(each, FALLBACK_unpinned) &&
            !is_by(each, FALLBACK_todays_packages) && (has_kept_retry || count == 0))
            rejected[count++] = each;
    if (trial->setup.python_note && !has_kept_retry)
        note(arg, MESSAGE_NONE, trial->setup.python_note);
    else if (trial->setup.python_note && trial->report.imports.is_counted)
        buf_puts(&text, trial->setup.python_note);
    while (count > 0)
        put_rejection(rejected[--count], &text);
    if (text.len > 0)
        note(arg, MESSAGE_NONE, text.data);
}

/* The code of this note withholds the mark (node/score/summary.c). */
static void explain_source(const struct setup_report *report, setup_note_fn *note, void *arg)
{
    if (report->lacks_source && setup_has_failed_list(report) && !list_is_optional(report->list))
        note(arg, MESSAGE_UNSUPPORTED,
             "the mesh cannot install from a source that the project names: "
             "`pytest --mesh` uses the packages of your own environment");
}

static void explain_lists(const struct setup_search *self, setup_note_fn *note, void *arg)
{
    const struct setup_trial *shortened[LIST_KINDS];
    size_t count = 0;
    for (const struct setup_trial *each = self->current;
         each->base && each->fallback->start == SETUP_TRY_PACKAGES; each = each->base)
        if (each->setup.list != each->base->setup.list)
            shortened[count++] = each;
    while (count-- > 0) {
        const struct setup_report *report = &shortened[count]->base->report;
        if (is_by(shortened[count], FALLBACK_own_list)) {
            note(arg, MESSAGE_DROPPED_LIST,
                 format(self, "%s could not be installed, so the folder runs without it: %.400s",
                        report->source, report->error));
            continue;
        }
        explain_source(report, note, arg);
        note(arg, MESSAGE_CHANGED_REQUIREMENT,
             format(self, "%s could not be installed, so the tests get %s: %.400s", report->source,
                    report->shorter_source, report->error));
    }
    explain_source(&self->current->report, note, arg);
}

void setup_explain(const struct setup_search *self, setup_note_fn *note, void *arg)
{
    const struct setup_trial *trial = self->current;
    const struct setup_report *report = &trial->report;
    if (trial->setup.tox_note)
        note(arg, MESSAGE_NONE, trial->setup.tox_note);
    explain_python_and_date(self, note, arg);
    explain_lists(self, note, arg);
    const struct setup_trial *retry = fallback_find_retry(self->current);
    if (retry && is_by(retry, FALLBACK_unpinned) && report->imports.is_counted)
        note(arg, MESSAGE_IGNORED_PINS,
             format(self, "the project's pins of indirect packages do not work here: %s",
                    retry->base->report.imports.error));
    if (has_replaced_wish(trial))
        note(arg, report->is_python_declared ? MESSAGE_OTHER_PYTHON : MESSAGE_NONE,
             format(self,
                    "Python %s is used: some requirements cannot be installed for %s, which the "
                    "project names",
                    report->default_python, report->described_python));
    if (report->is_locked && do_most_fail(&report->imports) && may_try_date(self) &&
        self->facts.chooses_python && report->imports.may_need_older_python)
        note(arg, self->facts.has_date_code ? MESSAGE_TRY_DATE : MESSAGE_NONE,
             format(self,
                    "most test modules cannot be imported; try --as-of %s, which keeps the "
                    "locked versions and prefers a Python of that time",
                    self->facts.date));
}

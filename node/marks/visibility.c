/* Applies the rules that hide tests from students. A "row" is one such rule, from testmesh.ini or
 * from the format of another autograder. Its `what` names the tests that it covers. */
#include "node/marks/visibility.h"

#include "node/marks/cells.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <string.h>

static size_t count_rows(const struct doc_grading *grading, enum audience audience)
{
    return grading && audience != AUDIENCE_STAFF ? grading->hidden_count : 0;
}

static bool is_in_force(const struct doc_hidden *row, enum audience audience)
{
    return !row->is_until_published || audience != AUDIENCE_PUBLISHED;
}

static enum visibility resolve_visibility(enum visibility reported, enum audience audience)
{
    if (reported == VISIBILITY_PUBLISHED)
        return audience == AUDIENCE_STUDENT || audience == AUDIENCE_EARLY ? VISIBILITY_COUNT
                                                                          : VISIBILITY_ALL;
    return audience == AUDIENCE_STAFF ? VISIBILITY_ALL : reported;
}

/* A row that names only a function can apply to any module. A format's rows all have a path. */
static bool may_hide_in(const struct doc_grading *grading, const struct doc_hidden *row,
                        const char *module)
{
    const char *parts = strstr(row->what, "::");
    size_t file = parts ? (size_t)(parts - row->what) : strlen(row->what);
    return doc_selects_module(row->what, file, module) ||
           (!row->is_of_format && doc_selector_module_len(grading, row->what) == 0);
}

/* Whether the survey has listed functions of the module, but not the one of this test. */
static bool is_unlisted(const struct doc_grading *grading, const char *module, const char *name)
{
    size_t len = strcspn(name, "[");
    bool knows_module = false;
    for (size_t i = 0; i < grading->listed_count; i++) {
        const char *listed = doc_test_name(module, grading->listed[i]);
        if (listed && strncmp(listed, name, len) == 0 && listed[len] == '\0')
            return false;
        knows_module = knows_module || listed;
    }
    return knows_module && grading->listed_count < DOC_LISTED_MAX;
}

/* Whether the test matches no function, so that it may stand for any function of the module. The
 * tests of formats have names of their own. */
static bool is_unmatched(const struct doc_grading *grading, const char *module, const char *test)
{
    if (!test || !doc_is_given(grading, module))
        return false;
    const char *name = doc_test_name(visibility_plain_id(module), visibility_plain_id(test));
    return !name || (!doc_has_format(grading) &&
                     (name[strcspn(name, " [")] == ' ' || is_unlisted(grading, module, name)));
}

const char *visibility_id_of(const json_t *record, const char *module)
{
    const char *id = json_in_str(record, "test", module);
    bool is_collector = strcmp(json_in_str(record, "phase", ""), "collect") == 0;
    return is_collector && strcmp(id, module) == 0 ? NULL : id;
}

enum visibility visibility_of(const struct doc_grading *grading, enum audience audience,
                              const char *module, const char *test, enum visibility reported)
{
    const char *name = test ? doc_test_name(module, test) : NULL, *function = name ? name : "";
    bool may_be_any = count_rows(grading, audience) > 0 && is_unmatched(grading, module, test);
    enum visibility by_format = resolve_visibility(reported, audience), by_others = VISIBILITY_ALL;
    bool has_setting = false;
    for (size_t i = 0; i < count_rows(grading, audience); i++) {
        const struct doc_hidden *row = &grading->hidden[i];
        bool is_covered = may_be_any ? may_hide_in(grading, row, module)
                                     : doc_selects_test(row->what, module, function);
        if (!is_in_force(row, audience) || !is_covered)
            continue;
        enum visibility *level = row->is_of_format ? &by_format : &by_others;
        if (*level != VISIBILITY_COUNT)
            *level = row->is_named ? VISIBILITY_NAME : VISIBILITY_COUNT;
        /* A row that replaces a mistyped one (doubts.h) has no line, and must reveal nothing. */
        has_setting = has_setting || (!row->is_of_format && row->line > 0 && !may_be_any);
    }
    return has_setting || by_others > by_format ? by_others : by_format;
}

enum visibility visibility_over_time(const struct doc_grading *grading, const char *module,
                                     const char *test, enum visibility reported)
{
    enum visibility before = visibility_of(grading, AUDIENCE_STUDENT, module, test, reported);
    enum visibility after = visibility_of(grading, AUDIENCE_PUBLISHED, module, test, reported);
    return after == VISIBILITY_ALL && before != after ? VISIBILITY_PUBLISHED : before;
}

static bool has_test_hidden_at_run_time(const struct summary_module *module, enum audience audience)
{
    for (size_t f = 0; module->rec && f < module->rec->function_count; f++)
        if (module->rec->functions[f].credit.visibility != VISIBILITY_ALL)
            return audience != AUDIENCE_STAFF;
    return false;
}

bool visibility_replaces_texts(const struct doc_grading *grading, enum audience audience,
                               const struct summary_module *module)
{
    for (size_t i = 0; module->saw_hidden && i < count_rows(grading, audience); i++)
        if (is_in_force(&grading->hidden[i], audience))
            return true;
    return module->second && audience != AUDIENCE_STAFF;
}

bool visibility_hides_in(const struct doc_grading *grading, enum audience audience,
                         const struct summary_module *module)
{
    if (module->saw_hidden)
        return audience != AUDIENCE_STAFF;
    for (size_t i = 0; i < count_rows(grading, audience); i++)
        if (is_in_force(&grading->hidden[i], audience) &&
            may_hide_in(grading, &grading->hidden[i], module->path))
            return true;
    if (module->phase != SUMMARY_FINISHED) /* a test may still report that it is hidden */
        return audience != AUDIENCE_STAFF && module->is_given && doc_has_format(grading);
    return has_test_hidden_at_run_time(module, audience);
}

bool visibility_hides_any(const struct summary *summary, enum audience audience)
{
    bool is_any = count_rows(summary->grading, audience) > 0;
    for (size_t i = 0; !is_any && i < summary->module_count; i++)
        is_any = has_test_hidden_at_run_time(&summary->modules[i], audience);
    return is_any;
}

/* Looks for the last part of each row: a function's name, or a file's without ".py". */
bool visibility_names_hidden(const struct doc_grading *grading, enum audience audience,
                             const char *text)
{
    for (size_t i = 0; text && i < count_rows(grading, audience); i++) {
        const char *name = grading->hidden[i].what;
        size_t len = strcspn(name, "[");
        if (len >= strlen(".py") && strncmp(name + len - strlen(".py"), ".py", strlen(".py")) == 0)
            len -= strlen(".py");
        size_t start = len;
        while (start > 0 && !strchr(":/", name[start - 1]))
            start--;
        if (is_in_force(&grading->hidden[i], audience) &&
            memmem(text, strlen(text), name + start, len - start))
            return true;
    }
    return false;
}

const char *visibility_message(const struct doc_grading *grading, enum audience audience,
                               const struct summary_project *project)
{
    return visibility_names_hidden(grading, audience, project->message)
               ? "the message is about a hidden test"
               : project->message;
}

const char *visibility_plain_id(const char *test)
{
    return str_starts_with(test, DOC_HIDDEN_PREFIX) ? test + strlen(DOC_HIDDEN_PREFIX) : test;
}

/* Copies only the listed fields, so that a field that is added to records later stays hidden. */
json_t *visibility_record(const json_t *record, enum visibility visibility)
{
    static const struct {
        const char *key;
        enum visibility until;
    } fields[] = {{"test", VISIBILITY_NAME},   {"title", VISIBILITY_NAME},
                  {"number", VISIBILITY_NAME}, {"outcome", VISIBILITY_COUNT},
                  {"time", VISIBILITY_COUNT},  {"passes_only", VISIBILITY_COUNT}};
    if (visibility == VISIBILITY_ALL)
        return json_incref((json_t *)(uintptr_t)record);
    json_t *shown = json_pack("{s:s}", "test", VISIBILITY_HIDDEN_TEST);
    for (size_t i = 0; i < countof(fields); i++)
        if (visibility <= fields[i].until && json_object_get(record, fields[i].key))
            json_object_set(shown, fields[i].key, json_object_get(record, fields[i].key));
    if (visibility == VISIBILITY_NAME && json_object_get(record, "hint") &&
        cell_is_bad(cell_letter(json_in_str(record, "outcome", ""))))
        json_object_set(shown, "message", json_object_get(record, "hint"));
    return shown;
}

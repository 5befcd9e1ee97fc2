/* Lists the test functions of both versions, and follows each hidden test into the new one: to the
 * same module if it is there, else to any newly arrived function of the same name. Then the two
 * visibilities are compared. The lists come from the "survey", which finds functions without
 * running the tests; for the previous tests, results add the generated ones. */
#include "node/submit/comparison.h"

#include "node/doc/doc_options.h"
#include "node/marks/visibility.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/message.h"
#include "proto/base/str.h"

#include <assert.h>
#include <string.h>

#define NOTE_BYTES (DOC_TEXT_MAX / 2) /* a longer list goes on in another note */
#define NOTES_MAX  16                 /* for each kind of change */

enum change { LOST, SHOWN, NAMED, PUBLISHED, GONE, UNKNOWN, CHANGES };

static const char *const openings[CHANGES] = {
    [LOST] = "the new tests replace the previous ones as a whole, so these files are gone",
    [SHOWN] = "these hidden tests become visible to students",
    [NAMED] = "students now see the names of these hidden tests",
    [PUBLISHED] = "these hidden tests now become visible when you publish",
    [GONE] =
        "these hidden tests are gone; if you have renamed them, check that they are still hidden",
    [UNKNOWN] = ("these files hide tests as they run, so only the check of the new tests shows "
                 "which are visible")};

/* A test function, or one of its cases. An empty name stands for all unlisted tests of the
 * module. */
struct test {
    const char *module; /* as in `doc_grading.modules` */
    const char *name;
    const char *parameters; /* "[1]", or "" */
};

/* The previous tests, or the new ones. */
struct side {
    const struct doc_grading *grading;
    struct test *tests; /* the first `listed_count` are from the survey */
    size_t count, capacity, listed_count;
    json_t *indexes; /* the index in `tests`, by plain id */
};

struct comparison {
    struct side before, now;
    json_t *arrived; /* indexes of the tests that are new in their module, by function name */
    json_t *names[CHANGES]; /* for each kind of change, a set of test ids */
};

/* ---- the tests of each side ------------------------------------------------------------------ */

/* Returns the test's node id, owned. */
static char *format_id(struct test test)
{
    return mem_printf("%s%s%s%s", test.module, *test.name ? "::" : "", test.name, test.parameters);
}

/* Returns borrowed, or NULL. A module and its hidden part count as one module. */
static const struct test *find_test(const struct side *self, const char *module, const char *name)
{
    owned_mem char *id = format_id((struct test){module, name, ""});
    const json_t *place = json_object_get(self->indexes, visibility_plain_id(id));
    return place ? &self->tests[json_integer_value(place)] : NULL;
}

static void add_test(struct side *self, const char *module, const char *name)
{
    const struct test test = {module, name, ""};
    owned_mem char *id = format_id(test);
    if (find_test(self, module, name))
        return;
    json_object_set_new(self->indexes, visibility_plain_id(id),
                        json_integer((json_int_t)self->count));
    array_append(self->tests, self->count, self->capacity, test);
}

static void side_init(struct side *self, const struct doc_grading *grading, struct doc_words listed)
{
    *self = (struct side){.grading = grading, .indexes = json_object()};
    for (size_t i = 0; i < listed.count; i++) {
        const char *end = strstr(listed.items[i], "::");
        owned_mem char *module =
            mem_strndup(listed.items[i], end ? (size_t)(end - listed.items[i]) : 0);
        if (end && doc_is_given(grading, module))
            add_test(self, grading->modules[doc_given_index(grading, module)], end + 2);
    }
    self->listed_count = self->count;
}

static void side_fini(struct side *self)
{
    free(self->tests);
    json_decref(self->indexes);
}

static enum visibility get_visibility(const struct side *self, enum audience audience,
                                      struct test test)
{
    owned_mem char *id = format_id(test);
    return visibility_of(self->grading, audience, test.module, id, VISIBILITY_ALL);
}

static void note_change(struct comparison *self, enum change change, struct test test)
{
    owned_mem char *id = format_id(test);
    json_object_set_new(self->names[change], visibility_plain_id(id), json_true());
}

/* Generated tests are known only from the control runs, on the empty project and the solution. */
static void add_results(struct comparison *self, const struct summary *check)
{
    for (size_t m = 0; m < check->control_module_count; m++) {
        const struct summary_module *module = &check->modules[check->module_count + m];
        for (size_t f = 0; summary_has_given_result(module) && f < module->rec->function_count;
             f++) {
            const struct doc_function *function = &module->rec->functions[f];
            const struct test test = {module->path, function->name ? function->name : "", ""};
            add_test(&self->before, test.module, test.name);
            if (function->credit.visibility != VISIBILITY_ALL &&
                get_visibility(&self->before, AUDIENCE_STUDENT, test) == VISIBILITY_ALL)
                note_change(self, UNKNOWN, (struct test){module->path, "", ""});
        }
    }
}

static void add_unlisted_modules(struct side *self)
{
    owned_mem bool *has_tests = mem_new_array(self->grading->module_count + 1, sizeof *has_tests);
    for (size_t i = 0; i < self->count; i++)
        has_tests[doc_given_index(self->grading, self->tests[i].module)] = true;
    for (size_t m = 0; m < self->grading->module_count; m++)
        if (!has_tests[m])
            add_test(self, self->grading->modules[m], "");
}

/* ---- the comparison -------------------------------------------------------------------------- */

/* Finds a module of the other side, also in another folder. Returns borrowed, or NULL. */
static const char *find_module(const struct side *self, const struct side *other,
                               const char *module)
{
    const char *slash = strrchr(module, '/'), *base = slash ? slash + 1 : module;
    if (doc_is_given(self->grading, module))
        return module;
    if (doc_is_given(self->grading, visibility_plain_id(module)))
        return visibility_plain_id(module);
    for (size_t i = 0; i < self->grading->module_count; i++) {
        const char *path = visibility_plain_id(self->grading->modules[i]);
        if (doc_selects_module(base, strlen(base), path) && !doc_is_given(other->grading, path))
            return path;
    }
    return NULL;
}

static const char *strip_classes(const char *name)
{
    const char *colon = strrchr(name, ':');
    return colon ? colon + 1 : name;
}

static void list_arrived(struct comparison *self)
{
    for (size_t i = 0; i < self->now.count; i++) {
        const struct test *test = &self->now.tests[i];
        const char *module = find_module(&self->before, &self->now, test->module);
        const char *name = strip_classes(test->name);
        if (module && find_test(&self->before, module, test->name))
            continue;
        if (!json_object_get(self->arrived, name))
            json_object_set_new(self->arrived, name, json_array());
        json_array_append_new(json_object_get(self->arrived, name), json_integer((json_int_t)i));
    }
}

static void compare_visibility(struct comparison *self, struct test before, struct test now)
{
    now.parameters = before.parameters;
    enum visibility seen = get_visibility(&self->now, AUDIENCE_STUDENT, now);
    if (seen < get_visibility(&self->before, AUDIENCE_STUDENT, before))
        note_change(self, seen == VISIBILITY_ALL ? SHOWN : NAMED, now);
    else if (get_visibility(&self->now, AUDIENCE_PUBLISHED, now) <
             get_visibility(&self->before, AUDIENCE_PUBLISHED, before))
        note_change(self, PUBLISHED, now);
}

/* Looks for a hidden test in its place, else among the arrived tests. A test that the previous
 * survey did not see either is taken to be still in its module. */
static void follow_test(struct comparison *self, struct test test, bool is_listed)
{
    const char *module = find_module(&self->now, &self->before, test.module);
    const struct test *same = module ? find_test(&self->now, module, test.name) : NULL;
    const json_t *moved = json_object_get(self->arrived, strip_classes(test.name));
    assert(!moved || self->now.tests);
    if (same)
        compare_visibility(self, test, *same);
    else if (moved)
        for (size_t i = 0; i < json_array_size(moved); i++)
            compare_visibility(self, test,
                               self->now.tests[json_integer_value(json_array_get(moved, i))]);
    else if (module && !is_listed)
        compare_visibility(self, test, (struct test){module, test.name, ""});
    else
        note_change(self, GONE, test);
}

/* A rule with parameters may hide single cases of a function more strictly than the others. */
static void follow_cases(struct comparison *self, struct test test, bool is_listed)
{
    const struct doc_grading *grading = self->before.grading;
    if (get_visibility(&self->before, AUDIENCE_STUDENT, test) != VISIBILITY_ALL)
        follow_test(self, test, is_listed);
    for (size_t i = 0; i < grading->hidden_count; i++) {
        test.parameters = strchr(grading->hidden[i].what, '[');
        if (test.parameters &&
            doc_selects_function(grading, grading->hidden[i].what, test.module, test.name))
            follow_test(self, test, is_listed);
    }
}

static void put_notes(const char *opening, json_t *names, struct opt_list *notes)
{
    owned_buf text = BUF_INIT;
    size_t left = json_object_size(names), end = notes->count + NOTES_MAX;
    for (void *at = json_object_iter(names); at && notes->count < end;) {
        buf_printf(&text, "%s%s %s", text.len ? "" : opening, text.len ? "," : ":",
                   json_object_iter_key(at));
        at = json_object_iter_next(names, at);
        left--;
        if (!at || text.len > NOTE_BYTES) {
            if (left > 0 && notes->count + 1 == end)
                buf_printf(&text, " and %zu more", left);
            opt_list_add(notes, buf_str(&text));
            buf_clear(&text);
        }
    }
}

/* The modules of other graders' formats are no files of the stored tests. */
static void list_lost(struct comparison *self, const json_t *gone)
{
    const struct doc_grading *before = self->before.grading;
    for (size_t m = 0; m < before->module_count; m++)
        if (!find_module(&self->now, &self->before, before->modules[m]))
            note_change(self, LOST, (struct test){before->modules[m], "", ""});
    for (size_t i = 0; i < json_array_size(gone); i++) {
        const char *path = json_string_value(json_array_get(gone, i));
        if (path)
            note_change(self, LOST, (struct test){path, "", ""});
    }
}

/* An instructor who has sent one module instead of all may correct that module again, so Python
 * files stay lost until they come back. Only the previous remarks still have their names. */
static void list_lost_before(struct comparison *self, const struct doc_req *previous,
                             struct doc_words files)
{
    for (size_t r = 0; r < previous->remark_count; r++) {
        const char *why = previous->remarks[r].why;
        owned_mem char *names =
            str_starts_with(why, openings[LOST]) ? mem_strdup(why + strlen(openings[LOST])) : NULL;
        for (char *rest = names; rest;) {
            const char *path = strsep(&rest, ",");
            path += strspn(path, ": ");
            bool is_back = find_module(&self->now, &self->before, path) != NULL;
            for (size_t f = 0; f < files.count; f++)
                is_back |= strcmp(files.items[f], path) == 0;
            if (!is_back && str_ends_with(path, ".py"))
                note_change(self, LOST, (struct test){path, "", ""});
        }
    }
}

void comparison_list(const struct doc *previous, const struct doc_grading *now,
                     struct doc_words listed, struct doc_words files, const json_t *gone,
                     struct opt_list *notes)
{
    assert(previous->req && previous->req->grading);
    struct comparison self = {.arrived = json_object()};
    owned_summary check; /* its grading also hides the files of mistyped lines */
    summary_init(&check, previous, NULL);
    for (size_t i = 0; i < CHANGES; i++)
        self.names[i] = json_object();
    side_init(&self.before, check.grading,
              (struct doc_words){check.grading->listed, check.grading->listed_count});
    side_init(&self.now, now, listed);
    add_results(&self, &check);
    add_unlisted_modules(&self.before);
    list_lost(&self, gone);
    list_lost_before(&self, previous->req, files);
    list_arrived(&self);
    for (size_t i = 0; i < self.before.count; i++)
        follow_cases(&self, self.before.tests[i], i < self.before.listed_count);
    for (size_t i = 0; i < CHANGES; i++) {
        put_notes(openings[i], self.names[i], notes);
        json_decref(self.names[i]);
    }
    json_decref(self.arrived);
    side_fini(&self.before);
    side_fini(&self.now);
}

static void note_option(struct opt_list *notes, const char *what, const char *remedy)
{
    owned_mem char *text =
        mem_printf("%s no longer applies; to keep it, send it again with %s", what, remedy);
    opt_list_add(notes, text);
}

void comparison_list_options(const struct doc_req *previous, const struct doc_grading *now,
                             const struct doc_options *options, struct opt_list *notes)
{
    const struct doc_grading *before = previous->grading;
    owned_mem char *limit =
        mem_printf("the time limit of %g s for each test", before->test_timeout_ms / 1e3);
    if (before->is_timeout_chosen && !now->is_timeout_chosen &&
        now->test_timeout_ms != before->test_timeout_ms)
        note_option(notes, limit, "--test-timeout");
    if (before->trusts_tests && !now->trusts_tests)
        note_option(notes, "your trust in the tests", "--trust-tests");
    if ((before->counts_own || before->keeps_own) && !now->counts_own && !now->keeps_own)
        note_option(notes, "the setting own_tests", "testmesh.ini");
    for (const struct doc_option *row = doc_options_rows;
         row < doc_options_rows + doc_options_row_count; row++) {
        owned_mem char *name = mem_printf("the option %s", row->field.key);
        if (row->form != DOC_FORM_DERIVED && field_is_set(&row->field, &previous->options) &&
            !field_is_set(&row->field, options) && strcmp(row->field.key, "test_timeout_s") != 0)
            note_option(notes, name,
                        strcmp(row->field.key, "python") == 0 ? "--python" : "the field `options`");
    }
}

bool comparison_advises_move(const struct doc *previous)
{
    owned_summary summary;
    summary_init(&summary, previous, NULL);
    for (size_t i = 0; i < summary.warning_count; i++)
        if (strcmp(summary.warnings[i].kind, "misplaced") == 0)
            return true;
    return false;
}

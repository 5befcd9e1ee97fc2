/* Lists the test functions of both versions, and follows each test into the new one: to the same
 * module if it is there, else to a newly arrived function of the same name. Then the two
 * visibilities are compared. The lists come from the "survey", which finds functions without
 * running the tests; for the previous tests, results add the generated ones. */
#include "node/submit/comparison.h"

#include "node/doc/doc_options.h"
#include "node/marks/visibility.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

/* A list of names ends after this many bytes. Several slips share the text of one error. */
#define SLIP_LIST_BYTES    80
#define WARNING_LIST_BYTES (DOC_TEXT_MAX / 2)

enum change { LOST, SHOWN, NAMED, PUBLISHED, FILES, GONE, UNKNOWN, CHANGES };

static const struct {
    const char *opening;
    const char *remedy; /* only slips have one */
} texts[CHANGES] = {
    [LOST] = {"the new tests lack these files, whose test functions are nowhere else",
              "; send all tests, because they replace the previous ones as a whole"},
    [SHOWN] = {"these hidden tests become visible to students", "; list them in [hidden]"},
    [NAMED] = {"students get the names of these hidden tests", "; hide them with \"count\""},
    [PUBLISHED] = {"these hidden tests become visible when you publish", ""},
    [FILES] = {"the new tests replace the previous ones as a whole, so these files are gone"},
    [GONE] = {"these hidden tests are gone; if you have renamed them, check that they are still "
              "hidden"},
    [UNKNOWN] = {"these files hide tests as they run, so only the check of the new tests shows "
                 "which are visible"}};

/* A test function, or one of its cases. An empty name stands for all unlisted tests of the
 * module. */
struct test {
    const char *module; /* as in `doc_grading.modules` */
    const char *name;
    const char *parameters; /* "[1]", or "" */
    /* In the lists of a side: */
    const char *other_module;   /* its module on the other side; NULL if that lacks it */
    const struct test *partner; /* the same function on the other side; or NULL */
    unsigned hiding;            /* equal for tests that each audience sees alike */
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

static struct test make_test(const char *module, const char *name)
{
    return (struct test){.module = module, .name = name, .parameters = ""};
}

/* Returns the test's node id, owned. */
static char *format_id(struct test test)
{
    return mem_printf("%s%s%s%s", test.module, *test.name ? "::" : "", test.name, test.parameters);
}

/* Returns borrowed, or NULL. A module and its hidden part count as one module. */
static struct test *find_test(const struct side *self, const char *module, const char *name)
{
    owned_mem char *id = format_id(make_test(module, name));
    const json_t *place = json_object_get(self->indexes, visibility_plain_id(id));
    return place ? &self->tests[json_integer_value(place)] : NULL;
}

static void add_test(struct side *self, const char *module, const char *name)
{
    const struct test test = make_test(module, name);
    owned_mem char *id = format_id(test);
    if (find_test(self, module, name))
        return;
    json_object_set_new(self->indexes, visibility_plain_id(id),
                        json_integer((json_int_t)self->count));
    array_append(self->tests, self->count, self->capacity, test);
}

static void side_init(struct side *self, const struct doc_grading *grading)
{
    const struct doc_words listed = {grading->listed, grading->listed_count};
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
            const struct test test = make_test(module->path, function->name ? function->name : "");
            add_test(&self->before, test.module, test.name);
            if (function->credit.visibility != VISIBILITY_ALL &&
                get_visibility(&self->before, AUDIENCE_STUDENT, test) == VISIBILITY_ALL)
                note_change(self, UNKNOWN, make_test(module->path, ""));
        }
    }
}

/* `check` has the side's results, or is NULL. They may show that a module has no tests. */
static void add_unlisted_modules(struct side *self, const struct summary *check)
{
    owned_mem bool *is_known = mem_new_array(self->grading->module_count + 1, sizeof *is_known);
    for (size_t m = 0; check && m < check->control_module_count; m++) {
        const struct summary_module *module = &check->modules[check->module_count + m];
        if (summary_has_given_result(module) && module->rec->outcome == OUTCOME_NO_TESTS)
            is_known[doc_given_index(self->grading, module->path)] = true;
    }
    for (size_t i = 0; i < self->count; i++)
        is_known[doc_given_index(self->grading, self->tests[i].module)] = true;
    for (size_t m = 0; m < self->grading->module_count; m++)
        if (!is_known[m])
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

/* Pairs the tests of `self` that are still in their module. */
static void locate_tests(struct side *self, const struct side *other)
{
    for (struct test *test = self->tests; test < self->tests + self->count; test++) {
        test->other_module = find_module(other, self, test->module);
        test->partner =
            test->other_module ? find_test(other, test->other_module, test->name) : NULL;
        if (!test->partner)
            test->hiding = get_visibility(self, AUDIENCE_STUDENT, *test) << 8 |
                           get_visibility(self, AUDIENCE_PUBLISHED, *test);
    }
}

/* Returns the name by which a test is recognised in another module. A file of doctests has one
 * test, which is named like the file. */
static const char *get_key(const struct test *test)
{
    const char *slash = strrchr(test->module, '/');
    return strcmp(slash ? slash + 1 : test->module, test->name) == 0 ? "."
                                                                     : strip_classes(test->name);
}

static void list_arrived(struct comparison *self)
{
    for (size_t i = 0; i < self->now.count; i++) {
        const char *name = get_key(&self->now.tests[i]);
        if (self->now.tests[i].partner)
            continue;
        if (!json_object_get(self->arrived, name))
            json_object_set_new(self->arrived, name, json_array());
        json_array_append_new(json_object_get(self->arrived, name), json_integer((json_int_t)i));
    }
}

static struct test *get_arrived(const struct comparison *self, const char *key, size_t at)
{
    const json_t *index = json_array_get(json_object_get(self->arrived, key), at);
    return index ? &self->now.tests[json_integer_value(index)] : NULL;
}

/* Pairs the tests that have left their module with arrived ones, one to one, because many modules
 * may have a function of one name. Tests of equal visibility choose first, and among them the
 * tests of lost modules, so that the pairs show as few slips as possible. */
static void pair_moved(struct comparison *self)
{
    struct side *before = &self->before;
    for (unsigned round = 0; round < 4; round++) {
        bool needs_equal = round < 2, needs_lost = round % 2 == 0;
        for (struct test *test = before->tests; test < before->tests + before->count; test++) {
            struct test *other = NULL;
            if (needs_lost && test->other_module)
                continue;
            for (size_t i = 0; !test->partner && (other = get_arrived(self, get_key(test), i)); i++)
                if (!other->partner && (!needs_equal || other->hiding == test->hiding)) {
                    test->partner = other;
                    other->partner = test;
                }
        }
    }
}

/* Returns the module in which a test that the survey cannot see is taken to be: its own, or else a
 * new one without listed functions. Returns NULL if there is neither. */
static const char *guess_module(const struct comparison *self, const struct test *test)
{
    const struct test *unlisted = get_arrived(self, "", 0);
    return test->other_module ? test->other_module : unlisted ? unlisted->module : NULL;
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

static void follow_test(struct comparison *self, struct test test, bool is_listed)
{
    const char *module = is_listed ? NULL : guess_module(self, &test);
    if (test.partner)
        compare_visibility(self, test, *test.partner);
    else if (module)
        compare_visibility(self, test, make_test(module, test.name));
    else if (!json_object_get(self->names[LOST], visibility_plain_id(test.module)))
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

static void put_change(const struct comparison *self, enum change change, struct opt_list *out)
{
    owned_buf list = BUF_INIT;
    const char *remedy = texts[change].remedy;
    size_t left = json_object_size(self->names[change]);
    for (void *at = json_object_iter(self->names[change]);
         at && list.len < (remedy ? SLIP_LIST_BYTES : WARNING_LIST_BYTES);
         at = json_object_iter_next(self->names[change], at), left--)
        buf_printf(&list, "%s%.200s", list.len ? ", " : "", json_object_iter_key(at));
    if (left > 0)
        buf_printf(&list, " and %zu more", left);
    owned_mem char *text =
        mem_printf("%s: %s%s", texts[change].opening, buf_str(&list), remedy ? remedy : "");
    if (list.len > 0)
        opt_list_add(out, text);
}

/* A module that is gone is lost if a listed function of it is nowhere else. If another function
 * has moved, the module was merged, and may share names with the other parts. Generated functions
 * cannot be looked for, so a module without listed ones is lost only if there is no trace of it. */
static void list_lost(struct comparison *self)
{
    const struct side *before = &self->before;
    owned_json *traced = json_object(); /* a set of modules */
    owned_json *merged = json_object(); /* likewise */
    owned_json *keys = json_object();   /* a set of the new tests */
    for (size_t i = 0; i < self->now.count; i++)
        json_object_set_new(keys, get_key(&self->now.tests[i]), json_true());
    for (size_t i = 0; i < before->count; i++)
        if (before->tests[i].partner)
            json_object_set_new(merged, before->tests[i].module, json_true());
    for (size_t i = 0; i < before->count; i++) {
        const struct test *test = &before->tests[i];
        bool is_listed = i < before->listed_count;
        bool is_shared =
            json_object_get(merged, test->module) && json_object_get(keys, get_key(test));
        /* Stored tests may have neither a list nor results. */
        bool may_be_any = !*test->name && before->listed_count == 0;
        if (is_listed && !test->other_module && !test->partner && !is_shared)
            note_change(self, LOST, make_test(test->module, ""));
        if (is_listed || test->partner || guess_module(self, test) ||
            (may_be_any && json_object_size(self->arrived) > 0))
            json_object_set_new(traced, test->module, json_true());
    }
    for (size_t i = before->listed_count; i < before->count; i++)
        if (!json_object_get(traced, before->tests[i].module))
            note_change(self, LOST, make_test(before->tests[i].module, ""));
}

/* Leaves out the modules that are lost or renamed. One that has moved may miss its neighbours. */
static void list_gone_files(struct comparison *self, const json_t *gone)
{
    for (size_t i = 0; i < json_array_size(gone); i++) {
        const char *path = json_string_value(json_array_get(gone, i));
        if (path && (!doc_is_given(self->before.grading, path) ||
                     find_module(&self->now, &self->before, path)))
            note_change(self, FILES, make_test(path, ""));
    }
}

/* Whether the new tests have every line of the previous [hidden]. */
static bool keeps_hiding_lines(const struct doc_grading *before, const struct doc_grading *now)
{
    owned_json *lines = json_object();
    for (size_t i = 0; i < now->hidden_count; i++)
        json_object_set_new(lines, now->hidden[i].what, json_true());
    for (size_t i = 0; i < before->hidden_count; i++)
        if (!before->hidden[i].is_of_format && !json_object_get(lines, before->hidden[i].what))
            return false;
    return true;
}

void comparison_list(const struct doc *previous, const struct doc_grading *now, const json_t *gone,
                     struct opt_list *slips, struct opt_list *warnings)
{
    assert(previous->req && previous->req->grading);
    const struct doc_grading *stated = previous->req->grading;
    struct comparison self = {.arrived = json_object()};
    owned_summary check;
    summary_init(&check, previous, NULL);
    for (size_t i = 0; i < CHANGES; i++)
        self.names[i] = json_object();
    /* The summary's grading also hides the files of mistyped lines. A line that stays will hide
     * its file again. */
    side_init(&self.before, keeps_hiding_lines(stated, now) ? stated : check.grading);
    side_init(&self.now, now);
    add_results(&self, &check);
    add_unlisted_modules(&self.before, &check);
    add_unlisted_modules(&self.now, NULL);
    locate_tests(&self.before, &self.now);
    locate_tests(&self.now, &self.before);
    list_arrived(&self);
    pair_moved(&self);
    list_lost(&self);
    list_gone_files(&self, gone);
    for (size_t i = 0; i < self.before.count; i++)
        follow_cases(&self, self.before.tests[i], i < self.before.listed_count);
    for (enum change change = 0; change < CHANGES; change++) {
        put_change(&self, change, texts[change].remedy ? slips : warnings);
        json_decref(self.names[change]);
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

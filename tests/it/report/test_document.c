/* GET /evaluation/<id> of repositories: what is shown of each, and the rows of all of them. */
#include "node/report/document.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define PROJECTS 10

static struct doc *doc;
static struct doc_ignored rows[DOC_SOURCE_ROWS_MAX];

static void hear(struct delta delta)
{
    unsigned changed;
    struct err err = ERR_INIT;
    delta.id = doc->id;
    assert_int_equal(doc_apply(doc, &delta, &changed, &err), 0);
}

static int submitted(void **unused)
{
    (void)unused;
    static const char *const names[PROJECTS] = {"a", "b", "c", "d", "e", "f", "g", "h", "i", "j"};
    static const struct doc_ignored remark = {.path = "a", .why = "the same folder as b"};
    struct doc_project projects[PROJECTS];
    for (size_t p = 0; p < PROJECTS; p++)
        projects[p] = (struct doc_project){.name = names[p], .source = "https://h.example/x/y"};
    struct doc_req req = {.kind = DOC_GIT,
                          .name = "class",
                          .projects = projects,
                          .project_count = PROJECTS,
                          .remarks = &remark,
                          .remark_count = 1};
    for (size_t i = 0; i < countof(rows); i++)
        rows[i] = (struct doc_ignored){.path = "x/.venv", .why = "an environment"};
    doc = doc_new(7);
    hear((struct delta){.req = &req});
    return 0;
}

static int tear_down(void **unused)
{
    (void)unused;
    doc_free(doc);
    return 0;
}

static void cloned(uint32_t p, size_t ignored, size_t remarks)
{
    struct doc_source source = {.p = p,
                                .ballot = {1, 1},
                                .source = "https://h.example/x/y/tree/4a6f",
                                .bundle = {{1}},
                                .tree = {{2}},
                                .ignored = rows,
                                .ignored_count = ignored,
                                .remarks = rows,
                                .remark_count = remarks};
    hear((struct delta){.sources = &source, .source_count = 1});
}

static json_t *shown(void)
{
    owned_buf text = BUF_INIT;
    owned_view view;
    struct host_live live = {.revision = 1}; /* nothing runs */
    struct err err = ERR_INIT;
    view_init(&view, doc, NULL, NULL, (struct gaps){0}, AUDIENCE_STAFF);
    document_put(&text, &view, &live, 0, NULL);
    json_t *json = json_in_parse(text.data, text.len, &err);
    if (!json)
        fail_msg("%s", err.text);
    return json;
}

static const char *of_project(const json_t *json, const char *name, const char *key)
{
    const json_t *project = json_object_get(json_object_get(json, "projects"), name);
    return json_in_str(project, key, "");
}

static void a_project_shows_its_commit_when_it_is_known(void **unused)
{
    (void)unused;
    owned_json *before = shown();
    assert_string_equal(json_in_str(before, "status", ""), "preparing");
    assert_string_equal(of_project(before, "a", "source"), "https://h.example/x/y");
    assert_string_equal(of_project(before, "a", "status"), "pending");
    cloned(0, 0, 0);
    owned_json *after = shown();
    assert_string_equal(of_project(after, "a", "source"), "https://h.example/x/y/tree/4a6f");
    assert_string_equal(of_project(after, "b", "source"), "https://h.example/x/y");
}

static void rows_of_the_request_and_of_all_sources_are_one_list(void **unused)
{
    (void)unused;
    cloned(0, 2, 1);
    cloned(3, 1, 0);
    owned_json *json = shown();
    const json_t *remarks = json_object_get(json, "remarks");
    assert_int_equal(json_array_size(json_object_get(json, "ignored")), 3);
    assert_int_equal(json_array_size(remarks), 2);
    assert_string_equal(json_in_str(json_array_get(remarks, 0), "path", ""), "a");
    assert_string_equal(json_in_str(json_array_get(remarks, 1), "path", ""), "x/.venv");
}

static void a_long_list_says_how_much_is_left_out(void **unused)
{
    (void)unused;
    for (uint32_t p = 0; p < PROJECTS; p++)
        cloned(p, DOC_SOURCE_ROWS_MAX, 0);
    owned_json *json = shown();
    const json_t *ignored = json_object_get(json, "ignored");
    assert_int_equal(json_array_size(ignored), DOC_IGNORED_MAX + 1);
    owned_mem char *more =
        mem_printf("and %d more", PROJECTS * DOC_SOURCE_ROWS_MAX - DOC_IGNORED_MAX);
    const json_t *last = json_array_get(ignored, DOC_IGNORED_MAX);
    assert_string_equal(json_in_str(last, "path", "?"), "");
    assert_string_equal(json_in_str(last, "why", ""), more);
}

static void the_source_of_requirements_is_named_once(void **unused)
{
    (void)unused;
    static const char *const texts[][2] = {
        {"requirements.txt: requirements.txt in the project", "requirements.txt"},
        {"app/: a.txt, b.txt: a.txt and b.txt in the project", "app/: a.txt, b.txt"},
        {"setup.py dependencies: setup.py: setup.py dependencies", "setup.py dependencies"},
        {"tox.ini: the tox environment py", "tox.ini: the tox environment py"},
        {"none: no file lists required packages", "none: no file lists required packages"},
    };
    cloned(0, 0, 0);
    for (uint32_t i = 0; i < countof(texts); i++) {
        const struct doc_plan plan = {.ballot = {i + 1, 1}, .requirements = texts[i][0]};
        hear((struct delta){.plans = &plan, .plan_count = 1});
        owned_json *json = shown();
        assert_string_equal(of_project(json, "a", "requirements"), texts[i][1]);
    }
}

static void students_see_no_verdict_and_no_step(void **unused)
{
    (void)unused;
    static const enum audience audiences[] = {AUDIENCE_STAFF, AUDIENCE_STUDENT};
    for (size_t i = 0; i < countof(audiences); i++) {
        owned_buf text = BUF_INIT;
        owned_view view;
        view_init(&view, doc, NULL, NULL, (struct gaps){0}, audiences[i]);
        document_put(&text, &view, &(struct host_live){.step = WORK_CLONING}, 0, NULL);
        assert_int_equal(strstr(buf_str(&text), "\"verdict\":null") == NULL, view.is_student);
        assert_int_equal(strstr(buf_str(&text), "\"step\":\"cloning\"") == NULL, view.is_student);
    }
}

int main(void)
{
#define STORY(f) cmocka_unit_test_setup_teardown(f, submitted, tear_down)
    const struct CMUnitTest tests[] = {
        STORY(a_project_shows_its_commit_when_it_is_known),
        STORY(rows_of_the_request_and_of_all_sources_are_one_list),
        STORY(the_source_of_requirements_is_named_once),
        STORY(students_see_no_verdict_and_no_step),
        STORY(a_long_list_says_how_much_is_left_out),
    };
    return cmocka_run_group_tests_name("document", tests, NULL, NULL);
}

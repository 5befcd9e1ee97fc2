#include "node/prepare/recipe.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static const char *const pythons[] = {"3.11", "3.12"};

static const struct describe project = {
    .full = {.requirements = "a\nb\n", .source = "full", .why = "why"},
    .list = {.requirements = "a\n", .source = "short", .why = "why"},
    .python = "3.12",
    .is_python_wish = true};

static struct recipe make(struct doc_req req, struct recipe_plan plan)
{
    struct recipe recipe;
    req.pythons = (struct doc_words){pythons, 2};
    recipe_init(&recipe, &(struct recipe_inputs){.project = &project, .req = &req, .plan = plan});
    return recipe;
}

static void test_strict_mode_has_no_fallback(void **state)
{
    (void)state;
    struct recipe recipe = make((struct doc_req){0}, (struct recipe_plan){0});
    assert_int_equal(recipe.packages.list_count, 2);
    recipe = make((struct doc_req){.options.has_strict_verdicts = true}, (struct recipe_plan){0});
    assert_int_equal(recipe.packages.list_count, 1);
    assert_ptr_equal(recipe.packages.lists[0], &project.full);
}

static void test_a_plan_binds_python_packages_and_services(void **state)
{
    (void)state;
    struct recipe_plan plan = {.python = "3.11", .services = 1, .list = "short: why"};
    struct recipe recipe = make((struct doc_req){.services = 3}, plan);
    assert_int_equal(recipe.python.source, RECIPE_PLAN);
    assert_string_equal(recipe.python.version, "3.11");
    assert_false(recipe.python.is_wish);
    assert_int_equal(recipe.packages.source, RECIPE_PLAN);
    assert_int_equal(recipe.packages.list_count, 1);
    assert_ptr_equal(recipe.packages.lists[0], &project.list);
    assert_int_equal(recipe.services.usable, 1);
}

static void test_the_request_overrides_the_instructor(void **state)
{
    (void)state;
    static const char *const values[] = {"A=instructor", "A=request"};
    struct doc_req req = {.given_python = ">=3.12", .given_variables = {values, 1}};
    assert_int_equal(make(req, (struct recipe_plan){0}).python.source, RECIPE_INSTRUCTOR);
    req.options = (struct doc_options){.python = "3.12", .variables = {values + 1, 1}};
    struct recipe recipe = make(req, (struct recipe_plan){0});
    assert_int_equal(recipe.python.source, RECIPE_REQUEST);
    assert_int_equal(recipe.variables.count, 2);
    assert_int_equal(recipe.variables.sources[0], RECIPE_INSTRUCTOR);
    assert_string_equal(recipe.variables.items[1], "A=request");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_strict_mode_has_no_fallback),
        cmocka_unit_test(test_a_plan_binds_python_packages_and_services),
        cmocka_unit_test(test_the_request_overrides_the_instructor),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

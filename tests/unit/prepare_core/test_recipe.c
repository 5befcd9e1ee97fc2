#include "node/prepare/recipe.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static const char *const pythons[] = {"3.11", "3.12"};

static const struct describe project = {
    .lists[LIST_BASIC].requirements = "a\n", .python = "3.12", .is_python_wish = true};

static struct recipe make(struct doc_req req)
{
    struct recipe recipe;
    req.pythons = (struct doc_words){pythons, 2};
    recipe_init(&recipe, &(struct recipe_inputs){.project = &project, .req = &req},
                &(struct opt_list){0});
    return recipe;
}

static void test_the_request_overrides_the_instructor(void **state)
{
    (void)state;
    static const char *const values[] = {"A=instructor", "A=request"};
    struct doc_req req = {.given_python = ">=3.12", .given_variables = {values, 1}};
    assert_false(make(req).python.is_requested);
    req.options = (struct doc_options){.python = "3.12", .variables = {values + 1, 1}};
    struct recipe recipe = make(req);
    assert_true(recipe.python.is_requested);
    assert_int_equal(recipe.variables.count, 2);
    assert_int_equal(recipe.variables.sources[0], FROM_INSTRUCTOR);
    assert_string_equal(recipe.variables.items[1], "A=request");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_request_overrides_the_instructor),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

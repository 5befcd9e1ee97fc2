/* The signs that an instructor's files were written for another place. */
#include "runner/intake/given/misplaced.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define HERE "HERE = Path(__file__).parent\n"

struct example {
    const char *test, *given; /* the source of tests/test_a.py, and another file's path */
    const char *code, *own;   /* the source of the project's calc.py, and another file's path */
    const char *answer;       /* a part of it; "{}" for no sign */
};

static void check_examples(const struct example *rows, size_t count)
{
    for (const struct example *row = rows; row < rows + count; row++) {
        struct misplaced_files project = {0}, tests = {0};
        struct json_out json;
        owned_buf text = BUF_INIT;
        misplaced_add(&tests, "tests/test_a.py", row->test);
        misplaced_add(&tests, row->given, "");
        misplaced_add(&project, "calc.py", row->code);
        misplaced_add(&project, row->own, "");
        json_out_init(&json, &text);
        json_out_open_object(&json);
        misplaced_write(&json, &project, &tests);
        json_out_close_object(&json);
        if (!strstr(buf_str(&text), row->answer))
            fail_msg("row %td: %s", row - rows, buf_str(&text));
        misplaced_fini(&project);
        misplaced_fini(&tests);
    }
}

static void data_among_the_tests_is_sought_at_the_top(void **unused)
{
    (void)unused;
    static const struct example rows[] = {
        {"A = './in/n.txt'", "tests/in/n.txt", "", "x", "\"in/n.txt seems"},
        {"run(f'./cat.py <in/{n}.txt', 'the tests')", "tests/in/n.txt", "", "x", "of tests/ in"},
        {"sys.path.append(__file__)\nload('n.txt')", "tests/n.txt", "", "x", "at tests/n.txt"},
        {HERE "a = '\\''; open('n.txt')", "tests/n.txt", "", "x", "at tests/n.txt"},
        {"", "tests/n.txt", "open('n.txt')", "x", "at tests/n.txt"},
        {"copytree('tests', '.')", "tests/n.txt", "open('n.txt')", "x", "{}"},
        {HERE "open(HERE / 'n.txt')", "tests/n.txt", "open('n.txt')", "x", "{}"},
        {"open('tests/n.txt')", "tests/n.txt", "", "x", "{}"},
        {"join('tests', 'n.txt')", "tests/n.txt", "", "x", "{}"},
        {"chdir(d); open('n.txt')", "tests/n.txt", "", "x", "{}"},
        {"open('n.txt')", "tests/n.txt", "", "n.txt", "{}"},
        {"open('n.txt')", "tests/case/n.txt", "", "x", "{}"},
        {"open('n.txt')", "data/n.txt", "", "x", "{}"},
        {"row['data']", "tests/data/n.txt", "", "x", "{}"},
        {"'''Reads 'n.txt'.''' # 'n.txt'", "tests/n.txt", "", "x", "{}"},
        {"'aid.py'", "tests/aid.py", "", "x", "{}"}};
    check_examples(rows, sizeof rows / sizeof *rows);
}

static void data_of_the_project_is_sought_near_the_tests(void **unused)
{
    (void)unused;
    static const struct example rows[] = {
        {HERE "HERE.parent / 'in' / 'n.txt'", "x", "", "lab/in/n.txt", "inside lab/,"},
        {HERE "join(HERE, '..', 'n.txt')", "x", "", "a/b/n.txt", "inside a/b/,"},
        {HERE "HERE.parent / 'lab' / 'n.txt'", "x", "", "lab/n.txt", "{}"},
        {HERE "HERE.parent / 'n.txt'", "lab/tests/test_b.py", "", "lab/n.txt", "{}"},
        {HERE "HERE / 'n.txt'", "tests/n.txt", "", "lab/n.txt", "{}"},
        {HERE "lab.load('n.txt')", "x", "", "lab/n.txt", "{}"},
        {"tmp_path / 'n.txt'", "x", "", "lab/n.txt", "{}"}};
    check_examples(rows, sizeof rows / sizeof *rows);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(data_among_the_tests_is_sought_at_the_top),
        cmocka_unit_test(data_of_the_project_is_sought_near_the_tests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

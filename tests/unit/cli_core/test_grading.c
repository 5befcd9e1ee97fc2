/* Warnings, labels, the report of `check` and the key `solution`. */
#include "cli/cli.h"
#include "cli/controls.h"
#include "cli/labels.h"
#include "cli/merge.h"
#include "cli/report.h"
#include "cli/solution_key.h"
#include "cli/warnings.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

/* Parses JSON that is written with single quotes. */
static json_t *json(const char *text)
{
    owned_mem char *copy = mem_strdup(text);
    for (char *at = strchr(copy, '\''); at != NULL; at = strchr(at, '\''))
        *at = '"';
    json_t *value = json_in_parse(copy, strlen(copy), NULL);
    assert_non_null(value);
    return value;
}

static void withheld_marks_are_no_fault_of_the_mesh(void **unused)
{
    (void)unused;
    struct err err = ERR_INIT;
    owned_result result = {0};
    owned_buf out = BUF_INIT;
    json_t *state = json("{'module_results':{},'projects':{'O_Brien':{'nota':null,'time':1,"
                         "'display_name':'O`Brien','late':true,'note':'x'}}}");
    owned_json *document =
        merge_event(state, "change",
                    json("{'id':'7','status':'done','executed':0,'executing':0,'pending':0,"
                         "'warnings':[{'why':'a\\u001b[2J'},{'why':'b'}],'withheld':'b',"
                         "'_run_info':{'nota':20,'%passed':100,'mean_nota':null}}"));
    assert_int_equal(result_read(&result, document, &err), 0);
    assert_int_equal(result_exit_code(&result, 0), CLI_USAGE);
    result.incomplete = true; /* the mesh lost the solution */
    assert_int_equal(result_exit_code(&result, 0), CLI_CLUSTER);
    result.incomplete = false;
    assert_int_equal(warnings_put(result.json, false, &out), 2);
    report_table(&result, 0, false, &out);
    assert_string_equal(
        buf_str(&out),
        "error: b\nwarning: a?[2J\n"
        "project passed  failed  errors  skipped  mark/20      time  note\n"
        "O`Brien      0       0       0        0        -    1.00 s  late; x\n"
        "all          0       0       0        0        -    0.00 s  no marks: see above\n");
}

static void only_a_terminal_has_the_column_of_verdicts(void **unused)
{
    (void)unused;
    struct err err = ERR_INIT;
    owned_result result = {0};
    owned_buf out = BUF_INIT;
    owned_json *document =
        json("{'id':'7','status':'preparing','verdict':null,'step':'installing',"
             "'executed':0,'executing':0,'pending':0,'_run_info':{'nota':0,'%passed':0},"
             "'projects':{'shop':{'nota':20,'time':1,'verdict':'failed'}},'module_results':{}}");
    assert_int_equal(result_read(&result, document, &err), 0);
    report_table(&result, 0, false, &out);
    assert_null(strstr(buf_str(&out), "verdict"));
    report_table(&result, 80, false, &out);
    assert_non_null(strstr(buf_str(&out), "\nshop     failed  "));
    report_status(&result, 1, -1, 0, 80, &out);
    assert_non_null(strstr(buf_str(&out), "] installing, "));
}

static void namesakes_keep_their_project_names(void **unused)
{
    (void)unused;
    owned_json *projects = json("{'a1':{'display_name':'A'},'a2':{'display_name':'A'},"
                                "'b':{'display_name':'a1'},'c':{'display_name':'C'},'d':{}}");
    owned_json *labels = labels_new(projects);
    static const char *const wanted[][2] = {
        {"a1", "a1"}, {"a2", "a2"}, {"b", "b"}, {"c", "C"}, {"d", "d"}};
    for (size_t i = 0; i < countof(wanted); i++)
        assert_string_equal(labels_of(labels, wanted[i][0]), wanted[i][1]);
}

static void a_report_lists_every_test(void **unused)
{
    (void)unused;
    owned_buf out = BUF_INIT;
    owned_json *report = json(
        "{'ok':false,'scale':20,'points':2.5,'empty':{'nota':0},'solution':{'nota':13.125},"
        "'problems':['p'],'warnings':[{'why':'w'}],'tests':[{'id':'t.py::a','cases':3,'points':2.5,"
        "'visibility':'name','empty':'failed','solution':'passed'},{'id':'b','cases':null,"
        "'points':1,'extra':true,'visibility':'count','empty':null,'solution':'skipped'}]}");
    controls_put(report, 0, false, &out);
    assert_string_equal(buf_str(&out),
                        "warning: w\n\n"
                        "test     cases      points  visibility    empty       solution\n"
                        "t.py::a      3         2.5  name only     failed      passed\n"
                        "b            ?     extra 1  count only    -           skipped\n"
                        "2 tests, 2.5 points\n\n"
                        "empty project: 0.00 of 20\nsolution:      13.13 of 20\n"
                        "the check failed:\n  p\n");
    assert_int_equal(controls_exit_code(report), CLI_FAILED);
    json_object_set_new(report, "solution", json("{'nota':null}"));
    assert_int_equal(controls_exit_code(report), CLI_CLUSTER);
    json_object_set_new(report, "withheld", json_string("w"));
    assert_int_equal(controls_exit_code(report), CLI_FAILED);
}

static void names(const char *text, unsigned line, const char *wanted)
{
    struct opt_list paths = {0};
    owned_buf all = BUF_INIT;
    assert_int_equal(solution_key_read(text, strlen(text), &paths), line);
    for (size_t i = 0; i < paths.count; i++)
        buf_printf(&all, "%s|", paths.items[i]);
    opt_list_fini(&paths);
    assert_string_equal(buf_str(&all), wanted);
}

static void the_key_is_read_as_people_write_it(void **unused)
{
    (void)unused;
    names("solution = a.py, my b.py,\n", 1, "a.py|my b.py|");
    names("\xef\xbb\xbf[TestMesh]\r\nSolution: ..\\model ; ours\r\n", 2, "../model|");
    names("solution =\n  a.py\n  \"b.py\"\n", 1, "a.py|b.py|");
    names("[env]\nsolution = a.py\n", 0, "");
    names("solution =\n", 0, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(withheld_marks_are_no_fault_of_the_mesh),
                                       cmocka_unit_test(only_a_terminal_has_the_column_of_verdicts),
                                       cmocka_unit_test(namesakes_keep_their_project_names),
                                       cmocka_unit_test(a_report_lists_every_test),
                                       cmocka_unit_test(the_key_is_read_as_people_write_it)};
    return cmocka_run_group_tests_name("grading", tests, NULL, NULL);
}

/* The submitters of each submission, as Gradescope's metadata lists them. */
#include "proto/base/buf.h"
#include "proto/base/mem.h"
#include "runner/intake/layout/submitters.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define HEAD "---\ns_1:\n  :submitters:\n"

static const struct {
    const char *text;
    const char *read; /* "folder=name/id/group;" for each submission */
} lists[] = {
    {HEAD "  - :name: Ana Silva\n    :sid: '501'\n    :email: a@x.org\n  :score: 0.0\n"
          "s_2:\n  :submitters:\n  - :email: r@x.org\n    :sid: \n    :name: Rui\n",
     "s_1=Ana Silva/501/-;s_2=Rui/r@x.org/-;"},
    {HEAD "  - :name: Rui\n    :sid: 7\n  - :name: Ana\n    :sid: 3\n",
     "s_1=Rui, Ana/3, 7/Rui, Ana;"},
    {HEAD "  - :name: Rui\n    :sid: 7\n  - :name: Ana\n    :sid: null\n",
     "s_1=Rui, Ana/-/Rui, Ana;"},
    {HEAD "  - :name: 'Eva O''Neill: #1'\n", "s_1=Eva O'Neill: #1/-/-;"},
    {HEAD "  - :name: \"Zo\\xE9 \\\"Z\\\" Mu\\u0308ller\\e\\0\"\n", "s_1=Zoé \"Z\" Müller/-/-;"},
    {HEAD "  - :name: In\352s\n      Reis # folded\n    :sid: 1", "s_1=In\ufffds Reis/1/-;"},
    {"\xef\xbb\xbfs_1:\r\n  submitters:\r\n\r\n    - name: Ana\r\n      sid: 1\r\n",
     "s_1=Ana/1/-;"},
    /* Earlier submissions and the output of tests name nobody. */
    {"s_1:\n  :results:\n    output: '\n      :submitters:\n      - :name: Max\n\n'\n"
     "  :submitters:\n  - :name: Ana\n  :history:\n  - :submitters:\n    - :name: Eva\n",
     "s_1=Ana/-/-;"},
    /* A group is named in whole or not at all. */
    {HEAD "  - :name: Ana\n  - *1\n", ""},
    {HEAD "  - :name: !binary |-\n      QW5h\n", ""},
    {"s_1:\n  :submitters: []\n", ""},
    {"", ""},
};

static void put(void *arg, const char *folder, const struct student_facts *student)
{
    buf_printf(arg, "%s=%s/%s/%s;", folder, student->name, student->id ? student->id : "-",
               student->group ? student->group : "-");
}

static void lists_are_read(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < countof(lists); i++) {
        owned_buf read = BUF_INIT;
        submitters_read(lists[i].text, put, &read);
        assert_string_equal(buf_str(&read), lists[i].read);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(lists_are_read)};
    return cmocka_run_group_tests_name("submitters", tests, NULL, NULL);
}

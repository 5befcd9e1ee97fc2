#include "runner/job/stacks.h"

#include "proto/base/str.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static const struct stacks_paths paths = {"/jobs", "shop", "test_a.py", "/opt/harness"};

static void only_the_users_frames_remain(void **unused)
{
    (void)unused;
    owned_buf out = BUF_INIT;
    stacks_put("other output\n"
               "Fatal Python error: Aborted\n"
               "\n"
               "Thread 0x01 [worker] (most recent call first):\n"
               "  File \"/usr/lib/python3.14/threading.py\", line 3 in wait\n"
               "\n"
               "Current thread 0x02 (most recent call first):\n"
               "  File \"/jobs/shop/app/pre\\xe7o\\u20ac.py\", line 10 in change\n"
               "  File \"/jobs/shop/app/pluggy/own.py\", line ??? in call\n"
               "  File \"/jobs/shop/above.py\", line 4 in help\n"
               "  File \"/jobs/shop/app/test_a.py\", line 11 in test_a\n"
               "  File \"/env/site-packages/_pytest/python.py\", line 1 in call\n"
               "  File \"/env/site-packages/pluggy/_hooks.py\", line 1 in call\n"
               "  File \"<string>\", line 1 in <module>\n"
               "  File \"/opt/harness/plugin.py\", line 1 in run\n"
               "\n"
               "Current thread's C stack trace (most recent call first):\n"
               "  Binary file \"/usr/bin/python\", at +0x1\n"
               "  File \"/jobs/shop/app/cut.py\", line 1 in half",
               &paths, &out);
    assert_string_equal(buf_str(&out), "Another thread (most recent call last):\n"
                                       "/usr/lib/python3.14/threading.py:3: in wait\n\n"
                                       "Main thread (most recent call last):\n"
                                       "test_a.py:11: in test_a\n"
                                       "/jobs/shop/above.py:4: in help\n"
                                       "pluggy/own.py:???: in call\n"
                                       "preço€.py:10: in change\n");
}

static void many_threads_leave_room_for_the_main_one(void **unused)
{
    (void)unused;
    owned_buf dump = BUF_INIT;
    owned_buf out = BUF_INIT;
    for (int i = 1; i <= 1000; i++)
        buf_printf(&dump,
                   "Thread (most recent call first):\n  File \"/jobs/shop/a.py\", line %d in f\n",
                   i);
    stacks_put(buf_str(&dump), &paths, &out);
    assert_true(str_starts_with(buf_str(&out), "[... further frames left out ...]\n"));
    assert_true(
        str_ends_with(buf_str(&out), "Main thread (most recent call last):\na.py:1000: in f\n"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_users_frames_remain),
        cmocka_unit_test(many_threads_leave_room_for_the_main_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

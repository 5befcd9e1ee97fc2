/* An archive is tried in a process of its own, since it may bring down whoever reads it. */
#include "runner/intake/layout/unpack.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static const struct archive_limits limits = {.entry_count = 10};
static const struct unpack_spec spec = {.limits = &limits, .bytes_max = 1 << 20};

static int read_zeros(void *arg, uint64_t offset, void *out, size_t len, struct err *err)
{
    (void)arg, (void)offset, (void)err;
    memset(out, 0, len);
    return 0;
}

static int read_and_die(void *arg, uint64_t offset, void *out, size_t len, struct err *err)
{
    (void)arg, (void)offset, (void)out, (void)len, (void)err;
    _Exit(3);
}

static void one_that_brings_its_reader_down_is_refused(void **unused)
{
    (void)unused;
    struct err err = ERR_INIT;
    const struct archive_source deadly = {read_and_die, NULL, 4096};
    assert_int_equal(unpack_try(&deadly, &spec, &err), ERR_UNPROCESSABLE);
    assert_string_equal(err.reason, "archive-bad-data");
}

/* What is wrong with it is said by whoever reads it next. */
static void one_that_is_only_wrong_is_not(void **unused)
{
    (void)unused;
    struct err err = ERR_INIT;
    const struct archive_source zeros = {read_zeros, NULL, 4096};
    assert_int_equal(unpack_try(&zeros, &spec, &err), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_that_brings_its_reader_down_is_refused),
        cmocka_unit_test(one_that_is_only_wrong_is_not),
    };
    return cmocka_run_group_tests_name("foreign", tests, NULL, NULL);
}

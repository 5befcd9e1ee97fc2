#include "proto/base/dir.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void test_a_folder_is_listed_without_dots_and_then_closed(void **state)
{
    (void)state;
    char path[] = "/tmp/testmesh-dir-XXXXXX";
    int fd;
    assert_non_null(mkdtemp(path));
    {
        owned_dir DIR *dir = opendir(path);
        fd = dir ? dirfd(dir) : -1;
        assert_int_equal(symlinkat("nowhere", fd, "..a"), 0);
        rewinddir(dir);
        assert_string_equal(dir_next_name(dir), "..a");
        assert_null(dir_next_name(dir));
        assert_int_equal(unlinkat(fd, "..a", 0), 0);
    }
    assert_int_equal(fcntl(fd, F_GETFD), -1);
    assert_int_equal(rmdir(path), 0);
    owned_dir DIR *missing = opendir(path);
    assert_null(dir_next_name(missing));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_folder_is_listed_without_dots_and_then_closed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* A cached folder gets its name once. */
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#include <cmocka.h>

static void an_empty_layer_that_a_job_has_open_stays(void **unused)
{
    (void)unused;
    char root[] = "/tmp/rename-XXXXXX";
    struct stat opened, named;
    assert_non_null(mkdtemp(root));
    owned_mem char *fresh = mem_printf("%s/fresh", root);
    owned_mem char *layer = mem_printf("%s/layer", root);
    assert_int_equal(mkdir(fresh, 0700), 0);
    assert_int_equal(file_rename_new(fresh, layer), 0);
    owned_fd int job = open(layer, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_int_equal(mkdir(fresh, 0700), 0);
    assert_true(file_rename_new(fresh, layer) == -1 && errno == EEXIST);
    assert_true(fstat(job, &opened) == 0 && stat(layer, &named) == 0 &&
                opened.st_ino == named.st_ino);
    assert_int_equal(file_remove_tree(root, NULL), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(an_empty_layer_that_a_job_has_open_stays)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}

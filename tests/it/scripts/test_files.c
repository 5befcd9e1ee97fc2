#include "node/apps/scripts/files.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include <cmocka.h>

static char folder[] = "/tmp/testmesh-files-XXXXXX";
static int fd;
static struct files files;

static int begin(void **unused)
{
    (void)unused;
    snprintf(folder, sizeof folder, "/tmp/testmesh-files-XXXXXX");
    if (!mkdtemp(folder))
        return -1;
    fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return fd < 0;
}

static int end(void **unused)
{
    (void)unused;
    files_fini(&files);
    close(fd);
    return file_remove_tree(folder, NULL);
}

static void put(const char *name, const char *text, size_t len)
{
    int file = openat(fd, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    assert_true(file >= 0);
    assert_int_equal(write(file, text, len), len);
    close(file);
}

static void file_is(size_t at, const char *name, const char *text, size_t len)
{
    assert_true(at < files.count);
    assert_string_equal(files.list[at].name, name);
    assert_int_equal(files.list[at].content.len, len);
    assert_memory_equal(buf_str(&files.list[at].content), text, len);
}

static void regular_files_come_by_name(void **unused)
{
    (void)unused;
    assert_int_equal(mkdirat(fd, "b", 0700), 0);
    assert_int_equal(mkdirat(fd, "b/__pycache__", 0700), 0);
    put("c", "", 0);
    put("a\n\xff", "x\0y", 3);
    put("b/script.py", "inner", 5);
    put("b/__pycache__/x.pyc", "code", 4);
    put("script.py", "outer", 5);
    assert_int_equal(symlinkat("/etc/hostname", fd, "d"), 0);
    assert_int_equal(symlinkat("/etc", fd, "e"), 0);
    assert_int_equal(mkfifoat(fd, "f", 0600), 0);
    files_read(&files, fd, "script.py");
    assert_int_equal(files.count, 3);
    assert_int_equal(files.left_out, 0);
    file_is(0, "a\n\xff", "x\0y", 3);
    file_is(1, "b/script.py", "inner", 5);
    file_is(2, "c", "", 0);
}

static void what_is_too_much_is_counted(void **unused)
{
    (void)unused;
    for (int i = 0; i < FILES_MAX + 3; i++) {
        char name[16];
        snprintf(name, sizeof name, "%03d", i);
        put(name, "x", 1);
    }
    files_read(&files, fd, "script.py");
    assert_int_equal(files.count, FILES_MAX);
    assert_int_equal(files.left_out, 3);
}

static void a_large_file_leaves_room_for_others(void **unused)
{
    (void)unused;
    put("a", "", 0);
    put("b", "x", 1);
    int file = openat(fd, "a", O_WRONLY | O_CLOEXEC);
    assert_int_equal(ftruncate(file, (off_t)FILES_BYTES_MAX + 1), 0);
    close(file);
    files_read(&files, fd, "script.py");
    assert_int_equal(files.count, 1);
    assert_int_equal(files.left_out, 1);
    file_is(0, "b", "x", 1);
}

static void folders_without_end_are_left(void **unused)
{
    (void)unused;
    int at = dup(fd);
    for (int i = 0; i < 100; i++) {
        assert_int_equal(mkdirat(at, "d", 0700), 0);
        int below = openat(at, "d", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
        close(at);
        at = below;
    }
    close(at);
    files_read(&files, fd, "script.py");
    assert_int_equal(files.count, 0);
    assert_int_equal(files.left_out, 1);
}

static void no_folder_has_no_files(void **unused)
{
    (void)unused;
    files_read(&files, -1, "script.py");
    assert_int_equal(files.count + files.left_out, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(regular_files_come_by_name, begin, end),
        cmocka_unit_test_setup_teardown(what_is_too_much_is_counted, begin, end),
        cmocka_unit_test_setup_teardown(a_large_file_leaves_room_for_others, begin, end),
        cmocka_unit_test_setup_teardown(folders_without_end_are_left, begin, end),
        cmocka_unit_test_setup_teardown(no_folder_has_no_files, begin, end),
    };
    return cmocka_run_group_tests_name("files", tests, NULL, NULL);
}

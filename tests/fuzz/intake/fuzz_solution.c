/* Whatever a testmesh.ini names as the solution, each Python file ends in exactly one of the two
 * bundles, and both can be compared. */
#include "runner/intake/given/solution.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/intake/given/clashes.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *const paths[] = {
    "tests",     "tests/calc.py",         "tests/model",        "tests/model/calc.py",
    "tests/pkg", "tests/pkg/__init__.py", "tests/test_calc.py", "tests/testmesh.ini",
    "top.txt"};

static void must(bool holds)
{
    if (!holds)
        abort();
}

static void write_tests(int dir_fd, struct bundle_writer *writer, const uint8_t *data, size_t size,
                        struct bundle_facts *facts)
{
    static struct tar_item item;
    struct err err = ERR_INIT;
    bundle_writer_begin(writer, openat(dir_fd, "tests", O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    for (size_t i = 0; i < countof(paths); i++) {
        (void)snprintf(item.path, sizeof item.path, "%s", paths[i]);
        item.kind = strchr(paths[i], '.') ? ARCHIVE_FILE : ARCHIVE_FOLDER;
        item.size_bytes = strstr(paths[i], ".ini") ? size : 0;
        must(bundle_writer_item(writer, &item, &err) == 0);
        must(item.size_bytes == 0 || bundle_writer_bytes(writer, data, size, &err) == 0);
    }
    must(bundle_writer_end(writer, facts, &err) == 0);
    owned_fd int fd = openat(dir_fd, "tests", O_RDONLY | O_CLOEXEC);
    facts->given = given_read(fd, &err);
    must(facts->given != NULL);
}

static void compare(int dir_fd, const struct given *tests, size_t python_files)
{
    struct err err = ERR_INIT;
    struct json_out json;
    owned_buf text = BUF_INIT;
    owned_fd int rest = openat(dir_fd, "tests", O_RDONLY | O_CLOEXEC);
    owned_fd int taken = openat(dir_fd, SOLUTION_FILE, O_RDONLY | O_CLOEXEC);
    if (taken < 0)
        return;
    struct given *solution = given_read(taken, &err);
    must(solution &&
         solution->file_count + solution->module_count + tests->file_count + tests->module_count ==
             python_files);
    given_free(solution);
    json_out_init(&json, &text);
    json_out_open_object(&json);
    must(clashes_write(&json, taken, rest, NULL, &err) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char folder[] = "/tmp/testmesh-fuzz-XXXXXX";
    struct bundle_writer writer;
    struct bundle_facts facts = {0};
    struct err err = ERR_INIT;
    must(mkdtemp(folder) != NULL);
    owned_fd int dir_fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bundle_writer_init(&writer);
    write_tests(dir_fd, &writer, data, size, &facts);
    size_t python_files = facts.given->file_count + facts.given->module_count;
    must(solution_take_out(dir_fd, "tests", &writer, &facts, &err) == 0);
    compare(dir_fd, facts.given, python_files);
    given_free(facts.given);
    bundle_writer_fini(&writer);
    must(file_remove_tree(folder, &err) == 0);
    return 0;
}

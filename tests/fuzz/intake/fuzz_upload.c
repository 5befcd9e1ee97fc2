/* Any bytes as an upload, through the whole intake helper: it is refused and leaves nothing behind,
 * or it becomes bundles. The first byte chooses the options. */
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/intake/intake.h"
#include "runner/intake/lockin.h"

#include <assert.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#define LIMITS "2000,1000,131072,1048576,1048576,1048576,32" /* as limits_format() writes them */

/* It replaces the helper's, which would lock the fuzzer in for good. */
void lockin(int dir_fd, uint64_t file_bytes)
{
    (void)dir_fd;
    (void)file_bytes;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static char *const options[][2] = {{"--name", "shop"},      {"--layout", "class"},
                                       {"--layout", "one"},     {"--layout", "whole"},
                                       {"--overlay", "--list"}, {"--has-tests", "--list"},
                                       {"--folder", "week2"}};
    char folder[] = "/dev/shm/fuzz-upload-XXXXXX";
    struct err err = ERR_INIT;
    if (size == 0)
        return 0;
    assert(mkdtemp(folder));
    owned_mem char *upload = mem_printf("%s/upload", folder), *out = mem_printf("%s/out", folder);
    int fd = open(upload, O_WRONLY | O_CREAT | O_CLOEXEC, 0600),
        nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
    assert(file_write_all(fd, data + 1, size - 1, &err) == 0 && dup2(nowhere, STDOUT_FILENO) >= 0);
    close(fd);
    close(nowhere);
    char *const *chosen = options[data[0] % countof(options)];
    char *argv[] = {"intake", chosen[0], chosen[1], "--limits", LIMITS, upload, out};
    int status = helper_intake_main(countof(argv), argv);
    assert(status == 0 || (status == 1 && access(out, F_OK) != 0));
    assert(file_remove_tree(folder, &err) == 0);
    return 0;
}

/* Removes the folders that the test harness trusts from a student's project, and writes
 * .testmesh/given: the hashed paths of the instructor's files. */
#include "runner/intake/given/reserved.h"

#include "proto/base/file.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "runner/intake/given/given.h"

#include <assert.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

int reserved_clear(const char *root, struct opt_list *notes, struct err *err)
{
    static const char *const names[] = {".testmesh", ".testmesh-formats"};
    assert(*root != '\0');
    for (size_t i = 0; i < countof(names); i++) {
        owned_mem char *path = mem_printf("%s/%s", root, names[i]);
        struct stat st;
        if (lstat(path, &st))
            continue;
        if (file_remove_tree(path, err))
            return (int)err->code;
        owned_mem char *note = mem_printf("%s is left out: the name is reserved", names[i]);
        opt_list_add(notes, note);
    }
    return 0;
}

void reserved_add_given(struct buf *lines, const char *path)
{
    const char *dot = strrchr(path, '.');
    if (!dot || !(strncmp(dot, ".py", 3) == 0 || strcasecmp(dot, ".txt") == 0 ||
                  strcmp(dot, ".in") == 0 || given_is_settings(path)))
        return;
    char hex[HASH_HEX];
    struct hash hash = hash_of(path, strlen(path));
    buf_printf(lines, "%s\n", hash_hex(&hash, hex));
}

int reserved_write_given(const char *root, const struct buf *lines, struct err *err)
{
    assert(*root != '\0');
    owned_mem char *folder = mem_printf("%s/.testmesh", root);
    owned_mem char *path = mem_printf("%s/given", folder);
    if (file_remove_tree(folder, err))
        return (int)err->code;
    owned_fd int fd =
        mkdir(folder, 0755) ? -1 : open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (fd < 0)
        return err_set(err, ERR_IO, "create %s: %m", path);
    return file_write_all(fd, buf_str(lines), lines->len, err);
}

/* new_folder: a folder counts as new only if our own mkdir() succeeded. A test for its existence
 * could be misled by another process, or by a path such as "missing/../old". */
#include "proto/base/new_folder.h"

#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

void new_folder_make(struct new_folder *out, const char *path, mode_t mode)
{
    *out = (struct new_folder){0};
    for (size_t len = strspn(path, "/"); path[len] != '\0'; len += strspn(path + len, "/")) {
        len += strcspn(path + len, "/");
        owned_mem char *folder = mem_strndup(path, len);
        out->owns_content = mkdir(folder, mode) == 0;
        if (out->owns_content)
            opt_list_add(&out->created, folder);
    }
}

static void remove_unused_folder(const char *path)
{
    struct err err = ERR_INIT;
    owned_mem char *lock_path = mem_printf("%s/" DATA_LOCK_FILE, path);
    owned_fd int lock = open(lock_path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) == 0 && file_remove_tree(path, &err))
        log_warn("data_not_removed", "%s", err.text);
}

void new_folder_undo(const struct new_folder *self)
{
    if (self->owns_content)
        remove_unused_folder(self->created.items[self->created.count - 1]);
    for (size_t i = self->created.count; i > 0; i--)
        (void)rmdir(self->created.items[i - 1]);
}

void new_folder_fini(struct new_folder *self) { opt_list_fini(&self->created); }

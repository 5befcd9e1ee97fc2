/* Walks a finished script's folder. The script is untrusted, so depth, entries and bytes are
 * limited. */
#include "node/apps/scripts/files.h"

#include "proto/base/array.h"
#include "proto/base/dir.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#define DEPTH_MAX   15
#define ENTRIES_MAX 10000 /* names that are looked at: a script may make many */
#define BYTE_CODE   "__pycache__"

struct walk {
    struct files *files;
    size_t bytes;
    size_t entries;
};

/* Returns the names in a folder, in order; owned, as each of them is. */
static char **list_names(struct walk *walk, int folder, size_t *count)
{
    char **names = NULL;
    size_t capacity = 0;
    int fd = openat(folder, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    *count = 0;
    for (const char *name; (name = dir_next_name(dir));) {
        if (++walk->entries > ENTRIES_MAX) {
            walk->files->left_out++;
            break;
        }
        array_append(names, *count, capacity, mem_strdup(name));
    }
    if (dir)
        closedir(dir);
    else
        mem_close_at(&fd);
    if (*count > 0)
        qsort(names, *count, sizeof *names, str_compare_items);
    return names;
}

static bool read_all(int fd, size_t size, struct buf *out)
{
    char *space = buf_reserve(out, size);
    size_t len = 0;
    while (len < size) {
        ssize_t got = read(fd, space + len, size - len);
        if (got < 0 && errno == EINTR)
            continue;
        if (got <= 0)
            break;
        len += (size_t)got;
    }
    buf_added(out, len);
    return len == size;
}

static void take_file(struct walk *walk, int fd, const struct stat *st, const char *path)
{
    struct files *files = walk->files;
    struct file file = {0};
    size_t size = (size_t)st->st_size;
    if (files->count == FILES_MAX || size > FILES_BYTES_MAX - walk->bytes ||
        !read_all(fd, size, &file.content)) {
        buf_fini(&file.content);
        files->left_out++;
        return;
    }
    walk->bytes += size;
    file.name = mem_strdup(path);
    files->list = mem_resize(files->list, files->count + 1, sizeof *files->list);
    files->list[files->count++] = file;
}

static void walk_folder(struct walk *walk, int folder, const char *parent, const char *excluded,
                        unsigned depth);

static void visit_entry(struct walk *walk, int folder, const char *name, const char *path,
                        unsigned depth)
{
    struct stat st;
    if (fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
        (!S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode)))
        return;
    /* No other process uses the folder, so the entry cannot have changed since fstatat(). */
    mode_t needed = S_ISDIR(st.st_mode) ? S_IRUSR | S_IXUSR : S_IRUSR;
    if ((st.st_mode & needed) != needed) /* only root could read it */
        (void)!fchmodat(folder, name, needed, 0);
    owned_fd int fd = openat(folder, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0 || (S_ISDIR(st.st_mode) && depth == DEPTH_MAX))
        walk->files->left_out++;
    else if (S_ISDIR(st.st_mode))
        walk_folder(walk, fd, path, NULL, depth + 1);
    else
        take_file(walk, fd, &st, path);
}

static void walk_folder(struct walk *walk, int folder, const char *parent, const char *excluded,
                        unsigned depth)
{
    size_t count;
    owned_mem char **names = list_names(walk, folder, &count);
    for (size_t i = 0; i < count; i++) {
        owned_mem char *name = names[i];
        owned_mem char *path = parent ? mem_printf("%s/%s", parent, name) : mem_strdup(name);
        if (strcmp(name, BYTE_CODE) != 0 && (!excluded || strcmp(name, excluded) != 0))
            visit_entry(walk, folder, name, path, depth);
    }
}

void files_read(struct files *self, int folder, const char *excluded)
{
    struct walk walk = {.files = self};
    *self = (struct files){0};
    if (folder < 0)
        return;
    (void)fchmod(folder, 0700); /* the script may have removed the permissions */
    walk_folder(&walk, folder, NULL, excluded, 0);
}

void files_fini(struct files *self)
{
    for (size_t i = 0; i < self->count; i++) {
        free(self->list[i].name);
        buf_fini(&self->list[i].content);
    }
    free(self->list);
    *self = (struct files){0};
}

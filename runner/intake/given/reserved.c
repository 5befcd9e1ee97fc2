/* Removes the folders that the test harness trusts from a student's project, and writes
 * .testmesh: the hashed paths of the instructor's files, and the lists that they have replaced. */
#include "runner/intake/given/reserved.h"

#include "proto/base/file.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "runner/intake/given/given.h"

#include <assert.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#define LIST_MAX ((size_t)8 << 20) /* as in describe_project.py */

struct reserved_list {
    struct reserved_list *next;
    char hash[HASH_HEX]; /* of its path */
    struct buf text;
};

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

void reserved_add_given(struct reserved *self, const char *root, const char *path)
{
    const char *dot = strrchr(path, '.');
    if (!dot || !(strncmp(dot, ".py", 3) == 0 || strcasecmp(dot, ".txt") == 0 ||
                  strcmp(dot, ".in") == 0 || given_is_settings(path)))
        return;
    struct reserved_list list = {.next = self->lists};
    struct hash hash = hash_of(path, strlen(path));
    buf_printf(&self->given, "%s\n", hash_hex(&hash, list.hash));
    owned_mem char *old = mem_printf("%s/%s", root, path);
    struct stat st;
    if (given_is_list(path) && lstat(old, &st) == 0 && S_ISREG(st.st_mode) &&
        file_read(old, LIST_MAX, &list.text, NULL) == 0)
        self->lists = mem_dup(&list, sizeof list);
    else
        buf_fini(&list.text);
}

static int write_file(const char *folder, const char *name, const struct buf *text, struct err *err)
{
    owned_mem char *path = mem_printf("%s/%s", folder, name);
    owned_fd int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (fd < 0)
        return err_set(err, ERR_IO, "create %s: %m", path);
    return file_write_all(fd, buf_str(text), text->len, err);
}

int reserved_write(const struct reserved *self, const char *root, struct err *err)
{
    assert(*root != '\0');
    owned_mem char *folder = mem_printf("%s/.testmesh", root);
    if (file_remove_tree(folder, err))
        return (int)err->code;
    if (mkdir(folder, 0755))
        return err_set(err, ERR_IO, "create %s: %m", folder);
    int rc = write_file(folder, "given", &self->given, err);
    for (const struct reserved_list *list = self->lists; list && !rc; list = list->next) {
        owned_mem char *name = mem_printf("%s.txt", list->hash);
        rc = write_file(folder, name, &list->text, err);
    }
    return rc;
}

void reserved_fini(struct reserved *self)
{
    buf_fini(&self->given);
    while (self->lists) {
        owned_mem struct reserved_list *list = self->lists;
        self->lists = list->next;
        buf_fini(&list->text);
    }
}

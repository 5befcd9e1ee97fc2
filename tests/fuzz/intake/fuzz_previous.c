/* The input is a byte of options, and then lines "<PATH CONTENT" for the previous tests and
 * ">PATH CONTENT" for the new ones. In the content, "~" is a line end and a leading "@" makes a
 * link. Wherever the new tests are placed, they are a valid bundle that has lost no Python file. */
#include "runner/intake/given/previous.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/intake/bundle/bundle_walk.h"
#include "runner/intake/given/given.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ENTRIES_MAX 64
#define NAME_BYTES  100

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct entry {
    char path[NAME_BYTES + 1];
    const char *content; /* NULL for a folder */
};

struct tree {
    struct entry entries[ENTRIES_MAX];
    size_t count;
};

static void must(bool holds)
{
    if (!holds)
        abort();
}

/* Returns false if the tree is full, or has the path as a file or, for a new file, at all. */
static bool add_entry(struct tree *self, const char *path, size_t len, const char *content)
{
    for (size_t i = 0; i < self->count; i++)
        if (strlen(self->entries[i].path) == len && memcmp(self->entries[i].path, path, len) == 0)
            return !content && !self->entries[i].content;
    if (self->count == ENTRIES_MAX)
        return false;
    memcpy(self->entries[self->count].path, path, len);
    self->entries[self->count++].content = content;
    return true;
}

/* Skips the paths that unpacking an archive never yields. */
static void add_file(struct tree *self, const char *path, const char *content)
{
    size_t len = strspn(path, "abcdefghijklmnopqrstuvwxyzT0123456789_-./");
    if (len == 0 || len > NAME_BYTES || path[len] != '\0' || strchr("./", *path) ||
        path[len - 1] == '/' || strstr(path, "//") || strstr(path, "/."))
        return;
    for (const char *slash = strchr(path, '/'); slash; slash = strchr(slash + 1, '/'))
        if (!add_entry(self, path, (size_t)(slash - path), NULL))
            return;
    (void)add_entry(self, path, len, content);
}

static int by_path(const void *a, const void *b)
{
    return archive_path_compare(((const struct entry *)a)->path, ((const struct entry *)b)->path);
}

static void write_entry(struct bundle_writer *writer, const struct entry *entry)
{
    static struct tar_item item;
    struct err err = ERR_INIT;
    bool is_link = entry->content && *entry->content == '@' && entry->content[1] != '\0';
    item.kind = is_link ? ARCHIVE_LINK : entry->content ? ARCHIVE_FILE : ARCHIVE_FOLDER;
    item.size_bytes = item.kind == ARCHIVE_FILE ? strlen(entry->content) : 0;
    (void)snprintf(item.path, sizeof item.path, "%s", entry->path);
    (void)snprintf(item.target, sizeof item.target, "%.100s", is_link ? entry->content + 1 : "");
    must(bundle_writer_item(writer, &item, &err) == 0);
    must(item.size_bytes == 0 ||
         bundle_writer_bytes(writer, entry->content, item.size_bytes, &err) == 0);
}

/* Returns an owned descriptor for reading the bundle. */
static int write_tree(struct tree *self, int dir_fd, const char *name, struct bundle_writer *writer,
                      struct bundle_facts *facts)
{
    qsort(self->entries, self->count, sizeof *self->entries, by_path);
    bundle_writer_begin(writer, openat(dir_fd, name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    for (size_t i = 0; i < self->count; i++)
        write_entry(writer, &self->entries[i]);
    must(bundle_writer_end(writer, facts, &(struct err)ERR_INIT) == 0);
    return openat(dir_fd, name, O_RDONLY | O_CLOEXEC);
}

/* Each path follows the last one in the order of a bundle, so none is there twice. */
static int check_order(void *last, const struct tar_item *item, struct err *err)
{
    (void)err;
    must(*(char *)last == '\0' || archive_path_compare(last, item->path) < 0);
    memcpy(last, item->path, sizeof item->path);
    return 0;
}

static void place(struct tree trees[static 2], struct previous_spec spec, int dir_fd)
{
    struct bundle_writer writer;
    struct bundle_facts facts = {0};
    struct err err = ERR_INIT;
    bundle_writer_init(&writer);
    owned_fd int previous = write_tree(&trees[0], dir_fd, "previous", &writer, &facts);
    owned_fd int sent = write_tree(&trees[1], dir_fd, "tests", &writer, &facts);
    facts.given = given_read(sent, &err);
    size_t python_files = facts.given ? facts.given->file_count + facts.given->module_count : 0;
    if (facts.given && previous_apply((struct previous_tests){previous, spec}, dir_fd, "tests",
                                      &writer, &facts, &err) == 0) {
        char last[ARCHIVE_PATH_MAX + 1] = "";
        owned_fd int placed = openat(dir_fd, "tests", O_RDONLY | O_CLOEXEC);
        must(bundle_walk(placed, &(struct bundle_visitor){.begin = check_order}, last, &err) == 0);
        must(facts.given->file_count + facts.given->module_count == python_files);
    } else {
        must(err.code == ERR_UNPROCESSABLE);
    }
    given_free(facts.given);
    bundle_writer_fini(&writer);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    struct tree trees[2] = {0};
    owned_mem char *text = mem_strndup((const char *)data + 1, size - 1);
    for (char *rest = text; rest;) {
        char *content = strsep(&rest, "\n");
        const char *head = strsep(&content, " ");
        for (char *at = content; at && (at = strchr(at, '~'));)
            *at = '\n';
        if (*head == '<' || *head == '>')
            add_file(&trees[*head == '>'], head + 1, content ? content : "");
    }
    char folder[] = "/tmp/testmesh-fuzz-XXXXXX";
    must(mkdtemp(folder) != NULL);
    owned_fd int dir_fd = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    place(trees, (struct previous_spec){.inherits = data[0] & 1, .may_move = data[0] & 2}, dir_fd);
    must(file_remove_tree(folder, &(struct err)ERR_INIT) == 0);
    return 0;
}

/* Any git tree becomes a bundle, or is refused with a reason. The input has a line for each entry:
 * "MODE NAME", then a tab and the content. An entry of mode 40000 takes the lines up to an empty
 * one. The first line names the folder to export. */
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/git/export.h"
#include "runner/git/url.h"

#include <assert.h>
#include <fcntl.h>
#include <git2/sys/mempack.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DEPTH_MAX 40

static git_oid write_object(git_odb *odb, git_object_t type, const char *bytes, size_t len)
{
    git_oid oid;
    assert(git_odb_write(&oid, odb, bytes, len, type) == 0);
    return oid;
}

/* NOLINTNEXTLINE(misc-no-recursion): bounded by DEPTH_MAX */
static git_oid write_tree(git_odb *odb, char **rest, unsigned depth)
{
    owned_buf tree = BUF_INIT;
    for (char *content; (content = strsep(rest, "\n")) && *content;) {
        const char *entry = strsep(&content, "\t");
        git_oid oid = strncmp(entry, "40000 ", 6) == 0 && depth < DEPTH_MAX
                          ? write_tree(odb, rest, depth + 1)
                          : write_object(odb, GIT_OBJECT_BLOB, content ? content : "",
                                         content ? strlen(content) : 0);
        buf_append(&tree, entry, strlen(entry) + 1);
        buf_append(&tree, oid.id, sizeof oid.id);
    }
    return write_object(odb, GIT_OBJECT_TREE, buf_str(&tree), tree.len);
}

static void open_objects(struct objects *objects)
{
    git_odb_backend *memory;
    git_libgit2_init();
    objects->folder = mem_strdup(""); /* objects_fini() takes it for the sign of use */
    assert(git_odb_new(&objects->odb) == 0 && git_mempack_new(&memory) == 0);
    assert(git_odb_add_backend(objects->odb, memory, 1) == 0);
    assert(git_repository_wrap_odb(&objects->view, objects->odb) == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char out[] = "/dev/shm/fuzz-tree-XXXXXX", hex[41];
    struct objects objects = {0};
    struct err err = ERR_INIT;
    owned_mem char *text = mem_strndup(size > 0 ? (const char *)data : "", size);
    char *rest = text;
    const char *folder = strsep(&rest, "\n");
    if (strlen(folder) > GIT_NAME_MAX) /* as git_url_parse() ensures */
        return 0;
    open_objects(&objects);
    git_oid oid = write_tree(objects.odb, &rest, 0);
    owned_mem char *commit =
        mem_printf("tree %s\nauthor A <a@b> 1 +0000\ncommitter A <a@b> 1 +0000\n\n",
                   git_oid_tostr(hex, sizeof hex, &oid));
    oid = write_object(objects.odb, GIT_OBJECT_COMMIT, commit, strlen(commit));
    assert(mkdtemp(out));
    struct export_spec spec = {.commit = git_oid_tostr(hex, sizeof hex, &oid),
                               .folder = folder,
                               .name = "shop",
                               .limits = ARCHIVE_LIMITS_DEFAULT,
                               .out_fd = open(out, O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    struct export result;
    if (export_run(&result, &objects, &spec, &err))
        assert(err.code == ERR_UNPROCESSABLE && err.reason);
    else
        assert(result.layout.project_count == 1);
    export_fini(&result);
    close(spec.out_fd);
    objects_fini(&objects);
    assert(file_remove_tree(out, NULL) == 0);
    return 0;
}

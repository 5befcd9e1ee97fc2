#include "runner/git/export.h"

#include "proto/base/folders.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "runner/git/attributes.h"
#include "runner/git/treename.h"
#include "runner/git/url.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define REFUSED(r, ...) err_refuse(err, ERR_UNPROCESSABLE, (r), __VA_ARGS__)
#define TEMPORARY       "bundle.tmp"
#define LFS_POINTER_MAX 1024 /* bytes */
#define SLASH           "%2F"
/* Each job gets a copy of the repository, in pages of memory. This is half of its default room. */
#define REPOSITORY_MIB  128
#define PAGE_BYTES      4096

static void remark(struct export *self, const char *path, const char *why)
{
    if (!path_is_in(path, FOLDERS_REPOSITORY))
        layout_note_add(&self->remarks, path, strlen(path), why);
}

/* Remarks on the attributes in `tree`, if they convert files. `folder` is its path in the project,
 * or NULL for a folder above the project. */
static void look_for_attributes(struct export *self, const struct objects *objects,
                                const git_tree *tree, const char *folder)
{
    const git_tree_entry *entry = git_tree_entry_byname(tree, ATTRIBUTES_FILE);
    git_odb_object *content;
    if (!entry || git_tree_entry_type(entry) != GIT_OBJECT_BLOB ||
        git_odb_read(&content, objects->odb, git_tree_entry_id(entry)))
        return;
    const char *attribute =
        attributes_find_conversion(git_odb_object_data(content), git_odb_object_size(content));
    git_odb_object_free(content);
    if (!attribute)
        return;
    owned_buf path = BUF_INIT;
    git_treename_show(folder ? folder : "", ATTRIBUTES_FILE, &path);
    owned_mem char *why = mem_printf("%s%s is not applied, so files may differ from a clone",
                                     attribute, folder ? "" : ", set in a parent folder,");
    remark(self, path.data, why);
}

/* ---- the walk -------------------------------------------------------------------------------- */

struct walk {
    struct export *to;
    const struct objects *objects;
    const struct archive_limits *limits;
    char path[ARCHIVE_PATH_MAX + ARCHIVE_PART_MAX + 2]; /* of the folder under way */
    uint32_t depth;      /* of its items, from 1 */
    uint64_t item_count; /* so far, including those that are left out */
    size_t skipped_count; /* of the archive's entries */
    const char *folder;   /* the project, if the rest of the repository is kept; else NULL */
    size_t rest_len;      /* during the walk of that rest: the start of its own paths in `path` */
};

static int add_entry(struct walk *self, size_t len, enum archive_kind kind, const git_oid *oid,
                     struct err *err)
{
    struct archive *archive = &self->to->archive;
    archive->name_bytes += len + 1;
    if (archive->name_bytes > self->limits->name_bytes)
        return REFUSED("archive-too-large", "the repository's names have more than %" PRIu64 " MiB",
                       self->limits->name_bytes >> 20);
    size_t at = archive->count;
    archive->entries =
        mem_grow(archive->entries, &self->to->capacity, at + 1, sizeof *archive->entries);
    archive->blocks =
        mem_grow(archive->blocks, &archive->block_capacity, at + 1, sizeof *archive->blocks);
    self->to->oids =
        mem_grow(self->to->oids, &self->to->oid_capacity, at + 1, sizeof *self->to->oids);
    archive->blocks[archive->block_count++] = mem_strndup(self->path, len);
    archive->entries[at] = (struct archive_entry){.path = archive->blocks[at],
                                                  .path_len = (uint16_t)len,
                                                  .kind = (uint8_t)kind,
                                                  .header_offset = at};
    self->to->oids[at] = *oid;
    archive->count++;
    return 0;
}

/* The entry stays in the list, so that a duplicate of it is found. */
static void leave_out_last(struct walk *self, const char *why)
{
    self->to->archive.entries[self->to->archive.count - 1].skipped = true;
    self->skipped_count++;
    if (why)
        remark(self->to, self->path, why);
}

/* Returns the current path within the project, during the walk of the rest; NULL outside of it. */
static const char *find_in_project(const struct walk *self)
{
    const char *path = self->path + self->rest_len;
    size_t len = self->rest_len ? strlen(self->folder) : 0;
    return len && path_is_in(path, self->folder) && path[len] ? path + len + 1 : NULL;
}

/* A link from the project to the rest is stored with the rest, where it does not lead outside. */
static bool is_for_other_walk(const struct walk *self, const char *target)
{
    if (self->rest_len)
        return find_in_project(self) && layout_link_stays(find_in_project(self), target);
    owned_mem char *path = self->folder ? mem_printf("%s/%s", self->folder, self->path) : NULL;
    return path && layout_link_stays(path, target) && !layout_link_stays(self->path, target);
}

static int check_link(struct walk *self, const git_oid *oid, size_t size, struct err *err)
{
    git_odb_object *content;
    if (size > ARCHIVE_LINK_MAX) {
        leave_out_last(self, "left out: the target of this link is too long");
        return 0;
    }
    if (git_odb_read(&content, self->objects->odb, oid))
        return objects_error(self->path, err);
    owned_mem char *target = mem_strndup(git_odb_object_data(content), git_odb_object_size(content));
    git_odb_object_free(content);
    if (is_for_other_walk(self, target))
        leave_out_last(self, NULL);
    else if (strlen(target) != size || !layout_link_stays(self->path + self->rest_len, target))
        leave_out_last(self, "left out: this link may lead out of the project");
    return 0;
}

/* A file or a link: its size is in its header, so that nothing large is read yet. */
static int add_blob(struct walk *self, size_t len, const git_tree_entry *from, struct err *err)
{
    git_filemode_t mode = git_tree_entry_filemode_raw(from);
    const git_oid *oid = git_tree_entry_id(from);
    git_object_t type;
    size_t size;
    if (git_odb_read_header(&size, &type, self->objects->odb, oid))
        return objects_error(self->path, err);
    if (type != GIT_OBJECT_BLOB)
        return REFUSED("repo-damaged", "%.200s is not a file", self->path);
    bool is_link = mode == GIT_FILEMODE_LINK;
    int rc = add_entry(self, len, is_link ? ARCHIVE_LINK : ARCHIVE_FILE, oid, err);
    if (rc)
        return rc;
    struct archive_entry *entry = &self->to->archive.entries[self->to->archive.count - 1];
    entry->size_bytes = entry->packed_bytes = size;
    entry->executable = !is_link && (mode & 0100);
    return is_link ? check_link(self, oid, size, err) : 0;
}

static int walk_tree(struct walk *self, const git_oid *oid, size_t len, struct err *err);

static int add_item(struct walk *self, size_t len, const git_tree_entry *from, struct err *err)
{
    const git_oid *oid = git_tree_entry_id(from);
    int rc;
    switch ((unsigned)git_tree_entry_filemode_raw(from) & 0170000) {
    case 0100000:
        return find_in_project(self) ? 0 : add_blob(self, len, from, err);
    case 0120000:
        return add_blob(self, len, from, err);
    case 0040000:
        rc = add_entry(self, len, ARCHIVE_FOLDER, oid, err);
        return rc ? rc : walk_tree(self, oid, len, err);
    case 0160000: /* a plain clone has an empty folder, too */
        remark(self->to, self->path, "is a submodule: its files were not downloaded");
        return add_entry(self, len, ARCHIVE_FOLDER, oid, err);
    default:
        rc = add_entry(self, len, ARCHIVE_SPECIAL, oid, err);
        if (!rc)
            leave_out_last(self, "left out: it is not a file, a folder or a link");
        return rc;
    }
}

static int walk_item(struct walk *self, const git_tree_entry *item, size_t len, struct err *err)
{
    const char *name = git_tree_entry_name(item);
    size_t name_len = strlen(name);
    owned_buf shown = BUF_INIT;
    self->path[len] = '\0';
    git_treename_show(self->path, name, &shown);
    if (self->item_count++ >= self->limits->entry_count)
        return REFUSED("archive-too-many-entries",
                       "the repository has more than %" PRIu32 " files and folders",
                       self->limits->entry_count);
    if (self->depth > self->limits->depth)
        return REFUSED("archive-too-deep", "%.200s is nested in too many folders; the limit is %" PRIu32,
                       shown.data, self->limits->depth);
    if (git_treename_is_dot_git(name, name_len))
        return REFUSED("archive-bad-name",
                       "the repository has \"%.200s\", which git would mistake for its own folder",
                       shown.data);
    self->to->has_submodule |= !self->rest_len && git_tree_entry_type(item) == GIT_OBJECT_COMMIT;
    if (!git_treename_is_acceptable(self->path, name)) {
        remark(self->to, shown.data, "left out: its name is not allowed");
        return 0;
    }
    if (len > 0)
        self->path[len++] = '/';
    memcpy(self->path + len, name, name_len + 1);
    return add_item(self, len + name_len, item, err);
}

/* Recurses down to the limit of depth. */
static int walk_tree(struct walk *self, const git_oid *oid, size_t len, struct err *err)
{
    git_tree *tree;
    int rc = 0;
    if (git_tree_lookup(&tree, self->objects->view, oid))
        return objects_error(len ? self->path : "the tree", err);
    look_for_attributes(self->to, self->objects, tree, self->path);
    self->depth++;
    for (size_t i = 0; !rc && i < git_tree_entrycount(tree); i++)
        rc = walk_item(self, git_tree_entry_byindex(tree, i), len, err);
    self->depth--;
    git_tree_free(tree);
    return rc;
}

/* The attributes of `tree`, and of the folders between it and `folder`, apply in `folder`. */
static void look_above(struct export *self, const struct objects *objects, const git_tree *tree,
                       const char *folder)
{
    size_t len = strcspn(folder, "/");
    owned_mem char *name = mem_strndup(folder, len);
    const git_tree_entry *entry = git_tree_entry_byname(tree, name);
    git_tree *inner;
    look_for_attributes(self, objects, tree, NULL);
    if (!folder[len] || !entry || git_tree_lookup(&inner, objects->view, git_tree_entry_id(entry)))
        return;
    look_above(self, objects, inner, folder + len + 1);
    git_tree_free(inner);
}

/* The folder that is asked for; the whole tree where a file is: who copies the address of a file's
 * page means the repository. */
static int find_root(struct export *self, const struct objects *objects, const char *folder,
                     git_oid *tree, struct err *err)
{
    git_tree *root;
    git_tree_entry *entry;
    if (!folder[0])
        return 0;
    if (git_tree_lookup(&root, objects->view, tree))
        return objects_error("the tree", err);
    bool is_there = git_tree_entry_bypath(&entry, root, folder) == 0;
    if (is_there && git_tree_entry_type(entry) == GIT_OBJECT_TREE)
        look_above(self, objects, root, folder);
    git_tree_free(root);
    if (!is_there)
        return REFUSED("repo-folder", "the repository has no folder \"%.200s\" in this version",
                       folder);
    git_object_t type = git_tree_entry_type(entry);
    if (type == GIT_OBJECT_TREE)
        *tree = *git_tree_entry_id(entry);
    git_tree_entry_free(entry);
    self->is_all = type == GIT_OBJECT_BLOB;
    return type != GIT_OBJECT_COMMIT
               ? 0
               : REFUSED("repo-folder",
                         "%.200s is another repository (a submodule); use its own URL", folder);
}

static int add_folder(struct walk *self, const char *path, const git_oid *oid, struct err *err)
{
    strcpy(self->path, path);
    self->depth++;
    return add_entry(self, strlen(path), ARCHIVE_FOLDER, oid, err);
}

static int walk_rest(struct walk *self, const git_oid *top, struct err *err)
{
    owned_buf path = BUF_INIT;
    buf_puts(&path, FOLDERS_REPOSITORY "/");
    for (const char *at = self->folder; *at; at++)
        buf_puts(&path, *at == '/' ? SLASH : (char[]){*at, '\0'});
    if (path.len > ARCHIVE_PART_MAX || strstr(self->folder, SLASH))
        return REFUSED("archive-bad-name", "the folder's path is too long, or contains %s", SLASH);
    self->rest_len = path.len + 1;
    if (add_folder(self, FOLDERS_RESERVED, top, err) || add_folder(self, FOLDERS_REPOSITORY, top, err) ||
        add_folder(self, path.data, top, err) || walk_tree(self, top, path.len, err))
        return (int)err->code;
    uint64_t pages = 0;
    for (size_t i = 0; i < self->to->archive.count; i++)
        pages += self->to->archive.entries[i].size_bytes / PAGE_BYTES + 1;
    return pages * PAGE_BYTES >> 20 < REPOSITORY_MIB
               ? 0
               : REFUSED("archive-too-large", "the repository takes more than %d MiB", REPOSITORY_MIB);
}

static int by_path(const void *a, const void *b)
{
    return archive_path_compare(((const struct archive_entry *)a)->path,
                                ((const struct archive_entry *)b)->path);
}

static int walk_commit(struct export *self, const struct objects *objects,
                       const struct export_spec *spec, struct err *err)
{
    git_oid oid;
    git_commit *commit;
    owned_mem struct walk *walk = mem_new(sizeof *walk);
    *walk = (struct walk){.to = self, .objects = objects, .limits = &spec->limits};
    if (git_oid_fromstr(&oid, spec->commit) || git_commit_lookup(&commit, objects->view, &oid))
        return REFUSED("repo-commit", "the received data does not contain commit %s", spec->commit);
    const git_oid top = *git_commit_tree_id(commit);
    git_oid tree = top;
    self->committed_s = git_commit_time(commit) > 0 ? (uint64_t)git_commit_time(commit) : 0;
    git_commit_free(commit);
    int rc = find_root(self, objects, spec->folder, &tree, err);
    walk->folder = spec->keeps_repository && spec->folder[0] && !self->is_all ? spec->folder : NULL;
    if (!rc)
        rc = walk_tree(walk, &tree, 0, err);
    if (rc)
        return rc;
    struct archive *archive = &self->archive;
    if (walk->item_count == 0)
        return REFUSED("repo-empty", "the repository has no files");
    if (walk->folder && walk_rest(walk, &top, err))
        return (int)err->code;
    if (archive->count == walk->skipped_count)
        return REFUSED("repo-empty", "the repository has no usable files; %.200s is %s",
                       self->remarks.rows[self->remarks.count - 1].path,
                       self->remarks.rows[self->remarks.count - 1].why);
    qsort(archive->entries, archive->count, sizeof *archive->entries, by_path);
    for (size_t i = 1; i < archive->count; i++)
        if (strcmp(archive->entries[i - 1].path, archive->entries[i].path) == 0)
            return REFUSED("archive-duplicate", "the repository contains %.200s twice",
                           archive->entries[i].path);
    return 0;
}

/* ---- files that differ in a clone ------------------------------------------------------------ */

/* What Git LFS keeps elsewhere is a few lines here (git-lfs(1), its specification's pointer). */
static void look_for_lfs(struct export *self, const char *path, const char *bytes, size_t len)
{
    static const char begin[] = "version https://git-lfs.github.com/spec/";
    if (len >= sizeof begin - 1 && len < LFS_POINTER_MAX &&
        memcmp(bytes, begin, sizeof begin - 1) == 0)
        remark(self, path, "is stored in Git LFS: only its pointer was downloaded");
}

/* ---- the bundle ------------------------------------------------------------------------------ */

static int put_content(struct export *self, struct bundle_writer *writer, struct tar_item *item,
                       const git_odb_object *from, struct err *err)
{
    const char *bytes = git_odb_object_data((git_odb_object *)(uintptr_t)from);
    size_t len = git_odb_object_size((git_odb_object *)(uintptr_t)from);
    if (item->kind == ARCHIVE_FILE) {
        item->size_bytes = len;
        look_for_lfs(self, item->path, bytes, len);
        int rc = bundle_writer_item(writer, item, err);
        return rc ? rc : bundle_writer_bytes(writer, bytes, len, err);
    }
    memcpy(item->target, bytes, len <= ARCHIVE_LINK_MAX ? len : 0);
    return bundle_writer_item(writer, item, err);
}

static int put_entry(struct export *self, const struct objects *objects,
                     struct bundle_writer *writer, const struct archive_entry *entry,
                     struct err *err)
{
    owned_mem struct tar_item *item = mem_new(sizeof *item);
    item->kind = (enum archive_kind)entry->kind;
    item->executable = entry->executable;
    memcpy(item->path, entry->path, (size_t)entry->path_len + 1);
    if (entry->kind == ARCHIVE_FOLDER)
        return bundle_writer_item(writer, item, err);
    git_odb_object *content;
    errno = 0;
    if (git_odb_read(&content, objects->odb, &self->oids[entry->header_offset]))
        return objects_error(entry->path, err);
    int rc = put_content(self, writer, item, content, err);
    git_odb_object_free(content);
    return rc;
}

static int put_entries(struct export *self, const struct objects *objects,
                       struct bundle_writer *writer, struct err *err)
{
    const struct layout_project *project = &self->layout.projects[0];
    for (size_t i = project->first; i < project->end; i++) {
        int rc = self->archive.entries[i].skipped
                     ? 0
                     : put_entry(self, objects, writer, &self->archive.entries[i], err);
        if (rc)
            return rc;
    }
    return 0;
}

static int write_bundle(struct export *self, const struct objects *objects, int out_fd,
                        struct err *err)
{
    struct bundle_writer writer;
    char name[HASH_HEX + 4];
    int fd = openat(out_fd, TEMPORARY, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0644);
    if (fd < 0)
        return errno == ENOSPC ? err_refuse(err, ERR_UNAVAILABLE, "disk-full",
                                            "there is no space for the bundle")
                               : err_set(err, ERR_IO, "create a bundle: %m");
    bundle_writer_init(&writer);
    bundle_writer_begin(&writer, fd);
    int rc = put_entries(self, objects, &writer, err);
    if (!rc)
        rc = bundle_writer_end(&writer, &self->facts, err);
    bundle_writer_fini(&writer);
    if (rc) {
        unlinkat(out_fd, TEMPORARY, 0);
        return rc;
    }
    hash_hex(&self->facts.bundle, name);
    strcat(name, ".zst");
    if (renameat(out_fd, TEMPORARY, out_fd, name) || fsync(out_fd))
        return err_set(err, ERR_IO, "name a bundle: %m");
    return 0;
}

/* Nothing needs to be said of the links in a virtual environment, which is ignored as a whole. */
static void publish_remarks(struct export *self)
{
    struct layout *layout = &self->layout;
    for (size_t i = 0; i < self->remarks.count; i++) {
        const struct layout_note *row = &self->remarks.rows[i];
        bool is_ignored = false;
        for (size_t k = 0; k < layout->ignored.count && !is_ignored; k++)
            is_ignored = path_is_in(row->path, layout->ignored.rows[k].path);
        if (!is_ignored)
            layout_note_add_as(&layout->remarks, row->path, strlen(row->path), row->why,
                               row->message);
    }
    layout->remarks.more += self->remarks.more;
}

static int list_files(struct export *self, const struct objects *objects, const struct export_spec *spec,
                      struct err *err)
{
    *self = (struct export){0};
    int rc = walk_commit(self, objects, spec, err);
    if (!rc)
        rc = layout_find(
            &self->layout, &self->archive,
            &(struct layout_spec){.name = spec->name, .whole = true, .limits = spec->limits}, err);
    return rc;
}

/* Lists the folder alone, after the whole repository has failed for the reason `why`. */
static int list_alone(struct export *self, const struct objects *objects, struct export_spec spec,
                      const char *why, struct err *err)
{
    owned_mem char *text = mem_printf("is tested without the rest of its repository: %s", why);
    export_fini(self);
    *err = (struct err)ERR_INIT;
    spec.keeps_repository = false;
    int rc = list_files(self, objects, &spec, err);
    remark(self, spec.folder, text);
    return rc;
}

int export_run(struct export *self, const struct objects *objects, const struct export_spec *spec,
               struct err *err)
{
    int rc = list_files(self, objects, spec, err);
    const char *why = rc ? err->text : self->layout.projects[0].failure;
    if (why && spec->keeps_repository && spec->folder[0])
        rc = list_alone(self, objects, *spec, why, err);
    if (rc || self->layout.projects[0].failure)
        return rc;
    if (self->is_all)
        layout_note_add_as(&self->remarks, spec->folder, strlen(spec->folder),
                           "the URL is that of a file; the whole repository is used",
                           MESSAGE_URL_OF_FILE);
    rc = write_bundle(self, objects, spec->out_fd, err);
    publish_remarks(self);
    return rc;
}

void export_fini(struct export *self)
{
    layout_fini(&self->layout);
    layout_notes_fini(&self->remarks);
    archive_fini(&self->archive);
    free(self->oids);
    *self = (struct export){0};
}

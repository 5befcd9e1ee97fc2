/* The helper that turns an upload into bundles: read what it holds, find the projects, then write
 * each as a tar. */
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "proto/base/saved.h"
#include "proto/base/utf8.h"
#include "runner/intake/archive/changes.h"
#include "runner/intake/archive/foreign.h"
#include "runner/intake/archive/limits.h"
#include "runner/intake/bundle/edit.h"
#include "runner/intake/given/given.h"
#include "runner/intake/given/placement.h"
#include "runner/intake/given/previous.h"
#include "runner/intake/given/solution.h"
#include "runner/intake/layout/layout_internal.h"
#include "runner/intake/layout/nested.h"
#include "runner/intake/layout/nested_open.h"
#include "runner/intake/layout/project.h"
#include "runner/intake/layout/unpack.h"
#include "runner/intake/lockin.h"
#include "runner/intake/manifest.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

struct task {
    const char *zip_path;
    const char *out_dir;
    struct layout_spec spec;
    const char *base_path; /* of what did not change; NULL: the upload has everything */
    const char *patch_path;
    bool is_base_listed;
    bool lists;
    struct previous_spec previous; /* for an overlay with a base */
    const char **removed;
    size_t removed_count;
    int zip_fd;
    int base_fd;
    int patch_fd;
    int out_fd;
    bool out_made;
    struct archive_source source;
    struct archive_source base_source;
    struct spool spool; /* what came out of archives that are no zips, or lie in the upload */
    struct archive archive;
    struct archive base; /* has the paths of what did not change */
    struct patched earlier; /* with a listed base */
    struct layout_download download;
    struct layout layout;
    struct bundle_facts *facts; /* one a project */
    size_t written;             /* projects whose temporary file may exist */
    struct bundle_writer writer;
};

static int read_at(void *arg, uint64_t offset, void *out, size_t len, struct err *err)
{
    const int *fd = arg;
    char *to = out;
    while (len > 0) {
        ssize_t got = pread(*fd, to, len, (off_t)offset);
        if (got < 0 && errno == EINTR)
            continue;
        if (got <= 0)
            return err_set(err, ERR_IO, got ? "read the upload: %m" : "the upload became shorter");
        to += got;
        offset += (uint64_t)got;
        len -= (size_t)got;
    }
    return 0;
}

#define TEMPORARY_NAME_MAX 40 /* 20 digits and the ending */

static char *temporary_name(size_t number, char out[TEMPORARY_NAME_MAX])
{
    snprintf(out, TEMPORARY_NAME_MAX, "%zu.tar.zst.tmp", number);
    return out;
}

static int look_into_tests(struct task *self, const char *name, struct bundle_facts *facts,
                           struct err *err)
{
    owned_fd int fd = openat(self->out_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0)
        return err_set(err, ERR_IO, "open a bundle again: %m");
    facts->given = given_read(fd, err);
    if (!facts->given ||
        (self->spec.overlay && self->base_path &&
         previous_apply((struct previous_tests){self->base_fd, self->previous}, self->out_fd, name,
                        &self->writer, facts, err)))
        return err->code;
    return solution_take_out(self->out_fd, name, &self->writer, facts, err);
}

static struct inflate_sources sources(const struct task *self)
{
    return (struct inflate_sources){.packed = &self->source, .unpacked = &self->spool.source};
}

static size_t peek(void *arg, const struct archive_entry *entry, char *out, size_t size)
{
    const struct task *self = arg;
    return inflate_peek(&self->archive, entry, sources(self), out, size);
}

static int write_bundle(struct task *self, size_t number, struct err *err)
{
    struct layout_project *project = &self->layout.projects[number];
    char name[TEMPORARY_NAME_MAX];
    int fd = openat(self->out_fd, temporary_name(number, name),
                    O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0644);
    if (fd < 0)
        return errno == ENOSPC ? err_refuse(err, ERR_UNAVAILABLE, "disk-full",
                                            "there is no space for the upload")
                               : err_set(err, ERR_IO, "create a bundle: %m");
    self->written = number + 1;
    bundle_writer_begin(&self->writer, fd);
    self->writer.is_listed = self->lists && self->layout.project_count == 1 &&
                             !project->student.platform;
    int rc = project_write(project, &self->archive, sources(self), self->spec.is_exact,
                           &self->writer, err);
    if (!rc && project->failure) {
        unlinkat(self->out_fd, name, 0);
        return 0;
    }
    layout_beside_finish(&self->layout, project);
    if (!rc)
        rc = bundle_writer_end(&self->writer, &self->facts[number], err);
    if (!rc && self->writer.is_listed && self->is_base_listed)
        rc = edit_finish(&self->earlier, &self->archive, self->out_fd, name, &self->facts[number],
                         err);
    if (!rc && (self->spec.overlay || project->is_tests))
        rc = look_into_tests(self, name, &self->facts[number], err);
    return rc;
}

static char *final_name(const struct bundle_facts *facts, char out[HASH_HEX + 4])
{
    hash_hex(&facts->bundle, out);
    strcat(out, ".zst");
    return out;
}

static int publish(struct task *self, struct err *err)
{
    for (size_t i = 0; i < self->layout.project_count; i++) {
        char from[TEMPORARY_NAME_MAX];
        char to[HASH_HEX + 4];
        if (!self->layout.projects[i].failure &&
            renameat(self->out_fd, temporary_name(i, from), self->out_fd,
                     final_name(&self->facts[i], to)))
            return err_set(err, ERR_IO, "name a bundle: %m");
    }
    return 0;
}

static int open_file(const char *path, int *fd, uint64_t *size, struct err *err)
{
    struct stat st;
    *fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    if (*fd < 0 || fstat(*fd, &st))
        return err_set(err, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, "open %s: %m", path);
    if (!S_ISREG(st.st_mode))
        return err_set(err, ERR_INVALID, "%s is not a file", path);
    *size = (uint64_t)st.st_size;
    return 0;
}

static int open_files(struct task *self, struct err *err)
{
    self->source = (struct archive_source){read_at, &self->zip_fd, 0};
    self->base_source = (struct archive_source){read_at, &self->base_fd, 0};
    if (open_file(self->zip_path, &self->zip_fd, &self->source.size, err) ||
        (self->patch_path && open_file(self->patch_path, &self->patch_fd, &(uint64_t){0}, err)) ||
        (self->base_path &&
         open_file(self->base_path, &self->base_fd, &self->base_source.size, err)))
        return err->code;
    if (mkdir(self->out_dir, 0700))
        return err_set(err, ERR_IO, "make %s: %m", self->out_dir);
    self->out_made = true;
    self->out_fd = open(self->out_dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (self->out_fd < 0)
        return err_set(err, ERR_IO, "open %s: %m", self->out_dir);
    return 0;
}

static void take_notes(struct task *self)
{
    for (size_t i = 0; i < self->archive.note_count; i++) {
        const struct archive_note *note = &self->archive.notes[i];
        layout_note_add(note->is_left_out ? &self->layout.ignored : &self->layout.remarks,
                        note->path, strlen(note->path), note->why);
    }
}

/* Tests that cannot be used are everybody's trouble, and no student's fault. */
static int check_tests(const struct layout *layout, struct err *err)
{
    for (size_t i = 0; i < layout->project_count; i++) {
        const struct layout_project *project = &layout->projects[i];
        if (project->is_tests && project->failure)
            return err_refuse(err, ERR_UNPROCESSABLE, project->reason, "the tests in %.200s: %s",
                              project->folder, project->failure);
    }
    return 0;
}

static struct unpack_spec unpacking_of(struct task *self)
{
    const struct archive_limits *limits = &self->spec.limits;
    return (struct unpack_spec){.limits = limits,
                                .spool = &self->spool,
                                .bytes_max = limits->total_bytes,
                                .bytes_named = limits->total_bytes,
                                .count_max = limits->entry_count,
                                .is_exact = self->spec.is_exact};
}

/* Lists what the upload holds: a zip by its directory, any other archive by unpacking it. */
static int read_upload(struct task *self, struct err *err)
{
    const struct unpack_spec unpacking = unpacking_of(self);
    enum foreign_guess guess;
    if (self->source.size > INFLATE_SIZE_MAX)
        return err_refuse(err, ERR_UNPROCESSABLE, "archive-too-large",
                          "the archive has more than %" PRIu64 " MiB", INFLATE_SIZE_MAX >> 20);
    int rc = foreign_guess(&self->source, &guess, err);
    if (rc)
        return rc;
    if (guess == FOREIGN_OTHER)
        return unpack(&self->archive, &self->source, &unpacking, err);
    return archive_walk(&self->archive, &self->source, &self->spec.limits, self->spec.is_exact,
                        err);
}

/* Other layouts look into the files, and a plain bundle needs all of them. */
static int read_listed_base(struct task *self, const struct unpack_spec *unpacking, struct err *err)
{
    if (patched_open(&self->earlier, self->base_fd, self->patch_fd, err))
        return err->code;
    if (self->lists && self->spec.layout == INTAKE_LAYOUT_WHOLE &&
        (self->spec.is_exact ||
         !edit_needs_content(&self->earlier, &self->archive, self->removed, self->removed_count))) {
        edit_list_stored(&self->earlier, &self->base);
        return 0;
    }
    uint64_t bytes;
    owned_fd int fd = patched_flatten(&self->earlier, self->out_fd, &bytes, err);
    const struct archive_source source = {read_at, &fd, bytes};
    return fd < 0 ? fd : unpack(&self->base, &source, unpacking, err);
}

/* Adds what did not change: from here on the whole project might have been sent. */
static int add_base(struct task *self, struct err *err)
{
    const struct unpack_spec unpacking = unpacking_of(self);
    if (!self->base_path || self->spec.overlay)
        return 0;
    int rc = self->is_base_listed ? read_listed_base(self, &unpacking, err)
                                  : unpack(&self->base, &self->base_source, &unpacking, err);
    if (rc)
        return err_wrap(err, "the earlier files");
    changes_apply(&self->archive, &self->base, self->removed, self->removed_count);
    return 0;
}

/* Makes what students handed in the folders that they meant. In an instructor's tests archives are
 * data. */
static int put_in_folders(struct task *self, struct err *err)
{
    const struct nested_spec spec = {.layout = &self->spec,
                                     .from = sources(self),
                                     .spool = &self->spool,
                                     .dir_fd = self->out_fd};
    self->archive.peek = peek;
    self->archive.peek_arg = self;
    self->spec.download = &self->download;
    if (self->spec.overlay || self->spec.layout == INTAKE_LAYOUT_WHOLE)
        return 0;
    if (self->spec.layout == INTAKE_LAYOUT_ONE)
        layout_skip(&self->archive, &self->download.left_out);
    else
        layout_undo_download(&self->download, &self->archive,
                             self->spec.layout == INTAKE_LAYOUT_CLASS);
    return nested_open(&self->archive, &spec, err);
}

static int write_bundles(struct task *self, struct err *err)
{
    int rc = 0;
    self->facts = mem_new_array(self->layout.project_count, sizeof *self->facts);
    for (size_t i = 0; !rc && i < self->layout.project_count; i++)
        if (!self->layout.projects[i].failure)
            rc = write_bundle(self, i, err);
    if (!rc)
        rc = layout_refuse_single(&self->layout, err);
    return rc ? rc : check_tests(&self->layout, err);
}

/* Returns owned: the key `folder` of the tests that lie among the projects; or NULL. */
static char *find_folder_key(struct task *self)
{
    const struct layout_project *tests = self->layout.projects;
    while (tests < self->layout.projects + self->layout.project_count && !tests->is_tests)
        tests++;
    for (size_t i = self->layout.has_tests ? tests->first : 0; self->layout.has_tests && i < tests->end; i++) {
        const struct archive_entry *entry = &self->archive.entries[i];
        if (entry->kind != ARCHIVE_FILE || entry->fault ||
            strcasecmp(path_base_name(entry->path), "testmesh.ini") != 0)
            continue;
        owned_mem char *bytes = mem_new(GIVEN_SETTINGS_MAX);
        owned_buf text = BUF_INIT;
        saved_text(bytes, peek(self, entry, bytes, GIVEN_SETTINGS_MAX), &text);
        return placement_read_folder(buf_str(&text));
    }
    return NULL;
}

/* The settings of tests that lie among the projects may change what belongs to a project. */
static int find_layout(struct task *self, struct err *err)
{
    owned_mem bool *skipped = mem_new_array(self->archive.count + 1, sizeof *skipped);
    for (size_t i = 0; i < self->archive.count; i++)
        skipped[i] = self->archive.entries[i].skipped;
    if (layout_find(&self->layout, &self->archive, &self->spec, err))
        return err->code;
    owned_mem char *folder = find_folder_key(self);
    if (!folder)
        return 0;
    layout_fini(&self->layout);
    for (size_t i = 0; i < self->archive.count; i++)
        self->archive.entries[i].skipped = skipped[i];
    struct layout_spec spec = self->spec;
    spec.folder = folder;
    return layout_find(&self->layout, &self->archive, &spec, err);
}

static int run(struct task *self, struct err *err)
{
    const struct archive_limits *limits = &self->spec.limits;
    int rc = open_files(self, err);
    if (rc)
        return rc;
    foreign_prepare();
    /* The largest file is what all archives held together, or a project. */
    uint64_t largest =
        limits->total_bytes > limits->project_bytes ? limits->total_bytes : limits->project_bytes;
    lockin(self->out_fd, largest + largest / 8 + (64u << 20));
    if ((rc = spool_open(&self->spool, self->out_fd, err)) || (rc = read_upload(self, err)) ||
        (rc = add_base(self, err)) || (rc = put_in_folders(self, err)) ||
        (rc = find_layout(self, err)))
        return rc;
    take_notes(self);
    if (!self->spec.overlay)
        nested_note_unopened(&self->archive, &self->layout);
    rc = write_bundles(self, err);
    return rc ? rc : publish(self, err);
}

/* Removes what was made: bundles under either name, and their folder. */
static void undo(struct task *self)
{
    for (size_t i = 0; i < self->written; i++) {
        char name[HASH_HEX + 4];
        unlinkat(self->out_fd, temporary_name(i, name), 0);
        unlinkat(self->out_fd, final_name(&self->facts[i], name), 0);
    }
    if (self->out_made)
        rmdir(self->out_dir);
}

static int task_run(struct task *self, struct buf *out)
{
    struct err err = ERR_INIT;
    bundle_writer_init(&self->writer);
    int rc = run(self, &err);
    if (rc) {
        undo(self);
        manifest_write_error(out, &err);
    } else {
        manifest_write(out, &self->layout, self->facts);
    }
    bundle_writer_fini(&self->writer);
    size_t project_count = self->layout.project_count;
    layout_fini(&self->layout);
    layout_download_fini(&self->download);
    archive_fini(&self->archive);
    archive_fini(&self->base);
    patched_fini(&self->earlier);
    free(self->removed);
    for (size_t i = 0; self->facts && i < project_count; i++)
        given_free(self->facts[i].given);
    free(self->facts);
    spool_close(&self->spool);
    mem_close_at(&self->zip_fd);
    mem_close_at(&self->base_fd);
    mem_close_at(&self->patch_fd);
    mem_close_at(&self->out_fd);
    return rc;
}

static bool parse_layout(const char *word, enum intake_layout *out)
{
    *out = strcmp(word, "one") == 0     ? INTAKE_LAYOUT_ONE
           : strcmp(word, "whole") == 0 ? INTAKE_LAYOUT_WHOLE
                                        : INTAKE_LAYOUT_CLASS;
    return *out != INTAKE_LAYOUT_CLASS || strcmp(word, "class") == 0;
}

/* The name of a file that a client sent, which can be any bytes, without its ending; NULL where it
 * is no text. */
static const char *plain_name(char *name)
{
    size_t stem = nested_stem(name, strlen(name));
    if (stem)
        name[stem] = '\0';
    return utf8_is_valid(name, strlen(name)) ? name : NULL;
}

static bool parse_arguments(struct task *self, int argc, char **argv)
{
    int at = 1;
    self->removed = mem_new_array((size_t)argc + 1, sizeof *self->removed);
    for (; at < argc && strncmp(argv[at], "--", 2) == 0; at++) {
        if (argv[at][2] == '\0') {
            at++;
            break;
        }
        if (strcmp(argv[at], "--overlay") == 0)
            self->spec.overlay = true;
        else if (strcmp(argv[at], "--inherit") == 0)
            self->previous.inherits = true;
        else if (strcmp(argv[at], "--may-move") == 0)
            self->previous.may_move = true;
        else if (strcmp(argv[at], "--has-tests") == 0)
            self->spec.has_tests = true;
        else if (strcmp(argv[at], "--keep-folder") == 0)
            self->spec.keeps_folder = true;
        else if (strcmp(argv[at], "--need-all") == 0)
            self->spec.needs_all = true;
        else if (strcmp(argv[at], "--folder") == 0 && at + 1 < argc)
            self->spec.folder = argv[++at];
        else if (strcmp(argv[at], "--path") == 0 && at + 1 < argc &&
                 self->spec.path_count < INTAKE_PATHS_MAX)
            self->spec.paths[self->spec.path_count++] = argv[++at];
        else if (strcmp(argv[at], "--base") == 0 && at + 1 < argc)
            self->base_path = argv[++at];
        else if (strcmp(argv[at], "--listed-base") == 0 && at + 1 < argc) {
            self->base_path = argv[++at];
            self->is_base_listed = true;
        } else if (strcmp(argv[at], "--patch") == 0 && at + 1 < argc)
            self->patch_path = argv[++at];
        else if (strcmp(argv[at], "--exact") == 0)
            self->spec.is_exact = true;
        else if (strcmp(argv[at], "--list") == 0)
            self->lists = true;
        else if (strcmp(argv[at], "--removed") == 0 && at + 1 < argc)
            self->removed[self->removed_count++] = argv[++at];
        else if (strcmp(argv[at], "--layout") == 0 && at + 1 < argc) {
            if (!parse_layout(argv[++at], &self->spec.layout))
                return false;
        } else if (strcmp(argv[at], "--name") == 0 && at + 1 < argc)
            self->spec.name = plain_name(argv[++at]);
        else if (strcmp(argv[at], "--limits") != 0 || at + 1 == argc ||
                 !limits_parse(argv[++at], &self->spec.limits))
            return false;
    }
    if (argc - at != 2)
        return false;
    self->zip_path = argv[at];
    self->out_dir = argv[at + 1];
    return true;
}

int helper_intake_main(int argc, char **argv)
{
    struct task task = {
        .zip_fd = -1, .base_fd = -1, .patch_fd = -1, .out_fd = -1, .spool.fd = -1,
        .spec.limits = ARCHIVE_LIMITS_DEFAULT};
    if (!parse_arguments(&task, argc, argv)) {
        fputs("usage: intake [--overlay] [--layout one|class] [--has-tests] [--name NAME] "
              "[--folder FOLDER] [--keep-folder] [--need-all] [--inherit] [--may-move] "
              "[--limits N,...] [--path PATH]... [--list] [--base BUNDLE | --listed-base BUNDLE "
              "[--patch BUNDLE]] [--removed PATH]... [--exact] ZIP OUT_DIR\n",
              stderr);
        return 2;
    }
    owned_buf out = BUF_INIT;
    int rc = task_run(&task, &out);
    if (file_write_all(STDOUT_FILENO, out.data, out.len, NULL))
        return 1;
    return rc ? 1 : 0;
}

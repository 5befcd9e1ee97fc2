/* The helper that turns a bundle, and perhaps one laid over it, into a tree on disk. */
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/cache/cache_share.h"
#include "runner/intake/archive/limits.h"
#include "runner/intake/bundle/bundle_walk.h"
#include "runner/intake/extract_beside.h"
#include "runner/intake/given/clashes.h"
#include "runner/intake/given/ini_files.h"
#include "runner/intake/given/reserved.h"
#include "runner/intake/intake.h"
#include "runner/intake/lockin.h"
#include "runner/intake/manifest.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define LAYERS_MAX 2

struct layer {
    const char *path;
    struct hash hash;
    int fd;
};

struct task {
    const char *out_dir;
    char *temporary; /* beside it */
    struct layer layers[LAYERS_MAX];
    size_t layer_count;
    bool made;
    struct archive_limits limits; /* of a project */
    bool replaces_tests;
    bool is_whole; /* the submission as it was handed in, and not the project */
    bool compares;
    bool reserves;
    bool finds_scripts;
    struct opt_list notes;
    struct placement *placement; /* or NULL */
    const char *settings_dir;    /* or NULL */
    const char *base_path;       /* or NULL */
    const char *base_dir;
    int base_fd;
    struct json_out answer;
};

static int open_layers(struct task *self, struct err *err)
{
    for (size_t i = 0; i < self->layer_count; i++) {
        struct layer *layer = &self->layers[i];
        layer->fd = open(layer->path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
        if (layer->fd < 0)
            return err_set(err, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, "open %s: %m",
                           layer->path);
    }
    return 0;
}

/* A helper that was killed may have left a part of a tree behind. */
static int make_temporary(struct task *self, struct err *err)
{
    int rc = file_remove_tree(self->temporary, err);
    if (rc)
        return rc;
    if (mkdir(self->temporary, 0700))
        return err_set(err, ERR_IO, "make %s: %m", self->temporary);
    self->made = true;
    return 0;
}

/* Comes before lockin(), which hides the base. No byte of a bundle is read yet. */
static int link_base(struct task *self, struct err *err)
{
    self->base_fd = open(self->base_path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    if (self->base_fd < 0)
        return err_set(err, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, "open %s: %m",
                       self->base_path);
    return cache_share_all(self->base_dir, self->temporary, err);
}

static int enter_parent(const struct task *self, struct err *err)
{
    owned_mem char *parent = mem_strdup(self->out_dir);
    char *slash = strrchr(parent, '/');
    if (slash)
        slash[slash == parent] = '\0';
    owned_fd int fd = open(slash ? parent : ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return err_set(err, ERR_IO, "open %s: %m", parent);
    lockin(fd, self->limits.file_bytes);
    return 0;
}

static int see_item(void *arg, const struct tar_item *item, struct err *err)
{
    (void)err;
    placement_scan_item(arg, item);
    return 0;
}

/* Decides where the project's files go, and adds notes about that. */
static int place(struct task *self, struct err *err)
{
    static const struct bundle_visitor visitor = {.begin = see_item};
    if (bundle_walk(self->layers[0].fd, &visitor, self->placement, err))
        return err->code;
    placement_decide(self->placement, &self->notes);
    self->replaces_tests &= !placement_is_in_tests(self->placement);
    if (lseek(self->layers[0].fd, 0, SEEK_SET) < 0)
        return err_set(err, ERR_IO, "rewind a bundle: %m");
    return 0;
}

static void put_notes(struct task *self)
{
    json_out_key(&self->answer, "notes");
    json_out_open_array(&self->answer);
    for (size_t i = 0; i < self->notes.count; i++)
        json_out_str(&self->answer, self->notes.items[i]);
    json_out_close_array(&self->answer);
}

static int write_settings(const struct task *self, const struct buf *list, struct err *err)
{
    if (strcmp(buf_str(list), "[]") == 0)
        return 0;
    owned_mem char *path = mem_printf("%s/" INI_FILES_NAME, self->settings_dir);
    int rc = file_make_dirs(self->settings_dir, 0755, err);
    return rc ? rc : file_replace(path, list->data, list->len, 0644, err);
}

static int write_layer(const struct task *self, struct extract *extract, size_t number,
                       struct err *err)
{
    const struct layer *layer = &self->layers[number];
    if (self->base_path)
        return extract_patch(extract, self->base_fd, layer->fd, &layer->hash, err);
    if (number > 0)
        return extract_bundle(extract, layer->fd, &layer->hash, err);
    if (self->is_whole)
        return extract_submission(extract, layer->fd, &layer->hash, err);
    int tests_fd = self->layer_count > 1 ? self->layers[1].fd : -1;
    return extract_project(extract, layer->fd, &layer->hash, tests_fd, err);
}

static int write_tree(struct task *self, struct err *err)
{
    owned_buf settings = BUF_INIT;
    struct json_out json;
    json_out_init(&json, &settings);
    json_out_open_array(&json);
    struct extract extract;
    int rc = extract_open(&extract, self->temporary, &self->limits, err);
    extract.placement = self->placement;
    for (size_t i = 0; !rc && i < self->layer_count; i++) {
        extract.replace = i > 0;
        extract.finds_scripts = i == 0 && self->finds_scripts;
        extract.replaces_tests = i > 0 && self->replaces_tests;
        extract.size_bytes = extract.item_count = 0;
        rc = write_layer(self, &extract, i, err);
        if (rc)
            err_wrap(err, "%s", self->layers[i].path);
        else if (self->settings_dir)
            rc = ini_files_read(&json, self->temporary, &extract.settings, i > 0, err);
        if (!rc && self->reserves)
            rc = i == 0 ? reserved_clear(self->temporary, &self->notes, err)
                        : reserved_write(&extract.reserved, self->temporary, err);
    }
    json_out_close_array(&json);
    if (!rc)
        rc = write_settings(self, &settings, err);
    if (!rc)
        rc = extract_finish(&extract, err);
    extract_close(&extract);
    return rc;
}

/* Another helper may have been quicker with the same tree: then there is nothing left to do. */
static int publish(struct task *self, struct err *err)
{
    if (file_rename_new(self->temporary, self->out_dir) == 0) {
        self->made = false;
        return 0;
    }
    if (errno == EEXIST)
        return 0;
    return err_set(err, ERR_IO, "name %s: %m", self->out_dir);
}

static int run(struct task *self, struct err *err)
{
    if (file_exists(self->out_dir))
        return 0;
    int rc = open_layers(self, err);
    if (!rc)
        rc = make_temporary(self, err);
    if (!rc && self->base_path)
        rc = link_base(self, err);
    if (!rc)
        rc = enter_parent(self, err);
    if (!rc && self->placement)
        rc = place(self, err);
    if (!rc)
        rc = write_tree(self, err);
    if (!rc && (self->placement || self->notes.count > 0))
        put_notes(self);
    if (!rc && self->compares && self->layer_count == LAYERS_MAX)
        rc = clashes_write(&self->answer, self->layers[0].fd, self->layers[1].fd, self->placement,
                           err);
    return rc ? rc : publish(self, err);
}

static bool parse_arguments(struct task *self, int argc, char **argv)
{
    int at = 1;
    if (argc > 2 && strcmp(argv[1], "--limits") == 0) {
        if (!limits_parse(argv[2], &self->limits))
            return false;
        at = 3;
    }
    if (argc > at + 1 && strcmp(argv[at], "--placement") == 0) {
        if (argv[at + 1][0] && !(self->placement = placement_new(argv[at + 1])))
            return false;
        at += 2;
    }
    if (argc > at + 1 && strcmp(argv[at], "--settings") == 0) {
        self->settings_dir = argv[at + 1][0] ? argv[at + 1] : NULL;
        at += 2;
    }
    if (argc > at + 2 && strcmp(argv[at], "--base") == 0) {
        self->base_path = argv[at + 1][0] ? argv[at + 1] : NULL;
        self->base_dir = argv[at + 2];
        at += 3;
    }
    self->compares = argc > at && strcmp(argv[at], "--compare") == 0;
    at += self->compares || (argc > at && strcmp(argv[at], "--no-compare") == 0);
    self->reserves = argc > at && strcmp(argv[at], "--reserve") == 0;
    at += self->reserves || (argc > at && strcmp(argv[at], "--no-reserve") == 0);
    self->finds_scripts = argc > at && strcmp(argv[at], "--scripts") == 0;
    at += self->finds_scripts || (argc > at && strcmp(argv[at], "--no-scripts") == 0);
    self->replaces_tests = argc > at && strcmp(argv[at], "--replace-tests") == 0;
    self->is_whole = argc > at && strcmp(argv[at], "--whole") == 0;
    at += self->replaces_tests || self->is_whole || (argc > at && strcmp(argv[at], "--") == 0);
    if (argc - at != 3 && argc - at != 1 + 2 * LAYERS_MAX)
        return false;
    self->out_dir = argv[at];
    for (at++; at < argc; at += 2) {
        struct layer *layer = &self->layers[self->layer_count++];
        *layer = (struct layer){.path = argv[at], .fd = -1};
        if (hash_from_hex(&layer->hash, argv[at + 1]))
            return false;
    }
    return true;
}

int helper_materialise_main(int argc, char **argv)
{
    struct task task = {.limits = ARCHIVE_LIMITS_DEFAULT, .base_fd = -1};
    if (!parse_arguments(&task, argc, argv)) {
        fputs("usage: materialise [--limits N,...] [--placement RULES] [--settings DIR] [--base BUNDLE DIR] [--compare] [--reserve] [--scripts] [--replace-tests | --whole] OUT_DIR BUNDLE HASH [OVERLAY HASH]\n", stderr);
        return 2;
    }
    umask(022);
    struct err err = ERR_INIT;
    task.temporary = mem_printf("%s.tmp", task.out_dir);
    owned_buf out = BUF_INIT;
    json_out_init(&task.answer, &out);
    json_out_open_object(&task.answer);
    json_out_key_bool(&task.answer, "done", true);
    int rc = run(&task, &err);
    json_out_close_object(&task.answer);
    if (task.made && file_remove_tree(task.temporary, NULL))
        fprintf(stderr, "%s is left behind\n", task.temporary);
    for (size_t i = 0; i < task.layer_count; i++)
        mem_close_at(&task.layers[i].fd);
    mem_close_at(&task.base_fd);
    free(task.temporary);
    opt_list_fini(&task.notes);
    placement_free(task.placement);
    if (rc) {
        buf_clear(&out);
        manifest_write_error(&out, &err);
    }
    if (file_write_all(STDOUT_FILENO, out.data, out.len, NULL))
        return 1;
    return rc ? 1 : 0;
}

/* Unpacks uploads by running this program's helpers as child processes, as a node does. `--helper
 * intake` splits an archive into projects and writes one compressed bundle for each. `--helper
 * materialise` turns bundles back into files. */
#include "cli/unpack.h"

#include "cli/local.h"
#include "cli/pack.h"
#include "proto/base/file.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "proto/base/str.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#define HELPER_MS     120000 /* the same time limit as in a node */
#define OUTPUT_MAX    ((size_t)16 << 20)
#define SETTINGS_FILE ".testmesh-settings.json" /* must equal the helper's INI_FILES_NAME */

/* Runs a helper, and returns its JSON output, owned. On failure returns NULL, with the helper's own
 * error if it reported one. */
static json_t *run_helper(const char *const *argv, struct err *err)
{
    owned_buf out = BUF_INIT;
    struct err failure = ERR_INIT;
    const struct local_run spec = {.argv = argv, .timeout_ms = HELPER_MS, .output_max = OUTPUT_MAX};
    int rc = local_run(&spec, &out, &failure);
    json_t *answer = out.len > 0 ? json_in_parse(buf_str(&out), out.len, NULL) : NULL;
    const json_t *reported_error = json_object_get(answer, "error");
    if (rc == 0 && answer != NULL)
        return answer;
    const char *reason = json_in_str(reported_error, "reason", "");
    bool is_faulty =
        str_starts_with(reason, "archive-") && !str_starts_with(reason, "archive-too-many");
    if (reported_error != NULL)
        err_refuse(err, ERR_UNPROCESSABLE, is_faulty ? UNPACK_FAULTY : NULL, "%s",
                   json_in_str(reported_error, "text", "refused"));
    else
        err_set(err, rc != 0 ? failure.code : ERR_INTERNAL, "unpacking: %s",
                rc != 0 ? failure.text : "no answer");
    json_decref(answer);
    return NULL;
}

/* Returns the base name without ".zip", owned. A project at the top of a zip gets this name. */
static char *project_name_of(const char *path)
{
    const char *base = path_base_name(path);
    size_t len = strlen(base);
    bool is_zip = len > 4 && strcasecmp(base + len - 4, ".zip") == 0;
    return mem_strndup(base, is_zip ? len - 4 : len);
}

static int run_intake(struct unpack *self, const char *zip, const char *name,
                      const struct unpack_spec *spec, struct err *err)
{
    owned_mem char *out = mem_printf("%s/bundles", self->folder);
    const char *argv[12] = {"/proc/self/exe", "--helper", "intake", "--name", name};
    size_t count = 5;
    if (strcmp(spec->layout, "auto") != 0) {
        argv[count++] = "--layout";
        argv[count++] = spec->layout;
    }
    if (spec->is_tests || spec->has_tests)
        argv[count++] = spec->is_tests ? "--overlay" : "--has-tests";
    argv[count++] = "--";
    argv[count++] = zip;
    argv[count] = out;
    self->found = run_helper(argv, err);
    return self->found != NULL ? 0 : err->code;
}

int unpack_find(struct unpack *self, const char *path, const struct unpack_spec *spec,
                struct err *err)
{
    const char *tmp = getenv("TMPDIR");
    struct stat stat_;
    *self = (struct unpack){0};
    owned_mem char *real = realpath(path, NULL);
    if (real == NULL || stat(real, &stat_) != 0)
        return err_set(err, ERR_NOT_FOUND, "%.300s: %m", path);
    char *folder = mem_printf("%s/testmesh-inspect-XXXXXX", tmp != NULL && *tmp ? tmp : "/tmp");
    if (mkdtemp(folder) == NULL) {
        err_set(err, ERR_IO, "create the temporary folder %.300s: %m", folder);
        free(folder);
        return err->code;
    }
    self->folder = folder;
    owned_mem char *name = project_name_of(real);
    if (!S_ISDIR(stat_.st_mode))
        return run_intake(self, real, name, spec, err);
    owned_pack pack = {.omit = spec->omit, .withhold = spec->withhold};
    int rc = pack_folders(&pack, &real, 1, err);
    if (rc == ERR_INVALID) { /* an empty folder is no error; it has no projects */
        self->found = json_object();
        return 0;
    }
    return rc != 0 ? rc : run_intake(self, pack.path, name, spec, err);
}

int unpack_project(struct unpack *self, const json_t *project, struct err *err)
{
    const char *hash = json_in_str(project, "bundle", "");
    if (self->tree != NULL && file_remove_tree(self->tree, err) != 0)
        return err->code;
    free(self->tree);
    self->tree = mem_printf("%s/%s", self->folder, json_in_str(project, "name", "project"));
    owned_mem char *bundle = mem_printf("%s/bundles/%s.zst", self->folder, hash);
    owned_mem char *settings = mem_printf("%s/" SETTINGS_FILE, self->folder);
    const char *const argv[] = {"/proc/self/exe", "--helper",   "materialise",
                                "--settings",     self->folder, self->tree,
                                bundle,           hash,         NULL};
    mem_free_at(&self->settings);
    if (file_remove_tree(settings, err) != 0)
        return err->code;
    owned_json *done = run_helper(argv, err);
    self->settings = realpath(settings, NULL);
    return done != NULL ? 0 : err->code;
}

/* A bundle in a temporary file, which layer_fini() deletes. */
struct layer {
    char *path;
    char hash[HASH_HEX];
};

static void layer_fini(struct layer *self)
{
    if (self->path != NULL)
        (void)remove(self->path);
    free(self->path);
}

static int write_layer(struct layer *self, const struct buf *bytes, struct err *err)
{
    const struct hash hash = hash_of(bytes->data, bytes->len);
    hash_hex(&hash, self->hash);
    self->path = pack_new_file(bytes->data, bytes->len, err);
    return self->path != NULL ? 0 : err->code;
}

int unpack_bundle(const char *folder, const struct buf *bundle, struct unpack_overlay overlay,
                  struct err *err)
{
    __attribute__((cleanup(layer_fini))) struct layer project_layer = {0};
    __attribute__((cleanup(layer_fini))) struct layer tests_layer = {0};
    if (write_layer(&project_layer, bundle, err) != 0 ||
        (overlay.tests != NULL && write_layer(&tests_layer, overlay.tests, err) != 0))
        return err->code;
    const char *const argv[] = {"/proc/self/exe",
                                "--helper",
                                "materialise",
                                "--placement",
                                overlay.placement != NULL ? overlay.placement : "",
                                overlay.reserves_names ? "--reserve" : "--no-reserve",
                                overlay.tests != NULL ? "--scripts" : "--no-scripts",
                                overlay.is_whole         ? "--whole"
                                : overlay.replaces_tests ? "--replace-tests"
                                                         : "--",
                                folder,
                                project_layer.path,
                                project_layer.hash,
                                tests_layer.path,
                                tests_layer.hash,
                                NULL};
    owned_json *done = run_helper(argv, err);
    return done != NULL ? 0 : err->code;
}

void unpack_fini(struct unpack *self)
{
    struct err err = ERR_INIT;
    if (self->folder != NULL && file_remove_tree(self->folder, &err) != 0)
        fprintf(stderr, "testmesh: %s\n", err.text);
    json_decref(self->found);
    free(self->tree);
    free(self->settings);
    free(self->folder);
    *self = (struct unpack){0};
}

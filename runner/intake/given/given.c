/* Finds the test modules and settings among the "given" tests, which an instructor sends.
 *
 * One pass over their bundle (compressed tar file) collects the Python files and the settings. The
 * modules are chosen afterwards, because `python_files` may come later in the bundle. This runs in
 * a helper process; the last section passes the result to the node, which validates it. */
#include "runner/intake/given/given.h"

#include "proto/base/array.h"
#include "proto/base/folders.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "proto/base/pytest_files.h"
#include "proto/base/saved.h"
#include "proto/base/str.h"
#include "runner/intake/archive/name.h"
#include "runner/intake/bundle/bundle_walk.h"
#include "runner/intake/layout/layout_internal.h"

#include <fnmatch.h>
#include <string.h>
#include <strings.h>

/* ---- names ----------------------------------------------------------------------------------- */

static bool ends_with_any_case(const char *text, const char *end)
{
    size_t len = strlen(text), end_len = strlen(end);
    return len >= end_len && strcasecmp(text + len - end_len, end) == 0;
}

static bool has_default_test_name(const char *base)
{
    /* TestCalc.py and testCalc.py, but neither testing.py nor testimonials.py. */
    bool is_camel = strncasecmp(base, "test", 4) == 0 && base[4] >= 'A' && base[4] <= 'Z' &&
                    !(base[3] == 'T' && base[0] == 'T');
    return is_camel || strncasecmp(base, "test_", 5) == 0 || ends_with_any_case(base, "_test.py") ||
           ends_with_any_case(base, "_tests.py") || strcasecmp(base, "tests.py") == 0 ||
           strcasecmp(base, "test.py") == 0;
}

/* Whether the path is in a folder that pytest does not search by default. */
static bool is_in_skipped_folder(const char *path)
{
    for (const char *slash; (slash = strchr(path, '/')) != NULL; path = slash + 1) {
        if (folders_not_collected(path, (size_t)(slash - path)))
            return true;
    }
    return false;
}

bool given_is_module(const char *path, const char *patterns)
{
    const char *base = path_base_name(path);
    if (!ends_with_any_case(base, ".py") || is_in_skipped_folder(path))
        return false;
    if (!patterns || !*patterns)
        return has_default_test_name(base);
    for (const char *at = patterns; *at;) {
        size_t len = strcspn(at, " ");
        owned_mem char *pattern = mem_strndup(at, len);
        if (fnmatch(pattern, strchr(pattern, '/') ? path : base, 0) == 0)
            return true;
        at += len + (at[len] == ' ');
    }
    return false;
}

/* ---- pytest's settings ----------------------------------------------------------------------- */

#define SEPARATORS " \t,\"'[]"

/* Appends the patterns in one line. Returns whether the line closes a TOML list. */
static bool put_words(const char *line, size_t len, struct buf *out)
{
    bool is_closed = memchr(line, ']', len) != NULL;
    for (size_t at = 0; at < len;) {
        at += strspn(line + at, SEPARATORS);
        size_t word = strcspn(line + at, SEPARATORS "\n");
        if (at >= len || line[at] == '#' || line[at] == ';')
            break;
        if (out->len > 0)
            buf_putc(out, ' ');
        buf_append(out, line + at, word);
        at += word;
    }
    return is_closed;
}

void given_patterns(const char *text, struct buf *out)
{
    static const char key[] = "python_files";
    for (const char *line = text; *line; line += strcspn(line, "\n"), line += *line == '\n') {
        const char *at = line + strspn(line, " \t");
        if (!str_starts_with(at, key))
            continue;
        at += strlen(key);
        at += strspn(at, " \t");
        if (*at != '=')
            continue;
        at += 1 + strspn(at + 1, " \t");
        bool is_list = *at == '[';
        size_t len = strcspn(at, "\n");
        bool is_closed = put_words(at, len, out) && is_list;
        for (at += len; !is_closed && *at == '\n'; at += len) { /* continuation lines */
            at++;
            len = strcspn(at, "\n");
            if (!is_list && *at != ' ' && *at != '\t')
                return;
            is_closed = put_words(at, len, out) && is_list;
        }
        return;
    }
}

static const char *find_pytest_section(const char *base)
{
    return pytest_files_section(base, strlen(base));
}

bool given_is_list(const char *path)
{
    const char *slash = strrchr(path, '/'), *base = slash ? slash + 1 : path;
    return layout_is_requirements(base, strlen(base));
}

bool given_is_settings(const char *path)
{
    const char *base = path_base_name(path);
    return find_pytest_section(base) || strcasecmp(base, "testmesh.ini") == 0 ||
           strcmp(base, "conftest.py") == 0;
}

/* ---- the bundle ------------------------------------------------------------------------------ */

#define PYTEST_SETTINGS_MAX ((size_t)1 << 20) /* bytes; as FILE_MAX in describe_project.py */

struct reading {
    struct given *given;
    bool is_settings; /* the current file may hold settings */
    struct buf bytes; /* its content, if so */
    struct buf patterns;
    struct buf toml_patterns; /* from pytest.toml, which takes precedence */
    bool has_toml;
    char **files; /* Python files */
    size_t file_count;
    size_t file_capacity;
};

/* Settings count only at the top of the tests, or one folder below. */
static bool is_near_top(const char *path)
{
    const char *slash = strchr(path, '/');
    return !slash || !strchr(slash + 1, '/');
}

static void read_settings(struct given *self, struct reading *reading, const char *path,
                          const struct buf *bytes)
{
    owned_buf text = BUF_INIT;
    const char *base = path_base_name(path);
    saved_text(bytes->data, bytes->len, &text);
    if (strcasecmp(base, "testmesh.ini") == 0) {
        if (self->settings && strlen(self->settings_path) <= strlen(path))
            return;
        free(self->settings);
        free(self->settings_path);
        self->settings = mem_strdup(buf_str(&text));
        self->settings_path = mem_strdup(path);
    } else if (ends_with_any_case(base, "pytest.toml")) {
        reading->has_toml = self->has_pytest = true;
        given_patterns(buf_str(&text), &reading->toml_patterns);
    } else if (strstr(buf_str(&text), find_pytest_section(base))) {
        self->has_pytest = true;
        given_patterns(buf_str(&text), &reading->patterns);
    }
}

static int begin_item(void *arg, const struct tar_item *item, struct err *err)
{
    struct reading *reading = arg;
    const char *base = path_base_name(item->path);
    if (item->kind == ARCHIVE_FILE && ends_with_any_case(base, ".py")) {
        array_append(reading->files, reading->file_count, reading->file_capacity,
                     mem_strdup(item->path));
    }
    reading->is_settings = item->kind == ARCHIVE_FILE && is_near_top(item->path) &&
                           (strcasecmp(base, "testmesh.ini") == 0 || find_pytest_section(base));
    size_t limit = find_pytest_section(base) ? PYTEST_SETTINGS_MAX : GIVEN_SETTINGS_MAX;
    if (reading->is_settings && item->size_bytes > limit)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-settings",
                          "%.200s has more than %zu KiB, which is the limit of such a file",
                          item->path, limit >> 10);
    buf_clear(&reading->bytes);
    return 0;
}

static int keep_content(void *arg, const char *bytes, size_t len, struct err *err)
{
    struct reading *reading = arg;
    (void)err;
    if (reading->is_settings)
        buf_append(&reading->bytes, bytes, len);
    return 0;
}

static int end_item(void *arg, const struct tar_item *item, struct err *err)
{
    struct reading *reading = arg;
    (void)err;
    if (reading->is_settings)
        read_settings(reading->given, reading, item->path, &reading->bytes);
    return 0;
}

static int choose_modules(struct given *self, const struct reading *reading,
                          const struct buf *patterns, struct err *err)
{
    self->modules = mem_new_array(reading->file_count + 1, sizeof *self->modules);
    self->files = mem_new_array(reading->file_count + 1, sizeof *self->files);
    for (size_t i = 0; i < reading->file_count; i++) {
        bool is_module = given_is_module(reading->files[i], buf_str(patterns));
        char **to =
            is_module ? &self->modules[self->module_count++] : &self->files[self->file_count++];
        *to = mem_strdup(reading->files[i]);
    }
    qsort(self->modules, self->module_count, sizeof *self->modules, str_compare_items);
    qsort(self->files, self->file_count, sizeof *self->files, str_compare_items);
    if (self->module_count > GIVEN_MODULES_MAX || self->file_count > GIVEN_MODULES_MAX)
        return err_refuse(err, ERR_UNPROCESSABLE, "archive-too-large",
                          "the tests have more than %d Python files", GIVEN_MODULES_MAX);
    return 0;
}

struct given *given_read(int fd, struct err *err)
{
    struct given *self = mem_new(sizeof *self);
    static const struct bundle_visitor visitor = {begin_item, keep_content, end_item};
    struct reading reading = {.given = self};
    int rc = bundle_walk(fd, &visitor, &reading, err);
    if (!rc)
        rc = choose_modules(self, &reading,
                            reading.has_toml ? &reading.toml_patterns : &reading.patterns, err);
    for (size_t i = 0; i < reading.file_count; i++)
        free(reading.files[i]);
    free(reading.files);
    buf_fini(&reading.patterns);
    buf_fini(&reading.toml_patterns);
    buf_fini(&reading.bytes);
    if (!rc)
        return self;
    given_free(self);
    return NULL;
}

static void free_paths(struct given *self)
{
    for (size_t i = 0; i < self->module_count; i++)
        free(self->modules[i]);
    free(self->modules);
    for (size_t i = 0; i < self->file_count; i++)
        free(self->files[i]);
    free(self->files);
    self->modules = self->files = NULL;
    self->module_count = self->file_count = 0;
}

void given_free(struct given *self)
{
    if (!self)
        return;
    free_paths(self);
    json_decref(self->survey);
    json_decref(self->gone);
    free(self->place);
    free(self->settings);
    free(self->settings_path);
    free(self->solution.problem);
    free(self);
}

/* ---- from the helper to its parent ----------------------------------------------------------- */

static void write_paths(struct json_out *json, const char *key, char *const *paths, size_t count)
{
    json_out_key_array(json, key);
    for (size_t i = 0; i < count; i++)
        json_out_str(json, paths[i]);
    json_out_close_array(json);
}

static void write_solution(struct json_out *json, const struct given_solution *solution)
{
    char hex[HASH_HEX];
    json_out_key_object(json, "solution");
    json_out_key_str(json, "bundle", hash_hex(&solution->bundle, hex));
    json_out_key_str(json, "tree", hash_hex(&solution->tree, hex));
    json_out_key_uint(json, "source_bytes", solution->source_bytes);
    json_out_key_uint(json, "file_count", solution->file_count);
    json_out_key_bool(json, "only_documents", solution->has_only_documents);
    json_out_key_str(json, "problem", solution->problem);
    json_out_close_object(json);
}

void given_write(struct json_out *json, const struct given *self)
{
    json_out_key_object(json, "given");
    write_paths(json, "modules", self->modules, self->module_count);
    write_paths(json, "files", self->files, self->file_count);
    json_out_key_bool(json, "pytest", self->has_pytest);
    if (self->settings) {
        json_out_key_str(json, "settings", self->settings);
        json_out_key_str(json, "settings_path", self->settings_path);
        json_out_key_uint(json, "inherited_line", self->inherited_line);
    }
    if (self->gone) {
        json_out_key_str(json, "place", self->place);
        json_out_key(json, "gone");
        json_out_value(json, self->gone);
    }
    write_solution(json, &self->solution);
    json_out_close_object(json);
}

static bool is_path(const char *path)
{
    char decoded[ARCHIVE_PATH_MAX + 1];
    bool folder = false;
    return path &&
           name_decode((const uint8_t *)path, strlen(path), UINT32_MAX, decoded, &folder, NULL) ==
               0 &&
           strcmp(decoded, path) == 0;
}

static bool read_paths(const json_t *list, char ***paths, size_t *count)
{
    size_t size = json_array_size(list);
    if (!json_is_array(list) || size > GIVEN_MODULES_MAX)
        return false;
    *paths = mem_new_array(size + 1, sizeof **paths);
    for (size_t i = 0; i < size; i++) {
        const char *path = json_string_value(json_array_get(list, i));
        if (!is_path(path) || (i > 0 && strcmp((*paths)[i - 1], path) >= 0))
            return false;
        (*paths)[(*count)++] = mem_strdup(path);
    }
    return true;
}

static bool read_selection(const json_t *from, struct given *to)
{
    return read_paths(json_object_get(from, "modules"), &to->modules, &to->module_count) &&
           read_paths(json_object_get(from, "files"), &to->files, &to->file_count);
}

static bool read_solution(const json_t *from, struct given_solution *to)
{
    const char *problem = json_in_str(from, "problem", NULL);
    to->problem = str_dup_or_null(problem);
    to->source_bytes = (uint64_t)json_in_int(from, "source_bytes", 0);
    to->file_count = (uint32_t)json_in_int(from, "file_count", 0);
    to->has_only_documents = json_in_bool(from, "only_documents", false);
    return !from || (hash_from_hex(&to->bundle, json_in_str(from, "bundle", "")) == 0 &&
                     hash_from_hex(&to->tree, json_in_str(from, "tree", "")) == 0);
}

int given_apply_survey(struct given *self, const char *report, struct err *err)
{
    self->survey = json_in_parse(report, strlen(report), NULL);
    const char *refusal = json_in_str(self->survey, "refusal", NULL);
    if (!self->survey)
        return err_set(err, ERR_INTERNAL, "the survey of the tests cannot be read");
    const char *fault = json_in_str(self->survey, "fault", NULL);
    if (fault)
        return err_set(err, ERR_INTERNAL, "a bug in testmesh stopped it from reading the tests: %s",
                       fault);
    const char *mistake = json_in_str(self->survey, "bad_settings", NULL);
    if (mistake)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-settings", "%s", mistake);
    if (refusal)
        return err_refuse(err, ERR_UNPROCESSABLE, "tests-refused", "%s", refusal);
    if (!json_object_get(self->survey, "modules"))
        return 0;
    if (self->gone && json_object_get(self->survey, "gone")) { /* a format may move files back */
        json_decref(self->gone);
        self->gone = json_incref(json_object_get(self->survey, "gone"));
    }
    free_paths(self);
    if (read_selection(self->survey, self))
        return 0;
    return err_refuse(err, ERR_UNPROCESSABLE, "tests-refused",
                      "the tests have more than %d modules, or one with an invalid path",
                      GIVEN_MODULES_MAX);
}

struct given *given_from_json(const json_t *project)
{
    const json_t *from = json_object_get(project, "given");
    if (!from)
        return NULL;
    struct given *self = mem_new(sizeof *self);
    const char *settings = json_in_str(from, "settings", NULL);
    const char *path = json_in_str(from, "settings_path", NULL);
    self->has_pytest = json_in_bool(from, "pytest", false);
    self->place = str_dup_or_null(json_in_str(from, "place", NULL));
    self->gone = json_incref(json_object_get(from, "gone"));
    if (settings && is_path(path) && strlen(settings) <= (size_t)3 * GIVEN_SETTINGS_MAX) {
        self->settings = mem_strdup(settings);
        self->settings_path = mem_strdup(path);
        self->inherited_line = (unsigned)json_in_int(from, "inherited_line", 0);
    }
    if (read_selection(from, self) && !settings == !self->settings &&
        read_solution(json_object_get(from, "solution"), &self->solution))
        return self;
    given_free(self);
    return NULL;
}

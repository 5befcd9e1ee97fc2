#include "node/doc/doc_grading.h"

#include "node/doc/put.h"
#include "node/doc/take.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

uint32_t doc_given_index(const struct doc_grading *self, const char *path)
{
    size_t low = 0, high = self->module_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (strcmp(self->modules[middle], path) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return (uint32_t)low;
}

bool doc_is_given(const struct doc_grading *self, const char *path)
{
    size_t at = self ? doc_given_index(self, path) : 0;
    return self && at < self->module_count && strcmp(self->modules[at], path) == 0;
}

bool doc_has_format(const struct doc_grading *self) { return self && self->format_count > 0; }

bool doc_has_real_runners(const struct doc_grading *self)
{
    return self && self->rules >= DOC_MARKING_REAL_RUNNERS;
}

bool doc_keeps_ids(const struct doc_grading *self)
{
    bool stores_weights = self->control_count > DOC_CONTROL_SOLUTION || self->weight_count > 0;
    return doc_has_real_runners(self) && (self->has_evidence || !stores_weights);
}

const char *doc_name_in(const char *module, const char *test)
{
    size_t len = strlen(module);
    return strncmp(test, module, len) == 0 && strncmp(test + len, "::", 2) == 0 ? test + len + 2
                                                                                : NULL;
}

static size_t first_part(const char *what)
{
    const char *parts = strstr(what, "::");
    return parts ? (size_t)(parts - what) : strlen(what);
}

size_t doc_file_part(const char *what)
{
    size_t len = first_part(what);
    return len >= 3 && strncmp(what + len - 3, ".py", 3) == 0 ? len : 0;
}

size_t doc_module_part(const struct doc_grading *self, const char *what)
{
    size_t len = first_part(what);
    for (size_t i = 0; doc_has_format(self) && i < self->module_count; i++)
        if (doc_names_module(what, len, self->modules[i]))
            return len;
    return doc_file_part(what);
}

bool doc_names_module(const char *what, size_t len, const char *path)
{
    size_t path_len = strlen(path);
    return len > 0 && len <= path_len && memcmp(path + path_len - len, what, len) == 0 &&
           (len == path_len || path[path_len - len - 1] == '/');
}

/* "test_add" names "TestCalc::test_add[1]" and all else that is it or in it. */
static bool names_function(const char *what, const char *function)
{
    size_t len = strlen(what);
    for (const char *at = function; at; at = strstr(at, "::"), at = at ? at + 2 : NULL) {
        if (strncmp(at, what, len) == 0 &&
            (at[len] == '\0' || at[len] == '[' || strncmp(at + len, "::", 2) == 0))
            return true;
        if (strcspn(at, "[") < strcspn(at, ":"))
            break; /* parameters may hold anything */
    }
    return false;
}

bool doc_names_test(const char *what, const char *module, const char *function)
{
    size_t file = first_part(what);
    if (doc_names_module(what, file, module))
        return what[file] == '\0' || names_function(what + file + 2, function);
    return doc_file_part(what) == 0 && names_function(what, function);
}

bool doc_names_function(const struct doc_grading *self, const char *what, const char *module,
                        const char *function)
{
    if (!strchr(what, '['))
        return doc_names_test(what, module, function);
    size_t file = doc_module_part(self, what);
    owned_mem char *plain = mem_strndup(what, file + strcspn(what + file, "["));
    return doc_names_test(plain, module, function);
}

const struct doc_hidden *doc_hidden_by(const struct doc_grading *self, const char *module,
                                       const char *test)
{
    const struct doc_hidden *found = NULL;
    const char *name = doc_name_in(module, test), *function = name ? name : "";
    for (size_t i = 0; self && i < self->hidden_count; i++)
        if (doc_names_test(self->hidden[i].what, module, function) && (!found || found->is_named))
            found = &self->hidden[i];
    return found;
}

uint32_t doc_scale(const struct doc_grading *self)
{
    return self && self->scale ? self->scale : DOC_SCALE_DEFAULT;
}

/* ---- writing --------------------------------------------------------------------------------- */

static void put_points(struct json_out *json, const struct doc_grading *self)
{
    if (self->point_count == 0)
        return;
    json_out_key_array(json, "points");
    for (size_t i = 0; i < self->point_count; i++) {
        json_out_open_object(json);
        json_out_key_str(json, "what", self->points[i].what);
        json_out_key_uint(json, "milli", self->points[i].milli);
        put_flag(json, "extra", self->points[i].is_extra);
        put_count(json, "line", self->points[i].line);
        put_flag(json, "of_format", self->points[i].is_of_format);
        json_out_close_object(json);
    }
    json_out_close_array(json);
}

static void put_hidden(struct json_out *json, const struct doc_grading *self)
{
    if (self->hidden_count == 0)
        return;
    json_out_key_array(json, "hidden");
    for (size_t i = 0; i < self->hidden_count; i++) {
        json_out_open_object(json);
        json_out_key_str(json, "what", self->hidden[i].what);
        put_flag(json, "named", self->hidden[i].is_named);
        put_count(json, "line", self->hidden[i].line);
        put_flag(json, "of_format", self->hidden[i].is_of_format);
        put_flag(json, "until_published", self->hidden[i].is_until_published);
        json_out_close_object(json);
    }
    json_out_close_array(json);
}

#define WEIGHT_NUMBERS 3

static void put_weights(struct json_out *json, const struct doc_grading *self)
{
    if (self->weight_count == 0)
        return;
    json_out_key_array(json, "weights");
    for (size_t i = 0; i < self->weight_count; i++) {
        json_out_uint(json, self->weights[i].module);
        json_out_uint(json, self->weights[i].id);
        json_out_uint(json, self->weights[i].tests);
    }
    json_out_close_array(json);
}

static void put_runs(struct json_out *json, const struct doc_grading *self)
{
    if (!self->runs)
        return;
    json_out_key_array(json, "runs");
    for (size_t i = 0; i < self->module_count; i++)
        json_out_uint(json, self->runs[i]);
    json_out_close_array(json);
}

void put_grading(struct json_out *json, const struct doc_grading *self)
{
    if (!self)
        return;
    json_out_key_object(json, "grading");
    put_texts(json, "modules", self->modules, self->module_count);
    put_texts(json, "files", self->files, self->file_count);
    put_flag(json, "own", self->counts_own);
    put_flag(json, "settings", self->has_settings);
    put_count(json, "test_timeout_ms", self->test_timeout_ms);
    put_count(json, "scale", self->scale);
    put_points(json, self);
    put_hidden(json, self);
    put_count(json, "seed", self->seed);
    put_count(json, "controls", self->control_count);
    put_flag(json, "keeps_own", self->keeps_own);
    put_optional(json, "settings_path", self->settings_path);
    put_weights(json, self);
    put_runs(json, self);
    put_texts(json, "formats", self->formats, self->format_count);
    put_optional(json, "placement", self->placement);
    put_count(json, "rules", self->rules);
    put_flag(json, "own_plugins", self->loads_own_plugins);
    put_flag(json, "trusts_tests", self->trusts_tests);
    put_flag(json, "evidence", self->has_evidence);
    put_texts(json, "listed", self->listed, self->listed_count);
    json_out_close_object(json);
}

/* ---- reading --------------------------------------------------------------------------------- */

static void take_points(struct take *in, const json_t *from, struct doc_grading *out)
{
    const json_t *array = take_array(in, from, "points", DOC_GRADING_ROWS, &out->point_count);
    struct doc_points *to = arena_take_array(in->arena, out->point_count, sizeof *to);
    for (size_t i = 0; i < out->point_count; i++) {
        const json_t *row = json_array_get(array, i);
        to[i].what = take_text(in, row, "what", DOC_PATH_MAX);
        to[i].milli = (uint32_t)take_uint(in, row, "milli", DOC_POINTS_MAX);
        to[i].is_extra = take_flag(in, row, "extra");
        to[i].is_of_format = take_flag(in, row, "of_format");
        to[i].line = (uint32_t)take_uint(in, row, "line", UINT32_MAX);
    }
    out->points = to;
}

static void take_hidden(struct take *in, const json_t *from, struct doc_grading *out)
{
    const json_t *array = take_array(in, from, "hidden", DOC_GRADING_ROWS, &out->hidden_count);
    struct doc_hidden *to = arena_take_array(in->arena, out->hidden_count, sizeof *to);
    for (size_t i = 0; i < out->hidden_count; i++) {
        const json_t *row = json_array_get(array, i);
        to[i].what = take_text(in, row, "what", DOC_PATH_MAX);
        to[i].is_named = take_flag(in, row, "named");
        to[i].is_of_format = take_flag(in, row, "of_format");
        to[i].is_until_published = take_flag(in, row, "until_published");
        to[i].line = (uint32_t)take_uint(in, row, "line", UINT32_MAX);
    }
    out->hidden = to;
}

static void take_weights(struct take *in, const json_t *from, struct doc_grading *out)
{
    size_t numbers;
    const json_t *array =
        take_array(in, from, "weights", (size_t)DOC_WEIGHTS_MAX * WEIGHT_NUMBERS, &numbers);
    if (numbers % WEIGHT_NUMBERS != 0)
        take_refuse(in, "weights", "ends within a function");
    out->weight_count = numbers / WEIGHT_NUMBERS;
    struct doc_weight *to = arena_take_array(in->arena, out->weight_count, sizeof *to);
    for (size_t i = 0; i < out->weight_count; i++)
        to[i] = (struct doc_weight){
            .module =
                (uint32_t)take_number_at(in, array, "weights", i * WEIGHT_NUMBERS, DOC_GIVEN_MAX),
            .id = take_number_at(in, array, "weights", i * WEIGHT_NUMBERS + 1, ID_EVAL_MAX),
            .tests =
                (uint32_t)take_number_at(in, array, "weights", i * WEIGHT_NUMBERS + 2, UINT32_MAX)};
    out->weights = to;
}

static void take_runs(struct take *in, const json_t *from, struct doc_grading *out)
{
    size_t count;
    const json_t *array = take_array(in, from, "runs", DOC_GIVEN_MAX, &count);
    if (count == 0)
        return;
    if (count != out->module_count)
        take_refuse(in, "runs", "needs one number for each module");
    uint32_t *to = arena_take_array(in->arena, count, sizeof *to);
    for (size_t i = 0; i < count; i++)
        to[i] = (uint32_t)take_number_at(in, array, "runs", i, count);
    out->runs = to;
}

const struct doc_grading *take_grading(struct take *in, const void *req_json)
{
    const json_t *from = take_object(in, req_json, "grading");
    if (!from)
        return NULL;
    struct doc_grading *to = arena_take(in->arena, sizeof *to);
    to->modules = take_texts(in, from, "modules", DOC_GIVEN_MAX, &to->module_count);
    to->files = take_texts(in, from, "files", DOC_GIVEN_MAX, &to->file_count);
    if (in->err.code != ERR_NONE)
        return NULL;
    for (size_t i = 1; i < to->module_count; i++)
        if (strcmp(to->modules[i - 1], to->modules[i]) >= 0)
            take_refuse(in, "modules", "is out of order");
    to->counts_own = take_flag(in, from, "own");
    to->has_settings = take_flag(in, from, "settings");
    to->test_timeout_ms = (uint32_t)take_uint(in, from, "test_timeout_ms", UINT32_MAX);
    to->scale = (uint32_t)take_uint(in, from, "scale", DOC_SCALE_MAX);
    take_points(in, from, to);
    take_hidden(in, from, to);
    to->seed = take_uint(in, from, "seed", ID_EVAL_MAX);
    to->control_count = (uint32_t)take_uint(in, from, "controls", DOC_CONTROLS);
    to->keeps_own = take_flag(in, from, "keeps_own");
    to->settings_path = take_optional(in, from, "settings_path", DOC_PATH_MAX);
    take_weights(in, from, to);
    take_runs(in, from, to);
    to->formats = take_texts(in, from, "formats", DOC_FORMATS_MAX, &to->format_count);
    to->placement = take_optional(in, from, "placement", DOC_PLACEMENT_MAX);
    to->rules = (enum doc_marking)take_uint(in, from, "rules", DOC_MARKING_NEWEST);
    to->loads_own_plugins = take_flag(in, from, "own_plugins");
    to->trusts_tests = take_flag(in, from, "trusts_tests");
    to->has_evidence = take_flag(in, from, "evidence");
    to->listed = take_texts(in, from, "listed", DOC_LISTED_MAX, &to->listed_count);
    return to;
}

/* ---- copying --------------------------------------------------------------------------------- */

static const char *const *copy_paths(struct arena *arena, const char *const *from, size_t count)
{
    assert(count <= DOC_GIVEN_MAX);
    const char **to = arena_take_array(arena, count, sizeof *to);
    for (size_t i = 0; i < count; i++)
        to[i] = arena_text(arena, from[i], DOC_TEXT_MAX);
    return to;
}

struct doc_grading *doc_copy_grading(struct arena *arena, const struct doc_grading *from)
{
    if (!from)
        return NULL;
    assert(from->point_count <= DOC_GRADING_ROWS && from->hidden_count <= DOC_GRADING_ROWS &&
           from->scale <= DOC_SCALE_MAX && from->weight_count <= DOC_WEIGHTS_MAX &&
           from->seed <= ID_EVAL_MAX);
    struct doc_grading *to = arena_take(arena, sizeof *to);
    *to = *from;
    to->modules = copy_paths(arena, from->modules, from->module_count);
    to->files = copy_paths(arena, from->files, from->file_count);
    struct doc_points *points = arena_take_array(arena, from->point_count, sizeof *points);
    for (size_t i = 0; i < from->point_count; i++)
        points[i] = (struct doc_points){
            .what = arena_text(arena, from->points[i].what, DOC_PATH_MAX),
            .milli =
                from->points[i].milli < DOC_POINTS_MAX ? from->points[i].milli : DOC_POINTS_MAX,
            .is_extra = from->points[i].is_extra,
            .is_of_format = from->points[i].is_of_format,
            .line = from->seed ? from->points[i].line : 0};
    to->points = points;
    struct doc_hidden *hidden = arena_take_array(arena, from->hidden_count, sizeof *hidden);
    for (size_t i = 0; i < from->hidden_count; i++)
        hidden[i] =
            (struct doc_hidden){.what = arena_text(arena, from->hidden[i].what, DOC_PATH_MAX),
                                .is_named = from->hidden[i].is_named,
                                .is_of_format = from->hidden[i].is_of_format,
                                .is_until_published = from->hidden[i].is_until_published,
                                .line = from->seed ? from->hidden[i].line : 0};
    to->hidden = hidden;
    to->settings_path = arena_text(arena, from->seed ? from->settings_path : NULL, DOC_PATH_MAX);
    struct doc_weight *weights = arena_take_array(arena, from->weight_count, sizeof *weights);
    for (size_t i = 0; i < from->weight_count; i++)
        weights[i] = from->weights[i];
    to->weights = weights;
    if (from->runs)
        to->runs = memcpy(arena_take_array(arena, from->module_count, sizeof *to->runs), from->runs,
                          from->module_count * sizeof *to->runs);
    to->formats = copy_paths(arena, from->formats, from->format_count);
    to->listed = copy_paths(arena, from->listed, from->listed_count);
    to->placement = arena_text(arena, from->placement, DOC_PLACEMENT_MAX);
    return to;
}

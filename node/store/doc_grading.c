#include "node/store/doc_grading.h"

#include "node/store/put.h"
#include "node/store/take.h"

#include <assert.h>
#include <string.h>

bool doc_is_given(const struct doc_grading *self, const char *path)
{
    size_t low = 0, high = self ? self->module_count : 0;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = strcmp(self->modules[middle], path);
        if (order == 0)
            return true;
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return false;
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

static bool hides(const char *what, const char *module, const char *test)
{
    size_t module_len = strlen(module);
    const char *function =
        strncmp(test, module, module_len) == 0 && strncmp(test + module_len, "::", 2) == 0
            ? test + module_len + 2
            : "";
    const char *parts = strstr(what, "::");
    size_t first = parts ? (size_t)(parts - what) : strlen(what);
    if (first < 3 || strncmp(what + first - 3, ".py", 3) != 0)
        return names_function(what, function);
    return doc_names_module(what, first, module) && (!parts || names_function(parts + 2, function));
}

const struct doc_hidden *doc_hidden_by(const struct doc_grading *self, const char *module,
                                       const char *test)
{
    const struct doc_hidden *found = NULL;
    for (size_t i = 0; self && i < self->hidden_count; i++)
        if (hides(self->hidden[i].what, module, test) && (!found || found->is_named))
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
    json_out_key(json, "points");
    json_out_open_array(json);
    for (size_t i = 0; i < self->point_count; i++) {
        json_out_open_object(json);
        json_out_key_str(json, "what", self->points[i].what);
        json_out_key_uint(json, "milli", self->points[i].milli);
        json_out_close_object(json);
    }
    json_out_close_array(json);
}

static void put_hidden(struct json_out *json, const struct doc_grading *self)
{
    if (self->hidden_count == 0)
        return;
    json_out_key(json, "hidden");
    json_out_open_array(json);
    for (size_t i = 0; i < self->hidden_count; i++) {
        json_out_open_object(json);
        json_out_key_str(json, "what", self->hidden[i].what);
        put_flag(json, "named", self->hidden[i].is_named);
        json_out_close_object(json);
    }
    json_out_close_array(json);
}

void put_grading(struct json_out *json, const struct doc_grading *self)
{
    if (!self)
        return;
    json_out_key(json, "grading");
    json_out_open_object(json);
    put_texts(json, "modules", self->modules, self->module_count);
    put_texts(json, "files", self->files, self->file_count);
    put_flag(json, "own", self->counts_own);
    put_flag(json, "settings", self->has_settings);
    put_count(json, "test_timeout_ms", self->test_timeout_ms);
    put_count(json, "scale", self->scale);
    put_points(json, self);
    put_hidden(json, self);
    json_out_close_object(json);
}

#define FUNCTION_NUMBERS 4

/* One flat list of numbers: a class has ten thousands of them. */
void put_functions(struct json_out *json, const struct doc_rec *rec)
{
    if (rec->function_count > 0) {
        json_out_key(json, "functions");
        json_out_open_array(json);
        for (size_t i = 0; i < rec->function_count; i++) {
            json_out_uint(json, rec->functions[i].id);
            json_out_uint(json, rec->functions[i].good);
            json_out_uint(json, rec->functions[i].bad);
            json_out_uint(json, rec->functions[i].milli);
        }
        json_out_close_array(json);
    }
    put_texts(json, "late", rec->late, rec->late_count);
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
    }
    out->hidden = to;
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
    return to;
}

static uint64_t number_at(struct take *in, const json_t *array, size_t at, uint64_t max)
{
    const json_t *value = json_array_get(array, at);
    if (json_is_integer(value) && json_integer_value(value) >= 0 &&
        (uint64_t)json_integer_value(value) <= max)
        return (uint64_t)json_integer_value(value);
    take_refuse(in, "functions", "contains a value that is not a number in the allowed range");
    return 0;
}

void take_functions(struct take *in, const void *rec_json, struct doc_rec *to)
{
    size_t numbers;
    const json_t *array = take_array(in, rec_json, "functions",
                                     (size_t)DOC_FUNCTIONS_MAX * FUNCTION_NUMBERS, &numbers);
    if (numbers % FUNCTION_NUMBERS != 0)
        take_refuse(in, "functions", "ends within a function");
    to->function_count = numbers / FUNCTION_NUMBERS;
    struct doc_function *functions =
        arena_take_array(in->arena, to->function_count, sizeof *functions);
    for (size_t i = 0; i < to->function_count; i++)
        functions[i] = (struct doc_function){
            .id = number_at(in, array, i * FUNCTION_NUMBERS, ID_EVAL_MAX),
            .good = (uint32_t)number_at(in, array, i * FUNCTION_NUMBERS + 1, UINT32_MAX),
            .bad = (uint32_t)number_at(in, array, i * FUNCTION_NUMBERS + 2, UINT32_MAX),
            .milli = (uint32_t)number_at(in, array, i * FUNCTION_NUMBERS + 3, DOC_POINTS_MAX)};
    to->functions = functions;
    to->late = take_texts(in, rec_json, "late", DOC_LATE_MAX, &to->late_count);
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
           from->scale <= DOC_SCALE_MAX);
    struct doc_grading *to = arena_take(arena, sizeof *to);
    *to = *from;
    to->modules = copy_paths(arena, from->modules, from->module_count);
    to->files = copy_paths(arena, from->files, from->file_count);
    struct doc_points *points = arena_take_array(arena, from->point_count, sizeof *points);
    for (size_t i = 0; i < from->point_count; i++)
        points[i] = (struct doc_points){
            .what = arena_text(arena, from->points[i].what, DOC_PATH_MAX),
            .milli =
                from->points[i].milli < DOC_POINTS_MAX ? from->points[i].milli : DOC_POINTS_MAX};
    to->points = points;
    struct doc_hidden *hidden = arena_take_array(arena, from->hidden_count, sizeof *hidden);
    for (size_t i = 0; i < from->hidden_count; i++)
        hidden[i] =
            (struct doc_hidden){.what = arena_text(arena, from->hidden[i].what, DOC_PATH_MAX),
                                .is_named = from->hidden[i].is_named};
    to->hidden = hidden;
    return to;
}

void doc_copy_functions(struct arena *arena, struct doc_rec *to)
{
    assert(to->function_count <= DOC_FUNCTIONS_MAX && to->late_count <= DOC_LATE_MAX);
    struct doc_function *functions = arena_take_array(arena, to->function_count, sizeof *functions);
    for (size_t i = 0; i < to->function_count; i++) {
        functions[i] = to->functions[i];
        functions[i].id &= ID_EVAL_MAX;
    }
    const char **late = arena_take_array(arena, to->late_count, sizeof *late);
    for (size_t i = 0; i < to->late_count; i++)
        late[i] = arena_text(arena, to->late[i], DOC_TEXT_MAX);
    to->functions = functions;
    to->late = late;
}

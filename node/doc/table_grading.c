/* The stored form of the key "grading" of a request: the instructor's tests and how they count. */
#include "node/doc/doc_tables.h"

#include <string.h>

#define FIELD_STRUCT struct doc_points
static const struct field doc_points_rows[] = {
    {"what", FIELD_TEXT(what, DOC_PATH_MAX), .flags = FIELD_ALWAYS},
    {"milli", FIELD_UINT(milli, DOC_POINTS_MAX), .flags = FIELD_ALWAYS | FIELD_CAPPED},
    {"extra", FIELD_BOOL(is_extra)},
    {"line", FIELD_UINT(line, UINT32_MAX)},
    {"of_format", FIELD_BOOL(is_of_format)},
};
static FIELD_TABLE(doc_points);
#undef FIELD_STRUCT

#define FIELD_STRUCT struct doc_hidden
static const struct field doc_hidden_rows[] = {
    {"what", FIELD_TEXT(what, DOC_PATH_MAX), .flags = FIELD_ALWAYS},
    {"named", FIELD_BOOL(is_named)},
    {"line", FIELD_UINT(line, UINT32_MAX)},
    {"of_format", FIELD_BOOL(is_of_format)},
    {"until_published", FIELD_BOOL(is_until_published)},
};
static FIELD_TABLE(doc_hidden);
#undef FIELD_STRUCT

#define FIELD_STRUCT struct doc_weight
static const struct field doc_weight_rows[] = {
    {"module", FIELD_UINT(module, DOC_GIVEN_MAX)},
    {"id", FIELD_UINT(id, ID_EVAL_MAX)},
    {"tests", FIELD_UINT(tests, UINT32_MAX)},
};
static FIELD_TABLE(doc_weight);
#undef FIELD_STRUCT

/* `runs` has no length of its own: it is NULL, or has one number for each module. */
static void write_runs(const void *self, struct json_out *json)
{
    const struct doc_grading *grading = self;
    if (!grading->runs)
        return;
    json_out_key_array(json, "runs");
    for (size_t i = 0; i < grading->module_count; i++)
        json_out_uint(json, grading->runs[i]);
    json_out_close_array(json);
}

static void read_runs(void *self, struct take *in, const json_t *from)
{
    struct doc_grading *grading = self;
    size_t count;
    const json_t *array = take_array(in, from, "runs", DOC_GIVEN_MAX, &count);
    if (count == 0)
        return;
    if (count != grading->module_count)
        take_refuse(in, "runs", "needs one number for each module");
    uint32_t *runs = arena_take_array(in->arena, count, sizeof *runs);
    for (size_t i = 0; i < count; i++)
        runs[i] = (uint32_t)take_number_at(in, array, "runs", i, count);
    grading->runs = runs;
}

static void copy_runs(void *self, struct arena *arena)
{
    struct doc_grading *grading = self;
    if (grading->runs)
        grading->runs =
            fields_clone_bytes(grading->runs, grading->module_count, sizeof *grading->runs, arena);
}

/* Modules are looked up by binary search, so they must be sorted. */
static void check_grading(void *self, struct take *in)
{
    const struct doc_grading *grading = self;
    for (size_t i = 1; i < grading->module_count; i++)
        if (strcmp(grading->modules[i - 1], grading->modules[i]) >= 0)
            take_refuse(in, "modules", "is out of order");
}

#define FIELD_STRUCT struct doc_grading
static const struct field doc_grading_rows[] = {
    {"modules", FIELD_TEXTS(modules, module_count, DOC_GIVEN_MAX), .flags = FIELD_ASSERTED},
    {"files", FIELD_TEXTS(files, file_count, DOC_GIVEN_MAX), .flags = FIELD_ASSERTED},
    {"own", FIELD_BOOL(counts_own)},
    {"settings", FIELD_BOOL(has_settings)},
    {"test_timeout_ms", FIELD_UINT(test_timeout_ms, UINT32_MAX)},
    {"scale", FIELD_UINT(scale, DOC_SCALE_MAX), .flags = FIELD_ASSERTED},
    {"points", FIELD_ARRAY(points, point_count, doc_points, DOC_GRADING_ROWS),
     .flags = FIELD_ASSERTED},
    {"hidden", FIELD_ARRAY(hidden, hidden_count, doc_hidden, DOC_GRADING_ROWS),
     .flags = FIELD_ASSERTED},
    {"seed", FIELD_UINT(switches.seed, ID_EVAL_MAX), .flags = FIELD_ASSERTED},
    {"controls", FIELD_UINT(control_count, DOC_CONTROLS)},
    {"keeps_own", FIELD_BOOL(keeps_own)},
    {"settings_path", FIELD_TEXT(settings_path, DOC_PATH_MAX)},
    {"weights", FIELD_TUPLES(weights, weight_count, doc_weight, DOC_WEIGHTS_MAX),
     .flags = FIELD_ASSERTED},
    {FIELD_CUSTOM(.write = write_runs, .read = read_runs, .copy = copy_runs)},
    {"formats", FIELD_TEXTS(formats, format_count, DOC_FORMATS_MAX)},
    {"placement", FIELD_TEXT(placement, DOC_PLACEMENT_MAX)},
    {"rules", FIELD_UINT(switches.rules, RULES_MARKING)},
    {"own_plugins", FIELD_BOOL(loads_own_plugins)},
    {"trusts_tests", FIELD_BOOL(trusts_tests)},
    {"evidence", FIELD_BOOL(switches.has_evidence)},
    {"listed", FIELD_TEXTS(listed, listed_count, DOC_LISTED_MAX), .flags = FIELD_ASSERTED},
    {"solution_decides", FIELD_BOOL(switches.solution_decides)},
    {"folder", FIELD_TEXT(folder, DOC_PATH_MAX)},
    {"file_rules", FIELD_BOOL(switches.has_file_rules)},
    {"uses", FIELD_TEXTS(uses, use_count, DOC_LISTED_MAX), .flags = FIELD_ASSERTED},
    {"generation", FIELD_UINT(switches.generation, UINT32_MAX)},
    {"timeout_chosen", FIELD_BOOL(is_timeout_chosen)},
    {"unmarked", FIELD_BOOL(is_unmarked)},
};
FIELD_TABLE(doc_grading, .after_read = check_grading);
#undef FIELD_STRUCT

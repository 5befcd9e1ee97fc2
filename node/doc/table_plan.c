/* The stored form of a project's source (the result of cloning its repository) and of its plan (the
 * result of preparing it, with the list of test modules).
 *
 * Both carry a hash of their content. Copying computes it, and reading verifies it. The hash leaves
 * out the ballot, which identifies the leader, so two leaders that find the same content agree. */
#include "node/doc/doc_tables.h"

#include <assert.h>

/* Both tables begin with three rows that are not hashed: the project's index, ballot and hash. */
#define FIRST_CONTENT_ROW 3

static uint64_t hash_content(const struct field_table *table, const void *self)
{
    owned_buf text = BUF_INIT;
    struct json_out json;
    json_out_init(&json, &text);
    json_out_open_object(&json);
    fields_write(table, FIRST_CONTENT_ROW, self, &json);
    json_out_close_object(&json);
    return hash_u64(text.data, text.len);
}

/* ---- sources --------------------------------------------------------------------------------- */

static void finish_source(void *self)
{
    struct doc_source *source = self;
    assert(source->ballot.epoch > 0);
    assert(doc_hash_is_set(&source->bundle) == !source->failure);
    assert(doc_hash_is_set(&source->bundle) == doc_hash_is_set(&source->tree));
    if (!source->failure)
        source->is_clusters = false; /* there is nothing to blame the cluster for */
    source->hash = hash_content(&doc_source_table, source);
}

static void check_source(void *self, struct take *in)
{
    const struct doc_source *source = self;
    if (doc_hash_is_set(&source->bundle) == (source->failure != NULL))
        take_refuse(in, "bundle", "is there without success, or is missing");
    if (doc_hash_is_set(&source->bundle) != doc_hash_is_set(&source->tree))
        take_refuse(in, "tree", "is there without its bundle, or is missing");
    if (in->err.code != ERR_NONE)
        return;
    struct doc_source canonical = *source;
    finish_source(&canonical);
    if (source->hash != canonical.hash)
        take_refuse(in, "hash", "is not the source's");
}

#define FIELD_STRUCT struct doc_source
static const struct field doc_source_rows[] = {
    {"p", FIELD_UINT(p, DOC_PROJECTS_MAX - 1), .flags = FIELD_ALWAYS | FIELD_ASSERTED},
    {FIELD_INLINE(ballot, ballot)},
    {"hash", FIELD_HEX(hash)},
    {"source", FIELD_TEXT(source, DOC_TEXT_MAX), .flags = FIELD_ALWAYS},
    {"bundle", FIELD_HASH(bundle)},
    {"tree", FIELD_HASH(tree)},
    {"bytes", FIELD_UINT(bytes, ID_EVAL_MAX), .flags = FIELD_CAPPED},
    {"files", FIELD_UINT(files, UINT32_MAX)},
    {"test_files", FIELD_UINT(test_files, UINT32_MAX)},
    {"committed_s", FIELD_UINT(committed_s, UINT32_MAX)},
    {"tags", FIELD_TEXT(tags, DOC_NAME_MAX)},
    {"failure", FIELD_TEXT(failure, DOC_TEXT_MAX)},
    {"clusters", FIELD_BOOL(is_clusters)},
    {FIELD_INLINE(lacks, doc_lacks)},
    {"ignored", FIELD_ARRAY(ignored, ignored_count, doc_ignored, DOC_SOURCE_ROWS_MAX),
     .flags = FIELD_CAPPED},
    {"remarks", FIELD_ARRAY(remarks, remark_count, doc_ignored, DOC_SOURCE_ROWS_MAX),
     .flags = FIELD_CAPPED},
};
FIELD_TABLE(doc_source, .after_read = check_source, .after_copy = finish_source);
#undef FIELD_STRUCT

/* ---- plans ----------------------------------------------------------------------------------- */

/* Only a preparation that has failed has an outcome and a blame. */
static bool has_outcome(const void *self)
{
    const struct doc_setup *setup = self;
    return setup->outcome != OUTCOME_NONE;
}

static void write_outcome(const void *self, struct json_out *json)
{
    const struct doc_setup *setup = self;
    json_out_key_str(json, "outcome", outcome_name(setup->outcome));
    json_out_key_str(json, "blame", blame_name(setup->blame));
}

static void read_outcome(void *self, struct take *in, const json_t *from)
{
    struct doc_setup *setup = self;
    if (!json_object_get(from, "outcome"))
        return;
    setup->outcome = take_outcome(in, from);
    setup->blame = take_blame(in, from);
}

#define FIELD_STRUCT struct doc_setup
static const struct field doc_setup_rows[] = {
    {FIELD_CUSTOM(.write = write_outcome, .read = read_outcome, .is_set = has_outcome)},
    {"message", FIELD_TEXT(message, DOC_TEXT_MAX)},
    {"addr", FIELD_TEXT(addr, DOC_ADDR_MAX)},
    {"log", FIELD_HASH(log)},
};
static FIELD_TABLE(doc_setup);
#undef FIELD_STRUCT

#define FIELD_STRUCT struct doc_recipe
static const struct field doc_recipe_rows[] = {
    {FIELD_INLINE(choices, doc_choices)},
    {"recipe", FIELD_TEXT(line, DOC_TEXT_MAX)},
    {"ini", FIELD_HASH(ini)},
    {"unset", FIELD_TEXT(unset, DOC_TEXT_MAX)},
    {"compared", FIELD_TEXT(compared, DOC_VERSIONS_MAX)},
    {"built", FIELD_BOOL(is_built)},
    {"migration", FIELD_HASH(migration)},
    {"list", FIELD_UINT(list, UINT8_MAX)},
    {"locked", FIELD_BOOL(is_locked)},
    {"date_open", FIELD_BOOL(is_date_open)},
};
static FIELD_TABLE(doc_recipe);
#undef FIELD_STRUCT

#define FIELD_STRUCT struct doc_use
static const struct field doc_use_rows[] = {
    {"list", FIELD_HEX(list)},
    {"set", FIELD_HEX(set)},
};
static FIELD_TABLE(doc_use);
#undef FIELD_STRUCT

#define FIELD_STRUCT struct doc_module
static const struct field doc_module_rows[] = {
    {"path", FIELD_TEXT(path, DOC_PATH_MAX), .flags = FIELD_ALWAYS},
    {"bytes", FIELD_UINT(bytes, ID_EVAL_MAX), .flags = FIELD_CAPPED},
};
FIELD_TABLE(doc_module);
#undef FIELD_STRUCT

#define FIELD_STRUCT struct slices
static const struct field slices_rows[] = {
    {"from", FIELD_UINT(from, SLICES - 1)},
    {"to", FIELD_UINT(to, SLICES)},
    {"dealt", FIELD_UINT(dealt, SLICES)},
};
static FIELD_TABLE(slices);
#undef FIELD_STRUCT

/* A plan has two parallel arrays: `modules` and, if a file is divided, `slices`, which says which
 * tests of its file each module runs. They are stored as one array with the keys of both. */
static void write_modules(const void *self, struct json_out *json)
{
    const struct doc_plan *plan = self;
    json_out_key_array(json, "modules");
    for (size_t i = 0; i < plan->module_count; i++) {
        json_out_open_object(json);
        fields_write(&doc_module_table, 0, &plan->modules[i], json);
        if (plan->slices)
            fields_write(&slices_table, 0, &plan->slices[i], json);
        json_out_close_object(json);
    }
    json_out_close_array(json);
}

static void read_modules(void *self, struct take *in, const json_t *from)
{
    struct doc_plan *plan = self;
    const json_t *array = take_array(in, from, "modules", DOC_MODULES_MAX, &plan->module_count);
    struct doc_module *modules = arena_take_array(in->arena, plan->module_count, sizeof *modules);
    struct slices *slices = NULL;
    for (size_t i = 0; i < plan->module_count; i++) {
        const json_t *module = json_array_get(array, i);
        fields_read(&doc_module_table, &modules[i], in, module);
        if (!slices && json_object_get(module, "to"))
            slices = arena_take_array(in->arena, plan->module_count, sizeof *slices);
        if (slices)
            fields_read(&slices_table, &slices[i], in, module);
    }
    plan->modules = modules;
    plan->slices = slices;
}

static void copy_modules(void *self, struct arena *arena)
{
    struct doc_plan *plan = self;
    assert(plan->module_count <= DOC_MODULES_MAX);
    plan->modules = fields_clone(&doc_module_table, plan->modules, plan->module_count, arena);
    if (plan->slices)
        plan->slices = fields_clone(&slices_table, plan->slices, plan->module_count, arena);
}

static void check_plan(void *self, struct take *in)
{
    const struct doc_plan *plan = self;
    if (plan->hash != hash_content(&doc_plan_table, plan))
        take_refuse(in, "hash", "is not the plan's");
}

static void finish_plan(void *self)
{
    struct doc_plan *plan = self;
    assert(plan->ballot.epoch > 0 && plan->setup.outcome < OUTCOME_COUNT);
    if (plan->setup.outcome == OUTCOME_NONE)
        plan->setup.blame = BLAME_NONE;
    plan->hash = hash_content(&doc_plan_table, plan);
}

#define FIELD_STRUCT struct doc_plan
static const struct field doc_plan_rows[] = {
    {"p", FIELD_UINT(p, DOC_PROJECTS_MAX - 1), .flags = FIELD_ALWAYS | FIELD_ASSERTED},
    {FIELD_INLINE(ballot, ballot)},
    {"hash", FIELD_HEX(hash)},
    {"tree", FIELD_HASH(tree)},
    {"env", FIELD_HASH(env)},
    {"requirements", FIELD_TEXT(requirements, DOC_TEXT_MAX)},
    {"notes", FIELD_TEXTS(notes, note_count, DOC_NOTES_MAX), .flags = FIELD_ASSERTED},
    {"note_codes", FIELD_WORDS(note_codes)},
    {"setup", FIELD_OBJECT(setup, doc_setup)},
    {"yields", FIELD_BOOL(yields)},
    {"over_limit", FIELD_BOOL(is_over_limit)},
    {"fault", FIELD_OBJECT(fault, doc_fault)},
    {"repair", FIELD_OBJECT(repair, repaired)},
    {"undivided", FIELD_BOOL(is_undivided)},
    {"divided", FIELD_BOOL(is_divided)},
    {"python", FIELD_TEXT(python, DOC_NAME_MAX)},
    {"left_out", FIELD_TEXT(left_out, DOC_LEFT_OUT_MAX)},
    {"services", FIELD_UINT(services, UINT32_MAX)},
    {FIELD_INLINE(recipe, doc_recipe)},
    {"uses", FIELD_ARRAY(uses, use_count, doc_use, DOC_USES_MAX)},
    {"replacing", FIELD_WORDS(replacing)},
    {"replaced", FIELD_WORDS(replaced)},
    {"copies", FIELD_WORDS(copies)},
    {"unchanged", FIELD_WORDS(unchanged)},
    {"misplaced", FIELD_TEXT(misplaced, DOC_TEXT_MAX)},
    {"remedy", FIELD_TEXT(remedy, DOC_TEXT_MAX)},
    {"lacks_tools", FIELD_TEXT(lacks_tools, DOC_TEXT_MAX)},
    {FIELD_CUSTOM(.write = write_modules, .read = read_modules, .copy = copy_modules)},
};
FIELD_TABLE(doc_plan, .after_read = check_plan, .after_copy = finish_plan);
#undef FIELD_STRUCT

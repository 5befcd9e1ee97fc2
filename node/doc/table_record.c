/* The stored form of a record: the result of running one test module of one project.
 *
 * A record of an instructor's module also has a result for each test function, and a class has tens
 * of thousands of those. So the four numbers that every function has form one flat array,
 * "functions". Few functions have more than that. Each of these gets an object in "details", whose
 * key "at" is the index of the function. */
#include "node/doc/doc_tables.h"
#include "node/doc/put.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

/* ---- test functions -------------------------------------------------------------------------- */

/* Points are stored without a sign: a negative score has the key "penalty" instead of "earned". */
static void write_points(const void *self, struct json_out *json)
{
    const struct credit *credit = self;
    put_count(json, "points", (uint64_t)credit->points);
    put_count(json, credit->earned < 0 ? "penalty" : "earned", (uint64_t)imaxabs(credit->earned));
}

static void read_points(void *self, struct take *in, const json_t *from)
{
    struct credit *credit = self;
    credit->points = (int64_t)take_uint(in, from, "points", CREDIT_MAX);
    credit->earned = (int64_t)take_uint(in, from, "earned", CREDIT_MAX);
    credit->earned -= (int64_t)take_uint(in, from, "penalty", CREDIT_MAX);
}

static bool has_credit(const void *self)
{
    const struct credit *credit = self;
    return credit->is_reported || credit->visibility || credit->is_withheld;
}

#define FIELD_STRUCT struct credit
static const struct field credit_rows[] = {
    {"told", FIELD_BOOL(is_reported)},
    {"has_points", FIELD_BOOL(has_points)},
    {FIELD_CUSTOM(.write = write_points, .read = read_points)},
    {"visibility", FIELD_UINT(visibility, VISIBILITIES - 1)},
    {"withheld", FIELD_BOOL(is_withheld)},
};
static FIELD_TABLE(credit, .is_set = has_credit);
#undef FIELD_STRUCT

/* The four columns of "functions" are fixed. A new field belongs in the next table. */
#define FIELD_STRUCT struct doc_function
static const struct field doc_function_rows[] = {
    {"id", FIELD_UINT(id, ID_EVAL_MAX)},
    {"good", FIELD_UINT(good, UINT32_MAX)},
    {"bad", FIELD_UINT(bad, UINT32_MAX)},
    {"milli", FIELD_UINT(milli, DOC_POINTS_MAX)},
};
static FIELD_TABLE(doc_function);
#undef FIELD_STRUCT

#define FIELD_STRUCT struct doc_function
static const struct field function_details_rows[] = {
    {"rule", FIELD_UINT(rule, DOC_GRADING_ROWS)},
    {"missed", FIELD_BOOL(is_missed)},
    {"cases", FIELD_TEXT(cases, DOC_CASES_MAX)},
    {"name", FIELD_TEXT(name, DOC_TEXT_MAX)},
    {"skips", FIELD_TEXT(skips, DOC_TEXT_MAX)},
    {"lacks", FIELD_TEXT(lacks, DOC_TEXT_MAX)},
    {"fails", FIELD_BOOL(fails)},
    {"error", FIELD_TEXT(error, DOC_TEXT_MAX)},
    {"sought", FIELD_TEXT(sought, DOC_TEXT_MAX)},
    {FIELD_INLINE(credit, credit)},
};
FIELD_TABLE(function_details);
#undef FIELD_STRUCT

/* In most functions all bytes after the four numbers are zero, which saves a walk of the table. */
static bool has_details(const struct doc_function *function)
{
    static const char zeros[sizeof *function - offsetof(struct doc_function, rule)];
    const char *details = (const char *)function + offsetof(struct doc_function, rule);
    return memcmp(details, zeros, sizeof zeros) != 0 &&
           fields_are_set(&function_details_table, function);
}

static void write_details(const void *self, struct json_out *json)
{
    const struct doc_rec *rec = self;
    size_t at = 0;
    while (at < rec->function_count && !has_details(&rec->functions[at]))
        at++;
    if (at == rec->function_count)
        return;
    json_out_key_array(json, "details");
    for (; at < rec->function_count; at++) {
        if (!has_details(&rec->functions[at]))
            continue;
        json_out_open_object(json);
        put_count(json, "at", at);
        fields_write(&function_details_table, 0, &rec->functions[at], json);
        json_out_close_object(json);
    }
    json_out_close_array(json);
}

/* This function and the next complete the array that the row "functions" has just allocated. */
static void read_details(void *self, struct take *in, const json_t *from)
{
    struct doc_rec *rec = self;
    struct doc_function *functions = (struct doc_function *)rec->functions;
    size_t count;
    const json_t *array = take_array(in, from, "details", rec->function_count, &count);
    for (size_t i = 0; i < count; i++) {
        const json_t *details = json_array_get(array, i);
        size_t at = take_uint(in, details, "at", rec->function_count - 1);
        fields_read(&function_details_table, &functions[at], in, details);
    }
}

static void copy_details(void *self, struct arena *arena)
{
    struct doc_rec *rec = self;
    struct doc_function *functions = (struct doc_function *)rec->functions;
    for (size_t i = 0; i < rec->function_count; i++) {
        functions[i].id &= ID_EVAL_MAX;
        if (has_details(&functions[i]))
            fields_copy(&function_details_table, &functions[i], arena);
    }
}

/* ---- the record ------------------------------------------------------------------------------ */

static bool has_limit_name(const void *self)
{
    const struct doc_limit *limit = self;
    return limit->name != NULL;
}

#define FIELD_STRUCT struct doc_limit
static const struct field doc_limit_rows[] = {
    {"name", FIELD_TEXT(name, DOC_NAME_MAX), .flags = FIELD_ALWAYS},
    {"used", FIELD_UINT(used, ID_EVAL_MAX), .flags = FIELD_ALWAYS | FIELD_CAPPED},
    {"allowed", FIELD_UINT(allowed, ID_EVAL_MAX), .flags = FIELD_ALWAYS | FIELD_CAPPED},
};
FIELD_TABLE(doc_limit, .is_set = has_limit_name);
#undef FIELD_STRUCT

#define FIELD_STRUCT struct doc_found
static const struct field doc_found_rows[] = {
    {"verdict", FIELD_TEXT(verdict, DOC_VERDICT_MAX), .flags = FIELD_ALWAYS},
    {"program", FIELD_TEXT(program, DOC_VERDICT_MAX), .flags = FIELD_ALWAYS},
    {"first_seed", FIELD_UINT(first_seed, ID_EVAL_MAX), .flags = FIELD_ALWAYS | FIELD_ASSERTED},
    {"seed", FIELD_UINT(seed, ID_EVAL_MAX), .flags = FIELD_ALWAYS | FIELD_ASSERTED},
    {"size", FIELD_UINT(size, UINT32_MAX), .flags = FIELD_ALWAYS},
    {"confirmed", FIELD_BOOL(confirmed)},
};
static FIELD_TABLE(doc_found);
#undef FIELD_STRUCT

static void write_outcome(const void *self, struct json_out *json)
{
    const struct doc_rec *rec = self;
    json_out_key_str(json, "outcome", outcome_name(rec->outcome));
    json_out_key_str(json, "blame", blame_name(rec->blame));
}

static void read_outcome(void *self, struct take *in, const json_t *from)
{
    struct doc_rec *rec = self;
    rec->outcome = take_outcome(in, from);
    rec->blame = take_blame(in, from);
}

/* The tier is the kind of sandbox that the module ran in, as one capital letter. */
static void write_tier(const void *self, struct json_out *json)
{
    const struct doc_rec *rec = self;
    if (!rec->tier)
        return;
    json_out_key(json, "tier");
    json_out_strn(json, &rec->tier, 1);
}

static void read_tier(void *self, struct take *in, const json_t *from)
{
    struct doc_rec *rec = self;
    const char *tier = take_optional(in, from, "tier", 1);
    if (tier && (*tier < 'A' || *tier > 'Z'))
        take_refuse(in, "tier", "is no letter");
    rec->tier = tier ? *tier : '\0';
}

/* The tests of a file that may be divided are spread over SLICES groups. Its record has the time of
 * each group, and a digest of the collected tests. Other records have neither key. */
static void write_slice_times(const void *self, struct json_out *json)
{
    const struct doc_rec *rec = self;
    if (!rec->slice_ms)
        return;
    put_hex(json, "collected", rec->collected);
    json_out_key_array(json, "slice_ms");
    for (size_t i = 0; i < SLICES; i++)
        json_out_uint(json, rec->slice_ms[i]);
    json_out_close_array(json);
}

static void read_slice_times(void *self, struct take *in, const json_t *from)
{
    struct doc_rec *rec = self;
    size_t count;
    const json_t *array = take_array(in, from, "slice_ms", SLICES, &count);
    if (!array)
        return;
    uint32_t *slice_ms = arena_take_array(in->arena, SLICES, sizeof *slice_ms);
    for (size_t i = 0; i < count; i++)
        slice_ms[i] = (uint32_t)take_number_at(in, array, "slice_ms", i, UINT32_MAX);
    rec->collected = take_hex(in, from, "collected");
    rec->slice_ms = slice_ms;
}

static void copy_slice_times(void *self, struct arena *arena)
{
    struct doc_rec *rec = self;
    if (rec->slice_ms)
        rec->slice_ms = fields_clone_bytes(rec->slice_ms, SLICES, sizeof *rec->slice_ms, arena);
}

static void finish_record(void *self)
{
    struct doc_rec *rec = self;
    assert(rec->ballot.epoch > 0 && rec->n > 0);
    assert(rec->outcome > OUTCOME_NONE && rec->outcome < OUTCOME_COUNT);
    rec->dig = 0; /* doc_apply() computes the digest */
}

/* "p" is the index of the project, "m" that of the module, and "n" the number of the attempt. */
#define FIELD_STRUCT struct doc_rec
static const struct field doc_rec_rows[] = {
    {"p", FIELD_UINT(p, DOC_PROJECTS_MAX - 1), .flags = FIELD_ALWAYS | FIELD_ASSERTED},
    {"plan", FIELD_HEX(plan)},
    {"m", FIELD_UINT(m, DOC_MODULES_MAX - 1), .flags = FIELD_ALWAYS | FIELD_ASSERTED},
    {FIELD_INLINE(ballot, ballot)},
    {"n", FIELD_UINT(n, UINT32_MAX), .flags = FIELD_ALWAYS | FIELD_NONZERO},
    {"node", FIELD_HEX(node)},
    {"addr", FIELD_TEXT(addr, DOC_ADDR_MAX), .flags = FIELD_ALWAYS},
    {"real", FIELD_BOOL(real), .flags = FIELD_ALWAYS},
    {FIELD_CUSTOM(.write = write_outcome, .read = read_outcome)},
    {"message", FIELD_TEXT(message, DOC_TEXT_MAX)},
    {"start_ms", FIELD_UINT(start_ms, ID_EVAL_MAX), .flags = FIELD_ALWAYS | FIELD_CAPPED},
    {"ms", FIELD_UINT(ms, UINT32_MAX), .flags = FIELD_ALWAYS},
    {"passed", FIELD_UINT(tally.passed, UINT32_MAX), .flags = FIELD_ALWAYS},
    {"failed", FIELD_UINT(tally.failed, UINT32_MAX), .flags = FIELD_ALWAYS},
    {"errors", FIELD_UINT(tally.errors, UINT32_MAX)},
    {"skipped", FIELD_UINT(tally.skipped, UINT32_MAX)},
    {"xfailed", FIELD_UINT(tally.xfailed, UINT32_MAX)},
    {"xpassed", FIELD_UINT(tally.xpassed, UINT32_MAX)},
    {"deselected", FIELD_UINT(tally.deselected, UINT32_MAX)},
    {"exit_code", FIELD_INT(exit_code)},
    {"cached", FIELD_BOOL(cached)},
    {FIELD_CUSTOM(.write = write_tier, .read = read_tier)},
    {"limit", FIELD_OBJECT(limit, doc_limit)},
    {"cases", FIELD_HASH(cases)},
    {"out", FIELD_HASH(out)},
    {"files", FIELD_HASH(files)},
    {"fault", FIELD_OBJECT(fault, doc_fault)},
    {"only_alone", FIELD_UINT(only_alone, UINT32_MAX)},
    {"only_together", FIELD_UINT(only_together, UINT32_MAX)},
    {"coverage", FIELD_UINT(coverage, UINT32_MAX)},
    {"python", FIELD_TEXT(python, DOC_NAME_MAX)},
    {"repeated", FIELD_TEXT(repeated, DOC_TEXT_MAX)},
    {"repeats", FIELD_UINT(repeats, UINT32_MAX)},
    {"repeat_changed", FIELD_BOOL(repeat_changed)},
    {"skips_itself", FIELD_BOOL(skips_itself)},
    {"divided", FIELD_BOOL(is_divided)},
    {"own_ms", FIELD_UINT(length.own_ms, UINT32_MAX)},
    {"startup_ms", FIELD_UINT(length.startup_ms, UINT32_MAX)},
    {"repeat_ms", FIELD_UINT(repeat_ms, UINT32_MAX)},
    {"follows_loss", FIELD_BOOL(follows_loss)},
    {"lost_on", FIELD_TEXT(lost_on, DOC_NAME_MAX)},
    {"over_limit", FIELD_BOOL(is_over_limit)},
    {"disturbed", FIELD_TEXT(disturbed, DOC_TEXT_MAX)},
    {"skips", FIELD_TEXT(skips, DOC_TEXT_MAX)},
    {FIELD_CUSTOM(.write = write_slice_times, .read = read_slice_times, .copy = copy_slice_times)},
    {"functions", FIELD_TUPLES(functions, function_count, doc_function, DOC_FUNCTIONS_MAX),
     .flags = FIELD_ASSERTED},
    {FIELD_CUSTOM(.write = write_details, .read = read_details, .copy = copy_details)},
    {"late", FIELD_TEXTS(late, late_count, DOC_LATE_MAX), .flags = FIELD_ASSERTED},
    {"broken", FIELD_TEXT(broken, DOC_TEXT_MAX)},
    {"missing", FIELD_TEXT(missing, DOC_TEXT_MAX)},
    {"notes", FIELD_TEXT(notes, DOC_TEXT_MAX)},
    {"codes", FIELD_TEXT(codes, DOC_TEXT_MAX)},
    {"found", FIELD_POINTER(found, doc_found)},
};
FIELD_TABLE(doc_rec, .after_copy = finish_record);
#undef FIELD_STRUCT

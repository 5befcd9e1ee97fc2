#include "node/doc/doc_function.h"

#include "node/doc/put.h"
#include "node/doc/take.h"

#include <assert.h>
#include <inttypes.h>

#define FUNCTION_NUMBERS 4

static bool has_details(const struct doc_function *function)
{
    return function->rule || function->is_missed || function->cases || function->name ||
           function->skips || function->credit.is_told || function->credit.visibility ||
           function->credit.is_withheld || function->lacks;
}

static void put_credit(struct json_out *json, const struct credit *credit)
{
    put_flag(json, "told", credit->is_told);
    put_flag(json, "has_points", credit->has_points);
    put_count(json, "points", (uint64_t)credit->points);
    put_count(json, credit->earned < 0 ? "penalty" : "earned", (uint64_t)imaxabs(credit->earned));
    put_count(json, "visibility", credit->visibility);
    put_flag(json, "withheld", credit->is_withheld);
}

/* Few functions have any; "at" is the place in the list of functions. */
static void put_details(struct json_out *json, const struct doc_rec *rec)
{
    size_t at = 0;
    while (at < rec->function_count && !has_details(&rec->functions[at]))
        at++;
    if (at == rec->function_count)
        return;
    json_out_key_array(json, "details");
    for (; at < rec->function_count; at++) {
        const struct doc_function *function = &rec->functions[at];
        if (!has_details(function))
            continue;
        json_out_open_object(json);
        put_count(json, "at", at);
        put_count(json, "rule", function->rule);
        put_flag(json, "missed", function->is_missed);
        put_optional(json, "cases", function->cases);
        put_optional(json, "name", function->name);
        put_optional(json, "skips", function->skips);
        put_optional(json, "lacks", function->lacks);
        put_credit(json, &function->credit);
        json_out_close_object(json);
    }
    json_out_close_array(json);
}

/* One flat list of numbers: a class has ten thousands of them. */
void put_functions(struct json_out *json, const struct doc_rec *rec)
{
    if (rec->function_count > 0) {
        json_out_key_array(json, "functions");
        for (size_t i = 0; i < rec->function_count; i++) {
            json_out_uint(json, rec->functions[i].id);
            json_out_uint(json, rec->functions[i].good);
            json_out_uint(json, rec->functions[i].bad);
            json_out_uint(json, rec->functions[i].milli);
        }
        json_out_close_array(json);
    }
    put_details(json, rec);
    put_texts(json, "late", rec->late, rec->late_count);
    put_optional(json, "broken", rec->broken);
    put_optional(json, "missing", rec->missing);
    put_optional(json, "notes", rec->notes);
}

static struct credit take_credit(struct take *in, const json_t *from)
{
    return (struct credit){.is_told = take_flag(in, from, "told"),
                           .has_points = take_flag(in, from, "has_points"),
                           .points = (int64_t)take_uint(in, from, "points", CREDIT_MAX),
                           .earned = (int64_t)take_uint(in, from, "earned", CREDIT_MAX) -
                                     (int64_t)take_uint(in, from, "penalty", CREDIT_MAX),
                           .visibility =
                               (enum visibility)take_uint(in, from, "visibility", VISIBILITIES - 1),
                           .is_withheld = take_flag(in, from, "withheld")};
}

static void take_details(struct take *in, const json_t *rec_json, struct doc_function *functions,
                         size_t function_count)
{
    size_t count;
    const json_t *array = take_array(in, rec_json, "details", function_count, &count);
    for (size_t i = 0; i < count; i++) {
        const json_t *from = json_array_get(array, i);
        struct doc_function *to = &functions[take_uint(in, from, "at", function_count - 1)];
        to->rule = (uint32_t)take_uint(in, from, "rule", DOC_GRADING_ROWS);
        to->is_missed = take_flag(in, from, "missed");
        to->cases = take_optional(in, from, "cases", DOC_CASES_MAX);
        to->name = take_optional(in, from, "name", DOC_TEXT_MAX);
        to->skips = take_optional(in, from, "skips", DOC_TEXT_MAX);
        to->lacks = take_optional(in, from, "lacks", DOC_TEXT_MAX);
        to->credit = take_credit(in, from);
    }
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
            .id = take_number_at(in, array, "functions", i * FUNCTION_NUMBERS, ID_EVAL_MAX),
            .good = (uint32_t)take_number_at(in, array, "functions", i * FUNCTION_NUMBERS + 1,
                                             UINT32_MAX),
            .bad = (uint32_t)take_number_at(in, array, "functions", i * FUNCTION_NUMBERS + 2,
                                            UINT32_MAX),
            .milli = (uint32_t)take_number_at(in, array, "functions", i * FUNCTION_NUMBERS + 3,
                                              DOC_POINTS_MAX)};
    take_details(in, rec_json, functions, to->function_count);
    to->functions = functions;
    to->broken = take_optional(in, rec_json, "broken", DOC_TEXT_MAX);
    to->missing = take_optional(in, rec_json, "missing", DOC_TEXT_MAX);
    to->notes = take_optional(in, rec_json, "notes", DOC_TEXT_MAX);
    to->late = take_texts(in, rec_json, "late", DOC_LATE_MAX, &to->late_count);
}

void doc_copy_functions(struct arena *arena, struct doc_rec *to)
{
    assert(to->function_count <= DOC_FUNCTIONS_MAX && to->late_count <= DOC_LATE_MAX);
    struct doc_function *functions = arena_take_array(arena, to->function_count, sizeof *functions);
    for (size_t i = 0; i < to->function_count; i++) {
        functions[i] = to->functions[i];
        functions[i].id &= ID_EVAL_MAX;
        functions[i].cases = arena_text(arena, functions[i].cases, DOC_CASES_MAX);
        functions[i].name = arena_text(arena, functions[i].name, DOC_TEXT_MAX);
        functions[i].lacks = arena_text(arena, functions[i].lacks, DOC_TEXT_MAX);
        functions[i].skips = arena_text(arena, functions[i].skips, DOC_TEXT_MAX);
    }
    to->broken = arena_text(arena, to->broken, DOC_TEXT_MAX);
    to->missing = arena_text(arena, to->missing, DOC_TEXT_MAX);
    to->notes = arena_text(arena, to->notes, DOC_TEXT_MAX);
    const char **late = arena_take_array(arena, to->late_count, sizeof *late);
    for (size_t i = 0; i < to->late_count; i++)
        late[i] = arena_text(arena, to->late[i], DOC_TEXT_MAX);
    to->functions = functions;
    to->late = late;
}

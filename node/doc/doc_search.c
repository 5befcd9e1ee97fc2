#include "node/doc/doc_search.h"

#include "node/doc/put.h"
#include "node/doc/take.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define DIGITS 6 /* of DOC_ROUNDS_MAX */

uint32_t doc_search_size(const struct doc_search *self, uint64_t seed)
{
    return seed ? 1 + (uint32_t)((seed - 1) % self->size) : self->size;
}

/* ---- batches --------------------------------------------------------------------------------- */

void doc_batch_name(uint32_t first, uint32_t last, char out[DOC_BATCH_PATH])
{
    assert(first <= last && last <= DOC_ROUNDS_MAX);
    (void)snprintf(out, DOC_BATCH_PATH, "%0*" PRIu32 "-%0*" PRIu32, DIGITS, first, DIGITS, last);
}

static bool read_number(const char *text, uint32_t *out)
{
    if (strspn(text, "0123456789") != DIGITS)
        return false;
    *out = 0;
    for (size_t i = 0; i < DIGITS; i++)
        *out = *out * 10 + (uint32_t)(text[i] - '0');
    return true;
}

bool doc_batch_parse(const struct doc_search *self, const char *name, uint32_t *first,
                     uint32_t *last)
{
    return strlen(name) == 2 * DIGITS + 1 && name[DIGITS] == '-' && read_number(name, first) &&
           read_number(name + DIGITS + 1, last) && *first > 0 && *first <= *last &&
           *last <= self->rounds;
}

struct doc_search_state doc_search_state(const struct doc *doc)
{
    struct doc_search_state state = {0};
    const struct doc_plan *plan = doc_plan(doc, 0);
    for (uint32_t m = 0; plan && m < plan->module_count && !state.found; m++) {
        const struct doc_rec *rec = doc_counted(doc, 0, m);
        if (!rec)
            continue;
        state.rounds += rec->tally.passed + rec->tally.failed;
        if (rec->found)
            state.found = rec;
        else if (rec->outcome != OUTCOME_PASSED && !state.lost)
            state.lost = rec;
    }
    return state;
}

/* ---- writing --------------------------------------------------------------------------------- */

void put_search(struct json_out *json, const struct doc_search *self)
{
    if (!self)
        return;
    json_out_key_object(json, "search");
    json_out_key_uint(json, "rounds", self->rounds);
    json_out_key_uint(json, "seed", self->seed);
    json_out_key_uint(json, "size", self->size);
    json_out_key_uint(json, "time_limit_ms", self->time_limit_ms);
    json_out_key_uint(json, "memory_mb", self->memory_mb);
    put_count(json, "account", self->account);
    json_out_close_object(json);
}

void put_found(struct json_out *json, const struct doc_found *self)
{
    if (!self)
        return;
    json_out_key_object(json, "found");
    json_out_key_str(json, "verdict", self->verdict);
    json_out_key_str(json, "program", self->program);
    json_out_key_uint(json, "first_seed", self->first_seed);
    json_out_key_uint(json, "seed", self->seed);
    json_out_key_uint(json, "size", self->size);
    put_flag(json, "confirmed", self->confirmed);
    json_out_close_object(json);
}

/* ---- reading --------------------------------------------------------------------------------- */

const struct doc_search *take_search(struct take *in, const void *req_json)
{
    const json_t *from = take_object(in, req_json, "search");
    if (!from)
        return NULL;
    struct doc_search *to = arena_take(in->arena, sizeof *to);
    to->rounds = (uint32_t)take_uint(in, from, "rounds", DOC_ROUNDS_MAX);
    to->seed = take_uint(in, from, "seed", DOC_SEED_MAX);
    to->size = (uint32_t)take_uint(in, from, "size", UINT32_MAX);
    to->time_limit_ms = (uint32_t)take_uint(in, from, "time_limit_ms", UINT32_MAX);
    to->memory_mb = (uint32_t)take_uint(in, from, "memory_mb", UINT32_MAX);
    to->account = take_uint(in, from, "account", ID_EVAL_MAX);
    if (to->rounds == 0 || to->size == 0)
        take_refuse(in, "search", "has no rounds or no size");
    return to;
}

const struct doc_found *take_found(struct take *in, const void *rec_json)
{
    const json_t *from = take_object(in, rec_json, "found");
    if (!from)
        return NULL;
    struct doc_found *to = arena_take(in->arena, sizeof *to);
    to->verdict = take_text(in, from, "verdict", DOC_VERDICT_MAX);
    to->program = take_text(in, from, "program", DOC_VERDICT_MAX);
    to->first_seed = take_uint(in, from, "first_seed", ID_EVAL_MAX);
    to->seed = take_uint(in, from, "seed", ID_EVAL_MAX);
    to->size = (uint32_t)take_uint(in, from, "size", UINT32_MAX);
    to->confirmed = take_flag(in, from, "confirmed");
    return to;
}

/* ---- copying --------------------------------------------------------------------------------- */

struct doc_search *doc_copy_search(struct arena *arena, const struct doc_search *from)
{
    if (!from)
        return NULL;
    assert(from->rounds > 0 && from->rounds <= DOC_ROUNDS_MAX && from->size > 0 &&
           from->seed <= DOC_SEED_MAX);
    struct doc_search *to = arena_take(arena, sizeof *to);
    *to = *from;
    return to;
}

struct doc_found *doc_copy_found(struct arena *arena, const struct doc_found *from)
{
    if (!from)
        return NULL;
    assert(from->first_seed <= ID_EVAL_MAX && from->seed <= ID_EVAL_MAX);
    struct doc_found *to = arena_take(arena, sizeof *to);
    *to = *from;
    to->verdict = arena_text(arena, from->verdict, DOC_VERDICT_MAX);
    to->program = arena_text(arena, from->program, DOC_VERDICT_MAX);
    return to;
}

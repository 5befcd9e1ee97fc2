/* Fills the structs of a document with random values by walking their tables, so that a new row is
 * tested without a change here. The values are valid for the decoder, but make no sense together.
 */
#ifndef TESTS_RANDOM_FIELDS_H
#define TESTS_RANDOM_FIELDS_H

#include "node/doc/doc_options.h"
#include "node/doc/doc_tables.h"
#include "proto/base/rand.h"

#include <string.h>

struct filler {
    struct rand rand;
    struct arena *arena; /* owns the values */
    unsigned percent;    /* the chance that a field is set */
    bool exceeds_limits; /* also make values that copying must cut, cap or repair */
};

static inline void *fill_structs(struct filler *self, const struct field_table *table,
                                 size_t count);
static inline void fill_struct(struct filler *self, const struct field_table *table, void *object);

static inline bool draw_flag(struct filler *self)
{
    return rand_below(&self->rand, 100) < self->percent;
}

/* Returns 1 to `max`, and often `max` itself. */
static inline uint64_t draw_number(struct filler *self, uint64_t max)
{
    return rand_below(&self->rand, 4) == 0 ? max : 1 + rand_below(&self->rand, max);
}

static inline const char *draw_text(struct filler *self, size_t max)
{
    bool is_damaged =
        self->exceeds_limits && max <= DOC_PATH_MAX && rand_below(&self->rand, 16) == 0;
    size_t len = is_damaged ? max + 1 : rand_below(&self->rand, 8);
    char *text = arena_take(self->arena, len + 1);
    for (size_t i = 0; i < len; i++)
        text[i] = "abcdefghijklm \"\n"[rand_below(&self->rand, 16)];
    if (is_damaged)
        text[0] = '\xff';
    return text;
}

static inline const uint32_t *draw_numbers(struct filler *self, size_t count, uint64_t max)
{
    uint32_t *numbers = arena_take_array(self->arena, count, sizeof *numbers);
    for (size_t i = 0; i < count; i++)
        numbers[i] = (uint32_t)draw_number(self, max);
    return numbers;
}

static inline void fill_field(struct filler *self, const struct field *row, void *object)
{
    void *member = (char *)object + row->offset, *length = (char *)object + row->count_offset;
    bool is_required = (row->flags & FIELD_NONZERO) || row->type == FIELD_TYPE_INLINE ||
                       (row->type == FIELD_TYPE_TEXT && (row->flags & FIELD_ALWAYS));
    if (!is_required && !draw_flag(self))
        return;
    uint64_t max =
        self->exceeds_limits && (row->flags & FIELD_CAPPED) ? 2 * row->limit : row->limit;
    size_t count = draw_number(self, 2);
    switch (row->type) {
    case FIELD_TYPE_BOOL:
    case FIELD_TYPE_U8:
        *(uint8_t *)member = (uint8_t)draw_number(self, max);
        break;
    case FIELD_TYPE_U32:
        *(uint32_t *)member = (uint32_t)draw_number(self, max);
        break;
    case FIELD_TYPE_U64:
        *(uint64_t *)member = draw_number(self, max);
        break;
    case FIELD_TYPE_INT:
        *(int32_t *)member = (int32_t)(draw_number(self, 2 * max) - max);
        break;
    case FIELD_TYPE_HEX:
    case FIELD_TYPE_HASH:
        memcpy(member, &(uint64_t){rand_u64(&self->rand)}, sizeof(uint64_t));
        break;
    case FIELD_TYPE_TEXT:
        *(const char **)member = draw_text(self, max);
        break;
    case FIELD_TYPE_TEXTS: {
        const char **texts = arena_take_array(self->arena, count, sizeof *texts);
        for (size_t i = 0; i < count; i++)
            texts[i] = draw_text(self, DOC_TEXT_MAX);
        *(const char ***)member = texts;
        *(size_t *)length = count;
        break;
    }
    case FIELD_TYPE_INLINE:
    case FIELD_TYPE_OBJECT:
        fill_struct(self, row->table, member);
        break;
    case FIELD_TYPE_POINTER:
        *(void **)member = fill_structs(self, row->table, 1);
        break;
    case FIELD_TYPE_ARRAY:
    case FIELD_TYPE_TUPLES:
        *(void **)member = fill_structs(self, row->table, count);
        *(size_t *)length = count;
        break;
    case FIELD_TYPE_CUSTOM:
        break;
    }
}

/* The complete_*() functions fill the custom fields, and establish the rules between fields. */

static inline void complete_request(struct filler *self, struct doc_req *req)
{
    static const char *const sorted[] = {"test_a.py", "test_b.py"};
    req->kind = draw_flag(self) ? DOC_GIT : DOC_ZIP;
    for (size_t i = 0; i < doc_options_row_count; i++)
        fill_field(self, &doc_options_rows[i].field, &req->options);
    fill_struct(self, &doc_hand_in_table, &req->hand_in);
    for (size_t i = 0; i < req->project_count; i++)
        ((struct doc_project *)req->projects)[i].kept %= 3;
    struct doc_grading *grading = (struct doc_grading *)req->grading;
    if (!grading)
        return;
    grading->modules = sorted;
    grading->control_count %= (uint32_t)req->project_count + 1;
    if (grading->module_count > 0 && draw_flag(self))
        grading->runs = draw_numbers(self, grading->module_count, grading->module_count);
}

static inline void complete_source(struct filler *self, struct doc_source *source)
{
    if (rand_below(&self->rand, 2) == 0)
        source->failure = NULL;
    source->bundle = (struct hash){{source->failure ? 0 : 1}};
    source->tree = (struct hash){{source->failure ? 0 : 2}};
}

static inline void complete_plan(struct filler *self, struct doc_plan *plan)
{
    static const struct slices slices[] = {{0, 32, 2}, {32, SLICES, 0}};
    if (draw_flag(self))
        plan->setup.outcome = (enum outcome)draw_number(self, OUTCOME_COUNT - 1);
    plan->setup.blame = (enum blame)rand_below(&self->rand, BLAME_COUNT);
    plan->module_count = draw_flag(self) ? countof(slices) : 0;
    plan->modules = fill_structs(self, &doc_module_table, plan->module_count);
    plan->slices = draw_flag(self) ? slices : NULL;
}

static inline void complete_record(struct filler *self, struct doc_rec *rec)
{
    rec->outcome = (enum outcome)draw_number(self, OUTCOME_COUNT - 1);
    rec->blame = (enum blame)rand_below(&self->rand, BLAME_COUNT);
    rec->tier = draw_flag(self) ? 'A' : '\0';
    rec->collected = rand_u64(&self->rand);
    rec->slice_ms = draw_flag(self) ? draw_numbers(self, SLICES, 9) : NULL;
    for (size_t i = 0; i < rec->function_count; i++) {
        struct doc_function *function = (struct doc_function *)&rec->functions[i];
        fill_struct(self, &function_details_table, function);
        if (!draw_flag(self))
            continue;
        function->credit.points = (int64_t)draw_number(self, CREDIT_MAX);
        function->credit.earned = (int64_t)draw_number(self, 2 * CREDIT_MAX) - CREDIT_MAX;
    }
}

static inline void complete_seal(struct doc_seal *seal)
{
    for (uint32_t i = 0; i < seal->source_count; i++)
        ((struct doc_source *)seal->sources)[i].p = i;
    for (uint32_t i = 0; i < seal->plan_count; i++)
        ((struct doc_plan *)seal->plans)[i].p = i;
    for (uint32_t i = 0; i < seal->vec_count; i++)
        ((struct doc_rec *)seal->vec)[i].p = i;
}

static inline void fill_struct(struct filler *self, const struct field_table *table, void *object)
{
    static const struct id_node replicas[] = {{{1}}, {{2}}};
    for (size_t i = 0; i < table->row_count; i++)
        fill_field(self, &table->rows[i], object);
    if (table == &doc_req_table) {
        complete_request(self, object);
    } else if (table == &doc_source_table) {
        complete_source(self, object);
    } else if (table == &doc_plan_table) {
        complete_plan(self, object);
    } else if (table == &doc_rec_table) {
        complete_record(self, object);
    } else if (table == &doc_seal_table) {
        complete_seal(object);
    } else if (table == &ballot_table) {
        ((struct ballot *)object)->epoch |= 1;
    } else if (table == &doc_search_table) {
        struct doc_search *search = object;
        search->rounds = (uint32_t)draw_number(self, DOC_ROUNDS_MAX);
        search->size |= 1;
    } else if (table == &doc_fence_table) {
        struct doc_fence *fence = object;
        fence->reps = replicas;
        fence->rep_count = draw_flag(self) ? countof(replicas) : 0;
    } else if (table == &doc_past_table) {
        struct doc_past *past = object;
        past->version = (unsigned)draw_number(self, RULES_VERSION);
        past->summary = draw_text(self, DOC_PAST_TEXT_MAX);
    } else if (table == &delta_table) {
        struct delta *delta = object;
        for (size_t i = 0; i < delta->base_count; i++)
            ((struct doc_base *)delta->bases)[i].bundle = (struct hash){{3}};
    }
}

static inline void *fill_structs(struct filler *self, const struct field_table *table, size_t count)
{
    char *items = arena_take_array(self->arena, count, table->struct_size);
    for (size_t i = 0; i < count; i++)
        fill_struct(self, table, items + i * table->struct_size);
    return items;
}

/* Returns a delta that the caller frees with delta_fini(). Only a copy of it has correct hashes. */
static inline struct delta random_fields_delta(uint64_t seed, unsigned percent, bool exceeds_limits)
{
    struct filler filler = {
        .arena = arena_new(4096), .percent = percent, .exceeds_limits = exceeds_limits};
    rand_init(&filler.rand, seed);
    struct delta delta = {.arena = filler.arena};
    fill_struct(&filler, &delta_table, &delta);
    return delta;
}

#endif

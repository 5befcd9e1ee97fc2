/* For each link (a student or group that hands in), the old and new members are matched, which
 * leaves those who left and those who joined. Matching these two lists across all links gives the
 * moves. The remaining people are looked up in the whole old or new roster. */
#include "node/apps/assignments/moves.h"

#include "node/marks/table.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

const struct assignee **moves_origins(const struct assignment *before,
                                      const struct assignment *after)
{
    owned_table indexes = {0};
    const struct assignee **origins = mem_new_array(after->student_count + 1, sizeof(void *));
    for (uint32_t i = 0; i < before->student_count; i++)
        *table_at(&indexes, before->students[i].id) = i;
    for (size_t i = 0; i < after->student_count; i++) {
        uint32_t at = *table_at(&indexes, after->students[i].id);
        origins[i] = at == TABLE_NONE ? NULL : &before->students[at];
    }
    return origins;
}

/* A list of people, each with their student or group before and after the change. */
struct memberships {
    const struct person **people; /* an item becomes NULL once it is matched */
    struct holder {
        const struct assignee *before, *after;
    } *holders;
    size_t count, people_capacity, holder_capacity;
};

static void memberships_fini(struct memberships *self)
{
    free((void *)self->people);
    free(self->holders);
}
#define owned_memberships __attribute__((cleanup(memberships_fini))) struct memberships

static void add_members(struct memberships *self, const struct assignee *student,
                        struct holder holder)
{
    size_t total = self->count + student->member_count;
    self->people = mem_grow((void *)self->people, &self->people_capacity, total, sizeof(void *));
    self->holders = mem_grow(self->holders, &self->holder_capacity, total, sizeof holder);
    for (size_t m = 0; m < student->member_count; m++) {
        self->people[self->count] = &student->members[m];
        self->holders[self->count++] = holder;
    }
}

static bool is_same(const struct person *a, const struct person *b)
{
    return strcmp(a->name, b->name) == 0 && strcmp(a->email, b->email) == 0 &&
           strcmp(a->id, b->id) == 0 && strcmp(a->number, b->number) == 0;
}

/* A personal link never changes hands. */
static bool keeps_members(struct holder holder)
{
    bool keeps = holder.before && holder.before->member_count == holder.after->member_count;
    for (size_t m = 0; keeps && holder.after->is_group && m < holder.after->member_count; m++)
        keeps = is_same(&holder.before->members[m], &holder.after->members[m]);
    return keeps;
}

/* Adds the people who leave and join one link. */
static void compare_members(struct holder holder, struct memberships *left,
                            struct memberships *joined)
{
    size_t l = left->count, j = joined->count;
    add_members(joined, holder.after, holder);
    if (!holder.before)
        return;
    add_members(left, holder.before, holder);
    owned_mem struct people_match *matches =
        people_match(left->people + l, left->count - l, joined->people + j, joined->count - j);
    for (size_t m = 0; j + m < joined->count; m++)
        if (matches[m].known != PEOPLE_NONE)
            left->people[l + matches[m].known] = joined->people[j + m] = NULL;
    /* Within one group, a student number is enough to recognise a changed name. */
    for (; j < joined->count; j++) {
        uint64_t number = joined->people[j] ? people_number_key(joined->people[j]->number) : 0;
        for (size_t at = l; number && joined->people[j] && at < left->count; at++)
            if (left->people[at] && people_number_key(left->people[at]->number) == number)
                left->people[at] = joined->people[j] = NULL;
    }
}

static struct people_match *match_people(const struct memberships *known,
                                         const struct memberships *sought)
{
    return people_match(known->people, known->count, sought->people, sought->count);
}

/* Takes the people who join another link out of `left`. Returns the number of moves. */
static size_t put_joined(const struct memberships *joined, struct memberships *left,
                         const struct memberships *former, struct move *out)
{
    owned_mem struct people_match *moved = match_people(left, joined);
    owned_mem struct people_match *known = match_people(former, joined);
    size_t count = 0;
    for (size_t i = 0; i < joined->count; i++) {
        if (!joined->people[i])
            continue;
        struct move move = {.name = joined->people[i]->name,
                            .to = joined->holders[i].after,
                            .leaves = moved[i].known != PEOPLE_NONE};
        if (move.leaves) {
            assert(moved[i].known < left->count);
            move.from = left->holders[moved[i].known].before;
            left->people[moved[i].known] = NULL;
        } else if (known[i].known != PEOPLE_NONE) {
            assert(known[i].known < former->count);
            move.from = former->holders[known[i].known].before;
        }
        if (!move.leaves && move.from && !move.from->is_group && !move.to->is_group)
            continue; /* a namesake: no person gets two personal links */
        if (move.from || joined->holders[i].before)
            out[count++] = move;
    }
    return count;
}

static size_t put_left(const struct memberships *left, const struct memberships *present,
                       struct move *out)
{
    owned_mem struct people_match *known = match_people(present, left);
    size_t count = 0;
    for (size_t i = 0; i < left->count; i++)
        if (left->people[i])
            out[count++] = (struct move){
                .name = left->people[i]->name,
                .from = left->holders[i].before,
                .to = known[i].known == PEOPLE_NONE ? NULL : present->holders[known[i].known].after,
                .leaves = true};
    return count;
}

struct move *moves_find(const struct assignment *before, const struct assignment *after,
                        size_t *count)
{
    owned_mem const struct assignee **origins = moves_origins(before, after);
    owned_memberships former = {0};
    owned_memberships present = {0};
    owned_memberships left = {0};
    owned_memberships joined = {0};
    for (size_t i = 0; i < after->student_count; i++) {
        const struct holder holder = {origins[i], &after->students[i]};
        if (holder.before)
            add_members(&former, holder.before, holder);
        add_members(&present, holder.after, holder);
        if (!keeps_members(holder))
            compare_members(holder, &left, &joined);
    }
    struct move *moves = mem_new_array(joined.count + left.count + 1, sizeof *moves);
    *count = joined.count > 0 ? put_joined(&joined, &left, &former, moves) : 0;
    *count += left.count > 0 ? put_left(&left, &present, moves + *count) : 0;
    return moves;
}

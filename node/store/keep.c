#include "node/store/keep.h"

#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <stdlib.h>
#include <string.h>

static int by_turn(const void *a, const void *b)
{
    const struct keep_thing *x = *(struct keep_thing *const *)a;
    const struct keep_thing *y = *(struct keep_thing *const *)b;
    if (x->use != y->use)
        return x->use < y->use ? -1 : 1;
    if (x->used_s != y->used_s)
        return x->used_s < y->used_s ? -1 : 1;
    return (x > y) - (x < y); /* as they lie in memory: the same each time */
}

/* What all that is left could still give. */
static uint64_t left_to_give(struct keep_thing *const *things, size_t count)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < count; i++)
        bytes += things[i]->goes || things[i]->use == KEEP_NEEDED ? 0 : things[i]->bytes;
    return bytes;
}

uint64_t keep_choose(struct keep_thing **things, size_t count, const struct keep_rules *rules)
{
    uint64_t held[KEEP_GROUPS] = {0};
    uint64_t gone = 0;
    for (size_t i = 0; i < count; i++)
        if (things[i]->group != KEEP_FILES || things[i]->use != KEEP_NEEDED)
            held[things[i]->group] += things[i]->bytes;
    if (count > 0)
        qsort(things, count, sizeof(struct keep_thing *), by_turn);
    for (size_t i = 0; i < count; i++) {
        struct keep_thing *thing = things[i];
        uint64_t most = rules->most_bytes[thing->group];
        bool expires =
            thing->group == KEEP_FILES || (thing->group == KEEP_TREES && rules->expires_trees);
        bool is_old = expires && thing->used_s < rules->old_s;
        thing->goes =
            thing->use != KEEP_NEEDED && (is_old || (most > 0 && held[thing->group] > most));
        if (!thing->goes)
            continue;
        held[thing->group] -= thing->bytes;
        gone += thing->bytes;
    }
    bool is_in_vain = gone + left_to_give(things, count) < rules->enough_bytes;
    for (size_t i = 0; i < count && gone < rules->missing_bytes; i++) {
        if (things[i]->goes || things[i]->use == KEEP_NEEDED ||
            (is_in_vain && things[i]->use != KEEP_REMADE))
            continue;
        things[i]->goes = true;
        gone += things[i]->bytes;
    }
    return gone;
}

static int latest_first(const void *a, const void *b)
{
    const struct keep_run *x = *(struct keep_run *const *)a;
    const struct keep_run *y = *(struct keep_run *const *)b;
    int order = strcmp(x->name, y->name);
    return order ? order : u64_compare(y->order_ms, x->order_ms);
}

void keep_mark_latest(struct keep_run *runs, size_t count)
{
    owned_mem struct keep_run **order = mem_new_array(count + 1, sizeof(struct keep_run *));
    for (size_t i = 0; i < count; i++)
        order[i] = &runs[i];
    if (count > 0)
        qsort(order, count, sizeof(struct keep_run *), latest_first);
    for (size_t i = 0; i < count; i++)
        order[i]->is_latest = i == 0 || strcmp(order[i - 1]->name, order[i]->name) != 0;
}

static int by_age(const void *a, const void *b)
{
    const struct keep_run *x = *(struct keep_run *const *)a;
    const struct keep_run *y = *(struct keep_run *const *)b;
    if (x->is_latest != y->is_latest)
        return x->is_latest ? 1 : -1;
    return u64_compare(x->created_ms, y->created_ms);
}

size_t keep_choose_runs(struct keep_run *runs, size_t count, const struct keep_run_rules *rules)
{
    owned_mem struct keep_run **order = mem_new_array(count + 1, sizeof(struct keep_run *));
    uint64_t held = 0;
    size_t gone = 0;
    keep_mark_latest(runs, count);
    for (size_t i = 0; i < count; i++) {
        order[i] = &runs[i];
        runs[i].goes = !runs[i].is_open && runs[i].created_ms < rules->old_ms;
        held += runs[i].goes ? 0 : runs[i].bytes;
        gone += runs[i].goes;
    }
    if (count > 0)
        qsort(order, count, sizeof(struct keep_run *), by_age);
    for (size_t i = 0; i < count && rules->most_bytes > 0 && held > rules->most_bytes; i++) {
        if (order[i]->goes || order[i]->is_open)
            continue;
        order[i]->goes = true;
        held -= order[i]->bytes;
        gone++;
    }
    return gone;
}

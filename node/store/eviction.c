/* The eviction policy: least recently used, within ranks of value (`use`).
 *
 * A first pass over the sorted items chooses those that have expired or exceed their group's limit.
 * A second pass chooses more until the missing disk space is covered, but skips the groups whose
 * loss would gain no real room. The documents of evaluations are chosen separately, by age and
 * total size. */
#include "node/store/eviction.h"

#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <stdlib.h>
#include <string.h>

static int compare_eviction_order(const void *a, const void *b)
{
    const struct eviction_item *x = *(struct eviction_item *const *)a;
    const struct eviction_item *y = *(struct eviction_item *const *)b;
    if (x->use != y->use)
        return x->use < y->use ? -1 : 1;
    if (x->used_s != y->used_s)
        return x->used_s < y->used_s ? -1 : 1;
    return (x > y) - (x < y); /* addresses break ties, so that the order is repeatable */
}

/* Decides for each group whether evicting its remaining items gains real room. */
static void judge_groups(struct eviction_item *const *items, size_t count,
                         const struct eviction_rules *rules, bool gains_room[EVICTION_GROUPS])
{
    uint64_t files = 0, others = 0;
    for (size_t i = 0; i < count; i++) {
        if (items[i]->use == EVICTION_NEVER)
            continue;
        if (items[i]->group == EVICTION_FILES && !items[i]->is_chosen)
            files += items[i]->bytes;
        else
            others += items[i]->bytes;
    }
    bool is_enough = files + others >= rules->enough_bytes;
    gains_room[EVICTION_TREES] = true;
    gains_room[EVICTION_ENVIRONMENTS] = is_enough;
    gains_room[EVICTION_FILES] =
        is_enough && (files >= rules->worthwhile_bytes || others < rules->enough_bytes);
}

uint64_t eviction_choose(struct eviction_item **items, size_t count,
                         const struct eviction_rules *rules)
{
    uint64_t kept_bytes[EVICTION_GROUPS] = {0};
    uint64_t evicted = 0;
    for (size_t i = 0; i < count; i++)
        if (items[i]->group != EVICTION_FILES || items[i]->use != EVICTION_NEVER)
            kept_bytes[items[i]->group] += items[i]->bytes;
    if (count > 0)
        qsort(items, count, sizeof(struct eviction_item *), compare_eviction_order);
    for (size_t i = 0; i < count; i++) {
        struct eviction_item *item = items[i];
        uint64_t limit = rules->max_bytes[item->group];
        bool expires = item->group == EVICTION_FILES ||
                       (item->group == EVICTION_TREES && rules->expires_trees);
        bool is_old = expires && item->used_s < rules->cutoff_s;
        item->is_chosen = item->use != EVICTION_NEVER &&
                          (is_old || (limit > 0 && kept_bytes[item->group] > limit));
        if (!item->is_chosen)
            continue;
        kept_bytes[item->group] -= item->bytes;
        evicted += item->bytes;
    }
    bool gains_room[EVICTION_GROUPS];
    judge_groups(items, count, rules, gains_room);
    for (size_t i = 0; i < count && evicted < rules->missing_bytes; i++) {
        if (items[i]->is_chosen || items[i]->use == EVICTION_NEVER || !gains_room[items[i]->group])
            continue;
        items[i]->is_chosen = true;
        evicted += items[i]->bytes;
    }
    return evicted;
}

static int compare_name_then_newest(const void *a, const void *b)
{
    const struct eviction_eval *x = *(struct eviction_eval *const *)a;
    const struct eviction_eval *y = *(struct eviction_eval *const *)b;
    int order = strcmp(x->name, y->name);
    return order ? order : u64_compare(y->order_ms, x->order_ms);
}

void eviction_mark_latest(struct eviction_eval *runs, size_t count)
{
    owned_mem struct eviction_eval **order =
        mem_new_array(count + 1, sizeof(struct eviction_eval *));
    for (size_t i = 0; i < count; i++)
        order[i] = &runs[i];
    if (count > 0)
        qsort(order, count, sizeof(struct eviction_eval *), compare_name_then_newest);
    for (size_t i = 0; i < count; i++)
        order[i]->is_latest = i == 0 || strcmp(order[i - 1]->name, order[i]->name) != 0;
}

static int compare_expiry_order(const void *a, const void *b)
{
    const struct eviction_eval *x = *(struct eviction_eval *const *)a;
    const struct eviction_eval *y = *(struct eviction_eval *const *)b;
    if (x->is_latest != y->is_latest)
        return x->is_latest ? 1 : -1;
    return u64_compare(x->created_ms, y->created_ms);
}

size_t eviction_choose_evals(struct eviction_eval *runs, size_t count,
                             const struct eviction_eval_rules *rules)
{
    owned_mem struct eviction_eval **order =
        mem_new_array(count + 1, sizeof(struct eviction_eval *));
    uint64_t kept_bytes = 0;
    size_t evicted = 0;
    eviction_mark_latest(runs, count);
    for (size_t i = 0; i < count; i++) {
        order[i] = &runs[i];
        runs[i].is_chosen = !runs[i].is_open && runs[i].created_ms < rules->cutoff_ms;
        kept_bytes += runs[i].is_chosen ? 0 : runs[i].bytes;
        evicted += runs[i].is_chosen;
    }
    if (count > 0)
        qsort(order, count, sizeof(struct eviction_eval *), compare_expiry_order);
    for (size_t i = 0; i < count && rules->max_bytes > 0 && kept_bytes > rules->max_bytes; i++) {
        if (order[i]->is_chosen || order[i]->is_open)
            continue;
        order[i]->is_chosen = true;
        kept_bytes -= order[i]->bytes;
        evicted++;
    }
    return evicted;
}

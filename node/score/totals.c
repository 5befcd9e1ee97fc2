#include "node/score/totals.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

/* ---- how many different ones ----------------------------------------------------------------- */

struct totals_count {
    uint64_t value; /* 0: free */
    uint64_t times; /* 0: it was taken out */
};

static struct totals_count *place_in(const struct totals_bag *self, uint64_t value)
{
    size_t at = (size_t)(value * UINT64_C(0x9e3779b97f4a7c15) >> 32) & (self->room - 1);
    while (self->counts[at].value && self->counts[at].value != value)
        at = (at + 1) & (self->room - 1);
    return &self->counts[at];
}

static void grow(struct totals_bag *self)
{
    struct totals_bag fresh = {.room = self->room ? self->room * 2 : 64};
    fresh.counts = mem_new_array(fresh.room, sizeof *fresh.counts);
    for (size_t i = 0; i < self->room; i++) {
        if (self->counts[i].times == 0)
            continue;
        *place_in(&fresh, self->counts[i].value) = self->counts[i];
        fresh.used++;
    }
    fresh.different = self->different;
    free(self->counts);
    *self = fresh;
}

/* A hash of 0 is as good as one of 1. */
static void count(struct totals_bag *self, const uint64_t *values, size_t value_count, bool is_more)
{
    for (size_t i = 0; i < value_count; i++) {
        if ((self->used + 1) * 4 > self->room * 3)
            grow(self);
        struct totals_count *at = place_in(self, values[i] ? values[i] : 1);
        assert(is_more || at->times > 0);
        self->used += at->value == 0;
        at->value = values[i] ? values[i] : 1;
        self->different += is_more && at->times == 0;
        at->times += is_more ? 1 : UINT64_MAX;
        self->different -= !is_more && at->times == 0;
    }
}

/* ---- nodes ----------------------------------------------------------------------------------- */

static struct totals_node *node_of(struct totals *self, const char *name)
{
    size_t low = 0, high = self->node_count;
    while (low < high) {
        size_t mid = low + (high - low) / 2;
        int order = strcmp(self->nodes[mid].name, name);
        if (order == 0)
            return &self->nodes[mid];
        if (order < 0)
            low = mid + 1;
        else
            high = mid;
    }
    self->nodes = mem_resize(self->nodes, self->node_count + 1, sizeof *self->nodes);
    memmove(&self->nodes[low + 1], &self->nodes[low],
            (self->node_count - low) * sizeof *self->nodes);
    self->nodes[low] = (struct totals_node){.name = mem_strdup(name)};
    self->node_count++;
    return &self->nodes[low];
}

static size_t place_of(const struct totals_node *self, uint64_t id)
{
    size_t low = 0, high = self->evaluation_count;
    while (low < high) {
        size_t mid = low + (high - low) / 2;
        if (self->evaluations[mid] < id)
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

static void add_evaluation(struct totals_node *self, uint64_t id)
{
    size_t at = place_of(self, id);
    self->evaluations = mem_grow(self->evaluations, &self->evaluation_room,
                                 self->evaluation_count + 1, sizeof *self->evaluations);
    memmove(&self->evaluations[at + 1], &self->evaluations[at],
            (self->evaluation_count++ - at) * sizeof *self->evaluations);
    self->evaluations[at] = id;
}

static void take_evaluation(struct totals_node *self, uint64_t id)
{
    size_t at = place_of(self, id);
    assert(at < self->evaluation_count && self->evaluations[at] == id);
    memmove(&self->evaluations[at], &self->evaluations[at + 1],
            (--self->evaluation_count - at) * sizeof *self->evaluations);
}

static void count_node(struct totals *self, uint64_t id, const struct share_node *share,
                       bool is_more)
{
    const uint64_t sign = is_more ? 1 : UINT64_MAX; /* unsigned numbers go round */
    self->passed += sign * share->passed;
    self->failed += sign * share->failed;
    if (!share->name[0])
        return;
    struct totals_node *node = node_of(self, share->name);
    node->passed += sign * share->passed;
    node->failed += sign * share->failed;
    node->modules += sign * share->modules;
    count(&node->projects, share->projects, share->project_count, is_more);
    if (is_more)
        add_evaluation(node, id);
    else
        take_evaluation(node, id);
}

static void count_share(struct totals *self, uint64_t id, const struct share *share, bool is_more)
{
    self->evaluations += is_more ? 1 : UINT64_MAX;
    count(&self->projects, share->projects, share->project_count, is_more);
    for (size_t i = 0; i < share->node_count; i++)
        count_node(self, id, &share->nodes[i], is_more);
}

void totals_add(struct totals *self, uint64_t id, const struct share *share)
{
    count_share(self, id, share, true);
}

void totals_take(struct totals *self, uint64_t id, const struct share *share)
{
    count_share(self, id, share, false);
}

void totals_fini(struct totals *self)
{
    for (size_t i = 0; i < self->node_count; i++) {
        free(self->nodes[i].name);
        free(self->nodes[i].projects.counts);
        free(self->nodes[i].evaluations);
    }
    free(self->nodes);
    free(self->projects.counts);
    *self = (struct totals){0};
}

/* The lists are sorted arrays in memory, which are built at the start. An entry remembers its lists
 * and its time in them, so it can be taken out after its document has changed. */
#include "node/store/lists.h"

#include "node/doc/review_id.h"
#include "node/store/store_inner.h"
#include "proto/base/array.h"
#include "proto/base/u64.h"

#include <assert.h>
#include <ctype.h>
#include <string.h>

struct place {
    uint64_t order_ms, id;
};

static struct place get_place(const struct entry *entry)
{
    return (struct place){entry->listed_ms, entry->shown.id};
}

static int compare_places(struct place a, struct place b)
{
    return a.order_ms != b.order_ms ? u64_compare(a.order_ms, b.order_ms) : u64_compare(a.id, b.id);
}

static int compare_with_entry(const void *place, const void *entry)
{
    return compare_places(*(const struct place *)place, get_place(*(struct entry *const *)entry));
}

static size_t count_older(const struct list *list, struct place place)
{
    return array_lower_bound(&place, list->entries, list->count, sizeof(struct entry *),
                             compare_with_entry);
}

static struct list *find_list(struct store *self, enum list_facet facet, uint64_t value)
{
    return &self->lists[facet][value % LISTS_PER_FACET];
}

uint64_t list_hash_text(const char *text) { return hash_u64(text, strlen(text)); }

/* ---- filing ---------------------------------------------------------------------------------- */

static void add_entry(struct store *self, struct entry *entry, enum list_facet facet,
                      uint64_t value)
{
    struct list *list = entry->lists[facet] = find_list(self, facet, value);
    size_t at = count_older(list, get_place(entry));
    array_append(list->entries, list->count, list->capacity, entry);
    memmove(&list->entries[at + 1], &list->entries[at],
            (list->count - 1 - at) * sizeof(struct entry *));
    list->entries[at] = entry;
}

void store_unlist(struct entry *entry)
{
    for (size_t facet = 0; facet < LIST_FACETS; facet++) {
        struct list *list = steal_ptr(&entry->lists[facet]);
        if (!list)
            continue;
        size_t at = count_older(list, get_place(entry));
        assert(at < list->count && list->entries[at] == entry);
        list->count--;
        memmove(&list->entries[at], &list->entries[at + 1],
                (list->count - at) * sizeof(struct entry *));
    }
}

uint64_t list_hash_repository(const char *url)
{
    owned_buf start = BUF_INIT; /* "https://host/owner/name" */
    for (unsigned slashes = 0; *url && (*url != '/' || ++slashes < 5); url++)
        buf_putc(&start, (char)tolower((unsigned char)*url));
    return list_hash_text(buf_str(&start));
}

void store_relist(struct store *self, struct entry *entry)
{
    const struct store_entry *shown = &entry->shown;
    store_unlist(entry);
    entry->listed_ms = shown->order_ms;
    if (!entry->final) {
        add_entry(self, entry, entry_has_facts(entry) ? LIST_FACTS : LIST_OPEN, 0);
        return;
    }
    if (entry->is_gone || shown->is_search || entry_is_kept(entry))
        return;
    add_entry(self, entry, LIST_LIMITED, shown->user.is_limited);
    add_entry(self, entry, LIST_USER, shown->user.id);
    add_entry(self, entry, LIST_STATUS, shown->status);
    add_entry(self, entry, LIST_NAME, list_hash_text(shown->name));
    add_entry(self, entry, LIST_REVIEW, review_id(shown->origin));
    if (shown->by)
        add_entry(self, entry, LIST_BY, list_hash_text(shown->by));
    if (shown->url || shown->projects > 1)
        add_entry(self, entry, LIST_SUBJECT,
                  shown->url ? list_hash_repository(shown->url) : list_hash_text(shown->name));
}

void store_free_lists(struct store *self)
{
    for (size_t facet = 0; facet < LIST_FACETS; facet++)
        for (size_t i = 0; i < LISTS_PER_FACET; i++)
            free(self->lists[facet][i].entries);
}

/* ---- reading --------------------------------------------------------------------------------- */

void list_union_fini(struct list_union *self)
{
    free(self->lists);
    *self = (struct list_union){.store = self->store};
}

void list_union_add(struct list_union *self, enum list_facet facet, uint64_t value)
{
    const struct list *list = find_list(self->store, facet, value);
    array_append(self->lists, self->count, self->capacity, list);
    self->length += list->count;
}

static struct entry *find_newest(const struct list_union *self, struct place before)
{
    struct entry *newest = NULL;
    for (size_t i = 0; i < self->count; i++) {
        size_t older = count_older(self->lists[i], before);
        struct entry *entry = older > 0 ? self->lists[i]->entries[older - 1] : NULL;
        if (entry && (!newest || compare_places(get_place(entry), get_place(newest)) > 0))
            newest = entry;
    }
    return newest;
}

void list_union_each(const struct list_union *self, uint64_t before_ms, uint64_t before_id,
                     store_each_fn *fn, void *arg)
{
    struct entry *entry = find_newest(self, (struct place){before_ms, before_id});
    for (; entry; entry = find_newest(self, get_place(entry))) {
        if (!entry_is_shown(entry))
            continue;
        entry_derive(entry);
        if (!fn(arg, &entry->shown))
            return;
    }
}

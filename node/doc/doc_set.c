/* The sets are one sorted array. Their texts stay in one arena, since a set is rarely replaced. */
#include "node/doc/doc_set.h"

#include "node/doc/doc_part.h"
#include "node/doc/doc_tables.h"
#include "proto/base/mem.h"
#include "proto/base/message.h"
#include "proto/base/u64.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define SET_BYTES 48 /* that a set counts for, besides its texts */

static_assert(offsetof(struct doc_set, list) == 0, "sets are compared by their first field");

static size_t count_bytes(const struct doc_set *set)
{
    return SET_BYTES + strlen(set->versions) + (set->left_out ? strlen(set->left_out) : 0) +
           (set->older ? strlen(set->older) : 0) +
           (set->repair.kind ? strlen(set->repair.text) : 0);
}

uint64_t doc_set_id(const struct doc_set *set)
{
    owned_mem char *text = mem_printf("%s\n%s", set->versions, set->left_out ? set->left_out : "");
    return hash_u64(text, strlen(text)) | 1;
}

static struct doc_sets get_merged(const struct doc *doc)
{
    return (struct doc_sets){doc->sets, doc->set_count};
}

struct doc_sets doc_own_sets(const struct doc *doc)
{
    return doc->seal ? doc->seal->sets : get_merged(doc);
}

const struct doc_set *doc_sets_find(struct doc_sets sets, uint64_t list)
{
    return sets.count > 0
               ? bsearch(&list, sets.items, sets.count, sizeof *sets.items, u64_compare_items)
               : NULL;
}

const struct doc_set *doc_find_set(const struct doc *doc, uint64_t list, bool *is_inherited)
{
    const struct doc_set *own = doc_sets_find(get_merged(doc), list);
    const struct doc_set *inherited = own || !doc->req ? NULL : doc_sets_find(doc->req->sets, list);
    if (is_inherited)
        *is_inherited = inherited != NULL;
    return own ? own : inherited;
}

bool doc_has_room_for_set(const struct doc *doc, const struct doc_set *set)
{
    size_t bytes = count_bytes(set);
    for (size_t i = 0; i < doc->set_count; i++)
        bytes += count_bytes(&doc->sets[i]);
    return strlen(set->versions) <= DOC_VERSIONS_MAX && bytes <= DOC_SETS_BYTES_MAX;
}

bool doc_has_failed_to_start(const struct doc *doc, uint32_t p)
{
    const struct doc_plan *plan = doc_plan(doc, p);
    const struct doc_rec *rec = plan && plan->module_count > 0 ? doc_counted(doc, p, 0) : NULL;
    owned_mem char *found =
        rec && rec->codes ? message_find(MESSAGE_NO_START, rec->codes, NULL) : NULL;
    return found != NULL;
}

/* Appends the ids of the sets with which pytest could not start, as uint64_t. */
static void list_broken_sets(const struct doc *doc, struct buf *ids)
{
    for (uint32_t p = 0; p < doc->req->project_count; p++) {
        const struct doc_plan *plan = doc_plan(doc, p);
        if (doc_has_failed_to_start(doc, p) && plan->use_count > 0)
            buf_append(ids, &plan->uses[0].set, sizeof plan->uses[0].set);
    }
}

struct doc_set *doc_bequeath_sets(const struct doc *doc, struct doc_sets *out)
{
    struct doc_sets own = doc_own_sets(doc), inherited = doc->req->sets;
    struct doc_set *all = mem_new_array(own.count + inherited.count + 1, sizeof *all);
    size_t count = 0, bytes = 0;
    owned_buf broken = BUF_INIT;
    list_broken_sets(doc, &broken);
    for (size_t i = 0; i < own.count + inherited.count; i++) {
        struct doc_set set = i < own.count ? own.items[i] : inherited.items[i - own.count];
        if ((i >= own.count && doc_sets_find(own, set.list)) ||
            memmem(buf_str(&broken), broken.len, &set.id, sizeof set.id))
            continue;
        set.lost = NULL;
        set.is_aged = false;
        bytes += count_bytes(&set);
        if (i < own.count || bytes <= DOC_SETS_BYTES_MAX)
            all[count++] = set;
    }
    qsort(all, count, sizeof *all, u64_compare_items);
    *out = (struct doc_sets){all, count};
    return all;
}

/* A plan that was copied from another evaluation has no leader, and keeps its results. But the
 * controls of a student's attempt must have run with the student's versions. */
bool doc_plan_fits_sets(const struct doc *doc, const struct doc_plan *plan)
{
    if (plan->ballot.owner == 0 && doc->req->hand_in.student == 0)
        return true;
    for (size_t i = 0; i < plan->use_count; i++) {
        const struct doc_set *set = doc_find_set(doc, plan->uses[i].list, NULL);
        if (plan->uses[i].set != (set ? set->id : 0))
            return false;
    }
    return true;
}

static uint64_t digest(const struct doc *doc, const struct doc_set *set)
{
    owned_buf text = BUF_INIT;
    return doc_part_dig(&text, 'v', &(struct delta){.id = doc->id, .sets = {set, 1}});
}

bool doc_has_set(const struct doc *doc, const struct doc_set *set)
{
    const struct doc_set *old = doc_sets_find(get_merged(doc), set->list);
    if (old && old->chosen_ms == set->chosen_ms)
        return digest(doc, old) >= digest(doc, set);
    return old && old->chosen_ms < set->chosen_ms;
}

static void join_set(struct doc *doc, const struct doc_set *set)
{
    const struct doc_set *old = doc_sets_find(get_merged(doc), set->list);
    size_t at = old ? (size_t)(old - doc->sets) : doc->set_count++;
    uint64_t change = digest(doc, set) ^ (old ? digest(doc, old) : 0);
    doc->sets = mem_resize(doc->sets, doc->set_count, sizeof *doc->sets);
    for (; at > 0 && doc->sets[at - 1].list > set->list; at--)
        doc->sets[at] = doc->sets[at - 1];
    doc->sets[at] = *set;
    doc->sets_dig ^= change;
    doc->digest ^= change;
}

bool doc_join_sets(struct doc *doc, struct doc_sets sets)
{
    bool is_new = false;
    for (size_t i = 0; i < sets.count; i++) {
        if (doc_has_set(doc, &sets.items[i]))
            continue;
        if (!doc->sets_arena)
            doc->sets_arena = arena_new(1024);
        join_set(doc, fields_clone(&doc_set_table, &sets.items[i], 1, doc->sets_arena));
        is_new = true;
    }
    return is_new;
}

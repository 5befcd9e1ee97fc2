#include "node/mesh/member_list.h"

#include "proto/base/byid.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

static const char *const status_names[] = {
    [WIRE_ACTIVE] = "active", [WIRE_STOPPED] = "stopped", [WIRE_RETIRED] = "retired"};

void member_list_fini(struct member_list *self)
{
    for (size_t i = 0; i < self->count; i++)
        free(self->members[i]);
    free(self->members);
    *self = (struct member_list){0};
}

struct listed_member *member_list_find(const struct member_list *self, uint64_t id)
{
    return byid_find(self->members, self->count, id);
}

/* ---- changes --------------------------------------------------------------------------------- */

static bool is_evicted_before(const struct listed_member *a, const struct listed_member *b)
{
    return a->status != b->status ? a->status > b->status : a->down_ms < b->down_ms;
}

static void evict_one(struct member_list *self)
{
    owned_mem struct listed_member *first = NULL;
    for (size_t i = 0; i < self->count; i++)
        if (!self->members[i]->is_live && (!first || is_evicted_before(self->members[i], first)))
            first = self->members[i];
    if (first)
        byid_remove(self->members, &self->count, first->id);
}

static struct listed_member *add_member(struct member_list *self, uint64_t id)
{
    struct listed_member *member = mem_new(sizeof *member);
    member->id = id;
    if (self->count >= WIRE_ABSENT_MAX)
        evict_one(self);
    self->members = byid_add(self->members, &self->count, &self->capacity, member);
    return member;
}

static bool is_newer(const struct wire_absent_node *entry, const struct listed_member *than)
{
    if (entry->gen != than->gen)
        return entry->gen > than->gen;
    return entry->returns != than->returns ? entry->returns > than->returns
                                           : entry->status > than->status;
}

static void copy_labels(struct listed_member *member, const struct wire_absent_node *entry)
{
    member->addr = entry->addr;
    (void)snprintf(member->name, sizeof member->name, "%s", entry->name);
    (void)snprintf(member->address, sizeof member->address, "%s", entry->address);
}

static void copy_entry(struct member_list *self, struct listed_member *member,
                       const struct wire_absent_node *entry, uint64_t now_ms)
{
    member->gen = entry->gen;
    member->returns = entry->returns;
    member->status = entry->status;
    member->down_ms = (int64_t)now_ms - (int64_t)entry->down_s * 1000;
    copy_labels(member, entry);
    self->has_changed = true;
}

/* A full list takes no further entries from others: two lists would replace each other's entries
 * without end. */
void member_list_merge(struct member_list *self, const struct wire_absent_node *entry,
                       uint64_t now_ms)
{
    struct listed_member *member = member_list_find(self, entry->node);
    if (member ? is_newer(entry, member) : self->count < WIRE_ABSENT_MAX)
        copy_entry(self, member ? member : add_member(self, entry->node), entry, now_ms);
}

void member_list_observe(struct member_list *self, const struct wire_member *member,
                         uint64_t now_ms)
{
    bool is_live = member->st <= WIRE_STATE_SUSPECT;
    struct wire_absent_node entry = {.node = id_node_short(&member->node),
                                     .gen = member->gen,
                                     .status =
                                         member->st == WIRE_STATE_LEFT ? WIRE_STOPPED : WIRE_ACTIVE,
                                     .addr = member->addr,
                                     .name = member->name,
                                     .address = member->address};
    struct listed_member *known = member_list_find(self, entry.node);
    if (!known)
        known = add_member(self, entry.node);
    if (known->gen == entry.gen) {
        bool has_returned = is_live && !known->is_live && known->status == WIRE_RETIRED;
        entry.returns = known->returns + has_returned;
        self->has_changed |= wire_addr_compare(&known->addr, &entry.addr) != 0;
        copy_labels(known, &entry); /* SWIM may learn them after the generation */
    }
    if (is_newer(&entry, known))
        copy_entry(self, known, &entry, now_ms);
    if (known->is_live == is_live)
        return;
    known->is_live = is_live;
    known->down_ms = (int64_t)now_ms;
    self->has_changed = true;
}

void member_list_raise(struct member_list *self, struct listed_member *member,
                       enum wire_status status)
{
    if (status <= member->status)
        return;
    member->status = status;
    self->has_changed = true;
}

/* ---- queries --------------------------------------------------------------------------------- */

struct wire_absent_node member_list_export(const struct listed_member *member, uint64_t now_ms)
{
    uint64_t down_s = (uint64_t)((int64_t)now_ms - member->down_ms) / 1000;
    return (struct wire_absent_node){.node = member->id,
                                     .gen = member->gen,
                                     .returns = member->returns,
                                     .status = member->status,
                                     .down_s = (uint32_t)u64_min(down_s, UINT32_MAX),
                                     .addr = member->addr,
                                     .name = member->name,
                                     .address = member->address};
}

enum wire_status member_list_lowest(const struct member_list *self)
{
    enum wire_status lowest = WIRE_RETIRED;
    for (size_t i = 0; i < self->count; i++) {
        if (self->members[i]->is_live)
            return WIRE_ACTIVE;
        if (self->members[i]->status < lowest)
            lowest = self->members[i]->status;
    }
    return lowest;
}

/* ---- the stored form ------------------------------------------------------------------------- */

void member_list_write(const struct member_list *self, uint64_t now_ms, uint64_t wall_ms,
                       struct buf *out)
{
    for (size_t i = 0; i < self->count; i++) {
        struct wire_absent_node entry = member_list_export(self->members[i], now_ms);
        uint64_t down_at = wall_ms / 1000 - u64_min(entry.down_s, wall_ms / 1000);
        char addr[WIRE_ADDR_TEXT];
        buf_printf(out, "%s %016" PRIx64 " %s %" PRIu64 " %" PRIu32 " %" PRIu64 " %s %s\n",
                   wire_addr_format(&entry.addr, addr), entry.node, status_names[entry.status],
                   entry.gen, entry.returns, self->members[i]->is_live ? 0 : down_at, entry.address,
                   entry.name);
    }
}

/* Returns the next field of the line, or "" after its end. */
static const char *take_field(char **line) { return *line ? strsep(line, " ") : ""; }

static bool parse_line(char *line, uint64_t wall_s, struct wire_absent_node *out)
{
    const char *addr = take_field(&line);
    out->node = strtoull(take_field(&line), NULL, 16);
    const char *status = take_field(&line);
    for (size_t i = 0; i < countof(status_names); i++)
        if (strcmp(status, status_names[i]) == 0)
            out->status = (enum wire_status)i;
    out->gen = strtoull(take_field(&line), NULL, 10);
    out->returns = (uint32_t)strtoul(take_field(&line), NULL, 10);
    uint64_t down_at = strtoull(take_field(&line), NULL, 10);
    if (down_at > 0 && down_at < wall_s)
        out->down_s = (uint32_t)u64_min(wall_s - down_at, UINT32_MAX);
    out->address = line ? take_field(&line) : addr;
    out->name = line ? line : "";
    return out->node != 0 && wire_addr_parse(addr, &out->addr) && wire_addr_is_set(&out->addr) &&
           wire_text_ok(out->name, WIRE_NAME_MAX) && wire_text_ok(out->address, WIRE_ADDRESS_MAX);
}

void member_list_read(struct member_list *self, const char *text, uint64_t now_ms, uint64_t wall_ms)
{
    owned_mem char *copy = mem_strdup(text);
    for (char *rest = copy; rest;) {
        struct wire_absent_node entry = {0};
        if (parse_line(strsep(&rest, "\r\n"), wall_ms / 1000, &entry))
            member_list_merge(self, &entry, now_ms);
    }
}

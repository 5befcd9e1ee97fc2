/* member_list: the other full nodes of the mesh, whether they run or not. SWIM's table begins empty
 * in each process, but this list is stored. Pure.
 *
 *   ACTIVE ── stops in order ──> STOPPED ── will not return ──> RETIRED
 *
 * An active member that is not live is dead, or was not seen since this node started. Lists merge
 * by keeping the larger (gen, returns, status) of each member, so a new process is a member again.
 * Retired entries stay, or an old list would bring them back. */
#ifndef NODE_MESH_MEMBER_LIST_H
#define NODE_MESH_MEMBER_LIST_H

#include "proto/base/buf.h"
#include "proto/wire/message.h"

struct listed_member {
    uint64_t id; /* Must be first: the key for byid_find(). */
    uint64_t gen;
    uint32_t returns; /* How often this process came back after it was retired. */
    enum wire_status status;
    bool is_live;    /* Alive or suspected. It then counts as a member, whatever its status. */
    int64_t down_ms; /* Since when it is not live; monotonic, and perhaps before this process. */
    struct wire_addr addr;
    char name[WIRE_NAME_MAX + 1];
    char address[WIRE_ADDRESS_MAX + 1];
};

/* A zeroed list is empty. At WIRE_ABSENT_MAX entries, a new one replaces the oldest entry of the
 * highest status that is not live. */
struct member_list {
    struct listed_member **members; /* Owned; sorted by id. */
    size_t count, capacity;
    bool has_changed; /* Set by each change; the caller stores the list and clears it. */
};

void member_list_fini(struct member_list *self);

/* Returns the borrowed entry, or NULL. */
struct listed_member *member_list_find(const struct member_list *self, uint64_t id);

/* Records SWIM's view of another full node. */
void member_list_observe(struct member_list *self, const struct wire_member *member,
                         uint64_t now_ms);

/* Merges an entry of another list. */
void member_list_merge(struct member_list *self, const struct wire_absent_node *entry,
                       uint64_t now_ms);

/* Raises the status of one of the list's members, unless it is higher already. */
void member_list_raise(struct member_list *self, struct listed_member *member,
                       enum wire_status status);

/* Returns the entry for another list. It borrows the member's texts. */
struct wire_absent_node member_list_export(const struct listed_member *member, uint64_t now_ms);

/* Returns the lowest status, with live members as active; WIRE_RETIRED for an empty list. */
enum wire_status member_list_lowest(const struct member_list *self);

/* Says whether a member is neither live nor retired. */
static inline bool member_list_is_absent(const struct listed_member *member)
{
    return !member->is_live && member->status != WIRE_RETIRED;
}

/* The stored form has a line for each member:
 *
 *     MESH_ADDRESS ID STATUS GEN RETURNS DOWN_AT HTTP_ADDRESS NAME
 *
 * DOWN_AT is in seconds of the wall clock, or 0 for a live member. Formats before 7 have the first
 * two fields, and only active members. Reading merges, and skips the lines without a valid id. */
void member_list_write(const struct member_list *self, uint64_t now_ms, uint64_t wall_ms,
                       struct buf *out);
void member_list_read(struct member_list *self, const char *text, uint64_t now_ms,
                      uint64_t wall_ms);

#endif

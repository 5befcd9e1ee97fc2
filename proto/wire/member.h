/* member: what a node says of itself, and the order in which such records win.
 *
 * The table of members is a map from node to the largest record, by (gen, ver, st). Only the node
 * itself mints (gen, ver), and its attributes travel with them; so tables are joined by taking the
 * larger, in any order, over any path. (SWIM: Das, Gupta, Motivala 2002, with a persisted
 * generation in the incarnation.) */
#ifndef WIRE_MEMBER_H
#define WIRE_MEMBER_H

#include "proto/base/id.h"
#include "proto/wire/addr.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define WIRE_NAME_MAX    63  /* bytes, as is the next one */
#define WIRE_ADDRESS_MAX 300 /* host:port as shown to people */

/* The version of the protocol. Each release has its own, so that nodes of different releases refuse
 * each other. They still see each other as members, in order to report why they share no work or
 * data. So the datagrams of membership and HELLO must stay readable for all releases. */
#define WIRE_VERSION 13

/* In the order in which they win inside one (gen, ver). */
enum wire_state {
    WIRE_STATE_ALIVE,
    WIRE_STATE_SUSPECT,
    WIRE_STATE_DEAD,
    WIRE_STATE_LEFT,
    WIRE_STATE_COUNT
};

/* "alive", "suspect", …; static. */
const char *wire_state_name(enum wire_state state);

enum wire_flag {
    WIRE_FLAG_DRAINING = 1, /* takes no new work */
    WIRE_FLAG_FULL = 2,     /* because its disk is full; with the one above */
    WIRE_FLAG_WORKER = 4,   /* only runs tests; never changes for a node id */
    WIRE_FLAG_SICK = 8,     /* failed its self-check: has no slots, but still stores and leads */
};

enum wire_architecture { WIRE_X86_64 = 1, WIRE_AARCH64, WIRE_OTHER_ARCHITECTURE };

/* Each field but `slots` is 0 if it is unknown. */
struct wire_caps {
    uint16_t slots;
    uint8_t python;       /* the minor version of the default Python 3 */
    uint8_t architecture; /* enum wire_architecture */
    uint8_t tier;         /* of the sandbox, a letter */
    uint32_t compilers;   /* a bit for each row of runner/languages/languages.c */
    uint32_t services;    /* a set as in runner/services/services.h */
    uint64_t pythons;     /* a bit for each minor version */
    uint32_t release;     /* of testmesh, three digits for each part: 0.2.0 is 2000 */
    uint32_t free_mib;    /* on the disk of the data folder, within about a tenth */
    uint32_t losses;      /* open entries of its list of losses */
    uint32_t hosts, tokens; /* keyed digests of these settings; no response may show them */
};

/* Texts are NUL-terminated UTF-8 without control characters, never NULL on what was decoded; NULL
 * is written as "". A decoded record borrows them from its message. */
struct wire_member {
    struct id_node node; /* id_node_short() names it everywhere else */
    uint64_t gen;        /* one process life: larger than any before, synced before the first use */
    uint32_t ver;        /* within it: raised by refuting and by a change of what is below */
    enum wire_state st;  /* WIRE_STATE_ALIVE in an ALIVE message */
    struct wire_addr addr; /* of the mesh: UDP and TCP; never none */
    uint16_t http;         /* port of the API; 0 none */
    uint8_t version;       /* its WIRE_VERSION */
    uint32_t flags; /* enum wire_flag; unknown ones mean nothing */
    struct wire_caps caps;
    const char *name;    /* a label, at most WIRE_NAME_MAX; need not be unique */
    const char *address; /* host:port shown to people, at most WIRE_ADDRESS_MAX; may be empty */
};

/* A worker is never a replica, a leader or a copy of anything. Other members are full nodes. */
static inline bool wire_member_is_worker(const struct wire_member *self)
{
    return self->flags & WIRE_FLAG_WORKER;
}

/* Order of two records of one node: (gen, ver, st). Negative, 0 or positive; the larger wins. */
int wire_member_compare(const struct wire_member *a, const struct wire_member *b);

/* 64 bits of BLAKE2b (hash_u64()) over (node, gen, ver, st) and the address (family, ip, port),
 * big-endian. A table's digest is the xor over its records; its low 32 bits are `mhash` in packets,
 * those of one record its tag in MSYNC. The address is in it so that two processes with one id are
 * told apart even when they are equal in all else. */
uint64_t wire_member_hash(const struct wire_member *self);

/* Says whether a text may be sent as a name or an address: at most `max` bytes of valid UTF-8
 * without control characters. What fails this on arrival refuses the message. */
bool wire_text_ok(const char *text, size_t max);

#endif

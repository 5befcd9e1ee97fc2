/* unpack_queue: decides which uploads are unpacked now, and which wait. Pure.
 *
 * Unpacking costs CPU time, so only a few uploads are unpacked at a time, in the order in which
 * their bodies were complete. Large uploads never use the whole limit, so that small ones can pass
 * them. Users share each limit as proto/base/places.h says.
 *
 *    enter --> waiting --> begin() --> finish --> leave
 *              at most `limit` between begin() and finish, UNPACK_AHEAD between begin() and leave
 */
#ifndef NODE_SUBMIT_UNPACK_QUEUE_H
#define NODE_SUBMIT_UNPACK_QUEUE_H

#include <stdint.h>

#define UNPACK_LARGE_BYTES (8u << 20)
#define UNPACK_AHEAD       8 /* more concurrent uploads would all reach their replicas late */

struct unpack_entry {
    void (*begin)(void *arg); /* may call unpack_queue_finish() and unpack_queue_leave() */
    void *arg;
    uint64_t bytes;            /* the size of the upload */
    uint64_t submitter;        /* as in places_turn() */
    struct unpack_entry *next; /* among the waiting entries, or the holders */
    enum { UNPACK_NONE, UNPACK_WAITING, UNPACK_RUNNING, UNPACK_FINISHED } state;
};

struct unpack_queue {
    unsigned limit; /* the most entries that unpack at once: at least 2; 0 starts none */
    unsigned unpacking;
    unsigned large; /* how many of the `unpacking` entries are large */
    unsigned ahead; /* entries that have finished unpacking, but have not left */
    unsigned waiting;
    struct unpack_entry *first;   /* waiting */
    struct unpack_entry *holders; /* the entries of `unpacking` and `ahead` */
};

/* Calls begin() when it is the entry's turn: at once, or from a call for another entry. An upload
 * enters once for each of its archives. Borrows `entry` until unpack_queue_leave(). */
void unpack_queue_enter(struct unpack_queue *self, struct unpack_entry *entry);

/* Reports that the entry's archive is unpacked, which may start waiting entries. */
void unpack_queue_finish(struct unpack_queue *self, struct unpack_entry *entry);

/* Removes the entry, which may start waiting entries. Allowed in any state, even if it never
 * entered. */
void unpack_queue_leave(struct unpack_queue *self, struct unpack_entry *entry);

#endif

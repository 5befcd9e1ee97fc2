/* probe: finds out whether a disk has enough room for a node to start. It really allocates the
 * space, because statvfs() shows no quota. */
#ifndef NODE_STORE_PROBE_H
#define NODE_STORE_PROBE_H

struct store;

/* Says whether the disk of `dir`, which need not exist, lacks that room. Any other fault gives
 * false. Blocks. */
bool probe_is_full(const char *dir);

/* Tries a synced write beside the store's log, in the disk thread, and calls `done` from the loop.
 * `can_write` means that there is also room to open the store again. */
typedef void probe_done_fn(void *arg, bool can_write);
void probe_store(struct store *store, probe_done_fn *done, void *arg);

#endif

/* units: the folders DIR/<unit> as the driver and the stages use them. An output is a file or
 * folder directly in one of them. Each start creates the data of services again, so those outputs
 * are passed over. */
#ifndef NODE_PREPARE_UNITS_H
#define NODE_PREPARE_UNITS_H

#include "node/prepare/prepare_work.h"

/* Returns the folder for the unit `name`, owned. It may not exist yet, and is not evicted before
 * units_release(). */
char *units_hold(struct prepare_work *work, struct hash name);
void units_release(struct prepare_work *work);

/* Says whether an output in a held folder may be read or created. If not, the folder is being
 * checked; at the end, a work in PREPARE_CHECKING becomes PREPARE_DUE and is woken. */
bool units_admit(struct prepare_work *work, const char *output);

/* Writes the manifest of a new output in an admitted folder, in the background. `origin` is the
 * earlier output with which it shares files; or NULL. */
void units_record(struct prepare_host *self, const char *output, const char *origin);

/* Says whether damage was found in a held folder after it had been admitted. */
bool units_are_damaged(const struct prepare_work *work);

/* Queues a check of each held folder in the host's thread. units_are_damaged() has the result. */
void units_check(const struct prepare_work *work);

/* Treats every admitted folder as damaged: a sick node may have cached wrong outputs. */
void units_condemn_all(struct prepare_host *self);

#endif

/* units: guards the cache folders DIR/<unit>, each of which holds one project's unpacked files and
 * the outputs of its stages. An output is a file or folder directly in a unit, and has a manifest
 * of checksums.
 *
 * A preparation first holds a unit, which prevents its eviction, and then has it admitted, which
 * verifies it on first use. The initial data of services lies elsewhere and is created again after
 * each start, so these functions ignore such outputs. */
#ifndef NODE_PREPARE_UNITS_H
#define NODE_PREPARE_UNITS_H

#include "node/prepare/prepare_work.h"

/* Returns the folder for the unit `name`, owned. It may not exist yet, and is not evicted before
 * units_release(). */
char *units_hold(struct prepare_work *work, struct hash name);
/* Releases all folders that `work` holds. */
void units_release(struct prepare_work *work);

/* Says whether an output in a held folder may be read or created. If not, the folder is being
 * verified; afterwards, each preparation that waits for it in the state PREPARE_CHECKING becomes
 * PREPARE_DUE and is woken. */
bool units_admit(struct prepare_work *work, const char *output);

/* Writes the manifest of a new output in an admitted folder, in the background. `origin` is the
 * earlier output with which it shares files; or NULL. */
void units_record(struct prepare_host *self, const char *output, const char *origin);

/* Removes a layer from an admitted folder, unless a preparation or a check is using it. */
void units_remove_layer(struct prepare_host *self, const char *layer);

/* Says whether damage was found in a held folder after it had been admitted. */
bool units_are_damaged(const struct prepare_work *work);

/* Queues a background check of each held folder. units_are_damaged() later has the result. */
void units_check(const struct prepare_work *work);

/* Treats every admitted folder as damaged, since a node that has failed its self-check may have
 * cached wrong outputs. */
void units_condemn_all(struct prepare_host *self);

#endif

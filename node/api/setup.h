/* setup: the settings that all full nodes of a mesh must share. Nodes compare their host names and
 * tokens by digests under the mesh key, which appear in no response. */
#ifndef NODE_API_SETUP_H
#define NODE_API_SETUP_H

#include "node/request/backend.h"

/* Returns the digests that this node announces. */
struct host_digests setup_digests(const struct backend *self);

/* Adds "differs" to the open JSON object of a peer, if it is a live full node. */
void setup_put_differences(const struct backend *self, const struct wire_member *peer,
                           struct json_out *out);

/* Adds "setup" to the open JSON object of this node: the options that a further node needs. */
void setup_put_own(const struct backend *self, struct json_out *out);

#endif

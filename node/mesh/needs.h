/* needs: determines which minor version of Python and which services (such as PostgreSQL) a project
 * needs, so that the leader's queue gives it only to nodes that have them.
 *
 * A request lists the versions and services that the mesh had when it was accepted. Every node
 * chooses from this list by the same rule while it prepares the project, whatever it has installed.
 * A node that lacks a chosen item fails, and reports the choice with its failure. Once the
 * project's plan is stored in the document, the choice in it is final. A build that fails on a node
 * without compilers or headers adds SERVICE_BUILD_TOOLS in the same way. */
#ifndef NODE_MESH_NEEDS_H
#define NODE_MESH_NEEDS_H

#include "node/mesh/state.h"

/* Returns the needs of project `p` as far as they are known. Omits a Python or a service that no
 * node had when the evaluation was accepted. */
struct queue_needs needs_find(const struct mesh *self, const struct doc *doc, uint32_t p);

#endif

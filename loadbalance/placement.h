/* placement: decides which nodes should prepare a project before its modules are known. Pure. */
#ifndef LOADBALANCE_PLACEMENT_H
#define LOADBALANCE_PLACEMENT_H

#include <stddef.h>
#include <stdint.h>

/* A node that takes work. */
struct placement_node {
    uint64_t id;
    uint32_t slots; /* not 0 */
    uint32_t busy;  /* slots in use */
};

struct placement_project {
    uint64_t lineage;    /* a hash that all versions of the project share */
    bool is_known;       /* the mesh has run it before */
    size_t upload_count; /* the projects of its evaluation, including this one */
};

/* Returns the id of the node that should prepare the project first, or 0 if `count` is 0.
 *
 * Rendezvous hashing of the lineage orders the nodes. A new project gets the first one whose share
 * of busy slots is at most a quarter above the lowest. A known project gets the very first, where
 * its environment usually is. So does a project of an upload with more projects than nodes, which
 * fills all free slots anyway. */
uint64_t placement_choose(const struct placement_project *project,
                          const struct placement_node *nodes, size_t count);

/* Returns how many slots are worth preparing for a suite whose modules take `total_ms`, and of
 * which `longest_ms` cannot be divided. At least 1. */
uint32_t placement_count_slots(uint64_t total_ms, uint64_t longest_ms);

#endif

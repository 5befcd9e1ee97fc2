/* node_list: the members of the mesh, in the order and with the states that the API shows. */
#ifndef NODE_API_NODE_LIST_H
#define NODE_API_NODE_LIST_H

#include "node/request/request.h"

struct listed_node {
    uint64_t id;                        /* id_node_short() */
    struct swim_view view;              /* Its texts are borrowed until the mesh's next step. */
    char address[WIRE_ADDRESS_MAX + 1]; /* Of its HTTP server; never empty. */
};

struct node_list {
    struct listed_node *nodes; /* Owned. */
    size_t count;
};

enum node_choice {
    NODES_LIVE,  /* Alive or suspected, including this node. */
    NODES_KNOWN, /* Also those that died or left since this process started. */
    NODES_DEAD,  /* Full nodes that were neither stopped nor retired; their view has name and state.
                  */
};

/* Returns the nodes sorted by name, with numbers by value, and then by address. */
struct node_list node_list_of(const struct backend *backend, enum node_choice choice);
void node_list_fini(struct node_list *self);
#define owned_node_list __attribute__((cleanup(node_list_fini))) struct node_list

/* Returns a static word, such as "alive", "draining" or "sick". */
const char *node_list_state(const struct backend *backend, const struct swim_view *view);

#endif

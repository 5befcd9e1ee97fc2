/* inventory: the files of an evaluation that other nodes keep copies of, and its replicas. That is
 * all that the replication of files needs of a document, so the store keeps it apart
 * (node/store/inventories.c). Pure. */
#ifndef NODE_DOC_INVENTORY_H
#define NODE_DOC_INVENTORY_H

#include "node/doc/doc.h"
#include "proto/wire/message.h"

#define INVENTORY_REPLICAS_MAX 4

struct inventory {
    uint64_t id, digest;                       /* of the document */
    uint64_t replicas[INVENTORY_REPLICAS_MAX]; /* id_node_short(); 0 after the last */
    struct wire_file *files;                   /* owned; as from inventory_list_files() */
    size_t file_count;
};

/* Lists the sources of a document and the files of its counted results, each once, sources first.
 * The access token of repositories is never listed. Returns the count; the caller frees
 * `*out_owned`. */
size_t inventory_list_files(const struct doc *doc, struct wire_file **out_owned);

void inventory_init(struct inventory *self, const struct doc *doc);
void inventory_fini(struct inventory *self); /* a zeroed one is fine */
#define owned_inventory __attribute__((cleanup(inventory_fini))) struct inventory

/* A record begins with a head of this size, which tells its length. */
#define INVENTORY_HEAD_BYTES 56

/* Appends a record with a checksum, in the byte order of this machine. */
void inventory_encode(const struct inventory *self, struct buf *out);

/* Returns the length in bytes that an unverified head claims for its whole record. */
uint64_t inventory_measure(const char head[INVENTORY_HEAD_BYTES]);

/* Reads one whole record. Returns false, and leaves `out` alone, if it is damaged or of another
 * format. */
bool inventory_decode(const char *record, size_t len, struct inventory *out);

#endif

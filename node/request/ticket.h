/* ticket: the token that a person gets for a log-in: signed, and stored nowhere. Pure.
 *
 *     account 7 | epoch 4 | expiry 5 | tag 16     as 64 hex digits
 *
 * The tag is BLAKE2b under a key that follows from the cluster's: whichever node has the key can
 * check a ticket by itself, a moment after another node made it. What the account may do, and
 * whether the epoch still counts, is in its document (account.h). */
#ifndef NODE_REQUEST_TICKET_H
#define NODE_REQUEST_TICKET_H

#include "proto/wire/keys.h"

#include <stdbool.h>
#include <stdint.h>

#define TICKET_TEXT      65 /* with the terminating zero */
#define TICKET_TAG_BYTES 16

struct ticket {
    uint64_t account;
    uint32_t epoch;     /* of the account when it was made */
    uint64_t expires_s; /* wall clock, at most 40 bits; 0: never */
};

/* Signs with the first of the keys. Returns `out`. */
char *ticket_write(const struct ticket *self, const struct keys *keys, char out[TICKET_TEXT]);

/* Says whether a token has the form of a ticket, whoever signed it. */
bool ticket_is_well_formed(const char *text);

/* Reads one that any of the keys has signed; false for all else. */
bool ticket_read(struct ticket *self, const struct keys *keys, const char *text);

/* Make and check the tag of any token. A tag for one `purpose` is invalid for every other. */
void ticket_sign(const char *purpose, const uint8_t *body, size_t len, const struct key *key,
                 uint8_t tag[TICKET_TAG_BYTES]);
bool ticket_is_signed(const char *purpose, const uint8_t *body, size_t len, const struct keys *keys,
                      const uint8_t tag[TICKET_TAG_BYTES]);

#endif

/* ticket: the signed token that a user gets by logging in to an account. No node stores it. Its
 * fields, with their sizes in bytes, are:
 *
 *     account 7 | epoch 4 | expiry 5 | tag 16     as 64 hex digits
 *
 * The tag is a BLAKE2b MAC under a key derived from the mesh key, so any node can verify a ticket
 * at once, without asking the issuer. The account's permissions and current epoch are in its
 * document (account.h). */
#ifndef NODE_REQUEST_TICKET_H
#define NODE_REQUEST_TICKET_H

#include "proto/wire/keys.h"

#include <stdint.h>

#define TICKET_TEXT      65 /* with the terminating zero */
#define TICKET_TAG_BYTES 16

struct ticket {
    uint64_t account;
    uint32_t epoch;     /* the account's epoch at the login; a later epoch revokes the ticket */
    uint64_t expires_s; /* wall clock, at most 40 bits; 0: never */
};

/* Signs with the first of the keys. Returns `out`. */
char *ticket_write(const struct ticket *self, const struct keys *keys, char out[TICKET_TEXT]);

/* Says whether a token has the form of a ticket, whoever signed it. */
bool ticket_is_well_formed(const char *text);

/* Decodes a ticket. Returns false unless it is well formed and signed with one of `keys`. The
 * caller checks the expiry and the epoch. */
bool ticket_read(struct ticket *self, const struct keys *keys, const char *text);

/* Make and check the tag of any token. A tag for one `purpose` is invalid for every other. */
void ticket_sign(const char *purpose, const uint8_t *body, size_t len, const struct key *key,
                 uint8_t tag[TICKET_TAG_BYTES]);
bool ticket_is_signed(const char *purpose, const uint8_t *body, size_t len, const struct keys *keys,
                      const uint8_t tag[TICKET_TAG_BYTES]);

#endif

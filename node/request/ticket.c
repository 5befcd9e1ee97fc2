/* ticket: encodes and verifies login tokens. Each purpose signs with its own subkey of the mesh
 * key, so a token of one kind cannot pass as another kind. Tags are compared in constant time. */
#include "node/request/ticket.h"

#include "proto/base/id.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

#define ACCOUNT_BYTES 7
#define EPOCH_BYTES   4
#define EXPIRY_BYTES  5
#define BODY_BYTES    (ACCOUNT_BYTES + EPOCH_BYTES + EXPIRY_BYTES)
#define TAG_BYTES     TICKET_TAG_BYTES
#define ALL_BYTES     (BODY_BYTES + TAG_BYTES)
#define PURPOSE       "testmesh ticket 1"

static_assert(TICKET_TEXT == 2 * ALL_BYTES + 1, "two digits a byte");
static_assert(TAG_BYTES >= crypto_generichash_BYTES_MIN, "the hash has such short forms");

void ticket_sign(const char *purpose, const uint8_t *body, size_t len, const struct key *key,
                 uint8_t tag[TAG_BYTES])
{
    uint8_t subkey[KEYS_BYTES];
    crypto_generichash(subkey, sizeof subkey, (const uint8_t *)purpose, strlen(purpose), key->bytes,
                       KEYS_BYTES);
    crypto_generichash(tag, TAG_BYTES, body, len, subkey, sizeof subkey);
    sodium_memzero(subkey, sizeof subkey);
}

bool ticket_is_signed(const char *purpose, const uint8_t *body, size_t len, const struct keys *keys,
                      const uint8_t tag[TAG_BYTES])
{
    uint8_t expected[TAG_BYTES];
    bool is_signed = false;
    for (size_t i = 0; i < keys->count; i++) {
        ticket_sign(purpose, body, len, &keys->key[i], expected);
        is_signed |= sodium_memcmp(expected, tag, TAG_BYTES) == 0;
    }
    return is_signed;
}

static uint8_t *put_big_endian(uint8_t *to, uint64_t value, size_t bytes)
{
    for (size_t i = bytes; i-- > 0; value >>= 8)
        to[i] = (uint8_t)(value & 0xff);
    return to + bytes;
}

static uint64_t read_big_endian(const uint8_t **from, size_t bytes)
{
    uint64_t value = 0;
    for (size_t i = 0; i < bytes; i++)
        value = value << 8 | (*from)[i];
    *from += bytes;
    return value;
}

char *ticket_write(const struct ticket *self, const struct keys *keys, char out[TICKET_TEXT])
{
    uint8_t all[ALL_BYTES];
    assert(self->account > 0 && self->account <= ID_EVAL_MAX);
    assert(self->expires_s >> (8 * EXPIRY_BYTES) == 0);
    uint8_t *at = put_big_endian(all, self->account, ACCOUNT_BYTES);
    at = put_big_endian(at, self->epoch, EPOCH_BYTES);
    at = put_big_endian(at, self->expires_s, EXPIRY_BYTES);
    ticket_sign(PURPOSE, all, BODY_BYTES, &keys->key[0], at);
    return sodium_bin2hex(out, TICKET_TEXT, all, sizeof all);
}

bool ticket_is_well_formed(const char *text)
{
    return strlen(text) == TICKET_TEXT - 1 && strspn(text, "0123456789abcdef") == TICKET_TEXT - 1;
}

bool ticket_read(struct ticket *self, const struct keys *keys, const char *text)
{
    uint8_t all[ALL_BYTES];
    *self = (struct ticket){0};
    if (!ticket_is_well_formed(text) ||
        sodium_hex2bin(all, sizeof all, text, TICKET_TEXT - 1, NULL, NULL, NULL))
        return false;
    if (!ticket_is_signed(PURPOSE, all, BODY_BYTES, keys, all + BODY_BYTES))
        return false;
    const uint8_t *at = all;
    self->account = read_big_endian(&at, ACCOUNT_BYTES);
    self->epoch = (uint32_t)read_big_endian(&at, EPOCH_BYTES);
    self->expires_s = read_big_endian(&at, EXPIRY_BYTES);
    return self->account > 0 && self->account <= ID_EVAL_MAX;
}

#include "node/doc/put.h"

#include <endian.h>

/* Hex digits need no escaping, so they are written as finished JSON. Much of a record is hex. */
static void put_hex_bytes(struct json_out *json, const char *key, const uint8_t *bytes,
                          size_t count)
{
    char text[2 * HASH_BYTES + 2];
    size_t len = 0;
    text[len++] = '"';
    for (size_t i = 0; i < count; i++) {
        text[len++] = "0123456789abcdef"[bytes[i] >> 4];
        text[len++] = "0123456789abcdef"[bytes[i] & 15];
    }
    text[len++] = '"';
    json_out_key(json, key);
    json_out_raw(json, text, len);
}

void put_hex(struct json_out *json, const char *key, uint64_t value)
{
    uint64_t big_endian = htobe64(value);
    put_hex_bytes(json, key, (const uint8_t *)&big_endian, sizeof big_endian);
}

void put_hash(struct json_out *json, const char *key, const struct hash *hash)
{
    if (doc_hash_is_set(hash))
        put_hex_bytes(json, key, hash->bytes, HASH_BYTES);
}

void put_optional(struct json_out *json, const char *key, const char *text)
{
    if (text)
        json_out_key_str(json, key, text);
}

void put_count(struct json_out *json, const char *key, uint64_t value)
{
    if (value)
        json_out_key_uint(json, key, value);
}

void put_flag(struct json_out *json, const char *key, bool value)
{
    if (value)
        json_out_key_bool(json, key, true);
}

void put_texts(struct json_out *json, const char *key, const char *const *texts, size_t count)
{
    if (count == 0)
        return;
    json_out_key(json, key);
    json_out_open_array(json);
    for (size_t i = 0; i < count; i++)
        json_out_str(json, texts[i]);
    json_out_close_array(json);
}

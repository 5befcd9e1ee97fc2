#include "node/request/session.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS 37 /* of the fields, which precede the MAC */

char *session_write(const struct session *self, const struct hash *token, char out[SESSION_MAX])
{
    struct hash mac;
    char hex[HASH_HEX];
    snprintf(out, SESSION_MAX, "%012" PRIx64 "%03" PRIx32 "%014" PRIx64 "%08" PRIx32, self->until_s,
             self->slot, self->account, self->epoch);
    crypto_generichash(mac.bytes, sizeof mac.bytes, (const unsigned char *)out, DIGITS,
                       token->bytes, sizeof token->bytes);
    snprintf(out + DIGITS, SESSION_MAX - DIGITS, "%s", hash_hex(&mac, hex));
    return out;
}

/* Reads the next `digits` hex digits, and advances `*at`. */
static uint64_t take_field(const char **at, size_t digits)
{
    char field[DIGITS + 1] = "";
    memcpy(field, *at, digits);
    *at += digits;
    return strtoull(field, NULL, 16);
}

bool session_read(struct session *self, const char *text)
{
    size_t len = strspn(text, "0123456789abcdef");
    if (len != DIGITS + HASH_HEX - 1 || text[len])
        return false;
    self->until_s = take_field(&text, 12);
    self->slot = (uint32_t)take_field(&text, 3);
    self->account = take_field(&text, 14);
    self->epoch = (uint32_t)take_field(&text, 8);
    return true;
}

bool session_is_valid_for(const char *text, const struct hash *token, uint64_t now_s)
{
    struct session session;
    char expected[SESSION_MAX];
    return session_read(&session, text) && session.until_s > now_s &&
           sodium_memcmp(text, session_write(&session, token, expected), strlen(text)) == 0;
}

bool session_find(const char *header, char out[SESSION_MAX])
{
    static const char name[] = SESSION_COOKIE "=";
    for (const char *at = header; at && *at; at += strspn(at, "; \t")) {
        size_t len = strcspn(at, ";");
        if (strncmp(at, name, strlen(name)) == 0 && len - strlen(name) < SESSION_MAX) {
            snprintf(out, SESSION_MAX, "%.*s", (int)(len - strlen(name)), at + strlen(name));
            return true;
        }
        at += len;
    }
    return false;
}

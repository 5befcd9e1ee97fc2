#include "node/request/session.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS 12 /* hex digits of the expiry time, which precede the MAC */

char *session_write(const struct hash *token, uint64_t until_s, char out[SESSION_MAX])
{
    struct hash mac;
    char hex[HASH_HEX];
    snprintf(out, SESSION_MAX, "%0*" PRIx64, DIGITS, until_s);
    crypto_generichash(mac.bytes, sizeof mac.bytes, (const unsigned char *)out, DIGITS,
                       token->bytes, sizeof token->bytes);
    snprintf(out + DIGITS, SESSION_MAX - DIGITS, "%s", hash_hex(&mac, hex));
    return out;
}

bool session_is_valid_for(const char *text, const struct hash *token, uint64_t now_s)
{
    char time[DIGITS + 1] = "";
    char expected[SESSION_MAX];
    if (strlen(text) != DIGITS + HASH_HEX - 1)
        return false;
    memcpy(time, text, DIGITS);
    uint64_t until_s = strtoull(time, NULL, 16); /* malformed digits fail the comparison below */
    session_write(token, until_s, expected);
    return sodium_memcmp(text, expected, DIGITS + HASH_HEX - 1) == 0 && until_s > now_s;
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

/* Reads the rate limit headers and the reason from a git host's error response. The body is shown
 * to users and might echo the access token, so every piece of the token in it is masked. */
#include "runner/git/refusal.h"

#include "proto/base/mem.h"
#include "proto/base/utf8.h"
#include "runner/git/token.h"

#include <sodium.h>
#include <string.h>
#include <time.h>

#define PIECE_BYTES 8 /* the shortest piece of a secret that is masked; less may be chance */

static const char *find_header_value(const char *line, const char *name)
{
    size_t len = strlen(name);
    if (strncasecmp(line, name, len) != 0 || line[len] != ':')
        return NULL;
    return line + len + 1 + strspn(line + len + 1, " \t");
}

/* Returns the wait until `then_s`. It is at least a second, because 0 stands for a missing
 * header. */
static uint32_t seconds_until(uint64_t then_s, uint64_t now_s)
{
    uint64_t seconds = then_s > now_s ? then_s - now_s : 1;
    return seconds < REFUSAL_WAIT_MAX_S ? (uint32_t)seconds : REFUSAL_WAIT_MAX_S;
}

/* Parses Retry-After, which is a number of seconds or a date (RFC 9110, 10.2.3). */
static uint32_t read_retry_after(const char *value, uint64_t now_s)
{
    struct tm date = {0};
    if (*value >= '0' && *value <= '9')
        return seconds_until(strtoull(value, NULL, 10), 0);
    time_t then = strptime(value, "%a, %d %b %Y %T GMT", &date) ? timegm(&date) : -1;
    return then >= 0 ? seconds_until((uint64_t)then, now_s) : 0;
}

void refusal_add_header(struct refusal *self, uint64_t now_s, const char *bytes, size_t len)
{
    owned_mem char *line = mem_strndup(bytes, len);
    const char *after = find_header_value(line, "Retry-After");
    const char *reset = find_header_value(line, "X-RateLimit-Reset");
    const char *remaining = find_header_value(line, "X-RateLimit-Remaining");
    remaining = remaining ? remaining : find_header_value(line, "RateLimit-Remaining");
    if (after)
        self->retry_after_s = read_retry_after(after, now_s);
    if (reset && strtoull(reset, NULL, 10) > now_s)
        self->reset_s = seconds_until(strtoull(reset, NULL, 10), now_s);
    if (remaining)
        self->is_exhausted = remaining[0] == '0';
}

void refusal_add_body(struct refusal *self, const char *bytes, size_t len)
{
    for (size_t i = 0; i < len && self->body_len < sizeof self->body - 1; i++) {
        bool is_space = (unsigned char)bytes[i] <= ' ' || bytes[i] == 0x7f;
        if (!is_space)
            self->body[self->body_len++] = bytes[i];
        else if (self->body_len > 0 && self->body[self->body_len - 1] != ' ')
            self->body[self->body_len++] = ' ';
    }
}

uint32_t refusal_wait_s(const struct refusal *self)
{
    return self->is_exhausted && self->reset_s > self->retry_after_s ? self->reset_s
                                                                     : self->retry_after_s;
}

bool refusal_is_limit(const struct refusal *self)
{
    static const char *const phrases[] = {"rate limit", "abuse detection", "too quickly"};
    for (size_t i = 0; i < countof(phrases); i++)
        if (strcasestr(self->body, phrases[i]))
            return true;
    return self->is_exhausted;
}

/* Sets `is_secret` for each byte of the body that belongs to a piece of `secret`. */
static void mark_secret(const struct refusal *self, const char *secret, bool *is_secret)
{
    size_t len = strlen(secret), piece = len < PIECE_BYTES ? len : PIECE_BYTES;
    for (size_t at = 0; at + piece <= self->body_len; at++)
        if (memmem(secret, len, self->body + at, piece))
            memset(is_secret + at, true, piece);
}

static void mark_token(const struct refusal *self, const char *token, bool *is_secret)
{
    owned_mem char *user = token_user(token);
    owned_mem char *pair = mem_printf("%s:%s", user, token_secret(token));
    size_t size = sodium_base64_encoded_len(strlen(pair), sodium_base64_VARIANT_ORIGINAL);
    owned_mem char *encoded = mem_new(size);
    sodium_bin2base64(encoded, size, (const unsigned char *)pair, strlen(pair),
                      sodium_base64_VARIANT_ORIGINAL);
    mark_secret(self, token_secret(token), is_secret);
    mark_secret(self, encoded, is_secret);
}

void refusal_put_reason(const struct refusal *self, const char *token, struct buf *out)
{
    bool is_secret[sizeof self->body] = {false};
    owned_buf masked = BUF_INIT;
    if (token)
        mark_token(self, token, is_secret);
    size_t len = self->body_len - (self->body_len > 0 && self->body[self->body_len - 1] == ' ');
    for (size_t at = 0; at < len; at++) {
        if (!is_secret[at])
            buf_putc(&masked, self->body[at]);
        else if (at == 0 || !is_secret[at - 1])
            buf_puts(&masked, "***");
    }
    utf8_repair(buf_str(&masked), masked.len, REFUSAL_REASON_MAX, out);
}

int refusal_explain(const char *what, const struct refusal *self, const char *token,
                    struct err *err)
{
    owned_buf said = BUF_INIT;
    refusal_put_reason(self, token, &said);
    return err_refuse(err, ERR_UNAVAILABLE, "repo-refused", "the host refuses to send %s%s%s%s",
                      what, token ? "" : "; give a token, because hosts limit anonymous clones",
                      said.len > 0 ? ". It says: " : "", buf_str(&said));
}

int refusal_judge_packet(const char *text, enum refusal_packet kind, const char *token,
                         struct err *err)
{
    struct refusal self = {0};
    owned_buf said = BUF_INIT;
    refusal_add_body(&self, text, strlen(text));
    refusal_put_reason(&self, token, &said);
    if (strstr(self.body, "not our ref") || strstr(self.body, "unadvertised"))
        return err_refuse(err, ERR_UNPROCESSABLE, "repo-commit",
                          "the repository does not contain this commit");
    if (kind == REFUSAL_ABORT)
        return err_refuse(err, ERR_UNAVAILABLE, "repo-unreachable", "the server aborted: %s",
                          buf_str(&said));
    if (kind == REFUSAL_OF_PACK) /* the repository exists, since its branches were listed */
        return refusal_explain("the files", &self, token, err);
    if (strcasestr(self.body, "not found"))
        return err_refuse(err, ERR_UNPROCESSABLE, "repo-not-found", "the server says: %s",
                          buf_str(&said));
    return refusal_explain("the list of branches", &self, token, err);
}

#include "node/marks/seen_cell.h"

#include "node/marks/plain.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/saved.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

enum { TABLE_DIGITS = 8, DIGITS = 6, HEAD = 1 + TABLE_DIGITS, ENTRY = 2 * DIGITS };

/* The result has at most DIGITS hex digits, and is not 0. */
static uint32_t hash_text(const char *text, size_t len)
{
    return (uint32_t)(hash_u64(text, len) % 0xffffff) + 1;
}

static uint32_t hash_place(struct seen_place place)
{
    owned_mem char *text = mem_printf("%" PRIu64 " %" PRIu64 " %d %s", place.subject,
                                      place.criterion, place.is_comment, place.project);
    return hash_text(text, strlen(text));
}

uint32_t seen_cell_digest(const char *value)
{
    owned_buf saved = BUF_INIT;
    saved_text(value, strlen(value), &saved);
    owned_mem char *plain = plain_text(buf_str(&saved));
    const char *text = plain;
    size_t len = strlen(text);
    saved_trim(&text, &len);
    size_t guard = len > 1 && *text == '\''; /* which the import removes before a formula */
    return len > 0 ? hash_text(text + guard, len - guard) : SEEN_EMPTY;
}

void seen_cell_begin(uint32_t table, struct buf *to) { buf_printf(to, "s%08" PRIx32, table); }

void seen_cell_add(struct seen_place place, const char *value, struct buf *to)
{
    uint32_t digest = seen_cell_digest(value);
    if (digest != SEEN_EMPTY)
        buf_printf(to, "%06" PRIx32 "%06" PRIx32, hash_place(place), digest);
}

static uint32_t read_hex(const char *at, size_t digits)
{
    char text[TABLE_DIGITS + 1] = {0};
    memcpy(text, at, digits);
    return (uint32_t)strtoul(text, NULL, 16);
}

uint32_t seen_cell_table(const char *cell)
{
    size_t len = strlen(cell);
    bool is_valid = len >= HEAD && (len - HEAD) % ENTRY == 0 && *cell == 's' &&
                    strspn(cell + 1, "0123456789abcdef") == len - 1;
    return is_valid ? read_hex(cell + 1, TABLE_DIGITS) : 0;
}

uint32_t seen_cell_find(const char *cell, struct seen_place place)
{
    uint32_t wanted = hash_place(place);
    for (const char *at = cell + HEAD; *at; at += ENTRY)
        if (read_hex(at, DIGITS) == wanted)
            return read_hex(at + DIGITS, DIGITS);
    return SEEN_EMPTY;
}

/* Derives the names of projects from the names in an upload. A name has only safe characters and a
 * limited length, and duplicates get a suffix such as "-2". */
#include "proto/base/mem.h"
#include "runner/intake/layout/fold.h"
#include "runner/intake/layout/layout_internal.h"

#include <stdio.h>
#include <string.h>

void layout_name_clean(const char *raw, char out[LAYOUT_NAME_MAX + 1])
{
    size_t len = 0;
    while (*raw == '.' || *raw == '-' || *raw == ' ')
        raw++;
    for (; *raw && len < LAYOUT_NAME_MAX; raw++) {
        unsigned char c = (unsigned char)*raw;
        bool plain = c >= 0x80 || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') ||
                     (c >= 'A' && c <= 'Z') || strchr(" ._-+@(),=", c);
        out[len++] = plain ? *raw : '_';
    }
    if ((*raw & 0xc0) == 0x80) { /* do not cut inside a UTF-8 character */
        while (len > 0 && (out[len - 1] & 0xc0) == 0x80)
            len--;
        len -= len > 0;
    }
    while (len > 0 && (out[len - 1] == '.' || out[len - 1] == ' '))
        len--;
    out[len] = '\0';
    if (len == 0)
        memcpy(out, "project", sizeof "project");
}

void layout_name_number(const char *clean, unsigned number, char out[LAYOUT_NAME_MAX + 1])
{
    char tail[16];
    snprintf(tail, sizeof tail, "-%u", number);
    size_t tail_len = strlen(tail);
    size_t len = strlen(clean);
    if (len > LAYOUT_NAME_MAX - tail_len)
        len = LAYOUT_NAME_MAX - tail_len;
    while (len > 0 && (clean[len] & 0xc0) == 0x80)
        len--;
    snprintf(out, LAYOUT_NAME_MAX + 1, "%.*s%s", (int)len, clean, tail);
}

/* Returns an unused name, owned, and records it. `taken` maps each used name, case-folded, to the
 * next suffix number to try. */
char *layout_name_take(json_t *taken, const char *raw)
{
    char clean[LAYOUT_NAME_MAX + 1];
    char name[LAYOUT_NAME_MAX + 1];
    char folded[2 * LAYOUT_NAME_MAX];
    layout_name_clean(raw, clean);
    memcpy(name, clean, sizeof name);
    fold_path(name, folded, sizeof folded);
    for (json_t *next = json_object_get(taken, folded); json_object_get(taken, folded);) {
        layout_name_number(clean, (unsigned)json_integer_value(next), name);
        json_integer_set(next, json_integer_value(next) + 1);
        fold_path(name, folded, sizeof folded);
    }
    json_object_set_new_nocheck(taken, folded, json_integer(2));
    return mem_strdup(name);
}

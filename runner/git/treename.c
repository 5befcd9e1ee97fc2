#include "runner/git/treename.h"

#include "proto/base/utf8.h"
#include "runner/intake/archive/name.h"

#include <string.h>

#define SHOWN_MAX 200 /* bytes of a name */

/* Characters that HFS+ leaves out when it compares names: U+200C..F, U+202A..E, U+206A..F, U+FEFF.
 * (git's utf8.c has the same list.) */
static size_t ignorable(const char *at, size_t len)
{
    const unsigned char *c = (const unsigned char *)at;
    if (len < 3)
        return 0;
    bool general =
        c[0] == 0xe2 &&
        ((c[1] == 0x80 && ((c[2] >= 0x8c && c[2] <= 0x8f) || (c[2] >= 0xaa && c[2] <= 0xae))) ||
         (c[1] == 0x81 && c[2] >= 0xaa && c[2] <= 0xaf));
    return general || (c[0] == 0xef && c[1] == 0xbb && c[2] == 0xbf) ? 3 : 0;
}

static bool is_word(const char *text, size_t len, const char *word)
{
    return len == strlen(word) && strncasecmp(text, word, len) == 0;
}

bool git_treename_is_dot_git(const char *part, size_t len)
{
    char seen[16];
    size_t at = 0;
    for (size_t i = 0; i < len && at < sizeof seen;) {
        size_t skip = ignorable(part + i, len - i);
        if (skip == 0)
            seen[at++] = part[i++];
        i += skip;
    }
    size_t end = 0;
    while (end < at && seen[end] != ':')
        end++;
    while (end > 0 && (seen[end - 1] == ' ' || seen[end - 1] == '.'))
        end--;
    return is_word(seen, end, ".git") || is_word(seen, end, "git~1");
}

bool git_treename_is_acceptable(const char *folder, const char *name)
{
    char again[ARCHIVE_PATH_MAX + 1];
    bool is_folder = false;
    owned_buf path = BUF_INIT;
    buf_printf(&path, "%s%s%s", folder, folder[0] ? "/" : "", name);
    return !strchr(name, '/') &&
           name_decode((const uint8_t *)buf_str(&path), path.len, UINT32_MAX, again, &is_folder,
                       NULL) == 0 &&
           strcmp(buf_str(&path), again) == 0;
}

void git_treename_show(const char *folder, const char *name, struct buf *out)
{
    const unsigned char *at = (const unsigned char *)name, *end = at + strlen(name);
    const char *escaped = name[strspn(name, ".")] ? "/\\:\x7f" : ".";
    if (folder[0])
        buf_printf(out, "%s/", strlen(folder) < ARCHIVE_PATH_MAX - ARCHIVE_PART_MAX ? folder : "…");
    for (size_t most = out->len + SHOWN_MAX; at < end && out->len < most;) {
        size_t len = utf8_length(at, (size_t)(end - at));
        if (len == 0 || *at < ' ' || (*at == 0xc2 && at[1] < 0xa0) || strchr(escaped, *at)) {
            buf_printf(out, "%%%02X", *at++);
        } else {
            buf_append(out, at, len);
            at += len;
        }
    }
    if (at < end || !name[0])
        buf_puts(out, "…");
}

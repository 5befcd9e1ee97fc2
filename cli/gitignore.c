#include "cli/gitignore.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"

#include <ctype.h>
#include <fnmatch.h>
#include <limits.h>
#include <string.h>

struct gitignore_rule {
    char *parts; /* the pattern, with a zero in place of each slash */
    size_t len;
    size_t strip;
    bool is_negated, is_for_folders;
    bool is_anchored; /* it matches the whole path; otherwise only the last name */
};

static size_t without_final_spaces(const char *line, size_t len)
{
    size_t end = 0;
    for (size_t at = 0; at < len; at++) {
        if (line[at] == ' ')
            continue;
        at += line[at] == '\\' && at + 1 < len;
        end = at + 1;
    }
    return end;
}

static void add_line(struct gitignore *self, const char *line, size_t len, size_t strip)
{
    len = without_final_spaces(line, strnlen(line, len - (len > 0 && line[len - 1] == '\r')));
    if (len == 0 || line[0] == '#')
        return;
    struct gitignore_rule rule = {
        .strip = strip, .is_negated = line[0] == '!', .is_for_folders = line[len - 1] == '/'};
    line += rule.is_negated;
    len -= (size_t)rule.is_negated + rule.is_for_folders;
    if (len == 0)
        return;
    rule.is_anchored = memchr(line, '/', len) != NULL;
    rule.len = len - (line[0] == '/');
    rule.parts = mem_strndup(line + len - rule.len, rule.len);
    for (char *at = rule.parts; (at = strchr(at, '/')) != NULL;)
        *at++ = '\0';
    array_append(self->rules, self->count, self->capacity, rule);
}

void gitignore_add(struct gitignore *self, const char *text, size_t len, size_t strip)
{
    size_t at = len >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    while (at < len) {
        const char *end = memchr(text + at, '\n', len - at);
        size_t line_len = end != NULL ? (size_t)(end - text) - at : len - at;
        add_line(self, text + at, line_len, strip);
        at += line_len + 1;
    }
}

static bool matches_first_name(const char *part, const char *path, int flags)
{
    char name[NAME_MAX + 1];
    size_t len = strcspn(path, "/");
    if (len > NAME_MAX)
        return false;
    memcpy(name, path, len);
    name[len] = '\0';
    return fnmatch(part, name, flags) == 0;
}

static const char *after_first_name(const char *path)
{
    path += strcspn(path, "/");
    return path + (*path == '/');
}

/* "**" stands for any number of names, and for at least one at the end. After a mismatch only the
 * latest "**" takes a further name, so the time is not exponential. */
static bool matches_path(const struct gitignore_rule *rule, const char *path, int flags)
{
    const char *part = rule->parts, *end = part + rule->len;
    const char *retry_part = NULL, *retry_path = NULL;
    while (*path != '\0') {
        if (part <= end && strspn(part, "*") >= 2 && part[strspn(part, "*")] == '\0') {
            retry_part = part += strlen(part) + 1;
            retry_path = path;
            if (part > end)
                return true;
        } else if (part <= end && matches_first_name(part, path, flags)) {
            part += strlen(part) + 1;
            path = after_first_name(path);
        } else if (retry_part != NULL) {
            part = retry_part;
            path = retry_path = after_first_name(retry_path);
        } else {
            return false;
        }
    }
    return part > end;
}

/* Spares most calls of fnmatch(), which counts in a folder with very many files. */
static bool may_end_in(const struct gitignore_rule *rule, unsigned char last)
{
    unsigned char own = rule->len > 0 ? (unsigned char)rule->parts[rule->len - 1] : 0;
    return !isalnum(own) || tolower(own) == tolower(last);
}

bool gitignore_matches(const struct gitignore *self, const char *path, bool is_folder)
{
    int flags = self->folds_case ? FNM_CASEFOLD : 0;
    const char *name = path_base_name(path);
    unsigned char last = *name != '\0' ? (unsigned char)name[strlen(name) - 1] : 0;
    for (size_t i = self->count; i-- > 0;) {
        const struct gitignore_rule *rule = &self->rules[i];
        if ((is_folder || !rule->is_for_folders) && may_end_in(rule, last) &&
            (rule->is_anchored ? matches_path(rule, path + rule->strip, flags)
                               : fnmatch(rule->parts, name, flags) == 0))
            return !rule->is_negated;
    }
    return false;
}

void gitignore_truncate(struct gitignore *self, size_t count)
{
    while (self->count > count)
        free(self->rules[--self->count].parts);
    if (count == 0) {
        free(self->rules);
        *self = (struct gitignore){.folds_case = self->folds_case};
    }
}

/* Validates the branch, tag and folder names in repository URLs. The rules for branches are those
 * of git-check-ref-format(1). */
#include "runner/git/names.h"

#include "proto/base/mem.h"

#include <string.h>

bool git_branch_is_valid(const char *name)
{
    size_t len = strlen(name);
    if (len == 0 || len > GIT_BRANCH_MAX || name[0] == '/' || name[0] == '-' ||
        name[len - 1] == '/' || name[len - 1] == '.' || strcmp(name, "@") == 0)
        return false;
    for (size_t i = 0; i < len; i++) {
        unsigned char c = (unsigned char)name[i];
        bool starts = i == 0 || name[i - 1] == '/';
        if (c <= 0x20 || c == 0x7f || strchr("~^:?*[\\", c))
            return false;
        if ((starts && (c == '.' || c == '/')) || (c == '.' && name[i + 1] == '.') ||
            (c == '@' && name[i + 1] == '{'))
            return false;
        if (strncmp(name + i, ".lock", 5) == 0 && (name[i + 5] == '\0' || name[i + 5] == '/'))
            return false;
    }
    return true;
}

bool git_folder_is_valid(const char *path)
{
    for (const char *at = path; *at; at++) {
        size_t len = strcspn(at, "/");
        bool is_end = at[len] == '\0';
        if (len == 0 || (at[0] == '.' && (len == 1 || (len == 2 && at[1] == '.'))) ||
            (!is_end && at[len + 1] == '\0'))
            return false;
        for (size_t i = 0; i < len; i++)
            if ((unsigned char)at[i] < 0x20 || at[i] == 0x7f)
                return false;
        if (is_end)
            break;
        at += len;
    }
    return true;
}

bool git_name_is_valid(const char *name)
{
    owned_mem char *first = mem_strndup(name, strcspn(name, "/"));
    return git_branch_is_valid(first) && git_folder_is_valid(name);
}

size_t git_count_hex(const char *text) { return strspn(text, "0123456789abcdefABCDEF"); }

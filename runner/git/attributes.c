/* Scans a .gitattributes for attributes that make git convert files on checkout. */
#include "runner/git/attributes.h"

#include "proto/base/mem.h"

#include <string.h>

#define SPACES " \t\r"

/* Returns the name of the conversion that an attribute enables, or NULL. Overwrites its "=". */
static const char *read_conversion(char *attribute)
{
    const char *name = strsep(&attribute, "="), *value = attribute;
    if (!value)
        return strcmp(name, "ident") == 0 ? "ident" : NULL;
    if (strcmp(name, "eol") == 0 && strcmp(value, "crlf") == 0)
        return "eol=crlf";
    if (strcmp(name, "working-tree-encoding") == 0 && strcasecmp(value, "UTF-8") != 0)
        return "working-tree-encoding";
    return strcmp(name, "filter") == 0 && strcmp(value, "lfs") != 0 ? "filter" : NULL;
}

const char *attributes_find_conversion(const char *bytes, size_t len)
{
    owned_mem char *text = mem_strndup(bytes, len);
    const char *found = NULL;
    for (char *rest = text; rest && !found;) {
        char *line = strsep(&rest, "\n");
        line += strspn(line, SPACES);
        const char *pattern = strsep(&line, SPACES);
        while (pattern[0] != '#' && line && !found)
            found = read_conversion(strsep(&line, SPACES));
    }
    return found;
}

/* Decides whether sibling folders of an upload are one program or separate projects. They are one
 * ("joined") if a Python file in or beside them imports another of the folders by name. The search
 * scans lines for `import` and `from`, and does not parse Python. */
#include "proto/base/mem.h"
#include "runner/intake/layout/layout_internal.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/path.h"

#define FILES_MAX  1000 /* the most files to read; such an import usually shows up early */
#define BYTES_READ 8192 /* per file; imports are at the top */

static bool is_identifier_char(char c)
{
    return c == '_' || (c >= '0' && c <= '9') || ((c | 32) >= 'a' && (c | 32) <= 'z') ||
           (unsigned char)c >= 0x80;
}

/* Returns the text after `keyword` and whitespace, or NULL if it does not start with these. */
static const char *skip_keyword(const char *text, const char *keyword)
{
    size_t len = strlen(keyword);
    size_t spaces = strncmp(text, keyword, len) == 0 ? strspn(text + len, " \t") : 0;
    return spaces > 0 ? text + len + spaces : NULL;
}

/* Returns the next imported top-level name and sets `*len`, or returns NULL at the end. For "import
 * a.b as c, d" it returns "a" and leaves `*text` at the comma, so that the next call returns
 * "d". */
static const char *next_import(const char **text, size_t *len)
{
    while (**text) {
        const char *at = *text + strspn(*text, " \t,");
        const char *name = **text == ',' ? at : skip_keyword(at, "import");
        const char *ends = name ? ",\n" : "\n";
        if (!name)
            name = skip_keyword(at, "from");
        at += strcspn(at, ends);
        *text = at + (*at == '\n');
        for (*len = 0; name && is_identifier_char(name[*len]);)
            ++*len;
        if (*len > 0)
            return name;
    }
    return NULL;
}

/* Whether a module of this name lies in a folder of the archive. */
static bool has_module(const struct archive *archive, const char *folder, size_t folder_len,
                       const char *name, size_t len)
{
    owned_mem char *path = mem_printf("%.*s%s%.*s.py", (int)folder_len, folder,
                                      folder_len > 0 ? "/" : "", (int)len, name);
    return archive_folder_begin(archive, path, strlen(path) - strlen(".py")) < archive->count ||
           archive_find(archive, path);
}

/* Whether `name`, imported by `file`, refers to another subfolder of `folder` that has Python code,
 * and not to a module nearer to the file. */
static bool is_neighbour(const struct archive *archive, const struct layout_folder *folder,
                         const struct archive_entry *file, const char *name, size_t len)
{
    if (len > ARCHIVE_PATH_MAX) /* no folder has such a name */
        return false;
    size_t top = folder->len + (folder->len > 0);
    size_t own_folder_len = strcspn(file->path + top, "/");
    if (own_folder_len == len && strncmp(file->path + top, name, len) == 0)
        return false;
    for (size_t at = file->path_len; at > top; at--)
        if (file->path[at] == '/' && has_module(archive, file->path, at, name, len))
            return false;
    owned_mem char *path = mem_printf("%.*s%.*s", (int)top, file->path, (int)len, name);
    struct layout_folder other = layout_at(archive, path, strlen(path));
    return other.begin < other.end && layout_is_folder(archive, &other) &&
           layout_python_below(archive, &other);
}

static bool imports_neighbour(const struct archive *archive, const struct layout_folder *folder,
                              const struct archive_entry *file)
{
    char text[BYTES_READ + 1];
    size_t len;
    text[archive->peek(archive->peek_arg, file, text, BYTES_READ)] = '\0';
    const char *at = text;
    for (const char *name; (name = next_import(&at, &len)) != NULL;)
        if (is_neighbour(archive, folder, file, name, len))
            return true;
    return false;
}

bool layout_is_joined(const struct archive *archive, const struct layout_folder *folder)
{
    size_t left = archive->peek ? FILES_MAX : 0;
    for (size_t i = folder->begin; i < folder->end && left > 0; i++) {
        const struct archive_entry *entry = &archive->entries[i];
        const char *base = path_base_name(entry->path);
        if (entry->skipped || entry->fault || entry->kind != ARCHIVE_FILE ||
            !layout_python(base, strlen(base)))
            continue;
        left--;
        if (imports_neighbour(archive, folder, entry))
            return true;
    }
    return false;
}

/* Recognises the web pages of git hosts by a table of path prefixes, and extracts the branch, tag
 * or commit that a page shows. The first matching row wins. */
#include "runner/git/page.h"

#include "proto/base/mem.h"

#include <string.h>

/* How much of the text after a prefix is the version's name. */
enum extent {
    NAME_REST,
    NAME_SEGMENT, /* up to the next slash */
    NAME_COMMIT,  /* up to the next slash, and it names a commit */
    NAME_NUMBER,  /* the number of a pull request, perhaps followed by a tab's name */
    NAME_ARCHIVE, /* everything but the archive's extension or file name */
};

/* Where a prefix counts as a page. On hosts with nested groups, such as GitLab, it could also be
 * part of a repository's path. Prefixes that GitLab reserves (tree, blob, raw, blame, edit,
 * commits) or that are implausible as groups ("src/branch") count ANYWHERE. AFTER_DASH needs
 * GitLab's "-/". WHERE_CERTAIN needs either that or a host without nested groups. */
enum context { ANYWHERE, AFTER_DASH, WHERE_CERTAIN };

static const struct row {
    const char *prefix;
    enum context context;
    enum extent extent;
    const char *before;
    const char *after;
} rows[] = {
    /* Gitea and Forgejo say what kind of version it is. */
    {"src/branch/", ANYWHERE, NAME_REST, "", ""},
    {"src/tag/", ANYWHERE, NAME_REST, "refs/tags/", ""},
    {"src/commit/", ANYWHERE, NAME_REST, "", ""},
    {"raw/branch/", ANYWHERE, NAME_REST, "", ""},
    {"raw/tag/", ANYWHERE, NAME_REST, "refs/tags/", ""},
    {"raw/commit/", ANYWHERE, NAME_REST, "", ""},
    {"commits/branch/", ANYWHERE, NAME_REST, "", ""},
    {"commits/tag/", ANYWHERE, NAME_REST, "refs/tags/", ""},
    {"tree/", ANYWHERE, NAME_REST, "", ""},
    {"blob/", ANYWHERE, NAME_REST, "", ""},
    {"raw/", ANYWHERE, NAME_REST, "", ""},
    {"blame/", ANYWHERE, NAME_REST, "", ""},
    {"edit/", ANYWHERE, NAME_REST, "", ""},
    {"commits/", ANYWHERE, NAME_REST, "", ""},
    {"commit/", ANYWHERE, NAME_COMMIT, "", ""},
    {"releases/tag/", ANYWHERE, NAME_REST, "refs/tags/", ""},
    {"releases/download/", ANYWHERE, NAME_SEGMENT, "refs/tags/", ""},
    {"archive/", WHERE_CERTAIN, NAME_ARCHIVE, "", ""},
    {"pull/", ANYWHERE, NAME_NUMBER, "refs/pull/", "/head"},
    {"pulls/", ANYWHERE, NAME_NUMBER, "refs/pull/", "/head"},
    {"merge_requests/", AFTER_DASH, NAME_NUMBER, "refs/merge-requests/", "/head"},
    {"releases/", AFTER_DASH, NAME_REST, "refs/tags/", ""},
    {"tags/", AFTER_DASH, NAME_REST, "refs/tags/", ""},
    /* Bitbucket */
    {"src/", WHERE_CERTAIN, NAME_REST, "", ""},
    {"branch/", WHERE_CERTAIN, NAME_REST, "", ""},
};

/* Returns the length of the version in an archive's path: "main" in "main.zip" and in GitLab's
 * "main/name-main.zip". Returns 0 if the path is no archive. */
static size_t archive_len(const char *text, bool has_dash)
{
    static const char *const ends[] = {".zip", ".tar.gz", ".tar.bz2", ".tar", ".bundle"};
    size_t len = strlen(text);
    for (size_t i = 0; i < countof(ends); i++) {
        size_t end = strlen(ends[i]);
        if (len <= end || strcmp(text + len - end, ends[i]) != 0)
            continue;
        const char *slash = has_dash ? strrchr(text, '/') : NULL;
        return slash ? (size_t)(slash - text) : len - end;
    }
    return 0;
}

/* Returns the length of the number in "3" or "3/files". Returns 0 for "3/commits/…", which shows
 * one commit that need not be the last. */
static size_t number_len(const char *text)
{
    size_t len = strspn(text, "0123456789");
    const char *more = text + len + (text[len] == '/');
    return text[len] == '\0' || (text[len] == '/' && !strchr(more, '/')) ? len : 0;
}

static size_t name_len(enum extent extent, const char *text, bool has_dash)
{
    switch (extent) {
    case NAME_REST:
        break;
    case NAME_SEGMENT:
    case NAME_COMMIT:
        return strcspn(text, "/");
    case NAME_NUMBER:
        return number_len(text);
    case NAME_ARCHIVE:
        return archive_len(text, has_dash);
    }
    return strlen(text);
}

void git_page_read(struct git_page *self, const char *text, bool is_pair)
{
    bool has_dash = strncmp(text, "-/", 2) == 0;
    *self = (struct git_page){.kind = has_dash || is_pair ? GIT_PAGE_OTHER : GIT_PAGE_NONE};
    text += has_dash ? 2 : 0;
    for (size_t i = 0; i < countof(rows); i++) {
        const struct row *row = &rows[i];
        size_t skip = strlen(row->prefix);
        if (strncmp(text, row->prefix, skip) != 0 || (row->context == AFTER_DASH && !has_dash) ||
            (row->context == WHERE_CERTAIN && !is_pair && !has_dash))
            continue;
        self->name = text + skip;
        self->len = name_len(row->extent, self->name, has_dash);
        if (self->len == 0)
            continue;
        self->kind = row->extent == NAME_COMMIT ? GIT_PAGE_COMMIT : GIT_PAGE_VERSION;
        self->before = row->before;
        self->after = row->after;
        return;
    }
}

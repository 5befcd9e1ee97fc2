/* page: finds the branch, tag or commit in the URL of a repository's web page, so that users can
 * paste an address from their browser. url.c calls it. No I/O.
 *
 * One table covers the pages of all hosts: "tree/main/hw1", GitLab's "-/blob/main/a.py", Gitea's
 * "src/branch/main", "releases/tag/v1", "pull/3". */
#ifndef GIT_PAGE_H
#define GIT_PAGE_H

#include <stddef.h>

enum git_page_kind {
    GIT_PAGE_NONE,    /* the text is still part of the repository's path */
    GIT_PAGE_VERSION, /* shows a branch, tag or commit, or a path in it */
    GIT_PAGE_COMMIT,  /* shows one commit */
    GIT_PAGE_OTHER,   /* a page of the repository that names no version */
};

/* The version's full name is the concatenation of `before`, `len` bytes of `name` (still
 * percent-encoded) and `after`, as in "refs/pull/" "3" "/head". */
struct git_page {
    enum git_page_kind kind;
    const char *name; /* borrowed from the text */
    size_t len;
    const char *before; /* static, as is `after` */
    const char *after;
};

/* Parses `text`, the rest of a URL's path after two or more segments. `is_pair` means that
 * repositories on this host are always "owner/name", so that the rest must be a page. */
void git_page_read(struct git_page *self, const char *text, bool is_pair);

#endif

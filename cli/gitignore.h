/* gitignore: the patterns of git's ignore files. Pure.
 *
 * libgit2 1.5 cannot do this: it drops a "!name" that negates a pattern of another file. */
#ifndef CLI_GITIGNORE_H
#define CLI_GITIGNORE_H

#include <stddef.h>

/* The patterns in force in one folder, by rising precedence. A zeroed one is empty. */
struct gitignore {
    struct gitignore_rule *rules;
    size_t count, capacity;
    bool folds_case; /* core.ignoreCase */
};

/* Appends the patterns of a file of `len` arbitrary bytes. They apply to paths without their first
 * `strip` bytes, which are the file's folder and a slash. */
void gitignore_add(struct gitignore *self, const char *text, size_t len, size_t strip);

/* Whether the last pattern that matches `path` ignores it. The path must lie below the folders of
 * all patterns. The caller must know that everything in an ignored folder is ignored too. */
bool gitignore_matches(const struct gitignore *self, const char *path, bool is_folder);

/* Keeps the first `count` patterns. With 0 it releases all memory. */
void gitignore_truncate(struct gitignore *self, size_t count);

#endif

/* file_rules: builds Landlock rules for tests and installers on a machine where no sandbox can be
 * created. They allow roughly the files that a sandbox would show: a process can read the system's
 * folders, write to the temporary ones, and list every folder. */
#ifndef RUNNER_JAIL_FILE_RULES_H
#define RUNNER_JAIL_FILE_RULES_H

#include "runner/jail/jail.h"

/* Returns an owned descriptor for landlock_restrict_self(2), or -1. The rules also allow the
 * `source` of each of `paths` that exists. `secrets` are real paths, with NULL at the end, that
 * stay unreadable even in a readable folder. Errors: ERR_UNAVAILABLE without Landlock. */
int file_rules_open(const struct jail_bind *paths, size_t count, const char *const *secrets,
                    struct err *err) ERR_CHECKED;

/* Whether the rules can hide `secret`, a path without symbolic links. They cannot below a temporary
 * folder, because Landlock cannot let a process create files in a folder and keep it out of a part
 * of that folder. */
bool file_rules_protect(const char *secret);

#endif

/* languages: the table of programming languages for single programs, such as those of a stress
 * test, with the command that compiles each. */
#ifndef RUNNER_LANGUAGES_H
#define RUNNER_LANGUAGES_H

#include <stddef.h>

/* Stands for the output file in a compiler's arguments. The source file and then `libraries` are
 * appended to these arguments. */
#define LANGUAGE_PROGRAM "{program}"

struct language {
    const char *name;             /* "python" */
    const char *const *others;    /* aliases and file extensions; NULL-terminated */
    const char *ending;           /* the extension that its source files get, such as "py" */
    const char *const *compiler;  /* the command, NULL-terminated; NULL if interpreted */
    const char *const *libraries; /* linker arguments, NULL-terminated; may be NULL */
};

/* Finds a language by name or alias in any letter case. Returns a static row, or NULL. */
const struct language *language_find(const char *name);

/* Returns the path at which the compiler is expected, without checking that it exists. The caller
 * frees it. Returns NULL for an interpreted language. */
char *language_compiler(const struct language *self);

/* Whether this machine has the language's compiler. False for an interpreted language. */
bool language_is_installed(const struct language *self);

/* Returns the static table, and sets `count` to its length. */
const struct language *language_all(size_t *count);

#endif

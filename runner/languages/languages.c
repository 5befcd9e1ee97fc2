/* The programming languages in which single programs may be written, and their compilers. */
#include "runner/languages/languages.h"

#include "proto/base/mem.h"

#include <strings.h>
#include <unistd.h>

/* Without shared libraries a program starts in half the time. */
#define FLAGS "-O2", "-static", "-s", "-o", LANGUAGE_PROGRAM

/* Nodes announce their compilers by the numbers of these rows: add new ones at the end. */
static const struct language languages[] = {
    {.name = "python", .others = (const char *const[]){"py", "python3", NULL}, .ending = "py"},
    {.name = "c",
     .others = (const char *const[]){NULL},
     .ending = "c",
     .compiler = (const char *const[]){"gcc", FLAGS, NULL},
     .libraries = (const char *const[]){"-lm", NULL}},
    {.name = "cpp",
     .others = (const char *const[]){"c++", "cc", "cxx", NULL},
     .ending = "cpp",
     .compiler = (const char *const[]){"g++", FLAGS, NULL}},
};

const struct language *language_all(size_t *count)
{
    *count = countof(languages);
    return languages;
}

char *language_compiler(const struct language *self)
{
    return self->compiler ? mem_printf("/usr/bin/%s", self->compiler[0]) : NULL;
}

bool language_is_installed(const struct language *self)
{
    owned_mem char *compiler = language_compiler(self);
    return compiler && access(compiler, X_OK) == 0;
}

const struct language *language_find(const char *name)
{
    for (size_t i = 0; i < countof(languages); i++) {
        const struct language *language = &languages[i];
        if (strcasecmp(name, language->name) == 0)
            return language;
        for (const char *const *other = language->others; *other; other++)
            if (strcasecmp(name, *other) == 0)
                return language;
    }
    return NULL;
}

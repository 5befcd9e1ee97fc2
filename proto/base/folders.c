#include "proto/base/folders.h"

#include "proto/base/mem.h"

#include <fnmatch.h>
#include <string.h>

static const struct folder {
    const char *name;
    const char *why_dropped; /* NULL: a node keeps it, as tests may read a committed .hypothesis */
} not_uploaded[] = {
    {"__MACOSX", "macOS metadata"},
    {".git", "version control"},
    {".hg", "version control"},
    {".svn", "version control"},
    {"__pycache__", "cache"},
    {".pytest_cache", "cache"},
    {".mypy_cache", "cache"},
    {".ruff_cache", "cache"},
    {".tox", "virtual environments"},
    {".nox", "virtual environments"},
    {"node_modules", "installed packages"},
    {".bzr", NULL},
    {".eggs", NULL},
    {".hypothesis", NULL},
    {".ipynb_checkpoints", NULL},
};

/* Folders that are not searched for tests, besides hidden ones. pytest also skips *.egg, _darcs,
 * CVS and {arch} by default, but an instructor's tests in those count for the mark. */
static const char *const not_collected[] = {"build", "dist", "node_modules", "venv", "__pycache__"};

static bool is_named(const char *wanted, const char *name, size_t len)
{
    return strlen(wanted) == len && memcmp(wanted, name, len) == 0;
}

static const struct folder *find_not_uploaded(const char *name, size_t len)
{
    for (size_t i = 0; i < countof(not_uploaded); i++) {
        if (is_named(not_uploaded[i].name, name, len))
            return &not_uploaded[i];
    }
    return NULL;
}

bool folders_not_uploaded(const char *name, size_t len)
{
    return find_not_uploaded(name, len) != NULL;
}

const char *folders_why_dropped(const char *name, size_t len)
{
    const struct folder *folder = find_not_uploaded(name, len);
    return folder ? folder->why_dropped : NULL;
}

bool folders_not_collected(const char *name, size_t len)
{
    for (size_t i = 0; i < countof(not_collected); i++) {
        if (is_named(not_collected[i], name, len))
            return true;
    }
    return len > 0 && name[0] == '.';
}

bool folders_is_read_at_top(const char *path)
{
    return strcasecmp(path, "testmesh.ini") == 0 ||
           fnmatch("requirements*.txt", path, FNM_CASEFOLD | FNM_PATHNAME) == 0;
}

/* ini_keys: the sections and keys of testmesh.ini. Pure.
 *
 * The code that uses a key checks its value. The formats in runner/formats declare further keys
 * themselves; here those are unknown. Names are compared without case. */
#ifndef BASE_INI_KEYS_H
#define BASE_INI_KEYS_H

#include <stdbool.h>

enum ini_kind {
    INI_MISTAKE, /* a line that cannot be parsed */
    INI_UNKNOWN_SECTION,
    INI_UNKNOWN_KEY,
    /* Any key of these sections. */
    INI_ENV,
    INI_POINTS,
    INI_HIDDEN,
    /* The keys of [testmesh]. */
    INI_DESCRIBED, /* those that only runner/describe/describe_settings.py reads */
    INI_PYTHON,
    INI_SERVICES,
    INI_SETUP,
    INI_AS_OF,
    INI_OWN_TESTS,
    INI_OWN_PLUGINS,
    INI_SOLUTION,
    INI_TEST_TIMEOUT,
    INI_SCALE,
    INI_PLACEMENT, /* the rules of runner/intake/placement.h */
};

struct ini_key {
    const char *section; /* in lower case; NULL for an unknown one */
    const char *name;    /* NULL: any other key of the section */
    enum ini_kind kind;
    bool has_markers; /* the value has requirements: `six ; python_version < "3"` is no comment */
};

/* Returns a row of the table, never NULL. The section "" is [testmesh]. */
const struct ini_key *ini_keys_find(const char *section, const char *name);

/* Returns the note, owned, for an unknown key of [testmesh], with the nearest known key. `more` has
 * further known keys, each with a space in front; if `name` is one of them, returns NULL. */
char *ini_keys_explain(const char *name, const char *extra_keys);

#endif

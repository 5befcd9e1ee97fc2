/* ini_keys: the table of the sections and keys of testmesh.ini, by which the parser classifies each
 * line. Names are compared without regard to case.
 *
 * The code that uses a key checks its value. The adapters for other graders (runner/formats)
 * declare further keys themselves, which are unknown to this table. */
#ifndef BASE_INI_KEYS_H
#define BASE_INI_KEYS_H

#include <stdbool.h>

enum ini_kind {
    INI_MISTAKE, /* a line that cannot be parsed */
    INI_UNKNOWN_SECTION,
    INI_UNKNOWN_KEY,
    /* Any key of [env], [points] or [hidden]. */
    INI_ENV,
    INI_POINTS,
    INI_HIDDEN,
    /* The keys of [testmesh]. */
    INI_DESCRIBED, /* keys that only Python reads (runner/describe/describe_settings.py) */
    INI_PYTHON,
    INI_SERVICES,
    INI_SETUP,
    INI_AS_OF,
    INI_OWN_TESTS,
    INI_OWN_PLUGINS,
    INI_SOLUTION,
    INI_TEST_TIMEOUT,
    INI_SCALE,
    INI_PLACEMENT, /* keys that say where submitted files go (runner/intake/given/placement.h) */
};

struct ini_key {
    const char *section; /* in lower case; NULL for an unknown one */
    const char *name;    /* NULL: any other key of the section */
    enum ini_kind kind;
    bool is_for_class; /* it has an effect only in an instructor's tests */
    bool is_command;   /* for a shell, so ; and # begin no comment */
    bool has_markers;  /* the value has requirements: `six ; python_version < "3"` is no comment */
};

/* Returns a row of the table, never NULL. The section "" is [testmesh]. */
const struct ini_key *ini_keys_find(const char *section, const char *name);

/* Returns an owned message about an unknown key of [testmesh], which suggests the nearest known
 * key. `extra_keys` has further known keys, each after a space; if `name` is one of them, returns
 * NULL. */
char *ini_keys_explain(const char *name, const char *extra_keys);

/* Returns an owned message if a variable of [env] is spelled exactly like a key of [testmesh], as
 * when the line was appended to the file. Otherwise returns NULL. */
char *ini_keys_explain_variable(const char *name);

#endif

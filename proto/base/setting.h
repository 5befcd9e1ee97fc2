/* setting: the table of settings (settings.tbl), the parsers of their values, and the one rule that
 * chooses among their sources. Pure. Names are compared without regard to case.
 *
 *     setting_offer(&sources, SETTING_DIST, FROM_PROJECT, "load");
 *     struct setting_value dist = setting_resolve(&sources, SETTING_DIST);
 *
 * describe.py chooses the testmesh.ini that applies, and settles the keys that it needs while it
 * describes a project: the packages, `python`, `tox`, `as_of` and `services`. The adapters for
 * other graders (runner/formats) read further keys, of which only the names are known here.
 */
#ifndef BASE_SETTING_H
#define BASE_SETTING_H

#include "proto/base/json.h"

#include <stdint.h>

#define SETTING_DATE_TEXT       sizeof "2020-08-07"
#define SETTING_DURATION_MAX_MS 86400000

enum setting {
#define SETTING(name, ...) SETTING_##name,
#include "proto/base/settings.tbl"
#undef SETTING
    SETTING_COUNT,
    /* Lines of testmesh.ini that are no setting. */
    SETTING_UNKNOWN_KEY = SETTING_COUNT,
    SETTING_UNKNOWN_SECTION,
    SETTING_MISTAKE, /* a line that cannot be parsed */
};

enum setting_type {
    TYPE_TEXT,     /* the code that uses it checks it */
    TYPE_COMMAND,  /* for a shell, so ; and # begin no comment */
    TYPE_PACKAGES, /* requirements, so `six ; python_version < "3"` has no comment */
    TYPE_SECTION,
    TYPE_NAME,
    TYPE_DATE,
    /* These have a `number`. */
    TYPE_BOOL,
    TYPE_CHOICE,   /* the index of the word */
    TYPE_NUMBER,   /* from 1 */
    TYPE_DURATION, /* ms; 0 for "none" */
};

/* The indices of the choices of two rows. */
enum setting_dist { DIST_NO, DIST_LOADFILE, DIST_LOAD };
enum setting_own_tests { OWN_TESTS_SKIP, OWN_TESTS_COUNT, OWN_TESTS_KEEP };

/* From the weakest to the strongest. */
enum setting_source {
    FROM_DEFAULT,
    FROM_FORMAT,
    FROM_EARLIER,
    FROM_PROJECT,
    FROM_INSTRUCTOR,
    FROM_REQUEST,
    SETTING_SOURCES,
};

/* Whether a project runs its own tests, an instructor's, or its own in the caller's environment. */
enum setting_mode { IN_PROJECT, IN_CLASS, IN_MIRROR, SETTING_MODES };

struct setting_value {
    bool is_set;
    enum setting_source origin;
    uint32_t number;
    const char *text; /* as it was written; borrowed. NULL if it was offered as a number */
};

/* What each source says. Zeroed, nothing is said. */
struct setting_sources {
    enum setting_mode mode;
    struct setting_value values[SETTING_COUNT][SETTING_SOURCES];
};

/* ---- the table ------------------------------------------------------------------------------- */

/* Classifies a line of testmesh.ini. The section "" is [testmesh]. */
enum setting setting_find(const char *section, const char *key);

/* Returns the static key, such as "dist" or "[env]". */
const char *setting_key(enum setting setting);

/* A line that is no setting has TYPE_TEXT. */
enum setting_type setting_type(enum setting setting);

/* Whether the source has an effect in any mode. False for a line that is no setting. */
bool setting_has_source(enum setting setting, enum setting_source source);

/* Whether a SETTING_UNKNOWN_KEY is read by the adapter for another grader, and is thus valid. */
bool setting_is_format_key(const char *name);

/* Returns an owned message about an unknown section, or an unknown key of [testmesh]. It suggests
 * the nearest valid name. */
char *setting_explain_unknown(const char *name, bool is_section);

/* Returns an owned message if a variable of [env] is spelled exactly like a key of [testmesh], as
 * when the line was appended to the file. Otherwise returns NULL. */
char *setting_explain_variable(const char *name);

/* ---- values ---------------------------------------------------------------------------------- */

/* Parses a value, which may be in quotes. Returns false if it is invalid. For the keys of a
 * project, an empty value leaves `out` unset, except that a command may be empty. */
bool setting_parse(enum setting setting, const char *text, struct setting_value *out);

/* Returns the static word for a number of TYPE_BOOL or TYPE_CHOICE. */
const char *setting_word(enum setting setting, uint32_t number);

/* Returns an owned message with the key and the value if that is invalid, or else NULL. */
char *setting_explain_invalid(enum setting setting, const char *text);

/* Reads a value of TYPE_DATE: "none", or a day with the year first, such as "2020/8/7", which
 * becomes "2020-08-07". Returns false for other text, and for a day that does not exist. */
bool setting_read_date(const char *text, char out[static SETTING_DATE_TEXT]);

/* ---- sources --------------------------------------------------------------------------------- */

/* Records what a source says, in place of what it said before. Borrows `text`, which counts for
 * nothing if it is NULL or invalid. */
void setting_offer(struct setting_sources *self, enum setting setting, enum setting_source source,
                   const char *text);
void setting_offer_number(struct setting_sources *self, enum setting setting,
                          enum setting_source source, uint32_t number);

/* Offers the values of a testmesh.ini, as describe_recipe.py quotes it. Borrows from `file`, which
 * may be NULL. Returns the file's source. */
enum setting_source setting_offer_file(struct setting_sources *self, const json_t *file);

/* Returns the value of the strongest source that has an effect in the mode, or else the default.
 * A value that is offered FROM_DEFAULT replaces the table's. */
struct setting_value setting_resolve(const struct setting_sources *self, enum setting setting);

/* Returns an owned note that names what a source asks for in vain, or NULL. */
char *setting_explain_ignored(const struct setting_sources *self, enum setting_source source);

#endif

/* settings: parses, validates and writes the settings of an assignment, which the instructor gives
 * as JSON. Requests and stored values go through the same functions. Pure. */
#ifndef NODE_APPS_ASSIGNMENTS_SETTINGS_H
#define NODE_APPS_ASSIGNMENTS_SETTINGS_H

#include "proto/base/json.h"

#define SETTINGS_NAME_MAX  200 /* bytes */
#define SETTINGS_BYTES_MAX ((size_t)16 << 10)

struct deadline {
    const char *text; /* as it was written, with its offset; NULL: there is none */
    uint64_t ms;      /* wall clock: the last moment that is not late */
};

/* Texts are borrowed from the JSON that was read. */
struct settings {
    const char *name;
    struct deadline deadline;
    struct deadline closes; /* the last moment at which a hand-in is accepted */
    const char *time_zone;  /* a label for people; or NULL */
    bool accepts_late;
    uint32_t late_e2;  /* deducted for each day that has begun: hundredths of a percent */
    uint32_t attempts; /* 0: no limit */
    bool counts_best;  /* else the last attempt counts */
    uint64_t max_bytes;
    uint32_t scale; /* the maximum mark; 0: the tests decide */
    bool has_groups;
    bool is_published;
    bool has_new_rules; /* "attempt_rules" is 2; assignments of earlier releases have 1 */
};

#define SETTINGS_DEFAULT ((struct settings){.name = "", .max_bytes = (uint64_t)10 << 20})

/* Changes one setting. Errors, with `self` unchanged: ERR_UNPROCESSABLE bad-assignment. */
int settings_set(struct settings *self, const char *key, const json_t *value,
                 struct err *err) ERR_CHECKED;

/* Reads null, or a time such as "2027-03-01T23:59:00+01:00"; the seconds are optional, and the
 * offset is not. Errors as above. */
int deadline_read(struct deadline *out, const json_t *value, struct err *err) ERR_CHECKED;

/* Writes the fields that students may know, but not the scale, into an open object. */
void settings_put(const struct settings *self, const struct deadline *deadline,
                  struct json_out *out);

#endif

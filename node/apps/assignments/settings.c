/* Each setting is a row of the table in settings_set(). A setter may write before it validates,
 * because it works on a copy that is kept only on success. */
#include "node/apps/assignments/settings.h"

#include "node/doc/doc_grading.h"
#include "proto/base/clock.h"
#include "proto/base/date.h"
#include "proto/base/mem.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define ATTEMPTS_MAX  1000
#define HAND_IN_MAX   ((int64_t)1 << 30)
#define TIME_ZONE_MAX 64
#define DAY_S         86400
#define YEAR_2000_MS  UINT64_C(946684800000)
#define TIME_WANTED   "null, or a time with its offset, such as 2027-03-01T23:59:00+01:00"

static int refuse_setting(struct err *err, const char *key, const char *wanted)
{
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-assignment", "%s must be %s", key, wanted);
}

/* ---- times ----------------------------------------------------------------------------------- */

/* The text is stored, and browsers read it too. Each field must therefore have all its digits, as
 * in RFC 3339, which strptime() does not demand. */
static bool read_time(const char *text, uint64_t *ms)
{
    char full[CLOCK_TEXT];
    long offset_s;
    const char *zone = date_read_time(text, ms);
    if (!zone || *ms < YEAR_2000_MS || !date_read_offset(zone, &offset_s))
        return false;
    clock_format(*ms, full);
    *ms -= (uint64_t)offset_s * 1000;
    size_t clock_len = zone - text == sizeof "2027-03-01T23:59" - 1 ? 5 : 8;
    return strncmp(text, full, 10) == 0 && strncmp(text + 11, full + 11, clock_len) == 0 &&
           !isspace((unsigned char)*zone) && strlen(zone) != strlen("+01") &&
           labs(offset_s) < DAY_S;
}

int deadline_read(struct deadline *out, const json_t *value, struct err *err)
{
    struct deadline read = {.text = json_string_value(value)};
    if (!json_is_null(value) && (!read.text || !read_time(read.text, &read.ms)))
        return refuse_setting(err, "deadline", TIME_WANTED);
    *out = read;
    return 0;
}

/* ---- settings -------------------------------------------------------------------------------- */

static bool is_word(const json_t *value, const char *word)
{
    return json_is_string(value) && strcasecmp(json_string_value(value), word) == 0;
}

static bool is_within(const json_t *value, int64_t least, int64_t most)
{
    return json_is_integer(value) && json_integer_value(value) >= least &&
           json_integer_value(value) <= most;
}

static bool is_line(const json_t *value, size_t max_bytes)
{
    const char *text = json_string_value(value);
    for (const char *at = text; at && *at; at++)
        if (iscntrl((unsigned char)*at))
            return false;
    return text && text[strspn(text, " ")] && strlen(text) <= max_bytes;
}

static bool set_name(struct settings *self, const json_t *value)
{
    self->name = json_string_value(value);
    return is_line(value, SETTINGS_NAME_MAX);
}

static bool set_deadline(struct settings *self, const json_t *value)
{
    return deadline_read(&self->deadline, value, NULL) == 0;
}

static bool set_closes(struct settings *self, const json_t *value)
{
    return deadline_read(&self->closes, value, NULL) == 0;
}

static bool set_time_zone(struct settings *self, const json_t *value)
{
    self->time_zone = json_string_value(value);
    return json_is_null(value) || is_line(value, TIME_ZONE_MAX);
}

static bool set_late(struct settings *self, const json_t *value)
{
    double percent = json_number_value(value);
    self->accepts_late = json_is_number(value) && percent >= 0 && percent <= 100;
    self->late_e2 = self->accepts_late ? (uint32_t)(percent * 100 + 0.5) : 0;
    return self->accepts_late || is_word(value, "refuse");
}

static bool set_attempts(struct settings *self, const json_t *value)
{
    self->attempts = (uint32_t)json_integer_value(value);
    return is_within(value, 0, ATTEMPTS_MAX);
}

static bool set_counts(struct settings *self, const json_t *value)
{
    self->counts_best = is_word(value, "best");
    return self->counts_best || is_word(value, "last");
}

static bool set_max_bytes(struct settings *self, const json_t *value)
{
    self->max_bytes = (uint64_t)json_integer_value(value);
    return is_within(value, 1, HAND_IN_MAX);
}

static bool set_scale(struct settings *self, const json_t *value)
{
    self->scale = (uint32_t)json_integer_value(value);
    return json_is_null(value) || is_within(value, 1, DOC_SCALE_MAX);
}

static bool set_groups(struct settings *self, const json_t *value)
{
    self->has_groups = json_is_true(value);
    return json_is_boolean(value);
}

static bool set_published(struct settings *self, const json_t *value)
{
    self->is_published = json_is_true(value);
    return json_is_boolean(value);
}

static bool set_attempt_rules(struct settings *self, const json_t *value)
{
    self->has_new_rules = json_integer_value(value) == 2;
    return is_within(value, 1, 2);
}

int settings_set(struct settings *self, const char *key, const json_t *value, struct err *err)
{
    static const struct {
        const char *key;
        bool (*set)(struct settings *self, const json_t *value);
        const char *wanted;
    } rows[] = {
        {"name", set_name, "one line of at most 200 bytes"},
        {"deadline", set_deadline, TIME_WANTED},
        {"closes", set_closes, "\"now\", " TIME_WANTED},
        {"time_zone", set_time_zone, "null, or a name such as Europe/Lisbon"},
        {"late", set_late, "\"refuse\", or the percentage to deduct for each day, from 0 to 100"},
        {"attempts", set_attempts, "a whole number from 0 (no limit) to 1000"},
        {"counts", set_counts, "\"last\" or \"best\""},
        {"max_bytes", set_max_bytes, "a whole number from 1 to 1073741824"},
        {"scale", set_scale, "null, or a whole number from 1 to 1000"},
        {"groups", set_groups, "true or false"},
        {"published", set_published, "true or false"},
        {"attempt_rules", set_attempt_rules, "1 or 2"},
    };
    struct settings changed = *self;
    for (size_t i = 0; i < countof(rows); i++) {
        if (strcmp(key, rows[i].key) != 0)
            continue;
        if (!rows[i].set(&changed, value))
            return refuse_setting(err, key, rows[i].wanted);
        *self = changed;
        return 0;
    }
    return err_refuse(
        err, ERR_UNPROCESSABLE, "bad-assignment",
        "unknown setting \"%.40s\"; known are name, deadline, closes, time_zone, "
        "late, attempts, counts, max_bytes, scale, groups, published and attempt_rules",
        key);
}

void settings_put(const struct settings *self, const struct deadline *deadline,
                  struct json_out *out)
{
    json_out_key_str(out, "name", self->name);
    json_out_key_str(out, "deadline", deadline->text);
    json_out_key_str(out, "time_zone", self->time_zone);
    if (self->accepts_late)
        json_out_key_real(out, "late", self->late_e2 / 100.0, 2);
    else
        json_out_key_str(out, "late", "refuse");
    json_out_key_uint(out, "attempts", self->attempts);
    json_out_key_str(out, "counts", self->counts_best ? "best" : "last");
    json_out_key_uint(out, "max_bytes", self->max_bytes);
    json_out_key_bool(out, "published", self->is_published);
}

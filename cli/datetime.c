/* Parses and formats times in a named time zone. The C library converts only in the zone of the
 * variable TZ, so each conversion sets TZ and restores it. A wall time is the reading of a local
 * clock, stored in a time_t as if it were UTC. */
#include "cli/datetime.h"

#include "proto/base/date.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#define DAY_S        86400
#define YEAR_9999_MS 253370764800000.0

static bool is_zone_given(const char *zone) { return zone != NULL && *zone != '\0'; }

/* Looks for the zone's file, because the C library would silently take an unknown zone for UTC. */
static bool is_zone_known(const char *zone)
{
    const char *folder = getenv("TZDIR");
    owned_buf start = BUF_INIT;
    owned_mem char *path = mem_printf("%s/%s", folder ? folder : "/usr/share/zoneinfo", zone);
    return strcmp(zone, "UTC") == 0 || (file_read(path, 1 << 20, &start, NULL) == 0 &&
                                        strncmp(buf_str(&start), "TZif", 4) == 0);
}

int datetime_check_zone(const char *zone, struct err *err)
{
    if (!is_zone_given(zone) || is_zone_known(zone))
        return 0;
    return err_set(err, ERR_INVALID,
                   "this machine knows no time zone \"%.60s\"; a name is like Europe/Lisbon", zone);
}

/* Sets TZ, or unsets it if `zone` is NULL. */
static void set_zone(const char *zone)
{
    (void)(zone != NULL ? setenv("TZ", zone, 1) : unsetenv("TZ"));
    tzset();
}

/* Returns the date and time in `zone` at `timestamp`. */
static struct tm local_time_in(const char *zone, time_t timestamp)
{
    struct tm tm = {0};
    owned_mem char *before = str_dup_or_null(getenv("TZ"));
    set_zone(is_zone_given(zone) ? zone : before);
    (void)localtime_r(&timestamp, &tm);
    set_zone(before);
    return tm;
}

/* Finds the UTC offset of a wall time in `zone`. Only the offsets of the day before and the day
 * after can apply. If both or neither fit, a change of the clocks repeats or skips that time. */
static int find_offset(time_t wall_time, const char *zone, const char *text, long *offset_s,
                       struct err *err)
{
    long before = local_time_in(zone, wall_time - DAY_S).tm_gmtoff;
    long after = local_time_in(zone, wall_time + DAY_S).tm_gmtoff;
    bool fits_before = local_time_in(zone, wall_time - before).tm_gmtoff == before;
    bool fits_after = after != before && local_time_in(zone, wall_time - after).tm_gmtoff == after;
    *offset_s = fits_before ? before : after;
    if (fits_before != fits_after)
        return 0;
    return err_set(err, ERR_INVALID,
                   "%.40s %s, because the clocks change; choose another time, or add an offset "
                   "such as +01:00",
                   text, fits_before ? "occurs twice" : "does not occur");
}

int datetime_read(const char *text, const char *zone, struct buf *out, struct err *err)
{
    uint64_t wall_ms;
    long offset_s = 0;
    const char *rest = date_read_time(text, &wall_ms);
    time_t wall_time = (time_t)(wall_ms / 1000);
    if (rest == NULL || (*rest != '\0' && !date_read_offset(rest, &offset_s)))
        return err_set(err, ERR_INVALID,
                       "\"%.40s\" is not a date and a time such as \"2027-03-01 23:59\"", text);
    if (*rest == '\0' && is_zone_given(zone) && !is_zone_known(zone))
        return err_set(err, ERR_INVALID,
                       "the time is read in \"%.60s\", but this machine has no time zone of that "
                       "name; add the UTC offset, as in \"%.40s+HH:MM\", or give another name of "
                       "the zone with --time-zone",
                       zone, text);
    if (*rest == '\0' && find_offset(wall_time, zone, text, &offset_s, err) != 0)
        return err->code;
    char formatted[40] = "";
    struct tm tm = {0};
    (void)strftime(formatted, sizeof formatted, "%Y-%m-%dT%H:%M:%S", gmtime_r(&wall_time, &tm));
    buf_printf(out, "%s%c%02ld:%02ld", formatted, offset_s < 0 ? '-' : '+', labs(offset_s) / 3600,
               labs(offset_s) / 60 % 60);
    return 0;
}

void datetime_put(const char *timestamp, const char *zone, struct buf *out)
{
    uint64_t wall_ms;
    long offset_s = 0;
    char formatted[60] = "?";
    const char *rest = date_read_time(timestamp, &wall_ms);
    if (rest != NULL && date_read_offset(rest, &offset_s)) {
        struct tm tm = local_time_in(!is_zone_given(zone) || is_zone_known(zone) ? zone : "UTC",
                                     (time_t)(wall_ms / 1000) - offset_s);
        (void)strftime(formatted, sizeof formatted, "%Y-%m-%d %H:%M:%S %Z", &tm);
    }
    buf_puts(out, formatted);
}

void datetime_put_local(const json_t *value, bool with_seconds, struct buf *out)
{
    struct tm tm = {0};
    time_t seconds = -1;
    char text[32];
    if (json_is_string(value) && strptime(json_string_value(value), "%Y-%m-%dT%H:%M:%S", &tm))
        seconds = timegm(&tm);
    else if (json_is_number(value) && json_number_value(value) >= 0 &&
             json_number_value(value) < YEAR_9999_MS)
        seconds = (time_t)(json_number_value(value) / 1000);
    if (seconds >= 0 && localtime_r(&seconds, &tm) &&
        strftime(text, sizeof text, with_seconds ? "%Y-%m-%d %H:%M:%S" : "%Y-%m-%d %H:%M", &tm) > 0)
        buf_puts(out, text);
}

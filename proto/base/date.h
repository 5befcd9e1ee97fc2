/* date: reads dates and times with strptime(), which also takes fields without leading zeros. */
#ifndef BASE_DATE_H
#define BASE_DATE_H

#include <stdint.h>

/* Reads a time since 1970 such as "2027-03-01 23:59" or "2027-03-01T23:59:00.5", as if it were UTC.
 * Returns the rest of the text, or NULL if the time is invalid. */
const char *date_read_time(const char *text, uint64_t *wall_ms);

/* Reads a whole text such as "Z", "+01", "+0100" or "+01:00". */
bool date_read_offset(const char *text, long *offset_s);

#endif

/* datetime: converts between the local times that users type and read, such as an assignment's
 * deadline, and the RFC 3339 timestamps of a node. */
#ifndef CLI_DATETIME_H
#define CLI_DATETIME_H

#include "proto/base/buf.h"
#include "proto/base/err.h"
#include "proto/base/json.h"

/* `zone` is a name in the system's time zone database, such as "Europe/Lisbon"; NULL or "" means
 * this machine's zone. The functions change TZ temporarily, so no other thread may run. */

/* Errors: ERR_INVALID if this machine does not know the zone. */
int datetime_check_zone(const char *zone, struct err *err) ERR_CHECKED;

/* Reads "2027-03-01 23:59", also with "T", seconds and an offset, and appends RFC 3339 with an
 * offset. Without one, it is the time in `zone`. Errors: ERR_INVALID, also for a time that a change
 * of the clocks skips or repeats. */
int datetime_read(const char *text, const char *zone, struct buf *out, struct err *err) ERR_CHECKED;

/* Appends a node's RFC 3339 as "2027-03-01 23:59:00 WET"; in UTC if the zone is unknown. */
void datetime_put(const char *timestamp, const char *zone, struct buf *out);

/* Appends a node's RFC 3339 in UTC, or its milliseconds since 1970, as "2027-03-01 23:59" in this
 * machine's zone; nothing for any other value. */
void datetime_put_local(const json_t *value, bool with_seconds, struct buf *out);

#endif

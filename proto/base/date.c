#include "proto/base/date.h"

#include <ctype.h>
#include <string.h>
#include <time.h>

const char *date_read_time(const char *text, uint64_t *wall_ms)
{
    struct tm tm = {0};
    const char *rest = strptime(text, "%Y-%m-%d", &tm);
    rest = rest && *rest && strchr("Tt ", *rest) ? strptime(rest + 1, "%H:%M", &tm) : NULL;
    rest = rest && *rest == ':' ? strptime(rest + 1, "%S", &tm) : rest;
    int day = tm.tm_mday; /* timegm() moves 30 February into March */
    *wall_ms = (uint64_t)timegm(&tm) * 1000;
    if (rest && *rest == '.')
        for (uint64_t unit = 100; isdigit((unsigned char)*++rest); unit /= 10)
            *wall_ms += (uint64_t)(*rest - '0') * unit;
    return tm.tm_mday == day && tm.tm_year >= 70 ? rest : NULL;
}

bool date_read_offset(const char *text, long *offset_s)
{
    struct tm tm = {0};
    const char *rest = strptime(strcmp(text, "z") == 0 ? "Z" : text, "%z", &tm);
    *offset_s = tm.tm_gmtoff;
    return rest && *rest == '\0';
}

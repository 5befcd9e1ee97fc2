#include "node/marks/case_credit.h"

#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <string.h>

static int64_t read_points(const json_t *record, const char *key, double fallback, double minimum)
{
    double value = json_in_real(record, key, fallback) * CREDIT_POINT;
    value = value < minimum ? minimum : value > CREDIT_MAX ? CREDIT_MAX : value;
    return (int64_t)(value + (value < 0 ? -0.5 : 0.5));
}

struct credit case_credit_read(const json_t *record)
{
    const char *visibility = json_in_str(record, "visibility", NULL);
    struct credit credit = {.is_reported = json_object_get(record, "earned") != NULL};
    if (credit.is_reported) {
        credit.has_points = json_object_get(record, "points") != NULL;
        credit.points = read_points(record, "points", 1, 0);
        credit.earned = read_points(record, "earned", 0, -CREDIT_MAX);
    }
    /* An unknown visibility is read as the strictest one, VISIBILITY_COUNT. */
    while (visibility && credit.visibility < VISIBILITY_COUNT &&
           strcmp(visibility, visibility_name(credit.visibility)) != 0)
        credit.visibility++;
    return credit;
}

char *case_credit_title(const json_t *record, const char *name)
{
    const char *title = json_in_str(record, "title", NULL);
    const char *number = json_in_str(record, "number", NULL);
    if (number)
        return mem_printf("%s %s", number, title ? title : name);
    return str_dup_or_null(title);
}

#include "cli/warnings.h"

#include "cli/text.h"

#include <string.h>

#define WARNING_SHOWN 2000 /* bytes */

static void put_line(enum text_style style, const char *title, const char *why, bool colour,
                     struct buf *out)
{
    text_styled(style, title, colour, out);
    buf_putc(out, ' ');
    text_safe(why, WARNING_SHOWN, out);
    buf_putc(out, '\n');
}

const char *warnings_withheld(const json_t *document)
{
    return json_in_str(document, "withheld", NULL);
}

size_t warnings_put(const json_t *document, bool colour, struct buf *out)
{
    const json_t *warnings = json_object_get(document, "warnings");
    const char *withheld = warnings_withheld(document);
    size_t count = withheld != NULL;
    if (withheld != NULL)
        put_line(TEXT_BAD, "error:", withheld, colour, out);
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        const char *why = json_in_str(json_array_get(warnings, i), "why", NULL);
        if (why == NULL || (withheld != NULL && strcmp(why, withheld) == 0))
            continue;
        put_line(TEXT_ODD, "warning:", why, colour, out);
        count++;
    }
    return count;
}

bool warnings_include(const json_t *document, const char *path, const char *why)
{
    const json_t *warnings = json_object_get(document, "warnings");
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        const json_t *warning = json_array_get(warnings, i);
        if ((path == NULL || strcmp(json_in_str(warning, "path", ""), path) == 0) &&
            strstr(json_in_str(warning, "why", ""), why) != NULL)
            return true;
    }
    return false;
}

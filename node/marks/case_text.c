#include "node/marks/case_text.h"

#include "node/marks/plain.h"
#include "proto/base/credit.h"
#include "proto/base/mem.h"
#include "proto/base/message.h"

#include <string.h>

#define WHITESPACE " \t\r\n"

/* A test in another autograder's format stores its whole text as `longrepr`, and one of its lines
 * as the message. That is the first line, unless the text quotes the output of pytest. */
const char *case_text_message(const json_t *record, const char *module)
{
    const char *message = json_in_str(record, "message", "");
    const char *details = json_in_str(record, "longrepr", "");
    const char *found = *message ? strstr(details, message) : NULL;
    const char *extension = strrchr(module, '.');
    bool is_python = extension && strcmp(extension, ".py") == 0;
    if (found && (!is_python || found == details + strspn(details, WHITESPACE)))
        return details;
    return case_text_is_in_output(record) ? "" : message;
}

char *case_text_output(const json_t *record, size_t max)
{
    const char *out = json_in_str(record, "stdout", "");
    owned_mem char *both =
        mem_printf("%s%s%s", out, *out && out[strlen(out) - 1] != '\n' ? "\n" : "",
                   json_in_str(record, "stderr", ""));
    return case_text_cut(both, max);
}

bool case_text_is_in_output(const json_t *record)
{
    const char *message = json_in_str(record, "message", "");
    const char *out = json_in_str(record, "stdout", "");
    return message_identify(json_in_str(record, "code", NULL), message) == MESSAGE_PARTIAL_CREDIT &&
           out[strspn(out, WHITESPACE)] != '\0';
}

static bool is_inside_character(const char *at) { return ((unsigned char)*at & 0xc0) == 0x80; }

char *case_text_cut(const char *text, size_t max)
{
    owned_mem char *plain = plain_text(text);
    size_t len = strlen(plain);
    while (len > 0 && strchr(WHITESPACE, plain[len - 1]))
        plain[--len] = '\0';
    const char *start = plain + strspn(plain, "\n");
    if (strlen(start) <= max)
        return mem_strdup(start);
    const char *head_end = start + max / 2, *tail = plain + len - max / 2;
    while (is_inside_character(head_end))
        head_end--;
    while (is_inside_character(tail))
        tail++;
    return mem_printf("%.*s\n[... cut to %zu bytes ...]\n%s", (int)(head_end - start), start, max,
                      tail);
}

/* Any text as a link: refused, or it is that link's text, apart from the case of its digits. */
#include "node/apps/assignments/student_link.h"

#include "proto/base/mem.h"

#include <strings.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct keys keys = {.count = 1};
    owned_mem char *text = mem_strndup((const char *)data, size);
    struct student_link link;
    char again[STUDENT_LINK_TEXT];
    if (student_link_read(&link, &keys, text) &&
        strcasecmp(student_link_write(&link, &keys, again), text) != 0)
        abort();
    return 0;
}

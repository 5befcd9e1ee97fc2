/* Any text as a ticket: refused, or it is the one text that this ticket has. */
#include "node/request/ticket.h"

#include "proto/base/mem.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct keys keys = {.key = {{.bytes = {1}}}, .count = 1};
    owned_mem char *text = mem_strndup((const char *)data, size);
    char back[TICKET_TEXT];
    struct ticket ticket;
    if (ticket_read(&ticket, &keys, text) && strcmp(ticket_write(&ticket, &keys, back), text) != 0)
        abort();
    return 0;
}

/* No header makes a session that nobody began. */
#include "node/request/session.h"
#include "proto/base/mem.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char session[SESSION_MAX];
    struct hash token = hash_of("token", 5);
    owned_mem char *header = mem_strndup((const char *)data, size);
    if (session_find(header, session) &&
        (strlen(session) >= SESSION_MAX || !strstr(header, session) ||
         session_is_valid_for(session, &token, 0)))
        abort();
    return 0;
}

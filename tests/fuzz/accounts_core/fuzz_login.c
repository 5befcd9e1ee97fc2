/* Any body as the form of a log-in: refused, or there are a name and a password without zeros. */
#include "node/apps/accounts/login.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct login login = {0};
    struct err err = ERR_INIT;
    if (size > LOGIN_FIELD_MAX)
        return 0;
    buf_append(&login.fields[LOGIN_ENCODED], data, size);
    if (login_finish(&login, &err) == 0)
        for (size_t i = LOGIN_NAME; i <= LOGIN_PASSWORD; i++)
            if (!login.fields[i].len || strlen(login.fields[i].data) != login.fields[i].len)
                abort();
    login_fini(&login);
    return 0;
}

/* Any text as an account's fact: refused, or written again it reads as the same account. */
#include "node/request/account.h"

#include "proto/base/mem.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    owned_mem char *text = mem_strndup((const char *)data, size);
    struct account account, back;
    struct err err = ERR_INIT;
    owned_buf once = BUF_INIT, twice = BUF_INIT;
    if (account_read(&account, text, &err) == 0) {
        account_write(&account, &once);
        if (account_read(&back, buf_str(&once), &err))
            abort();
        account_write(&back, &twice);
        if (strcmp(buf_str(&once), buf_str(&twice)) != 0)
            abort();
        account_fini(&back);
    }
    account_fini(&account);
    return 0;
}

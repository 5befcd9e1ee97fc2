/* Token files of any bytes: each token is a text of one line, and nothing of it is in an error. */
#include "proto/base/tokens.h"

#include "proto/base/saved.h"
#include "proto/base/utf8.h"

#include <assert.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#define REFUSED 7 /* the one of them that is refused */

static int look(void *arg, const char *token, struct err *err)
{
    unsigned *count = arg;
    size_t len = strlen(token);
    assert(len > 0 && !strpbrk(token, "\r\n") && utf8_is_valid(token, len));
    assert(!strchr(" \t", token[0]) && !strchr(" \t", token[len - 1]));
    return ++*count == REFUSED ? err_set(err, ERR_INVALID, "x") : 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct err err = ERR_INIT;
    unsigned count = 0;
    int rc = tokens_each(data, size, look, &count, &err);
    if (rc == ERR_INVALID && count < REFUSED && strstr(err.text, SAVED_NOT_UTF8))
        return 0;
    assert(rc == (count == REFUSED ? ERR_INVALID : 0));
    if (rc) {
        char *end;
        assert(strncmp(err.text, "line ", 5) == 0 && strtoul(err.text + 5, &end, 10) >= REFUSED);
        assert(strcmp(end, ": x") == 0);
    }
    return 0;
}

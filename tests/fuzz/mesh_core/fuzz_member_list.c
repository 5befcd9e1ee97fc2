/* Any text as peers.txt: the list that it gives is written and read again without a change. */
#include "node/mesh/member_list.h"
#include "proto/base/mem.h"

#include <stdlib.h>
#include <string.h>

#define NOW_MS  5000
#define WALL_MS UINT64_C(1800000000000)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void rewrite(const char *text, struct buf *out)
{
    struct member_list list = {0};
    member_list_read(&list, text, NOW_MS, WALL_MS);
    member_list_write(&list, NOW_MS, WALL_MS, out);
    member_list_fini(&list);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    owned_mem char *text = mem_strndup(size > 0 ? (const char *)data : "", size);
    owned_buf first = BUF_INIT;
    owned_buf second = BUF_INIT;
    rewrite(text, &first);
    rewrite(buf_str(&first), &second);
    if (strcmp(buf_str(&first), buf_str(&second)) != 0)
        abort();
    return 0;
}

/* A record that decodes is encoded to the same bytes. The input is also used as a list of files,
 * because a fuzzer rarely finds a right checksum. */
#include "node/doc/inventory.h"
#include "proto/base/mem.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len);

static void check_record(const char *record, size_t len)
{
    owned_inventory inventory = {0};
    owned_buf again = BUF_INIT;
    if (!inventory_decode(record, len, &inventory))
        return;
    inventory_encode(&inventory, &again);
    if (again.len != len || memcmp(again.data, record, len) != 0)
        abort();
    for (size_t i = 0; i < inventory.file_count; i++)
        if (inventory.files[i].kind >= WIRE_FILE_KINDS)
            abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t len)
{
    owned_inventory made = {.files = mem_dup(bytes, len),
                            .file_count = len / sizeof(struct wire_file)};
    owned_buf record = BUF_INIT;
    inventory_encode(&made, &record);
    check_record(record.data, record.len);
    check_record((const char *)bytes, len);
    return 0;
}

/* Any text as settings, and as a deadline: refused, or within the limits. */
#include "node/apps/assignments/edits.h"

#include <stdint.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct err err = ERR_INIT;
    struct settings settings = SETTINGS_DEFAULT;
    owned_edits edits = {.now_ms = 1};
    owned_json *changes = json_in_parse((const char *)data, size, &err);
    owned_json *text = json_stringn((const char *)data, size);
    (void)!edits_set(&edits, NULL, changes, &settings, &err);
    (void)!deadline_read(&settings.deadline, text, &err);
    if (settings.late_e2 > 10000 || settings.scale > DOC_SCALE_MAX || settings.max_bytes == 0 ||
        settings.deadline.ms > ID_EVAL_MAX)
        abort();
    return 0;
}

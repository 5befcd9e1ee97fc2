/* Settings from any bytes: what is read has the bounds that it promises, and is text. */
#include "proto/base/ini.h"

#include "proto/base/buf.h"
#include "proto/base/saved.h"
#include "proto/base/utf8.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>

static int look(void *arg, const struct ini_row *row, struct err *err)
{
    unsigned *line = arg;
    (void)err;
    assert(row->line > *line && (row->key[0] == '\0') == (row->setting == SETTING_UNKNOWN_SECTION));
    assert(strlen(row->section) <= INI_NAME_MAX && strlen(row->key) <= INI_NAME_MAX);
    assert(strlen(row->value) <= (size_t)2 * INI_VALUE_MAX);
    *line = row->line;
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct buf text = BUF_INIT;
    struct err err = ERR_INIT;
    unsigned line = 0;
    saved_text(data, size, &text);
    assert(strlen(buf_str(&text)) == text.len && !strchr(buf_str(&text), '\r'));
    assert(utf8_is_valid(buf_str(&text), text.len));
    if (ini_read(buf_str(&text), look, &line, &err))
        assert(err.code == ERR_INVALID && err.text[0]);
    buf_fini(&text);
    return 0;
}

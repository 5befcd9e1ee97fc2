#include "node/apps/exports/csv.h"

#include "node/marks/plain.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

void csv_put_cell(struct buf *to, const char *text, size_t len, char separator, bool is_quoted)
{
    is_quoted |= len > 0 && (text[0] == ' ' || text[len - 1] == ' ');
    for (size_t i = 0; i < len && !is_quoted; i++)
        is_quoted = text[i] == separator || text[i] == '"' || text[i] == '\r' || text[i] == '\n';
    if (!is_quoted) {
        buf_append(to, text, len);
        return;
    }
    buf_putc(to, '"');
    for (size_t i = 0; i < len; i++) {
        if (text[i] == '"')
            buf_putc(to, '"');
        buf_putc(to, text[i]);
    }
    buf_putc(to, '"');
}

void csv_plain(struct csv *self, const char *text)
{
    if (self->is_begun)
        buf_putc(self->to, ',');
    self->is_begun = true;
    csv_put_cell(self->to, text, strlen(text), ',', false);
}

static bool is_formula(const char *text) { return text[0] != '\0' && strchr("=+-@\t", text[0]); }

const char *csv_unguard(const char *text)
{
    return text + (text[0] == '\'' && is_formula(text + 1));
}

void csv_text(struct csv *self, const char *text)
{
    owned_buf safe = BUF_INIT;
    owned_mem char *plain = plain_text(text);
    if (is_formula(plain))
        buf_putc(&safe, '\'');
    buf_puts(&safe, plain);
    csv_plain(self, buf_str(&safe));
}

void csv_count(struct csv *self, uint64_t count)
{
    owned_buf number = BUF_INIT;
    buf_printf(&number, "%" PRIu64, count);
    csv_plain(self, buf_str(&number));
}

void csv_end_row(struct csv *self)
{
    buf_puts(self->to, "\r\n");
    self->is_begun = false;
}

#include "cli/solution_key.h"

#include "proto/base/ini.h"
#include "proto/base/mem.h"
#include "proto/base/saved.h"

#include <string.h>

struct key {
    struct buf value;
    unsigned line;
};

static int on_ini_row(void *arg, const struct ini_row *row, struct err *err)
{
    struct key *self = arg;
    (void)err;
    if (row->setting == SETTING_SOLUTION) {
        buf_clear(&self->value);
        buf_puts(&self->value, row->value);
        self->line = row->line;
    }
    return 0;
}

static void add_path(const char *text, size_t len, struct opt_list *paths)
{
    saved_unquote(&text, &len);
    owned_mem char *path = mem_strndup(text, len);
    for (char *at = strchr(path, '\\'); at != NULL; at = strchr(at, '\\'))
        *at = '/';
    if (len > 0)
        opt_list_add(paths, path);
}

unsigned solution_key_read(const void *bytes, size_t len, struct opt_list *paths)
{
    struct err err = ERR_INIT;
    struct key key = {.value = BUF_INIT};
    owned_buf text = BUF_INIT;
    saved_text(bytes, len, &text);
    if (ini_read(buf_str(&text), on_ini_row, &key, &err) != 0)
        buf_clear(&key.value);
    for (const char *at = buf_str(&key.value); *at != '\0'; at += strspn(at, ",\n")) {
        size_t part = strcspn(at, ",\n");
        add_path(at, part, paths);
        at += part;
    }
    buf_fini(&key.value);
    return paths->count > 0 ? key.line : 0;
}

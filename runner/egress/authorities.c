/* Merges PEM certificates from files and folders into one bundle, without duplicates. */
#include "runner/egress/authorities.h"

#include "proto/base/dir.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <string.h>

#define FILE_MAX_BYTES ((size_t)16 << 20)

/* Appends the file's new certificates, including "TRUSTED CERTIFICATE" blocks. Returns whether the
 * file has any certificate. */
static bool add_file(struct buf *bundle, const char *path)
{
    static const char begin[] = "-----BEGIN ", label[] = "CERTIFICATE-----";
    owned_buf text = BUF_INIT;
    bool has_any = false;
    if (file_read(path, FILE_MAX_BYTES, &text, NULL) != 0)
        return false;
    for (const char *at = strstr(buf_str(&text), begin), *next; at; at = next) {
        next = strstr(at + 1, begin);
        const char *first = strstr(at, label), *last = first ? strstr(first + 1, label) : NULL;
        if (!last || (next && next < last))
            continue;
        size_t len = (size_t)(last - at) + strlen(label);
        if (!memmem(buf_str(bundle), bundle->len, at, len))
            buf_printf(bundle, "%.*s\n", (int)len, at);
        has_any = true;
    }
    return has_any;
}

bool authorities_add(struct buf *bundle, const char *path)
{
    owned_dir DIR *folder = opendir(path);
    if (!folder)
        return add_file(bundle, path);
    bool has_any = false;
    for (const char *name; (name = dir_next_name(folder));) {
        owned_mem char *file = mem_printf("%s/%s", path, name);
        if (name[0] != '.')
            has_any |= add_file(bundle, file);
    }
    return has_any;
}

void authorities_add_machine(struct buf *bundle)
{
    static const char *const paths[] = {
        "/etc/ssl/certs/ca-certificates.crt", /* Debian, Alpine, Arch */
        "/etc/pki/tls/certs/ca-bundle.crt",   /* Red Hat */
        "/etc/ssl/certs",                     /* SUSE */
    };
    for (size_t i = 0; i < countof(paths); i++)
        if (authorities_add(bundle, paths[i]))
            return;
}

#include "cli/address.h"

#include "proto/base/mem.h"

#include <string.h>

#define DIGITS "0123456789"

/* Cuts "/run/ID…" from a link. A path before it stays: a reverse proxy may have a prefix. */
static void strip_page_path(char *url, struct buf *id)
{
    static const char *const pages[] = {"/run/", "/evaluation/", "/assignment/", "/assignments/"};
    char *scheme = strstr(url, "://");
    char *host = scheme != NULL ? scheme + strlen("://") : url;
    host[strcspn(host, "?#")] = '\0';
    for (char *at = strchr(host, '/'); at != NULL; at = strchr(at + 1, '/')) {
        for (size_t i = 0; i < countof(pages); i++) {
            size_t len = strlen(pages[i]);
            size_t digits = strncmp(at, pages[i], len) == 0 ? strspn(at + len, DIGITS) : 0;
            if (digits == 0 || (at[len + digits] != '/' && at[len + digits] != '\0'))
                continue;
            if (id->len == 0)
                buf_append(id, at + len, digits);
            *at = '\0';
            return;
        }
    }
}

static int reject_worker_count(const char *address, struct err *err)
{
    bool is_number = *address != '\0' && address[strspn(address, DIGITS)] == '\0';
    if (!is_number && strcmp(address, "auto") != 0 && strcmp(address, "logical") != 0)
        return 0;
    return err_set(err, ERR_INVALID,
                   "%.20s is not the address of a node\n"
                   "  -n, --node and TESTMESH_NODE take a URL such as http://127.0.0.1:5001.\n"
                   "  Unlike pytest-xdist, testmesh needs no number: it uses all free slots.",
                   address);
}

int address_read(const char *text, struct buf *nodes, struct buf *id, struct err *err)
{
    for (;;) {
        text += strspn(text, " ");
        size_t len = strcspn(text, ",");
        owned_mem char *url = mem_strndup(text, strcspn(text, ", "));
        if (reject_worker_count(url, err) != 0)
            return err->code;
        strip_page_path(url, id);
        buf_puts(nodes, url);
        if (text[len] == '\0')
            return 0;
        buf_putc(nodes, ',');
        text += len + 1;
    }
}

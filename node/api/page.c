/* page: serves the web interface. All pages share one HTML file, whose scripts get their data from
 * the same routes as any other client. The files are embedded in the program. */
#include "node/api/handlers.h"

#include "proto/base/file.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"

#include <stdio.h>
#include <string.h>

#define ASSET_MAX (1 << 20)

/* WEB_ASSETS is from CMakeLists.txt: ASSET(symbol, "name") for each embedded file of web/. */
#define ASSET(symbol, name)                                                                        \
    extern const unsigned char(symbol)[];                                                          \
    extern const size_t symbol##_len;
WEB_ASSETS
ASSET(web_page_html, "page.html")
#undef ASSET
#define ASSET(symbol, name) {(name), (symbol), &symbol##_len},

static const struct asset {
    const char *name;
    const unsigned char *bytes;
    const size_t *len;
} assets[] = {WEB_ASSETS};

struct pages {
    struct buf files[countof(assets)];
    char version[17]; /* the first hex digits of a hash of all assets */
};

/* The Content-Security-Policy keeps untrusted text, such as a test's output, from becoming markup
 * or a script. Submitted pictures are data URLs in <img>, where even SVG runs and loads nothing. */
static const char security_policy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; "
    "connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'; trusted-types 'none'";

static const char *content_type_of(const char *name)
{
    const char *end = strrchr(name, '.');
    if (strcmp(end, ".js") == 0)
        return "text/javascript; charset=utf-8";
    return strcmp(end, ".css") == 0 ? "text/css; charset=utf-8" : "image/svg+xml";
}

/* Reads a file from `web_dir`. That folder is for developers of the pages, so nothing is cached. */
static int read_file(const struct backend *self, const char *name, struct buf *out, struct err *err)
{
    owned_mem char *path = mem_printf("%s/%s", self->config.web_dir, name);
    return file_read(path, ASSET_MAX, out, err);
}

/* Appends a file without its indentation and comment lines, which browsers need not load. This
 * relies on every comment in web/ having a single line. */
static void put_minified(const unsigned char *bytes, size_t len, struct buf *out)
{
    const char *at = (const char *)bytes;
    for (const char *end = at + len; at < end;) {
        const char *next = memchr(at, '\n', (size_t)(end - at));
        next = next ? next + 1 : end;
        while (at < next && *at == ' ')
            at++;
        size_t rest = (size_t)(next - at);
        if (rest < 2 || (memcmp(at, "//", 2) != 0 && memcmp(at, "/*", 2) != 0))
            buf_append(out, at, rest);
        at = next;
    }
}

void page_close(struct backend *self)
{
    for (size_t i = 0; i < countof(assets); i++)
        buf_fini(&self->pages->files[i]);
    free(self->pages);
}

void page_open(struct backend *self)
{
    struct hash_state state;
    struct hash hash;
    char hex[HASH_HEX];
    self->pages = mem_new(sizeof *self->pages);
    hash_init(&state);
    for (size_t i = 0; i < countof(assets); i++) {
        put_minified(assets[i].bytes, *assets[i].len, &self->pages->files[i]);
        hash_update(&state, self->pages->files[i].data, self->pages->files[i].len);
    }
    hash_final(&state, &hash);
    snprintf(self->pages->version, sizeof self->pages->version, "%s", hash_hex(&hash, hex));
}

/* Appends the HTML with "{assets}" replaced by a path that contains the assets' hash. Browsers can
 * thus cache assets forever, and never mix the files of two versions. */
static void put_page(const struct backend *self, const char *text, struct buf *out)
{
    static const char placeholder[] = "{assets}";
    for (const char *at; (at = strstr(text, placeholder)); text = at + strlen(placeholder)) {
        buf_append(out, text, (size_t)(at - text));
        buf_printf(out, "/assets/%s", self->pages->version);
    }
    buf_puts(out, text);
}

void page_show(struct http_exchange *x, void *arg)
{
    const struct backend *self = arg;
    struct err err = ERR_INIT;
    owned_buf page = BUF_INIT;
    owned_buf from_disk = BUF_INIT;
    if (self->config.web_dir && read_file(self, "page.html", &from_disk, &err)) {
        http_reply_problem(x, &err);
        return;
    }
    put_page(self, self->config.web_dir ? buf_str(&from_disk) : (const char *)web_page_html, &page);
    http_set_header(x, "Content-Security-Policy", security_policy);
    http_set_header(x, "Referrer-Policy", "no-referrer");
    http_set_header(x, "Cache-Control", "no-cache");
    http_set_header(x, "Vary", "Accept");
    if (!http_not_modified(x, buf_str(&page)))
        http_reply_take(x, 200, "text/html; charset=utf-8", &page);
}

bool page_is_wanted(const struct http_exchange *x)
{
    const char *accept = http_header(x, "Accept");
    return accept && strstr(accept, "text/html");
}

static const struct asset *find_asset(const char *name)
{
    for (size_t i = 0; i < countof(assets); i++)
        if (strcmp(assets[i].name, name) == 0)
            return &assets[i];
    return NULL;
}

void page_asset(struct http_exchange *x, void *arg)
{
    const struct backend *self = arg;
    struct err err = ERR_INIT;
    const struct asset *asset = find_asset(http_param(x, "name"));
    if (!asset ||
        (!self->config.web_dir && strcmp(http_param(x, "version"), self->pages->version) != 0)) {
        err_set(&err, ERR_NOT_FOUND, "this node has no such file");
        http_reply_problem(x, &err);
        return;
    }
    owned_buf from_disk = BUF_INIT;
    if (!self->config.web_dir) {
        http_set_header(x, "Cache-Control", "public, max-age=31536000, immutable");
        http_reply(x, 200, content_type_of(asset->name), &self->pages->files[asset - assets]);
    } else if (read_file(self, asset->name, &from_disk, &err)) {
        http_reply_problem(x, &err);
    } else {
        http_reply_take(x, 200, content_type_of(asset->name), &from_disk);
    }
}

#include "runner/git/url.h"

#include "proto/base/mem.h"
#include "proto/base/percent.h"
#include "runner/git/ascii.h"
#include "runner/git/page.h"

#include <string.h>

#define PATH_MARKS   "/+@,=" /* need no escape in the path of a URL */
#define REFUSED(...) err_refuse(err, ERR_UNPROCESSABLE, "repo-url", __VA_ARGS__)
#define OID_LEN      (GIT_OID_HEX - 1)

static const struct git_hosts any_host;

/* ---- which version --------------------------------------------------------------------------- */

static void take_commit(struct git_url *self, const char *text)
{
    self->want = GIT_WANT_COMMIT;
    for (size_t i = 0; i < OID_LEN; i++)
        self->commit[i] = ascii_lower(text[i]);
    text += OID_LEN + (text[OID_LEN] == '/');
    memcpy(self->folder, text, strlen(text) + 1);
}

static int take_name(struct git_url *self, const char *before, const char *name, const char *after,
                     struct err *err)
{
    size_t lens[] = {strlen(before), strlen(name), strlen(after)};
    if (lens[0] + lens[1] + lens[2] > GIT_NAME_MAX)
        return REFUSED("the names of the branch and the folder have more than 384 bytes");
    self->want = GIT_WANT_NAME;
    memcpy(self->name, before, lens[0]);
    memcpy(self->name + lens[0], name, lens[1]);
    memcpy(self->name + lens[0] + lens[1], after, lens[2]);
    return 0;
}

static int read_version(struct git_url *self, const struct git_page *page, struct err *err)
{
    owned_buf decoded = BUF_INIT;
    size_t len = page->len;
    while (len > 0 && page->name[len - 1] == '/')
        len--;
    if (!percent_decode(page->name, len, false, &decoded) || decoded.len > GIT_NAME_MAX)
        return REFUSED("the name of the branch has more than 384 bytes or contains an invalid escape");
    const char *name = buf_str(&decoded);
    size_t hex = git_count_hex(name);
    bool is_whole = name[hex] == '\0';
    if (!git_name_is_valid(name))
        return REFUSED("the URL contains an invalid name of a branch");
    if (hex == OID_LEN && (is_whole || name[hex] == '/') && !page->before[0]) {
        take_commit(self, name);
        return 0;
    }
    if (page->kind == GIT_PAGE_COMMIT && (!is_whole || hex < GIT_SHORT_OID || hex > OID_LEN))
        return REFUSED("the id of a commit has 40 digits");
    return take_name(self, page->before, name, page->after, err);
}

/* ---- the path -------------------------------------------------------------------------------- */

static bool is_part(const char *part, size_t len)
{
    if (len == 0 || (part[0] == '.' && len == 1) ||
        (len == 2 && part[0] == '.' && part[1] == '.'))
        return false;
    for (size_t i = 0; i < len; i++)
        if (!ascii_is_alnum(part[i]) && !strchr("._-+~", part[i]))
            return false;
    return true;
}

/* "-" alone can only be a repository's name: elsewhere it begins a page of GitLab. */
static bool has_dash_group(const char *path)
{
    return strncmp(path, "-/", 2) == 0 || strstr(path, "/-/");
}

static int refuse_page(const struct git_url *self, struct err *err)
{
    owned_buf good = BUF_INIT;
    git_url_put_repository(self, &good);
    return err_refuse(err, ERR_UNPROCESSABLE, "repo-page",
                      "this is a page about the repository; use %s, followed by /tree/BRANCH for "
                      "another branch than the default",
                      buf_str(&good));
}

/* "group/sub/tree" is none: with a version behind it the path would be read as another one. */
static bool ends_like_page(const struct git_url *self)
{
    struct git_page page = {.kind = GIT_PAGE_NONE};
    owned_mem char *text = mem_printf("%s/tree/x", self->path);
    const char *at = strchr(strchr(text, '/') + 1, '/') + 1;
    for (; at < text + strlen(self->path) && page.kind == GIT_PAGE_NONE; at = strchr(at, '/') + 1)
        git_page_read(&page, at, false);
    return page.kind != GIT_PAGE_NONE;
}

static int read_path(struct git_url *self, const char *at, struct err *err)
{
    struct git_page page = {.kind = GIT_PAGE_NONE};
    bool is_pair = git_host_has_flat_paths(self->host);
    size_t parts = 0, len = 0;
    while (*at) {
        if (parts >= 2)
            git_page_read(&page, at, is_pair);
        if (page.kind != GIT_PAGE_NONE)
            break;
        size_t part = strcspn(at, "/");
        if (!is_part(at, part))
            return REFUSED("the path must have the form /owner/name");
        if (++parts > GIT_PARTS_MAX || len + part + 1 > GIT_URL_PATH_MAX)
            return REFUSED("the path has more than 512 bytes or 20 parts");
        if (len > 0)
            self->path[len++] = '/';
        memcpy(self->path + len, at, part);
        len += part;
        at += part + (at[part] == '/');
    }
    while (len > 4 && strcmp(self->path + len - 4, ".git") == 0)
        memset(self->path + (len -= 4), 0, 4);
    const char *name = git_url_name(self);
    if (parts < 2 || !is_part(name, strlen(name)) || has_dash_group(self->path) ||
        ends_like_page(self))
        return REFUSED("the path must have the form /owner/name");
    if (page.kind == GIT_PAGE_OTHER)
        return refuse_page(self, err);
    return page.kind == GIT_PAGE_NONE ? 0 : read_version(self, &page, err);
}

/* ---- what is behind the path ----------------------------------------------------------------- */

/* Browsers' links have all kinds of things there that change nothing. What does is whether a branch
 * or a tag is meant where both have the name; and a secret would be used by nobody. */
static int read_query(struct git_url *self, const char *query, struct err *err)
{
    static const char *const secrets[] = {"token", "secret", "passw", "key"};
    static const char tag[] = "ref_type=tags";
    static const char tags[] = "refs/tags/";
    for (const char *at = query; *at; at += *at == '&') {
        size_t len = strcspn(at, "&");
        owned_mem char *item = mem_strndup(at, len);
        owned_mem char *key = mem_strndup(at, strcspn(item, "="));
        for (size_t i = 0; i < countof(secrets); i++)
            if (strcasestr(key, secrets[i]))
                return REFUSED(
                    "the URL contains a secret in its query; put a token into auth_token");
        if (strcmp(item, tag) == 0 && self->want == GIT_WANT_NAME &&
            strncmp(self->name, tags, sizeof tags - 1) != 0) {
            owned_mem char *name = mem_strdup(self->name);
            int rc = take_name(self, tags, name, "", err);
            if (rc)
                return rc;
        }
        at += len;
    }
    return 0;
}

/* ---- the whole ------------------------------------------------------------------------------- */

/* What stands before the path. */
struct start {
    bool is_http;
    bool is_ssh; /* its port is another one than that of https */
    const char *user;
    size_t user_len;
    const char *host; /* and port */
    size_t host_len;
    const char *path;
};

static bool skip_word(const char **at, const char *word)
{
    size_t len = strlen(word);
    if (strncasecmp(*at, word, len) != 0)
        return false;
    *at += len;
    return true;
}

/* "ssh://git@host:22/owner/name", or "git@host:owner/name", where digits are an owner's. */
static void split_ssh(struct start *self, const char *at, bool may_have_port)
{
    self->is_ssh = true;
    self->host = at;
    self->host_len = strcspn(at, ":/?#");
    at += self->host_len;
    size_t port = may_have_port && *at == ':' ? strspn(at + 1, "0123456789") : 0;
    self->path = at + (port > 0 && at[port + 1] == '/' ? port + 1 : 0);
}

static int split(struct start *self, const char *text, struct err *err)
{
    const char *at = text;
    bool is_ssh = skip_word(&at, "ssh://") || skip_word(&at, "git://");
    self->is_http = !is_ssh && skip_word(&at, "http://");
    bool has_scheme = is_ssh || self->is_http || skip_word(&at, "https://");
    size_t len = strcspn(at, "/?#");
    const char *end = memrchr(at, '@', len);
    if (end) {
        self->user = at;
        self->user_len = (size_t)(end - at);
        at = end + 1;
        len -= self->user_len + 1;
    }
    if (!has_scheme &&
        (strstr(text, "://") || (!end && !memchr(at, '.', len) && !memchr(at, ':', len))))
        return REFUSED("the URL must have the form https://host/owner/name");
    if (is_ssh || (!has_scheme && end)) {
        split_ssh(self, at, is_ssh);
        return 0;
    }
    self->host = at;
    self->host_len = len;
    self->path = at + len;
    return 0;
}

/* Some hosts' own links have the owner's name there, which is no secret; "git" is everybody. */
static bool is_harmless_user(const struct start *self)
{
    const char *owner = self->path + strspn(self->path, "/:");
    if (!self->user || self->is_ssh)
        return !self->user || !memchr(self->user, ':', self->user_len);
    return (self->user_len == 3 && strncmp(self->user, "git", 3) == 0) ||
           (strcspn(owner, "/") == self->user_len &&
            strncasecmp(owner, self->user, self->user_len) == 0);
}

static int read_host(struct git_url *self, const struct start *start, const struct git_hosts *hosts,
                     struct err *err)
{
    if (!git_host_read(start->host, start->host_len, self->host, &self->port))
        return REFUSED("the host is invalid");
    if (start->is_http && self->port == 80)
        self->port = GIT_HTTPS_PORT;
    if (start->is_ssh)
        self->port = GIT_ANY_PORT;
    if (hosts != &any_host && !git_host_is_allowed(self->host, &self->port, hosts)) {
        owned_buf port = BUF_INIT;
        if (self->port != GIT_ANY_PORT && self->port != GIT_HTTPS_PORT)
            buf_printf(&port, ":%u", (unsigned)self->port);
        return err_refuse(err, ERR_UNPROCESSABLE, "repo-host", "this node does not clone from %s%s",
                          self->host, buf_str(&port));
    }
    if (self->port == GIT_ANY_PORT)
        self->port = GIT_HTTPS_PORT;
    return 0;
}

int git_url_parse(struct git_url *self, const char *text, const struct git_hosts *hosts,
                  struct err *err)
{
    struct start start = {0};
    *self = (struct git_url){0};
    size_t len = strlen(text);
    if (len == 0 || len > GIT_URL_MAX)
        return REFUSED("a URL has 1 to %d bytes", GIT_URL_MAX);
    for (size_t i = 0; i < len; i++)
        if ((unsigned char)text[i] <= 0x20 || text[i] == 0x7f || text[i] == '\\')
            return REFUSED("the URL contains whitespace or another character that must be escaped");
    int rc = split(&start, text, err);
    if (rc)
        return rc;
    if (!is_harmless_user(&start))
        return REFUSED("the URL contains a user name; put a token into auth_token");
    rc = read_host(self, &start, hosts, err);
    if (rc)
        return rc;
    size_t path = strcspn(start.path, "?#");
    const char *query = start.path + path + (start.path[path] == '?');
    while (path > 1 && start.path[path - 1] == '/')
        path--;
    owned_mem char *at = mem_strndup(start.path, path);
    owned_mem char *items = mem_strndup(query, strcspn(query, "#"));
    rc = read_path(self, at + (path > 0), err);
    return rc ? rc : read_query(self, items, err);
}

int git_url_read(struct git_url *self, const char *text, struct err *err)
{
    return git_url_parse(self, text, &any_host, err);
}

bool git_url_has_other_host(const struct git_url *self, const char *text,
                            const struct git_hosts *hosts)
{
    struct start start = {0};
    struct git_url other = {0};
    return split(&start, text, NULL) == 0 &&
           (read_host(&other, &start, hosts, NULL) || other.port != self->port ||
            strcmp(other.host, self->host) != 0);
}

void git_url_pin(struct git_url *self, const char *commit, const char *folder)
{
    self->want = GIT_WANT_COMMIT;
    memset(self->name, 0, sizeof self->name);
    memset(self->folder, 0, sizeof self->folder);
    memcpy(self->commit, commit, sizeof self->commit);
    memcpy(self->folder, folder, strnlen(folder, GIT_NAME_MAX));
}

const char *git_url_name(const struct git_url *self)
{
    const char *slash = strrchr(self->path, '/');
    return slash ? slash + 1 : self->path;
}

void git_url_put_repository(const struct git_url *self, struct buf *out)
{
    buf_printf(out, "https://%s", self->host);
    if (self->port != GIT_HTTPS_PORT)
        buf_printf(out, ":%u", self->port);
    buf_printf(out, "/%s", self->path);
}

void git_url_put(const struct git_url *self, struct buf *out)
{
    git_url_put_repository(self, out);
    if (self->want == GIT_WANT_DEFAULT)
        return;
    buf_puts(out, "/tree/");
    percent_encode(self->want == GIT_WANT_COMMIT ? self->commit : self->name, PATH_MARKS, out);
    if (self->folder[0]) {
        buf_putc(out, '/');
        percent_encode(self->folder, PATH_MARKS, out);
    }
}

#include "runner/env/settings.h"

#include "proto/base/mem.h"
#include "runner/env/indexes.h"

#include <ctype.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

/* The installers' own defaults. */
#define PIP_TIMEOUT_S 15
#define UV_TIMEOUT_S  30

enum value_kind {
    VALUE_PLAIN,
    VALUE_URL,   /* may hold a password */
    VALUE_PLACES /* blank-separated URLs and host paths */
};

/* What is taken from the operator's environment, and what each installer calls it; NULL: nothing,
 * that installer reads it under another row's name or not at all. */
static const struct setting {
    const char *name;
    const char *pip;
    const char *uv;
    enum value_kind kind;
    bool is_index; /* decides what is installed: a part of the key */
} table[] = {
    {"PIP_INDEX_URL", "PIP_INDEX_URL", "UV_DEFAULT_INDEX", VALUE_URL, true},
    {"UV_INDEX_URL", "PIP_INDEX_URL", "UV_DEFAULT_INDEX", VALUE_URL, true},
    {"UV_DEFAULT_INDEX", "PIP_INDEX_URL", "UV_DEFAULT_INDEX", VALUE_URL, true},
    {"PIP_EXTRA_INDEX_URL", "PIP_EXTRA_INDEX_URL", NULL, VALUE_URL, true},
    {"PIP_FIND_LINKS", "PIP_FIND_LINKS", "UV_FIND_LINKS", VALUE_PLACES, true},
    {"PIP_NO_INDEX", "PIP_NO_INDEX", NULL, VALUE_PLAIN, true},
    {"PIP_TRUSTED_HOST", "PIP_TRUSTED_HOST", "UV_INSECURE_HOST", VALUE_PLAIN, false},
    {"PIP_RETRIES", "PIP_RETRIES", "UV_HTTP_RETRIES", VALUE_PLAIN, false},
    {"PIP_PROXY", "PIP_PROXY", "ALL_PROXY", VALUE_URL, false},
    {"HTTPS_PROXY", "HTTPS_PROXY", "HTTPS_PROXY", VALUE_URL, false},
    {"HTTP_PROXY", "HTTP_PROXY", "HTTP_PROXY", VALUE_URL, false},
    {"ALL_PROXY", "ALL_PROXY", "ALL_PROXY", VALUE_URL, false},
    {"NO_PROXY", "NO_PROXY", "NO_PROXY", VALUE_PLAIN, false},
    {"https_proxy", "HTTPS_PROXY", "HTTPS_PROXY", VALUE_URL, false},
    {"http_proxy", "HTTP_PROXY", "HTTP_PROXY", VALUE_URL, false},
    {"no_proxy", "NO_PROXY", "NO_PROXY", VALUE_PLAIN, false},
};

/* Variables with which uv or pip would reach an index in another way, and which they do not get. */
static const struct {
    const char *pattern, *advice;
} ignored[] = {
    {"UV_INDEX", "use PIP_EXTRA_INDEX_URL"},
    {"UV_EXTRA_INDEX_URL", "use PIP_EXTRA_INDEX_URL"},
    {"UV_FIND_LINKS", "use PIP_FIND_LINKS"},
    {"UV_NO_INDEX", "use PIP_NO_INDEX"},
    {"UV_OFFLINE", "use PIP_NO_INDEX"},
    {"UV_INSECURE_HOST", "use PIP_TRUSTED_HOST"},
    {"PIP_PYPI_URL", "use PIP_INDEX_URL"},
    {"UV_CONFIG_FILE", "name the index with PIP_INDEX_URL"},
    {"PIP_CONFIG_FILE", "name the index with PIP_INDEX_URL"},
    {"UV_INDEX_STRATEGY", "the node sets the order of indexes"},
    {"UV_INDEX_*_USERNAME", "put the credentials into the URL of the index"},
    {"UV_INDEX_*_PASSWORD", "put the credentials into the URL of the index"},
    {"*_KEYRING_PROVIDER", "put the credentials into the URL of the index"},
    {"PIP_CLIENT_CERT", "client certificates are not supported"},
    {"SSL_CLIENT_CERT", "client certificates are not supported"},
};

static const char *find(const char *const *environ_, const char *name)
{
    size_t len = strlen(name);
    for (; *environ_ != NULL; environ_++) {
        if (strncmp(*environ_, name, len) == 0 && (*environ_)[len] == '=')
            return *environ_ + len + 1;
    }
    return NULL;
}

const char *env_settings_get(const struct env_settings *self, const char *name)
{
    return find((const char *const *)self->vars, name);
}

const char *env_settings_explain_pip_risk(const struct env_settings *self)
{
    const char *others = env_settings_get(self, "PIP_EXTRA_INDEX_URL");
    if (self->no_index || others == NULL || others[strspn(others, " \t\n")] == '\0')
        return NULL;
    return "with pip and PIP_EXTRA_INDEX_URL, a public package can replace a private one of the "
           "same name; run `pip install uv`, or name uv with --uv";
}

static void add_bind(struct env_settings *self, const char *path, size_t len)
{
    for (size_t i = 0; i < self->bind_count; i++) {
        if (strncmp(self->binds[i], path, len) == 0 && self->binds[i][len] == '\0')
            return;
    }
    if (self->bind_count < ENV_BINDINGS_MAX && len > 1 && path[0] == '/')
        self->binds[self->bind_count++] = mem_strndup(path, len);
}

/* The user part of a URL: what stands between :// and @, before the path. */
static size_t user_part(const char *url, const char **start)
{
    const char *scheme = strstr(url, "://");
    if (scheme == NULL)
        return 0;
    *start = scheme + 3;
    size_t host = strcspn(*start, "/?# \t\r\n\"'");
    for (size_t i = host; i > 0; i--) {
        if ((*start)[i - 1] == '@')
            return i - 1;
    }
    return 0;
}

static void add_secrets(struct env_settings *self, const char *text)
{
    const char *start;
    for (; (text = strstr(text, "://")) != NULL; text += 3) {
        size_t len = user_part(text, &start);
        if (len > 0 && self->secret_count < ENV_BINDINGS_MAX)
            self->secrets[self->secret_count++] = mem_strndup(start, len);
        const char *colon = len > 0 ? memchr(start, ':', len) : NULL;
        if (colon != NULL && (size_t)(start + len - colon) > 4 &&
            self->secret_count < ENV_BINDINGS_MAX)
            self->secrets[self->secret_count++] =
                mem_strndup(colon + 1, (size_t)(start + len - colon) - 1);
    }
}

static void add_places(struct env_settings *self, const char *value)
{
    for (const char *at = value; *at != '\0'; at += strcspn(at, " \t")) {
        at += strspn(at, " \t");
        size_t len = strcspn(at, " \t");
        if (strncmp(at, "file://", 7) == 0)
            add_bind(self, at + 7, len - 7);
        else
            add_bind(self, at, len);
    }
}

/* uv takes the list of places with commas between them. */
static char *in_uv_words(const struct setting *setting, const char *value)
{
    char *text = mem_strdup(value);
    if (setting->kind == VALUE_PLACES) {
        for (char *at = text; *at != '\0'; at++)
            *at = *at == ' ' || *at == '\t' ? ',' : *at;
    }
    return text;
}

static void take(struct env_settings *self, const struct setting *setting, const char *value,
                 bool for_uv, size_t *count)
{
    const char *name = for_uv ? setting->uv : setting->pip;
    const char *earlier = name != NULL ? env_settings_get(self, name) : NULL;
    if (setting->is_index && earlier != NULL && strcmp(earlier, value) != 0)
        buf_printf(&self->ignored, "%s: another variable names the main index\n", setting->name);
    if (name == NULL || earlier != NULL || *count == ENV_SETTINGS_MAX)
        return;
    owned_mem char *text = for_uv ? in_uv_words(setting, value) : mem_strdup(value);
    self->vars[(*count)++] = mem_printf("%s=%s", name, text);
    if (setting->kind == VALUE_PLACES)
        add_places(self, value);
    if (setting->kind == VALUE_URL || setting->kind == VALUE_PLACES)
        add_secrets(self, value);
}

static void take_uv_indexes(struct env_settings *self, const char *urls)
{
    owned_buf text = BUF_INIT;
    indexes_put_uv(urls, &text);
    self->uv_config = mem_strdup(buf_str(&text));
    add_secrets(self, urls);
}

static unsigned read_timeout_s(const char *text, bool for_uv)
{
    unsigned long seconds = text != NULL ? strtoul(text, NULL, 10) : 0;
    if (seconds == 0)
        return for_uv ? UV_TIMEOUT_S : PIP_TIMEOUT_S;
    return seconds < UINT_MAX ? (unsigned)seconds : UINT_MAX;
}

/* The words of pip's strtobool(). */
static void read_no_index(struct env_settings *self, const char *value)
{
    static const char *const words[][2] = {{"0", "1"},    {"n", "y"},        {"no", "yes"},
                                           {"f", "t"},    {"false", "true"}, {"off", "on"}};
    bool is_false = value == NULL || *value == '\0';
    for (size_t i = 0; i < countof(words) && !is_false; i++) {
        is_false = strcasecmp(value, words[i][0]) == 0;
        self->no_index |= strcasecmp(value, words[i][1]) == 0;
    }
    if (!is_false && !self->no_index)
        self->error = "PIP_NO_INDEX must be 1, yes, true or on, or else 0, no, false or off";
}

static void list_ignored(struct env_settings *self, const char *const *environ_)
{
    for (; *environ_ != NULL; environ_++) {
        owned_mem char *name = mem_strndup(*environ_, strcspn(*environ_, "="));
        bool has_value = strlen(*environ_) > strlen(name) + 1;
        for (size_t i = 0; i < countof(ignored) && has_value; i++)
            if (fnmatch(ignored[i].pattern, name, 0) == 0)
                buf_printf(&self->ignored, "%s: %s\n", name, ignored[i].advice);
    }
}

void env_settings_add_authorities(struct env_settings *self, const char *const *environ_,
                                  env_authorities_fn *add)
{
    static const char *const names[] = {"SSL_CERT_FILE", "SSL_CERT_DIR", "PIP_CERT",
                                        "REQUESTS_CA_BUNDLE"};
    for (size_t i = 0; i < countof(names); i++) {
        const char *value = find(environ_, names[i]);
        owned_mem char *paths = mem_strdup(value != NULL ? value : "");
        for (char *rest = paths; rest != NULL;) {
            const char *path = strsep(&rest, strcmp(names[i], "SSL_CERT_DIR") == 0 ? ":" : "");
            if (*path != '\0' && (*path != '/' || !add(&self->authorities, path)))
                buf_printf(&self->ignored, "%s: %s is no absolute path of PEM certificates\n",
                           names[i], path);
        }
    }
}

void env_settings_init(struct env_settings *self, const char *const *environ_, bool for_uv)
{
    *self = (struct env_settings){.bind_count = 0};
    owned_buf index = BUF_INIT;
    size_t count = 0;
    read_no_index(self, find(environ_, "PIP_NO_INDEX"));
    list_ignored(self, environ_);
    for (size_t i = 0; i < countof(table); i++) {
        const char *value = find(environ_, table[i].name);
        if (value == NULL || *value == '\0' ||
            (!self->no_index && strcmp(table[i].name, "PIP_NO_INDEX") == 0))
            continue;
        if (strlen(value) > 4096) {
            buf_printf(&self->ignored, "%s: it is too long\n", table[i].name);
            continue;
        }
        take(self, &table[i], value, for_uv, &count);
        if (for_uv && strcmp(table[i].name, "PIP_EXTRA_INDEX_URL") == 0)
            take_uv_indexes(self, value);
        if (table[i].is_index)
            buf_printf(&index, "%s=%s\n", table[i].pip, value);
    }
    self->timeout_s = read_timeout_s(find(environ_, "PIP_DEFAULT_TIMEOUT"), for_uv);
    self->index = mem_strdup(buf_str(&index));
}

void env_settings_fini(struct env_settings *self)
{
    for (size_t i = 0; i < ENV_SETTINGS_MAX; i++)
        free(self->vars[i]);
    for (size_t i = 0; i < self->bind_count; i++)
        free(self->binds[i]);
    for (size_t i = 0; i < self->secret_count; i++)
        free(self->secrets[i]);
    free(self->index);
    free(self->uv_config);
    buf_fini(&self->authorities);
    buf_fini(&self->ignored);
    *self = (struct env_settings){.bind_count = 0};
}

/* Returns how many bytes at `at` are a secret of the operator's. */
static size_t secret_at(const struct env_settings *self, const char *at, size_t left)
{
    for (size_t i = 0; i < self->secret_count; i++) {
        size_t len = strlen(self->secrets[i]);
        if (len <= left && memcmp(at, self->secrets[i], len) == 0)
            return len;
    }
    return 0;
}

void env_settings_redact(const struct env_settings *self, const char *text, size_t len,
                         struct buf *out)
{
    owned_mem char *copy = mem_strndup(text, len);
    size_t end = strlen(copy); /* an installer's output with a zero byte in it ends there */
    for (size_t at = 0; at < end;) {
        const char *start;
        size_t skip = secret_at(self, copy + at, end - at);
        if (skip == 0 && strncmp(copy + at, "://", 3) == 0) {
            skip = user_part(copy + at, &start);
            buf_puts(out, "://");
            at += 3;
        }
        if (skip > 0) {
            buf_puts(out, "***");
            at += skip;
        } else if (at < end) {
            buf_putc(out, copy[at++]);
        }
    }
}

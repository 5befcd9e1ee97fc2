/* Tries the indexes with the settings and certificate authorities that installers get. */
#include "runner/env/index_check.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/egress/authorities.h"
#include "runner/env/indexes.h"
#include "runner/env/settings.h"

#include <curl/curl.h>
#include <string.h>
#include <unistd.h>

#define TIMEOUT_S    5L
#define SETTINGS_MAX ((size_t)1 << 20) /* bytes */

static size_t discard(const char *bytes, size_t size, size_t count, void *arg)
{
    (void)bytes, (void)arg;
    return size * count;
}

static CURLcode ask(const struct env_settings *settings, const char *index, long *status)
{
    owned_mem char *url = mem_printf("%s%spytest/", index, str_ends_with(index, "/") ? "" : "/");
    struct curl_blob authorities = {settings->authorities.data, settings->authorities.len, 0};
    CURL *curl = curl_easy_init();
    curl_easy_setopt(curl, CURLOPT_URL, url);
    curl_easy_setopt(curl, CURLOPT_TIMEOUT, TIMEOUT_S);
    curl_easy_setopt(curl, CURLOPT_FOLLOWLOCATION, 1L);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, discard);
    curl_easy_setopt(curl, CURLOPT_PROXY, env_settings_get(settings, "PIP_PROXY"));
    if (authorities.len > 0)
        curl_easy_setopt(curl, CURLOPT_CAINFO_BLOB, &authorities);
    CURLcode code = curl_easy_perform(curl);
    curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, status);
    curl_easy_cleanup(curl);
    return code;
}

/* Only the main index must have pytest. */
static bool try_index(const struct env_settings *settings, const char *url, bool is_main,
                      struct buf *lines)
{
    long status = 0;
    CURLcode code = ask(settings, url, &status);
    bool lacks_it = status == 404 || (status == 403 && !indexes_has_user(url));
    bool works = code == CURLE_OK && (status < 300 || (lacks_it && !is_main));
    env_settings_redact(settings, url, strlen(url), lines);
    if (works)
        buf_puts(lines, " responds\n");
    else if (code != CURLE_OK)
        buf_printf(lines, " fails: %s\n", curl_easy_strerror(code));
    else
        buf_printf(lines, " fails: status %ld for pytest\n", status);
    return works;
}

static void list_ignored_files(struct buf *ignored)
{
    static const struct {
        const char *variable, *path, *sign;
    } files[] = {
        {NULL, "/etc/pip.conf", "index"},
        {NULL, "/etc/xdg/pip/pip.conf", "index"},
        {NULL, "/etc/uv/uv.toml", "index"},
        {"HOME", "/.pip/pip.conf", "index"},
        {"HOME", "/.config/pip/pip.conf", "index"},
        {"HOME", "/.config/uv/uv.toml", "index"},
        {"HOME", "/.netrc", "password"},
        {"XDG_CONFIG_HOME", "/pip/pip.conf", "index"},
        {"XDG_CONFIG_HOME", "/uv/uv.toml", "index"},
    };
    for (size_t i = 0; i < countof(files); i++) {
        const char *folder = files[i].variable ? getenv(files[i].variable) : "";
        owned_mem char *path = folder ? mem_printf("%s%s", folder, files[i].path) : NULL;
        owned_buf text = BUF_INIT;
        if (path && !strstr(buf_str(ignored), path) &&
            file_read(path, SETTINGS_MAX, &text, NULL) == 0 &&
            strstr(buf_str(&text), files[i].sign))
            buf_printf(ignored, "%s: a node does not read it\n", path);
    }
}

static bool try_indexes(const struct env_settings *settings, struct buf *lines)
{
    const char *first = env_settings_get(settings, "PIP_INDEX_URL");
    owned_mem char *others = str_dup_or_null(env_settings_get(settings, "PIP_EXTRA_INDEX_URL"));
    bool works = try_index(settings, first ? first : INDEXES_PUBLIC, true, lines);
    for (char *rest = others; rest != NULL;) {
        const char *url = strsep(&rest, " \t\n");
        if (*url != '\0')
            works &= try_index(settings, url, false, lines);
    }
    return works;
}

bool index_check(struct buf *lines)
{
    struct env_settings settings;
    env_settings_init(&settings, (const char *const *)environ, false);
    authorities_add_machine(&settings.authorities);
    env_settings_add_authorities(&settings, (const char *const *)environ, authorities_add);
    list_ignored_files(&settings.ignored);
    if (settings.no_index)
        buf_puts(lines, "none (PIP_NO_INDEX)\n");
    bool is_fine =
        (settings.no_index || try_indexes(&settings, lines)) && settings.ignored.len == 0;
    for (char *rest = settings.ignored.data; rest != NULL && *rest != '\0';)
        buf_printf(lines, "ignored: %s\n", strsep(&rest, "\n"));
    env_settings_fini(&settings);
    return is_fine;
}

const char *index_check_pip_risk(void)
{
    struct env_settings settings;
    env_settings_init(&settings, (const char *const *)environ, false);
    const char *risk = env_settings_explain_pip_risk(&settings);
    env_settings_fini(&settings);
    return risk;
}

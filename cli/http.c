#include "cli/http.h"

#include "cli/advice.h"
#include "proto/base/clock.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/rand.h"
#include "proto/base/tokens.h"
#include "proto/base/u64.h"

#include <arpa/inet.h>
#include <curl/curl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <time.h>

#define CONNECT_TIMEOUT_MS 5000
#define STALL_TIMEOUT_MS   30000
#define AWAY_PATIENCE_MS   60000 /* with a node that is about to stop, or to be back */
#define PING_TIMEOUT_MS    20000 /* a reverse proxy waits 15 s for a frozen node */
#define RESEND_FIRST_MS    12000 /* a node refuses after 10 s if its replicas are silent */
#define RESEND_TRIES       8
#define VERSION_SHOWN      20   /* bytes */
#define UNPACKED_PER_MS    2000 /* bytes of an upload that a slow node surely handles */

/* OpenSSL's X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT to X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE */
#define UNKNOWN_ISSUER_FIRST 18
#define UNKNOWN_ISSUER_LAST  21

struct http_client {
    CURL *curl;
    char **urls;
    size_t url_count;
    size_t at;
    const char *url; /* that is asked now */
    bool is_check_due; /* see http_check_node() */
    bool has_noted_stale;
    bool loopback; /* the one that is asked now */
    http_tick_fn *tick;
    void *tick_arg;
    struct http_answer *answer; /* of the request under way */
    bool too_large;
    const struct http_request *stream; /* the request under way, if it takes its body itself */
    uint64_t moved_ms;                 /* when bytes of it came last */
    bool has_enough, is_stalled;
    char cause[CURL_ERROR_SIZE]; /* of the last failure, in libcurl's words */
};

static bool is_loopback(const char *url)
{
    const char *host = strstr(url, "://") + 3;
    size_t len = host[0] == '[' ? strcspn(host, "]") + 1 : strcspn(host, ":/?#");
    struct in_addr addr;
    if (strchr(host, '@') != NULL || len > strlen(host))
        return false;
    owned_mem char *name = mem_strndup(host, len);
    return strcmp(name, "localhost") == 0 || strcmp(name, "[::1]") == 0 ||
           (inet_pton(AF_INET, name, &addr) == 1 && ntohl(addr.s_addr) >> 24 == 127);
}

static void use(struct http_client *self, size_t at)
{
    self->at = at % self->url_count;
    self->url = self->urls[self->at];
    self->loopback = is_loopback(self->url);
}

static int add_url(struct http_client *self, const char *url, struct err *err)
{
    bool bare = strstr(url, "://") == NULL;
    if (!bare && strncmp(url, "http://", 7) != 0 && strncmp(url, "https://", 8) != 0)
        return err_set(err, ERR_INVALID, "--node %.200s: must begin with http:// or https://", url);
    const char *host = bare ? url : strstr(url, "://") + 3;
    if (host[strspn(host, "/")] == '\0')
        return err_set(err, ERR_INVALID, "--node %.200s: the URL has no host", url);
    char *full = mem_printf("%s%s", bare ? "http://" : "", url);
    for (size_t len = strlen(full); len > 0 && full[len - 1] == '/'; len--)
        full[len - 1] = '\0';
    self->urls = mem_resize(self->urls, self->url_count + 1, sizeof(*self->urls));
    self->urls[self->url_count++] = full;
    return 0;
}

struct http_client *http_open(const char *urls, struct err *err)
{
    struct http_client *self = mem_new(sizeof(*self));
    int rc = 0;
    do {
        urls += strspn(urls, " ");
        size_t len = strcspn(urls, ",");
        owned_mem char *url = mem_strndup(urls, len);
        url[strcspn(url, " ")] = '\0';
        rc = add_url(self, url, err);
        urls += len + (urls[len] == ',');
    } while (rc == 0 && *urls != '\0');
    self->curl = curl_easy_init();
    if (rc == 0 && self->curl == NULL)
        rc = err_set(err, ERR_INTERNAL, "libcurl cannot be initialised");
    if (rc != 0) {
        http_close(self);
        return NULL;
    }
    use(self, 0);
    return self;
}

struct http_client *http_open_checked(const char *urls, struct err *err)
{
    struct http_client *self = http_open(urls, err);
    if (self != NULL)
        self->is_check_due = true;
    return self;
}

struct http_client *http_again(const struct http_client *self)
{
    struct http_client *copy = mem_new(sizeof(*copy));
    copy->curl = curl_easy_init();
    if (copy->curl == NULL)
        abort(); /* it could be initialised before: there is no memory */
    copy->urls = mem_new_array(self->url_count, sizeof(*copy->urls));
    copy->url_count = self->url_count;
    for (size_t i = 0; i < self->url_count; i++)
        copy->urls[i] = mem_strdup(self->urls[i]);
    copy->is_check_due = self->is_check_due;
    use(copy, self->at);
    return copy;
}

void http_close(struct http_client *self)
{
    if (self->curl != NULL)
        curl_easy_cleanup(self->curl);
    for (size_t i = 0; i < self->url_count; i++)
        free(self->urls[i]);
    free(self->urls);
    free(self);
}

void http_turn(struct http_client *self) { use(self, self->at + 1); }

const char *http_url(const struct http_client *self) { return self->url; }

bool http_is_loopback(const struct http_client *self)
{
    for (size_t i = 0; i < self->url_count; i++) {
        if (!is_loopback(self->urls[i]))
            return false;
    }
    return true;
}

void http_on_tick(struct http_client *self, http_tick_fn *tick, void *arg)
{
    self->tick = tick;
    self->tick_arg = arg;
}

void http_answer_fini(struct http_answer *self)
{
    buf_fini(&self->body);
    *self = (struct http_answer){0};
}

static size_t take_piece(struct http_client *self, const char *bytes, size_t len)
{
    self->has_enough = !self->stream->take(self->stream->take_arg, bytes, len);
    self->moved_ms = clock_mono_ms();
    return self->has_enough ? 0 : len;
}

static size_t take_body(char *bytes, size_t size, size_t count, void *arg)
{
    struct http_client *self = arg;
    size_t len = size * count;
    long status = 0;
    if (self->stream != NULL)
        curl_easy_getinfo(self->curl, CURLINFO_RESPONSE_CODE, &status);
    if (status == 200)
        return take_piece(self, bytes, len);
    self->too_large = len > HTTP_ANSWER_MAX - self->answer->body.len;
    if (self->too_large)
        return 0;
    buf_append(&self->answer->body, bytes, len);
    return len;
}

/* Returns where the header's value begins, or NULL when it is another header. */
static const char *header_value(const char *line, size_t len, const char *name)
{
    size_t name_len = strlen(name);
    if (len <= name_len || line[name_len] != ':' || strncasecmp(line, name, name_len) != 0)
        return NULL;
    const char *value = line + name_len + 1;
    while (*value == ' ')
        value++;
    return value;
}

static size_t take_header(char *bytes, size_t size, size_t count, void *arg)
{
    struct http_client *self = arg;
    size_t len = size * count;
    owned_mem char *line = mem_strndup(bytes, len);
    line[strcspn(line, "\r\n")] = '\0';
    const char *etag = header_value(line, strlen(line), "etag");
    const char *retry = header_value(line, strlen(line), "retry-after");
    const char *missing = header_value(line, strlen(line), "missing-details");
    if (etag != NULL && strlen(etag) < HTTP_ETAG_MAX)
        snprintf(self->answer->etag, HTTP_ETAG_MAX, "%s", etag);
    if (missing != NULL)
        self->answer->missing_details = strtol(missing, NULL, 10);
    if (header_value(line, strlen(line), "may-be-stale") != NULL)
        self->answer->may_be_stale = true;
    if (retry != NULL)
        self->answer->retry_after_s = strtol(retry, NULL, 10);
    return len;
}

static int take_tick(void *arg, curl_off_t down_total, curl_off_t down, curl_off_t up_total,
                     curl_off_t up)
{
    struct http_client *self = arg;
    (void)down_total;
    (void)down;
    if (self->stream != NULL)
        self->is_stalled = clock_mono_ms() - self->moved_ms > STALL_TIMEOUT_MS;
    if (self->is_stalled)
        return 1;
    return self->tick != NULL && self->tick(self->tick_arg, (uint64_t)up, (uint64_t)up_total);
}

static curl_mime *make_body(CURL *curl, const struct http_part *parts)
{
    curl_mime *mime = curl_mime_init(curl);
    for (; parts->name != NULL; parts++) {
        curl_mimepart *part = curl_mime_addpart(mime);
        curl_mime_name(part, parts->name);
        if (parts->path != NULL) {
            curl_mime_filedata(part, parts->path);
            curl_mime_filename(part, parts->file_name);
            curl_mime_type(part, "application/zip");
        } else {
            curl_mime_data(part, parts->text,
                           parts->text_len ? parts->text_len : CURL_ZERO_TERMINATED);
            curl_mime_filename(part, parts->file_name);
        }
    }
    return mime;
}

static struct curl_slist *make_headers(const struct http_request *request)
{
    struct curl_slist *headers = curl_slist_append(NULL, "Accept: application/json");
    if (request->if_none_match != NULL && request->if_none_match[0] != '\0') {
        owned_mem char *line = mem_printf("If-None-Match: %s", request->if_none_match);
        headers = curl_slist_append(headers, line);
    }
    const char *token = request->token != NULL ? request->token : getenv("TESTMESH_TOKEN");
    if (request->key[0] != '\0') {
        owned_mem char *line = mem_printf("Idempotency-Key: %s", request->key);
        headers = curl_slist_append(headers, line);
    }
    if (request->json != NULL)
        headers = curl_slist_append(headers, "Content-Type: application/json");
    if (request->table != NULL)
        headers = curl_slist_append(headers, "Content-Type: text/csv");
    size_t len = token != NULL ? strlen(token) : 0;
    token_narrow(&token, &len);
    if (len > 0 && memchr(token, '\n', len) == NULL && memchr(token, '\r', len) == NULL) {
        owned_mem char *line = mem_printf("Authorization: Bearer %.*s", (int)len, token);
        headers = curl_slist_append(headers, line);
    }
    return headers;
}

/* Returns the variable that names the file of trusted certificate authorities, or NULL. */
static const char *find_authorities(void)
{
    static const char *const names[] = {"SSL_CERT_FILE", "CURL_CA_BUNDLE"};
    for (size_t i = 0; i < countof(names); i++) {
        const char *path = getenv(names[i]);
        if (path != NULL && path[0] != '\0')
            return names[i];
    }
    return NULL;
}

/* The program curl reads these variables; the library does not. */
static void trust_authorities(CURL *curl)
{
    const char *variable = find_authorities(), *folder = getenv("SSL_CERT_DIR");
    if (variable != NULL)
        curl_easy_setopt(curl, CURLOPT_CAINFO, getenv(variable));
    if (folder != NULL && folder[0] != '\0')
        curl_easy_setopt(curl, CURLOPT_CAPATH, folder);
}

/* A proxy from the environment is for the network, not for a node on this machine. */
static void set_options(struct http_client *self, const struct http_request *request)
{
    CURL *curl = self->curl;
    uint32_t stall_ms = request->timeout_ms != 0 ? request->timeout_ms : STALL_TIMEOUT_MS;
    curl_easy_reset(curl);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, self->cause);
    trust_authorities(curl);
    if (self->loopback)
        curl_easy_setopt(curl, CURLOPT_PROXY, "");
    curl_easy_setopt(curl, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(curl, CURLOPT_USERAGENT, "testmesh/" TESTMESH_VERSION);
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT_MS, (long)CONNECT_TIMEOUT_MS);
    /* A stream may have a few bytes in a quarter of a minute, which curl would take for none. */
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_LIMIT, request->take != NULL ? 0L : 1L);
    curl_easy_setopt(curl, CURLOPT_LOW_SPEED_TIME, (long)(stall_ms + 999) / 1000);
    curl_easy_setopt(curl, CURLOPT_WRITEFUNCTION, take_body);
    curl_easy_setopt(curl, CURLOPT_WRITEDATA, self);
    curl_easy_setopt(curl, CURLOPT_HEADERFUNCTION, take_header);
    curl_easy_setopt(curl, CURLOPT_HEADERDATA, self);
    curl_easy_setopt(curl, CURLOPT_XFERINFOFUNCTION, take_tick);
    curl_easy_setopt(curl, CURLOPT_XFERINFODATA, self);
    curl_easy_setopt(curl, CURLOPT_NOPROGRESS, 0L);
    if (!self->loopback && request->take == NULL)
        curl_easy_setopt(curl, CURLOPT_ACCEPT_ENCODING, ""); /* all that it can unpack */
    if (request->method != NULL)
        curl_easy_setopt(curl, CURLOPT_CUSTOMREQUEST, request->method);
}

/* Something answers, and a retry would not help: the user has to act. */
static int explain_certificate(const struct http_client *self, CURLcode code, struct err *err)
{
    const char *variable = find_authorities();
    long verdict = 0;
    if (code == CURLE_SSL_CACERT_BADFILE && variable != NULL)
        return err_set(err, ERR_INVALID, "%s=%.200s: not a readable file of PEM certificates",
                       variable, getenv(variable));
    curl_easy_getinfo(self->curl, CURLINFO_SSL_VERIFYRESULT, &verdict);
    bool lacks_authority = code == CURLE_SSL_CACERT_BADFILE ||
                           (verdict >= UNKNOWN_ISSUER_FIRST && verdict <= UNKNOWN_ISSUER_LAST);
    return err_set(err, ERR_INVALID, "the certificate of %.150s is not trusted (%.200s)%s",
                   self->url, self->cause,
                   lacks_authority
                       ? "\n  hint: for a private certificate authority, set SSL_CERT_FILE to its "
                         "PEM file"
                       : "");
}

static int explain(const struct http_client *self, CURLcode code, struct err *err)
{
    if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE)
        return explain_certificate(self, code, err);
    if (code == CURLE_SSL_CONNECT_ERROR)
        return err_set(err, ERR_UNAVAILABLE,
                       "the TLS handshake with %.150s failed (%.200s)\n  hint: a node without a "
                       "reverse proxy has an http:// URL",
                       self->url, self->cause);
    if (self->too_large)
        return err_set(err, ERR_TOO_LARGE, "%s: the response is larger than %d MiB", self->url,
                       HTTP_ANSWER_MAX >> 20);
    if (code == CURLE_ABORTED_BY_CALLBACK && !self->is_stalled)
        return err_set(err, ERR_CANCELLED, "interrupted");
    if (code == CURLE_OPERATION_TIMEDOUT || self->is_stalled)
        return err_set(err, ERR_TIMEOUT, "%s: no response in time", self->url);
    if (code == CURLE_READ_ERROR)
        return err_set(err, ERR_IO, "the file to upload cannot be read");
    if (code == CURLE_URL_MALFORMAT)
        return err_set(err, ERR_INVALID, "--node %.200s: not a URL", self->url);
    return err_set(err, ERR_UNAVAILABLE, "no node answers at %s (%s)", self->url,
                   curl_easy_strerror(code));
}

static CURLcode perform(struct http_client *self, const struct http_request *request,
                        struct http_answer *out)
{
    set_options(self, request);
    http_answer_fini(out);
    self->answer = out;
    self->too_large = false;
    self->stream = request->take != NULL ? request : NULL;
    self->moved_ms = clock_mono_ms();
    self->has_enough = self->is_stalled = false;
    owned_mem char *url = mem_printf("%s%s", self->url, request->path);
    curl_easy_setopt(self->curl, CURLOPT_URL, url);
    struct curl_slist *headers = make_headers(request);
    curl_easy_setopt(self->curl, CURLOPT_HTTPHEADER, headers);
    curl_mime *mime = request->parts != NULL ? make_body(self->curl, request->parts) : NULL;
    if (mime != NULL)
        curl_easy_setopt(self->curl, CURLOPT_MIMEPOST, mime);
    const char *body = request->json != NULL ? request->json : "";
    if (request->table != NULL) { /* UTF-16 has zero bytes */
        body = buf_str(request->table);
        curl_easy_setopt(self->curl, CURLOPT_POSTFIELDSIZE, (long)request->table->len);
    }
    bool is_post = request->method != NULL && strcmp(request->method, "POST") == 0;
    if (mime == NULL && (is_post || request->json != NULL))
        curl_easy_setopt(self->curl, CURLOPT_POSTFIELDS, body);
    /* libcurl sends a request again by itself if a reused connection breaks before the response. */
    if ((mime != NULL || is_post) && request->key[0] == '\0')
        curl_easy_setopt(self->curl, CURLOPT_FRESH_CONNECT, 1L);
    CURLcode code = curl_easy_perform(self->curl);
    curl_easy_getinfo(self->curl, CURLINFO_RESPONSE_CODE, &out->status);
    curl_mime_free(mime);
    curl_slist_free_all(headers);
    /* A node that refuses an upload early answers and closes: its answer is what counts. */
    if ((code == CURLE_SEND_ERROR && out->status >= 400) || self->has_enough)
        code = CURLE_OK;
    return code;
}

/* Then nobody has the request, whatever it would have done. */
static bool found_nobody(CURLcode code)
{
    return code == CURLE_COULDNT_CONNECT || code == CURLE_COULDNT_RESOLVE_HOST;
}

static int send_to_any(struct http_client *self, const struct http_request *request,
                       struct http_answer *out, struct err *err)
{
    CURLcode code = perform(self, request, out);
    for (size_t i = 1; i < self->url_count && found_nobody(code); i++) {
        http_turn(self);
        code = perform(self, request, out);
    }
    return code == CURLE_OK ? 0 : explain(self, code, err);
}

/* ---- the node's version ---------------------------------------------------------------------- */

/* Compares major and minor versions. Every release of testmesh gives its version, so a server that
 * gives none is not older: the next request shows what is wrong with it. */
static bool is_older(const char *version)
{
    char *rest, *own_rest;
    unsigned long major = strtoul(version, &rest, 10);
    unsigned long own_major = strtoul(TESTMESH_VERSION, &own_rest, 10);
    if (*rest != '.')
        return false;
    return major != own_major ? major < own_major
                              : strtoul(rest + 1, NULL, 10) < strtoul(own_rest + 1, NULL, 10);
}

int http_check_node(struct http_client *self, struct http_answer *out, struct err *err)
{
    int rc = 0;
    for (size_t left = self->url_count; left-- > 0; http_turn(self)) {
        const struct http_request ping = {
            .path = "/ping", .timeout_ms = left > 0 ? CONNECT_TIMEOUT_MS : PING_TIMEOUT_MS};
        *err = (struct err)ERR_INIT;
        if ((rc = send_to_any(self, &ping, out, err)) != ERR_TIMEOUT)
            break;
    }
    if (rc != 0 || out->status == 429 || out->status >= 500)
        return rc;
    owned_json *pong = json_in_parse(buf_str(&out->body), out->body.len, NULL);
    const char *version = json_in_str(pong, "version", "");
    self->is_check_due = is_older(version);
    if (!self->is_check_due)
        return 0;
    int len = (int)u64_min(strspn(version, "0123456789."), VERSION_SHOWN);
    return err_set(err, ERR_INVALID,
                   "%.200s runs testmesh %.*s, which is older than this client (" TESTMESH_VERSION
                   ")\n  hint: upgrade the nodes, or use the client of testmesh %.*s",
                   self->url, len, version, len, version);
}

int http_send(struct http_client *self, const struct http_request *request, struct http_answer *out,
              struct err *err)
{
    int rc = self->is_check_due ? http_check_node(self, out, err) : 0;
    return self->is_check_due ? rc : send_to_any(self, request, out, err);
}

/* ---- submissions that may be sent again ------------------------------------------------------ */

void http_give_key(struct http_request *request)
{
    uint64_t random[2];
    rand_system(random, sizeof random);
    snprintf(request->key, sizeof request->key, "%016" PRIx64 "%016" PRIx64, random[0], random[1]);
}

static uint64_t measure_files(const struct http_part *parts)
{
    uint64_t bytes = 0;
    struct stat st;
    for (; parts != NULL && parts->name != NULL; parts++)
        if (parts->path != NULL && stat(parts->path, &st) == 0)
            bytes += (uint64_t)st.st_size;
    return bytes;
}

/* A frozen node looks like a slow one, which starts anew with each try. So the timeout doubles from
 * the third try on. */
static int send_until_answered(struct http_client *self, const struct http_request *request,
                               struct http_answer *out, struct err *err)
{
    if (request->key[0] == '\0')
        return http_send(self, request, out, err);
    struct http_request limited = *request;
    uint64_t timeout_ms = RESEND_FIRST_MS + measure_files(request->parts) / UNPACKED_PER_MS;
    uint32_t longest_ms = request->timeout_ms != 0 ? request->timeout_ms : STALL_TIMEOUT_MS;
    for (unsigned tries = 1;; tries++) {
        limited.timeout_ms = (uint32_t)u64_min(timeout_ms, longest_ms);
        int rc = http_send(self, &limited, out, err);
        bool is_lost = rc == 0 ? out->status == 502 || out->status == 504
                               : rc == ERR_TIMEOUT || rc == ERR_UNAVAILABLE;
        if (!is_lost || self->is_check_due || tries == RESEND_TRIES) /* due: no node was found */
            return rc;
        fprintf(stderr, "testmesh: no response from %s; sending again\n", self->url);
        if (rc != ERR_TIMEOUT)
            nanosleep(&(struct timespec){.tv_sec = 1}, NULL);
        else if (tries > 1)
            timeout_ms *= 2;
        *err = (struct err)ERR_INIT;
        http_turn(self);
    }
}

/* ---- statuses -------------------------------------------------------------------------------- */

/* The codes by which the verbs decide how to end; any other status is the node's trouble. */
static enum err_code code_of(long status)
{
    static const enum err_code codes[] = {
        ERR_UNAUTHORIZED, ERR_FORBIDDEN,  ERR_NOT_FOUND,     ERR_CONFLICT,
        ERR_TOO_LARGE,    ERR_MEDIA_TYPE, ERR_UNPROCESSABLE, ERR_BUSY,
    };
    for (size_t i = 0; i < countof(codes); i++) {
        if (err_http_status(codes[i]) == status)
            return codes[i];
    }
    return status >= 500 ? ERR_INTERNAL : ERR_INVALID;
}

static int refuse(const struct http_client *self, const struct http_request *request,
                  const struct http_answer *answer, struct err *err)
{
    owned_json *problem = json_in_parse(buf_str(&answer->body), answer->body.len, NULL);
    const char *token = getenv("TESTMESH_TOKEN");
    struct advice_refusal refusal = {
        .url = self->url, .status = answer->status, .problem = problem};
    owned_buf words = BUF_INIT;
    if (request->token != NULL)
        refusal.token = ADVICE_OPERATOR_TOKEN;
    else if (token != NULL && *token != '\0')
        refusal.token = ADVICE_USER_TOKEN;
    advice_put(&refusal, &words);
    return err_set(err, code_of(answer->status), "%s", buf_str(&words));
}

static bool is_catching_up(const struct http_answer *answer)
{
    if (answer->status != 503 || answer->retry_after_s <= 0)
        return false;
    owned_json *problem = json_in_parse(buf_str(&answer->body), answer->body.len, NULL);
    return strcmp(json_in_str(problem, "code", ""), "catching-up") == 0;
}

/* A node that is catching up has done nothing, so any request may be repeated. It holds each one
 * for some seconds, so the pause can be short. */
static int send_until_caught_up(struct http_client *self, const struct http_request *request,
                                struct http_answer *out, struct err *err)
{
    uint64_t end_ms = clock_mono_ms() + AWAY_PATIENCE_MS;
    int rc;
    while ((rc = send_until_answered(self, request, out, err)) == 0 && is_catching_up(out) &&
           clock_mono_ms() < end_ms) {
        fputs("testmesh: the node is catching up with its mesh; trying again\n", stderr);
        nanosleep(&(struct timespec){.tv_sec = 1}, NULL);
        http_turn(self);
    }
    if (out->may_be_stale && !self->has_noted_stale)
        fputs("note: the node has not caught up with its mesh: results may be missing or out of "
              "date\n",
              stderr);
    self->has_noted_stale |= out->may_be_stale;
    return rc;
}

int http_expect(struct http_client *self, const struct http_request *request,
                struct http_answer *out, struct err *err)
{
    int rc = send_until_caught_up(self, request, out, err);
    if (rc != 0)
        return rc;
    const char *target = NULL;
    if (out->status / 100 == 3) /* libcurl 8.17 and later also report the Location of a 202 */
        curl_easy_getinfo(self->curl, CURLINFO_REDIRECT_URL, &target);
    if (target != NULL) /* it is not followed: the token is for the URL that the user named */
        return err_set(err, ERR_INVALID, "%.200s redirects to another URL%s", self->url,
                       strncmp(self->url, "http:", 5) == 0 && strncmp(target, "https:", 6) == 0
                           ? "; write https:// in --node or TESTMESH_NODE"
                           : "");
    return out->status >= 400 ? refuse(self, request, out, err) : 0;
}

static bool has_no_room(const struct http_answer *answer)
{
    return (answer->status == 429 || answer->status == 503) && answer->retry_after_s > 0;
}

int http_insist(struct http_client *self, const struct http_request *request, uint64_t patience_ms,
                http_wait_fn *told, struct http_answer *out, struct err *err)
{
    uint64_t began_ms = clock_mono_ms();
    int rc;
    while ((rc = http_expect(self, request, out, err)) != 0 && has_no_room(out)) {
        uint64_t most_ms =
            out->status == 503 && patience_ms > AWAY_PATIENCE_MS ? AWAY_PATIENCE_MS : patience_ms;
        uint64_t wait_s = (uint64_t)out->retry_after_s;
        if (wait_s > most_ms / 1000 || clock_mono_ms() - began_ms + wait_s * 1000 > most_ms)
            return err->code = ERR_BUSY;
        told(err->text, (unsigned)wait_s);
        nanosleep(&(struct timespec){.tv_sec = (time_t)wait_s}, NULL);
        http_turn(self);
        *err = (struct err)ERR_INIT;
    }
    return rc;
}

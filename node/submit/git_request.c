/* git_request: parses and validates a list of repositories. The body may contain an access token,
 * so both the text and the parsed string are wiped after the token has been copied. */
#include "node/submit/git_request.h"

#include "node/submit/submit_options.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/saved.h"
#include "proto/base/tokens.h"
#include "proto/base/wipe.h"
#include "runner/git/fetch.h"

#include <string.h>

#define NAME_MAX_BYTES 1024

static int refuse_body(struct err *err, const char *reason, const char *what)
{
    return err_refuse(err, ERR_UNPROCESSABLE, reason, "%s", what);
}

/* Overwrites a secret string, which the JSON library would leave in memory. No other code refers to
 * the string. */
static void wipe_string(const json_t *string)
{
    if (json_is_string(string))
        explicit_bzero((char *)(uintptr_t)json_string_value(string), json_string_length(string));
}

static int read_token(struct git_request *self, const json_t *value, struct err *err)
{
    if (json_is_null(value))
        return 0;
    const char *text = json_string_value(value);
    size_t len = text ? strlen(text) : 0;
    token_narrow(&text, &len);
    if (!text || len > FETCH_TOKEN_MAX)
        return refuse_body(err, "bad-token",
                           "auth_token must be a string of at most 1024 characters");
    for (size_t i = 0; i < len; i++)
        if (text[i] <= ' ' || text[i] == 0x7f)
            return refuse_body(err, "bad-token",
                               "auth_token contains whitespace or an invalid character");
    self->token = len ? wipe_keep(text, len) : NULL;
    return 0;
}

/* Returns an owned copy of a pasted URL, without invisible characters around it. */
static char *copy_url(const char *text)
{
    owned_buf plain = BUF_INIT;
    saved_text(text, strlen(text), &plain);
    const char *url = buf_str(&plain);
    saved_trim(&url, &plain.len);
    return mem_strndup(url, plain.len);
}

static int read_projects(struct git_request *self, const json_t *list, struct err *err)
{
    size_t count = json_array_size(list);
    if (!json_is_array(list) || count == 0 || count > GIT_PROJECTS_MAX)
        return refuse_body(err, "bad-projects", "projects must be a list of 1 to 1000 URLs");
    self->urls = mem_new_array(count, sizeof *self->urls);
    for (size_t i = 0; i < count; i++) {
        const char *url = json_string_value(json_array_get(list, i));
        if (!url)
            return refuse_body(err, "bad-projects", "projects must be a list of strings");
        self->urls[self->url_count++] = copy_url(url);
    }
    return 0;
}

static int read_name(struct git_request *self, const json_t *value, struct err *err)
{
    const char *name = json_string_value(value);
    if (json_is_null(value))
        return 0;
    if (!name || strlen(name) > NAME_MAX_BYTES)
        return refuse_body(err, "unprocessable", "name must be a string of at most 1024 bytes");
    self->name = name[0] ? mem_strdup(name) : NULL;
    return 0;
}

static int read_by(struct git_request *self, const json_t *value, struct err *err)
{
    const char *by = json_string_value(value);
    if (json_is_null(value))
        return 0;
    if (!by)
        return refuse_body(err, "unprocessable", "by must be a string");
    self->by = by[0] ? mem_strdup(by) : NULL;
    return submit_check_by(by, err);
}

static int read_statuses(struct git_request *self, const json_t *value, struct err *err)
{
    if (!json_is_boolean(value) && !json_is_null(value))
        return refuse_body(err, "unprocessable", "statuses must be true or false");
    self->statuses = json_is_true(value);
    return 0;
}

static int read_field(struct git_request *self, const char *key, const json_t *value,
                      struct err *err)
{
    if (strcmp(key, "auth_token") == 0)
        return read_token(self, value, err);
    if (strcmp(key, "projects") == 0)
        return read_projects(self, value, err);
    if (strcmp(key, "name") == 0)
        return read_name(self, value, err);
    if (strcmp(key, "by") == 0)
        return read_by(self, value, err);
    if (strcmp(key, "statuses") == 0)
        return read_statuses(self, value, err);
    if (strcmp(key, "options") != 0)
        return err_refuse(err, ERR_UNPROCESSABLE, "unprocessable",
                          "unknown field \"%.40s\"; known are auth_token, projects, statuses, "
                          "name, by and options",
                          key);
    if (json_is_null(value))
        return 0;
    char *text = json_dumps(value, JSON_COMPACT | JSON_SORT_KEYS | JSON_ENCODE_ANY);
    self->options = mem_strdup(text ? text : "");
    free(text);
    return 0;
}

/* Hashes the request without its token. URLs are hashed in canonical form but in the order sent,
 * because the order decides which of two projects with one name gets a number. */
static void compute_digest(struct git_request *self)
{
    struct hash_state state;
    hash_init(&state);
    for (size_t i = 0; i < self->url_count; i++) {
        struct git_url url;
        owned_buf text = BUF_INIT;
        /* The allowed hosts are checked later, and do not affect the digest. */
        if (git_url_read(&url, self->urls[i], NULL) == 0)
            git_url_put(&url, &text);
        else
            buf_puts(&text, self->urls[i]);
        hash_update(&state, buf_str(&text), text.len + 1);
    }
    const char *const rest[] = {self->statuses ? "statuses" : "", self->name, self->options};
    for (size_t i = 0; i < countof(rest); i++)
        hash_update(&state, rest[i] ? rest[i] : "", rest[i] ? strlen(rest[i]) + 1 : 1);
    if (self->by)
        hash_update(&state, self->by, strlen(self->by));
    hash_final(&state, &self->digest);
}

int git_request_read(struct git_request *self, char *text, size_t len, struct err *err)
{
    *self = (struct git_request){0};
    owned_json *root = json_in_saved(text, len, err);
    explicit_bzero(text, len);
    if (!root)
        return ERR_INVALID;
    int rc = json_is_object(root)
                 ? 0
                 : refuse_body(err, "bad-projects", "the body must be a JSON object");
    for (void *at = json_object_iter(root); at && !rc; at = json_object_iter_next(root, at))
        rc = read_field(self, json_object_iter_key(at), json_object_iter_value(at), err);
    wipe_string(json_object_get(root, "auth_token"));
    if (!rc && self->url_count == 0)
        rc = refuse_body(err, "bad-projects",
                         "projects is missing; it is a list of URLs of repositories");
    if (!rc && self->statuses && !self->token)
        rc = refuse_body(err, "statuses-token", "statuses need auth_token, which is missing");
    if (!rc)
        compute_digest(self);
    return rc;
}

void git_request_fini(struct git_request *self)
{
    wipe_drop(self->token);
    for (size_t i = 0; i < self->url_count; i++)
        free(self->urls[i]);
    free(self->urls);
    free(self->name);
    free(self->by);
    free(self->options);
    *self = (struct git_request){0};
}

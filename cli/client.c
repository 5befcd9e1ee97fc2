#include "cli/client.h"

#include "cli/text.h"
#include "proto/base/clock.h"
#include "proto/base/id.h"
#include "proto/base/mem.h"
#include "proto/base/percent.h"

#include <stdio.h>
#include <string.h>

/* Between the last byte sent and the answer the node unpacks all of it. */

#define PATIENCE_MS 30000  /* with a node that has stopped answering */
#define ROOM_MS     600000 /* with one that has no room */

#define PAGES_MAX 10000 /* an end for a node that never says one */

bool client_may_return(const struct err *err, uint64_t answered_ms)
{
    bool is_passing =
        err->code == ERR_UNAVAILABLE || err->code == ERR_TIMEOUT || err->code == ERR_BUSY;
    return is_passing && clock_mono_ms() - answered_ms < PATIENCE_MS;
}

void client_note_missing(const struct http_answer *answer)
{
    static bool is_noted;
    if (answer->missing_details <= 0 || is_noted)
        return;
    is_noted = true;
    fputs("note: the details of some tests are missing: no reachable node has them. The marks are "
          "complete\n",
          stderr);
}

bool client_note_unfinished(struct http_client *http, const json_t *document)
{
    const char *id = json_in_str(document, "id", "");
    (void)fflush(stdout);
    if (strcmp(json_in_str(document, "assignment", ""), id) != 0) {
        if (result_is_final(json_in_str(document, "status", "")))
            return false;
        fprintf(stderr, "testmesh: the evaluation has not ended; `testmesh watch %s` shows what is "
                        "running\n", id);
        return true;
    }
    struct err err = ERR_INIT;
    owned_mem char *path = mem_printf("/assignments/%s", id);
    owned_json *assignment = client_get_json(http, path, &err);
    long long pending = json_in_int(assignment, "pending", 0);
    if (pending > 0)
        fprintf(stderr, "testmesh: %lld attempt%s still being marked\n", pending,
                pending == 1 ? " is" : "s are");
    return pending > 0;
}

json_t *client_get_json(struct http_client *http, const char *path, struct err *err)
{
    return client_ask_json(http, &(struct http_request){.path = path}, err);
}

json_t *client_ask_json(struct http_client *http, const struct http_request *request,
                        struct err *err)
{
    owned_answer answer = {0};
    if (http_expect(http, request, &answer, err) != 0) {
        owned_json *problem = json_in_parse(buf_str(&answer.body), answer.body.len, NULL);
        client_warn_notes(problem); /* of a request that has partly succeeded */
        return NULL;
    }
    client_note_missing(&answer);
    json_t *value = json_in_parse(buf_str(&answer.body), answer.body.len, err);
    if (value == NULL)
        err_set(err, err->code,
                "the response of %.200s is not JSON\n  hint: --node and TESTMESH_NODE take the "
                "address of a node, or a link to an evaluation",
                http_url(http));
    return value;
}

static bool is_also_warning(const json_t *response, const char *note)
{
    const json_t *warnings = json_object_get(response, "warnings");
    for (size_t i = 0; i < json_array_size(warnings); i++) {
        const char *warning = json_string_value(json_array_get(warnings, i));
        if (warning != NULL && strstr(note, warning) != NULL)
            return true;
    }
    return false;
}

void client_put_notes(const json_t *response, struct buf *out)
{
    enum { SHOWN_BYTES = 4000 };
    const json_t *notes = json_object_get(response, "notes");
    for (size_t i = 0; i < json_array_size(notes); i++) {
        const char *text = json_string_value(json_array_get(notes, i));
        if (text == NULL || is_also_warning(response, text))
            continue;
        buf_puts(out, "note: ");
        text_safe(text, SHOWN_BYTES, out);
        buf_putc(out, '\n');
    }
}

void client_warn_notes(const json_t *response)
{
    owned_buf out = BUF_INIT;
    client_put_notes(response, &out);
    (void)fputs(buf_str(&out), stderr);
}

static int delete_one(struct http_client *http, const char *kind, const char *id, bool purge,
                      struct err *err)
{
    owned_mem char *path = mem_printf("/%s/%s%s", kind, id, purge ? "?purge=1" : "");
    owned_answer answer = {0};
    const struct http_request request = {.method = "DELETE", .path = path};
    int rc = http_expect(http, &request, &answer, err);
    owned_json *response = json_in_parse(buf_str(&answer.body), answer.body.len, NULL);
    client_warn_notes(response);
    return rc;
}

/* Ids are drawn from one set: it is the one or the other. */
void client_put_bottleneck(struct http_client *http, const struct result *result, struct buf *out)
{
    enum { SHORT_S = 10, SHOWN_BYTES = 1024 };
    if (!result->final || result->eval_time_s < (double)SHORT_S)
        return;
    struct err err = ERR_INIT;
    owned_mem char *path = mem_printf("/evaluation/%s/bottleneck", result->id);
    owned_json *bottleneck = client_get_json(http, path, &err);
    const char *message = json_in_str(bottleneck, "message", NULL);
    if (message == NULL)
        return;
    buf_putc(out, '\n');
    text_safe(message, SHOWN_BYTES, out);
    buf_putc(out, '\n');
}

const char *client_delete(struct http_client *http, const char *id, bool purge, struct err *err)
{
    struct err other = ERR_INIT;
    int rc = delete_one(http, "evaluation", id, purge, err);
    if (rc == 0)
        return "evaluation";
    return rc == ERR_NOT_FOUND && delete_one(http, "stress", id, purge, &other) == 0
               ? "stress test"
               : NULL;
}

static void put_repositories(const struct client_upload *upload, struct buf *out)
{
    struct json_out json;
    json_out_init(&json, out);
    json_out_open_object(&json);
    if (upload->token != NULL)
        json_out_key_str(&json, "auth_token", upload->token);
    if (upload->name != NULL)
        json_out_key_str(&json, "name", upload->name);
    if (upload->by != NULL)
        json_out_key_str(&json, "by", upload->by);
    if (upload->options != NULL) {
        json_out_key(&json, "options");
        json_out_raw(&json, upload->options, strlen(upload->options));
    }
    if (upload->statuses)
        json_out_key_bool(&json, "statuses", true);
    json_out_key(&json, "projects");
    json_out_open_array(&json);
    for (size_t i = 0; i < upload->url_count; i++)
        json_out_str(&json, upload->urls[i]);
    json_out_close_array(&json);
    json_out_close_object(&json);
}

#define PARTS_MAX 8

/* The parts of a form; the last one is empty. `repositories` is their JSON, "" for none. */
static void list_parts(const struct client_upload *upload, const char *repositories,
                       struct http_part parts[PARTS_MAX])
{
    size_t count = 0;
    if (upload->zip != NULL)
        parts[count++] =
            (struct http_part){.name = "file", .path = upload->zip, .file_name = upload->zip_name};
    else if (upload->url_count > 0)
        parts[count++] = (struct http_part){.name = "projects", .text = repositories};
    if (upload->tests != NULL)
        parts[count++] =
            (struct http_part){.name = "tests", .path = upload->tests, .file_name = "tests.zip"};
    if (upload->solution != NULL)
        parts[count++] = (struct http_part){
            .name = "solution", .path = upload->solution, .file_name = "solution.zip"};
    if (upload->zip != NULL && upload->name != NULL)
        parts[count++] = (struct http_part){.name = "name", .text = upload->name};
    if (upload->zip != NULL && upload->by != NULL)
        parts[count++] = (struct http_part){.name = "by", .text = upload->by};
    if (upload->env != NULL)
        parts[count++] = (struct http_part){.name = "env", .text = upload->env};
    if (upload->url_count == 0 && upload->options != NULL)
        parts[count++] = (struct http_part){.name = "options", .text = upload->options};
    parts[count] = (struct http_part){0};
}

static int read_accepted(const struct http_client *http, const struct buf *answer, char **id,
                         struct err *err)
{
    owned_json *value = json_in_parse(buf_str(answer), answer->len, err);
    const char *text = json_in_str(value, "id", "");
    uint64_t parsed;
    if (!id_eval_parse(text, &parsed))
        return err_set(err, ERR_CORRUPT, "%s accepted the upload but returned no evaluation id",
                       http_url(http));
    *id = mem_strdup(text);
    owned_buf notes = BUF_INIT;
    client_put_notes(value, &notes);
    fputs(buf_str(&notes), stderr);
    return 0;
}

/* The first line says it; the hint is to do what is being done. */
static void tell_wait(const char *why, unsigned seconds)
{
    fprintf(stderr, "testmesh: %.*s; trying again in %u s\n", (int)strcspn(why, "\n"), why,
            seconds);
}

int client_submit(struct http_client *http, const struct client_upload *upload, char **id,
                  struct buf *body, struct err *err)
{
    struct http_part parts[PARTS_MAX];
    owned_answer answer = {0};
    owned_buf repositories = BUF_INIT;
    const char *query = upload->is_forced ? "?force=1" : "";
    owned_mem char *path =
        upload->rerun_of != NULL
            ? mem_printf("/evaluation/%s/rerun%s", upload->rerun_of, query)
            : mem_printf("%s%s", upload->is_check ? "/check" : "/evaluation", query);
    struct http_request request = {.method = "POST", .path = path, .timeout_ms = CLIENT_UPLOAD_STALL_MS};
    if (upload->url_count > 0)
        put_repositories(upload, &repositories);
    list_parts(upload, buf_str(&repositories), parts);
    if (upload->zip == NULL && upload->tests == NULL && upload->solution == NULL &&
        upload->env == NULL)
        request.json = upload->rerun_of != NULL ? upload->options : buf_str(&repositories);
    else
        request.parts = parts;
    uint64_t patience_ms = upload->patience_ms ? upload->patience_ms : ROOM_MS;
    http_give_key(&request);
    int rc = http_insist(http, &request, patience_ms, tell_wait, &answer, err);
    if (repositories.len > 0)
        explicit_bzero(repositories.data, repositories.len);
    if (rc == 0)
        rc = read_accepted(http, &answer.body, id, err);
    if (rc == 0)
        buf_append(body, answer.body.data, answer.body.len);
    return rc;
}

static void add_filter(const char *name, const char *value, struct buf *path)
{
    if (value == NULL)
        return;
    buf_printf(path, "&%s=", name);
    percent_encode(value, "", path);
}

/* Handles one page; returns the cursor of the next, owned, or NULL at the end. */
static char *take_page(const json_t *page, client_test_fn *each, void *arg)
{
    size_t i;
    json_t *item;
    json_array_foreach(json_object_get(page, "items"), i, item)
    {
        if (!each(arg, item))
            return NULL;
    }
    const char *next = json_in_str(page, "next", NULL);
    return next != NULL ? mem_strdup(next) : NULL;
}

int client_each_test(struct http_client *http, const struct client_test_query *query,
                     client_test_fn *each, void *arg, struct err *err)
{
    owned_mem char *cursor = NULL;
    for (unsigned i = 0; i < PAGES_MAX; i++) {
        owned_buf path = BUF_INIT;
        buf_printf(&path, "/evaluation/%s/tests?limit=%u", query->id, query->limit);
        if (!query->detail)
            buf_puts(&path, "&detail=0");
        if (query->for_students)
            buf_puts(&path, "&for=students");
        add_filter("project", query->project, &path);
        add_filter("module", query->module, &path);
        add_filter("test", query->test, &path);
        add_filter("outcome", query->outcome, &path);
        add_filter("cursor", cursor, &path);
        owned_json *page = client_get_json(http, buf_str(&path), err);
        if (page == NULL)
            return err->code;
        free(cursor);
        cursor = take_page(page, each, arg);
        if (cursor == NULL)
            break;
    }
    return 0;
}

int client_get_grid(struct http_client *http, const char *id, struct grid *out, struct buf *body,
                    struct err *err)
{
    owned_answer answer = {0};
    owned_mem char *path = mem_printf("/evaluation/%s/matrix?failures=1", id);
    int rc = http_expect(http, &(struct http_request){.path = path}, &answer, err);
    if (rc != 0)
        return rc;
    buf_append(body, answer.body.data, answer.body.len);
    return grid_read(out, buf_str(body), body->len, err);
}

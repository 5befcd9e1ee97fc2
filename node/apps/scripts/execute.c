/* execute: POST /execute: runs a script and answers with its output and the files that it wrote. */

#include "node/apps/scripts/call.h"
#include "node/apps/scripts/handlers.h"
#include "node/apps/scripts/request.h"
#include "node/apps/scripts/state.h"
#include "node/request/auth.h"
#include "node/score/disclaimers.h"
#include "node/submit/submitter.h"
#include "proto/base/mem.h"
#include "proto/base/utf8.h"

#include <sodium.h>
#include <string.h>

#define FORMS_BYTES_MAX ((size_t)64 << 20) /* of all forms that are being received */
#define NUMBER_MAX      64

enum field { FIELD_FILE, FIELD_STDIN, FIELD_ARGS, FIELD_TIMEOUT, FIELD_OTHER };

static const struct {
    const char *name;
    size_t max;
} fields[] = {
    [FIELD_FILE] = {"file", CALL_SOURCE_MAX},
    [FIELD_STDIN] = {"stdin", CALL_INPUT_MAX},
    [FIELD_ARGS] = {"args", WIRE_ARGS_MAX},
    [FIELD_TIMEOUT] = {"timeout_s", NUMBER_MAX},
};

struct execution {
    struct backend *backend;
    struct http_exchange *x;
    struct buf texts[FIELD_OTHER];
    unsigned seen; /* bits of enum field */
    enum field field;
    size_t bytes;
    struct call *call;
    uint64_t account; /* the account whose limit on running scripts this one counts against */
};

/* ---- the form -------------------------------------------------------------------------------- */

static void forget_form(struct execution *self)
{
    for (size_t i = 0; i < countof(self->texts); i++)
        buf_fini(&self->texts[i]);
    scripts_state_of(self->backend)->form_bytes -= self->bytes;
    self->bytes = 0;
}

static void *open_form(struct http_exchange *x, void *arg, struct err *err)
{
    struct backend *backend = arg;
    (void)err;
    struct execution *self = mem_new(sizeof *self);
    self->backend = backend;
    self->x = x;
    return self;
}

static int part_begin(void *state, const struct http_form_part *part, struct err *err)
{
    struct execution *self = state;
    unsigned field = 0;
    while (field < FIELD_OTHER && strcmp(fields[field].name, part->name) != 0)
        field++;
    /* For compatibility with existing clients, a part without a file name is not the script. */
    if (field == FIELD_FILE && (!part->filename || !*part->filename))
        field = FIELD_OTHER;
    self->field = (enum field)field;
    if (field != FIELD_OTHER && (self->seen & 1u << field))
        return err_refuse(err, ERR_INVALID, "field-twice", "the field \"%s\" is present twice",
                          part->name);
    self->seen |= 1u << field;
    return 0;
}

static int part_data(void *state, const void *bytes, size_t len, struct err *err)
{
    struct execution *self = state;
    if (self->field == FIELD_OTHER)
        return 0;
    struct buf *text = &self->texts[self->field];
    if (text->len + len > fields[self->field].max)
        return err_refuse(err, ERR_TOO_LARGE, "field-too-large",
                          "the field \"%s\" has more than %zu bytes", fields[self->field].name,
                          fields[self->field].max);
    if (scripts_state_of(self->backend)->form_bytes + len > FORMS_BYTES_MAX)
        return err_refuse(err, ERR_UNAVAILABLE, "busy-bodies",
                          "too many scripts are being received");
    buf_append(text, bytes, len);
    self->bytes += len;
    scripts_state_of(self->backend)->form_bytes += len;
    return 0;
}

static int part_end(void *state, struct err *err)
{
    (void)state;
    (void)err;
    return 0;
}

static const char no_file[] = "File is not provided or does not have a name";

static int finish_form(void *state, struct err *err)
{
    const struct execution *self = state;
    return self->seen & 1u << FIELD_FILE
               ? 0
               : err_refuse(err, ERR_INVALID, "script-missing", "%s", no_file);
}

static void abort_form(void *state)
{
    forget_form(state);
    free(state);
}

const struct http_form execute_form = {.open = open_form,
                                       .part_begin = part_begin,
                                       .part_data = part_data,
                                       .part_end = part_end,
                                       .finish = finish_form,
                                       .abort = abort_form};

/* ---- the answer ------------------------------------------------------------------------------ */

static void put_file(struct json_out *out, const struct file *file)
{
    const struct buf *content = &file->content;
    json_out_open_object(out);
    json_out_key_str(out, "filename", file->name);
    json_out_key(out, "content");
    if (utf8_is_valid(buf_str(content), content->len)) {
        json_out_strn(out, buf_str(content), content->len);
    } else {
        size_t capacity = sodium_base64_encoded_len(content->len, sodium_base64_VARIANT_ORIGINAL);
        owned_mem char *text = mem_new(capacity);
        sodium_bin2base64(text, capacity, (const unsigned char *)content->data, content->len,
                          sodium_base64_VARIANT_ORIGINAL);
        json_out_str(out, text);
        json_out_key_str(out, "encoding", "base64");
    }
    json_out_close_object(out);
}

/* Writes the field "error" as existing clients expect it: a line about a timeout if there was one,
 * the trimmed stderr, and a newline. */
static void put_errors(struct json_out *out, const struct call_result *result)
{
    static const char whitespace[] = " \t\r\n\f\v";
    const char *text = buf_str(&result->errors);
    size_t from = strspn(text, whitespace);
    size_t to = result->errors.len;
    while (to > from && strchr(whitespace, text[to - 1]))
        to--;
    owned_buf errors = BUF_INIT;
    if (result->outcome == OUTCOME_TIMEOUT)
        buf_puts(&errors, "Execution time out, code 500\n");
    buf_append(&errors, text + from, to - from);
    buf_putc(&errors, '\n');
    json_out_key(out, "error");
    json_out_strn(out, errors.data, errors.len);
}

static void put_result(struct json_out *out, const struct call_result *result)
{
    json_out_open_object(out);
    json_out_key(out, "output");
    json_out_strn(out, buf_str(&result->output), result->output.len);
    put_errors(out, result);
    json_out_key_array(out, "files");
    for (size_t i = 0; i < result->files.count; i++)
        put_file(out, &result->files.list[i]);
    json_out_close_array(out);
    if (result->files.left_out > 0)
        json_out_key_uint(out, "files_left_out", result->files.left_out);
    json_out_key_int(out, "exit_code", result->exit_code);
    json_out_key_real(out, "time", result->took_ms / 1000.0, 3);
    json_out_key_str(out, "outcome", outcome_name(result->outcome));
    if (result->is_unsandboxed)
        disclaimers_put(DISCLAIMER_BIT(DISCLAIMER_NO_SANDBOX), out);
    json_out_close_object(out);
}

static void on_done(void *arg, const struct err *err, struct call_result *result)
{
    owned_mem struct execution *self = arg;
    auth_end_call(self->backend->config.auth, self->account);
    if (err) {
        http_reply_problem(self->x, err);
        return;
    }
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    put_result(&out, result);
    http_reply_json(self->x, 200, &text);
}

static void on_gone(void *arg)
{
    owned_mem struct execution *self = arg;
    auth_end_call(self->backend->config.auth, self->account);
    call_drop(self->call);
}

/* ---- the request ----------------------------------------------------------------------------- */

static int start_execution(struct execution *self, struct err *err)
{
    const struct buf *args = &self->texts[FIELD_ARGS];
    const struct buf *limit = &self->texts[FIELD_TIMEOUT];
    struct call_spec spec = {.submitter = submitter_of(self->backend, self->x).id,
                             .is_apart = true};
    if (request_read_limit(buf_str(limit), limit->len, &spec.limit_ms, err))
        return (int)err->code;
    if (request_read_args(buf_str(args), args->len, &spec.args, err) == 0 &&
        auth_begin_call(self->backend->config.auth, self->x, &self->account, err) == 0) {
        spec.source = buf_take(&self->texts[FIELD_FILE]);
        spec.input = buf_take(&self->texts[FIELD_STDIN]);
        self->call = call_start(scripts_state_of(self->backend)->calls, &spec, on_done, self, err);
        if (!self->call)
            auth_end_call(self->backend->config.auth, self->account);
    }
    buf_fini(&spec.args);
    return self->call ? 0 : (int)err->code;
}

void execute_handle(struct http_exchange *x, void *arg)
{
    struct execution *self = http_state(x);
    struct err err = ERR_INIT;
    (void)arg;
    int code = start_execution(self, &err);
    forget_form(self);
    if (code == 0) {
        http_on_gone(x, on_gone, self);
        return;
    }
    free(self);
    http_reply_problem(x, &err);
}

/* Adds the fields "output" and "files", which existing clients expect, to an error response. */
void execute_refuse(const struct http_exchange *x, const struct err *err, struct http_refusal *out)
{
    struct err missing = ERR_INIT;
    if (err->code == ERR_MEDIA_TYPE) { /* no form at all */
        err_refuse(&missing, ERR_INVALID, "script-missing", "%s", no_file);
        out->status = problem_status(&missing);
        buf_clear(&out->body);
        problem_write(&out->body, &missing, http_path(x), NULL, 0);
    }
    out->body.len -= strlen("}\n"); /* the object continues */
    buf_puts(&out->body, ",\"output\":\"\",\"files\":[]}\n");
}

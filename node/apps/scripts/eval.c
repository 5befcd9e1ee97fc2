/* eval: POST /eval runs a snippet of Python, and responds with its output. */

#include "node/apps/scripts/call.h"
#include "node/apps/scripts/handlers.h"
#include "node/apps/scripts/request.h"
#include "node/apps/scripts/state.h"
#include "node/request/auth.h"
#include "node/score/disclaimers.h"
#include "node/submit/submitter.h"
#include "proto/base/mem.h"

#include <string.h>

struct snippet {
    struct http_exchange *x;
    struct call *call;
    const struct auth *auth;
    uint64_t account; /* the account whose limit on running scripts this one counts against */
};

static void on_done(void *arg, const struct err *err, struct call_result *result)
{
    owned_mem struct snippet *self = arg;
    auth_end_call(self->auth, self->account);
    if (err) {
        http_reply_problem(self->x, err);
        return;
    }
    size_t len = result->output.len;
    while (len > 0 && strchr(" \t\r\n\f\v", result->output.data[len - 1]))
        len--;
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_str(&out, "status", "success");
    json_out_key(&out, "output");
    json_out_strn(&out, buf_str(&result->output), len);
    if (result->is_unsandboxed)
        disclaimers_put(DISCLAIMER_BIT(DISCLAIMER_NO_SANDBOX), &out);
    json_out_close_object(&out);
    http_reply_json(self->x, 200, &text);
}

static void on_gone(void *arg)
{
    owned_mem struct snippet *self = arg;
    auth_end_call(self->auth, self->account);
    call_drop(self->call);
}

static int start_snippet(const struct backend *backend, struct snippet *self, struct err *err)
{
    const struct buf *body = http_body(self->x);
    struct call_spec spec = {.submitter = submitter_of(backend, self->x).id,
                             .limit_ms = REQUEST_MS};
    if (request_read_code(buf_str(body), body->len, &spec.source, err))
        return (int)err->code;
    self->auth = backend->config.auth;
    if (spec.source.len > CALL_SOURCE_MAX)
        err_refuse(err, ERR_TOO_LARGE, "field-too-large", "the code has more than %d bytes",
                   CALL_SOURCE_MAX);
    else if (auth_begin_call(self->auth, self->x, &self->account, err) == 0) {
        self->call = call_start(scripts_state_of(backend)->calls, &spec, on_done, self, err);
        if (!self->call)
            auth_end_call(self->auth, self->account);
    }
    buf_fini(&spec.source);
    return self->call ? 0 : (int)err->code;
}

void eval_handle(struct http_exchange *x, void *arg)
{
    struct snippet *self = mem_new(sizeof *self);
    struct err err = ERR_INIT;
    self->x = x;
    if (start_snippet(arg, self, &err) == 0) {
        http_on_gone(x, on_gone, self);
        return;
    }
    free(self);
    http_reply_problem(x, &err);
}

/* Returns the message that existing clients of /eval expect, and may change `status` for them. */
static const char *choose_error_message(const struct http_exchange *x, const struct err *err,
                                        int *status)
{
    if (err->code == ERR_UNAUTHORIZED && !http_bearer(x)) {
        *status = 403;
        return "Provide a valid auth token.";
    }
    switch (*status) {
    case 400:
        return "Invalid payload.";
    case 401:
        return "Invalid token.";
    case 500:
        return "Something bad happened. Please try again.";
    default:
        return err->text;
    }
}

void eval_refuse(const struct http_exchange *x, const struct err *err, struct http_refusal *out)
{
    struct json_out json;
    buf_clear(&out->body);
    json_out_init(&json, &out->body);
    json_out_open_object(&json);
    json_out_key_str(&json, "status", "error");
    json_out_key_str(&json, "message", choose_error_message(x, err, &out->status));
    json_out_close_object(&json);
    buf_putc(&out->body, '\n');
    out->type = "application/json";
}

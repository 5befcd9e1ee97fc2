#include "node/apps/scripts/request.h"

#include "proto/base/json.h"
#include "proto/base/mem.h"

#include <math.h>
#include <string.h>

static bool put_arg(const json_t *arg, struct buf *out)
{
    if (json_is_string(arg)) {
        buf_append(out, json_string_value(arg), json_string_length(arg));
    } else if (json_is_number(arg)) {
        struct json_out json;
        json_out_init(&json, out);
        json_out_value(&json, arg);
    } else {
        return false;
    }
    buf_putc(out, '\0');
    return true;
}

int request_read_args(const char *text, size_t len, struct buf *out, struct err *err)
{
    size_t before = out->len;
    if (strspn(text, " \t\r\n") >= len)
        return 0;
    owned_json *args = json_in_parse(text, len, err);
    if (!args)
        return err_refuse(err, ERR_INVALID, "bad-json",
                          "the field \"args\" must be a JSON list, such as [\"-n\", \"3\"]");
    bool is_good = json_is_array(args);
    for (size_t i = 0; is_good && i < json_array_size(args); i++)
        is_good = put_arg(json_array_get(args, i), out);
    if (!is_good)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-call",
                          "the field \"args\" must be a list of strings, such as [\"-n\", \"3\"]");
    if (out->len - before > REQUEST_ARGS_MAX)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-call",
                          "the arguments have more than %d bytes", REQUEST_ARGS_MAX);
    return 0;
}

int request_read_limit(const char *text, size_t len, uint32_t *ms, struct err *err)
{
    owned_mem char *copy = mem_strndup(text, len);
    char *end;
    *ms = REQUEST_MS;
    if (copy[strspn(copy, " \t\r\n")] == '\0')
        return 0;
    double seconds = strtod(copy, &end);
    end += strspn(end, " \t\r\n");
    if (*end != '\0' || !isfinite(seconds) || seconds < 0.1 || seconds * 1000 > REQUEST_MS_MAX)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-call",
                          "the field \"timeout_s\" must be a number of seconds from 0.1 to %d",
                          REQUEST_MS_MAX / 1000);
    *ms = (uint32_t)(seconds * 1000);
    return 0;
}

int request_read_code(const char *text, size_t len, struct buf *out, struct err *err)
{
    owned_json *body = json_in_parse(text, len, err);
    const json_t *code = json_object_get(body, "code");
    if (json_string_length(code) == 0)
        return err_refuse(err, ERR_INVALID, "bad-json",
                          "the body must be JSON such as {\"code\": \"print(1)\"}");
    buf_append(out, json_string_value(code), json_string_length(code));
    return 0;
}

#include "cli/secrets.h"

#include "proto/base/json.h"
#include "proto/base/mem.h"

#include <stdio.h>
#include <string.h>

int secrets_put(const struct opt_list *variables, const struct http_client *http, struct buf *out,
                struct err *err)
{
    struct json_out json;
    if (variables->count == 0)
        return 0;
    json_out_init(&json, out);
    json_out_open_object(&json);
    for (size_t i = 0; i < variables->count; i++) {
        const char *variable = variables->items[i];
        size_t len = strcspn(variable, "=");
        owned_mem char *name = mem_strndup(variable, len);
        const char *value = variable[len] == '=' ? variable + len + 1 : getenv(name);
        if (value == NULL)
            return err_set(err, ERR_INVALID, "--env %.100s: the variable is not set", name);
        json_out_key_str(&json, name, value);
    }
    json_out_close_object(&json);
    if (!http_is_loopback(http) && strncmp(http_url(http), "http://", 7) == 0)
        fprintf(stderr, "testmesh: warning: the variables are sent to %s without encryption\n",
                http_url(http));
    return 0;
}

/* parameters: finds the OpenAPI operation of each route in the embedded description. */
#include "node/api/parameters.h"

#include "proto/base/json.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <ctype.h>
#include <string.h>

extern const unsigned char openapi_json[];
extern const size_t openapi_json_len;

/* Appends a route's pattern in the notation of OpenAPI, such as "/evaluation/{id}". */
static void put_path(const char *pattern, struct buf *out)
{
    while (*pattern == '/') {
        const char *segment = pattern + 1;
        int len = (int)strcspn(segment, "/");
        if (*segment == ':' || *segment == '*')
            buf_printf(out, "/{%.*s}", len - 1, segment + 1);
        else
            buf_printf(out, "/%.*s", len, segment);
        pattern = segment + len;
    }
}

static void put_query_names(const json_t *owner, struct buf *out)
{
    const json_t *parameters = json_object_get(owner, "parameters");
    for (size_t i = 0; i < json_array_size(parameters); i++) {
        const json_t *parameter = json_array_get(parameters, i);
        if (strcmp(json_in_str(parameter, "in", ""), "query") == 0)
            buf_printf(out, "%s%s", out->len > 0 ? ", " : "", json_in_str(parameter, "name", ""));
    }
}

static char *list_parameters(const json_t *paths, const struct http_route *route)
{
    owned_buf path = BUF_INIT;
    owned_buf method = BUF_INIT;
    owned_buf names = BUF_INIT;
    put_path(route->pattern, &path);
    for (const char *letter = route->method; *letter != '\0'; letter++)
        buf_putc(&method, (char)tolower((unsigned char)*letter));
    const json_t *item = json_object_get(paths, buf_str(&path));
    const json_t *operation = json_object_get(item, buf_str(&method));
    if (!operation)
        return NULL;
    put_query_names(item, &names);
    put_query_names(operation, &names);
    return mem_strdup(buf_str(&names));
}

void parameters_assign(struct http_route *routes, size_t count)
{
    owned_json *api = json_loadb((const char *)openapi_json, openapi_json_len, 0, NULL);
    assert(api);
    for (size_t i = 0; i < count; i++)
        routes[i].parameters = list_parameters(json_object_get(api, "paths"), &routes[i]);
}

/* parameters: takes the query parameters of each route from docs/openapi.json, so that the server
 * can name unknown ones without a second list. */
#ifndef NODE_API_PARAMETERS_H
#define NODE_API_PARAMETERS_H

#include "node/http/server.h"

/* Sets `parameters` of each route that the API describes; web pages keep NULL. The caller frees
 * these strings. */
void parameters_assign(struct http_route *routes, size_t count);

#endif

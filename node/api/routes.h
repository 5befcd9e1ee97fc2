/* routes: the route table of the core. Each application adds a table of its own. */
#ifndef NODE_API_ROUTES_H
#define NODE_API_ROUTES_H

#include "node/request/request.h"

extern const struct route api_routes[];
extern const size_t api_route_count;

#endif

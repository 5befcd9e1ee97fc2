/* drain: stops the API from accepting work, after a signal or POST /drain. It is apart from api.c,
 * which depends on the route table and through it on the handler of that route. */
#include "node/api/api.h"
#include "node/report/report.h"
#include "node/request/app.h"

void api_drain(struct backend *self)
{
    self->is_draining = true;
    apps_drain(self);
    reports_drain(self);
}

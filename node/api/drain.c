/* drain: winds the API down, after a signal or POST /drain. It is apart from api.c,
 * which depends on the route table and through it on the handler of that route. */
#include "node/api/api.h"
#include "node/report/report.h"
#include "node/request/app.h"

void api_drain(struct backend *self)
{
    self->is_draining = true;
    apps_drain(self);
}

void api_close(struct backend *self)
{
    self->is_closing = true;
    reports_drain(self);
}

#include "node/metrics/metrics.h"

#include "node/request/app.h"

static void put_node(struct exposition *out, const struct backend *backend)
{
    const struct backend_facts *facts = &backend->config.facts;
    struct err err = ERR_INIT;
    exposition_family(out, EXPOSITION_GAUGE, "testmesh_build_info",
                      "Version and properties of this node; always 1.");
    exposition_uint(out,
                    &(struct exposition_labels){{{"version", facts->version},
                                                 {"sandbox", backend->config.metrics.sandbox},
                                                 {"installer", facts->installer}}},
                    1);
    exposition_gauge(out, "testmesh_ready", "Whether the node accepts work, as /readyz says.",
                     backend_check_all(backend, &err) == 0);
    exposition_gauge(out, "testmesh_draining", "Whether the node drains.", backend->is_draining);
}

void metrics_show(struct http_exchange *x, void *arg)
{
    const struct backend *self = arg;
    owned_buf text = BUF_INIT;
    struct exposition out;
    exposition_init(&out, &text);
    put_node(&out, self);
    metrics_put_work(&out, self);
    apps_put_metrics(&out, self);
    metrics_put_mesh(&out, self);
    metrics_put_http(&out, self, http_server_of(x));
    metrics_put_process(&out, self);
    http_set_header(x, "Cache-Control", "no-store");
    http_reply_take(x, 200, EXPOSITION_TYPE, &text);
}

/* app: calls the optional hooks of the node's applications, and holds their states in an array that
 * is parallel to the list of applications. */
#include "node/request/app.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

static size_t count_apps(const struct backend *backend)
{
    size_t count = 0;
    while (backend->config.apps[count])
        count++;
    return count;
}

void *app_state(const struct backend *backend, const char *name)
{
    const struct app *const *apps = backend->config.apps;
    size_t i = 0;
    while (apps[i] && strcmp(apps[i]->name, name) != 0)
        i++;
    assert(apps[i] && backend->app_states[i]);
    return backend->app_states[i];
}

void apps_open(struct backend *backend)
{
    size_t count = count_apps(backend);
    backend->app_states = mem_new_array(count + 1, sizeof *backend->app_states);
    for (size_t i = 0; i < count; i++) {
        const struct app *app = backend->config.apps[i];
        if (app->state_size > 0)
            backend->app_states[i] = mem_new(app->state_size);
        if (app->open)
            app->open(backend);
    }
}

void apps_drain(struct backend *backend)
{
    for (const struct app *const *app = backend->config.apps; *app; app++)
        if ((*app)->drain)
            (*app)->drain(backend);
}

void apps_close(struct backend *backend)
{
    for (size_t i = count_apps(backend); i-- > 0;) {
        const struct app *app = backend->config.apps[i];
        if (app->close)
            app->close(backend);
        free(steal_ptr(&backend->app_states[i]));
    }
    free((void *)backend->app_states);
}

void apps_put_metrics(struct exposition *out, const struct backend *backend)
{
    for (const struct app *const *app = backend->config.apps; *app; app++)
        if ((*app)->put_metrics)
            (*app)->put_metrics(out, backend);
}

void apps_on_acknowledged(const struct backend *backend)
{
    for (const struct app *const *app = backend->config.apps; *app; app++)
        if ((*app)->on_acknowledged)
            (*app)->on_acknowledged(backend);
}

const struct app *apps_token_owner(const struct backend *backend, const char *token)
{
    if (!token)
        return NULL;
    for (const struct app *const *app = backend->config.apps; *app; app++)
        if ((*app)->owns_token && (*app)->owns_token(token))
            return *app;
    return NULL;
}

const struct app *apps_doc_owner(const struct backend *backend, const struct doc *doc)
{
    for (const struct app *const *app = backend->config.apps; *app; app++)
        if ((*app)->owns_doc && (*app)->owns_doc(doc))
            return *app;
    return NULL;
}

enum audience apps_audience_of(const struct backend *backend, const struct doc *doc)
{
    enum audience audience;
    for (const struct app *const *app = backend->config.apps; *app; app++)
        if ((*app)->audience_of && (*app)->audience_of(backend, doc, &audience))
            return audience;
    return AUDIENCE_STUDENT;
}

struct gaps apps_gaps_of(const struct backend *backend, const struct doc *doc,
                         enum audience audience)
{
    struct gaps gaps = gaps_of_evaluation(backend_gap_causes(backend), doc);
    for (const struct app *const *app = backend->config.apps; *app; app++)
        if ((*app)->add_gaps)
            (*app)->add_gaps(backend, doc, audience, &gaps);
    return gaps;
}

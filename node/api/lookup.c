/* lookup: the newest of an evaluation that can be had, from whichever node has it. One that is over
 * may be in its file alone, which is read beside the loop. */
#include "node/api/internal.h"

#include "node/api/auth.h"
#include "node/aside.h"
#include "proto/base/mem.h"

/* A route for the one does not know the other. */
enum wanted { ANY, TESTS, SEARCH };

struct lookup {
    struct api *api;
    struct http_exchange *x;
    uint64_t id;
    enum wanted wanted;
    lookup_fn *then;
    bool is_far; /* its document is being read */
    struct lookup *next;
};

static void lookup_free(struct lookup *self)
{
    struct lookup **at = &self->api->lookups;
    while (*at != self)
        at = &(*at)->next;
    *at = self->next;
    free(self);
}

static void on_gone(void *arg)
{
    struct lookup *self = arg;
    host_forget(self->api->config.host, self);
    lookup_free(self);
}

static void refuse(struct http_exchange *x, struct err *err, uint64_t id, enum wanted wanted)
{
    char text[ID_EVAL_TEXT];
    if (err->code == ERR_NOT_FOUND && wanted == SEARCH)
        err_refuse(err, ERR_NOT_FOUND, "search-not-found", "search %s does not exist",
                   id_eval_format(id, text));
    else if (err->code == ERR_NOT_FOUND)
        err_refuse(err, ERR_NOT_FOUND, "evaluation-not-found", "evaluation %s does not exist",
                   id_eval_format(id, text));
    http_reply_problem(x, err);
}

static bool is_wanted(const struct doc *doc, enum wanted wanted)
{
    bool is_search = doc->req && doc->req->search;
    return doc->fact_count == 0 && (wanted == ANY || is_search == (wanted == SEARCH));
}

/* What an account looks for is its own, and the operator's to see. */
static bool is_theirs(const struct api *api, const struct http_exchange *x, const struct doc *doc)
{
    uint64_t owner = doc->req && doc->req->search ? doc->req->search->account : 0;
    const struct accounts_row *row = owner ? auth_account(api->config.auth, x) : NULL;
    return !owner || (row && row->id == owner) || auth_is_operator(api->config.auth, x);
}

static void finish(struct api *api, struct http_exchange *x, uint64_t id, enum wanted wanted,
                   lookup_fn *then, uint64_t stale_ms)
{
    struct err err = ERR_INIT;
    const struct doc *doc = store_find(api->config.store, id, &err);
    if (doc && (!is_wanted(doc, wanted) || !is_theirs(api, x, doc)))
        err_set(&err, ERR_NOT_FOUND, "it is of another kind, or belongs to another account");
    else if (doc) { /* perhaps without its request, which a damaged disk took */
        then(api, x, doc, stale_ms);
        return;
    }
    refuse(x, &err, id, wanted);
}

/* Ends the lookup, and returns what it was. */
static struct lookup take(struct lookup *self)
{
    struct lookup was = *self;
    http_on_gone(self->x, NULL, NULL);
    lookup_free(self);
    return was;
}

static void on_asked(void *arg, uint64_t id, bool is_known, uint64_t stale_ms)
{
    const struct lookup was = take(arg);
    (void)is_known;
    finish(was.api, was.x, id, was.wanted, was.then, stale_ms);
}

static struct lookup *add(const struct lookup *what)
{
    struct lookup *self = mem_dup(what, sizeof *what);
    self->next = self->api->lookups;
    self->api->lookups = self;
    http_on_gone(self->x, on_gone, self);
    return self;
}

static void look_here(const struct lookup *what)
{
    const struct doc *doc = store_find(what->api->config.store, what->id, NULL);
    if (doc && doc_is_final(doc))
        finish(what->api, what->x, what->id, what->wanted, what->then, 0);
    else
        host_ask(what->api->config.host, what->id, on_asked, add(what));
}

/* ---- a document in its file ------------------------------------------------------------------ */

struct reading {
    struct aside_work work; /* first */
    struct api *api;
    uint64_t id;
    char *path;
    struct doc *doc;
};

static bool read_file(struct aside_work *work)
{
    struct reading *self = (struct reading *)work;
    struct err err = ERR_INIT;
    self->doc = store_read_document(self->path, &err);
    return false;
}

static struct lookup *find_far(const struct api *api, uint64_t id)
{
    struct lookup *at = api->lookups;
    while (at && !(at->is_far && at->id == id))
        at = at->next;
    return at;
}

static void on_read(struct aside_work *work)
{
    owned_mem struct reading *self = (struct reading *)work;
    owned_mem char *path = self->path;
    if (self->doc)
        store_take_document(self->api->config.store, path, self->doc);
    for (struct lookup *at; (at = find_far(self->api, self->id));) {
        struct lookup was = take(at);
        was.is_far = false;
        look_here(&was);
    }
}

/* However many ask for it, it is read once. */
static void look(struct api *api, struct http_exchange *x, uint64_t id, enum wanted wanted,
                 lookup_fn *then)
{
    struct lookup what = {.api = api, .x = x, .id = id, .wanted = wanted, .then = then};
    owned_mem char *path = store_document_path(api->config.store, id);
    if (!path) {
        look_here(&what);
        return;
    }
    bool is_being_read = find_far(api, id) != NULL;
    what.is_far = true;
    (void)add(&what);
    if (is_being_read)
        return;
    struct reading *self = mem_new(sizeof *self);
    *self = (struct reading){.work = {.step = read_file, .done = on_read},
                             .api = api,
                             .id = id,
                             .path = steal_ptr(&path)};
    aside_do(api->config.aside, &self->work);
}

void lookup_id(struct api *api, struct http_exchange *x, uint64_t id, lookup_fn *then)
{
    look(api, x, id, ANY, then);
}

static void look_in_path(struct api *api, struct http_exchange *x, enum wanted wanted,
                         lookup_fn *then)
{
    const char *text = http_param(x, wanted == SEARCH ? "search" : "id");
    struct err err = ERR_INIT;
    uint64_t id;
    if (id_eval_parse(text, &id)) {
        look(api, x, id, wanted, then);
        return;
    }
    if (wanted == SEARCH)
        err_refuse(&err, ERR_NOT_FOUND, "search-not-found", "\"%.40s\" is not the id of a search",
                   text);
    else
        err_refuse(&err, ERR_NOT_FOUND, "evaluation-not-found",
                   "\"%.40s\" is not the id of an evaluation", text);
    http_reply_problem(x, &err);
}

void lookup_evaluation(struct api *api, struct http_exchange *x, lookup_fn *then)
{
    look_in_path(api, x, TESTS, then);
}

void lookup_search(struct api *api, struct http_exchange *x, lookup_fn *then)
{
    look_in_path(api, x, SEARCH, then);
}

void lookup_free_all(struct api *api)
{
    while (api->lookups) {
        host_forget(api->config.host, api->lookups);
        lookup_free(api->lookups);
    }
}

#include "node/api/stress.h"

#include "node/api/auth.h"
#include "node/api/upload.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

#define TEXTS_MAX (1u << 20) /* of a counterexample, as JSON */

/* ---- POST /stress ---------------------------------------------------------------------------- */

/* A node that does not know searches would lack each of them. */
static int check_mesh(const struct api *self, struct err *err)
{
    struct swim_view older;
    if (!host_find_older(self->config.host, DOC_VERSION_SEARCH, &older))
        return 0;
    return err_refuse(err, ERR_UNAVAILABLE, "mesh-upgrading",
                      "%s runs an earlier release, which does not support searches",
                      older.member.address);
}

static int check_compilers(const struct stress_request *request, struct err *err)
{
    for (size_t i = 0; i < SEARCH_PROGRAMS; i++) {
        const struct language *language = request->programs[i].language;
        owned_mem char *compiler = language ? language_compiler(language) : NULL;
        if (compiler && !file_exists(compiler))
            return err_refuse(err, ERR_UNAVAILABLE, "no-compiler",
                              "%s: this node has no compiler for %s (%s)", search_programs[i],
                              language->name, compiler);
    }
    return 0;
}

static void free_request(struct stress_request *request_owned)
{
    stress_request_fini(request_owned);
    free(request_owned);
}

/* How many searches an account has open: in the mesh as far as is known here, and on their way. One
 * that is asked for again, under its key, is no further one. */
struct counting {
    uint64_t account;
    const char *key;
    size_t count;
};

static bool count_search(void *arg, const struct doc *doc)
{
    struct counting *self = arg;
    const struct doc_search *search = doc->req ? doc->req->search : NULL;
    bool is_again = search && self->key && doc->req->key && strcmp(self->key, doc->req->key) == 0;
    self->count += search && search->account == self->account && !doc->cancel && !is_again;
    return true;
}

static int check_quota(const struct api *self, const struct http_exchange *x,
                       struct stress_request *request, struct err *err)
{
    const struct accounts_row *row = auth_account(self->config.auth, x);
    struct counting open = {.key = http_header(x, "Idempotency-Key")};
    if (!row)
        return 0;
    open.account = request->search.account = row->id;
    store_each_unsealed(self->config.store, count_search, &open);
    for (const struct upload *at = self->uploads; at; at = at->next)
        open.count += at->stress && at->stress->search.account == row->id &&
                      !store_has(self->config.store, at->id);
    return open.count < row->is.searches
               ? 0
               : err_refuse(err, ERR_BUSY, "quota", "this account may have %u open searches",
                            row->is.searches);
}

void stress_start(struct api *self, struct http_exchange *x, const struct buf *body, int64_t wait_s)
{
    struct err err = ERR_INIT;
    struct stress_request *request = mem_new(sizeof *request);
    struct upload *upload = NULL;
    if (stress_request_read(request, buf_str(body), body->len, &err) == 0 &&
        check_mesh(self, &err) == 0 && check_compilers(request, &err) == 0 &&
        check_quota(self, x, request, &err) == 0)
        upload = upload_open(self, x, &err);
    if (upload) {
        upload->stress = request;
        upload->digest = request->digest;
        upload->wait_s = wait_s;
        submit_begin(upload);
        return;
    }
    free_request(request);
    http_reply_problem(x, &err);
}

void stress_submit(struct http_exchange *x, void *arg) { stress_start(arg, x, http_body(x), 0); }

/* ---- GET /stress/<id> ------------------------------------------------------------------------ */

/* Those that are not known are null. */
static void put_text(struct json_out *out, const char *key, const json_t *texts)
{
    json_out_key_str(out, key, json_in_str(texts, key, NULL));
}

/* As a person would tell it. */
static void put_words(struct buf *words, const struct doc_found *found, const json_t *texts,
                      uint32_t rounds)
{
    static const char *const keys[] = {"input", "expected", "got", "error"};
    static const char *const titles[] = {"Input", "Expected", "Got", "Error"};
    static const struct {
        const char *verdict, *words;
    } heads[] = {{"runtime_error", "failed"},
                 {"time_limit", "exceeded the time limit"},
                 {"compile_error", "does not compile"}};
    bool is_different = true;
    for (size_t i = 0; i < countof(heads); i++) {
        if (strcmp(found->verdict, heads[i].verdict) != 0)
            continue;
        is_different = false;
        buf_printf(words, "The %s%s %s:\n", found->program,
                   strcmp(found->program, "tested") == 0 ? " program" : "", heads[i].words);
    }
    if (is_different)
        buf_puts(words, "Divergent test:\n");
    for (size_t i = 0; i < countof(keys); i++) {
        const char *text = json_in_str(texts, keys[i], NULL);
        size_t len = text ? strlen(text) : 0;
        if (text)
            buf_printf(words, "%s:\n%s%s", titles[i], text,
                       len > 0 && text[len - 1] == '\n' ? "" : "\n");
    }
    if (rounds > 0)
        buf_printf(words, "Finished in %" PRIu32 " iterations\n", rounds);
}

static void put_example(struct json_out *out, const struct doc_found *found, const json_t *texts)
{
    json_out_key(out, "counterexample");
    json_out_open_object(out);
    json_out_key_uint(out, "first_seed", found->first_seed);
    json_out_key_uint(out, "seed", found->seed);
    json_out_key_uint(out, "size", found->size);
    json_out_key_bool(out, "confirmed", found->confirmed);
    put_text(out, "input", texts);
    put_text(out, "expected", texts);
    put_text(out, "got", texts);
    put_text(out, "error", texts);
    json_out_close_object(out);
}

/* Before the end something may still turn up at a lower seed. */
static void put_result(struct json_out *out, const struct doc *doc,
                       const struct doc_search_state *state, const json_t *texts)
{
    const struct doc_found *found = state->found ? state->found->found : NULL;
    bool is_done = summary_status_of(doc) == SUMMARY_DONE;
    const struct doc_plan *plan = doc_plan(doc, 0);
    const char *lost = state->lost                   ? state->lost->message
                       : plan && plan->setup.message ? plan->setup.message
                                                     : NULL;
    owned_buf words = BUF_INIT;
    json_out_key_str(out, "verdict",
                     !is_done || (lost && !found) ? NULL
                     : found                      ? found->verdict
                                                  : DOC_VERDICT_SAME);
    json_out_key_str(out, "program", is_done && found ? found->program : NULL);
    json_out_key_uint(out, "rounds", state->rounds);
    json_out_key_bool(out, "incomplete", lost != NULL);
    if (is_done && found) {
        put_example(out, found, texts);
        put_words(&words, found, texts, state->rounds);
    } else {
        json_out_key(out, "counterexample");
        json_out_null(out);
        if (is_done && !lost)
            buf_printf(&words, "No difference\nFinished in %" PRIu32 " iterations\n",
                       state->rounds);
    }
    if (lost)
        buf_printf(&words, "Some rounds could not be run: %s\n", lost);
    json_out_key_str(out, "output", buf_str(&words));
}

void stress_put(struct api *self, struct buf *text, const struct doc *doc)
{
    struct doc_search_state state = doc_search_state(doc);
    owned_buf stored = BUF_INIT;
    struct json_out out;
    char id[ID_EVAL_TEXT];
    struct err err = ERR_INIT;
    bool has_texts = state.found && store_read_blob(self->config.store, &state.found->cases,
                                                    STORE_EXT_CASES, TEXTS_MAX, &stored, &err) == 0;
    owned_json *texts = has_texts ? json_in_parse(buf_str(&stored), stored.len, &err) : NULL;
    uint64_t end_ms = doc->seal ? doc->seal->at_ms : clock_wall_ms();
    uint64_t begin_ms = doc->req->created_ms;
    json_out_init(&out, text);
    json_out_open_object(&out);
    json_out_key_str(&out, "id", id_eval_format(doc->id, id));
    json_out_key_str(&out, "status", summary_status_name(summary_status_of(doc)));
    put_result(&out, doc, &state, texts);
    json_out_key_real(&out, "elapsed_time",
                      end_ms > begin_ms ? (double)(end_ms - begin_ms) / 1e3 : 0, 3);
    json_out_close_object(&out);
    buf_putc(text, '\n');
}

static void answer(struct api *self, struct http_exchange *x, const struct doc *doc)
{
    owned_buf text = BUF_INIT;
    stress_put(self, &text, doc);
    http_reply_json(x, 200, &text);
}

static void on_gathered(struct api *self, struct http_exchange *x, void *state)
{
    owned_mem uint64_t *id = state;
    struct err err = ERR_INIT;
    const struct doc *doc = store_find(self->config.store, *id, &err);
    if (doc)
        answer(self, x, doc);
    else
        http_reply_problem(x, &err);
}

const struct doc_rec *stress_lacks(const struct api *self, const struct doc *doc)
{
    const struct doc_rec *found = doc->req && doc->req->search ? doc_search_state(doc).found : NULL;
    return found && !store_has_blob(self->config.store, &found->cases, STORE_EXT_CASES) ? found
                                                                                        : NULL;
}

void stress_answer(struct api *self, struct http_exchange *x, const struct doc *doc)
{
    const struct doc_rec *found = stress_lacks(self, doc);
    if (!found) {
        answer(self, x, doc);
        return;
    }
    const struct gather_blob blob = {
        .hash = found->cases, .ext = STORE_EXT_CASES, .node = found->node};
    gather_blobs(self, x,
                 &(struct gather_wish){.eval = doc->id,
                                       .blobs = &blob,
                                       .count = 1,
                                       .then = on_gathered,
                                       .state = mem_dup(&doc->id, sizeof doc->id),
                                       .free_state = free});
}

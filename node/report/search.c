/* search: writes the result of a stress test. The document has the verdict and the seed of a
 * counterexample. Its input and outputs are in a separate blob, which may have to be fetched
 * first. */
#include "node/report/search.h"

#include "node/report/project_files.h"
#include "node/score/disclaimers.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "runner/intake/bundle/bundle_walk.h"

#include <inttypes.h>
#include <string.h>

#define TEXTS_MAX (1u << 20) /* bytes of a counterexample's blob */

/* Writes null for a key that `texts` lacks. */
static void put_text(struct json_out *out, const char *key, const json_t *texts)
{
    json_out_key_str(out, key, json_in_str(texts, key, NULL));
}

/* Describes a counterexample in plain text, for the field "output". */
static void put_description(struct buf *description, const struct doc_found *found,
                            const json_t *texts, uint32_t rounds)
{
    static const char *const keys[] = {"input", "expected", "got", "error"};
    static const char *const titles[] = {"Input", "Expected", "Got", "Error"};
    static const struct {
        const char *verdict, *description;
    } heads[] = {{"runtime_error", "failed"},
                 {"time_limit", "exceeded the time limit"},
                 {"compile_error", "does not compile"}};
    bool is_different = true;
    for (size_t i = 0; i < countof(heads); i++) {
        if (strcmp(found->verdict, heads[i].verdict) != 0)
            continue;
        is_different = false;
        buf_printf(description, "The %s%s %s:\n", found->program,
                   strcmp(found->program, "tested") == 0 ? " program" : "", heads[i].description);
    }
    if (is_different)
        buf_puts(description, "Divergent test:\n");
    for (size_t i = 0; i < countof(keys); i++) {
        const char *text = json_in_str(texts, keys[i], NULL);
        size_t len = text ? strlen(text) : 0;
        if (text)
            buf_printf(description, "%s:\n%s%s", titles[i], text,
                       len > 0 && text[len - 1] == '\n' ? "" : "\n");
    }
    if (rounds > 0)
        buf_printf(description, "Finished in %" PRIu32 " iterations\n", rounds);
}

static void put_example(struct json_out *out, const struct doc_found *found, const json_t *texts)
{
    json_out_key_object(out, "counterexample");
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

/* The verdict is null until the search is done, because a counterexample with a lower seed may
 * still be found. */
static void put_result(struct json_out *out, const struct doc *doc,
                       const struct doc_search_state *state, const json_t *texts)
{
    const struct doc_found *found = state->found ? state->found->found : NULL;
    bool is_done = summary_status_of(doc) == SUMMARY_DONE;
    const struct doc_plan *plan = doc_plan(doc, 0);
    const char *lost = state->lost                   ? state->lost->message
                       : plan && plan->setup.message ? plan->setup.message
                                                     : NULL;
    owned_buf description = BUF_INIT;
    json_out_key_str(out, "verdict",
                     !is_done || (lost && !found) ? NULL
                     : found                      ? found->verdict
                                                  : DOC_VERDICT_SAME);
    json_out_key_str(out, "program", is_done && found ? found->program : NULL);
    json_out_key_uint(out, "rounds", state->rounds);
    json_out_key_bool(out, "incomplete", lost != NULL);
    if (is_done && found) {
        put_example(out, found, texts);
        put_description(&description, found, texts, state->rounds);
    } else {
        json_out_key(out, "counterexample");
        json_out_null(out);
        if (is_done && !lost)
            buf_printf(&description, "No difference\nFinished in %" PRIu32 " iterations\n",
                       state->rounds);
    }
    if (lost)
        buf_printf(&description, "Some rounds could not be run: %s\n", lost);
    json_out_key_str(out, "output", buf_str(&description));
}

void search_put(const struct store *store, struct buf *text, const struct doc *doc)
{
    struct doc_search_state state = doc_search_state(doc);
    owned_buf stored = BUF_INIT;
    struct json_out out;
    char id[ID_EVAL_TEXT];
    struct err err = ERR_INIT;
    bool has_texts = state.found && store_read_blob(store, &state.found->cases, STORE_EXT_CASES,
                                                    TEXTS_MAX, &stored, &err) == 0;
    owned_json *texts = has_texts ? json_in_parse(buf_str(&stored), stored.len, &err) : NULL;
    uint64_t end_ms = doc->seal ? doc->seal->at_ms : clock_wall_ms();
    uint64_t begin_ms = doc->req->created_ms;
    json_out_init(&out, text);
    json_out_open_object(&out);
    json_out_key_str(&out, "id", id_eval_format(doc->id, id));
    json_out_key_str(&out, "status", summary_status_name(summary_status_of(doc)));
    put_result(&out, doc, &state, texts);
    disclaimers_put(disclaimers_of(doc), &out);
    json_out_key_real(&out, "elapsed_time",
                      end_ms > begin_ms ? (double)(end_ms - begin_ms) / 1e3 : 0, 3);
    json_out_close_object(&out);
    buf_putc(text, '\n');
}

const struct doc_rec *search_find_missing(const struct store *store, const struct doc *doc)
{
    const struct doc_rec *found = doc->req && doc->req->search ? doc_search_state(doc).found : NULL;
    owned_fd int fd = found ? store_open_blob(store, &found->cases, STORE_EXT_CASES, NULL) : -1;
    return fd < 0 ? found : NULL;
}

static void send_search(const struct request *request, const struct doc *doc)
{
    owned_buf text = BUF_INIT;
    search_put(request->backend->config.store, &text, doc);
    http_reply_json(request->x, 200, &text);
}

struct fetching {
    struct pending pending;
    uint64_t id;
};

static void on_fetched(struct pending *pending)
{
    uint64_t id = ((struct fetching *)pending)->id;
    struct request request = pending_end(pending);
    struct err err = ERR_INIT;
    const struct doc *doc = store_find(request.backend->config.store, id, &err);
    if (doc)
        send_search(&request, doc);
    else
        http_reply_problem(request.x, &err);
}

void search_respond(const struct request *request, const struct doc *doc)
{
    static const struct pending_kind kind = {0};
    const struct doc_rec *found = search_find_missing(request->backend->config.store, doc);
    if (!found) {
        send_search(request, doc);
        return;
    }
    struct fetching *self = pending_new(request, &kind, sizeof *self);
    self->id = doc->id;
    pending_get_blobs(&self->pending, doc->id,
                      &(struct pending_blob){found->cases, STORE_EXT_CASES, found->node}, 1,
                      on_fetched);
}

/* ---- the request ----------------------------------------------------------------------------- */

struct sent {
    struct project_files files;
    struct doc_search search;
    struct json_out out;
    struct buf *source; /* of the current program; borrowed */
};

/* The file of a program is named PROGRAM.LANGUAGE (stress_bundle.h). */
static int begin_program(void *arg, const struct tar_item *item, struct err *err)
{
    struct sent *self = arg;
    const char *dot = strchr(item->path, '.');
    if (!dot)
        return err_set(err, ERR_CORRUPT, "a program of the stress test has no language");
    owned_mem char *name = mem_printf("%.*s", (int)(dot - item->path), item->path);
    json_out_key_object(&self->out, name);
    json_out_key_str(&self->out, "language", dot + 1);
    return 0;
}

static int take_source(void *arg, const char *bytes, size_t len, struct err *err)
{
    (void)err;
    buf_append(((struct sent *)arg)->source, bytes, len);
    return 0;
}

static int end_program(void *arg, const struct tar_item *item, struct err *err)
{
    struct sent *self = arg;
    (void)item;
    (void)err;
    json_out_key_str(&self->out, "source", buf_str(self->source));
    json_out_close_object(&self->out);
    buf_clear(self->source);
    return 0;
}

static bool send_request_in_pool(struct pending *pending)
{
    static const struct bundle_visitor visitor = {begin_program, take_source, end_program};
    struct sent *self = (struct sent *)pending;
    struct err err = ERR_INIT;
    owned_buf text = BUF_INIT;
    owned_buf source = BUF_INIT;
    self->source = &source;
    json_out_init(&self->out, &text);
    json_out_open_object(&self->out);
    if (bundle_walk(pending->blob_fd, &visitor, self, &err)) {
        http_reply_problem(pending->request.x, &err);
        return false;
    }
    json_out_key_uint(&self->out, "rounds", self->search.rounds);
    json_out_key_uint(&self->out, "seed", self->search.seed);
    json_out_key_uint(&self->out, "size", self->search.size);
    json_out_key_uint(&self->out, "time_limit_ms", self->search.time_limit_ms);
    json_out_key_uint(&self->out, "memory_mb", self->search.memory_mb);
    json_out_close_object(&self->out);
    http_reply_json(pending->request.x, 200, &text);
    return false;
}

static void send_request(struct pending *pending)
{
    pending_work(pending, QUEUE_REPORTS, send_request_in_pool, NULL);
}

void search_show_request(const struct request *request, const struct doc *doc)
{
    static const struct pending_kind kind = {.fini = project_files_fini};
    struct doc_project project;
    struct sent *self = pending_new(request, &kind, sizeof *self);
    self->search = *doc->req->search;
    doc_project(doc, 0, &project);
    project_files_open(&self->files, doc->id, &project, send_request);
}

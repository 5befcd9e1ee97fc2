/* rooms: the routes that show, change and run a room: an account's saved stress test programs. */
#include "node/apps/accounts/handlers.h"
#include "node/apps/accounts/room.h"

#include "node/apps/accounts/account_request.h"
#include "node/submit/stress_request.h"
#include "node/submit/upload.h"
#include "proto/base/mem.h"

#include <string.h>

static const char *get_room_name(const struct http_exchange *x)
{
    const char *name = http_query(x, "name");
    return name ? name : "";
}

static void put_room(const struct room *room, const struct doc *doc, const char *name,
                     struct json_out *out)
{
    owned_mem char *whole = mem_printf("%llu/%s", (unsigned long long)doc->id, name);
    json_out_open_object(out);
    json_out_key_uint(out, "id", hash_u64(whole, strlen(whole)) & ID_EVAL_MAX);
    json_out_key_str(out, "name", name);
    room_put(room, out);
    json_out_close_object(out);
}

void rooms_put(const struct doc *doc, const char *name, struct json_out *out)
{
    struct room room;
    room_read(&room, doc, name);
    put_room(&room, doc, name, out);
}

/* Returns the account's document, borrowed, and the room that the query names; or NULL. */
static const struct doc *find_room(struct backend *backend, const struct http_exchange *x,
                                   struct room *room, struct err *err)
{
    const struct doc *doc = account_sender_doc(backend, x, err);
    if (!doc || room_read(room, doc, get_room_name(x)))
        return doc;
    err_refuse(err, ERR_NOT_FOUND, "room-not-found", "Room not found");
    return NULL;
}

void rooms_show(struct http_exchange *x, void *arg)
{
    struct room room;
    struct err err = ERR_INIT;
    const struct doc *doc = find_room(arg, x, &room, &err);
    owned_buf text = BUF_INIT;
    struct json_out out;
    if (!doc) {
        http_reply_problem(x, &err);
        return;
    }
    json_out_init(&out, &text);
    put_room(&room, doc, get_room_name(x), &out);
    http_set_header(x, "Cache-Control", "no-store");
    http_reply_json(x, 200, &text);
}

void rooms_change(struct http_exchange *x, void *arg)
{
    struct backend *backend = arg;
    const struct buf *body = http_body(x);
    const char *name = get_room_name(x);
    struct room room;
    struct room_facts facts = {0};
    struct err err = ERR_INIT;
    const struct doc *doc = account_sender_doc(backend, x, &err);
    owned_json *changes = doc ? json_in_parse(buf_str(body), body->len, &err) : NULL;
    if (!changes || (!room_read(&room, doc, name) && room_check_name(doc, name, &err)) ||
        room_change(&room, name, changes, account_next_rev(backend, NULL, ""), &facts, &err)) {
        http_reply_problem(x, &err);
        return;
    }
    struct account_request *self = account_request_new(backend, x);
    struct json_out out;
    json_out_init(&out, &self->response);
    put_room(&room, doc, name, &out);
    self->id = doc->id;
    account_request_store(self, facts.list, facts.count);
    room_facts_fini(&facts);
}

/* ---- POST /test/run_room --------------------------------------------------------------------- */

/* Writes the room as a body of POST /stress, so that both routes share their validation. */
static void put_request(const struct room *room, struct buf *to)
{
    struct json_out out;
    json_out_init(&out, to);
    json_out_open_object(&out);
    for (size_t i = 0; i < ROOM_PROGRAMS; i++) {
        if (!room->sources[i][0])
            continue;
        json_out_key_object(&out, search_programs[i]);
        json_out_key_str(&out, "source", room->sources[i]);
        json_out_key_str(&out, "language", room->languages[i]);
        json_out_close_object(&out);
    }
    json_out_close_object(&out);
}

void rooms_run(struct http_exchange *x, void *arg)
{
    struct room room;
    struct err err = ERR_INIT;
    owned_buf text = BUF_INIT;
    if (!find_room(arg, x, &room, &err)) {
        http_reply_problem(x, &err);
        return;
    }
    put_request(&room, &text);
    struct request request = request_of(arg, x);
    upload_start_search(&request, &text, WAIT_MAX_S);
}

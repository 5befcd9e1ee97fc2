/* Makes a user's edit durable on two nodes. An edit changes facts (the key-value data of a
 * document) or deletes a document by writing its tombstone (`past`).
 *
 * The edit is first appended locally. Then each round sends it, in pieces, to the peers
 * that have not confirmed it. The edit succeeds when all peers have, or after LAG_ROUNDS when one
 * has. A removal succeeds even without a confirmation. */
#include "node/mesh/edit.h"

#include "node/doc/doc_copy.h"
#include "node/doc/doc_json.h"
#include "node/doc/doc_sketch.h"
#include "node/mesh/pending.h"
#include "node/mesh/step.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <assert.h>

#define ROUND_MS 1000
#define ROUNDS   10 /* All rounds must fit into the 15 s that nginx waits for an HTTP PUT. */
/* How long an edit waits for slow peers, which may get the user's next request. */
#define LAG_ROUNDS 2
/* A peer that is working through more pieces than this gets no further facts for a sketch. */
#define BACKLOG_PIECES 32

/* The PUTs of one round to one peer. */
struct transfer {
    uint64_t peer;
    uint32_t *rids; /* owned; of the unconfirmed PUTs */
    size_t rid_count, rid_capacity;
    uint64_t active_ms; /* the time of the last PUT or confirmation */
    bool is_complete;
    bool is_copy; /* A draining peer serves clients, but its folder may soon be deleted. */
};

struct edit {
    uint64_t token;
    uint64_t id;          /* of the main document */
    struct delta *pieces; /* owned; at least one for each document */
    size_t piece_count, piece_capacity;
    bool is_removal;
    size_t appends; /* The number of local appends that are still running. */
    bool has_failed;
    bool is_confirmed;          /* by at least one peer that is not draining */
    struct transfer *transfers; /* owned; those of all rounds */
    size_t transfer_count;
    size_t round;
    uint64_t next_ms;
    struct edit *next;
};

/* ---- the peers ------------------------------------------------------------------------------- */

static bool needs_peer(const struct mesh *self, const struct edit *edit)
{
    return !edit->is_removal && mesh_needs_copy(self);
}

static bool has_flag(const struct mesh *self, uint64_t node, uint32_t flags)
{
    struct swim_view view;
    return swim_member(self->swim, node, &view) && (view.member.flags & flags);
}

static bool can_store(const struct mesh *self, uint64_t node)
{
    return node != self->self && mesh_is_live(self, node) &&
           !has_flag(self, node, WIRE_FLAG_FULL | WIRE_FLAG_WORKER);
}

static bool lacks_copy(const struct mesh *self, const struct edit *edit, uint64_t node)
{
    for (size_t i = 0; i < edit->transfer_count; i++)
        if (edit->transfers[i].peer == node && edit->transfers[i].is_complete)
            return false;
    return can_store(self, node);
}

/* Says whether a live peer with none of the `excluded` flags could store the edit, and has not
 * confirmed it. */
static bool has_peer_to_ask(const struct mesh *self, const struct edit *edit, uint32_t excluded)
{
    size_t count;
    const uint64_t *alive = swim_alive(self->swim, &count);
    for (size_t i = 0; i < count; i++)
        if (lacks_copy(self, edit, alive[i]) && !has_flag(self, alive[i], excluded))
            return true;
    return false;
}

struct sender {
    struct mesh *mesh;
    struct transfer *transfer;
    uint64_t dig; /* see struct wire_put */
};

static void send_piece(void *arg, const struct delta *piece)
{
    const struct sender *self = arg;
    struct transfer *transfer = self->transfer;
    owned_buf text = BUF_INIT;
    uint32_t rid = OWN_RID_SYNC | (uint32_t)++self->mesh->last_token;
    array_append(transfer->rids, transfer->rid_count, transfer->rid_capacity, rid);
    transfer->active_ms = self->mesh->now_ms;
    delta_encode(piece, &text);
    step_send(self->mesh, transfer->peer,
              &(struct wire_msg){.kind = WIRE_PUT,
                                 .put = {.rid = rid,
                                         .eid = piece->id,
                                         .kind = WIRE_PUT_DATA,
                                         .delta = {(const uint8_t *)text.data, text.len},
                                         .dig = self->dig}});
}

static void begin_transfer(struct mesh *self, struct edit *edit, uint64_t peer)
{
    edit->transfers =
        mem_resize(edit->transfers, edit->transfer_count + 1, sizeof *edit->transfers);
    struct transfer *transfer = &edit->transfers[edit->transfer_count++];
    *transfer =
        (struct transfer){.peer = peer, .is_copy = !has_flag(self, peer, WIRE_FLAG_DRAINING)};
    for (size_t i = 0; i < edit->piece_count; i++) {
        const struct delta *piece = &edit->pieces[i];
        const struct doc *doc = mesh_doc(self, piece->id);
        bool is_last = i + 1 == edit->piece_count || piece[1].id != piece->id;
        struct sender sender = {.mesh = self, .transfer = transfer};
        if (doc && doc->past) {
            send_piece(&sender, &(struct delta){.id = doc->id, .past = doc->past});
        } else if (doc && doc->fact_count > 0) {
            sender.dig = is_last ? doc->digest : 0;
            send_piece(&sender, piece);
        }
    }
}

/* A round without a peer only waits, because one may come back. */
static void begin_round(struct mesh *self, struct edit *edit)
{
    assert(edit->round < ROUNDS);
    size_t count;
    const uint64_t *alive = swim_alive(self->swim, &count);
    edit->round++;
    edit->next_ms = self->now_ms + ROUND_MS;
    for (size_t i = 0; i < count; i++)
        if (lacks_copy(self, edit, alive[i]))
            begin_transfer(self, edit, alive[i]);
}

static bool has_backlog(const struct mesh *self, uint64_t peer)
{
    for (const struct edit *edit = self->edits; edit; edit = edit->next) {
        for (size_t i = 0; i < edit->transfer_count; i++) {
            const struct transfer *transfer = &edit->transfers[i];
            if (transfer->peer == peer && transfer->rid_count > BACKLOG_PIECES &&
                self->now_ms < transfer->active_ms + ROUND_MS)
                return true;
        }
    }
    return false;
}

/* Does nothing if the PUT is not of this transfer. */
static void confirm_piece(struct mesh *self, struct transfer *transfer,
                          const struct wire_put_ok *ok)
{
    size_t at = 0;
    while (at < transfer->rid_count && transfer->rids[at] != ok->rid)
        at++;
    if (at == transfer->rid_count)
        return;
    transfer->active_ms = self->now_ms;
    if (ok->sketch.len > 0) {
        const struct doc *doc = mesh_doc(self, ok->eid);
        /* The missing facts may be on their way. The PUT stays open, and the next round asks
         * again. */
        if (!doc || has_backlog(self, transfer->peer))
            return;
        doc_sketch_split(doc, ok->sketch.data, ok->sketch.len, send_piece,
                         &(struct sender){.mesh = self, .transfer = transfer});
    }
    transfer->rids[at] = transfer->rids[--transfer->rid_count];
    transfer->is_complete = transfer->rid_count == 0;
}

void edit_put_ok(struct mesh *self, uint64_t peer, const struct wire_put_ok *ok)
{
    for (struct edit *edit = self->edits; edit; edit = edit->next) {
        for (size_t i = 0; i < edit->transfer_count; i++) {
            struct transfer *transfer = &edit->transfers[i];
            if (transfer->peer == peer)
                confirm_piece(self, transfer, ok);
            edit->is_confirmed |= transfer->is_complete && transfer->is_copy;
        }
    }
}

/* ---- the life cycle of an edit --------------------------------------------------------------- */

/* Emits the outcome for the client. `reason` names the error, or is NULL on success. */
static void report_outcome(struct mesh *self, const struct edit *edit, const char *reason)
{
    struct mesh_effect *effect = step_effect(self, MESH_NOTED);
    effect->token = edit->token;
    effect->eval = edit->id;
    effect->reason = reason;
    effect->is_ok = !reason;
    effect->lacks_copy =
        !reason && edit->is_removal && !edit->is_confirmed && mesh_expects_peer(self);
}

static void append_delta(struct mesh *self, struct edit *edit, const struct delta *delta)
{
    pending_append(self, PENDING_EDIT, delta)->caller_token = edit->token;
    edit->appends++;
}

static void keep_piece(void *arg, const struct delta *piece)
{
    struct edit *edit = arg;
    struct delta copy;
    delta_copy(piece, &copy);
    array_append(edit->pieces, edit->piece_count, edit->piece_capacity, copy);
}

static void store_delta(struct mesh *self, struct edit *edit, const struct delta *delta)
{
    assert(!delta->req && !(delta->past && delta->fact_count > 0));
    delta_split_facts(delta, keep_piece, edit);
    if (delta->id && delta->fact_count == 0)
        keep_piece(edit, delta);
    if (delta->past)
        append_delta(self, edit, delta);
    for (size_t at = 0; at < delta->fact_count; at += DOC_FACTS_MAX) {
        size_t left = delta->fact_count - at;
        append_delta(self, edit,
                     &(struct delta){.id = delta->id,
                                     .facts = delta->facts + at,
                                     .fact_count = left < DOC_FACTS_MAX ? left : DOC_FACTS_MAX});
    }
}

void edit_begin(struct mesh *self, uint64_t token, const struct mesh_edit *change)
{
    assert(change->deltas[0].id);
    struct edit edit = {.token = token, .is_removal = change->is_removal, .next = self->edits};
    edit.id = change->deltas[0].id;
    if (needs_peer(self, &edit) && !has_peer_to_ask(self, &edit, WIRE_FLAG_DRAINING)) {
        report_outcome(self, &edit, "too-few-replicas");
        return;
    }
    /* The main document (index 0) is written after the dependent one, so that its deletion can be
     * repeated after a crash in between. */
    for (size_t i = MESH_EDIT_DOCS; i-- > 0;)
        store_delta(self, &edit, &change->deltas[i]);
    self->edits = mem_dup(&edit, sizeof edit);
}

void edit_appended(struct mesh *self, uint64_t token, bool is_ok)
{
    struct edit *edit = self->edits;
    while (edit && edit->token != token)
        edit = edit->next;
    assert(edit && edit->appends > 0);
    edit->appends--;
    edit->has_failed |= !is_ok;
}

/* Starts the next round if it is due, or reports the outcome. Returns whether the edit has
 * ended. */
static bool advance_edit(struct mesh *self, struct edit *edit)
{
    if (edit->appends > 0)
        return false;
    bool is_due = self->now_ms >= edit->next_ms;
    size_t ended_rounds = is_due ? edit->round : edit->round - 1;
    bool awaits_copy = !edit->is_confirmed &&
                       (needs_peer(self, edit) || has_peer_to_ask(self, edit, WIRE_FLAG_DRAINING));
    bool awaits_others = ended_rounds < LAG_ROUNDS && has_peer_to_ask(self, edit, 0);
    if (edit->has_failed || (!awaits_copy && !awaits_others)) {
        report_outcome(self, edit, edit->has_failed ? "store-not-writable" : NULL);
        return true;
    }
    if (!is_due)
        return false;
    if (edit->round < ROUNDS) {
        begin_round(self, edit);
        return false;
    }
    report_outcome(self, edit, needs_peer(self, edit) ? "edit-unconfirmed" : NULL);
    return true;
}

static void free_edit(struct edit *edit)
{
    for (size_t i = 0; i < edit->piece_count; i++)
        delta_fini(&edit->pieces[i]);
    free(edit->pieces);
    for (size_t i = 0; i < edit->transfer_count; i++)
        free(edit->transfers[i].rids);
    free(edit->transfers);
    free(edit);
}

void edit_tick(struct mesh *self)
{
    for (struct edit **at = &self->edits; *at;) {
        struct edit *edit = *at;
        if (advance_edit(self, edit)) {
            *at = edit->next;
            free_edit(edit);
        } else {
            at = &edit->next;
        }
    }
}

uint64_t edit_deadline(const struct mesh *self)
{
    uint64_t first = UINT64_MAX;
    for (const struct edit *edit = self->edits; edit; edit = edit->next)
        if (edit->appends == 0 && edit->next_ms < first)
            first = edit->next_ms;
    return first;
}

void edit_free(struct mesh *self)
{
    for (struct edit *at = self->edits, *next; at; at = next) {
        next = at->next;
        free_edit(at);
    }
}

/* Keeps three copies of the files of each evaluation, on nodes that are called its keepers.
 *
 * For each stored document, a `struct holding` records which keepers have confirmed that they have
 * this node's files. A holding is due while a confirmation is missing, and scarce while fewer
 * copies are known than the mesh should have. A sweep walks the due holdings in the order of their
 * ids, and offers their files in batches of KEEP messages. Sweeps repeat, with exponential backoff
 * after failures, until no holding is due. Scarce holdings are reported to all peers (SCARCE), so
 * that any node can show them to the operator.
 *
 * Confirmations are not stored, so a restarted node offers all its files again. */
#include "node/mesh/copies.h"

#include "node/mesh/keeper.h"
#include "node/mesh/step.h"
#include "proto/base/array.h"
#include "proto/base/byid.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <assert.h>
#include <stdlib.h>

#define NEVER UINT64_MAX

/* The delay of a sweep: replicas may still be copying, or a node may be restarting. */
#define GRACE_MS     2000
#define PAUSE_MIN_MS 5
#define PAUSE_MAX_MS 10000
/* A longer fetch continues at the keeper, and the next offer joins it. */
#define RESPONSE_TIMEOUT_MS 30000
/* The delay between sweeps. Failures double it, unless this node drains. */
#define RETRY_MS     250
#define RETRY_MAX_MS 300000
#define REPORT_MS    500
#define QUICK_MS     100 /* A batch that takes longer makes the next one smaller. */

#define OFFERS_MAX 64 /* Evaluations in one batch. */

/* A bundle (a project's sources) counts as this many files of a KEEP, because bundles are large and
 * uploads wait behind them. */
#define BUNDLE_WEIGHT 16

enum peer_state { PEER_GONE /* or draining */, PEER_DEAD, PEER_DISK_FULL, PEER_READY };

struct peer {
    uint64_t id; /* Must be first: the key for byid_find(). */
    uint64_t gen;
    enum peer_state state;
    bool is_cut;       /* The link to the peer was broken at the last step. */
    bool was_reported; /* The peer has been sent a SCARCE. */
    bool is_silent;    /* The peer did not respond, and is skipped for the rest of the sweep. */
    /* The digest of the last SCARCE that the peer was sent; 0 for an empty report. */
    uint64_t reported;
    struct mesh_scarce scarce; /* The last report that the peer sent. */
};

struct nodes {
    uint64_t ids[INVENTORY_REPLICAS_MAX];
    size_t count;
};

/* This node's record of the copies of one document's files. */
struct holding {
    uint64_t id; /* The document's id. Must be first: the key for byid_find(). */
    struct nodes replicas;
    struct nodes kept;  /* The keepers that have confirmed. */
    struct nodes fresh; /* The subset of `kept` whose confirmation has not expired. */
    bool is_final;
    bool is_read; /* The document was read, so `replicas` and `has_files` are valid. */
    bool has_files;
    bool is_due;
    bool is_scarce;
};

/* The running offer of one evaluation's files. Each batch sends one KEEP with the files from index
 * `next` on. */
struct offer {
    struct holding *holding; /* NULL if this entry is unused. */
    struct wire_file *files; /* owned */
    size_t count, next;
    bool has_files;
    struct nodes recipients; /* The keepers that have confirmed every KEEP so far. */
    /* The keepers that have yet to respond to the KEEP with request id `rid`. */
    struct nodes waiting;
    uint32_t rid;
};

struct copies {
    struct peer **peers; /* Sorted by id. */
    size_t peer_count, peer_capacity;
    struct holding **holdings; /* Sorted by id. */
    size_t count, capacity;
    size_t due_count, scarce_count;
    struct offer offers[OFFERS_MAX];
    size_t batch_size; /* The maximum number of offers in the next batch. */
    size_t awaited;    /* The number of responses that the current batch still awaits. */
    uint64_t sent_ms;
    bool was_refused; /* A KEEP of the current batch has failed. */
    uint64_t cursor;  /* The id at which the sweep continues. */
    bool has_failed;  /* An offer of this sweep has remained unconfirmed. */
    bool is_finishing;
    enum mesh_hand_over_stage stage; /* From MESH_HASHING on, the keepers hash their copies. */
    uint64_t hash_until_ms;
    size_t unhashed_count; /* The holdings that were due at `hash_until_ms`. */
    uint32_t retry_ms;
    uint32_t last_rid;
    uint64_t next_ms; /* When the next batch starts, or when the current batch times out. */
    uint64_t report_ms;
    uint64_t renew_ms;
};

static bool nodes_has(const struct nodes *nodes, uint64_t id)
{
    for (size_t i = 0; i < nodes->count; i++)
        if (nodes->ids[i] == id)
            return true;
    return false;
}

static void nodes_add(struct nodes *nodes, uint64_t id)
{
    if (nodes->count < INVENTORY_REPLICAS_MAX && !nodes_has(nodes, id))
        nodes->ids[nodes->count++] = id;
}

static void nodes_remove(struct nodes *nodes, uint64_t id)
{
    for (size_t i = 0; i < nodes->count; i++)
        if (nodes->ids[i] == id)
            nodes->ids[i] = nodes->ids[--nodes->count];
}

static struct peer *find_peer(const struct copies *copies, uint64_t id)
{
    return copies ? byid_find(copies->peers, copies->peer_count, id) : NULL;
}

/* ---- choosing the keepers -------------------------------------------------------------------- */

static bool reaches_any_peer(const struct copies *copies)
{
    for (size_t i = 0; i < copies->peer_count; i++)
        if (copies->peers[i]->state == PEER_READY && !copies->peers[i]->is_cut)
            return true;
    return false;
}

/* A replica with a full disk stays a keeper: the files that it has evicted are not restored. A node
 * behind a broken link stays one if it has confirmed already, or if no node could pass files on. */
static bool can_keep(const struct mesh *self, const struct holding *holding, uint64_t id)
{
    const struct peer *peer = find_peer(self->copies, id);
    bool is_replica = nodes_has(&holding->replicas, id);
    if (id == self->self)
        return !self->is_draining && (is_replica || !self->is_short);
    if (!peer ||
        (peer->is_cut && !nodes_has(&holding->fresh, id) && reaches_any_peer(self->copies)))
        return false;
    return peer->state == PEER_READY || (is_replica && peer->state == PEER_DISK_FULL);
}

static uint64_t choose_next_keeper(const struct mesh *self, const struct holding *holding,
                                   const struct nodes *chosen)
{
    const struct copies *copies = self->copies;
    uint64_t eval = holding->id, best = 0;
    for (size_t i = 0; i <= copies->peer_count; i++) {
        uint64_t id = i < copies->peer_count ? copies->peers[i]->id : self->self;
        if (can_keep(self, holding, id) && !nodes_has(chosen, id) &&
            (!best || hash_weight(eval, id) > hash_weight(eval, best)))
            best = id;
    }
    return best;
}

static struct nodes choose_keepers(const struct mesh *self, const struct holding *holding)
{
    struct nodes keepers = {0};
    for (size_t i = 0; i < holding->replicas.count && keepers.count < COPIES_WANTED; i++)
        if (can_keep(self, holding, holding->replicas.ids[i]))
            nodes_add(&keepers, holding->replicas.ids[i]);
    for (uint64_t id;
         keepers.count < COPIES_WANTED && (id = choose_next_keeper(self, holding, &keepers)) != 0;)
        nodes_add(&keepers, id);
    return keepers;
}

static struct nodes list_replicas(const struct inventory *inventory)
{
    struct nodes replicas = {0};
    for (size_t i = 0; i < INVENTORY_REPLICAS_MAX && inventory->replicas[i]; i++)
        nodes_add(&replicas, inventory->replicas[i]);
    return replicas;
}

bool copies_is_keeper(const struct mesh *self, const struct inventory *inventory)
{
    assert(self->copies);
    struct holding holding = {.id = inventory->id, .replicas = list_replicas(inventory)};
    struct nodes keepers = choose_keepers(self, &holding);
    return nodes_has(&keepers, self->self);
}

/* Returns how many copies this mesh should have. Dead nodes count: a mesh of two is not short of a
 * third copy, unless its third node has died. */
static size_t count_wanted_copies(const struct mesh *self)
{
    size_t count = !self->is_draining;
    for (size_t i = 0; i < self->copies->peer_count && count < COPIES_WANTED; i++)
        count += self->copies->peers[i]->state != PEER_GONE;
    return count;
}

/* ---- missing confirmations ------------------------------------------------------------------- */

static void schedule_sweep(struct mesh *self)
{
    struct copies *copies = self->copies;
    uint64_t at_ms = self->now_ms + (self->is_draining ? 0 : GRACE_MS);
    if (copies->awaited == 0 && at_ms < copies->next_ms)
        copies->next_ms = at_ms;
}

static void schedule_report(struct mesh *self)
{
    if (self->copies->report_ms == NEVER)
        self->copies->report_ms = self->now_ms + REPORT_MS;
}

/* Recomputes whether a holding is due or scarce. Returns the keepers that have yet to confirm. */
static struct nodes assess_holding(struct mesh *self, struct holding *holding)
{
    struct copies *copies = self->copies;
    struct nodes keepers = choose_keepers(self, holding), kept = {0}, fresh = {0}, missing = {0};
    for (size_t i = 0; i < keepers.count; i++) {
        uint64_t id = keepers.ids[i];
        nodes_add(id == self->self || nodes_has(&holding->fresh, id) ? &fresh : &missing, id);
        if (nodes_has(&fresh, id) || nodes_has(&holding->kept, id))
            nodes_add(&kept, id);
    }
    bool is_scarce = holding->has_files && kept.count < count_wanted_copies(self);
    if (is_scarce != holding->is_scarce)
        schedule_report(self);
    copies->due_count -= holding->is_due;
    copies->scarce_count -= holding->is_scarce;
    holding->kept = kept;
    holding->fresh = fresh;
    holding->is_due = missing.count > 0 || (!holding->is_read && count_wanted_copies(self) > 1);
    holding->is_scarce = is_scarce;
    copies->due_count += holding->is_due;
    copies->scarce_count += holding->is_scarce;
    return missing;
}

static void drop_offer(struct mesh *self, struct offer *offer)
{
    struct copies *copies = self->copies;
    assert(copies->awaited >= offer->waiting.count);
    copies->awaited -= offer->waiting.count;
    if (offer->waiting.count > 0 && copies->awaited == 0)
        copies->next_ms = self->now_ms;
    free(offer->files);
    *offer = (struct offer){0};
}

/* Discards the confirmations and the running offer, because the set of files may have changed. */
static void reset_holding(struct mesh *self, struct holding *holding)
{
    for (size_t i = 0; i < OFFERS_MAX; i++)
        if (self->copies->offers[i].holding == holding)
            drop_offer(self, &self->copies->offers[i]);
    holding->kept.count = holding->fresh.count = 0;
    holding->is_read = holding->has_files = false;
}

/* Reassesses every holding after the keepers may have changed. Unfinished evaluations are offered
 * only on this occasion, because their replicas copy new files as they appear. */
static void assess_all_holdings(struct mesh *self)
{
    struct copies *copies = self->copies;
    for (size_t i = 0; i < copies->count; i++) {
        if (!copies->holdings[i]->is_final)
            reset_holding(self, copies->holdings[i]);
        (void)assess_holding(self, copies->holdings[i]);
    }
    copies->retry_ms = RETRY_MS;
    schedule_sweep(self);
}

/* Makes all keepers confirm again. Their copies still count until an offer fails. */
static void expire_confirmations(struct mesh *self)
{
    struct copies *copies = self->copies;
    for (size_t i = 0; i < OFFERS_MAX; i++)
        drop_offer(self, &copies->offers[i]);
    for (size_t i = 0; i < copies->count; i++)
        copies->holdings[i]->fresh.count = 0;
    copies->cursor = 0;
    copies->renew_ms = self->now_ms + COPIES_RENEW_MS;
    assess_all_holdings(self);
}

/* ---- offering -------------------------------------------------------------------------------- */

static uint64_t clamp(uint64_t value, uint64_t min, uint64_t max)
{
    return value < min ? min : value > max ? max : value;
}

/* Batches grow while the keepers only confirm, and shrink when they fetch much or are busy. */
static void end_batch(struct mesh *self)
{
    struct copies *copies = self->copies;
    uint64_t took_ms = self->now_ms - copies->sent_ms;
    uint64_t batch_size = copies->was_refused ? copies->batch_size / 2 : copies->batch_size * 2;
    if (took_ms > QUICK_MS)
        batch_size = copies->batch_size * QUICK_MS / took_ms;
    copies->batch_size = clamp(batch_size, 1, OFFERS_MAX);
    uint64_t pause_ms = copies->batch_size >= OFFERS_MAX / 2 ? took_ms / 8 : took_ms;
    copies->next_ms =
        self->now_ms + (self->is_draining ? 0 : clamp(pause_ms, PAUSE_MIN_MS, PAUSE_MAX_MS));
}

/* Ends an offer, unless it awaits an answer or has more to send. */
static void try_end_offer(struct mesh *self, struct offer *offer)
{
    struct holding *holding = offer->holding;
    if (offer->waiting.count > 0 || (offer->next < offer->count && offer->recipients.count > 0))
        return;
    for (size_t i = 0; i < offer->recipients.count; i++)
        nodes_add(&holding->fresh, offer->recipients.ids[i]);
    holding->kept = holding->fresh;
    holding->is_read = true;
    holding->has_files = offer->has_files || (offer->next < offer->count && holding->has_files);
    drop_offer(self, offer);
    self->copies->has_failed |= assess_holding(self, holding).count > 0;
}

static void handle_response(struct mesh *self, struct offer *offer, uint64_t peer, bool is_ok)
{
    struct copies *copies = self->copies;
    if (!nodes_has(&offer->waiting, peer))
        return;
    nodes_remove(&offer->waiting, peer);
    if (!is_ok)
        nodes_remove(&offer->recipients, peer);
    copies->was_refused |= !is_ok;
    if (--copies->awaited == 0)
        end_batch(self);
    try_end_offer(self, offer);
}

static bool is_awaited(const struct copies *copies, uint64_t peer)
{
    for (size_t i = 0; i < OFFERS_MAX; i++)
        if (nodes_has(&copies->offers[i].waiting, peer))
            return true;
    return false;
}

static void withdraw_offers(struct mesh *self, uint64_t peer)
{
    for (size_t i = 0; i < OFFERS_MAX; i++) {
        handle_response(self, &self->copies->offers[i], peer, false);
        nodes_remove(&self->copies->offers[i].recipients, peer);
    }
}

/* Sends the next files of an offer. Even an empty KEEP is sent, because its confirmation shows that
 * the keeper has the document. */
static void send_keep(struct mesh *self, struct offer *offer)
{
    struct copies *copies = self->copies;
    struct wire_file files[WIRE_KEEP_MAX];
    struct wire_msg msg = {.kind = WIRE_KEEP,
                           .keep = {.rid = ++copies->last_rid,
                                    .eid = offer->holding->id,
                                    .is_final = offer->holding->is_final,
                                    .files = files,
                                    .must_hash = copies->stage >= MESH_HASHING}};
    for (size_t weight = 0; weight < WIRE_KEEP_MAX && offer->next < offer->count; weight++) {
        const struct wire_file *file = &offer->files[offer->next++];
        if (!keeper_has_file(self, file))
            continue;
        files[msg.keep.file_count++] = *file;
        weight += file->kind == WIRE_FILE_BUNDLE ? BUNDLE_WEIGHT - 1 : 0;
        offer->has_files = true;
    }
    offer->rid = msg.keep.rid;
    offer->waiting = offer->recipients;
    copies->awaited += offer->recipients.count;
    for (size_t i = 0; i < offer->recipients.count; i++)
        step_send(self, offer->recipients.ids[i], &msg);
    try_end_offer(self, offer);
}

static void begin_offer(struct mesh *self, struct offer *offer, struct holding *holding)
{
    struct inventory inventory = {0};
    bool is_readable = keeper_find_inventory(self, holding->id, &inventory);
    holding->replicas = list_replicas(&inventory);
    *offer =
        (struct offer){.holding = holding, .files = inventory.files, .count = inventory.file_count};
    /* Without a readable document there is nothing to offer, so the holding counts as confirmed. */
    if (!is_readable)
        holding->fresh = choose_keepers(self, holding);
    struct nodes missing = assess_holding(self, holding);
    for (size_t i = 0; i < missing.count; i++)
        if (!find_peer(self->copies, missing.ids[i])->is_silent)
            nodes_add(&offer->recipients, missing.ids[i]);
}

static void end_sweep(struct mesh *self)
{
    struct copies *copies = self->copies;
    if (!copies->has_failed || self->is_draining)
        copies->retry_ms = RETRY_MS;
    copies->next_ms = copies->due_count > 0 ? self->now_ms + copies->retry_ms : NEVER;
    copies->retry_ms = copies->retry_ms < RETRY_MAX_MS / 2 ? copies->retry_ms * 2 : RETRY_MAX_MS;
    copies->cursor = 0;
    copies->batch_size = 1;
    copies->has_failed = false;
    for (size_t i = 0; i < copies->peer_count; i++)
        copies->peers[i]->is_silent = false;
}

/* Returns the next due holding and moves the cursor past it, or returns NULL at the end. */
static struct holding *take_next_due(struct copies *copies)
{
    size_t at = byid_place(copies->holdings, copies->count, copies->cursor);
    while (at < copies->count && !copies->holdings[at]->is_due)
        at++;
    if (at == copies->count)
        return NULL;
    copies->cursor = copies->holdings[at]->id + 1;
    return copies->holdings[at];
}

static void begin_offers(struct mesh *self)
{
    struct copies *copies = self->copies;
    for (size_t i = 0, files = 0; i < copies->batch_size && files < KEEPER_STEP_FILES; i++) {
        if (copies->offers[i].holding)
            continue;
        struct holding *holding = take_next_due(copies);
        if (!holding)
            return;
        begin_offer(self, &copies->offers[i], holding);
        files += copies->offers[i].count;
    }
}

static void send_batch(struct mesh *self)
{
    struct copies *copies = self->copies;
    size_t sent = 0;
    assert(copies->awaited == 0);
    /* While verifying, every KEEP occupies one of the keeper's limited fetches. */
    if (copies->stage >= MESH_HASHING)
        copies->batch_size = clamp(copies->batch_size, 1, KEEPER_FETCHES_MAX / 2);
    copies->sent_ms = self->now_ms;
    copies->next_ms = self->now_ms + RESPONSE_TIMEOUT_MS;
    copies->was_refused = false;
    begin_offers(self);
    for (size_t i = 0; i < OFFERS_MAX && sent < copies->batch_size; i++)
        if (copies->offers[i].holding) {
            send_keep(self, &copies->offers[i]);
            sent++;
        }
    if (sent == 0)
        end_sweep(self);
    else if (copies->awaited == 0)
        end_batch(self);
}

/* ---- reports --------------------------------------------------------------------------------- */

static struct mesh_scarce list_local_scarce(const struct copies *copies)
{
    struct mesh_scarce scarce = {.count = (uint32_t)copies->scarce_count};
    for (size_t i = 0; i < copies->count && scarce.count > 0; i++)
        if (copies->holdings[i]->is_scarce && scarce.eval_count < WIRE_SCARCE_MAX)
            scarce.evals[scarce.eval_count++] = copies->holdings[i]->id;
    return scarce;
}

static void send_reports(struct mesh *self)
{
    struct copies *copies = self->copies;
    struct mesh_scarce scarce = list_local_scarce(copies);
    struct wire_msg msg = {
        .kind = WIRE_SCARCE,
        .scarce = {.count = scarce.count, .evals = scarce.evals, .eval_count = scarce.eval_count}};
    uint64_t digest = scarce.count;
    for (size_t i = 0; i < scarce.eval_count; i++)
        digest = hash_weight(digest, scarce.evals[i]);
    copies->report_ms = NEVER;
    for (size_t i = 0; i < copies->peer_count; i++) {
        struct peer *peer = copies->peers[i];
        if (peer->reported == digest || !mesh_is_live(self, peer->id))
            continue;
        step_send(self, peer->id, &msg);
        peer->reported = digest;
        peer->was_reported = true;
    }
}

void copies_on_scarce(struct mesh *self, uint64_t peer, const struct wire_scarce *scarce)
{
    struct peer *from = find_peer(self->copies, peer);
    if (!from)
        return;
    from->scarce = (struct mesh_scarce){.count = scarce->count, .eval_count = scarce->eval_count};
    for (size_t i = 0; i < scarce->eval_count; i++)
        from->scarce.evals[i] = scarce->evals[i];
}

struct mesh_scarce mesh_scarce(const struct mesh *self, uint64_t node)
{
    const struct peer *peer = find_peer(self->copies, node);
    if (self->copies && node == self->self)
        return list_local_scarce(self->copies);
    return peer && mesh_is_live(self, node) ? peer->scarce : (struct mesh_scarce){0};
}

size_t mesh_unconfirmed(const struct mesh *self)
{
    return self->copies ? self->copies->due_count : 0;
}

struct mesh_hand_over mesh_hand_over(const struct mesh *self)
{
    const struct copies *copies = self->copies;
    if (!copies)
        return (struct mesh_hand_over){.stage = MESH_TOO_FEW_COPIES};
    return (struct mesh_hand_over){
        .stage = copies->stage,
        .remaining = copies->stage == MESH_UNVERIFIED ? copies->unhashed_count : copies->due_count,
        .total = copies->count};
}

size_t mesh_unverified(const struct mesh *self)
{
    size_t count = 0;
    for (size_t i = 0; self->copies && i < self->copies->count; i++) {
        const struct holding *holding = self->copies->holdings[i];
        count += holding->is_due && holding->kept.count == choose_keepers(self, holding).count;
    }
    return count;
}

/* ---- events ---------------------------------------------------------------------------------- */

static struct holding *new_holding(uint64_t id, bool is_final)
{
    struct holding *holding = mem_new(sizeof *holding);
    *holding = (struct holding){.id = id, .is_final = is_final};
    return holding;
}

static void add_stored(void *arg, const struct docs_info *info)
{
    struct copies *copies = arg;
    array_append(copies->holdings, copies->count, copies->capacity,
                 new_holding(info->id, info->is_final));
}

static int compare_ids(const void *a, const void *b)
{
    uint64_t x = (*(struct holding *const *)a)->id, y = (*(struct holding *const *)b)->id;
    return u64_compare(x, y);
}

void copies_init(struct mesh *self)
{
    if (wire_member_is_worker(&self->config.self))
        return;
    struct copies *copies = self->copies = mem_new(sizeof *copies);
    *copies = (struct copies){.batch_size = 1,
                              .retry_ms = RETRY_MS,
                              .last_rid = (uint32_t)self->config.boot,
                              .next_ms = NEVER,
                              .report_ms = NEVER,
                              .hash_until_ms = NEVER,
                              .renew_ms = self->now_ms + COPIES_RENEW_MS};
    self->config.docs->each(self->config.docs->arg, add_stored, copies);
    if (copies->count > 0)
        qsort(copies->holdings, copies->count, sizeof(struct holding *), compare_ids);
}

void copies_free(struct mesh *self)
{
    struct copies *copies = self->copies;
    if (!copies)
        return;
    for (size_t i = 0; i < copies->count; i++)
        free(copies->holdings[i]);
    for (size_t i = 0; i < copies->peer_count; i++)
        free(copies->peers[i]);
    for (size_t i = 0; i < OFFERS_MAX; i++)
        free(copies->offers[i].files);
    free(copies->holdings);
    free(copies->peers);
    free(copies);
}

void copies_link_down(struct mesh *self, uint64_t id, bool is_broken)
{
    struct peer *peer = find_peer(self->copies, id);
    if (!peer)
        return;
    if (is_broken && peer->was_reported) {
        peer->reported = NEVER;
        schedule_report(self);
    }
    if (is_awaited(self->copies, id)) {
        peer->is_silent = true;
        withdraw_offers(self, id);
    }
}

static enum peer_state classify_peer(const struct swim_view *view)
{
    const struct wire_member *member = &view->member;
    if (member->st == WIRE_STATE_LEFT)
        return PEER_GONE;
    if (member->st == WIRE_STATE_DEAD || !view->is_compatible)
        return PEER_DEAD;
    if (member->flags & WIRE_FLAG_FULL)
        return PEER_DISK_FULL;
    return member->flags & WIRE_FLAG_DRAINING ? PEER_GONE : PEER_READY;
}

/* A new node replaces a dead one, which then no longer raises the wanted number of copies. */
static void replace_dead(struct copies *copies)
{
    for (size_t i = 0; i < copies->peer_count; i++)
        if (copies->peers[i]->state == PEER_DEAD) {
            copies->peers[i]->state = PEER_GONE;
            return;
        }
}

static void keepers_changed(struct mesh *self, const struct peer *peer)
{
    if (peer->state < PEER_DISK_FULL || peer->is_cut)
        withdraw_offers(self, peer->id);
    schedule_report(self);
    if (!OWN_BREAKS(self, OWN_NO_REPAIR))
        assess_all_holdings(self);
}

static void watch_links(struct mesh *self)
{
    for (size_t i = 0; i < self->copies->peer_count; i++) {
        struct peer *peer = self->copies->peers[i];
        if (peer->is_cut == own_is_cut(self->own, peer->id))
            continue;
        peer->is_cut = !peer->is_cut;
        keepers_changed(self, peer);
    }
}

/* A node may have lost files while it was down, so its new process confirms everything again. */
static void expire_peer_confirmations(struct mesh *self, uint64_t peer)
{
    withdraw_offers(self, peer);
    for (size_t i = 0; i < self->copies->count && !OWN_BREAKS(self, OWN_TRUST_RESTARTED); i++) {
        nodes_remove(&self->copies->holdings[i]->fresh, peer);
        if (self->copies->hash_until_ms != NEVER) /* stop_hashing() would renew it. */
            nodes_remove(&self->copies->holdings[i]->kept, peer);
    }
}

void copies_member(struct mesh *self, const struct swim_view *view)
{
    struct copies *copies = self->copies;
    uint64_t id = id_node_short(&view->member.node);
    struct peer *peer = find_peer(copies, id);
    if (!copies || wire_member_is_worker(&view->member))
        return;
    if (!peer) {
        if (view->is_compatible)
            replace_dead(copies);
        peer = mem_new(sizeof *peer);
        peer->id = id;
        copies->peers = byid_add(copies->peers, &copies->peer_count, &copies->peer_capacity, peer);
    }
    /* The peer has restarted, so the reports in both directions start afresh. */
    if (peer->gen != view->member.gen) {
        *peer = (struct peer){.id = id, .gen = view->member.gen, .state = peer->state};
        expire_peer_confirmations(self, id);
    } else if (peer->state == classify_peer(view)) {
        return;
    }
    peer->state = classify_peer(view);
    keepers_changed(self, peer);
}

void copies_got_files(struct mesh *self, uint64_t eval)
{
    struct holding *holding = byid_find(self->copies->holdings, self->copies->count, eval);
    if (!holding)
        return;
    reset_holding(self, holding);
    (void)assess_holding(self, holding);
    schedule_sweep(self);
}

void copies_submitted(struct mesh *self, uint64_t eval)
{
    const struct copies *copies = self->copies;
    const struct holding *holding =
        copies ? byid_find(copies->holdings, copies->count, eval) : NULL;
    if (holding && holding->is_final && !OWN_BREAKS(self, OWN_HOARD_UPLOAD))
        copies_got_files(self, eval);
}

void copies_changed(struct mesh *self, uint64_t eval, unsigned changed)
{
    struct copies *copies = self->copies;
    struct docs_info info;
    if (!copies || !self->config.docs->info(self->config.docs->arg, eval, &info))
        return;
    struct holding *holding = byid_find(copies->holdings, copies->count, eval);
    if (!holding) {
        holding = new_holding(eval, false);
        copies->holdings = byid_add(copies->holdings, &copies->count, &copies->capacity, holding);
    }
    if (!info.is_final ||
        !(changed & (DOC_CHANGED_SEAL | DOC_CHANGED_COM | DOC_CHANGED_PAST | DOC_CHANGED_BASE)))
        return;
    holding->is_final = true;
    copies_got_files(self, eval);
}

void copies_on_kept(struct mesh *self, uint64_t peer, const struct wire_kept *kept)
{
    for (size_t i = 0; self->copies && i < OFFERS_MAX; i++)
        if (self->copies->offers[i].rid == kept->rid)
            handle_response(self, &self->copies->offers[i], peer, kept->is_ok);
}

void copies_drain(struct mesh *self)
{
    if (self->copies)
        assess_all_holdings(self);
}

void copies_verify(struct mesh *self)
{
    if (!self->copies)
        return;
    self->copies->stage = MESH_HANDING_OVER;
    self->copies->hash_until_ms = NEVER;
}

/* Lets the earlier confirmations count again. A copy that has failed its check has lost its
 * confirmation, so the drain still waits for its repair. */
static void stop_hashing(struct mesh *self)
{
    struct copies *copies = self->copies;
    copies->stage = MESH_UNVERIFIED;
    copies->hash_until_ms = NEVER;
    for (size_t i = 0; i < OFFERS_MAX; i++)
        drop_offer(self, &copies->offers[i]);
    copies->unhashed_count = copies->due_count;
    for (size_t i = 0; i < copies->count; i++) {
        copies->holdings[i]->fresh = copies->holdings[i]->kept;
        (void)assess_holding(self, copies->holdings[i]);
    }
}

bool copies_finish(struct mesh *self)
{
    struct copies *copies = self->copies;
    if (!copies || OWN_BREAKS(self, OWN_LEAVE_WITH_FILES))
        return true;
    if (!copies->is_finishing)
        assess_all_holdings(self);
    copies->is_finishing = true;
    if (copies->due_count == 0 && copies->stage == MESH_HANDING_OVER) {
        copies->stage = MESH_HASHING;
        copies->hash_until_ms = self->must_verify ? NEVER : self->now_ms + COPIES_HASH_MS;
        expire_confirmations(self);
    }
    if (copies->due_count == 0 && copies->stage == MESH_HASHING) {
        bool has_copies = copies->scarce_count == 0 && reaches_any_peer(copies);
        copies->stage = has_copies ? MESH_VERIFIED : MESH_TOO_FEW_COPIES;
        copies->hash_until_ms = NEVER;
    }
    return copies->due_count == 0;
}

void copies_tick(struct mesh *self)
{
    struct copies *copies = self->copies;
    if (!copies)
        return;
    watch_links(self);
    if (copies->renew_ms <= self->now_ms && !OWN_BREAKS(self, OWN_TRUST_FOR_EVER))
        expire_confirmations(
            self); /* This needs no deadline: a node with peers ticks every second. */
    if (copies->hash_until_ms <= self->now_ms)
        stop_hashing(self);
    if (copies->report_ms <= self->now_ms)
        send_reports(self);
    if (copies->next_ms > self->now_ms)
        return;
    if (copies->awaited == 0) {
        send_batch(self);
        return;
    }
    for (size_t i = 0; i < copies->peer_count; i++)
        if (is_awaited(copies, copies->peers[i]->id))
            copies_link_down(self, copies->peers[i]->id, true);
}

uint64_t copies_deadline(const struct mesh *self)
{
    const struct copies *copies = self->copies;
    if (!copies)
        return NEVER;
    return u64_min(copies->hash_until_ms, u64_min(copies->next_ms, copies->report_ms));
}

/* host: gives the mesh (node/mesh/mesh.h) a real network, disk and runner, and the API its words.
 *
 * It decides nothing: what happened becomes the mesh's event, what the mesh wants is done. */
#ifndef NODE_HOST_HOST_H
#define NODE_HOST_HOST_H

#include "node/eval/clones.h"
#include "node/eval/executor.h"
#include "node/eval/statuses.h"
#include "node/eval/secret.h"
#include "node/mesh/mesh.h"
#include "node/net/net.h"
#include "node/store/blob_check.h"
#include "node/store/store.h"
#include "runner/child/capture.h"

/* The end of each message that asks for a mesh key. */
#define HOST_KEY_ADVICE                                                                            \
    "Give all nodes the same --key-file. To create one: "                                          \
    "(umask 077 && openssl rand -hex 32 >mesh.key)"

struct host;

struct host_config {
    struct event_base *base; /* borrowed, as is all below */
    struct store *store;
    struct executor_config executor; /* its events and base are set here */
    struct clones_config clones;     /* its policy and limits; the rest is set here */
    struct statuses_config statuses; /* its policy and addresses; the rest is set here */
    const char *public_url;          /* of this node for people; NULL: its own address */
    const char *data;                /* the data folder, for the list of peers */
    const char *cluster;
    const char *name;     /* of this node, for people */
    const char *key_file; /* NULL: loopback only */
    bool forbids_peers;   /* as in net_config */
    const char *const *join;
    size_t join_count;
    unsigned slots;
    unsigned chores;
    uint32_t prepare_timeout_ms; /* of a chore, all its steps together */
    bool allow_single;
    bool is_worker;
};

/* Nothing runs before host_start(). Returns owned, NULL on error: as net_new(). */
struct host *host_new(const struct host_config *config, struct err *err);

/* Binds UDP (and TCP with `links`) at `address`: as net_listen(). To be called before host_start(),
 * at least once. */
int host_listen(struct host *self, const char *address, bool links, uint16_t *port,
                struct err *err) ERR_CHECKED;

/* As in wire_caps. */
struct host_digests {
    uint32_t hosts, tokens;
};

/* Goes on with what the store holds unfinished, and looks for the others. `address` is this node's
 * host:port as people know it (borrowed); `mesh` where other nodes reach it.
 * Errors: ERR_INVALID for an address to join through. */
int host_start(struct host *self, const char *address, const struct wire_addr *mesh,
               uint16_t http_port, struct host_digests digests, struct err *err) ERR_CHECKED;

/* Nothing happens from now on, for the node's end: what the store and the runner still have to say
 * is only noted. */
void host_stop(struct host *self);

/* Ends the network's part without a word; the executor's jobs must be gone (engine_free). */
void host_free(struct host *self);

/* An http_adopt_fn: a connection that began with MSH1. */
void host_adopt(int fd_owned, const void *first, size_t len, void *host);

/* This node's time limit for one module. */
uint64_t host_module_timeout_ms(const struct host *self);

/* Adds the minor versions of Python that living members announce, as in `doc_req.pythons`. */
void host_list_pythons(const struct host *self, struct opt_list *out);

/* Returns the number of living, compatible full nodes; this node is included. */
size_t host_count_full(const struct host *self);

/* Returns static sentences on the unfinished upgrade while a living member runs another release,
 * and otherwise NULL. They name no node, so any client may see them. */
const char *host_upgrade_advice(const struct host *self);

struct mesh_backlog host_backlog(const struct host *self);

/* Returns the services that living members announce, as in `doc_req.services`. */
uint32_t host_find_services(const struct host *self);

/* Counts the living members that have slots and are not draining. */
uint32_t host_count_runners(const struct host *self);

/* ---- evaluations ----------------------------------------------------------------------------- */

/* err->code ERR_NONE: acknowledged as `id`, and durable on `replicas` nodes. ERR_UNAVAILABLE with a
 * reason and retry_s: not taken. ERR_CONFLICT: draw another id. */
typedef void host_submit_fn(void *arg, const struct err *err, uint64_t id, unsigned replicas,
                            unsigned retry_s);

/* Submits `delta`: a request, and with it what is kept of an earlier run. The blobs of
 * delta_bundles() are durable here. Copies. With a key, `done` may
 * also get ERR_UNPROCESSABLE: another request has it. */
void host_submit(struct host *self, const struct delta *delta, host_submit_fn *done, void *arg);

/* What seals and opens the tokens of repositories (node/eval/secret.h). Borrows. */
struct secret_place host_secrets(const struct host *self);

/* Says that nobody wants the rest of an evaluation. `done` may be NULL. */
typedef void host_cancel_fn(void *arg, bool is_known);
void host_cancel(struct host *self, uint64_t id, host_cancel_fn *done, void *arg);

/* Cancels an evaluation whose client has left. Another node may have accepted it only just now. */
void host_withdraw(struct host *self, uint64_t id);

/* Brings the newest of a document that can be had in time into the store. `done` may come from
 * within the call when there is nothing to ask. */
typedef void host_ask_fn(void *arg, uint64_t id, bool is_known, uint64_t stale_ms);
void host_ask(struct host *self, uint64_t id, host_ask_fn *done, void *arg);

/* Brings the changes that other nodes have shown or acknowledged into the store, as far as they
 * respond in time (node/sync/flush.c). `done` may come from within the call. */
typedef void host_done_fn(void *arg);
void host_refresh(struct host *self, host_done_fn *done, void *arg);

/* Keeps facts (node/doc/doc_facts.h), bases or a deletion, and tells them to all nodes.
 * Copies. `done` comes when they are durable here, or cannot be. A user's request needs
 * host_edit() instead. */
typedef void host_note_fn(void *arg, bool is_kept);
void host_note(struct host *self, const struct delta *delta, host_note_fn *done, void *arg);

/* Stores a user's edit here and on a second full node (node/mesh/edit.h). Copies. `done` may come
 * from within the call. Its `err` is NULL, or ERR_UNAVAILABLE: too-few-replicas (nothing has
 * changed), edit-unconfirmed (it may yet take effect), store-not-writable. Its `note` is NULL, or
 * static text for the response's `notes`. */
typedef void host_edit_fn(void *arg, const struct err *err, const char *note);
void host_edit(struct host *self, const struct mesh_edit *edit, host_edit_fn *done, void *arg);

/* Returns static text for the `notes` of a response while mesh_is_left_alone(); else NULL. */
const char *host_why_one_copy(const struct host *self);

/* Calls `fn` with each document whose facts have changed, wherever that came from; NULL takes it
 * away. */
typedef void host_facts_fn(void *arg, const struct doc *doc);
void host_on_facts(struct host *self, host_facts_fn *fn, void *arg);

/* Likewise with every document that has changed. `fn` must not call into the store. */
void host_on_change(struct host *self, host_facts_fn *fn, void *arg);

/* Forgets the questions of `arg`: their `done` is not called. */
void host_forget(struct host *self, const void *arg);

/* How an evaluation that host_ask() was asked for stands. */
enum mesh_standing host_standing(const struct host *self, uint64_t id, unsigned *replicas);

/* See mesh_find_key() and mesh_needs_secret(). */
struct wire_found host_find_key(const struct host *self, uint64_t key_hash);
bool host_needs_secret(const struct host *self, uint64_t id, const struct hash *secret);

/* What is at work for an evaluation now. All is owned by `out` (host_live_fini). */
struct host_live {
    struct summary_live live;
    struct summary_running *running;
    struct mesh_clone *clones; /* repositories that are being cloned */
    size_t clone_count;
    enum work_step step; /* see mesh_preparation_step() */
    struct work_slots slots; /* see mesh_awaited_slots() */
    struct work_preparation preparation;
    char *slow_node; /* the name of `preparation.node`; or NULL */
    uint64_t revision; /* changes with every progress of this one: for ETags */
};
void host_live(const struct host *self, uint64_t id, struct host_live *out);
void host_live_fini(struct host_live *self);

/* Calls `fn` when an evaluation becomes final; NULL takes it away. */
typedef void host_final_fn(void *arg, uint64_t id);
void host_on_final(struct host *self, host_final_fn *fn, void *arg);

/* A blob of an evaluation's document, or a parcel. */
struct host_wanted {
    uint64_t eval;     /* 0: of none */
    uint64_t executor; /* who made it; 0: not known */
    const struct hash *hash;
    const char *ext;
    enum blob_access access;
};

/* Verifies a blob, and fetches it if it is missing or damaged. `done` comes from the loop, with
 * ERR_NOT_FOUND if no reachable node has a sound copy. */
void host_blob(struct host *self, const struct host_wanted *wanted, blob_check_fn *done, void *arg);

/* ---- what modules print ---------------------------------------------------------------------- */

struct host_peek {
    uint64_t eval;
    uint32_t p, m;
    uint64_t from; /* place in the output */
};

/* The next piece of it (struct capture_piece); `is_running` false: nobody runs the module now. Empty
 * also where its node does not answer. `done` may come from within the call; host_forget() takes it
 * back. */
typedef void host_printed_fn(void *arg, bool is_running, const struct capture_piece *piece);
void host_peek(struct host *self, const struct host_peek *what, host_printed_fn *done, void *arg);

/* As host_peek(), for at most HOST_EARLY_BYTES of the early_failures_lines() of one node. */
#define HOST_EARLY_BYTES 32768
void host_peek_early(struct host *self, uint64_t eval, uint64_t peer, uint64_t from,
                     host_printed_fn *done, void *arg);

/* This node, and for each module that runs its node. Returns how many. */
size_t host_runners(const struct host *self, uint64_t eval, uint64_t **out_owned);

/* ---- scripts and environments ---------------------------------------------------------------- */

enum host_topic {
    HOST_CALLS,   /* CALL and RETURN: node/apps/scripts/ */
    HOST_PARCELS, /* SEEK and PARCEL: node/env_transfer/ */
    HOST_TOPICS
};

/* What peers say of a topic in which the mesh has no part. */
struct host_talk {
    /* `msg` is borrowed. */
    void (*hear)(void *arg, uint64_t peer, const struct wire_msg *msg);
    /* What is under way between us may be lost. May be NULL. */
    void (*lost)(void *arg, uint64_t peer);
};

/* Borrows `talk` for ever; NULL takes it away. */
void host_on_talk(struct host *self, enum host_topic topic, const struct host_talk *talk,
                  void *arg);

/* Says whether a member is another node that takes requests now. */
bool host_peer_is_ready(const struct swim_view *view);


/* Sends a message to a member. Errors: ERR_NOT_FOUND; as of net_send_frame(). */
int host_send(struct host *self, uint64_t peer, const struct wire_msg *msg) ERR_CHECKED;

/* ---- members --------------------------------------------------------------------------------- */

struct mesh_load host_load(const struct host *self);

/* See mesh_scarce(), mesh_unconfirmed(), mesh_unverified() and mesh_hand_over(). */
struct mesh_scarce host_scarce(const struct host *self, uint64_t node);
size_t host_unconfirmed(const struct host *self);
size_t host_unverified(const struct host *self);
struct mesh_hand_over host_hand_over(const struct host *self);
struct clones_stats host_clones_stats(const struct host *self);
const struct swim *host_members(const struct host *self);
bool host_is_cut(const struct host *self, uint64_t peer); /* mesh_is_cut() */
bool host_has_key(const struct host *self);
bool host_forbids_peers(const struct host *self);

/* Says whether this node has had all documents of its peers since its start, or needs none. It then
 * stays true. A node that serves as CATCH_UP_STALE has not caught up. */
bool host_has_caught_up(const struct host *self);
enum catch_up_state host_catch_up(const struct host *self);
bool host_may_be_stale(const struct host *self); /* mesh_may_be_stale() */
bool host_needs_copy(const struct host *self);   /* mesh_needs_copy() */
const struct member_list *host_member_list(const struct host *self); /* mesh_member_list() */
void host_retire(struct host *self, uint64_t node);                  /* MESH_RETIRE */

/* Appends sentences for the operator, or nothing: on an unfinished upgrade; on the dead members,
 * and the stopped ones of a lone node; or on the addresses of --join, if this node has never met a
 * member. */
void host_advise(const struct host *self, struct buf *out);

uint64_t host_self(const struct host *self); /* id_node_short() */

/* What ran on this node: executor_stats(). */
const struct executor_stats *host_executor_stats(const struct host *self);

/* Calls `fn` for each counter of the network ("net"), of the mesh, and of what tells git hosts how
 * commits stand ("statuses"). */
void host_each_counter(const struct host *self, mesh_counter_fn *fn, void *arg);

/* Looks for others at "192.168.1.20:5001", "name:5001" or "dns:name". Copies; goes on for ever.
 * Errors: ERR_INVALID. */
int host_join(struct host *self, const char *address, struct err *err) ERR_CHECKED;

/* From now on so many modules may run here; those above run to their end. */
void host_set_slots(struct host *self, unsigned slots, unsigned capacity); /* as in MESH_SLOTS */

/* While the disk has no room, this node takes no work, and others see why. */
void host_set_room(struct host *self, bool has_room);

/* As executor_is_sick(). */
bool host_is_sick(const struct host *self);

/* Takes nothing new and gives away what it owns; stays a member. */
void host_drain(struct host *self);

/* The same, and calls `done` from the loop when nothing runs here any more, and other nodes have its
 * roles and files. `must_verify`: see MESH_VERIFY. */
void host_prepare_leave(struct host *self, bool must_verify, host_done_fn *done, void *arg);

/* Leaves at once; the others claim what it still leads. Reads go on. `done` may be NULL, and is
 * called when they know. `arg` must be that of host_prepare_leave(). */
void host_leave(struct host *self, host_done_fn *done, void *arg);

/* Calls `fn` when the node must end at once, with a reason for people. */
typedef void host_exit_fn(void *arg, const char *why);
void host_on_exit(struct host *self, host_exit_fn *fn, void *arg);

#endif

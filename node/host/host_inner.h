/* host_inner: what the files of the host share. */
#ifndef NODE_HOST_HOST_INNER_H
#define NODE_HOST_HOST_INNER_H

#include "node/host/host.h"
#include "node/net/blobs.h"
#include "node/doc/docs.h"

struct blob_wish;
struct event;

enum waiter_kind { WAITER_SUBMIT, WAITER_CANCEL, WAITER_ASK, WAITER_NOTE, WAITER_EDIT, WAITER_REFRESH };

/* Somebody of the API who waits for the mesh's word. */
struct waiter {
    enum waiter_kind kind;
    uint64_t eval;
    uint64_t token;
    union {
        host_submit_fn *submit;
        host_cancel_fn *cancel;
        host_ask_fn *ask;
        host_note_fn *note;
        host_edit_fn *edit;
        host_done_fn *refresh;
    };
    void *arg; /* NULL with a NULL function: forgotten */
    struct waiter *next;
};

/* What is said to the API when the mesh's step is done with. */
struct answer {
    struct waiter *waiter; /* owned; NULL: `eval` is final */
    uint64_t eval;
    struct err err;
    unsigned replicas;
    unsigned retry_s;
    uint64_t stale_ms;
    bool lacks_copy;
    bool is_ok;
    struct answer *next;
};

/* An append on its way to the disk. */
struct pending {
    struct host *host;
    uint64_t token;
    const struct delta *delta; /* the mesh's, until it hears how it went */
};

/* Blobs that the mesh wants together. */
struct bundle_fetch {
    struct host *host;
    uint64_t token;
    size_t missing;
    bool is_evidence; /* of a result */
    bool has_failed;
};

struct revision {
    uint64_t eval; /* first: see byid.h */
    uint64_t count;
};

/* A blob of a record that this node, as a replica, keeps a copy of. */
struct copy {
    struct host *host;
    uint64_t eval;
    uint64_t executor;
    struct hash blob;
    const char *ext;
    struct copy *next;
};

/* An event that came up while a step was acted upon. */
struct later {
    struct mesh_event event; /* borrows nothing */
    struct later *next;
};

#define HOST_REFUSALS 3

struct refusals {
    uint64_t told; /* so many were in the log's last line about them */
    uint64_t told_ms;
};

struct join {
    struct host *host;
    char *text;
    size_t number; /* from 0; the values of --join come first */
    bool is_resolving;
    bool is_unknown; /* the name had no address the last time */
    struct join *next;
};

struct telling;

struct host {
    struct host_config config;
    struct host_digests digests;
    uint64_t self;
    uint64_t boot;
    char *address; /* as people know it */
    struct docs docs;
    struct net *net;
    struct blobs *blobs;
    struct executor *executor;
    struct clones *clones;
    struct pauses git_pauses; /* of clones and statuses */
    unsigned watched;  /* seconds, since secrets were swept */
    struct mesh *mesh; /* NULL before host_start() */
    struct statuses *statuses;
    struct telling *tellings; /* evaluations whose commits' statuses this node tells */
    struct event *statuses_timer;
    struct event *leave_timer;
    uint64_t leaves_at_ms;
    struct mesh_out out;
    struct event *timer;
    struct event *take_laters;
    struct event *resolve; /* names are looked up again and again */
    struct event *watch;
    struct event *measure; /* the free space of the disk */
    struct refusals refusals[HOST_REFUSALS];
    struct waiter *waiters;
    struct answer *answers; /* in order */
    struct answer **answers_end;
    struct revision **revisions; /* by id */
    size_t revision_count, revision_room;
    struct copy *copies; /* wait */
    struct copy **copies_end;
    struct copy *copying;
    size_t copies_at_work;
    struct offered *offered; /* fetches of files that other nodes have offered */
    struct blob_wish *wishes; /* of the API */
    struct peek *peeks;       /* likewise */
    struct join *joins;
    struct later *laters; /* in order */
    struct later **laters_end;
    uint64_t last_token;
    uint64_t refreshed; /* the token of the last MESH_REFRESHED */
    uint64_t revision;
    bool is_stepping;
    bool is_answering;
    bool is_drained;
    bool has_met_peer; /* a full one, in this process */
    bool has_warned_of_joins;
    bool is_stale; /* as last logged */
    bool is_hung;  /* store_is_hung(), as last seen */
    bool is_gone;     /* from the mesh, since left_ms */
    uint64_t left_ms; /* on the monotonic clock */
    host_final_fn *on_final;
    void *on_final_arg;
    host_facts_fn *on_facts;
    void *on_facts_arg;
    host_facts_fn *on_change;
    void *on_change_arg;
    host_exit_fn *on_exit;
    void *on_exit_arg;
    const struct host_talk *talk[HOST_TOPICS];
    void *talk_arg[HOST_TOPICS];
    host_done_fn *on_handed_over, *on_left;
    void *leave_arg;
};

/* ---- host.c ---------------------------------------------------------------------------------- */

/* Tells the mesh what happened, now, and does what it wants. */
void host_feed(struct host *self, struct mesh_event event);

/* The same, from the loop: for what comes up while a step is acted upon. */
void host_feed_later(struct host *self, struct mesh_event event);

/* ---- effects.c ------------------------------------------------------------------------------- */

void host_do(struct host *self, const struct mesh_effect *effect);

/* ---- answers.c ------------------------------------------------------------------------------- */

void host_note_answer(struct host *self, const struct mesh_effect *effect);
void host_tell_refreshed(struct host *self);
void host_note_final(struct host *self, uint64_t eval);
void host_tell_answers(struct host *self);

/* Who has left the mesh knows what its own store has: tells that to whoever waits. */
void host_answer_alone(struct host *self);

void host_touch(struct host *self, uint64_t eval);
void host_free_answers(struct host *self);

/* ---- work_results.c -------------------------------------------------------------------------- */

/* An attempt of the executor's is over: the mesh hears of it when what it left is on the disk. */
void host_ended(void *host, const struct work_ending *ending, const struct delta *delta);

/* ---- copies.c -------------------------------------------------------------------------------- */

/* Records are coming in; and a result stands: copies of what they name are wanted on replicas. */
void host_copy_results(struct host *self, const struct delta *delta);
void host_copy_blobs(void *host, const struct doc *doc, unsigned changed);

/* MESH_FETCH with an evaluation. */
void host_fetch_offered(struct host *self, const struct mesh_effect *effect);

/* Has the mesh look for the blobs that an earlier process has listed as lost. */
void host_seek_lost_blobs(struct host *self);
void host_free_copies(struct host *self);

/* ---- blob_requests.c; host_blob() is in host.h -------------------------------------------------------
 */

#define HOST_SOURCES_MAX 64

/* live_output.c: PEEK and OUTPUT. Returns whether it was one. */
bool host_hear_peek(struct host *self, uint64_t peer, const struct wire_msg *msg);
void host_forget_peeks(struct host *self, const void *arg);
void host_free_peeks(struct host *self);

/* Fills `out` with the nodes that may have what an executor left of an evaluation, likely ones
 * first. Returns how many. */
size_t host_sources(const struct host *self, uint64_t eval, uint64_t executor, uint64_t *out,
                    size_t room);
void host_forget_blobs(struct host *self, const void *arg);
void host_blob_damaged(void *arg, const struct hash *hash); /* a blob_damaged_fn */
void host_free_wishes(struct host *self);

/* ---- cloning.c ------------------------------------------------------------------------------- */

void host_open_clones(struct host *self);

/* Those that no open document names, what is young but at the start: of a submission that failed,
 * or that came when it was not needed any more. */
void host_sweep_secrets(struct host *self, bool is_start);

/* env.c: gives the executor of `peer`, which may be this node, the secret variables of an
 * evaluation that this node leads. Without them its preparation fails, as a fault of the mesh. */
void host_send_env(struct host *self, uint64_t eval, uint64_t peer);

/* As secret_open(). A missing or damaged secret is fetched for the next attempt. */
int host_open_secret(struct host *self, const struct doc *doc, struct secret *out, struct err *err);

/* Returns false if `msg` is no ENV. */
bool host_hear_env(struct host *self, const struct wire_msg *msg);

/* ---- statuses.c ------------------------------------------------------------------------------ */

void host_open_statuses(struct host *self);

/* A document has changed: what its commits' hosts are to be told. */
void host_note_statuses(struct host *self, const struct doc *doc);

/* The same, before its token goes. */
void host_last_statuses(struct host *self, uint64_t eval);

/* Calls on_handed_over when the pending statuses have been sent, or after a few seconds. */
void host_await_statuses(struct host *self);
void host_free_statuses(struct host *self);

/* ---- first_copy.c ---------------------------------------------------------------------------- */

/* Must be called before the first document arrives. Errors: those of file_replace(). */
int host_plan_catch_up(const struct host *self, bool remembers_peers, struct catch_up_config *out,
                       struct err *err) ERR_CHECKED;
void host_note_catch_up(const struct host *self); /* MESH_CATCH_UP */
void host_tell_staleness(struct host *self);      /* logs when host_may_be_stale() turns true */

/* ---- peers.c --------------------------------------------------------------------------------- */

/* The stored member list (node/mesh/member_list.h). */
void host_join_nameless_peers(struct host *self, const struct buf *peers);
void host_write_peers(struct host *self);
void host_warn_of_joins(struct host *self); /* call every second */
void host_resolve_joins(struct host *self);
void host_free_joins(struct host *self);

/* ---- direct_messages.c ----------------------------------------------------------------------- */

/* Returns whether the frame was none of the mesh's. */
bool host_hear_talk(struct host *self, uint64_t peer, const void *bytes, size_t len);
void host_lose_talk(struct host *self, uint64_t peer);

/* ---- refusals.c ------------------------------------------------------------------------------ */

void host_tell_refusals(struct host *self);

/* capabilities.c: the slots and tools that this node announces. */
struct wire_caps host_own_caps(const struct host *self);

/* capabilities.c: the free MiB on the disk of the data folder, at least 1; 0 if they are unknown. */
uint32_t host_measure_disk(const struct host *self);

#define HOST_UPGRADE_ADVICE                                                                        \
    "Nodes of different releases share no work or data. "                                          \
    "To finish the upgrade: stop all nodes, install, start all."

#endif

/* submit: the state machine that takes a submission from its input to an accepted evaluation.
 *
 *     recognise a retry -> unpack -> detect the tests' format -> check -> store -> announce
 *
 * The machine does no I/O. submit_step() takes an event and returns an effect, which submit_job.h
 * performs and answers with the next event. Each kind of submission is a list of stages in
 * submit.c, unless the caller supplies a list. At most one effect is outstanding at a time, and
 * every effect returns, so SUBMIT_EXIT comes when nothing refers to the machine any more. */
#ifndef NODE_SUBMIT_SUBMIT_H
#define NODE_SUBMIT_SUBMIT_H

#include "node/eval/secret.h"
#include "node/mesh/mesh.h"
#include "node/submit/input.h"
#include "node/submit/series.h"
#include "node/submit/submit_grading.h"
#include "runner/git/url.h"

#define SUBMIT_MARKED_MAX 32 /* the newest classes of one name that are compared */

/* Classes with adjustments or points, newest first. */
struct submit_marked {
    struct {
        uint64_t first, latest; /* evaluations; the same if the class has no rerun */
    } items[SUBMIT_MARKED_MAX];
    size_t count;
};

/* The node and its mesh at the time of an event. Borrowed for the step. */
struct submit_facts {
    uint64_t now_ms; /* wall clock */
    uint64_t random;
    uint64_t free_id;         /* a random id that no document has */
    struct doc_words pythons; /* the Python versions that the mesh offers */
    uint32_t services;        /* the set of services for tests that the mesh offers */
    uint32_t node_count;      /* of the members that run tests */
    bool is_draining;         /* this node leads no new evaluation */
    uint64_t module_timeout_ms;
    struct git_hosts git_hosts;
    /* Returns `order_ms` for a new request (order.h), and changes nothing. May be NULL. */
    uint64_t (*find_order)(const void *arg, const struct doc_req *req);
    /* Lists the reruns of `origin` as order_list_series() does. May be NULL. */
    size_t (*list_series)(const void *arg, uint64_t origin, uint64_t out[SERIES_MAX]);
    /* Lists classes as order_list_marked() does. May be NULL. */
    void (*list_marked)(const void *arg, const struct viewer *viewer, const char *name,
                        struct submit_marked *out);
    const void *order_arg; /* for all three */
};

enum submit_effect_kind {
    SUBMIT_WAIT,     /* nothing: the outstanding effect has yet to return */
    SUBMIT_ASK,      /* get the newest document `id`. Returns `doc`, `standing`, `replicas` and,
                        if `id` is the hash of a key, `found` */
    SUBMIT_UNPACK,   /* unpack `archive` as `intake` says. Returns `unpacked` */
    SUBMIT_CANCEL,   /* make the outstanding SUBMIT_UNPACK return now, without a result */
    SUBMIT_SURVEY,   /* ask `question` about `tests` (survey.h). Returns `report` */
    SUBMIT_PACK,     /* write a bundle of `programs`, an empty one for NULL. Returns `unpacked` */
    SUBMIT_MERGE,    /* rerun_delta() of `earlier`, `rerun` and `delta`. Returns `merged` */
    SUBMIT_FETCH,    /* get `bundles` of the evaluation `id`. Returns `missing` */
    SUBMIT_READ,     /* read `log` of the evaluation `id`. Returns `report`, or NULL for none */
    SUBMIT_STORE,    /* make `bundles` and `secret` durable. Returns `secret` */
    SUBMIT_ANNOUNCE, /* give `delta` to the mesh. Returns `id` and `replicas`, or `retry_s` */
    SUBMIT_EXIT,     /* `outcome` is set; no event may follow */
};

struct submit_bundle {
    struct hash hash;
    const char *path; /* for SUBMIT_STORE: the archive of a project's files */
    bool is_base; /* for SUBMIT_FETCH: keep it from repacking until the exit; one bundle at most */
};

/* A request for I/O. Its kind says which fields are set. It borrows from the machine until the
 * effect has returned. */
struct submit_effect {
    enum submit_effect_kind kind;
    uint64_t id;
    enum submit_archive archive;
    bool is_of_survey;         /* `archive` was written by the survey, not uploaded */
    struct intake_spec intake; /* how to unpack; the caller adds file paths and limits */
    const struct hash *base;   /* the bundle for `intake.base_path`; or NULL */
    const struct hash *patch;  /* the bundle for `intake.patch_path`; or NULL */
    const struct hash *log;    /* the blob with a project's setup log */
    const struct intake_project *tests;
    const char *question;
    const struct stress_request *programs;
    const struct submit_bundle *bundles; /* all different within an archive */
    size_t bundle_count;
    const struct secret *secret; /* to be encrypted, bound to the input's digest; or NULL */
    const struct delta *delta;
    const struct rerun_request *rerun;
    const struct doc *earlier; /* `doc` of the event, and valid only as long as that */
};

enum submit_event_kind {
    SUBMIT_START,
    SUBMIT_RETURN,  /* the outstanding effect has completed */
    SUBMIT_ABANDON, /* nobody waits for the outcome; once, after SUBMIT_START */
};

/* The input of a step, borrowed for the call. enum submit_effect_kind lists the fields that each
 * effect returns. */
struct submit_event {
    enum submit_event_kind kind;
    const struct err *err; /* why the effect failed; or NULL */
    const struct doc *doc; /* NULL, with `err`, if there is none */
    enum mesh_standing standing;
    struct wire_found found;
    uint64_t id;
    unsigned replicas;
    unsigned retry_s;
    const char *report;
    struct intake_result *unpacked; /* the machine may take its content, and zero it */
    struct delta *merged;           /* the machine may take this content too */
    const struct hash *missing;     /* the first bundle that no node has; or NULL */
    struct hash secret;             /* the blob with the encrypted secrets; or zeros */
};

struct submit_outcome {
    enum {
        SUBMIT_UNDECIDED,
        SUBMIT_ACCEPTED, /* durable on `replicas` nodes, now or by an earlier request with its key
                          */
        SUBMIT_PREVIEWED,
        SUBMIT_REFUSED,
        SUBMIT_ABANDONED, /* before the mesh accepted it */
    } kind;
    uint64_t id; /* of the last SUBMIT_ANNOUNCE or of the accepted evaluation; else 0 */
    unsigned replicas;
    struct err err;
    const char *field; /* static: the field that `err` is about; or NULL */
    unsigned retry_s;  /* the value for Retry-After; 0 if unknown */
};

/* Starts as zeros, with `input` filled in before SUBMIT_START. */
struct submit {
    struct submit_input input;
    struct submit_outcome outcome;
    struct intake_result unpacked[SUBMIT_ARCHIVES];
    struct submit_grading grading;
    struct delta delta; /* owned: the new document, once it is known */

    /* private */
    const struct submit_stage *const *stage;
    enum submit_effect_kind outstanding;
    bool is_abandoned;
    unsigned draws;                /* how many ids have turned out to be in use */
    struct wire_found found;       /* the evaluation that the key has started; or zeros */
    struct intake_result controls; /* the empty project and the solution (enum doc_control) */
    struct opt_list env_names;
    struct buf question;           /* the survey's input, as JSON */
    char *top_name;                /* the name for a project at the top of the archive */
    struct git_url token_url;      /* the first repository: only its host gets the token */
    struct hash base;              /* the bundle of the tests that are replaced */
    struct previous_spec previous; /* how the new tests relate to it */
    uint64_t base_id;              /* the evaluation that has that bundle; or 0 */
    struct delta inherited;        /* only its sets of versions */
    struct {
        struct doc_base base; /* the base of its patch, or else the project's own bundle */
        struct hash patch;
        bool is_listed;
        bool has_overlay;
    } changed;                   /* the only project of the earlier evaluation; or zero */
    const struct doc *earlier;   /* the evaluation to rerun; set only within one step */
    struct series series;        /* the other evaluations of its class */
    struct submit_marked marked; /* the classes that a new evaluation may repeat */
    size_t marked_read;          /* counts two evaluations for each of them */
    struct submit_bundle *bundles;
    struct secret secret; /* borrows from the input */
    struct hash sealed;
    struct doc_ignored *remarks;  /* of `announced_req`; owns only the list */
    char drawn_key[ID_EVAL_TEXT]; /* of `announced_req`, if the client has sent none */
    struct doc_req announced_req;
    struct delta announced;
};

struct submit_effect submit_step(struct submit *self, const struct submit_event *event,
                                 const struct submit_facts *facts);

/* Frees everything that the machine owns. Allowed in any state. */
void submit_fini(struct submit *self);

#endif

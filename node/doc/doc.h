/* doc: an evaluation's document, a product of join-semilattices.
 *
 * Nodes never send each other "the new state"; they send deltas, and every node joins what it hears
 * into what it has. Each part of a document is a register with a total order, or a bit, and the
 * join takes the larger: so deltas may come twice, late, in any order and over any path, and all
 * nodes end with the same document. Nothing is ever added up, hence nothing is counted twice.
 *
 *   part              order (larger wins)               meaning
 *   req               write once                        another one under the same id is refused
 *   fence             (epoch, owner, gen, reps)         who may dispatch and seal
 *   sources[p]        (epoch, owner, hash)              what a repository was found to hold
 *   sets[list]        (-chosen_ms, dig)                 the versions of packages (doc_set.h)
 *   plans[p][basis]   (!yields, epoch, owner, hash)     one register a project, commit and sets
 *   cancel            false < true
 *   res[p][plan][m]   (real, epoch, owner, -n, node, dig)   the result that counts so far
 *   seal              see enum doc_seal_state           the plans and results that count for ever
 *   com               (epoch, owner)                    only in the oldest documents: committed,
 *   degraded          false < true                      and was so once without a majority
 *   conflicts         union                             see enum doc_conflict
 *   bases             union                             replace the base of a patch (doc_base.h)
 *   facts[key]        (rev, dig)                        no evaluation at all (doc_facts.h)
 *   past              digest                            it is no more (doc_past.h)
 *
 * The seal carries the plans and records that it counts, whole: what comes late and is larger joins
 * `plans` and `res`, and takes nothing away from what was counted. Status, marks and counts are
 * derived (summary.h), never stored. docs/internals/protocol.md says how nodes use documents.
 *
 * This room is pure: no I/O, no clock. Structs that a caller fills borrow what they point to;
 * doc_apply() copies. Text that is no UTF-8 is repaired and over-long text is cut when it is
 * copied.
 */
#ifndef NODE_DOC_DOC_H
#define NODE_DOC_DOC_H

#include "node/doc/doc_base.h"
#include "node/doc/doc_facts.h"
#include "node/doc/doc_grading.h"
#include "node/doc/doc_hand_in.h"
#include "node/doc/doc_past.h"
#include "node/doc/doc_recipe.h"
#include "node/doc/doc_search.h"
#include "node/doc/doc_set.h"
#include "node/doc/rules.h"
#include "proto/base/ballot.h"
#include "proto/base/buf.h"
#include "proto/base/err.h"
#include "proto/base/hash.h"
#include "proto/base/id.h"
#include "proto/base/outcome.h"
#include "proto/base/periods.h"
#include "proto/base/repeats.h"
#include "proto/base/slices.h"
#include "proto/base/student_facts.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct arena;
struct opt_list;

/* Limits. A delta from outside that exceeds one is refused; text of our own is cut. */
#define DOC_PROJECTS_MAX 4096
#define DOC_MODULES_MAX  65536  /* of one project */
#define DOC_RESULTS_MAX  524288 /* of one evaluation: plan no more modules */
#define DOC_IGNORED_MAX  1024
#define DOC_SOURCE_ROWS_MAX                                                                        \
    128 /* ignored, and remarks, of one source: a seal must carry those of all of them */
#define DOC_NOTES_MAX 64 /* of one project */
#define DOC_ARGS_MAX  512
#define DOC_WORDS_MAX 128 /* of each other list of the options, and of variables */
#define DOC_WITH_MAX 32 /* further requirements of a request */
#define DOC_PATHS_MAX 32
#define DOC_TOGETHER_MAX 1000 /* modules of `doc_options.together`: as many as one process takes */
#define DOC_REPS_MAX  16
#define DOC_NAME_MAX  255  /* bytes, as are the next ones */
#define DOC_ADDR_MAX  300  /* host:port */
#define DOC_PATH_MAX  4096 /* a path inside a project */
#define DOC_TEXT_MAX  2048 /* messages, URLs, reasons */
#define DOC_LEFT_OUT_MAX 65536
#define DOC_BY_MAX    400  /* 100 characters */

/* A hash that is all zero stands for "none". */
bool doc_hash_is_set(const struct hash *hash);

/* A ballot: epoch 0 means none. `owner` is id_node_short(). */
/* ---- the parts ------------------------------------------------------------------------------- */

struct doc_words {
    const char *const *items;
    size_t count;
};

/* Borrows the items of `list`. */
struct doc_words doc_words_of(const struct opt_list *list);

enum doc_coverage {
    DOC_COVERAGE_AS_SET, /* as the project's settings say */
    DOC_COVERAGE_DATA,   /* the client combines the data of all processes */
    DOC_COVERAGE_REPORT, /* the node measures each project's total */
};

enum doc_dist {
    DOC_DIST_AS_SET,   /* as the project's testmesh.ini says */
    DOC_DIST_LOADFILE, /* no file is divided */
    DOC_DIST_LOAD,     /* long files are divided (parts.h) */
};

struct doc_options {
    uint32_t timeout_s; /* of one module; 0 for the node's default */
    const char *const *pytest_args;
    size_t pytest_arg_count;
    const char *const *paths; /* files and folders: modules elsewhere do not run */
    size_t path_count;        /* 0: all run */
    uint32_t retries; /* of failed modules, 0 … 100 */
    int32_t priority; /* -100 … 100 */
    bool network;     /* asked for more than the loopback */
    bool has_strict_requirements; /* they are installed in whole, or the project fails */
    bool has_strict_verdicts; /* the option "strict" */
    bool is_undivided;        /* each suite runs in one process */
    enum doc_dist dist;
    enum doc_coverage coverage;
    const char *directory;     /* where pytest starts, in the project; or NULL */
    const char *python;        /* the minor version that must run the tests, "3.13"; or NULL */
    const char *prefer_python; /* one that runs them if the node has it; or NULL */
    struct doc_words extras, groups; /* of the project's packages, besides the usual ones */
    struct doc_words fetch;          /* patterns of files that come back from the tests */
    struct doc_words variables;      /* NAME=VALUE; no secrets */
    uint32_t services;               /* to start; a set as in runner/services/services.h */
    struct doc_words with; /* further requirements */
    bool is_independent;   /* each module can run by itself */
    struct doc_words together; /* NUMBER:PATH, see doc_options_find_bond() */
    uint32_t test_timeout_s; /* without an instructor's tests; 0: none */
    /* Each text below replaces that key of testmesh.ini, or is NULL. */
    bool has_own_command; /* tox adds nothing to `pytest_args` and `directory` */
    bool is_mirror;       /* the upload describes the caller's environment: describe_mirror.py */
    uint32_t collected;   /* tests of the caller, which runs those without a result itself; or 0 */
    const char *tox;   /* the environment of tox, or "none" */
    const char *setup; /* shell commands that run before the tests */
    const char *as_of; /* the date of the packages, "2020-08-07"; or "none" for today's */
};

/* An error that belongs to no test. */
struct doc_fault {
    const char *text; /* one line, then details; NULL: there is none */
    int32_t exit_code;
};

/* Facts of an upload or a clone that can leave its project without a mark. */
struct doc_lacks {
    bool access;    /* the host refused the sender's token, or a rerun or a class may need one */
    bool submodule; /* the repository has one, whose files are not in the bundle */
    bool room;      /* its `failure` is a limit on uploads or clones */
};

struct doc_project {
    const char *name;   /* unique within the evaluation */
    const char *source; /* the uploaded file's name, or the repository's URL */
    struct hash bundle; /* blob: canonical tar.zst; none if the project failed or is not cloned */
    struct hash tree;   /* of the canonical tar itself */
    uint64_t bytes;     /* unpacked */
    uint32_t files;
    const char *failure; /* why it cannot be run at all; NULL if it can */
    bool is_clusters;    /* the cluster is to blame for it, and not the project */
    struct doc_lacks lacks;
    struct student_facts student;
    struct doc_standing standing;
    uint32_t test_files;  /* of `files`, by their names; 0: not counted */
    uint32_t committed_s; /* the time of a repository's commit, since 1970; 0: not known */
    uint32_t kept;        /* its row of `doc_req.kept`, from 1; 0: none */
    const char *tags;     /* as in struct doc_source */
    /* If it was the only project of a rerun's upload: the path from the
     * folder that has its name to its files. NULL if there is none. */
    const char *inner;
    /* The files beside its code that could not be stored in `bundle`, as a text for
     * people. NULL if there are none. */
    const char *left_out;
    /* These are set only if the request has no overlay. */
    bool is_listed;       /* `bundle` has a listing, and `tree` is the hash of the merged listing */
    struct doc_base base; /* if set, `bundle` is a patch to it */
};

/* Says whether a project of a request, also of a rerun, has an accepted URL as its source. */
bool doc_is_repository(const struct doc_project *project);

struct doc_ignored {
    const char *path;
    const char *why;
    const char *code; /* of `why` (proto/base/message.h); or NULL */
};

enum doc_kind { DOC_ZIP, DOC_GIT };

/* The authenticated owner of an evaluation. All zero if the request had no credentials, or if none
 * was stored; such an evaluation counts as the staff's. */
struct doc_user {
    uint64_t id;      /* at most ID_EVAL_MAX; never served, because it may derive from a token */
    const char *name; /* of the account or token, for people */
    bool is_limited;  /* had only the scope `submit` */
};

struct doc_req {
    uint64_t created_ms; /* wall clock of the accepting node */
    uint64_t order_ms;   /* replaces `created_ms` in the order of lists; or 0 */
    uint32_t node_count; /* that could run tests at its start */
    struct request_switches switches; /* say how its results are read (rules.h) */
    enum doc_kind kind;
    const char *name; /* given by the user, or the file's name */
    struct doc_options options;
    struct hash body;    /* of what was uploaded; tells a repeated request from another one */
    const char *key;     /* Idempotency-Key, or NULL */
    uint64_t key_hash;   /* of the user and `key`, if the id was drawn in its family; else 0 */
    struct hash overlay; /* blob: the instructor's tests, laid over every project; or none */
    const struct doc_grading *grading; /* how they count; NULL: nothing is said */
    const struct doc_search *search;   /* NULL: an evaluation of tests */
    struct doc_hand_in hand_in;
    bool is_class;      /* it was sent with the layout "class" */
    struct hash secret; /* blob: the token and the values of `env` (node/eval/secret.h); or none */
    bool statuses;      /* the commits' statuses are to be told to the repositories' host */
    const char *by;     /* who asked for it, in their own words; or NULL */
    struct doc_user user;
    uint64_t rerun_of;  /* the evaluation that this one runs again; 0: none */
    uint64_t origin;    /* of a rerun: see doc_origin() */
    uint64_t who; /* stands for who sent it, whose turns are shared (node/submit/submitter.h); 0: not known */
    struct doc_words env; /* names of the variables whose values are in `secret` */
    struct doc_words given_variables; /* NAME=VALUE: the section [env] of the instructor's tests */
    struct doc_words pythons; /* "3.11": the minor versions of the mesh, the most common default first */
    const char *given_python; /* the key `python` of the instructor's testmesh.ini, or NULL */
    uint32_t services;        /* of the mesh; a set as in `options.services` */
    uint32_t given_services;  /* the key `services` of the instructor's testmesh.ini; likewise */
    const char *given_setup, *given_as_of; /* its keys of these names, as in `options`; or NULL */
    const struct doc_kept *kept;           /* of a rerun; at most DOC_PROJECTS_MAX */
    size_t kept_count;
    struct doc_sets sets; /* inherited */
    const struct doc_project *projects; /* the controls (doc_grading.h) come last */
    size_t project_count;
    const struct doc_ignored *ignored; /* left out of every project */
    size_t ignored_count;
    const struct doc_ignored *remarks; /* kept, but worth a word: at most DOC_IGNORED_MAX too */
    size_t remark_count;
};

#define DOC_PYTHON_MINORS 64

/* 11 for "3.11" and "3.11.7"; 0 for what is no such version below DOC_PYTHON_MINORS. */
uint8_t doc_python_minor(const char *version);

/* The number of projects without the controls; 0 for NULL. */
size_t doc_student_count(const struct doc_req *req);

/* A leader, with the name and the host:port that it had at that time. */
struct doc_leader {
    uint64_t id; /* id_node_short() */
    const char *name, *addr;
};

struct doc_fence {
    struct ballot ballot;
    uint64_t gen; /* the owner's generation: one process life; 0: handed to it by another */
    const struct id_node *reps;
    size_t rep_count;
    const struct doc_leader *first; /* accepted the request; or NULL */
};

/* What a project's repository was found to hold: found by the owner after the request was
 * acknowledged. It has a bundle and its tree, or else a failure. The bundle is durable where it was
 * found, and on the replicas soon. Two owners may find two commits: the larger register counts. */
struct doc_source {
    uint32_t p; /* index in req->projects */
    struct ballot ballot;
    uint64_t hash;      /* of the rest but the ballot; doc_apply() computes it */
    const char *source; /* the URL that pins the commit */
    struct hash bundle; /* as in struct doc_project, as are the next ones */
    struct hash tree;
    uint64_t bytes;
    uint32_t files;
    uint32_t test_files;
    uint32_t committed_s;
    const char *tags;     /* of the commit (runner/git/refs.h); or NULL */
    const char *failure;
    bool is_clusters;
    struct doc_lacks lacks;
    const struct doc_ignored *ignored; /* paths as in the request's; cut at DOC_SOURCE_ROWS_MAX */
    size_t ignored_count;
    const struct doc_ignored *remarks; /* likewise */
    size_t remark_count;
};

struct doc_module {
    const char *path; /* in the project, '/' between names */
    uint64_t bytes;
};

/* How a project's preparation ended, if not well. */
struct doc_setup {
    enum outcome outcome; /* OUTCOME_NONE: it went well */
    enum blame blame;
    const char *message; /* the installer's words */
    const char *addr;    /* the node that tried, host:port; or NULL */
    struct hash log;     /* blob: the build log; or none */
};

/* What is to run in one project. With a `setup` outcome no module of it runs: each counts as one
 * error unless the cluster is to blame, and no records are needed for them. */
struct doc_plan {
    uint32_t p; /* index in req->projects */
    struct ballot ballot;
    uint64_t hash; /* of the rest but the ballot; doc_apply() computes it, a caller leaves it 0 */
    struct hash tree; /* of doc_project(): two commits never share a plan. None: of whatever it is,
                         as plans of earlier versions are */
    struct hash env;  /* key of the environment; or none */
    const char *requirements; /* which file was used and why; or NULL */
    const char *const *notes; /* for the user: what of it was not used, how to do better */
    size_t note_count;
    /* For each note its code (proto/base/message.h) or ""; empty if none has one. */
    struct doc_words note_codes;
    struct doc_setup setup;
    /* It records a fault of the mesh, and loses to every plan that does not. */
    bool yields;
    /* `setup` is a limit other than the sandbox's, so there is no mark. */
    bool is_over_limit;
    struct doc_fault fault; /* of the collection, where no module tells it */
    struct repaired repair;   /* the gravest of its set-up; none with an instructor's tests */
    bool is_undivided;      /* all modules go to one session */
    bool is_divided;        /* by its settings or size, it does not even begin in one session */
    /* The next three need `doc_req.pythons`, and bind every node that prepares the project. */
    const char *python;        /* "3.11" */
    const char *left_out; /* the lines of its requirements that are not installed; or NULL */
    uint32_t services;    /* that run beside its tests; a set as in `doc_options.services` */
    struct doc_recipe recipe;
    const struct doc_use *uses; /* the first is of its environment, if it has one */
    size_t use_count;
    struct doc_words replacing; /* the instructor's files that replace or shadow different ones */
    /* For each of them the version of the project's Python module that it displaces, or ""
     * (runner/intake/given/clashes.h). */
    struct doc_words replaced;
    /* For each of them the version of the project's file, of any kind;
     * and the instructor's files of which the project has an equal copy. */
    struct doc_words copies, unchanged;
    /* A sign that the instructor's files were written for another place, and its remedy
     * (runner/intake/given/misplaced.h); or NULL. */
    const char *misplaced, *remedy;
    /* A build has failed on a node without compilers or headers, so failed tests give no mark: the
     * message; or NULL. */
    const char *lacks_tools;
    const struct doc_module *modules; /* in the order of pytest */
    const struct slices *slices; /* of each (parts.h); NULL: no file is divided */
    size_t module_count;
};

static inline struct slices doc_slices(const struct doc_plan *plan, size_t m)
{
    return plan->slices ? plan->slices[m] : (struct slices){0};
}

/* Counts of one module. */
struct doc_tally {
    uint32_t passed;
    uint32_t failed;
    uint32_t errors;
    uint32_t skipped;
    uint32_t xfailed;
    uint32_t xpassed;
    uint32_t deselected;
};

/* The limit that a module met. */
struct doc_limit {
    const char *name; /* "wall", "memory", …; NULL for none */
    uint64_t used;    /* ms, bytes or a count, by name */
    uint64_t allowed;
};

/* One attempt's result, written when nothing better is to come: an attempt that will be retried
 * leaves no record, else the first one would win. */
struct doc_rec {
    uint32_t p;
    uint64_t plan; /* hash of the plan that `m` counts in */
    uint32_t m;
    struct ballot ballot;
    uint32_t n;       /* attempt, from 1; goes on over fences, so that attempts never go back */
    uint64_t node;    /* id_node_short() of the executor */
    const char *addr; /* the executor's advertised host:port, as it was then */
    bool real;        /* a run ended so; false: it could not be run (then blame says whose fault) */
    enum outcome outcome;
    enum blame blame;
    const char *message; /* one paragraph for people, or NULL; cut at DOC_TEXT_MAX */
    uint64_t start_ms;   /* wall clock */
    uint32_t ms;
    struct doc_tally tally;
    int32_t exit_code;
    bool cached;
    char tier; /* 'A', 'B', or 0 for not sandboxed */
    struct doc_limit limit;
    struct hash cases;                    /* blob: every test; or none */
    struct hash out;                      /* blob: captured output; or none */
    struct hash files;                    /* blob: what its process returned (ending.py); or none */
    struct doc_fault fault;               /* of its process */
    uint32_t only_alone, only_together;   /* tests that passed in that run, and failed in another */
    uint32_t coverage;  /* of the project, in hundredths of a percent, plus 1; 0: not measured */
    const char *python; /* the version that ran it, if the request prefers one; or NULL */
    const struct doc_function *functions; /* of a module of the instructor's: what each came to */
    size_t function_count;
    const char *const *late; /* names of those of which a test was over its time; a few at most */
    size_t late_count;
    const char *repeated;  /* why an earlier run did not count; or NULL */
    uint32_t repeats;      /* a set of enum repeat */
    bool repeat_changed;   /* other tests failed in its first run */
    bool skips_itself;     /* at its import, so that pytest has collected no test of it */
    bool is_divided;       /* of own tests: its session had only a part of the suite */
    struct run_length length;
    uint32_t repeat_ms;    /* of repeats, just before `start_ms` */
    bool follows_loss;     /* an earlier attempt began and was lost */
    const char *lost_on;   /* the name of that attempt's node; or NULL */
    bool is_over_limit;    /* as in struct doc_plan; `message` names the limit */
    const char *disturbed; /* how the machine disturbed this run; likewise */
    const char *skips;     /* why tests were skipped; or NULL */
    const char *broken; /* a syntax error in the instructor's files, which this module met; or NULL */
    const char *missing; /* imports that failed, as in struct job_result; or NULL */
    const char *notes;  /* what a format or advice.py noted on the project, a line each; or NULL */
    /* The codes of `message` and `notes`, for message_find(); or NULL. */
    const char *codes;
    uint64_t collected;       /* of a sliced module: as in struct slices_report; or 0 */
    const uint32_t *slice_ms; /* with `collected`: the time of each of the SLICES; else NULL */
    const struct doc_found *found; /* of a batch of a search: what failed first; or NULL */
    uint64_t dig; /* doc_apply() computes it; a caller leaves it 0 */
};

/* A seal in a later state wins. Of two proposals, the larger (ballot, gen, dig) wins. Of two results
 * in one state, the LOWER ballot wins, then the larger digest: clients have seen that one first. */
enum doc_seal_state {
    DOC_PROPOSED,
    DOC_PROVISIONAL, /* settled without a majority of the replicas */
    DOC_COMMITTED,   /* a majority has accepted it */
};

/* Contradictions that no merge can resolve. Readers get a warning. */
enum doc_conflict {
    DOC_TWO_RESULTS = 1,  /* committed seals with different content have met */
    DOC_TWO_REQUESTS = 2, /* another node has a different request under this id */
};

struct doc_seal {
    enum doc_seal_state state;
    struct ballot ballot;
    uint64_t gen;
    uint64_t at_ms;                   /* wall clock of the sealer: when the evaluation ended */
    bool cancelled;                   /* modules that are not in `vec` were never run */
    const struct doc_source *sources; /* one a project at most, in order of p */
    size_t source_count;
    struct doc_sets sets;
    const struct doc_plan *plans; /* one a project at most, in order of p */
    size_t plan_count;
    const struct doc_rec *vec; /* of these plans; one per (p, m) at most, in this order */
    size_t vec_count;
    /* The first leader, and the one that first proposed this content. Both are NULL if they are the
     * same node, or without `doc_fence.first`. */
    const struct doc_leader *taken_from, *taken_by;
    const struct period *periods; /* as the first proposer has recorded them */
    size_t period_count;
    uint64_t dig; /* computed */
};

/* ---- delta ----------------------------------------------------------------------------------- */

/* Some parts of one document. Zero or NULL parts are absent. */
struct delta {
    uint64_t id; /* the evaluation */
    const struct doc_req *req;
    const struct doc_fence *fence;
    const struct doc_source *sources;
    size_t source_count;
    struct doc_sets sets; /* here in any order */
    const struct doc_plan *plans;
    size_t plan_count;
    bool cancel;
    const struct doc_rec *res;
    size_t res_count;
    const struct doc_seal *seal;
    struct ballot com; /* never without a seal of at least this ballot, here or joined before */
    bool degraded;
    unsigned conflicts; /* or of enum doc_conflict */
    const struct doc_base *bases;
    size_t base_count;
    const struct doc_fact *facts;
    size_t fact_count;
    const struct doc_past *past;
    struct arena *arena; /* owns the parts of a delta that was read; NULL where a caller built it */
};

/* Frees what a delta that was read owns; harmless on one that a caller built. */
void delta_fini(struct delta *self);
#define owned_delta __attribute__((cleanup(delta_fini))) struct delta

/* Says whether the delta has no part at all. */
bool delta_is_empty(const struct delta *self);

/* ---- document -------------------------------------------------------------------------------- */

struct doc_fact_slot;
struct doc_slot;
struct doc_part;
struct doc_tree_plan;

/* Read freely; change through doc_apply() alone. */
struct doc {
    uint64_t id;
    uint64_t digest;                   /* equal digests <=> equal documents */
    const struct doc_req *req;         /* NULL until known */
    const struct doc_fence *fence;     /* NULL until known */
    const struct doc_source **sources; /* source_room entries, NULL where a project has none; read
                                          them with doc_project() */
    size_t source_room;
    const struct doc_plan **plans; /* plan_room entries, NULL where a project has none that counts;
                                      read them with doc_plan() */
    size_t plan_room;
    bool cancel;
    const struct doc_seal *seal; /* NULL until sealed */
    struct ballot com;
    bool degraded;      /* read it with doc_is_provisional() */
    unsigned conflicts; /* or of enum doc_conflict */
    struct doc_base *bases; /* ascending; doc_project() gives the one that counts */
    size_t base_count;
    size_t fact_count; /* more than 0: this is no evaluation; read them with doc_fact() */
    const struct doc_past *past; /* NULL: it is not past. Else the rest stays as it was, or is gone */

    /* Private: a hash table of results, and what owns each part with its share of the digest. */
    struct doc_slot *slots;
    size_t slot_room;
    size_t res_count;
    struct doc_part *parts;
    struct doc_part *source_parts;
    struct doc_tree_plan **tree_plans; /* plan_room lists */
    struct doc_fact_slot *facts;       /* in byte order of their keys */
    size_t fact_room;
    uint64_t bases_dig;
    struct doc_set *sets; /* read them with doc_find_set() */
    size_t set_count;
    uint64_t sets_dig;
    struct arena *sets_arena;
    struct arena *past_arena;
};

/* Makes an empty document. Returns owned. */
struct doc *doc_new(uint64_t id);
void doc_free(struct doc *self_owned);

/* Parts that a doc_apply() made larger. */
enum doc_change {
    DOC_CHANGED_REQ = 1,
    DOC_CHANGED_FENCE = 2,
    DOC_CHANGED_PLAN = 4,
    DOC_CHANGED_CANCEL = 8,
    DOC_CHANGED_RES = 16,
    DOC_CHANGED_SEAL = 32,
    DOC_CHANGED_COM = 64, /* also with a seal that is no proposal */
    DOC_CHANGED_DEGRADED = 128,
    DOC_CHANGED_SOURCE = 256,
    DOC_CHANGED_FACT = 512,
    DOC_CHANGED_PAST = 1024,
    DOC_CHANGED_BASE = 2048,
    DOC_CHANGED_CONFLICTS = 4096,
    DOC_CHANGED_SET = 8192, /* always with DOC_CHANGED_PLAN: any project may have another plan */
};

/* THE join: every change of a document goes through here. Copies what it keeps. `changed` gets the
 * or of enum doc_change; 0 means that the delta brought nothing new.
 * Errors, with nothing changed: ERR_CONFLICT when the document has another request, or would have
 * facts and something else. */
int doc_apply(struct doc *self, const struct delta *delta, unsigned *changed,
              struct err *err) ERR_CHECKED;

/* Says that joining `delta` would change nothing. Where that is dear to find out it says false. */
bool doc_has(const struct doc *self, const struct delta *delta);

/* Fills project p of the request as it counts: as the request has it, and what its source says.
 * Borrows until the next doc_apply(). */
void doc_project(const struct doc *self, uint32_t p, struct doc_project *out);

/* Returns the source of project p that counts: the seal's if there is a seal, else the largest.
 * Borrowed as above; NULL where there is none, or where the request left nothing to be found. */
const struct doc_source *doc_source(const struct doc *self, uint32_t p);

/* Says whether project p's repository still is to be cloned: the request has neither a bundle nor a
 * failure of it, and there is no source, nor a seal. */
bool doc_is_uncloned(const struct doc *self, uint32_t p);

/* Returns the plan of project p that counts: the seal's if there is a seal, else the largest of the
 * project's tree (one of another tree counts for nothing: two owners cloned two commits), and none
 * while it is uncloned. Borrowed until the next doc_apply(); NULL where there is none. */
const struct doc_plan *doc_plan(const struct doc *self, uint32_t p);

/* Says whether a plan of the project's files has this hash, even if its sets do not count. */
bool doc_knows_plan(const struct doc *self, uint32_t p, uint64_t hash);

/* Returns the best record so far of a module of the project's present plan, borrowed until the next
 * doc_apply(); NULL where there is none. */
const struct doc_rec *doc_result(const struct doc *self, uint32_t p, uint32_t m);

/* Returns the record that counts: the seal's if there is a seal, else doc_result(). */
const struct doc_rec *doc_counted(const struct doc *self, uint32_t p, uint32_t m);

/* Says whether nothing is left to do in one project: it is cloned, and failed as a whole, or every
 * module of its plan has a record. */
bool doc_project_is_complete(const struct doc *self, uint32_t p);

/* Says whether every project has a plan or a failure, and every module of a plan that was set up
 * has a record: then the owner seals. */
bool doc_is_complete(const struct doc *self);

/* Returns the id of the evaluation with which its chain of reruns began: its own if it is no rerun.
 * A rerun without `req->origin` knows only the evaluation before it. */
uint64_t doc_origin(const struct doc *self);

/* Says whether the evaluation has ended. Nothing visible changes after it, unless the result is
 * provisional. What is past is final, too, also where there is no seal any more (doc_is_gone()). */
bool doc_is_final(const struct doc *self);

/* Says whether it was settled without a majority, so that another result may replace it. */
bool doc_is_provisional(const struct doc *self);

/* Identifies the request among those with one id; 0 while it is not known. Not for views. */
uint64_t doc_req_digest(const struct doc *self);

/* The hash that results name their plan by: of everything in it but the ballot and itself. */
uint64_t doc_plan_hash(const struct doc_plan *plan);
uint64_t doc_source_hash(const struct doc_source *source);

/* Builds in `out` (delta_fini) the seal that counts the present sources, plans and results under
 * `ballot`; it says cancelled if the document does. Adopts what a seal that is already there
 * counts, as it must. A mesh of one is its own majority: it sets out->com = ballot in the same
 * delta. */
void doc_make_seal(const struct doc *self, struct ballot ballot, uint64_t gen, uint64_t at_ms,
                   struct delta *out);

/* Fills `out` (delta_fini) with the plans and results that count, in order. Borrows their parts
 * until the next doc_apply(). */
void doc_work(const struct doc *self, struct delta *out);

/* Lists in `out` (room for doc_bundles_max() blobs) what has to be there to run what a
 * submission leaves to do: the bundles, but of those projects whose results all came with it, and
 * the overlay. Returns how many. */
size_t delta_bundles(const struct delta *submission, struct hash *out);

static inline size_t doc_bundles_max(const struct doc_req *req)
{
    return 2 * req->project_count + 1;
}

/* Presents the whole document as deltas of bounded size, one call each; borrows them to `fn`.
 * Joined in any order into an empty document they give this one. */
typedef void doc_split_fn(void *arg, const struct delta *piece);
void doc_split(const struct doc *self, doc_split_fn *fn, void *arg);

/* Calls `fn` with each blob that the document names, bundles and overlay first; the secret while
 * the document is not final; of the bases only the one that counts. */
typedef void doc_blob_fn(void *arg, const struct hash *blob);
void doc_each_blob(const struct doc *self, doc_blob_fn *fn, void *arg);

/* The same for what a delta brings, without the secret and what its seal repeats. */
void delta_each_blob(const struct delta *self, doc_blob_fn *fn, void *arg);

/* ---- kinds of requests ----------------------------------------------------------------------- */

static inline bool doc_has_given_tests(const struct doc_req *req)
{
    return req->grading && req->grading->module_count > 0;
}

/* Says whether project `p` is a student's work that gets a mark. */
static inline bool doc_is_marked(const struct doc_req *req, uint32_t p)
{
    return req->grading || req->is_class || req->hand_in.assignment ||
           req->projects[p].student.platform;
}

/* Says whether projects are always built, and get all their groups for tests. That holds neither
 * for an instructor's tests nor for `pytest --mesh`. */
static inline bool doc_installs_as_author(const struct doc_req *req)
{
    return !req->search && !req->options.has_own_command && !req->options.is_mirror &&
           !doc_has_given_tests(req);
}

#endif

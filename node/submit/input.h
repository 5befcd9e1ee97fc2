/* input: the request of a submission, before anything is unpacked. Pure. form.h fills it from an
 * HTTP body; other code may fill it directly. */
#ifndef NODE_SUBMIT_INPUT_H
#define NODE_SUBMIT_INPUT_H

#include "node/prepare/variables.h"
#include "node/request/access.h"
#include "node/submit/git_request.h"
#include "node/submit/rerun_request.h"
#include "node/submit/stress_request.h"
#include "node/submit/submit_options.h"
#include "proto/base/opt.h"

enum submit_kind {
    SUBMIT_ARCHIVE,
    SUBMIT_REPOSITORIES,
    SUBMIT_RERUN,
    SUBMIT_SEARCH,
    SUBMIT_CHECK,   /* only the control runs of an instructor's tests */
    SUBMIT_PREVIEW, /* an archive of which nothing is stored or run */
    SUBMIT_CUSTOM,  /* projects for tests that are stored already; the caller supplies `stages` */
    SUBMIT_KINDS
};

/* The archives that a submission can have, in the order of unpacking. */
enum submit_archive { SUBMIT_PROJECTS, SUBMIT_TESTS, SUBMIT_SOLUTION, SUBMIT_ARCHIVES };

/* The name of an archive's form field; static. */
const char *submit_archive_name(enum submit_archive archive);

/* Starts as zeros, and owns all its fields. Texts are NULL if absent. */
struct submit_input {
    enum submit_kind kind;
    const struct submit_stage *const *stages; /* static; NULL for the usual stages of `kind` */
    bool is_dry_run; /* ends as SUBMIT_PREVIEWED, with nothing stored or announced */
    struct viewer viewer;
    uint64_t who;       /* submitter.h */
    struct hash digest; /* of the whole request: tells a repeated request from a different one */
    char *key;          /* Idempotency-Key */
    char key_user[HASH_HEX]; /* request_user(): each user has their own keys */

    bool has_archive[SUBMIT_ARCHIVES];
    char *filename; /* of the archive of projects */
    char *name;
    char *by;
    struct submit_options options;
    struct variables env; /* secret */
    struct opt_list unknown_fields;

    struct git_request git;       /* SUBMIT_REPOSITORIES */
    struct stress_request search; /* SUBMIT_SEARCH */
    struct rerun_request rerun;   /* SUBMIT_RERUN, as is the next field */
    uint64_t rerun_of;            /* for other kinds: an evaluation that has the needed files */

    uint64_t assignment;    /* SUBMIT_CHECK: whose tests these are to be; or 0 */
    uint64_t seed;          /* of these tests; 0: a new one */
    enum doc_marking rules; /* with `seed`: of the tests that these replace */
    struct delta draft;     /* SUBMIT_CUSTOM: a request that the stages complete */
    char *draft_bundle;     /* likewise: the path of the draft's bundle if it is not stored yet */
    struct err refusal; /* likewise: ends it unless it repeats an accepted request; or ERR_NONE */
};

/* Wipes the secrets, and frees. */
void submit_input_fini(struct submit_input *self);

#endif

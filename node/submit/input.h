/* input: everything that a client has requested in a submission, before any archive is unpacked. It
 * is the input of the state machine in submit.h. form.h fills it from an HTTP body; other code may
 * fill it directly. */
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
    SUBMIT_CHECK,   /* runs an instructor's tests only on an empty project and the solution */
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
    bool is_forced;  /* request_is_forced() */
    struct viewer viewer;
    uint64_t who;            /* the submitter's id, for fair scheduling (submitter.h) */
    struct hash digest;      /* a hash of the request, which tells a retry from another request */
    char *key;               /* Idempotency-Key */
    char key_user[HASH_HEX]; /* request_user(): each user has their own keys */

    bool has_archive[SUBMIT_ARCHIVES];
    char *filename; /* the client's name for the archive of projects */
    char *name;
    char *by;
    char *folder;        /* the key `folder` of the tests, once they are known; or NULL */
    bool has_autograder; /* the stored tests have Gradescope's script */
    struct submit_options options;
    struct variables env; /* secret environment variables for the tests */
    struct opt_list unknown_fields;

    struct git_request git;       /* SUBMIT_REPOSITORIES */
    struct stress_request search; /* SUBMIT_SEARCH */
    struct rerun_request rerun;   /* SUBMIT_RERUN */
    uint64_t rerun_of; /* the evaluation to rerun or, for other kinds, to take files from */

    uint64_t assignment; /* SUBMIT_CHECK: the assignment that gets these tests; or 0 */
    uint64_t tests;      /* SUBMIT_CUSTOM: the evaluation that holds the assignment's tests */
    uint64_t seed;       /* the random seed for the tests; 0 draws a new one */
    bool may_move_tests; /* an attempt at the assignment has advised another place for them */
    struct delta draft;  /* SUBMIT_CUSTOM: a request that the stages complete */
    char *draft_bundle;  /* SUBMIT_CUSTOM: the path of the draft's files, if not stored yet */
    /* SUBMIT_CUSTOM: an error that refuses the submission, unless it is a retry of an accepted
     * request. ERR_NONE if there is none. */
    struct err refusal;
};

/* Takes from stored tests what decides how the projects are unpacked. */
void submit_input_take_tests(struct submit_input *self, const struct doc_grading *grading);

/* Wipes the secrets, and frees. */
void submit_input_fini(struct submit_input *self);

#endif

/* record: what a job says about itself, one record a packet.
 *
 * The harness inside the job writes numbered records to a SOCK_SEQPACKET; a packet is one or more
 * msgpack arrays [number, kind, field, ...], together at most RECORD_BYTES_MAX. The bytes come from
 * a process that runs strangers' code, so everything is bounded here and nothing is believed but
 * its form: what a sequence of records means is verdict's business. Written by
 * runner/harness/records.py.
 *
 *   0 begin       version
 *   1 collected   first index, [id, ...]
 *   2 removed     index                      announced as deselected after it had been collected
 *   3 counted     collected, deselected      pytest's own figures, collection is over
 *   4 phase       index, when, outcome, duration us, message, longrepr, stdout, stderr, flags
 *   5 problem     id, outcome, message, longrepr    a collector that failed or skipped itself
 *   6 internal    text                       what kept pytest from starting, or ended it: its
 *                                            first line is the message
 *   7 end         exit status, collected, reported, deselected
 *   8 module      path, bytes                (discover)
 *   9 blob        bytes                      a piece of a JSON text (describe, compile, discover),
 *                                            or of the zip with the files of a run
 *  10 listed      name, [marker, ...]        a test function that the source of a given module has
 *  11 turn        index, 1 or 0              a test begins, ends; 2: its time begins again, and at
 *                                            the limit it is interrupted before it is killed; 3: a
 *                                            visible test is replayed before it, unreported
 *  12 stage       module, what, duration us, deselected    where modules share a process: whose
 *                                            records follow; `duration` is all that it had
 *  13 logged      index, text                what a phase of a test logged, before its `phase`
 *  14 warned      id, category, message, path, line    a warning; without an id that of a collector
 *  15 covered     hundredths of a percent    the coverage of the whole suite
 *  16 checked     text                       the syntax error of a given module, or "". Record n is
 *                                            that of the job's n-th module: all are sent before any
 *                                            code of the project runs, which so cannot add one
 *  17 timeout     ms                         @pytest.mark.timeout of the test that runs; 0 lifts it
 *  18 credit      index, points or nil, earned points or nil, visibility, withheld (1 or 0), title,
 *                 number, hint               all that a format says of a test so far (credit.h)
 *  19 sliced      digest                     of the tests that a sliced module collected (slices.h)
 *  20 spent       slice, duration us         a phase of a test of that slice
 *  21 missing     text                       a line of `job_result.missing`, without its end
 *  22 mismatch    text                       as `internal`, but the harness itself has failed before
 *                                            any code of the project ran
 *  23 reports     index, 1 or 0, bytes       a piece of a test's serialised reports, before the
 *                                            `phase` of the last one; 1: that one is a failure
 *  24 coded       text                       a line of `verdict_result.codes`, without its end
 *  25 sought      index + 1 or 0, text       a test, or the module's import, failed for a file that
 *                                            lies elsewhere: `doc_function.sought`
 *  26 neighbour   1 or 0                     the import of another process's module begins, or ends
 *  27 importing   path                       the import of a test module or conftest.py begins;
 *                                            "": it has ended
 */
#ifndef RUNNER_JOB_RECORD_H
#define RUNNER_JOB_RECORD_H

#include "proto/base/credit.h"
#include "proto/base/cursor.h"
#include "proto/base/slices.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define RECORD_VERSION   1
#define RECORD_BYTES_MAX 65536

/* Bounds of one field, in bytes. The harness cuts to them; a longer field is no record. */
#define RECORD_ID_MAX       32768
#define RECORD_MESSAGE_MAX  4096
#define RECORD_LONGREPR_MAX 16384
#define RECORD_CAPTURED_MAX 16384 /* 8 KiB of its beginning and 8 KiB of its end */
#define RECORD_PATH_MAX     4096
#define RECORD_BLOB_MAX     60000
#define RECORD_BROKEN_MAX   512
#define RECORD_TITLE_MAX    1024
#define RECORD_MARKER_MAX   256
#define RECORD_MARKERS_MAX  100 /* of one function */
#define RECORD_INDEX_MAX    1000000

/* A warning of this category is a note for the project (runner/harness/advice.py). */
#define RECORD_ADVICE "testmesh.advice"

enum record_kind {
    RECORD_BEGIN,
    RECORD_COLLECTED,
    RECORD_REMOVED,
    RECORD_COUNTED,
    RECORD_PHASE,
    RECORD_PROBLEM,
    RECORD_INTERNAL,
    RECORD_END,
    RECORD_MODULE,
    RECORD_BLOB,
    RECORD_LISTED,
    RECORD_TURN,
    RECORD_STAGE,
    RECORD_LOGGED,
    RECORD_WARNED,
    RECORD_COVERED,
    RECORD_CHECKED,
    RECORD_TIMEOUT,
    RECORD_CREDIT,
    RECORD_SLICED,
    RECORD_SPENT,
    RECORD_MISSING,
    RECORD_MISMATCH,
    RECORD_REPORTS,
    RECORD_CODED,
    RECORD_SOUGHT,
    RECORD_NEIGHBOUR,
    RECORD_IMPORTING,
    RECORD_KINDS,
};

enum record_when {
    RECORD_SETUP,
    RECORD_CALL,
    RECORD_TEARDOWN,
    RECORD_SUBTEST,
    RECORD_WHENS,
};

/* Ordered from good to bad: of a test's phases the largest counts. */
enum record_outcome {
    RECORD_PASSED,
    RECORD_SKIPPED,
    RECORD_XFAILED,
    RECORD_XPASSED,
    RECORD_FAILED,
    RECORD_OUTCOMES,
};

enum record_stage {
    RECORD_COLLECTS,
    RECORD_RUNS,
    RECORD_OVER,   /* no record of it follows */
    RECORD_LEAVES, /* no module begins any more: the process has had its time */
    RECORD_NOBODY, /* what follows belongs to no module: a folder is collected, or hooks run */
    RECORD_SHARING, /* a fixture that outlives the module is set up, or torn down … */
    RECORD_SHARED,  /* … and that is over; `duration` is what it took */
    RECORD_STAGES,
};

/* Bits of `flags`: what the harness saw besides the report. */
#define RECORD_FLAG_RAISED   1u /* the phase raised, yet its report says that it passed */
#define RECORD_FLAG_NO_SPACE 2u /* it raised an error that says that the disk is full */
/* In a shared process of a project's own tests: the limit that the phase has met. */
#define RECORD_FLAG_MET_PROCESSES 4u
#define RECORD_FLAG_MET_FILE      8u
#define RECORD_FLAG_MET_TMP       16u
#define RECORD_FLAG_MET_INODES    32u
#define RECORD_FLAGS              63u

/* In the unit of credit.h. */
struct record_credit {
    bool has_points, has_score;
    int64_t points, score;
    enum visibility visibility;
    bool is_withheld;
};

struct record {
    uint64_t number;
    enum record_kind kind;
    union {
        struct {
            uint64_t version;
        } begin;
        struct {
            uint64_t first;
            size_t count;
            struct cursor ids; /* stands before `count` texts that have been checked */
        } collected;
        struct {
            uint64_t index;
        } removed;
        struct {
            uint64_t collected;
            uint64_t deselected;
        } counted;
        struct {
            uint64_t index;
            enum record_when when;
            enum record_outcome outcome;
            uint64_t duration_us;
            struct cursor_text message;
            struct cursor_text longrepr;
            struct cursor_text captured_out;
            struct cursor_text captured_err;
            uint64_t flags;
        } phase;
        struct {
            struct cursor_text id;
            enum record_outcome outcome;
            struct cursor_text message;
            struct cursor_text longrepr;
        } problem;
        struct {
            struct cursor_text text;
        } internal;
        struct {
            int64_t exit_status;
            uint64_t collected;
            uint64_t reported;
            uint64_t deselected;
        } end;
        struct {
            struct cursor_text path;
            uint64_t bytes;
        } module;
        struct {
            struct cursor_text piece;
        } blob;
        struct {
            struct cursor_text name; /* as behind the module's path */
            size_t marker_count;
            struct cursor markers; /* stands before as many texts that have been checked */
        } listed;
        struct {
            uint64_t index;
            uint64_t begins;
        } turn;
        struct {
            bool begins;
        } neighbour;
        struct {
            uint64_t ms;
        } timeout;
        struct {
            uint64_t collected;
        } sliced;
        struct {
            uint64_t slice;
            uint64_t duration_us;
        } spent;
        struct {
            uint64_t module;
            enum record_stage what;
            uint64_t duration_us;
            uint64_t deselected;
        } stage;
        struct {
            uint64_t index;
            struct cursor_text text;
        } logged;
        struct {
            uint64_t index;
            bool is_failure;
            struct cursor_text piece;
        } reports;
        struct {
            struct cursor_text id;
            struct cursor_text category; /* the name of its class */
            struct cursor_text message;
            struct cursor_text path;
            uint64_t line;
        } warned;
        struct {
            uint64_t percent_e2;
        } covered;
        struct {
            struct cursor_text broken;
        } checked;
        struct cursor_text missing;
        struct cursor_text coded;
        struct cursor_text importing;
        struct {
            uint64_t test;
            struct cursor_text text;
        } sought;
        struct {
            uint64_t index;
            struct record_credit told;
            struct cursor_text title;
            struct cursor_text number;
            struct cursor_text hint;
        } credit;
    };
};

/* Reads the next record of a packet into `out`, whose texts are borrowed from it. Returns false
 * when that is no record of ours; `out` is then undefined. */
bool record_decode(struct record *out, struct cursor *packet);

/* Holds the order of a stream: numbers from 0 without gap or repetition, begin first and once,
 * nothing behind end. */
struct record_order {
    uint64_t next;
    bool ended;
};

void record_order_init(struct record_order *self);

/* Returns NULL when `record` may come next, else a static text that says why it may not. */
const char *record_order_take(struct record_order *self, const struct record *record);

#endif

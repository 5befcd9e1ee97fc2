/* verdict: what a job's records, its end and its limits say together.
 *
 * Pure. It is fed with the packets of the record socket as they come and with the facts that only
 * the supervisor knows (how the process ended, which limit struck), and then says one outcome,
 * whose fault it was, the counts and one line of JSON for each test. The rules, first match wins:
 *
 *   cancelled by us                          cancelled
 *   our machinery failed (no begin record,   lost             blame cluster
 *     server died, sandbox not made)
 *   the project cannot be set up             setup_failed     blame project
 *   a limit struck                           timeout | oom | output_limit; unreported tests: error
 *   records that do not fit each other       error            "tampered"
 *   ended by a signal, no end record         crashed
 *   ended otherwise, no end record           error            os._exit() and the like
 *   a collector failed                       error            its words; blame project when
 *                                                             nothing was collected
 *   pytest did not start or did not go on    error            its cause; blame project
 *   a test in error or never reported        error
 *   a test failed                            failed
 *   tests, all skipped                       skipped
 *   no test                                  no_tests
 *   else                                     passed           whatever pytest's exit status is
 *
 * Limits of processes, file sizes and disk stop nothing: the job is answered with an error, and
 * what it makes of that is judged as above. Where it ended badly the message begins with the limit.
 *
 * A test's outcome is the worst of its phases; failing outside of the call is an error; one that
 * was collected and whose call or teardown was not reported is an error too, unless it had been
 * deselected before. A test that passes but earns less than its points has failed.
 *
 * What goes wrong after the last test belongs to no test. verdict_take_fault() sets it apart before
 * the table applies, so that it changes no count.
 *
 * Modules that share a process have a verdict each (together.h); verdict_join() makes one verdict
 * of two runs of a module.
 *
 * A module has as many processes as it takes. A process that ends while a test runs costs that test
 * alone (verdict_next()): it is in error, or has failed where it met its own time, and the others
 * run in the next process. In a module of the instructor's (`given`), each function that its source
 * has and that no process collected is in error, too. */
#ifndef RUNNER_JOB_VERDICT_H
#define RUNNER_JOB_VERDICT_H

#include "proto/base/buf.h"
#include "proto/base/outcome.h"
#include "runner/job/disturbance.h"
#include "runner/job/record.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct job_counts {
    uint32_t passed;
    uint32_t failed;
    uint32_t errors;
    uint32_t skipped;
    uint32_t xfailed;
    uint32_t xpassed; /* counts as passed in marks */
};

enum job_limit {
    JOB_LIMIT_NONE,
    JOB_LIMIT_WALL,      /* ms */
    JOB_LIMIT_CPU,       /* ms */
    JOB_LIMIT_MEMORY,    /* bytes */
    JOB_LIMIT_PROCESSES, /* count */
    JOB_LIMIT_FILE,      /* bytes */
    JOB_LIMIT_TMP,       /* bytes */
    JOB_LIMIT_INODES,    /* count: files and folders on the same disk */
    JOB_LIMIT_OUTPUT,    /* bytes */
};

/* "wall", "cpu", "memory", ...; NULL for none; static. */
const char *job_limit_name(enum job_limit limit);

enum job_kind {
    JOB_RUN,      /* a module's tests */
    JOB_DISCOVER, /* which files pytest would collect from */
    JOB_COMPILE,  /* .pyc files into a layer; runs no code of the project */
    JOB_DESCRIBE, /* what a project declares; runs no code of the project */
    JOB_INSTALL,  /* the project into a layer, in editable form; runs its build */
    JOB_COLLECT,  /* Django's static files into a layer; runs code of the project */
    JOB_TOGETHER, /* the tests of several modules, in one run of pytest */
    JOB_SCRIPT,   /* a program that says nothing but what it prints and how it ends */
    JOB_BUILD,    /* a program of a search, or the data of a service, into a layer */
    JOB_ROUNDS,   /* a batch of a search */
    JOB_ASK,      /* a question to a tool, which may run code of the project */
    JOB_SETUP,    /* the project's set-up commands; stores the tree that they leave */
};

/* How the job came to its end, as the supervisor saw it. */
struct job_end {
    bool cancelled;
    bool lost;             /* our own machinery failed; `text` says how */
    bool setup_failed;     /* the project could not be set up; `text` says why */
    const char *text;      /* borrowed for the call; NULL for none */
    enum job_limit struck; /* the limit for which it was stopped */
    enum job_limit met;    /* one that it met and that stopped nothing: explains, never judges */
    uint64_t used;         /* of the one or the other */
    uint64_t allowed;
    uint32_t late_ms;    /* the time that one test may take, where it was ended for that; else 0 */
    bool is_marker;      /* `late_ms` is its @pytest.mark.timeout, not test_timeout */
    int wait_status;     /* as of waitpid(2) */
    bool foreign_record; /* a record came from a process that is not the job's */
};

#define VERDICT_CASES_BYTES 16777216 /* of JSON lines a module; texts are dropped first */

/* Serialised reports have their own room, so that they displace no text. */
#define VERDICT_REPORTS_BYTES      ((size_t)32 << 20) /* of a process; a quarter is for failures */
#define VERDICT_TEST_REPORTS_BYTES ((size_t)4 << 20)  /* of a test */
#define VERDICT_IDS_BYTES   8388608  /* of node ids a module */
#define VERDICT_MESSAGE     1024
#define VERDICT_FAULT       2048
#define VERDICT_WARNED_BYTES 262144 /* of JSON lines about warnings a module */

struct verdict_module {
    char *path; /* owned */
    uint64_t bytes;
};

/* An error that belongs to no test, such as an exit status that a hook sets. */
struct verdict_fault {
    char text[VERDICT_FAULT]; /* one line, then details; empty: there is none */
    int exit_code;            /* of the process, as a shell has it */
};

struct verdict_case; /* one collected test */
struct verdict_problem;
struct verdict_function; /* of a given module */
struct together;         /* the modules that a process shares */
struct job_given;        /* engine.h */
struct job_function;

struct verdict {
    enum job_kind kind;
    const char
        *module; /* borrowed; the path that a module-wide error is filed under; may be NULL */
    struct record_order order;
    const char *tampered; /* static text, NULL while all records fit */
    /* Static text that names a limit which the run has exceeded, other than the sandbox's; or NULL.
     * If it is also `tampered`, no further record is read. */
    const char *excess;
    bool begun;
    bool is_mismatch; /* `internal` is a failure of the harness, which is the fault of the mesh */
    bool is_counted; /* the collection came to its end */
    bool ended;
    int64_t exit_status; /* pytest's, once ended */
    struct verdict_case *cases;
    size_t case_count;
    size_t case_capacity;
    size_t text_bytes; /* of texts held */
    size_t report_bytes; /* of serialised reports, in all modules of its process */
    bool has_no_room;  /* for more of them */
    size_t id_bytes;
    struct verdict_problem *problems;
    size_t problem_count;
    size_t problem_capacity;
    uint32_t deselected;
    bool says_full;      /* a test was told that there is no space left: its own word */
    struct buf warned;   /* a line for each warning, as verdict_conclude() writes it */
    struct buf internal; /* what kept pytest from starting or ended it: a line, then all of it */
    struct buf importing; /* the file that its process is importing; or empty */
    unsigned imports;     /* counts the changes of `importing` */
    struct verdict_module *modules;
    size_t module_count;
    size_t module_capacity;
    struct buf blob;
    struct slices_report slices;
    uint32_t coverage;        /* as in struct verdict_result */
    uint32_t finished;        /* tests with their last phase reported */
    struct job_counts counts; /* of finished tests, while it runs */

    struct together *together; /* JOB_TOGETHER; set behind verdict_init(), borrowed */

    size_t running;     /* the test that runs now, counted from 1; 0: none */
    uint32_t marker_ms; /* that test's @pytest.mark.timeout; 0: none */
    bool is_replaying;     /* that test has not begun, and a visible one runs before it */
    uint32_t replayed;     /* the replays that have begun since the last test, in any process */
    bool is_interruptible; /* that test gets SIGURG at its limit, and then its time once more */
    bool is_in_neighbour; /* the process is importing a module that it does not run */
    unsigned turns;     /* tests that have begun in this process */
    unsigned processes; /* that ended before it */

    uint64_t turns_us;  /* the wall time of its tests, as the node saw it */
    uint64_t lost_us;   /* the part of that in which they waited for a CPU, or were paused */
    uint64_t shared_us; /* the part that fixtures of a session or package took */

    struct disturbance disturbance; /* of an import or of the module, if that ran out of time */

    /* A test may be handed back to the caller as late as in its teardown (harness/handback.py).
     * Set behind verdict_init(). */
    bool is_mirror;

    /* NULL but for a module of the instructor's; set behind verdict_init(), borrowed. */
    const struct job_given *given;
    char broken[RECORD_BROKEN_MAX + 1];  /* as in struct job_result */
    char missing[RECORD_BROKEN_MAX + 2]; /* likewise */
    char *sought; /* owned; as in struct verdict_case, of the module's import */
    char notes[VERDICT_MESSAGE];         /* as in struct verdict_result */
    char codes[VERDICT_MESSAGE];         /* likewise */
    struct verdict_function **functions; /* by id */
    size_t function_count;
    size_t function_capacity;
    struct verdict_function **listed; /* those in the source, in its order; borrowed from above */
    size_t listed_count;
    size_t listed_capacity;
    struct job_function *sums; /* once concluded: `function_count` of them */
};

/* Prepares for one job. Borrows `module` for as long as `self` lives. */
void verdict_init(struct verdict *self, enum job_kind kind, const char *module);
void verdict_fini(struct verdict *self);

/* Frees what `self` holds and gives it all that `from` does, which is empty then. `self` keeps its
 * own `module` and `given`. */
void verdict_move(struct verdict *self, struct verdict *from);

/* Takes one record that is in order, as verdict_take() does. */
bool verdict_take_record(struct verdict *self, const struct record *record);

/* Takes one packet of the record socket; whatever is wrong with it is remembered. Returns true when
 * a test was finished by it, so that progress can be shown. */
bool verdict_take(struct verdict *self, const void *packet, size_t len);

#define VERDICT_PROCESSES_MAX 100   /* that may run one module */
#define VERDICT_KNOWN_MAX     16384 /* tests of one that is continued in another process */

/* One process of a module has ended as `end` says. What it ended of is laid to the test that ran
 * then. Returns true when another one is to run those that never began: its records are taken
 * as the first one's were. Else the module is over; where a test had the blame, `end` says no more
 * of it. */
bool verdict_next(struct verdict *self, struct job_end *end);

/* The same for the process of a complete run, which has `together`. If a test ended it, that test
 * is blamed, and another process is to run the remaining tests of all modules. Otherwise returns
 * false, and changes nothing. */
bool verdict_next_together(struct verdict *self, const struct job_end *end);

/* Writes the message for the test that was running when its process ended as `end` says. */
void verdict_explain_end(const struct verdict *self, const struct job_end *end, char *text,
                         size_t size);

/* Appends what the next process is told of each test so far: the first 8 bytes of its id's
 * BLAKE2b-128 and a byte, 1 where it is done. */
void verdict_write_known(const struct verdict *self, struct buf *out);

/* Did all of its tests pass, or were skipped, if it has any? False while something is not known. */
bool verdict_is_good(const struct verdict *self);

/* Returns a digest of the ids of its failed tests and collectors, in any order; never 0. */
uint32_t verdict_digest_failures(const struct verdict *self);

/* Returns `run_length.own_ms` of its tests; never 0. */
uint32_t verdict_own_ms(const struct verdict *self);

/* Called when a process has ended, after verdict_next(). If something went wrong after its last
 * test, or outside the turn of any module, moves that from `self` and `end` to `out`; otherwise
 * leaves all three alone. `output` is the end of what the process printed; may be NULL. */
void verdict_take_fault(struct verdict *self, struct job_end *end, const char *output,
                        struct verdict_fault *out);

/* Makes `self`, which ended as `end` says, the verdict of two runs of a module. `together` is the
 * run among other modules, and is used up.
 *
 * A pass replaces a failure, and a failure replaces a skip or an expected failure. Of two failures
 * the one with more credit counts. Where the runs collected different tests, the run with the
 * larger share of passes gives the list, and the failures that only the other run has are added.
 * `end` then says no more than what still explains something. */
void verdict_join(struct verdict *self, struct verdict *together, struct job_end *end);

/* What the module comes to. */
struct verdict_result {
    enum outcome outcome;
    enum blame blame;
    bool skips_itself;      /* as in struct doc_rec */
    bool may_be_node_fault; /* it was lost, or failed before any collector or test could */
    char message[VERDICT_MESSAGE]; /* one line for people; empty where there is nothing to say */
    char notes[VERDICT_MESSAGE];   /* of a format, on the project: as many lines as fit */
    char codes[VERDICT_MESSAGE];   /* of `message` and `notes`, for message_find() */
    struct job_counts counts;
    uint32_t deselected;
    uint32_t failures;      /* verdict_digest_failures() */
    uint32_t only_alone;    /* tests that failed among other modules and passed alone */
    uint32_t only_together; /* the reverse */
    uint64_t late_ms;       /* of the project's own tests that met the limit of one test, in all */
    uint32_t coverage;      /* hundredths of a percent, plus 1; 0: not measured */
    struct slices_report slices;
    struct disturbance disturbance; /* the gravest among the failures */
    bool tampered;
    const char *excess; /* as in struct verdict */
    int exit_code; /* pytest's exit status; -1 when it said none. Of a script, as a shell has it */
};

/* Judges, and appends one JSON line a test to `cases` ({"test", "outcome", "time", "message"?,
 * "longrepr"?, "stdout"?, "stderr"?, "log"?, "times"?, "phase"?, "other"?, "points"?, "earned"?,
 * "visibility"?, "title"?, "number"?, "hint"?, "code"?}, then a newline), bounded by
 * VERDICT_CASES_BYTES. Behind them stands a line for each warning, "#" and then JSON
 * ({"test"?, "category", "message", "path", "line"}), which readers of tests pass over. `output` is
 * the end of what the job printed, shown where the job died without a word of its own; may be NULL.
 */
void verdict_conclude(struct verdict *self, const struct job_end *end, const char *output,
                      struct buf *cases, struct verdict_result *out);

/* Counts a fault as one more error of a concluded `module`, with a line whose phase is "session". */
void verdict_count_fault(const struct verdict_fault *fault, const char *module, struct buf *cases,
                         struct verdict_result *out);

#endif

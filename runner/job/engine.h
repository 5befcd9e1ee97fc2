/* engine: runs jobs and says honestly what came of each.
 *
 * A job is one test module (or several, or one question about a project) in a process of its own:
 * forked from a warm server of its environment, isolated, limited, watched from outside. The
 * harness in it sends records; this module reads them, holds the wall clock, counts output, ends
 * what must end and folds everything into one result. All calls are made on the loop's thread and
 * none blocks; callbacks come from the loop, never from inside engine_start() or job_cancel().
 *
 *   engine_start ─ server of the environment (started on demand) ─ fork ─ sandbox ─ pytest.main
 *        │                                                                 │ records, output
 *        └── begin ── progress* ── done  (exactly once, also after job_cancel) ◄──┘
 */
#ifndef RUNNER_JOB_ENGINE_H
#define RUNNER_JOB_ENGINE_H

#include "proto/base/buf.h"
#include "proto/base/err.h"
#include "proto/base/hash.h"
#include "runner/job/job_early.h"
#include "runner/job/neighbours.h"
#include "runner/job/next_run.h"
#include "runner/job/verdict.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct capture;
struct event_base;
struct engine;
struct job;
struct restrictions;

enum engine_isolation {
    ENGINE_JAILED,      /* tier A: nothing else is ever tried */
    ENGINE_UNSANDBOXED, /* the operator's own risk: plain processes, project copied to a folder */
};

struct job_environment;

struct job_bind {
    const char *source; /* host */
    const char *target; /* in the jail, read-only there */
};

/* The node's Pythons, without packages. Every job can run them, to see which accept a file with a
 * syntax error. The texts must outlive the engine. */
struct engine_pythons {
    const char *words[32]; /* a version and its program, in turns */
    size_t word_count;
    struct job_bind binds[48];
    size_t bind_count;
};

struct engine_config {
    const char *runtime_dir; /* where the harness is written to; absolute; read-only later */
    const char *temp_dir;    /* for unsandboxed copies; NULL: /tmp */
    enum engine_isolation isolation;
    bool fork_server;     /* false: a cold start for every job; same results */
    unsigned servers_max; /* warm servers kept, least recently used goes first; 0: 8 */
    /* Idle servers that have imported heavy packages end when all such imports together take more
     * memory than this, or after this time. 0: 1 GiB; 5 minutes. */
    uint64_t preload_bytes;
    uint64_t preload_idle_ms;
    unsigned cores;       /* that jobs can keep busy; 0: all processors of this process */
    unsigned uid_first;   /* as root: servers run as uids from here; 0: JAIL_UID_BASE */
    const char *helper;   /* jailed, as root: path of the program that has `--helper jail` */
    const struct restrictions *restrictions; /* unsandboxed, or NULL; must outlive the engine */
    struct engine_pythons pythons;
};

/* Where a job's Python comes from. Equal `key` means the same environment: its jobs share a server,
 * and those of an instructor's tests a second one, since Python reads PYTHONHASHSEED only once.
 * Without a sandbox the program is `dir`/bin/python, or `python` where there is no `dir`. */
struct job_environment {
    const char *key;
    const char *dir;    /* the environment's folder on this host; NULL: none (bare: no pytest) */
    const char *python; /* interpreter as the job sees it: /env/bin/python, or a host path */
    const struct job_bind *binds; /* all that the interpreter needs beside /usr, /env included */
    size_t bind_count;
    bool is_lean; /* its server omits imports that hide a forgotten one (runner/harness/warm.py) */
};

struct job_limits {
    uint64_t wall_ms;
    uint64_t cpu_ms;
    uint64_t memory_bytes;
    uint64_t processes;
    uint64_t file_bytes; /* one file */
    uint64_t tmp_bytes;  /* all that the job may write */
    uint64_t descriptors;
    uint64_t output_bytes; /* stop there; 32 KiB of its head and 32 KiB of its tail are kept */
};

/* The defaults: 300 s wall, 300 s CPU, 1 GiB, 64 processes, 64 MiB a file, 256 MiB, 256
 * descriptors, 64 MiB output. */
#define JOB_LIMITS_DEFAULT                                                                         \
    {                                                                                              \
        .wall_ms = 300000, .cpu_ms = 300000, .memory_bytes = UINT64_C(1) << 30, .processes = 64,   \
        .file_bytes = UINT64_C(64) << 20, .tmp_bytes = UINT64_C(256) << 20, .descriptors = 256,    \
        .output_bytes = UINT64_C(64) << 20                                                         \
    }

/* A Python program, in an empty folder that it may write to. */
struct job_script {
    const char *name; /* of its file, in that folder */
    const void *source;
    size_t source_len;
    const void *input; /* what it finds on stdin */
    size_t input_len;
    const char *const *args;
    size_t arg_count;
    size_t kept_bytes;     /* of each stream: its beginning and its end */
    bool is_stderr_apart;  /* else both streams are one, in the order in which they were written */
};

#define JOB_LAYERS_MAX 8
#define JOB_ARGS_MAX   512

/* One row of the instructor's points: a test function (a pattern as after "::", "test_add" or
 * "TestCalc::test_add", optionally with the module's path before it) or a marker is worth so much.
 */
struct job_points {
    const char *test;   /* or NULL */
    const char *marker; /* or NULL */
    uint32_t milli;     /* points times 1000 */
    uint32_t rule;      /* the row's index in `doc_grading.points`, plus 1 */
    bool is_of_format;  /* any other row that fits wins */
};

#define JOB_HASH_SEED "0"

/* How a module of the instructor's is run: the project has no say in it. */
struct job_given {
    uint32_t test_timeout_ms; /* of one test; 0: none. What tests take that are stopped for it is
                                 no time of the module's, up to three times its wall limit */
    uint32_t import_ms;       /* what importing the module may take; 0: no limit of its own */
    const struct job_points *points;
    size_t point_count;
    bool has_settings; /* pytest's settings that are in force came with the tests, and count */
    /* Files and whole folders of the tree that are the instructor's, too: a skip that is written
     * there is no fault of the project's. None: the module, and the "tests" folder that it is in.
     */
    const char *const *files;
    size_t file_count;
    /* Modules that are taken out of the tree first, unless one of the `files` imports them. */
    const char *const *hidden;
    size_t hidden_count;
    /* The source of all random inputs (runner/harness/seeds.py); the project's code can read it.
     * With it PYTHONHASHSEED is JOB_HASH_SEED, unless `job_asked` sets that. */
    uint64_t seed;
    /* Of a complete run with hidden tests: their seed. The `hidden` modules then stay. Else 0. */
    uint64_t hidden_seed;
    bool is_whole;   /* the suite is a complete run, or a second run (node/doc/doc_runs.h) */
    bool has_credit; /* the evaluation has a format, so its tests may be told their credit */
    bool has_vault;  /* see node/score/vault.h */
    bool loads_own_plugins; /* as in struct doc_grading */
    const char *folder;    /* as in struct doc_grading; or NULL */
};

/* The modules of a project that run in one process, in the order of pytest. */
struct job_together {
    const char *const *modules; /* paths as of `job_spec.module` */
    const struct slices *slices; /* of each, as `job_spec.slices`; NULL: none is sliced */
    size_t module_count;
    uint64_t most_ms; /* of any module; 0: no limit but those of the engine */
    bool holds;       /* no module is told before the process has ended */
    bool tells_failures; /* without `holds`, a failed module is told like one that has passed */
    bool repeats_at_limits; /* but not if together_has_met_limit(): it will run again alone */
};

enum job_coverage {
    JOB_COVERAGE_AS_SET, /* as the project's settings say */
    JOB_COVERAGE_DATA,   /* the data is returned; the caller combines it and checks the threshold */
    JOB_COVERAGE_REPORT, /* is measured in any case, and the report is returned */
};

/* What the request asks of a run of pytest, besides `job_spec.args`. */
struct job_asked {
    bool is_strict;        /* as the option "strict" */
    bool is_undivided;     /* the whole suite runs in one process */
    bool is_as_pytest;     /* and there pytest orders the tests, and stops, as its options say */
    bool is_command;       /* `args` are a whole command line, which names what is collected */
    bool is_mirror;        /* .testmesh-mirror in the tree describes the caller's run */
    bool imports;          /* discover: counts the modules that can be imported (imports.py) */
    bool avoids_preload;   /* each process imports heavy packages itself */
    bool wants_stacks;     /* a test that a time limit ends gets the stacks of its threads */
    uint32_t test_timeout_ms; /* as in struct job_given, for the project's own tests */
    const char *directory; /* where pytest starts, relative to the tree; NULL: at its top */
    enum job_coverage coverage;
    const char *const *fetch; /* patterns of files that are returned if the tests wrote them */
    size_t fetch_count;
    const char *const *variables; /* NAME=VALUE */
    size_t variable_count;
    const char *secrets; /* NAME=VALUE and a zero byte each; they bypass the server */
    size_t secrets_len;
};

struct job_spec {
    enum job_kind kind;
    struct job_environment environment;
    const char *layers[JOB_LAYERS_MAX]; /* host folders that make the tree, bottom first */
    size_t layer_count;
    const char *output_dir; /* compile, install, collect: an empty host folder for the layer */
    const char *project;    /* the tree's folder name in the job: /work/<project> */
    const char *module;     /* run: path relative to the tree, '/' separated; else NULL */
    struct slices slices;   /* run: which of its tests */
    /* run, together, discover: more arguments for pytest. install: the build backend
     * ("module:object"), then where in the tree it is looked for. collect: the manage.py. build:
     * the program's name, then the words of its compiler. rounds: the first seed, how many, the
     * largest size, the milliseconds and the MiB of one run. */
    const char *args[JOB_ARGS_MAX];
    size_t arg_count;
    /* JSON for runner/harness/services.py: servers that are started before anything else, which
     * needs a sandbox. build: instead, the initial data of the one server is made. NULL: none. */
    const char *services;
    /* For a job that prepares a project: the paths of the instructor's vault, and then of the test
     * modules. They are deleted before any code of the project runs. Borrowed like `args`. */
    const char *const *absent;
    size_t absent_count;
    struct job_limits limits;
    const struct job_given *given; /* run, together; NULL: the project's own; borrowed for the call */
    const struct job_together *together; /* together; borrowed until the job is done, as is … */
    const struct job_script *script; /* script; borrowed until the job is done */
    struct verdict
        *before; /* run: … what the module came to among others; or NULL (verdict_join) */
    bool resumes; /* run: `before` is continued, not joined (verdict_next) */
    const struct buf *printed; /* with `resumes`: its output so far, borrowed for the call; or NULL */
    bool is_part; /* run, together: the project has more modules */
    bool is_quiet; /* run, together: it waits for a core that no other job uses (cores.h) */
    bool is_cold;  /* it starts without a warm server */
    struct job_asked asked;
    struct job_early early;        /* run, together */
    struct neighbours *neighbours; /* run, together; borrowed until the job is done; or NULL */
    unsigned slot;                 /* no two live jobs have the same */
};

/* `module` counts in the list of `job_together`; it is 0 for a job of one module. */
static inline struct slices job_slices(const struct job_spec *spec, size_t module)
{
    return spec->together && spec->together->slices ? spec->together->slices[module] : spec->slices;
}

/* Returns the time limit of one test, or 0 for none. */
static inline uint32_t job_test_timeout_ms(const struct job_spec *spec)
{
    return spec->given ? spec->given->test_timeout_ms : spec->asked.test_timeout_ms;
}

static inline bool job_is_seeded(const struct job_spec *spec) { return spec->given != NULL; }

/* A test function of a given module: all its parametrised tests together. */
struct job_function {
    uint64_t id;      /* hash_u64() of its name behind the module's path, without parameters */
    uint32_t good;    /* tests that passed (xpassed too) */
    uint32_t bad;     /* failed, in error, removed by the project, or never run */
    uint32_t milli;   /* its own points times 1000; 0: none were given */
    const char *late; /* its name, where a test of it met test_timeout; else NULL; borrowed */
    /* As in struct doc_function; the texts are borrowed. */
    uint32_t rule;
    bool is_missed;
    const char *name, *cases, *skips, *sought;
    const char *error; /* the message of the first test that failed without a partial score */
    struct credit credit;
};

struct job_output {
    struct buf kept;      /* head, a line that says how much was left out, tail */
    uint64_t total_bytes; /* all that was printed */
};

/* The files that a process of tests returned, which all of its modules share. */
struct job_files {
    struct buf zip;
    struct hash stored; /* for the caller to set, once it has stored them */
};

/* Lent to the `done` callback; what it takes out of the buffers (buf_steal) is the caller's. */
struct job_result {
    struct verdict_result verdict; /* outcome, blame, message, counts, exit code */
    struct verdict_fault fault;
    struct job_end end;            /* as it was judged; `text` is valid for `done` only */
    enum job_limit limit;          /* the one that struck, or that was met; with used and allowed */
    uint64_t limit_used;
    uint64_t limit_allowed;
    struct buf cases; /* JSON lines, see verdict_conclude() */
    struct job_output output;
    struct job_output errors; /* of a script whose stderr is apart */
    /* The folder of a script, owned: its sandbox is gone, what it wrote can be read. None where it
     * never ran: 0 or -1. */
    int folder;
    uint64_t wall_ms;
    uint64_t cpu_ms;
    uint64_t max_rss_bytes;
    int wait_status;
    const struct verdict_module *modules; /* discover: in the order of pytest; borrowed */
    size_t module_count;
    const struct job_function *functions; /* of a given module; borrowed */
    size_t function_count;
    /* Of a given module: the syntax error in it, or in a file of the instructor's that it needs, as
     * "tests/helpers.py, line 3: SyntaxError: invalid syntax". Empty for none. The project cannot
     * influence it. */
    char broken[RECORD_BROKEN_MAX + 1];
    /* Of a given module: the imports in the instructor's files that found no module and caused a
     * failure, as lines such as "yaml tests/test_a.py, line 1". The project can forge them. */
    char missing[RECORD_BROKEN_MAX + 2];
    struct buf blob; /* describe, compile, install, discover: JSON text; run, together: a zip */
    struct job_files *files; /* of a session's module: what that zip became; or NULL. Borrowed */
    /* Together: all modules; the verdicts of those that were not told may be taken. */
    struct together *together;
    /* For `done`: what `functions` and `modules` borrow from; may be taken (verdict_move). */
    struct verdict *records;
    bool cold_start; /* it ran without a warm server */
    /* Of a process with several modules: the time until the first began to run, in which all were
     * imported. A module's `wall_ms` includes its part of that. Otherwise 0. */
    uint64_t collect_ms;
    /* Of a session's module. Both texts follow "it ran again because ", and may be empty. */
    char repeated[160];  /* why this run is a repeat */
    char disturbed[160]; /* why this run was disturbed; the session does not repeat it */
    /* With `disturbed`: a test, an import or the module ran out of time without having used its
     * limit in CPU time. */
    bool is_late_by_disturbance;
    struct run_length length; /* of a session's module */
    struct next_run next; /* of a session's module: the caller's task */
};

/* Frees the buffers of a result that somebody has taken over. */
void job_result_fini(struct job_result *self);

/* Judges by records, output and end. The caller frees what is left in the buffers of `out`. */
void job_judge(struct verdict *verdict, const struct capture *capture, const struct job_end *end,
               struct job_result *out);

/* `module` counts in the list of `job_together`. */
struct job_callbacks {
    /* The job's own process says that it lives. May be NULL. */
    void (*begin)(void *arg, struct job *job);
    /* Counts so far, at most ten times a second. May be NULL. */
    void (*progress)(void *arg, struct job *job, const struct job_counts *counts);
    /* Together: the tests of a module run. Not called for one that is over by the time its first
     * record is read. May be NULL. */
    void (*turn)(void *arg, struct job *job, size_t module);
    /* Together, with `holds`: the tests of a module have run. May be NULL. */
    void (*held)(void *arg, struct job *job, size_t module);
    /* Together, without `holds`: a module has passed, or has nothing to run, and another one has
     * begun. So the last one is left for `done`, with the process's fault. `result` is lent as that
     * of `done` is. */
    void (*passed)(void *arg, struct job *job, size_t module, struct job_result *result);
    /* A process of the instructor's tests has ended after a timeout. Either `done` follows at
     * once, or tests are left and the job is suspended. Not called for a notebook. May be NULL: the
     * job then continues by itself. */
    void (*timed_out)(void *arg, struct job *job);
    /* The end, with no process of the job alive. `job` is freed when it returns. */
    void (*done)(void *arg, struct job *job, struct job_result *result);
};

/* Writes the harness into `dir` (made, mode 0755). Errors: ERR_IO. */
int engine_write_runtime(const char *dir, struct err *err) ERR_CHECKED;

/* Compares the harness in `dir` with the program's. Blocks; for any thread, as is the above.
 * Errors: ERR_CORRUPT names a changed or missing file; others as of file_read(). */
int engine_check_runtime(const char *dir, struct err *err) ERR_CHECKED;

/* Copies `config`. Writes the harness. Returns owned, NULL on error. Errors: ERR_IO. */
struct engine *engine_new(struct event_base *base, const struct engine_config *config,
                          struct err *err);

/* Ends every server at once and frees. Jobs that live are ended without their callback. */
void engine_free(struct engine *self);

/* Starts a job. Copies `spec` and `callbacks`. What fails later comes through `done`. Returns
 * borrowed, valid until `done` returns; NULL on error. Errors: ERR_INVALID (a spec that makes no
 * sense), ERR_IO (no descriptors left). */
struct job *engine_start(struct engine *self, const struct job_spec *spec,
                         const struct job_callbacks *callbacks, void *arg, struct err *err);

/* Ends the job; `done` still comes, with outcome cancelled. Harmless when it is ending already. */
void job_cancel(struct job *self);

/* A suspended job has no process, descriptor or slot, and its limits do not count. It waits for
 * job_resume() or job_cancel(). */
bool job_is_suspended(const struct job *self);

/* Starts the next process of a suspended job in `slot`. Errors come through `done`. */
void job_resume(struct job *self, unsigned slot);

/* The time so far that its limits did not count: it waited for its start or for a processor, or
 * the node was paused. */
uint64_t job_forgiven_ms(const struct job *self);

/* Returns how long its tests have run: its own time without start-up and session fixtures. */
uint64_t job_tests_ms(const struct job *self);

/* What it has printed so far; of modules that share its process, what one of them has. */
const struct capture *job_printed(const struct job *self, size_t module);

/* Returns the test module or conftest.py that the job's process is importing, borrowed, and sets
 * the time so far; or returns NULL. The path comes from the sandbox, so it may be any text. */
const char *job_find_import(const struct job *self, uint64_t *took_ms);

/* Together: `modules` run elsewhere. The process leaves them out, but for one that has begun by
 * then. Each call names all of them. */
void job_leave_out(struct job *self, const size_t *modules, size_t count);

/* What the jobs that live hold of the machine now. Reads a file of /proc for each. */
struct engine_load {
    unsigned jobs;
    unsigned held;          /* cores that they work on or wait for, in thousandths */
    uint64_t largest_bytes; /* of memory, by the one that takes most; at most half a second old */
};
struct engine_load engine_load(const struct engine *self);

/* Starts the warm server of an environment before there is a job for it. One without a folder of its
 * own (job_environment.dir) stays until the engine is freed. Does nothing where every job starts
 * cold. Errors: as of engine_start(). */
int engine_warm(struct engine *self, const struct job_environment *environment,
                struct err *err) ERR_CHECKED;

/* Like engine_warm(), for a server that is only expected to be needed. Does nothing while a job runs
 * or if another server would have to go, and leaves errors to the first job. */
void engine_warm_if_free(struct engine *self, const struct job_environment *environment);

/* Ends the idle servers of an environment that is being removed: a later one of the same key is
 * another folder. Nobody removes an environment that has jobs. */
void engine_forget(struct engine *self, const char *key);

/* Ends all servers. Their jobs are lost. */
void engine_stop_servers(struct engine *self);

/* True when this argument may be passed to an instructor's tests: "-kEXPR" and "-mEXPR" with the value in the
 * same argument, verbosity, -x, --maxfail=N, --tb=STYLE and the like; nothing that loads code,
 * writes files or changes what is run. */
bool job_arg_allowed(const char *arg);

#endif

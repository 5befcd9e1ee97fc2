/* job_inner: what engine.c and job.c share: a job as it lives, and the engine's table of them. */
#ifndef RUNNER_JOB_JOB_INNER_H
#define RUNNER_JOB_JOB_INNER_H

#include "runner/child/capture.h"
#include "runner/child/cgroup.h"
#include "runner/child/pss.h"
#include "runner/child/supervise.h"
#include "runner/child/tree.h"
#include "runner/job/engine.h"
#include "runner/job/outputs.h"
#include "runner/job/own_time.h"
#include "runner/job/server.h"
#include "runner/job/together.h"
#include "runner/job/wire.h"

#include <sys/types.h>

#define ENGINE_TICK_MS   100
#define JOB_FDS_MAX      15
#define JOB_STATUS_BYTES 600

struct slot {
    struct cgroup cgroup; /* kind CGROUP_NONE where none can be made */
};

struct engine {
    struct event_base *base;
    struct engine_config config; /* owns its texts */
    struct cgroup_root cgroups;
    struct slot **slots; /* by number; NULL until used */
    size_t slot_count;
    struct server **servers; /* warm and cold, all that live */
    uint64_t *used_ms;       /* when each was last given a job */
    size_t server_count;
    size_t server_capacity;
    struct job *jobs; /* linked; live */
    struct event *tick;
    struct event *trim; /* ends idle servers that have preloaded */
    uint64_t next_id;
    unsigned next_uid;

    /* load.c */
    uint64_t measured_ms;
    size_t thread_count;   /* of all jobs, then */
    uint64_t awake_ms;     /* when the loop was last seen to run */
    uint64_t awake_cpu_ms; /* its CPU time, then */
    uint64_t paused_ms;    /* in total, while there were jobs */

    /* engine_cores.c */
    cpu_set_t processors; /* of this process */
    unsigned quiet_count; /* quiet jobs that run */
    bool has_tried_moving;
    bool cannot_move;
};

struct job_preload {
    bool may_move;  /* the process may ask for another server */
    bool is_moving; /* the process has asked, and is ending */
    char *words;    /* owned; the imports of the job's server; NULL: the ordinary server */
    uint64_t bytes; /* the memory of these imports */
};

struct job {
    struct job *next;
    struct engine *engine;
    uint64_t id; /* of its process */
    struct job_callbacks callbacks;
    void *arg;
    struct job_spec spec;     /* owned */
    struct job_limits limits; /* of the process that runs now: what earlier ones left */
    struct slot *slot;
    bool has_cgroup;       /* the slot's group counts this job's memory */
    bool counts_processes; /* and its processes */
    unsigned cgroup_count; /* lists that it joins */

    bool is_held;     /* it waits for a core, and has no server yet */
    bool is_suspended; /* it is held until job_resume() */
    bool is_confined; /* it was moved away from the cores of quiet jobs */
    bool has_moved;   /* it is quiet, and has chosen its own processors */

    struct server *server; /* borrowed; NULL before it has one and after it lost it */
    struct job_preload preload;
    bool sent;
    bool cold;
    struct buf descriptor;
    int theirs[JOB_FDS_MAX]; /* owned until sent: what travels beside the descriptor */
    size_t their_count;

    int record;
    int output;
    int errors; /* stderr of a script, where it is apart; else -1 */
    int status;
    int folder; /* of a script; -1 until its sandbox stands */
    struct event *on_record;
    struct event *on_output;
    struct event *on_errors;
    struct event *soon; /* ends a job that never ran, from the loop */

    int pidfd;       /* of its init; -1 before it started */
    pid_t pid;       /* of its init, for measuring; 0 for none */
    int owed_signal; /* to be sent as soon as there is a pidfd */
    pid_t payload;   /* who sent the first record */
    bool is_nice;    /* its session needs no JOB_NICE any more */
    bool foreign_record;

    struct supervise supervise;
    struct verdict verdict;
    struct pss *memory; /* without a cgroup: the measurement in progress; or NULL */
    struct capture capture;
    struct capture error_capture;
    bool is_dumping;     /* the process has been asked for its stacks (job_stacks.c) */
    struct capture dump; /* its output since then */
    uint64_t earlier_output_bytes; /* in `capture`, from earlier processes */
    uint64_t made_ms;
    uint64_t started_ms;
    uint64_t ended_ms;
    struct own_time own_time;     /* for all time limits; the marks are its totals */
    struct own_span start_mark;   /* when its first process was sent */
    struct own_span process_mark; /* when the current one was */
    struct own_span import_mark;  /* when that sent its first record */
    struct own_span suspend_mark; /* when it was suspended; zeros once a process is sent */
    uint64_t importing_ms; /* when `verdict.importing` last changed */
    uint64_t progress_ms;
    bool progress_due;
    bool begun;
    bool lost;
    bool cpu_known;
    char lost_text[512];
    int wait_status;
    struct confine_end confined; /* what its init saw; zeros without a sandbox */
    size_t process_peak;         /* the most that were seen, init among them */
    uint64_t cpu_us;
    uint64_t max_rss_bytes;
    bool finished;

    /* As its processes were last measured (load.c). */
    uint64_t walked_ms;
    uint64_t walked_cpu_ms;
    uint64_t walked_bytes;
    unsigned walked_held; /* thousandths of cores, since the time before */

    /* Of a module, whose tests may take more than one process. */
    struct own_span turn_mark; /* when the test that runs now began */
    unsigned turn;             /* which one that is */
    struct verdict *timed;     /* that has it, until its time is judged; else NULL */
    size_t timed_case;
    uint32_t first_turn_ms;    /* its own time before its first test; 0 until then */
    struct job_turn told_turn; /* the state of this test that `spec.early` knows */
    unsigned neighbour_deaths;
    bool late;        /* it was over its time, and the process is ended for that */
    uint64_t late_ms; /* what such tests took, in all processes */
    uint32_t late_limit_ms; /* the limit that the last one was over */
    bool has_late_import;   /* in the current process */
    bool was_interrupted;   /* a notebook's cell was over its time */
    bool cancelled;
    bool is_unwanted; /* job_cancel() was called, for any kind of job */
    uint64_t earlier_cpu_us;

    /* Of modules that share a process. */
    struct together together;
    struct outputs outputs;
    unsigned stage; /* as `turn` and `turn_mark`, of the module that has the process */
    struct own_span stage_mark;
    size_t turn_of; /* the module that was told last to run, counted from 1 */
    struct buf left_out; /* the last packet of job_leave_out() */
    bool makes_way;
    uint64_t forks_refused; /* the cgroup's counts at the last job_charge_limits() */
    uint64_t oom_kills;
};

/* Copies what is to be run. Errors: ERR_INVALID. */
int job_take_spec(struct job *self, const struct job_spec *spec, struct err *err) ERR_CHECKED;

/* Forgets all records and output. Not for a job that resumes. */
void job_reset_records(struct job *self);

/* Makes the sockets, descriptors and bytes of its next process. Errors: ERR_NOT_FOUND, ERR_IO. */
int job_prepare(struct job *self, struct err *err) ERR_CHECKED;

/* Hands it to its server, which is ready. A busy server is tried again at the next tick. */
void job_send(struct job *self);

/* What its server says of it. */
void job_started(struct job *self, int pidfd_owned);
void job_exited(struct job *self, const struct wire_answer *answer);

/* Our own machinery failed it. */
void job_lose(struct job *self, const char *why);

/* How the process ended. */
struct job_end job_end_of(const struct job *self);

/* Judges, and calls `done`. */
void job_tell(struct job *self, struct job_end *end);

/* Of a module: has the tests behind one that died or was over its time run in another
 * process. Returns false when there are none, and the job is at its end; `end` is then what is left
 * to say. With `suspends`, that process waits for job_resume(). */
bool job_goes_on(struct job *self, struct job_end *end, bool suspends);

/* Discards the job's first process, which has ended or was never sent, and places a new one with
 * the full limits. Errors come through `done`. */
void job_start_over(struct job *self);

/* Tells a new process which modules its predecessor was to leave out. */
void job_repeat_left_out(struct job *self);

/* Called once, before the first process: decides whether that process may ask for a move. */
void job_preload_begin(struct job *self);

/* All later processes of the job use the ordinary server. */
void job_preload_end(struct job *self);

/* Returns true if a packet of the record socket asks for a move, or follows such a packet. */
bool job_preload_take(struct job *self, const void *packet, size_t len);

/* Called when a process has ended. Returns true if the job has started over on another server. */
bool job_preload_moves(struct job *self, const struct job_end *end);

/* Takes the memory of the server's imports out of the job's limit. Returns false if the job cannot
 * use that server. */
bool job_preload_charge(struct job *self);

/* Sends a job that waits for a server with imports to the ordinary server. */
void job_preload_give_up(struct job *self);

/* Called when a process is sent: takes the time since a suspension out of the job's time. */
void job_skip_suspension(struct job *self);

/* Reads what was printed so far. */
void job_read_output(struct job *self);

/* What a script is given: the descriptors of its text and its input, behind those that every job
 * has. Errors: ERR_IO. */
int job_open_script(struct job *self, struct err *err) ERR_CHECKED;

/* Of modules that share a process: tells whose tests run, and what has passed. */
void job_tell_modules(struct job *self);

/* Called when a module's turn in a shared process is over. Notes a limit that the kernel has
 * counted since the last call. */
void job_charge_limits(struct job *self, struct together_module *module);

/* Called after `verdict` has taken the packet, before which it was the turn of module `now`. */
void job_tell_early(const struct job *self, size_t now, const void *packet, size_t len);

/* Ends the process that a module keeps from the others for too long. */
void job_watch_modules(struct job *self);

bool job_runs_tests(const struct job *self);

/* Whether its modules share the process of a complete run, or of a second run. */
static inline bool job_is_whole(const struct job *self)
{
    return self->spec.together && self->spec.given && self->spec.given->is_whole;
}

/* The totals of its time now, and the span since such a mark. */
struct own_span job_mark(const struct job *self);
struct own_span job_since(const struct job *self, const struct own_span *mark);

/* The span from a mark to the job's last sample; its length is 0 for a later mark. Limits must use
 * this one: a pause after that sample is not known yet, and would count as the job's own time. */
struct own_span job_until_sample(const struct job *self, const struct own_span *mark);

/* Enforces the time limits. Called right after the job was measured. */
void job_watch_time(struct job *self);

/* Called after each packet of records: times the test that began, and judges the one that ended. */
void job_follow_turn(struct job *self);

/* Returns the results of the running module, or those of the whole process between modules. */
struct verdict *job_current_verdict(struct job *self);

/* Returns the test that has begun and not ended, borrowed; or NULL. */
struct verdict_case *job_running_test(struct job *self);

/* Appends to the output of the running module. */
void job_add_output(struct job *self, const char *bytes, size_t len);

/* Ends the process for a limit, unless it is being ended already. */
void job_strike(struct job *self, enum supervise_limit limit, uint64_t used, uint64_t allowed);

/* Makes a job's process print its stacks and end (offer_stacks() in harness/payload.py). Unlike
 * SIGABRT, it dumps no core, which a piped core_pattern would take despite the core limit. It counts
 * from the top, because C libraries reserve different numbers of the lowest real-time signals. */
#define JOB_STACKS_SIGNAL (SIGRTMAX - 3)

/* Call the first just before `limit` strikes. It returns the signal that makes the process print
 * its stacks, or zeros if none are wanted. Call the second when the process has ended. It adds the
 * stacks to the running test and to the output, which also says if a test was stopped. */
struct supervise_rung job_begin_dump(struct job *self, enum supervise_limit limit);
void job_end_dump(struct job *self, const struct job_end *end);

/* Tells `spec.early` of a test that has failed because its process has ended as `end` says. */
void job_tell_death(struct job *self, const struct job_end *end);

/* Tells `spec.early` that the timed test has run for a while, or that such a test has ended. */
void job_tell_turn(struct job *self, bool is_running);

/* Called when a process has ended. If that was in an import, later processes leave the module out.
 * If it was a neighbour, starts the job over and returns true. */
bool job_drops_neighbours(struct job *self, const struct job_end *end);

/* Called when a process has ended. Gives the test that was running its module's last output. */
void job_keep_last_output(struct job *self);

/* Judges the time of the test that ran, if any. `limit_ms` is as for own_span_judge(). */
void job_end_turn(struct job *self, uint64_t limit_ms);

/* Ends the process, whose module has used up `limit_ms` in `span`. */
void job_end_module(struct job *self, const struct own_span *span, uint64_t limit_ms);

/* Ends its processes at once, without waiting. */
void job_kill(struct job *self);

/* Takes what the records say so far. */
void job_read_records(struct job *self);

/* Closes what belongs to one process. */
void job_close(struct job *self);

/* Feeds the supervisor. A job that is over is finished by the loop, later. */
void job_step(struct job *self, const struct supervise_event *event);

/* The clock of its supervisor, which stands still while the job waits for a processor. */
uint64_t job_now_ms(const struct job *self);

/* Does what is due. `used` is what its tree uses; NULL if that was not measured this time. */
void job_tick(struct job *self, uint64_t now_ms, const struct tree_usage *used);

/* Starts the clock of a new job, before it is in the engine's table. */
void engine_start_clock(struct engine *self, struct job *job);

/* Called at each tick. Measures all jobs if that is due, and returns what they use, in the order of
 * the table (owned); otherwise NULL. */
struct tree_usage *engine_measure(struct engine *self);

/* Measures the time of one job, unless that was just done. */
void engine_measure_job(struct engine *self, struct job *job);

/* Called once: finds the processors, and settles `config.cores`. */
void engine_find_cores(struct engine *self);

/* Called when a job was added or has ended: places the held jobs that may run now. */
void engine_admit_jobs(struct engine *self);

/* Keeps the processes of a job off the cores of quiet jobs, or gives those back. */
void engine_move_job(struct engine *self, struct job *job);

/* Frees what it has; the engine has forgotten it already. */
void job_free(struct job *self_owned);

/* Finds or starts its server, and hands it over when that is ready. What fails ends the job, later.
 */
void engine_place_job(struct engine *self, struct job *job);

/* The engine's part of a job's end: takes it out of the table and tells the server's clock. */
void engine_forget_job(struct engine *self, struct job *job);

#endif

/* job-run: runs modules through the engine and prints one line of JSON a job; for test_job.py. With
 * --serve it does so for each line that it reads, which has more options between \x1f, and ends the
 * answer with a line "."; the Python server stays warm.
 *
 *     job-run --runtime DIR --python PATH [--env DIR] [--bind PATH]… --tree DIR [--layer DIR]
 *             [--kind run|discover|compile|describe] [--script FILE [--input FILE] [--apart]]
 *             [--output DIR] [--unsandboxed] [--cold] [--preload-bytes N] [--preload-idle-ms N]
 *             [--slots N] [--wall-ms N] [--cpu-ms N] [--memory N] [--tmp N] [--output-bytes N]
 *             [--cancel-ms N] [--arg ARG]… [--module PATH]… [--together [--before N] [--whole-ms
 * N] [--taken PATH]…]      taken: run elsewhere, as is known when the first one has its turn
 *             [--strict] [--undivided] [--from-start] [--graded] [--variable NAME=VALUE]…
 *             [--given [--has-settings] [--own-plugins] [--given-file PATH]…
 *              [--test-timeout-ms N] [--import-ms N] [--seed N] [--points NAME=MILLI|@MARKER=MILLI]…]
 */
#include "proto/base/file.h"
#include "proto/base/json.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "runner/jail/jail.h"
#include "runner/job/engine.h"
#include "runner/job/session.h"

#include <dirent.h>
#include <event2/event.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MODULES_MAX 20000
#define SLOTS_MAX   64

static struct {
    struct event_base *base;
    struct engine *engine;
    struct job_spec spec;
    struct job_bind binds[16];
    struct job_given given;
    struct job_script script;
    struct job_points points[16];
    const char *files[32];
    const char *variables[16];
    const char *modules[MODULES_MAX];
    size_t module_count;
    size_t next;
    size_t running;
    unsigned slots;
    long cancel_ms;
    bool busy[SLOTS_MAX];
    unsigned progress;
    bool together;
    bool is_wanted;
    bool is_from_start;
    bool has_given_tests; /* for the repeats; also with --given */
    bool serves;
    size_t before; /* modules that others have had */
    uint32_t whole_ms;
    unsigned turns[MODULES_MAX];
    struct session *session;
    struct event *look;
    const char *taken[16];
    size_t taken_count;
} run = {.slots = 1};

/* What requests point to, until the end. */
static void **kept;
static size_t kept_count;
static size_t kept_capacity;

static void *keep(void *owned)
{
    kept = mem_grow(kept, &kept_capacity, kept_count + 1, sizeof *kept);
    kept[kept_count++] = owned;
    return owned;
}

struct ticket {
    const char *module;
    unsigned slot;
    struct job *job;
    struct event *cancel;
    unsigned progress;
    bool begun;
};

static void write_counts(struct json_out *json, const struct job_counts *counts)
{
    json_out_key_uint(json, "passed", counts->passed);
    json_out_key_uint(json, "failed", counts->failed);
    json_out_key_uint(json, "errors", counts->errors);
    json_out_key_uint(json, "skipped", counts->skipped);
    json_out_key_uint(json, "xfailed", counts->xfailed);
    json_out_key_uint(json, "xpassed", counts->xpassed);
}

static void write_cases(struct json_out *json, const struct buf *cases)
{
    json_out_key(json, "cases");
    json_out_open_array(json);
    const char *at = buf_str(cases);
    for (const char *end; (end = strchr(at, '\n')); at = end + 1)
        if (*at != '#') /* a warning */
            json_out_raw(json, at, (size_t)(end - at));
    json_out_close_array(json);
}

static void write_functions(struct json_out *json, const struct job_result *result)
{
    json_out_key(json, "functions");
    json_out_open_array(json);
    for (size_t i = 0; i < result->function_count; i++) {
        const struct job_function *function = &result->functions[i];
        char id[17];
        snprintf(id, sizeof(id), "%016llx", (unsigned long long)function->id);
        json_out_open_object(json);
        json_out_key_str(json, "id", id);
        json_out_key_uint(json, "good", function->good);
        json_out_key_uint(json, "bad", function->bad);
        json_out_key_uint(json, "milli", function->milli);
        json_out_key_str(json, "late", function->late);
        json_out_close_object(json);
    }
    json_out_close_array(json);
}

static void write_text(struct json_out *json, const char *key, const struct buf *text)
{
    json_out_key(json, key);
    json_out_strn(json, buf_str(text), text->len);
}

/* The names in a script's folder, which must be there when its sandbox is gone. */
static void write_folder(struct json_out *json, int folder)
{
    owned_fd int fd = openat(folder, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *dir = fd >= 0 ? fdopendir(steal_fd(&fd)) : NULL;
    json_out_key(json, "folder");
    json_out_open_object(json);
    for (struct dirent *entry; dir && (entry = readdir(dir));) {
        owned_fd int file = openat(dirfd(dir), entry->d_name, O_RDONLY | O_CLOEXEC);
        char text[100];
        ssize_t len = entry->d_type == DT_REG ? read(file, text, sizeof(text)) : -1;
        if (len < 0)
            continue;
        json_out_key(json, entry->d_name);
        json_out_strn(json, text, (size_t)len);
    }
    json_out_close_object(json);
    if (dir)
        closedir(dir);
}

static void write_result(const struct ticket *ticket, const struct job_result *result)
{
    owned_buf text = BUF_INIT;
    struct json_out json;
    json_out_init(&json, &text);
    json_out_open_object(&json);
    json_out_key_str(&json, "module", ticket->module);
    json_out_key_str(&json, "outcome", outcome_name(result->verdict.outcome));
    json_out_key_str(&json, "blame",
                     result->verdict.blame ? blame_name(result->verdict.blame) : NULL);
    json_out_key_str(&json, "message", result->verdict.message);
    json_out_key_bool(&json, "tampered", result->verdict.tampered);
    json_out_key_int(&json, "exit_code", result->verdict.exit_code);
    json_out_key_str(&json, "fault", result->fault.text);
    json_out_key_str(&json, "broken", result->broken);
    json_out_key_int(&json, "fault_code", result->fault.exit_code);
    write_counts(&json, &result->verdict.counts);
    json_out_key_uint(&json, "deselected", result->verdict.deselected);
    json_out_key_str(&json, "limit", job_limit_name(result->limit));
    json_out_key_uint(&json, "used", result->limit_used);
    json_out_key_uint(&json, "allowed", result->limit_allowed);
    json_out_key_uint(&json, "wall_ms", result->wall_ms);
    json_out_key_uint(&json, "cpu_ms", result->cpu_ms);
    json_out_key_uint(&json, "max_rss", result->max_rss_bytes);
    json_out_key_bool(&json, "cold", result->cold_start);
    json_out_key_bool(&json, "begun", ticket->begun);
    json_out_key_uint(&json, "progress", ticket->progress);
    json_out_key_uint(&json, "output_bytes", result->output.total_bytes);
    json_out_key(&json, "output");
    json_out_strn(&json, buf_str(&result->output.kept), result->output.kept.len);
    if (run.spec.script) {
        write_text(&json, "errors_output", &result->errors.kept);
        write_folder(&json, result->folder);
    }
    json_out_key(&json, "modules");
    json_out_open_array(&json);
    for (size_t i = 0; i < result->module_count; i++)
        json_out_str(&json, result->modules[i].path);
    json_out_close_array(&json);
    if (result->blob.len) {
        json_out_key(&json, "blob");
        json_out_strn(&json, result->blob.data, result->blob.len);
    }
    write_functions(&json, result);
    write_cases(&json, &result->cases);
    json_out_close_object(&json);
    puts(buf_str(&text));
    fflush(stdout);
}

static void start_more(void);

static void on_begin(void *arg, struct job *job)
{
    (void)job;
    struct ticket *ticket = arg;
    ticket->begun = true;
}

static void on_progress(void *arg, struct job *job, const struct job_counts *counts)
{
    (void)job;
    (void)counts;
    struct ticket *ticket = arg;
    ticket->progress++;
}

static void on_done(void *arg, struct job *job, struct job_result *result)
{
    (void)job;
    struct ticket *ticket = arg;
    write_result(ticket, result);
    run.busy[ticket->slot] = false;
    run.running--;
    if (ticket->cancel)
        event_free(ticket->cancel);
    free(ticket);
    start_more();
    if (run.running == 0)
        event_base_loopbreak(run.base);
}

static void on_cancel(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct ticket *ticket = arg;
    job_cancel(ticket->job);
}

static const struct job_callbacks callbacks = {
    .begin = on_begin, .progress = on_progress, .done = on_done};

static void start_one(unsigned slot)
{
    struct err err = ERR_INIT;
    struct ticket *ticket = mem_new(sizeof(*ticket));
    ticket->module = run.modules[run.next++];
    ticket->slot = slot;
    run.spec.module = run.spec.kind == JOB_RUN ? ticket->module : NULL;
    run.spec.slot = slot;
    ticket->job = engine_start(run.engine, &run.spec, &callbacks, ticket, &err);
    if (!ticket->job) {
        fprintf(stderr, "job-run: %s\n", err.text);
        exit(2);
    }
    run.busy[slot] = true;
    run.running++;
    if (run.cancel_ms > 0) {
        ticket->cancel = event_new(run.base, -1, 0, on_cancel, ticket);
        event_add(ticket->cancel,
                  &(struct timeval){run.cancel_ms / 1000, run.cancel_ms % 1000 * 1000});
    }
}

static void start_more(void)
{
    for (unsigned slot = 0; slot < run.slots && run.next < run.module_count; slot++) {
        if (!run.busy[slot])
            start_one(slot);
    }
}

/* ---- several together ---- */

static void on_turn(void *arg, size_t module)
{
    (void)arg;
    run.turns[run.before + module]++;
    for (size_t i = 0; i < run.taken_count; i++)
        for (size_t m = run.before; m < run.module_count; m++)
            if (strcmp(run.modules[m], run.taken[i]) == 0)
                session_cancel(run.session, m - run.before);
    run.taken_count = 0;
}

static void on_waits(void *arg, size_t module, uint32_t cause)
{
    (void)cause;
    (void)arg;
    (void)module;
}

static void on_session_progress(void *arg, size_t module, const struct job_counts *counts)
{
    (void)arg;
    (void)module;
    (void)counts;
    run.progress++;
}

static void on_over(void *arg, size_t module, struct job_result *result)
{
    (void)arg;
    module += run.before;
    write_result(&(struct ticket){.module = run.modules[module],
                                  .begun = run.turns[module] > 0,
                                  .progress = run.turns[module]},
                 result);
}

static void on_left(void *arg, size_t module)
{
    (void)arg;
    printf("{\"module\": \"%s\", \"outcome\": \"left\"}\n", run.modules[run.before + module]);
}

static void on_session_done(void *arg)
{
    (void)arg;
    event_free(run.look);
    event_base_loopbreak(run.base);
}

static void on_cancel_all(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    for (size_t i = 0; i < run.module_count - run.before; i++)
        session_cancel(arg, i);
}

static void on_look(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    (void)session_poll(arg, run.is_wanted);
}

static void start_session(void)
{
    static const struct session_callbacks session_callbacks = {
        on_turn, on_waits, on_session_progress, on_over, on_left, on_session_done, NULL, NULL};
    size_t *places = mem_new_array(run.module_count, sizeof *places);
    for (size_t i = 0; i < run.module_count; i++)
        places[i] = run.before + i;
    struct session_spec spec = {.job = &run.spec,
                                .suite = run.modules,
                                .suite_count = run.module_count,
                                .modules = places,
                                .module_count = run.module_count - run.before,
                                .whole_ms = run.whole_ms,
                                .is_from_start = run.is_from_start,
                                .has_given_tests = run.has_given_tests || run.spec.given};
    run.session = session_start(run.base, run.engine, &spec, &session_callbacks, NULL);
    run.look = event_new(run.base, -1, EV_PERSIST, on_look, run.session);
    event_add(run.look, &(struct timeval){.tv_usec = 100000});
    free(places);
    if (run.cancel_ms > 0)
        event_base_once(run.base, -1, EV_TIMEOUT, on_cancel_all, run.session,
                        &(struct timeval){run.cancel_ms / 1000, run.cancel_ms % 1000 * 1000});
}

static enum job_kind kind_of(const char *name)
{
    static const char *const names[] = {"run", "discover", "compile", "describe"};
    for (unsigned i = 0; i < countof(names); i++) {
        if (strcmp(name, names[i]) == 0)
            return (enum job_kind)i;
    }
    fprintf(stderr, "job-run: kind %s\n", name);
    exit(2);
}

static bool take_number(const char *name, const char *value)
{
    const struct {
        const char *name;
        uint64_t *to;
    } numbers[] = {
        {"--wall-ms", &run.spec.limits.wall_ms},
        {"--cpu-ms", &run.spec.limits.cpu_ms},
        {"--memory", &run.spec.limits.memory_bytes},
        {"--tmp", &run.spec.limits.tmp_bytes},
        {"--output-bytes", &run.spec.limits.output_bytes},
        {"--processes", &run.spec.limits.processes},
        {"--seed", &run.given.seed},
    };
    for (size_t i = 0; i < countof(numbers); i++) {
        if (strcmp(name, numbers[i].name) == 0) {
            *numbers[i].to = strtoull(value, NULL, 10);
            return true;
        }
    }
    return false;
}

/* "test_add=2000", "@slow=500" */
static void take_points(const char *value)
{
    size_t len = strcspn(value, "=");
    const char *name = keep(mem_strndup(value, len));
    run.points[run.given.point_count++] = (struct job_points){
        .test = *name == '@' ? NULL : name,
        .marker = *name == '@' ? name + 1 : NULL,
        .milli = (uint32_t)atoi(value + len + 1),
    };
}

static bool take_given(const char *name, const char *value)
{
    if (strcmp(name, "--test-timeout-ms") == 0)
        run.given.test_timeout_ms = (uint32_t)atoi(value);
    else if (strcmp(name, "--import-ms") == 0)
        run.given.import_ms = (uint32_t)atoi(value);
    else if (strcmp(name, "--given-file") == 0)
        run.files[run.given.file_count++] = value;
    else if (strcmp(name, "--points") == 0)
        take_points(value);
    else
        return false;
    return true;
}

static const char *read_file(const char *path, size_t *len)
{
    struct err err = ERR_INIT;
    owned_buf bytes = BUF_INIT;
    if (file_read(path, 1 << 20, &bytes, &err) != 0) {
        fprintf(stderr, "job-run: %s\n", err.text);
        exit(2);
    }
    *len = bytes.len;
    return keep(buf_steal(&bytes));
}

static void take_script(const char *path)
{
    run.script.name = strrchr(path, '/') + 1;
    run.script.source = read_file(path, &run.script.source_len);
    run.script.args = run.spec.args;
    run.script.kept_bytes = 1 << 20;
    run.spec.kind = JOB_SCRIPT;
    run.spec.script = &run.script;
}

static bool take_text(const char *name, const char *value, struct engine_config *config)
{
    struct job_environment *environment = &run.spec.environment;
    if (strcmp(name, "--runtime") == 0)
        config->runtime_dir = value;
    else if (strcmp(name, "--python") == 0)
        environment->python = value;
    else if (strcmp(name, "--env") == 0)
        environment->dir = value;
    else if (strcmp(name, "--bind") == 0)
        run.binds[environment->bind_count++] = (struct job_bind){value, value};
    else if (strcmp(name, "--tree") == 0 || strcmp(name, "--layer") == 0)
        run.spec.layers[run.spec.layer_count++] = value;
    else if (strcmp(name, "--project") == 0)
        run.spec.project = value;
    else if (strcmp(name, "--output") == 0)
        run.spec.output_dir = value;
    else if (strcmp(name, "--arg") == 0)
        run.spec.args[run.spec.arg_count++] = value;
    else if (strcmp(name, "--script") == 0)
        take_script(value);
    else if (strcmp(name, "--input") == 0) {
        run.script.input = read_file(value, &run.script.input_len);
    } else if (strcmp(name, "--module") == 0)
        run.modules[run.module_count++] = value;
    else if (strcmp(name, "--variable") == 0)
        run.variables[run.spec.asked.variable_count++] = value;
    else if (strcmp(name, "--taken") == 0)
        run.taken[run.taken_count++] = value;
    else
        return false;
    return true;
}

static void take_options(int argc, char **argv, struct engine_config *config)
{
    for (int i = 1; i < argc; i++) {
        const char *name = argv[i];
        if (strcmp(name, "--unsandboxed") == 0) {
            config->isolation = ENGINE_UNSANDBOXED;
            continue;
        }
        if (strcmp(name, "--cold") == 0) {
            config->fork_server = false;
            continue;
        }
        if (strcmp(name, "--apart") == 0) {
            run.script.is_stderr_apart = true;
            continue;
        }
        if (strcmp(name, "--given") == 0) {
            run.spec.given = &run.given;
            continue;
        }
        if (strcmp(name, "--serve") == 0) {
            run.serves = true;
            continue;
        }
        if (strcmp(name, "--together") == 0) {
            run.together = true;
            continue;
        }
        if (strcmp(name, "--wanted") == 0) {
            run.is_wanted = true;
            continue;
        }
        if (strcmp(name, "--graded") == 0) {
            run.has_given_tests = true;
            continue;
        }
        if (strcmp(name, "--from-start") == 0) {
            run.is_from_start = true;
            continue;
        }
        if (strcmp(name, "--strict") == 0) {
            run.spec.asked.is_strict = true;
            continue;
        }
        if (strcmp(name, "--no-preload") == 0) {
            run.spec.asked.avoids_preload = true;
            continue;
        }
        if (strcmp(name, "--undivided") == 0) {
            run.spec.asked.is_undivided = true;
            continue;
        }
        if (strcmp(name, "--own-plugins") == 0) {
            run.given.loads_own_plugins = true;
            continue;
        }
        if (strcmp(name, "--has-settings") == 0) {
            run.given.has_settings = true;
            continue;
        }
        const char *value = ++i < argc ? argv[i] : "";
        if (strcmp(name, "--kind") == 0)
            run.spec.kind = kind_of(value);
        else if (strcmp(name, "--slots") == 0)
            run.slots = (unsigned)atoi(value);
        else if (strcmp(name, "--preload-bytes") == 0)
            config->preload_bytes = (uint64_t)atol(value);
        else if (strcmp(name, "--preload-idle-ms") == 0)
            config->preload_idle_ms = (uint64_t)atol(value);
        else if (strcmp(name, "--before") == 0)
            run.before = (size_t)atol(value);
        else if (strcmp(name, "--whole-ms") == 0)
            run.whole_ms = (uint32_t)atol(value);
        else if (strcmp(name, "--cancel-ms") == 0)
            run.cancel_ms = atol(value);
        else if (!take_number(name, value) && !take_text(name, value, config) &&
                 !take_given(name, value)) {
            fprintf(stderr, "job-run: unknown option %s\n", name);
            exit(2);
        }
    }
}

static void run_all(void)
{
    run.script.arg_count = run.spec.arg_count;
    if (run.spec.kind != JOB_RUN)
        run.modules[run.module_count++] = "";
    if (run.together)
        start_session();
    else
        start_more();
    if (run.together || run.running > 0)
        event_base_dispatch(run.base);
}

#define OPTIONS_MAX 40100

static void serve(struct engine_config *config)
{
    static char *options[OPTIONS_MAX];
    typeof(run) *first = keep(mem_dup(&run, sizeof run));
    char *line = NULL;
    size_t room = 0;
    for (ssize_t len; (len = getline(&line, &room, stdin)) > 0; line = NULL, room = 0) {
        int count = 1;
        line[len - 1] = '\0';
        char *rest = keep(line);
        for (char *word; count < OPTIONS_MAX && (word = strsep(&rest, "\x1f"));)
            options[count++] = word;
        run = *first;
        take_options(count, options, config);
        run_all();
        puts(".");
        fflush(stdout);
    }
    free(line);
}

int main(int argc, char **argv)
{
    if (argc > 2 && strcmp(argv[1], "--helper") == 0 && strcmp(argv[2], "jail") == 0)
        return helper_jail_main(argc, argv);
    struct err err = ERR_INIT;
    char self[PATH_MAX] = "";
    if (readlink("/proc/self/exe", self, sizeof(self) - 1) < 0)
        return 2;
    struct engine_config config = {
        .isolation = ENGINE_JAILED,
        .fork_server = true,
        .helper = self,
    };
    run.spec = (struct job_spec){.project = "project", .limits = JOB_LIMITS_DEFAULT};
    run.spec.environment.key = "test";
    run.given =
        (struct job_given){.points = run.points, .files = run.files, .seed = 1};
    run.spec.environment.binds = run.binds;
    run.spec.asked.variables = run.variables;
    take_options(argc, argv, &config);
    if (run.spec.environment.dir && config.isolation == ENGINE_JAILED)
        run.binds[run.spec.environment.bind_count++] =
            (struct job_bind){run.spec.environment.dir, "/env"};
    log_setup(LOG_LEVEL_WARN, false);
    run.base = event_base_new();
    run.engine = engine_new(run.base, &config, &err);
    if (!run.engine) {
        fprintf(stderr, "job-run: %s\n", err.text);
        return 2;
    }
    if (run.serves)
        serve(&config);
    else
        run_all();
    engine_free(run.engine);
    event_base_free(run.base);
    while (kept_count > 0)
        free(kept[--kept_count]);
    free(kept);
    return 0;
}

/* node: a node's life, from its options to its exit code. */
#include "node/node.h"

#include "node/address.h"
#include "node/machine.h"
#include "node/node_inner.h"
#include "node/restart.h"
#include "node/store/probe.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/log_writer.h"
#include "proto/base/mem.h"
#include "proto/base/new_folder.h"

#include <event2/event.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define EXIT_USAGE     4
#define EXIT_TRY_AGAIN 75
#define EXIT_CONFIG    78
#define HELP_WIDTH     80
#define CLOSE_SHARE    6    /* the last sixth of --drain-timeout is for the open requests */
#define LEAVE_MS       2000 /* for telling the peers, after --drain-timeout */
#define ADDRESS_WAIT_S 60
#define LIFE_MIN_MS    5000 /* between restarts, for a store that fails again at once */

/* Besides exit codes, run() has these results. */
enum { RUN_RESTART = -1, RUN_AWAIT_ROOM = -2 };

static void print_failure(const char *text)
{
    owned_mem char *line = mem_printf("testmesh node: %s\n", text);
    log_writer_print(STDERR_FILENO, line);
}

/* ---- running --------------------------------------------------------------------------------- */

static void stop_loop(struct node *self) { event_base_loopbreak(self->base); }

static void on_left(void *arg) { stop_loop(arg); }

static void start_timer(struct event *timer, uint64_t ms)
{
    struct timeval timeout = {.tv_sec = (time_t)(ms / 1000),
                              .tv_usec = (suseconds_t)(ms % 1000) * 1000};
    event_add(timer, &timeout);
}

static void leave_mesh(struct node *self)
{
    if (self->is_leaving)
        return;
    self->is_leaving = true;
    start_timer(self->drain_timer, LEAVE_MS);
    if (self->has_abandoned)
        stop_loop(self);
    else
        host_leave(self->host, on_left, self);
}

static void on_served_out(void *arg)
{
    struct node *self = arg;
    self->is_served_out = true;
    if (self->is_handed_over || self->has_abandoned)
        leave_mesh(self);
}

static void close_server(struct node *self)
{
    if (self->api->is_closing)
        return;
    http_server_drain(self->server, on_served_out, self);
    api_close(self->api);
}

static void on_close_timeout(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    close_server(arg);
}

static void on_handed_over(void *arg)
{
    struct node *self = arg;
    uint32_t scarce = host_scarce(self->host, host_self(self->host)).count;
    if (scarce > 0)
        log_warn("too_few_copies", "evaluations=%u keep the data folder until the mesh is whole",
                 (unsigned)scarce);
    struct mesh_hand_over hand_over = host_hand_over(self->host);
    if (hand_over.stage == MESH_UNVERIFIED)
        log_info("copies_not_hashed",
                 "evaluations=%zu use `testmesh leave` before you delete the data folder",
                 hand_over.remaining);
    log_info("node_drained", "all modules have finished");
    self->is_handed_over = true;
    close_server(self);
    if (self->is_served_out)
        leave_mesh(self);
}

static void on_drain_timeout(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct node *self = arg;
    if (self->is_leaving) {
        stop_loop(self);
        return;
    }
    size_t unverified = host_unverified(self->host);
    log_warn("drain_timeout",
             "not_handed_over=%zu not_verified=%zu unfinished modules run again after a restart",
             host_unconfirmed(self->host) - unverified, unverified);
    leave_mesh(self);
}

static void start_drain_timer(struct node *self)
{
    uint64_t ms = self->options.drain_timeout_ms;
    start_timer(self->close_timer, ms - ms / CLOSE_SHARE);
    start_timer(self->drain_timer, ms);
}

/* Hashing a large store takes any time, so --drain-timeout counts from the last progress. */
static void extend_drain(struct node *self)
{
    struct mesh_hand_over now = host_hand_over(self->host);
    if (now.stage == self->hand_over.stage && now.remaining >= self->hand_over.remaining)
        return;
    self->hand_over = now;
    start_drain_timer(self);
}

static void drain(struct node *self, const char *why)
{
    if (self->is_draining) {
        self->must_restart = false;
        stop_loop(self);
        return;
    }
    self->is_draining = true;
    log_info("node_draining", "why=%s", why);
    api_drain(self->api);
    start_drain_timer(self);
    if (self->has_abandoned)
        close_server(self);
    else
        host_prepare_leave(self->host, self->must_verify, on_handed_over, self);
}

void node_on_leave_wanted(void *arg, bool must_verify)
{
    struct node *self = arg;
    if (must_verify && self->is_draining) /* A repeated `testmesh leave` only watches. */
        return;
    self->must_verify = must_verify;
    drain(self, "operator");
    self->hand_over = host_hand_over(self->host);
}

static void leave_if_idle(struct node *self)
{
    struct mesh_load load = host_load(self->host);
    uint64_t now_ms = clock_mono_ms();
    uint64_t limit_ms = self->options.exit_when_idle_ms;
    self->has_joined = self->has_joined || host_count_full(self->host) > 0;
    if (load.running + load.preparing > 0 || load.started != self->started)
        self->busy_ms = now_ms;
    self->started = load.started;
    if (self->is_draining || limit_ms == 0 || now_ms - self->busy_ms < limit_ms)
        return;
    if (!self->has_joined) {
        const char *upgrade = host_upgrade_advice(self->host);
        self->exit_code = EXIT_TRY_AGAIN;
        print_failure(
            upgrade ? upgrade : "no full node has answered: check --join, --key-file and --cluster");
    }
    drain(self, "idle");
}

void node_on_exit_wanted(void *arg, const char *why)
{
    struct node *self = arg;
    self->exit_code = EXIT_CONFIG;
    print_failure(
        strcmp(why, "copied-node") == 0
            ? "another process uses the identity of this data folder, perhaps from a copy of "
              "it: delete node.a.json and node.b.json from the copy"
            : "the identity of this data folder is exhausted: start with a new folder");
    stop_loop(self);
}

static void on_signal(evutil_socket_t number, short what, void *arg)
{
    (void)what;
    if (number == SIGHUP)
        log_info("signal_ignored", "SIGHUP has no effect; SIGTERM stops the node");
    else
        drain(arg, number == SIGTERM ? "SIGTERM" : "SIGINT");
}

static bool has_terminal(void)
{
    owned_fd int terminal = open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    return terminal >= 0;
}

static void on_probed(void *arg, bool can_write)
{
    struct node *self = arg;
    self->is_probing = false;
    if (!can_write || self->is_draining || !self->is_running)
        return;
    self->must_restart = true;
    drain(self, "restart");
}

static void probe_for_restart(struct node *self)
{
    if (self->is_probing || !restart_is_allowed(&self->options) ||
        clock_mono_ms() - self->began_ms < LIFE_MIN_MS)
        return;
    self->is_probing = true;
    probe_store(self->store, on_probed, self);
}

/* A store that failed stays failed: what is acknowledged is safe on disk, and the node restarts
 * when the disk takes writes again. Until then the others do what this node had to. */
static void on_store_check(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct node *self = arg;
    const char *why = NULL;
    if (self->has_abandoned) {
        probe_for_restart(self);
        return;
    }
    if (self->must_verify && !self->is_leaving)
        extend_drain(self);
    if (self->options.worker)
        leave_if_idle(self);
    if (host_count_full(self->host) <= 1) /* with peers, the mesh says when all of them were asked */
        repair_step(&self->repair, self->store);
    if (self->is_draining || store_writable(self->store, &why))
        return;
    log_error("store_failed", "%s", why ? why : "the store is not writable");
    self->has_abandoned = true;
    host_leave(self->host, NULL, self);
}

static void add_events(struct node *self)
{
    lag_start(&self->lag, self->base, (enum log_level)self->options.log_level == LOG_LEVEL_DEBUG);
    static const int numbers[] = {SIGTERM, SIGINT, SIGHUP};
    for (size_t i = 0; i < countof(numbers); i++) {
        if (numbers[i] == SIGHUP && has_terminal()) /* the node ends with its terminal */
            continue;
        self->signals[i] = evsignal_new(self->base, numbers[i], on_signal, self);
        evsignal_add(self->signals[i], NULL);
    }
    if (!self->options.no_tests)
        slots_start(&self->slots, self->base, self->host, self->engine);
    self->busy_ms = clock_mono_ms();
    self->drain_timer = evtimer_new(self->base, on_drain_timeout, self);
    self->close_timer = evtimer_new(self->base, on_close_timeout, self);
    self->store_check = event_new(self->base, -1, EV_PERSIST, on_store_check, self);
    event_add(self->store_check, &(struct timeval){.tv_sec = 1});
}

static void put_slots(const struct pace *pace, struct buf *out)
{
    buf_printf(out, "  slots      %u", pace->least);
    if (pace->most > pace->least)
        buf_printf(out, ", and up to %u while modules sleep or wait", pace->most);
    buf_printf(out, "\n");
}

/* For a user on this machine, from which the advertised address may be unreachable. */
static void put_next(const char *listen, uint16_t port, struct buf *out)
{
    const char *loopback = listen[0] == '[' ? "[::1]:" : "127.0.0.1:";
    owned_mem char *address =
        address_with_port(address_is_wildcard(listen) ? loopback : listen, port);
    buf_printf(out, "  next       testmesh run PATH --node http://%s\n", address);
}

static void put_banner(const struct node *self, struct buf *out)
{
    const char *warning = env_store_warning(self->envs);
    buf_printf(out, "testmesh %s\n", TESTMESH_VERSION);
    buf_printf(out, "  address    http://%s\n", self->address);
    buf_printf(out, "  data       %s\n", self->options.data);
    if (self->options.no_tests)
        buf_printf(out, "  slots      none: workers or other nodes run the tests\n");
    else
        put_slots(&self->slots.pace, out);
    buf_printf(out, "  python     %s\n", self->pythons);
    buf_printf(out, "  installer  %s\n", env_store_installer(self->envs));
    buf_printf(out, "  sandbox    %s\n",
               self->is_sandboxed ? self->jail.text : "none: tests run without a sandbox");
    if (!self->is_sandboxed)
        unsandboxed_describe(&self->unsandboxed, out);
    if (node_options_forbid_peers(&self->options))
        buf_puts(out, "  peers      none: a node with tokens needs --key-file to have peers or "
                      "workers\n");
    if (warning)
        buf_printf(out, "  note       %s\n", warning);
    if (self->options.worker)
        buf_printf(out, "  role       worker: send evaluations to a full node\n");
    else
        put_next(self->options.listen.items[0], self->port, out);
}

/* `run`, `check` and `dev` show this text too, so it names no option without its command. */
static void print_sandbox_advice(const struct node *self)
{
    if (self->jail.advice[0] == '\0')
        return;
    owned_mem char *line = mem_printf("%s\n", self->jail.advice);
    log_writer_print(STDERR_FILENO, line);
    if (self->options.require_isolation == OPTIONS_ISOLATION_NONE)
        log_writer_print(
            STDERR_FILENO,
            "Code that you trust can run without a sandbox: set TESTMESH_ALLOW_UNSANDBOXED=1,\n"
            "or start `testmesh node --allow-unsandboxed`.\n");
}

static const char *find_missing_address(const struct node_options *options)
{
    for (size_t i = 0; i < options->listen.count; i++)
        if (address_is_missing(options->listen.items[i]))
            return options->listen.items[i];
    /* Without a key, no address but loopback will ever do for --mesh. */
    return options->mesh && options->key_file && address_is_missing(options->mesh) ? options->mesh
                                                                                   : NULL;
}

/* After a boot, DHCP or a VPN may add an address late. Returns whether all of them exist. */
static bool await_addresses(const struct node_options *options)
{
    const char *missing = find_missing_address(options);
    if (missing)
        log_warn("address_missing", "address=%s this machine does not have it: waiting up to %d s",
                 missing, ADDRESS_WAIT_S);
    for (int waited_s = 0; missing && waited_s < ADDRESS_WAIT_S; waited_s++) {
        sleep(1);
        missing = find_missing_address(options);
    }
    if (!missing)
        return true;
    owned_mem char *text =
        mem_printf("cannot listen on %s: this machine has no such address", missing);
    print_failure(text);
    return false;
}

static int run(struct node *self, bool *has_started)
{
    struct err err = ERR_INIT;
    owned_buf banner = BUF_INIT;
    /* The disk is probed before and after, because it may fill or empty during the start. */
    bool was_full = probe_is_full(self->options.data);
    if (node_assemble(self, &err)) {
        if (err.code != ERR_INVALID && err.code != ERR_CONFLICT &&
            restart_is_allowed(&self->options) && (was_full || probe_is_full(self->options.data))) {
            log_warn("disk_full", "the node starts when there is room: %s", err.text);
            return RUN_AWAIT_ROOM;
        }
        print_failure(err.text);
        print_sandbox_advice(self);
        return err.code == ERR_INVALID ? EXIT_USAGE : 1;
    }
    *has_started = true;
    add_events(self);
    put_banner(self, &banner);
    log_writer_print(STDOUT_FILENO, buf_str(&banner));
    log_info("node_ready", "address=http://%s slots=%u", self->address,
             host_load(self->host).slots);
    repair_begin(&self->repair, self->store);
    self->is_running = true;
    event_base_dispatch(self->base);
    self->is_running = false;
    if (self->must_restart && self->exit_code == 0)
        return RUN_RESTART;
    return store_writable(self->store, NULL) ? self->exit_code : EXIT_TRY_AGAIN;
}

/* Runs a node from its start to its exit code. Does not return if the node restarts. */
static int live(struct node *self, int argc, char **argv)
{
    struct new_folder data;
    bool has_started = false;
    owned_mem char *program = machine_program(); /* now, since an upgrade may replace the file */
    owned_mem char *folder = mem_strdup(self->options.data); /* a worker changes the option */
    new_folder_make(&data, folder, self->options.worker ? 0755 : 0700);
    if (self->options.worker)
        data.owns_content = false; /* other workers may keep their folders in it */
    int code = run(self, &has_started);
    if (code < 0)
        restart_hold_signals();
    node_dismantle(self);
    if (!has_started)
        new_folder_undo(&data);
    new_folder_fini(&data);
    if (code >= 0)
        return code;
    if (code == RUN_AWAIT_ROOM && !restart_await_room(folder, &self->options.listen))
        return 0;
    restart_exec(program, argc, argv);
    return EXIT_TRY_AGAIN;
}

int node_main(int argc, char **argv)
{
    struct node *self = mem_new(sizeof *self);
    struct err err = ERR_INIT;
    bool help = false;
    if (node_options_load(&self->options, argc - 1, argv + 1, &help, &err)) {
        fprintf(stderr, "testmesh node: %s\n", err.text);
        free(self);
        return EXIT_USAGE;
    }
    if (help) {
        owned_buf text = BUF_INIT;
        opt_help(&node_option_table, HELP_WIDTH, &text);
        fputs(buf_str(&text), stdout);
        free(self);
        return 0;
    }
    signal(SIGPIPE, SIG_IGN);
    machine_raise_descriptors();
    machine_raise_priority();
    umask(022);
    log_setup((enum log_level)self->options.log_level,
              self->options.log_format == OPTIONS_LOG_JSON ||
                  (self->options.log_format == OPTIONS_LOG_AUTO && !isatty(2)));
    log_writer_start();
    int code = await_addresses(&self->options) ? live(self, argc, argv) : EXIT_TRY_AGAIN;
    log_writer_flush();
    node_options_fini(&self->options);
    free(self);
    return code;
}

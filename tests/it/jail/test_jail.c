/* What a plain jail can and cannot do, and how it ends, on the real kernel. */
#include "fixture.h"
#include "runner/jail/jail_inner.h"

static const struct jail_targets no_targets = {.filter = -1, .gate = -1};

/* Runs Python code as the only program of a plain jail. */
static void run_plain(const char *code, struct child_limits limits, struct outcome *outcome)
{
    const char *argv[] = {python, "-I", "-c", code, NULL};
    struct jail_spec spec = {.argv = argv, .binds = binds, .bind_count = python_binds()};
    run(spec, (struct child_spec){.limits = limits}, outcome);
}

static void a_plain_jail_is_uid_1000_without_capabilities(void **unused)
{
    (void)unused;
    need_tier_a();
    owned_outcome outcome;
    run_plain("import os\n"
              "print(os.getuid(), os.getgid(), os.getcwd(), os.uname().nodename)\n"
              "print([l.split()[1] for l in open('/proc/self/status') if l.startswith('CapEff')])\n"
              "print(sorted(os.environ))\n",
              (struct child_limits){0}, &outcome);
    if (!strstr(buf_str(&outcome.result.out), "1000 1000 /tmp testmesh\n['0000000000000000']\n"
                                              "['HOME', 'LANG', 'LOGNAME', 'PATH', 'PWD', "
                                              "'TMPDIR', 'USER']\n"))
        fail_msg("%s%s", buf_str(&outcome.result.out), buf_str(&outcome.result.err));
}

static void a_plain_jail_is_filtered(void **unused)
{
    (void)unused;
    need_tier_a();
    owned_outcome outcome;
    run_plain("import ctypes\nc = ctypes.CDLL(None, use_errno=True)\n"
              "print(c.unshare(0x10000000), ctypes.get_errno())\n"
              "print(c.ptrace(16, 1, 0, 0), ctypes.get_errno())\n",
              (struct child_limits){0}, &outcome);
    assert_string_equal(buf_str(&outcome.result.out), "-1 1\n-1 1\n");
}

static void a_writable_bind_is_written_and_others_are_not(void **unused)
{
    (void)unused;
    need_tier_a();
    owned_mem char *out = mem_printf("%s/out", folder);
    owned_mem char *file = mem_printf("%s/out/made", folder);
    assert_int_equal(mkdir(out, 0777), 0);
    assert_int_equal(chmod(out, 0777), 0);
    const char *argv[] = {"/bin/sh", "-c", "echo x > /out/made; echo x > /in/made; true", NULL};
    struct jail_bind both[] = {{.source = out, .target = "/out", .writable = true},
                               {.source = project, .target = "/in"},
                               {.source = "/nonexistent/absent", .optional = true}};
    owned_outcome outcome;
    run((struct jail_spec){.argv = argv, .binds = both, .bind_count = 3}, (struct child_spec){0},
        &outcome);
    assert_true(file_exists(file));
    assert_non_null(strstr(buf_str(&outcome.result.err), "Read-only file system"));
    assert_int_equal(outcome.result.verdict.code, 0);
}

static void a_source_that_is_absent_is_named(void **unused)
{
    (void)unused;
    const char *argv[] = {"/bin/true", NULL};
    struct jail_bind bind = {.source = "/nonexistent/absent"};
    struct jail_spec spec = {
        .argv = argv, .runtime_dir = runtime, .helper = self, .binds = &bind, .bind_count = 1};
    struct jail_command command;
    struct err err = ERR_INIT;
    assert_int_equal(jail_command_make(&spec, &no_targets, &command, &err), ERR_NOT_FOUND);
    assert_non_null(strstr(err.text, "/nonexistent/absent"));
}

static void variables_for_the_linker_are_refused(void **unused)
{
    (void)unused;
    const char *argv[] = {"/bin/true", NULL};
    const char *envp[] = {"A=b", "LD_PRELOAD=/tmp/x.so", NULL};
    struct jail_spec spec = {.argv = argv, .runtime_dir = runtime, .helper = self, .envp = envp};
    struct jail_command command;
    struct err err = ERR_INIT;
    assert_int_equal(jail_command_make(&spec, &no_targets, &command, &err), ERR_INVALID);
}

/* True when some process has `mark` among its arguments. */
static bool is_alive(const char *mark)
{
    glob_t found;
    bool is_there = false;
    assert_int_equal(glob("/proc/[0-9]*/cmdline", 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc && !is_there; i++) {
        owned_buf line = BUF_INIT;
        if (file_read(found.gl_pathv[i], 1 << 20, &line, NULL) == 0 && line.len)
            is_there = memmem(line.data, line.len, mark, strlen(mark)) != NULL;
    }
    globfree(&found);
    return is_there;
}

/* The kernel takes the rest of a namespace down on its own time; a survivor sleeps for 60 s. */
static bool goes(const char *mark)
{
    uint64_t began = clock_mono_ms();
    while (is_alive(mark) && clock_mono_ms() - began < 30000)
        usleep(20000);
    return !is_alive(mark);
}

static void daemons_that_ignore_signals_go_with_the_jail(void **unused)
{
    (void)unused;
    need_tier_a();
    char mark[32];
    snprintf(mark, sizeof mark, "mark-%d-a", (int)getpid());
    owned_mem char *with_mark =
        mem_printf("import os, sys, time, signal\n"
                   "if os.fork() == 0:\n"
                   "  os.setsid()\n"
                   "  for s in (1, 2, 3, 15): signal.signal(s, signal.SIG_IGN)\n"
                   "  if os.fork() == 0:\n"
                   "    os.execv(sys.executable, ['%s', '-c', 'import time; time.sleep(9999)'])\n"
                   "  time.sleep(9999)\n"
                   "time.sleep(9999)\n",
                   mark);
    owned_outcome outcome;
    run_plain(with_mark, (struct child_limits){.wall_ms = 700}, &outcome);
    assert_int_equal(outcome.result.verdict.kind, SUPERVISE_LIMITED);
    assert_int_equal(outcome.result.verdict.limit, SUPERVISE_LIMIT_WALL);
    assert_int_equal(outcome.result.verdict.allowed, 700);
    assert_true(goes(mark));
}

static void a_cpu_hog_meets_its_limit(void **unused)
{
    (void)unused;
    need_tier_a();
    owned_outcome outcome;
    run_plain("import os\nos.fork()\nwhile True: pass\n", (struct child_limits){.cpu_ms = 600},
              &outcome);
    assert_int_equal(outcome.result.verdict.kind, SUPERVISE_LIMITED);
    assert_int_equal(outcome.result.verdict.limit, SUPERVISE_LIMIT_CPU);
    assert_true(outcome.result.verdict.used > 600);
}

static void a_memory_hog_is_noticed_without_a_cgroup(void **unused)
{
    (void)unused;
    need_tier_a();
    owned_outcome outcome;
    run_plain("import time\nx = []\nfor i in range(100):\n"
              "  x.append(bytearray(b'x') * (8 << 20)); time.sleep(0.02)\n",
              (struct child_limits){.memory_bytes = 128 << 20}, &outcome);
    assert_int_equal(outcome.result.verdict.limit, SUPERVISE_LIMIT_MEMORY);
    assert_true(outcome.result.verdict.used > outcome.result.verdict.allowed);
}

static void a_memory_hog_is_told_by_the_cgroups_counter(void **unused)
{
    (void)unused;
    need_tier_a();
    struct cgroup_root root;
    cgroup_find(&root, "testmesh-test");
    if (root.kind == CGROUP_NONE) {
        print_message("SKIP: %s\n", root.why);
        skip();
    }
    struct cgroup group;
    struct err err = ERR_INIT;
    assert_int_equal(cgroup_open(&group, &root, 0, &err), 0);
    const char *argv[] = {python, "-I", "-c", "x = bytearray(b'x') * (512 << 20)", NULL};
    owned_outcome outcome;
    run((struct jail_spec){.argv = argv, .binds = binds, .bind_count = python_binds()},
        (struct child_spec){.cgroup = &group, .limits.memory_bytes = 64 << 20}, &outcome);
    assert_int_equal(outcome.result.verdict.kind, SUPERVISE_LIMITED);
    assert_int_equal(outcome.result.verdict.limit, SUPERVISE_LIMIT_MEMORY);
    assert_int_equal(outcome.result.verdict.allowed, 64 << 20);
    assert_true(cgroup_is_empty(&group));

    /* The same group serves the next, which does no wrong. */
    argv[3] = "print('fine')";
    owned_outcome next;
    run((struct jail_spec){.argv = argv, .binds = binds, .bind_count = python_binds()},
        (struct child_spec){.cgroup = &group, .limits.memory_bytes = 64 << 20}, &next);
    assert_int_equal(next.result.verdict.kind, SUPERVISE_EXITED);
    assert_int_equal(next.result.verdict.code, 0);
    cgroup_close(&group);
    cgroup_root_remove(&root);
    assert_false(file_exists(root.memory));
}

/* What a process that should be gone is doing. */
static void show_alive(const char *mark)
{
    owned_mem char *command =
        mem_printf("for p in /proc/[0-9]*; do tr '\\0' ' ' <$p/cmdline 2>/dev/null | "
                   "grep -- '%s' && grep -E 'State|PPid|NSpid|SigPnd|ShdPnd' $p/status && "
                   "cat $p/wchan && echo; done",
                   mark);
    (void)!system(command);
}

/* Starts a jail below a supervisor of its own, kills that after a while, and gives the rest what
 * a machine with too much to do may need. */
static void kill_supervisor_after(useconds_t pause_us, bool wait_for_it)
{
    static int round;
    char mark[32];
    snprintf(mark, sizeof mark, "mark-%d-b%d-", (int)getpid(), round++);
    pid_t supervisor = fork();
    if (supervisor == 0) {
        const char *argv[] = {"/bin/sh", "-c",
                              "trap '' TERM HUP INT; setsid sleep 60 & sleep 60 & echo on; wait",
                              mark, NULL};
        owned_outcome outcome;
        run((struct jail_spec){.argv = argv}, (struct child_spec){0}, &outcome);
        _exit(0);
    }
    for (int i = 0; wait_for_it && i < 1500 && !is_alive(mark); i++)
        usleep(20000);
    assert_true(!wait_for_it || is_alive(mark));
    usleep(pause_us);
    kill(supervisor, SIGKILL);
    waitpid(supervisor, NULL, 0);
    if (!goes(mark))
        show_alive(mark);
    assert_false(is_alive(mark));
}

static void killing_the_supervisor_leaves_nothing(void **unused)
{
    (void)unused;
    need_tier_a();
    kill_supervisor_after(0, true);
    kill_supervisor_after(300000, true);
}

/* bubblewrap by itself has a gap here: see jail_helper.c. */
static void nor_does_a_kill_while_the_jail_is_being_made(void **unused)
{
    (void)unused;
    need_tier_a();
    for (useconds_t pause_us = 1000; pause_us < 60000; pause_us += 2000)
        kill_supervisor_after(pause_us, false);
}

/* The node died before its helper could ask who its parent is. */
static void a_helper_of_another_parent_starts_nothing(void **unused)
{
    (void)unused;
    need_tier_a();
    struct err err = ERR_INIT;
    const char *argv[] = {"/bin/echo", "alive", NULL};
    const struct jail_spec spec = {.runtime_dir = runtime, .helper = self, .argv = argv};
    struct event_base *base = event_base_new();
    for (int is_other = 0; is_other < 2; is_other++) {
        struct jail_command command;
        owned_outcome outcome = {.is_over = false};
        assert_int_equal(jail_command_make(&spec, &no_targets, &command, &err), 0);
        if (is_other) {
            free(command.argv[4]);
            command.argv[4] = mem_printf("%d", (int)getppid());
        }
        const struct child_spec child = {.argv = (const char *const *)command.argv,
                                         .envp = (const char *const *)command.envp,
                                         .out = {.kind = CHILD_COLLECT, .head_bytes = 100},
                                         .err = {.kind = CHILD_COLLECT, .head_bytes = 100}};
        assert_non_null(child_start(base, &child, on_done, &outcome, &err));
        while (!outcome.is_over)
            event_base_loop(base, EVLOOP_ONCE);
        jail_command_fini(&command);
        assert_string_equal(buf_str(&outcome.result.out), is_other ? "" : "alive\n");
        assert_int_equal(outcome.result.verdict.kind,
                         is_other ? SUPERVISE_SIGNALLED : SUPERVISE_EXITED);
    }
    event_base_free(base);
}

/* As in a container whose engine hides parts of /proc: whoever starts a jail need not know. */
static void where_proc_is_refused_no_jail_asks_for_one(void **unused)
{
    (void)unused;
    need_tier_a();
    const char *const argv[] = {"/bin/ls", "-A", "/proc", NULL};
    struct child_spec child = {.out = {.kind = CHILD_COLLECT, .head_bytes = 4096}};
    for (int is_refused = 1; is_refused >= 0; is_refused--) {
        owned_outcome outcome;
        jail_refuse_proc(is_refused != 0);
        run((struct jail_spec){.argv = argv}, child, &outcome);
        assert_int_equal(outcome.result.verdict.kind, SUPERVISE_EXITED);
        assert_int_equal(outcome.result.verdict.code, 0);
        assert_int_equal(outcome.result.out.len == 0, is_refused);
    }
}

int main(int argc, char **argv)
{
    int code;
    if (is_helper(argc, argv, &code))
        return code;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_plain_jail_is_uid_1000_without_capabilities),
        cmocka_unit_test(a_plain_jail_is_filtered),
        cmocka_unit_test(a_writable_bind_is_written_and_others_are_not),
        cmocka_unit_test(a_source_that_is_absent_is_named),
        cmocka_unit_test(variables_for_the_linker_are_refused),
        cmocka_unit_test(daemons_that_ignore_signals_go_with_the_jail),
        cmocka_unit_test(a_cpu_hog_meets_its_limit),
        cmocka_unit_test(a_memory_hog_is_noticed_without_a_cgroup),
        cmocka_unit_test(a_memory_hog_is_told_by_the_cgroups_counter),
        cmocka_unit_test(killing_the_supervisor_leaves_nothing),
        cmocka_unit_test(nor_does_a_kill_while_the_jail_is_being_made),
        cmocka_unit_test(a_helper_of_another_parent_starts_nothing),
        cmocka_unit_test(where_proc_is_refused_no_jail_asks_for_one),
        cmocka_unit_test(the_same_holds_for_an_unprivileged_user),
    };
    return cmocka_run_group_tests_name("jail", tests, set_up, tear_down);
}

/* Environments that are really built, by uv and by pip, in jails where this machine has them. The
 * packages come from a folder; only pytest itself is downloaded, once. */
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "runner/child/forkserver.h"
#include "runner/env/env.h"
#include "runner/env/probe.h"
#include "runner/jail/jail.h"

#include <event2/event.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include <cmocka.h>

#define ASK_MS 120000
#define FIRST  "uv" /* the store of the first test */

extern char **environ;

static char *top;     /* everything of this test */
static char *links;   /* packages */
static char *runtime; /* jails; NULL where there are none */
static char *self;
static char *uv;
static const char *offline[3];

static struct event_base *base;
static struct env_store *store;
static bool may_leave_out; /* what the next request says of itself */
static const char *leave_out;

/* ---- verbs ---- */

struct answer {
    bool is_there;
    const struct env *env;
    enum blame blame;
    char reason[64];
    char message[2048];
    bool has_log;
};

static void on_answer(void *arg, const struct env *env, const struct env_failure *failure)
{
    struct answer *to = arg;
    to->is_there = true;
    to->env = env;
    if (failure != NULL) {
        to->blame = failure->blame;
        to->has_log = failure->log[0] != '\0';
        snprintf(to->reason, sizeof to->reason, "%s", failure->reason);
        snprintf(to->message, sizeof to->message, "%s", failure->message);
    }
    event_base_loopbreak(base);
}

static void wait_for(struct answer *answer)
{
    uint64_t until = clock_mono_ms() + ASK_MS;
    while (!answer->is_there && clock_mono_ms() < until) {
        struct timeval step = {1, 0};
        event_base_loopexit(base, &step);
        event_base_dispatch(base);
    }
    assert_true(answer->is_there);
}

static struct env_ticket *ask(const char *requirements, struct answer *answer)
{
    *answer = (struct answer){.is_there = false};
    const struct env_request request = {.requirements = requirements,
                                        .name = "test",
                                        .needs_all = !may_leave_out,
                                        .leave_out = leave_out};
    struct env_ticket *ticket = env_acquire(store, &request, on_answer, answer);
    assert_false(answer->is_there); /* never from within */
    return ticket;
}

static struct answer get(const char *requirements)
{
    struct answer answer;
    ask(requirements, &answer);
    wait_for(&answer);
    return answer;
}

static struct answer get_good(const char *requirements)
{
    struct answer answer = get(requirements);
    if (answer.env == NULL)
        fail_msg("%s: %s", answer.reason, answer.message);
    return answer;
}

static struct env_config config_for(const char *dir, enum env_installer installer)
{
    static char path[512];
    snprintf(path, sizeof path, "%s/%s", top, dir);
    return (struct env_config){
        .dir = path,
        .installer = installer,
        .uv = uv,
        .settings = offline,
        .self = self,
        .runtime_dir = runtime,
    };
}

/* Compiling pytest takes longer than the rest of a small build: a new store has what the first one
 * came to. */
static void take_byte_code(const char *dir)
{
    owned_mem char *command = mem_printf("first='%s/" FIRST "/pyc'; to='%s'\n"
                                         "[ -e \"$to\" ] || [ ! -d \"$first\" ] ||"
                                         " { mkdir -m 755 \"$to\" && cp -a \"$first\" \"$to\"; }",
                                         top, dir);
    assert_int_equal(system(command), 0);
}

static void open_store_with(const struct env_config *config)
{
    take_byte_code(config->dir);
    struct err err = ERR_INIT;
    base = event_base_new();
    store = env_store_new(base, config, &err);
    if (store == NULL)
        fail_msg("%s", err.text);
}

static void open_store(const char *dir, enum env_installer installer)
{
    struct env_config config = config_for(dir, installer);
    open_store_with(&config);
}

static int close_store(void **unused)
{
    (void)unused;
    if (store != NULL)
        env_store_free(store);
    if (base != NULL)
        event_base_free(base);
    store = NULL;
    base = NULL;
    return 0;
}

/* What the environment's Python says, seen as a job would see it. */
static void on_said(void *arg, struct child_result *result)
{
    struct buf *out = arg;
    buf_append(out, buf_str(&result->out), result->out.len);
    buf_append(out, buf_str(&result->err), result->err.len);
    event_base_loopbreak(base);
}

static void say(const struct env *env, const char *code, struct buf *out)
{
    struct err err = ERR_INIT;
    struct jail_bind binds[ENV_BINDS_MAX];
    for (size_t i = 0; i < env->bind_count; i++)
        binds[i] = (struct jail_bind){env->binds[i].source, env->binds[i].target, false, false};
    const char *const argv[] = {env->python, "-I", "-c", code, NULL};
    struct child_spec child = {.argv = argv,
                               .out = {.kind = CHILD_COLLECT, .head_bytes = 4096},
                               .err = {.kind = CHILD_COLLECT, .head_bytes = 4096}};
    struct jail_spec jail = {.runtime_dir = runtime,
                             .helper = self,
                             .binds = binds,
                             .bind_count = env->bind_count,
                             .argv = argv};
    struct child *started = runtime != NULL ? jail_start(base, &jail, &child, on_said, out, &err)
                                            : child_start(base, &child, on_said, out, &err);
    if (started == NULL)
        fail_msg("%s", err.text);
    while (out->len == 0)
        event_base_dispatch(base);
}

static void assert_says(const struct env *env, const char *code, const char *wanted)
{
    owned_buf out = BUF_INIT;
    say(env, code, &out);
    if (strstr(buf_str(&out), wanted) == NULL)
        fail_msg("%s: %s", code, buf_str(&out));
}

static size_t count_folders(const char *dir)
{
    owned_mem char *command =
        mem_printf("find '%s/%s' -mindepth 1 -maxdepth 1 -name '[0-9a-f]*' "
                   "-regextype posix-extended -regex '.*/[0-9a-f]{64}' | wc -l",
                   top, dir);
    FILE *from = popen(command, "r");
    size_t count = 0;
    assert_int_equal(fscanf(from, "%zu", &count), 1);
    pclose(from);
    return count;
}

/* ---- stories ---- */

static void build_and_hit(const char *dir, enum env_installer installer)
{
    open_store(dir, installer);
    uint64_t cold = clock_mono_us();
    struct answer first = get_good("plain\n");
    cold = clock_mono_us() - cold;
    assert_false(first.env->hit);
    assert_true(first.env->bytes > 100000);
    assert_says(first.env, "import pytest, plain; print(pytest.__version__, plain.VERSION)",
                first.env->pytest_version);
    assert_says(first.env, "import sys; print(sys.prefix)", first.env->root);
    assert_says(first.env,
                "import os, sys, pytest, _pytest.terminal, _pytest.assertion.rewrite\n"
                "specs = [getattr(m, '__spec__', None) for m in sys.modules.values()]\n"
                "code = [s.cached for s in specs if s and 'site-packages' in (s.cached or '')]\n"
                "print(len(code) > 50, [path for path in code if not os.path.exists(path)])",
                "True []");
    if (runtime != NULL)
        assert_says(first.env, "open('/env/x', 'w')", "Read-only file system");
    struct stat info;
    assert_int_equal(stat(first.env->dir, &info), 0);
    assert_int_equal(info.st_uid, geteuid());

    clock_t began = clock(); /* a turn of another process would be longer than all of it */
    struct answer second = get_good("plain\n");
    uint64_t hit = (uint64_t)(clock() - began) * 1000000 / CLOCKS_PER_SEC;
    assert_ptr_equal(second.env, first.env);
    assert_true(second.env->hit);
    owned_mem char *venv = mem_printf("python3 -m venv --without-pip '%s/venv-%s'", top, dir);
    uint64_t rival = clock_mono_us();
    assert_int_equal(system(venv), 0);
    rival = clock_mono_us() - rival;
    print_message("%s: built in %llu ms; hit / venv --without-pip = %.5f\n",
                  env_store_installer(store), (unsigned long long)cold / 1000,
                  (double)hit / (double)rival);
    assert_true(hit * 10 < rival);
    env_release(store, first.env);
    env_release(store, second.env);
}

static void uv_builds_and_a_hit_is_immediate(void **unused)
{
    (void)unused;
    if (uv == NULL)
        skip();
    build_and_hit(FIRST, ENV_INSTALLER_UV);
}

static void pip_builds_and_a_hit_is_immediate(void **unused)
{
    (void)unused;
    build_and_hit("pip", ENV_INSTALLER_PIP);
}

static void two_requests_cost_one_build(void **unused)
{
    (void)unused;
    open_store("flight", ENV_INSTALLER_AUTO);
    struct answer a;
    struct answer b;
    ask("plain==1.0\n", &a);
    ask("plain==1.0\npytest\n", &b);
    wait_for(&a);
    wait_for(&b);
    assert_non_null(a.env);
    assert_ptr_equal(a.env, b.env);
    assert_int_equal(count_folders("flight"), 1);
}

/* Other words, another order, something that cannot be had: what counts is what comes of them. */
static void lists_that_come_to_the_same_share_one_folder(void **unused)
{
    (void)unused;
    static const char *const lists[] = {"plain\n", "plain>=1\n", "plain==1.0\n",
                                        "plain\npytest>=6\n"};
    struct answer answers[countof(lists)];
    struct env_stats stats;
    if (uv == NULL)
        skip();
    open_store("same", ENV_INSTALLER_UV);
    for (size_t i = 0; i < countof(lists); i++)
        ask(lists[i], &answers[i]);
    for (size_t i = 0; i < countof(lists); i++) {
        wait_for(&answers[i]);
        assert_non_null(answers[i].env);
        assert_string_equal(answers[i].env->dir, answers[0].env->dir);
        assert_string_equal(answers[i].env->key, answers[0].env->key);
    }
    may_leave_out = true;
    struct answer less = get_good("no-such-package-here\nplain\n");
    may_leave_out = false;
    assert_string_equal(less.env->dir, answers[0].env->dir);
    assert_non_null(strstr(less.env->left_out, "no-such-package-here"));
    assert_string_equal(answers[0].env->left_out, "");
    struct answer other = get_good("other\nplain\n");
    assert_string_not_equal(other.env->dir, less.env->dir);
    env_store_stats(store, &stats);
    assert_int_equal(stats.built, 2);
    assert_int_equal(stats.ready, 2);
    assert_int_equal(stats.bytes, less.env->bytes + other.env->bytes);
    close_store(NULL);

    open_store("same", ENV_INSTALLER_UV);
    for (size_t i = 0; i < countof(lists); i++)
        assert_true(get_good(lists[i]).env->hit);
    may_leave_out = true;
    struct answer again = get_good("no-such-package-here\nplain\n");
    may_leave_out = false;
    assert_true(again.env->hit);
    assert_non_null(strstr(again.env->left_out, "no-such-package-here"));
    assert_says(again.env, "import plain; print(plain.VERSION)", "1.0");
}

static void pins_find_what_another_list_came_to(void **unused)
{
    (void)unused;
    if (uv == NULL)
        skip();
    open_store("frozen", ENV_INSTALLER_UV);
    struct answer loose = get_good("plain\n");
    owned_buf freeze = BUF_INIT;
    say(loose.env,
        "from importlib.metadata import distributions as d\n"
        "print(*sorted(f'{x.name.lower()}=={x.version}' for x in d()), sep='\\n')",
        &freeze);
    struct answer frozen = get_good(buf_str(&freeze));
    assert_string_equal(frozen.env->dir, loose.env->dir);
    assert_int_equal(count_folders("frozen"), 1);
}

/* The first one to be built is given up, or fails: those that wait for it do better. */
static void who_waits_for_a_build_does_not_depend_on_it(void **unused)
{
    (void)unused;
    if (uv == NULL)
        skip();
    open_store("dropped", ENV_INSTALLER_UV);
    struct answer first;
    struct answer second;
    struct env_ticket *ticket = ask("fresh\n", &first);
    ask("fresh>=2\n", &second);
    env_cancel(ticket);
    wait_for(&second);
    assert_non_null(second.env);
    assert_false(first.is_there);
    struct answer broken[3];
    static const char *const lists[] = {"broken\n", "broken>=1\n", "broken>0\n"};
    for (size_t i = 0; i < countof(lists); i++)
        ask(lists[i], &broken[i]);
    for (size_t i = 0; i < countof(lists); i++) {
        wait_for(&broken[i]);
        assert_null(broken[i].env);
        assert_string_equal(broken[i].reason, "package-build");
    }
}

static void the_newest_version_is_built_where_it_has_no_wheel(void **unused)
{
    (void)unused;
    open_store("fresh", ENV_INSTALLER_AUTO);
    struct answer got = get_good("fresh\n");
    assert_says(got.env, "import fresh; print(fresh.VERSION)", "2.0");
    owned_mem char *nosy = mem_printf("%s/fresh/cache/nosy", top);
    assert_false(file_exists(nosy)); /* its code ran, and not beside the cache that all share */
    struct answer old = get_good("fresh<2\n");
    assert_says(old.env, "import fresh; print(fresh.VERSION)", "1.0");
    assert_says(old.env, "import glob; print(glob.glob('/env/lib/*/site-packages/nosy.pth'))",
                "[]");
}

static ino_t code_of(const struct env *env, const char *module)
{
    struct stat info;
    owned_mem char *path =
        mem_printf("%s/%s/__pycache__/%s.%s.pyc", env->dir, strstr(env->site_packages, "/lib/"),
                   module, env->interpreter->tag);
    return stat(path, &info) == 0 ? info.st_ino : 0;
}

static int count_code(const char *dir)
{
    owned_mem char *command = mem_printf("find '%s/%s/pyc' -type f 2>/dev/null | wc -l", top, dir);
    FILE *from = popen(command, "r");
    int count = 0;
    assert_int_equal(fscanf(from, "%d", &count), 1);
    pclose(from);
    return count;
}

static void byte_code_is_shared_and_builds_cannot_touch_it(void **unused)
{
    (void)unused;
    if (uv == NULL || runtime == NULL)
        skip();
    open_store("code", ENV_INSTALLER_UV);
    struct answer first = get_good("plain==1.0\n");
    struct answer second = get_good("other\nplain\n");
    assert_ptr_not_equal(first.env, second.env);
    ino_t plain = code_of(first.env, "plain");
    assert_int_not_equal(plain, 0);
    assert_int_equal(code_of(second.env, "plain"), plain);
    int before = count_code("code");
    struct answer nosy = get_good("plain\nfresh==2.0\n");
    assert_int_equal(count_code("code"), before); /* it took, and gave nothing */
    assert_int_equal(code_of(nosy.env, "plain"), plain);
    assert_int_not_equal(code_of(nosy.env, "fresh"), 0);
    assert_says(nosy.env, "import plain; print(plain.__spec__.cached, plain.VERSION)", "1.0");
    struct answer after = get_good("plain\nfresh<2\n");
    assert_int_equal(code_of(after.env, "plain"), plain);
    assert_int_not_equal(code_of(after.env, "fresh"), code_of(nosy.env, "fresh"));
    assert_says(after.env, "import fresh; print(fresh.VERSION)", "1.0");
}

/* Changes the version in each file `name` below a store, in place: links to it change, too. */
static void damage(const char *dir, const char *name)
{
    owned_mem char *command = mem_printf(
        "cd '%s' && find '%s' -name '%s' | while read -r file; do"
        " LC_ALL=C sed 's/1[.]0/6.6/' \"$file\" >changed && cat changed >\"$file\"; done",
        top, dir, name);
    assert_int_equal(system(command), 0);
}

static void a_rebuild_takes_no_damaged_wheel_or_byte_code(void **unused)
{
    (void)unused;
    open_store("power", ENV_INSTALLER_AUTO);
    struct answer first = get_good("plain==1.0\n");
    damage("power", "plain.*py*");
    assert_says(first.env, "import plain; print(plain.VERSION)", "6.6");
    close_store(NULL);

    open_store("power", ENV_INSTALLER_AUTO);
    struct answer again = get_good("plain==1.0\n");
    assert_false(again.env->hit);
    assert_says(again.env, "import plain; print(plain.VERSION)", "1.0");
    assert_int_equal(count_folders("power"), 1);
}

static void on_checked(void *arg, uint64_t bytes_read)
{
    assert_true(bytes_read > 0);
    on_answer(arg, NULL, NULL);
}

static bool is_found_damaged(const struct env *env)
{
    struct answer checked = {.is_there = false};
    assert_true(env_store_check(store, env->key, on_checked, &checked));
    wait_for(&checked);
    return env->is_damaged;
}

static void a_damaged_environment_stays_while_it_is_in_use(void **unused)
{
    (void)unused;
    open_store("held", ENV_INSTALLER_AUTO);
    env_release(store, get_good("plain>=1\n").env);
    struct answer held = get_good("plain\n"); /* with uv, in the folder of the first list */
    owned_mem char *dir = mem_strdup(held.env->dir);
    assert_false(is_found_damaged(held.env));
    damage("held", "plain.*py*");
    assert_true(is_found_damaged(held.env));
    assert_says(get_good("plain\n").env, "import plain; print(plain.VERSION)", "1.0");
    assert_says(held.env, "import plain; print(plain.VERSION)", "6.6");
    env_release(store, held.env);
    assert_false(file_exists(dir));
}

static void a_check_that_cannot_run_removes_nothing(void **unused)
{
    (void)unused;
    struct env_config config = config_for("unchecked", ENV_INSTALLER_AUTO);
    open_store_with(&config);
    get_good("plain\n");
    close_store(NULL);
    config.self = "/bin/false";
    open_store_with(&config);
    assert_int_equal(get("plain\n").blame, BLAME_CLUSTER);
    close_store(NULL);
    open_store("unchecked", ENV_INSTALLER_AUTO);
    assert_true(get_good("plain\n").env->hit);
}

/* They queue up for the compiler; one leaves the queue. */
static void many_builds_at_once_all_end(void **unused)
{
    (void)unused;
    static const char *const lists[] = {"plain\n", "other\n", "other\nplain\n", "fresh<2\n",
                                        "fresh<2\nplain\n"};
    struct answer answers[countof(lists)];
    struct env_ticket *tickets[countof(lists)];
    open_store("many", ENV_INSTALLER_AUTO);
    for (size_t i = 0; i < countof(lists); i++)
        tickets[i] = ask(lists[i], &answers[i]);
    wait_for(&answers[0]);
    if (!answers[1].is_there)
        env_cancel(tickets[1]);
    for (size_t i = 2; i < countof(lists); i++) {
        wait_for(&answers[i]);
        assert_non_null(answers[i].env);
    }
}

static void pins_need_no_resolver_until_something_comes_along(void **unused)
{
    (void)unused;
    if (uv == NULL)
        skip();
    open_store("pins", ENV_INSTALLER_UV);
    /* pytest is one of them, what it needs is not. */
    owned_mem char *list = mem_printf("pytest==%s\nplain==1.0\n", get_good("").env->pytest_version);
    struct answer got = get_good(list);
    assert_says(got.env, "import pytest, pluggy, plain; print(plain.VERSION)", "1.0");
    /* Its newest version has no wheel; one that asks for no version would be happy with an older.
     */
    struct answer built = get_good("fresh==2.0\n");
    assert_says(built.env, "import fresh; print(fresh.VERSION)", "2.0");
    owned_mem char *both = mem_printf("%stowed==1.0\n", list);
    struct answer towed = get_good(both);
    assert_says(towed.env, "import fresh; print(fresh.VERSION)", "2.0");
}

static void assert_project_fails(const char *requirements, const char *reason, const char *words)
{
    struct answer got = get(requirements);
    assert_null(got.env);
    assert_string_equal(got.reason, reason);
    assert_int_equal(got.blame, BLAME_PROJECT);
    if (strstr(got.message, words) == NULL)
        fail_msg("%s", got.message);
}

static void fail_in_each_way(const char *dir, enum env_installer installer)
{
    open_store(dir, installer);
    assert_project_fails("no-such-package-here\n", "package-not-found", "no-such-package-here");
    assert_project_fails("plain==99\n", "package-not-found", "plain==99");
    assert_project_fails("picky\n",
                         installer == ENV_INSTALLER_PIP ? "package-not-found" : "package-conflict",
                         "plain>=7");
    assert_project_fails("legacy\n", "package-build", "");
    assert_project_fails("-r /etc/passwd", "requirement-syntax", "-r /etc/passwd");
    assert_int_equal(count_folders(dir), 0);
}

static void uv_failures_are_the_projects(void **unused)
{
    (void)unused;
    if (uv == NULL)
        skip();
    fail_in_each_way("uv-fails", ENV_INSTALLER_UV);
}

static void pip_failures_are_the_projects(void **unused)
{
    (void)unused;
    fail_in_each_way("pip-fails", ENV_INSTALLER_PIP);
}

/* Those that find the environment hear it, too. */
static void what_cannot_be_installed_is_left_out(const char *dir, enum env_installer installer)
{
    static const char list[] = "broken\nno-such-package-here\npicky\nplain==99\ntowed\n";
    owned_mem char *said = NULL;
    may_leave_out = true;
    for (int round = 0; round < 2; round++) {
        open_store(dir, installer);
        struct answer got = get_good(list);
        assert_int_equal(got.env->hit, round == 1);
        assert_says(got.env, "import plain; print(plain.VERSION)", "1.0");
        if (said == NULL)
            said = mem_strdup(got.env->left_out);
        assert_string_equal(got.env->left_out, said);
        assert_string_equal(got.env->missing,
                            "broken\nno-such-package-here\npicky\nplain==99 # version\n");
        assert_true(got.env->has_missing_from_index);
        close_store(NULL);
    }
    may_leave_out = false;
    static const char *const lines[] = {
        "broken is left out: ", "no-such-package-here is left out: ", "picky is left out: ",
        "plain==99 is taken in another version: "};
    for (size_t i = 0; i < countof(lines); i++)
        if (strstr(said, lines[i]) == NULL)
            fail_msg("%s is missing in\n%s", lines[i], said);
    open_store(dir, installer);
    assert_null(get(list).env); /* where all of it is asked for */
}

static void uv_leaves_out_what_cannot_be_installed(void **unused)
{
    (void)unused;
    if (uv == NULL)
        skip();
    what_cannot_be_installed_is_left_out("uv-sifts", ENV_INSTALLER_UV);
}

static void pip_leaves_out_what_cannot_be_installed(void **unused)
{
    (void)unused;
    what_cannot_be_installed_is_left_out("pip-sifts", ENV_INSTALLER_PIP);
}

static struct answer get_without(const char *requirements, const char *lines)
{
    may_leave_out = true;
    leave_out = lines;
    struct answer got = get(requirements);
    may_leave_out = false;
    leave_out = NULL;
    if (got.env != NULL && lines != NULL)
        assert_string_equal(got.env->missing, lines);
    return got;
}

static void a_request_says_which_packages_to_leave_out(void **unused)
{
    (void)unused;
    static const char list[] = "gone\nother\nplain==1.0\n";
    static const char more[] = "gone\nother\nplain==1.0 # version\n";
    open_store("told", ENV_INSTALLER_AUTO);
    const struct env *own = get_without(list, NULL).env;
    assert_ptr_equal(get_without(list, "gone\n").env, own);
    const struct env *told = get_without(list, more).env;
    assert_non_null(told);
    assert_non_null(strstr(told->left_out, "other is left out: "));
    assert_says(told, "import plain, other", "No module named 'other'");
    assert_true(get_without(list, more).env->hit);
    static const char *const impossible[] = {"", "other\n", "gone\nunknown\n"};
    for (size_t i = 0; i < countof(impossible); i++) {
        struct answer got = get_without(list, impossible[i]);
        assert_null(got.env);
        assert_int_equal(got.blame, BLAME_CLUSTER);
    }
    const struct env *whole = get_without("other\nplain\n", "").env;
    assert_ptr_equal(get_without("other\nplain\n", NULL).env, whole);
    assert_false(get_without("broken\n", NULL).env->has_missing_from_index);
}

/* Edits the marker or the note of each list in the closed store. Afterwards the store has no
 * manifests, like one of an earlier release. */
static void edit_stored(const char *dir, const char *script)
{
    owned_mem char *command =
        mem_printf("cd '%s/%s' && rm *.manifest && chmod 644 */" ENV_MARKER " && find . -maxdepth 2"
                   " -name '*.same' -o -name " ENV_MARKER " | xargs sed -i -E '%s'",
                   top, dir, script);
    assert_int_equal(system(command), 0);
}

static void what_was_left_out_expires(const char *dir, enum env_installer installer)
{
    static const char list[] = "late\nplain\n";
    static const char age[] = "s/(\"missing_since_ms\": ?)[0-9]+/\\11/";
    static const char as_a4f7142[] = "s/\"missing/\"unknown/g";
    owned_mem char *hidden = mem_printf("%s/late-1.0-py3-none-any.whl.hidden", links);
    owned_mem char *shown = mem_printf("%s/late-1.0-py3-none-any.whl", links);
    open_store(dir, installer);
    assert_string_equal(get_without(list, NULL).env->missing, "late\n");
    close_store(NULL);

    edit_stored(dir, age);
    open_store(dir, installer);
    const struct env *held = get_without(list, "late\n").env;
    assert_true(held->hit);
    assert_false(get_without(list, NULL).env->hit);
    assert_true(get_without(list, NULL).env->hit);
    assert_says(held, "import plain; print(plain.VERSION)", "1.0");
    close_store(NULL);

    edit_stored(dir, as_a4f7142);
    assert_int_equal(rename(hidden, shown), 0);
    open_store(dir, installer);
    struct answer got = get_without(list, NULL);
    assert_int_equal(rename(shown, hidden), 0);
    assert_string_equal(got.env->missing, "");
    assert_says(got.env, "import late; print(late.VERSION)", "1.0");
}

static void what_uv_left_out_expires(void **unused)
{
    (void)unused;
    if (uv == NULL)
        skip();
    what_was_left_out_expires("uv-expires", ENV_INSTALLER_UV);
}

static void what_pip_left_out_expires(void **unused)
{
    (void)unused;
    what_was_left_out_expires("pip-expires", ENV_INSTALLER_PIP);
}

static void a_failure_is_remembered_with_its_log(void **unused)
{
    (void)unused;
    open_store("memory", ENV_INSTALLER_AUTO);
    struct answer first = get("broken\n");
    assert_true(first.has_log);
    struct env_stats before, after;
    env_store_stats(store, &before);
    struct answer second = get("broken\n");
    env_store_stats(store, &after);
    assert_string_equal(first.message, second.message);
    assert_memory_equal(before.failed, after.failed, sizeof before.failed); /* no second build */
}

static void too_much(const char *dir, enum env_installer installer, const char *requirement)
{
    struct env_config config = config_for(dir, installer);
    config.build_max_bytes = (uint64_t)48 << 20;
    open_store_with(&config);
    struct answer got = get(requirement);
    assert_null(got.env);
    assert_int_equal(got.blame, BLAME_PROJECT);
    if (strcmp(got.reason, "package-too-large") != 0)
        fail_msg("%s: %s", got.reason, got.message);
}

static void a_build_that_writes_too_much_is_stopped(void **unused)
{
    (void)unused;
    too_much("huge", ENV_INSTALLER_AUTO, "huge\n");
}

static void a_file_that_is_too_large_is_stopped_with_uv(void **unused)
{
    (void)unused;
    if (uv == NULL)
        skip();
    too_much("large-uv", ENV_INSTALLER_UV, "large\n");
}

static void a_file_that_is_too_large_is_stopped_with_pip(void **unused)
{
    (void)unused;
    too_much("large-pip", ENV_INSTALLER_PIP, "large\n");
}

static void wheels_are_kept_within_bounds(void **unused)
{
    (void)unused;
    if (uv == NULL)
        skip();
    struct env_config config = config_for("wheels", ENV_INSTALLER_UV);
    owned_mem char *tag = mem_printf("%s/wheels/cache/CACHEDIR.TAG", top);
    open_store_with(&config);
    get_good("plain\n");
    assert_true(file_exists(tag));
    close_store(NULL);

    config.cap_bytes = 1 << 20;
    open_store_with(&config);
    get_good("other\n");
    uint64_t until = clock_mono_ms() + ASK_MS;
    while (file_exists(tag) && clock_mono_ms() < until)
        event_base_loop(base, EVLOOP_ONCE);
    assert_false(file_exists(tag));
    get_good("plain<7\n"); /* from where the wheels come from */
}

static void index_is_unreachable(const char *dir, enum env_installer installer)
{
    /* Nothing listens on port 9 of the loopback. */
    static const char *const closed[] = {"PIP_INDEX_URL=http://me:secret77@127.0.0.1:9/simple",
                                         "PIP_DEFAULT_TIMEOUT=3", "PIP_RETRIES=1", NULL};
    struct env_config config = config_for(dir, installer);
    config.settings = closed;
    open_store_with(&config);
    for (int round = 0; round < 2; round++) {
        may_leave_out = round == 1;
        struct answer got = get("plain\n");
        may_leave_out = false;
        assert_null(got.env);
        assert_int_equal(got.blame, BLAME_CLUSTER);
        assert_string_equal(got.reason, "index-unreachable");
        assert_null(strstr(got.message, "secret77"));
    }
}

static void an_index_that_is_not_there_is_no_ones_fault_but_ours_with_uv(void **unused)
{
    (void)unused;
    if (uv == NULL)
        skip();
    index_is_unreachable("uv-closed", ENV_INSTALLER_UV);
}

static void an_index_that_is_not_there_is_no_ones_fault_but_ours_with_pip(void **unused)
{
    (void)unused;
    index_is_unreachable("pip-closed", ENV_INSTALLER_PIP);
}

static void a_restart_keeps_what_is_finished_and_nothing_else(void **unused)
{
    (void)unused;
    open_store("again", ENV_INSTALLER_AUTO);
    char key[80];
    struct answer built = get_good("plain\n");
    snprintf(key, sizeof key, "%s", built.env->key);
    struct answer half;
    ask("plain==1.0\n", &half); /* killed with the store */
    close_store(NULL);

    open_store("again", ENV_INSTALLER_AUTO);
    struct answer again = get_good("plain\n");
    assert_true(again.env->hit);
    assert_string_equal(again.env->key, key);
    assert_int_equal(count_folders("again"), 1);
    assert_says(again.env, "import plain; print(plain.VERSION)", "1.0");
}

static void rewriting_plugins_cannot_write_and_may_fail(void **unused)
{
    (void)unused;
    if (runtime == NULL)
        skip();
    open_store("sly", ENV_INSTALLER_AUTO);
    struct answer answer = get_good("sly\n");
    assert_says(answer.env, "import os; print({'sly', '.rewritten'} & set(os.listdir('/env')))",
                "set()");
    env_release(store, answer.env);
}

static void each_python_has_its_own(void **unused)
{
    (void)unused;
    static const char *pythons[] = {"python3", "/usr/bin/python3"};
    struct env_config config = config_for("pythons", ENV_INSTALLER_AUTO);
    config.pythons = pythons;
    config.python_count = 2;
    open_store_with(&config);
    size_t count;
    const struct python *all = env_store_pythons(store, &count);
    for (size_t i = 0; i < count; i++) {
        struct answer answer = {.is_there = false};
        const struct env_request request = {.requirements = "plain\n", .python = all[i].version};
        env_acquire(store, &request, on_answer, &answer);
        wait_for(&answer);
        assert_non_null(answer.env);
        print_message("%s: %s %s\n", all[i].asked, all[i].executable, all[i].version);
        assert_says(answer.env, "import sys; print(sys.version)", all[i].version);
    }
    assert_int_equal(count_folders("pythons"), count);
}

static struct {
    unsigned count;
    char last[128];
} evicted;

static void on_evicted(void *arg, const char *key)
{
    (void)arg;
    evicted.count++;
    snprintf(evicted.last, sizeof evicted.last, "%s", key);
}

static void open_small_store(const char *dir)
{
    struct env_config config = config_for(dir, ENV_INSTALLER_AUTO);
    config.cap_bytes = 1;
    config.evicted = on_evicted;
    evicted.count = 0;
    open_store_with(&config);
}

static void the_least_used_goes_when_room_is_short(void **unused)
{
    (void)unused;
    open_small_store("room");
    struct answer held = get_good("plain\n");
    owned_mem char *key = mem_strdup(held.env->key);
    assert_true(file_exists(held.env->dir)); /* never while in use */
    struct answer other = get_good("other\n");
    owned_mem char *other_key = mem_strdup(other.env->key);
    env_release(store, other.env);
    assert_int_equal(count_folders("room"), 1);
    assert_true(file_exists(held.env->dir));
    assert_int_equal(evicted.count, 1);
    assert_string_equal(evicted.last, other_key);
    env_release(store, held.env);
    assert_int_equal(count_folders("room"), 0);
    assert_int_equal(evicted.count, 2);
    assert_string_equal(evicted.last, key);
}

static void what_was_promised_does_not_go(void **unused)
{
    (void)unused;
    open_small_store("promised");
    struct answer first = get_good("plain\n");
    struct answer second;
    ask("plain\n", &second); /* its answer is on its way when the first lets go */
    const struct env *env = first.env;
    env_release(store, env);
    assert_int_equal(evicted.count, 0);
    wait_for(&second);
    assert_ptr_equal(second.env, env);
    assert_true(file_exists(second.env->dir));
    env_release(store, second.env);
    assert_int_equal(evicted.count, 1);
}

static void without_jails_it_works_in_place(void **unused)
{
    (void)unused;
    char *jails = steal_ptr(&runtime);
    open_store("bare", ENV_INSTALLER_AUTO);
    struct answer got = get("fresh\n");
    if (got.env != NULL) {
        assert_string_equal(got.env->root, got.env->dir);
        assert_says(got.env, "import fresh, sys; print(fresh.VERSION, sys.prefix)", "2.0 /");
    }
    runtime = jails;
    if (got.env == NULL)
        fail_msg("%s: %s", got.reason, got.message);
}

static void what_most_need_is_begun_before_anybody_asks(void **unused)
{
    (void)unused;
    struct env_stats stats;
    open_store("ahead", ENV_INSTALLER_AUTO);
    env_store_expect(store);
    env_store_expect(store);
    env_store_stats(store, &stats);
    assert_int_equal(stats.building, 1);
    assert_int_equal(stats.misses, 0);
    may_leave_out = true; /* as most do */
    struct answer got = get_good("");
    may_leave_out = false;
    assert_string_not_equal(got.env->pytest_version, "");
    env_store_stats(store, &stats);
    assert_int_equal(stats.built, 1);
}

static void the_last_to_cancel_stops_the_build(void **unused)
{
    (void)unused;
    open_store("cancel", ENV_INSTALLER_AUTO);
    struct answer a;
    struct answer b;
    struct env_ticket *first = ask("plain\n", &a);
    struct env_ticket *second = ask("plain\n", &b);
    env_cancel(first);
    env_cancel(second);
    assert_int_equal(count_folders("cancel"), 0);
    struct answer c = get_good("plain\n");
    assert_non_null(c.env);
    assert_false(a.is_there);
    assert_false(b.is_there);
}

/* ---- nodes of one machine ---- */

static struct env_store *neighbour;

static int close_both(void **unused)
{
    if (neighbour != NULL)
        env_store_free(neighbour);
    neighbour = NULL;
    return close_store(unused);
}

/* `store` and `neighbour` have a folder each, and one that both name. */
static void open_neighbours(const char *dir, const char *other_dir)
{
    struct err err = ERR_INIT;
    owned_mem char *shared = mem_printf("%s/%s-shared", top, dir);
    struct env_config config = config_for(dir, ENV_INSTALLER_UV);
    config.shared = shared;
    open_store_with(&config);
    config = config_for(other_dir, ENV_INSTALLER_UV);
    config.shared = shared;
    neighbour = env_store_new(base, &config, &err);
    if (neighbour == NULL)
        fail_msg("%s", err.text);
}

static void ask_neighbour(const char *requirements, struct answer *answer)
{
    struct env_store *here = store;
    store = neighbour;
    ask(requirements, answer);
    store = here;
}

static ino_t source_of(const struct env *env, const char *module)
{
    struct stat info;
    owned_mem char *path =
        mem_printf("%s/%s/%s.py", env->dir, strstr(env->site_packages, "/lib/"), module);
    assert_int_equal(stat(path, &info), 0);
    return info.st_ino;
}

static void what_one_node_installs_serves_its_neighbour(void **unused)
{
    (void)unused;
    if (uv == NULL || runtime == NULL)
        skip();
    open_neighbours("left", "right");
    struct answer here;
    struct answer there;
    ask("plain\n", &here);
    ask_neighbour("plain>=1\n", &there);
    wait_for(&here);
    wait_for(&there);
    assert_non_null(here.env);
    assert_non_null(there.env);
    assert_string_not_equal(here.env->dir, there.env->dir);
    assert_int_equal(source_of(here.env, "plain"), source_of(there.env, "plain"));
    assert_int_equal(code_of(here.env, "plain"), code_of(there.env, "plain"));
    assert_int_equal(count_folders("left-shared"), 1);
    /* One of them may go. */
    struct err err = ERR_INIT;
    assert_int_equal(file_remove_tree(here.env->dir, &err), 0);
    assert_says(there.env, "import pytest, plain; print(plain.VERSION)", "1.0");
    /* A stranger's code has run here. */
    get_good("fresh\n");
    ask_neighbour("fresh\n", &there);
    wait_for(&there);
    assert_says(there.env, "import fresh; print(fresh.VERSION)", "2.0");
    assert_int_equal(count_folders("left-shared"), 1);
}

static void a_damaged_shared_tree_is_replaced(void **unused)
{
    (void)unused;
    if (uv == NULL || runtime == NULL)
        skip();
    open_neighbours("giver", "taker");
    struct answer here = get_good("plain\n");
    struct answer there;
    damage("giver-shared", "plain.*py*");
    ask_neighbour("plain\n", &there);
    wait_for(&there);
    assert_says(there.env, "import plain; print(plain.VERSION)", "1.0");
    assert_true(is_found_damaged(here.env));
    assert_int_equal(source_of(get_good("plain\n").env, "plain"), source_of(there.env, "plain"));
}

static void a_neighbour_that_dies_is_not_waited_for(void **unused)
{
    (void)unused;
    if (uv == NULL || runtime == NULL)
        skip();
    open_neighbours("dead", "alive");
    struct answer here;
    struct answer there;
    ask("plain\n", &here);
    while (count_folders("dead") == 0) /* it installs */
        event_base_loop(base, EVLOOP_ONCE);
    ask_neighbour("plain\n", &there);
    env_store_free(store);
    store = NULL;
    wait_for(&there);
    assert_non_null(there.env);
    assert_says(there.env, "import plain; print(plain.VERSION)", "1.0");
    assert_int_equal(count_folders("dead-shared"), 1);
}

static void what_no_node_has_is_shared_no_longer(void **unused)
{
    (void)unused;
    if (uv == NULL || runtime == NULL)
        skip();
    open_neighbours("used", "unused");
    struct err err = ERR_INIT;
    struct answer got = get_good("plain\n");
    owned_mem char *dir = mem_strdup(got.env->dir);
    close_both(NULL);
    open_neighbours("used", "unused");
    get_good("other\n"); /* time enough for what goes away */
    assert_int_equal(count_folders("used-shared"), 2);
    close_both(NULL);

    assert_int_equal(file_remove_tree(dir, &err), 0);
    open_neighbours("used", "unused");
    uint64_t until = clock_mono_ms() + ASK_MS;
    while (count_folders("used-shared") > 1 && clock_mono_ms() < until)
        event_base_loop(base, EVLOOP_ONCE);
    assert_int_equal(count_folders("used-shared"), 1);
}

static void a_folder_that_others_may_write_to_is_not_shared(void **unused)
{
    (void)unused;
    if (runtime == NULL)
        skip();
    struct err err = ERR_INIT;
    owned_mem char *shared = mem_printf("%s/open", top);
    assert_int_equal(mkdir(shared, 0700), 0);
    assert_int_equal(chmod(shared, 0777), 0);
    struct env_config config = config_for("careful", ENV_INSTALLER_AUTO);
    config.shared = shared;
    base = event_base_new();
    assert_null(env_store_new(base, &config, &err));
    assert_int_equal(err.code, ERR_FORBIDDEN);
    assert_non_null(strstr(err.text, shared));
}

/* ---- set-up ---- */

static void find_jail(void)
{
    struct err err = ERR_INIT;
    struct jail_report report;
    runtime = mem_printf("%s/runtime", top);
    if (jail_write_runtime(runtime, &err) == 0) {
        jail_probe(runtime, self, JAIL_UID_BASE, &report);
        print_message("jail: tier %c %s%s\n", report.tier, report.text, report.problem);
        if (report.tier == 'A')
            return;
    }
    free(steal_ptr(&runtime));
}

static int set_up(void **unused)
{
    (void)unused;
    const char *temp = getenv("TMPDIR");
    top = mem_printf("%s/testmesh-env-XXXXXX", temp != NULL ? temp : "/tmp");
    char exe[4096];
    ssize_t len = readlink("/proc/self/exe", exe, sizeof exe - 1);
    if (mkdtemp(top) == NULL || len <= 0)
        return -1;
    self = mem_strndup(exe, (size_t)len);
    forkserver_open(self);
    links = mem_printf("%s/links", top);
    mkdir(links, 0755);
    const char *given = getenv("TESTMESH_UV");
    uv = file_find_program(given != NULL ? given : "uv", NULL);
    if (uv == NULL)
        print_message(
            "SKIP what needs uv: it is not on PATH, and TESTMESH_UV does not say where\n");
    find_jail();
    offline[0] = mem_printf("PIP_FIND_LINKS=%s", links);
    offline[1] = "PIP_NO_INDEX=1";
    owned_mem char *here = mem_strdup(__FILE__);
    *strrchr(here, '/') = '\0';
    owned_mem char *command = mem_printf("python3 '%s/make_links.py' '%s'", here, links);
    return system(command);
}

static int tear_down(void **unused)
{
    (void)unused;
    struct err err = ERR_INIT;
    forkserver_close();
    int rc = file_remove_tree(top, &err);
    free(top);
    free(self);
    free(links);
    free(runtime);
    free(uv);
    free((char *)offline[0]);
    return rc;
}

static int run_helper(int argc, char **argv)
{
    if (strcmp(argv[2], FORKSERVER_NAME) == 0)
        return forkserver_main(argv[2], run_helper);
    if (strcmp(argv[2], "env") == 0)
        return helper_env_main(argc, argv);
    if (strcmp(argv[2], "jail") == 0)
        return helper_jail_main(argc, argv);
    return helper_jail_probe_main(argc, argv);
}

int main(int argc, char **argv)
{
    if (argc > 2 && strcmp(argv[1], "--helper") == 0)
        return run_helper(argc, argv);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(uv_builds_and_a_hit_is_immediate, close_store),
        cmocka_unit_test_teardown(pip_builds_and_a_hit_is_immediate, close_store),
        cmocka_unit_test_teardown(two_requests_cost_one_build, close_store),
        cmocka_unit_test_teardown(lists_that_come_to_the_same_share_one_folder, close_store),
        cmocka_unit_test_teardown(pins_find_what_another_list_came_to, close_store),
        cmocka_unit_test_teardown(who_waits_for_a_build_does_not_depend_on_it, close_store),
        cmocka_unit_test_teardown(the_newest_version_is_built_where_it_has_no_wheel, close_store),
        cmocka_unit_test_teardown(byte_code_is_shared_and_builds_cannot_touch_it, close_store),
        cmocka_unit_test_teardown(a_rebuild_takes_no_damaged_wheel_or_byte_code, close_store),
        cmocka_unit_test_teardown(a_damaged_environment_stays_while_it_is_in_use, close_store),
        cmocka_unit_test_teardown(a_check_that_cannot_run_removes_nothing, close_store),
        cmocka_unit_test_teardown(a_damaged_shared_tree_is_replaced, close_both),
        cmocka_unit_test_teardown(many_builds_at_once_all_end, close_store),
        cmocka_unit_test_teardown(a_build_that_writes_too_much_is_stopped, close_store),
        cmocka_unit_test_teardown(a_file_that_is_too_large_is_stopped_with_uv, close_store),
        cmocka_unit_test_teardown(a_file_that_is_too_large_is_stopped_with_pip, close_store),
        cmocka_unit_test_teardown(wheels_are_kept_within_bounds, close_store),
        cmocka_unit_test_teardown(what_most_need_is_begun_before_anybody_asks, close_store),
        cmocka_unit_test_teardown(what_one_node_installs_serves_its_neighbour, close_both),
        cmocka_unit_test_teardown(a_neighbour_that_dies_is_not_waited_for, close_both),
        cmocka_unit_test_teardown(what_no_node_has_is_shared_no_longer, close_both),
        cmocka_unit_test_teardown(a_folder_that_others_may_write_to_is_not_shared, close_store),
        cmocka_unit_test_teardown(pins_need_no_resolver_until_something_comes_along, close_store),
        cmocka_unit_test_teardown(uv_failures_are_the_projects, close_store),
        cmocka_unit_test_teardown(pip_failures_are_the_projects, close_store),
        cmocka_unit_test_teardown(uv_leaves_out_what_cannot_be_installed, close_store),
        cmocka_unit_test_teardown(pip_leaves_out_what_cannot_be_installed, close_store),
        cmocka_unit_test_teardown(a_request_says_which_packages_to_leave_out, close_store),
        cmocka_unit_test_teardown(what_uv_left_out_expires, close_store),
        cmocka_unit_test_teardown(what_pip_left_out_expires, close_store),
        cmocka_unit_test_teardown(a_failure_is_remembered_with_its_log, close_store),
        cmocka_unit_test_teardown(an_index_that_is_not_there_is_no_ones_fault_but_ours_with_uv,
                                  close_store),
        cmocka_unit_test_teardown(an_index_that_is_not_there_is_no_ones_fault_but_ours_with_pip,
                                  close_store),
        cmocka_unit_test_teardown(a_restart_keeps_what_is_finished_and_nothing_else, close_store),
        cmocka_unit_test_teardown(rewriting_plugins_cannot_write_and_may_fail, close_store),
        cmocka_unit_test_teardown(each_python_has_its_own, close_store),
        cmocka_unit_test_teardown(the_least_used_goes_when_room_is_short, close_store),
        cmocka_unit_test_teardown(what_was_promised_does_not_go, close_store),
        cmocka_unit_test_teardown(the_last_to_cancel_stops_the_build, close_store),
        cmocka_unit_test_teardown(without_jails_it_works_in_place, close_store),
    };
    log_setup(getenv("DEBUG") != NULL ? LOG_LEVEL_DEBUG : LOG_LEVEL_WARN, false);
    return cmocka_run_group_tests_name("env", tests, set_up, tear_down);
}

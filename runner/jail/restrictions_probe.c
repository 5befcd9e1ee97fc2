/* Finds out at start-up which restrictions (separate user, seccomp filter, file rules) this machine
 * can use without breaking Python.
 *
 * restrictions_trial.py first runs unrestricted, to get a baseline of failures, and then under all
 * restrictions. If that adds a failure, the restrictions are enabled one by one, and each is kept
 * only if it adds none. */
#include "runner/jail/restrictions.h"

#include "proto/base/mem.h"

#include <event2/event.h>
#include <linux/capability.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define TRIAL_WALL_MS 60000 /* generous, so that load does not disable a restriction */
#define TRIAL_BYTES   ((size_t)16 << 10)

extern const unsigned char restrictions_trial_py[];

struct trial {
    struct buf *failures;
    bool is_over;
};

static void on_done(void *arg, struct child_result *result)
{
    struct trial *trial = arg;
    trial->is_over = true;
    buf_puts(trial->failures, buf_str(&result->out));
    if (result->verdict.kind != SUPERVISE_EXITED || result->verdict.code != 0)
        buf_printf(trial->failures, "%s\n", result->err.len ? buf_str(&result->err) : result->text);
}

static void run_trial(const struct restrictions *self, const struct restricted *spec,
                      struct buf *failures)
{
    struct err err = ERR_INIT;
    struct trial trial = {.failures = failures};
    struct event_base *base = event_base_new();
    if (base == NULL) {
        buf_printf(failures, "no event loop: %m\n");
        return;
    }
    if (restrictions_start(self, base, spec, on_done, &trial, &err) == NULL)
        buf_printf(failures, "%s\n", err.text);
    else
        while (!trial.is_over && event_base_loop(base, EVLOOP_ONCE) == 0)
            continue;
    event_base_free(base);
}

/* Appends a line for each of the needs that is not met under `self`, which may be NULL. */
static void list_failures(const struct restrictions *self, const struct restrictions_needs *needs,
                          struct buf *failures)
{
    const char *program = needs->program != NULL ? needs->program : "";
    const char *head[] = {NULL, "-I", "-S", "-c", (const char *)restrictions_trial_py, program};
    size_t count = 0;
    while (needs->paths[count] != NULL)
        count++;
    owned_mem const char **argv = mem_new_array(countof(head) + count + 1, sizeof *argv);
    owned_mem struct jail_bind *paths = mem_new_array(count + 1, sizeof *paths);
    memcpy(argv, head, sizeof head);
    for (size_t i = 0; i < count; i++)
        argv[countof(head) + i] = paths[i].source = needs->paths[i];
    paths[count].source = program;
    const struct child_stream keep = {.kind = CHILD_COLLECT, .head_bytes = TRIAL_BYTES};
    const struct child_spec child = {.argv = argv,
                                     .envp = jail_default_env(),
                                     .out = keep,
                                     .err = keep,
                                     .limits.wall_ms = TRIAL_WALL_MS};
    const struct restricted spec = {
        .child = &child, .uid = needs->uid, .paths = paths, .path_count = count + 1};
    for (const char *const *python = needs->pythons; *python != NULL; python++) {
        argv[0] = *python;
        run_trial(self, &spec, failures);
    }
}

/* Runs the trial. If a failure is not in `baseline`, returns false and describes it in `why`. */
static bool passes_trial(const struct restrictions *self, const struct restrictions_needs *needs,
                         const char *baseline, char why[ERR_TEXT_MAX])
{
    owned_buf failures = BUF_INIT;
    list_failures(self, needs, &failures);
    for (char *left = failures.data; left != NULL;) {
        const char *line = strsep(&left, "\n");
        if (strstr(baseline, line) == NULL) {
            snprintf(why, ERR_TEXT_MAX, "%s", line);
            return false;
        }
    }
    return true;
}

/* Returns why no separate user can be used, or "". The node must be able to kill that user's
 * processes and to take over its files. */
static const char *explain_no_user(void)
{
    const unsigned needed = CAP_TO_MASK(CAP_CHOWN) | CAP_TO_MASK(CAP_DAC_OVERRIDE) |
                            CAP_TO_MASK(CAP_FOWNER) | CAP_TO_MASK(CAP_KILL);
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3] = {{0}};
    if (geteuid() != 0)
        return "the node is not root";
    if (syscall(SYS_capget, &header, sets) != 0 || (sets[0].effective & needed) != needed)
        return "the node lacks CAP_CHOWN, CAP_DAC_OVERRIDE, CAP_FOWNER or CAP_KILL";
    return "";
}

void restrictions_probe(struct restrictions *self, const struct restrictions_needs *needs)
{
    char why[ERR_TEXT_MAX];
    owned_buf baseline = BUF_INIT;
    list_failures(NULL, needs, &baseline);
    for (size_t i = 0; i < RESTRICTION_COUNT; i++) {
        snprintf(self->why_not[i], ERR_TEXT_MAX, "%s",
                 i == RESTRICTION_USER ? explain_no_user() : "");
        self->has[i] = self->why_not[i][0] == '\0';
    }
    if (passes_trial(self, needs, buf_str(&baseline), why))
        return;
    memset(self->has, 0, sizeof self->has);
    for (size_t i = 0; i < RESTRICTION_COUNT; i++) {
        self->has[i] = self->why_not[i][0] == '\0';
        if (self->has[i] && !passes_trial(self, needs, buf_str(&baseline), self->why_not[i]))
            self->has[i] = false;
    }
}

/* Starts a program under a separate user, a seccomp filter and Landlock rules, where no sandbox is
 * available. The node prefixes the command with `testmesh --helper restrict`. That helper restricts
 * itself and then executes the program. */
#include "runner/jail/restrictions.h"

#include "proto/base/mem.h"
#include "runner/jail/confine_spec.h"
#include "runner/jail/file_rules.h"
#include "runner/jail/jail_inner.h"

#include <assert.h>
#include <grp.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define RULES_FD 3

enum { ARG_UID = 3, ARG_FILTER, ARG_RULES, ARG_PROGRAM };

/* ---- in the node ----------------------------------------------------------------------------- */

struct child *restrictions_start(const struct restrictions *self, struct event_base *base,
                                 const struct restricted *spec, child_done_fn *done, void *arg,
                                 struct err *err)
{
    struct child_spec child = *spec->child;
    if (self == NULL)
        return child_start(base, &child, done, arg, err);
    assert(spec->uid != 0);
    bool has_rules = self->has[RESTRICTION_FILES] && !spec->is_template;
    owned_fd int rules =
        has_rules ? file_rules_open(spec->paths, spec->path_count, self->secrets, err) : -1;
    const struct child_fd passed = {.from = rules, .to = RULES_FD};
    if (has_rules) {
        if (rules < 0)
            return NULL;
        assert(child.fd_count == 0);
        child.fds = &passed;
        child.fd_count = 1;
    }
    owned_mem char *uid = mem_printf("%u", self->has[RESTRICTION_USER] ? spec->uid : 0);
    owned_mem char *rules_fd = mem_printf("%d", has_rules ? RULES_FD : 0);
    const char *filter = self->has[RESTRICTION_FILTER] ? "1" : "0";
    const char *head[ARG_PROGRAM] = {self->helper, "--helper", "restrict", uid, filter, rules_fd};
    size_t count = 0;
    while (child.argv[count] != NULL)
        count++;
    owned_mem const char **argv = mem_new_array(ARG_PROGRAM + count + 1, sizeof *argv);
    memcpy(argv, head, sizeof head);
    memcpy(argv + ARG_PROGRAM, child.argv, count * sizeof *argv);
    child.argv = argv;
    return child_start(base, &child, done, arg, err);
}

void restrictions_describe(const struct restrictions *self, struct buf *out)
{
    static const char *const names[RESTRICTION_COUNT] = {
        [RESTRICTION_USER] = "separate user",
        [RESTRICTION_FILTER] = "seccomp filter",
        [RESTRICTION_FILES] = "file rules",
    };
    for (size_t i = 0; i < RESTRICTION_COUNT; i++) {
        buf_puts(out, i > 0 ? ", " : "");
        if (self->has[i])
            buf_puts(out, names[i]);
        else
            buf_printf(out, "no %s (%s)", names[i], self->why_not[i]);
    }
    if (self->has[RESTRICTION_USER] || !self->has[RESTRICTION_FILES])
        return;
    for (const char *const *secret = self->secrets; *secret != NULL; secret++)
        if (!file_rules_protect(*secret))
            buf_printf(out, ", not for %s", *secret);
}

/* ---- in the helper --------------------------------------------------------------------------- */

/* Changes the user. That clears the parent-death signal, so it is set again. */
static int become_user(uid_t uid, struct err *err)
{
    pid_t node = getppid();
    if (setgroups(0, NULL) != 0 || setresgid(uid, uid, uid) != 0 || setresuid(uid, uid, uid) != 0)
        return err_set(err, ERR_IO, "become user %u: %m", uid);
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != node)
        return err_set(err, ERR_IO, "find the node");
    return 0;
}

static int set_filter(struct err *err)
{
    owned_buf bytes = BUF_INIT;
    if (filter_compile(&bytes, err) != 0)
        return (int)err->code;
    struct sock_fprog program = {.len = (unsigned short)(bytes.len / sizeof *program.filter),
                                 .filter = (void *)bytes.data};
    if (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) != 0)
        return err_set(err, ERR_IO, "set the filter: %m");
    return 0;
}

static int execute_restricted(int argc, char **argv, struct err *err)
{
    if (argc <= ARG_PROGRAM)
        return err_set(err, ERR_INVALID, "read the command line");
    uid_t uid = (uid_t)strtoul(argv[ARG_UID], NULL, 10);
    bool has_filter = strcmp(argv[ARG_FILTER], "0") != 0;
    int rules = (int)strtol(argv[ARG_RULES], NULL, 10);
    (void)prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); /* the filter and the rules fail without it */
    if ((uid != 0 && become_user(uid, err) != 0) || (has_filter && set_filter(err) != 0))
        return (int)err->code;
    if (rules != 0 && (syscall(SYS_landlock_restrict_self, rules, 0) != 0 || close(rules) != 0))
        return err_set(err, ERR_IO, "apply the file rules: %m");
    execv(argv[ARG_PROGRAM], argv + ARG_PROGRAM);
    return err_set(err, ERR_IO, "execute %s: %m", argv[ARG_PROGRAM]);
}

int helper_restrict_main(int argc, char **argv)
{
    struct err err = ERR_INIT;
    (void)execute_restricted(argc, argv, &err);
    fprintf(stderr, "cannot %s\n", err.text);
    _exit(JAIL_HELPER_FAILED); /* a sanitizer's exit handler needs ptrace */
}

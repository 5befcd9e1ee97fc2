#include "node/restart.h"

#include "node/early.h"
#include "node/http/server.h"
#include "node/store/probe.h"
#include "proto/base/log.h"
#include "proto/base/log_writer.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <errno.h>
#include <event2/event.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define POLL_NS         50000000L
#define POLLS_PER_PROBE 20

static sigset_t stop_signals(void)
{
    sigset_t set;
    sigemptyset(&set);
    sigaddset(&set, SIGTERM);
    sigaddset(&set, SIGINT);
    return set;
}

static bool is_told_to_stop(long wait_ns)
{
    sigset_t set = stop_signals();
    return sigtimedwait(&set, NULL, &(struct timespec){.tv_nsec = wait_ns}) > 0;
}

static bool can_read_again(const char *path)
{
    struct stat st;
    return !path || (stat(path, &st) == 0 && S_ISREG(st.st_mode));
}

bool restart_is_allowed(const struct node_options *options)
{
    return (options->worker || !str_ends_with(options->listen.items[0], ":0")) &&
           can_read_again(options->config) && can_read_again(options->token_file) &&
           can_read_again(options->key_file);
}

void restart_hold_signals(void)
{
    sigset_t set = stop_signals();
    pthread_sigmask(SIG_BLOCK, &set, NULL);
}

bool restart_await_room(const char *dir, const struct opt_list *listen)
{
    struct early early = {.base = http_new_base(),
                          .listen = (const char *const *)listen->items,
                          .listen_count = listen->count,
                          .is_disk_full = true};
    bool must_stop = false;
    do {
        for (int i = 0; i < POLLS_PER_PROBE && !must_stop; i++) {
            if (early.base)
                early_answer(&early);
            must_stop = is_told_to_stop(POLL_NS);
        }
    } while (!must_stop && probe_is_full(dir));
    http_server_free(early.server);
    if (early.base)
        event_base_free(early.base);
    return !must_stop;
}

void restart_exec(const char *program, int argc, char **argv)
{
    owned_mem char **words = mem_new_array((size_t)argc + 2, sizeof *words);
    words[0] = program_invocation_name;
    memcpy(words + 1, argv, (size_t)argc * sizeof *argv);
    log_info("node_restarting", "the disk takes writes again");
    log_writer_flush();
    if (is_told_to_stop(0))
        return;
    sigset_t set = stop_signals();
    pthread_sigmask(SIG_UNBLOCK, &set, NULL);
    execv(program, words);
    log_warn("restart_failed", "run %s: %s", program, strerror(errno));
}

/* Compiles the byte code that a build has left for later (pyc.py), once an environment is idle.
 *
 *   look, compile   as in a build, for the files without byte code; the environment may be in use
 *   sync            so that a power cut cannot leave half a file that no manifest lists
 *   add             only while nobody uses the environment; requests wait for this step alone
 *   record          extends the manifest. The old one stays valid, since it allows more byte code
 *
 * Nothing about this is stored: after a start, each environment that has been used is looked at
 * once. One child runs at a time. After a failure, tests compile the missing files in memory. */
#include "proto/base/clock.h"
#include "proto/base/json.h"
#include "proto/base/log.h"
#include "runner/env/build_inner.h"
#include "runner/env/env_inner.h"

#define PAUSE_S 2 /* after a use, since a second run often follows at once */

enum completion_step { STEP_LOOK, STEP_COMPILE, STEP_SYNC, STEP_ADD, STEP_RECORD };

struct completion {
    struct build build; /* has the child of every step, and none while STEP_ADD waits */
    enum completion_step step;
};

static void on_step(void *arg, struct child_result *result);

void env_complete_soon(struct env_store *self)
{
    if (!evtimer_pending(self->complete, NULL))
        evtimer_add(self->complete, &(struct timeval){.tv_sec = PAUSE_S});
}

bool env_complete_holds(const struct entry *home)
{
    return home->completion && home->completion->step == STEP_ADD && home->completion->build.child;
}

void env_complete_drop(struct entry *home)
{
    if (home->completion && home->completion->build.child)
        child_drop(home->completion->build.child);
    free(steal_ptr(&home->completion));
}

static void finish(struct entry *home)
{
    env_complete_drop(home);
    env_disk_remove(home->store, home->work);
    env_complete_soon(home->store);
}

static int start_helper(struct entry *home, struct err *err)
{
    static const char *const verbs[] = {
        [STEP_SYNC] = "sync", [STEP_ADD] = "add", [STEP_RECORD] = "record"};
    struct env_store *self = home->store;
    struct completion *completion = home->completion;
    const char *const argv[] = {self->config.self,
                                "--helper",
                                "env",
                                verbs[completion->step],
                                home->dir,
                                home->work,
                                home->is_portable ? self->pyc : "",
                                home->python->tag,
                                NULL};
    const struct child_spec spec = {.argv = argv,
                                    .err = {.kind = CHILD_COLLECT, .head_bytes = ERR_TEXT_MAX},
                                    .limits = {.wall_ms = self->config.build_wall_ms},
                                    .nice = completion->step == STEP_ADD ? 0 : BUILD_IDLE_NICE};
    completion->build.child = child_start(self->base, &spec, on_step, &completion->build, err);
    return completion->build.child ? 0 : (int)err->code;
}

static void start(struct entry *home, enum completion_step step)
{
    struct build *build = &home->completion->build;
    struct err err = ERR_INIT;
    home->completion->step = step;
    build->step = step == STEP_LOOK ? BUILD_LOOK : BUILD_COMPILE;
    build->deadline_ms = clock_mono_ms() + home->store->config.build_wall_ms;
    int rc = step == STEP_LOOK ? build_work_make(build, &err) : 0;
    if (rc == 0)
        rc = step <= STEP_COMPILE ? build_step_start(build, on_step, &err)
                                  : start_helper(home, &err);
    if (rc) {
        log_warn("env_not_completed", "key=%.12s %s", home->key, err.text);
        finish(home);
    }
}

static bool has_misses(const struct buf *report)
{
    owned_json *found = json_in_parse(buf_str(report), report->len, NULL);
    return json_in_int(found, "misses", 0) > 0;
}

static void on_step(void *arg, struct child_result *result)
{
    struct build *build = arg;
    struct entry *home = build->arg;
    enum completion_step step = home->completion->step;
    build->child = NULL;
    env_kick(home->store);
    if (result->verdict.kind != SUPERVISE_EXITED || result->verdict.code != 0) {
        log_warn("env_not_completed", "key=%.12s %s %s", home->key, result->text,
                 buf_str(&result->err));
        home->is_checked &= step < STEP_ADD; /* the cause may be damage */
        finish(home);
    } else if (step == STEP_LOOK && !has_misses(&result->out)) {
        finish(home);
    } else if (step == STEP_RECORD) {
        log_info("env_completed", "key=%.12s", home->key);
        finish(home);
    } else if (step == STEP_SYNC) {
        home->completion->step = STEP_ADD;
        env_complete_soon(home->store);
    } else {
        start(home, step + 1);
    }
}

static void begin(struct env_store *self, struct entry *home)
{
    home->was_completed = true;
    home->completion = mem_new(sizeof *home->completion);
    home->completion->build = (struct build){.base = self->base,
                                             .spec = {.config = &self->config,
                                                      .settings = &self->settings,
                                                      .python = home->python,
                                                      .dir = home->dir,
                                                      .work = home->work,
                                                      .content = "",
                                                      .pyc = "",
                                                      .completes = true},
                                             .arg = home};
    start(home, STEP_LOOK);
}

void env_complete_on_timer(evutil_socket_t fd, short events, void *arg)
{
    struct env_store *self = arg;
    struct entry *due = NULL;
    (void)fd;
    (void)events;
    for (size_t i = 0; i < self->entry_count; i++) {
        struct entry *entry = self->entries[i];
        if (entry->completion && entry->completion->build.child)
            return;
        if ((entry->completion || !entry->was_completed) && env_is_idle(self, entry) &&
            entry->is_checked && entry->python && env_store_has_jails(self))
            due = entry;
    }
    if (due && due->completion)
        start(due, STEP_ADD);
    else if (due)
        begin(self, due);
}

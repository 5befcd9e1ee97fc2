/* build: makes one environment, step by step; env.h has the steps and why they are apart. */
#ifndef ENV_BUILD_H
#define ENV_BUILD_H

#include "proto/base/err.h"
#include "runner/env/env.h"
#include "runner/env/omitted.h"
#include "runner/env/settings.h"

#include <stdbool.h>
#include <stdint.h>

struct build;
struct egress_policy;

/* Byte code is looked for and compiled by one build at a time: what two need, the second finds. */
struct build_turn {
    struct build *holder;
    struct build *waiting; /* in order of arrival */
};

/* Borrowed until the end of the build. */
struct build_spec {
    const struct env_config *config; /* defaults filled in */
    const struct env_settings *settings;
    const struct egress_policy *reach; /* what installers may; only with config's egress */
    const struct python *python;
    const char *uv; /* NULL: pip */
    const char *key;
    const char *dir;  /* data/envs/<key> */
    const char *work; /* data/envs/tmp/<key>; the caller removes it afterwards */
    const char *cache;
    const char *pyc;          /* data/envs/pyc, for pyc.h */
    struct build_turn *turn;  /* of all builds of a store */
    const char *requirements; /* checked, with pytest among them */
    const char *constraints;
    const char *indexes; /* URLs of further indexes, one on each line; only with uv */
    const char *content; /* of the entry; "" where what there will be has no name: see `chosen` */
    bool needs_all;      /* else what cannot be installed is left out */
    const char *leave_out; /* as in env_request; NULL: the build decides */
    const char *as_of;     /* as in env_request; only with uv */
    const char *overrides; /* these three as in env_request */
    const char *mirror;
    bool is_resolved;
    const char *fixed, *preferred, *declared; /* as in env_request; "" for none */
    const char *other_pythons; /* as in env_request; "" for none */
    /* Called with the lines of all packages that there will be, once they are known; with NULL when
     * that is over, and others may be chosen. Updates `content`. True: an environment with just
     * these is there, or is about to be; the build ends with is_elsewhere. */
    bool (*chosen)(void *arg, const char *pins);
};

struct build_result {
    bool is_done;      /* the marker is there */
    bool is_elsewhere; /* it is not: what `chosen` found serves as well */
    bool is_portable;  /* as build_is_portable() at its end */
    char pytest_version[64];
    uint64_t bytes;
    struct omitted omitted; /* borrowed for the callback */
    enum blame blame;
    const char *reason;
    const char *message; /* borrowed for the callback, as log is */
    const char *log;
    const char *compared; /* likewise; as in env_failure */
};

typedef void build_done_fn(void *arg, const struct build_result *result);

/* Starts a build. `done` is called once from the loop; the handle is gone when it returns. Errors
 * (NULL): ERR_IO, ERR_NOT_FOUND, ERR_UNAVAILABLE; nothing runs then. */
struct build *build_start(struct event_base *base, const struct build_spec *spec,
                          build_done_fn *done, void *arg, struct err *err) ERR_CHECKED;

/* Whether it is on its way to an environment that other machines can use (parcel.h), and waits for
 * no other node. */
bool build_is_portable(const struct build *self);

/* Whether its resolver has ended. That of pip installs, too. */
bool build_has_chosen(const struct build *self);

/* As env_put_activity(). */
void build_put_activity(const struct build *self, struct buf *out);

/* Kills it and forgets it; `done` is not called. */
void build_drop(struct build *self_owned);

#endif

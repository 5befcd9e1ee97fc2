/* env: Python environments, built once per key and shared read-only.
 *
 * What makes two environments equal is hashed into a key: interpreter, installer, index and the
 * canonical requirements (requirements.h). One key is built once, whoever asks meanwhile waits for
 * the same build; a finished one is a folder that is never changed again and that every job of that
 * key sees read-only at ENV_ROOT. With uv, lists that come to the same packages share one folder:
 * that is known before anything is installed.
 *
 *   data/envs/<key>/   bin/python, lib/…, pyvenv.cfg and, written last, the marker
 *                      .testmesh.json: without it the folder is half built, and removed at start
 *   data/envs/<key>.manifest  the first request after a start waits until the folder has been
 *                      compared with it; a damaged one is built again (env_check.c)
 *   data/envs/<key>.same  a list that another key's folder serves (env_same.c)
 *   data/envs/<key>.choice  which later key has replaced this one, and when (env_renew.c)
 *   data/envs/tmp/     what goes away: private caches, folders on their way out
 *   data/envs/cache/   the installer's cache of wheels; thrown away when it is over a quarter of
 *                      the space for environments. The cache has no manifest, so it also goes
 *                      after a start, after damage to an environment, and after a day
 *   data/envs/pyc/     byte code that environments share (pyc.h); no jail sees it
 *
 * A build is a run of children, never on the loop. With uv:
 *
 *   resolve   which versions: those that plain `pip install` would choose. A source-only package
 *             may be asked for its metadata, which runs its code: with a cache that is thrown away
 *   seek      in a mesh: whether another node has these packages, or is installing them. If so,
 *   unpack    its parcel (parcel.h) takes the place of wheels and compile
 *   wheels    those versions, all of them from wheels: no stranger's code runs, so this step may
 *             use the cache that all share, though not its pages of the index
 *   fit       only with `other_pythons`, before anything is built: whether one of them has wheels
 *             for more of the packages (fit.py). Until then, the resolver cannot build either
 *   builds    only where a chosen version has no wheel; with the cache that is thrown away
 *   sift      only where any of these fails by the list's fault, and the request is not strict:
 *             which of its lines go together (sift.py). Then it begins anew with those
 *   probe     only if a failed build script has printed the words of an index error: asks the index
 *             for pytest, without cache and package code. If that works, the step is repeated, and
 *             such words count for nothing from then on
 *
 * (`--no-build` alone would take an older version that has a wheel, and install something else
 * than the user has at home. Where every requirement is one exact version and there are no peers,
 * wheels come first, and the resolver only when something that has no version came along, or when
 * that failed.) With pip one step does it all, without a shared cache. Then:
 *
 *   look      links the byte code that is known already (pyc.h)
 *   plugins   only where pytest has some, and in a jail: rewrites their asserts (plugins.py). That
 *             runs the environment's pytest, so it has no network and no folder to write to, and
 *             no other build waits for it. If it fails, the environment does without
 *   compile   what is not known, by a bare `python -I -S` that sees the environment read-only,
 *             without network and cache: a package's .pth file would run there, and does not
 *   seal      owner and modes, size, pytest's version; then the marker and the manifest
 *
 * A mirror of a caller's environment has only `wheels`, or pip's step, and mirror.py runs the
 * installer. The caller's digests are part of its key and of its parcel's name, so a folder from
 * the cache or from another node has passed the same comparison.
 *
 * What a build writes is measured while it installs, and again when it is sealed: too much is the
 * project's fault ("package-too-large").
 *
 * What installs in a jail has a network of its own, and reaches the hosts of the index in force, of
 * further indexes and find-links, and those named in the configuration; nothing else (egress.h).
 *
 * A step in which an index answers with an error, or not at all, is tried three times (blame.h).
 * Then the build fails by the cluster's fault, and the next request starts a new one.
 *
 * Any other build that fails is remembered with its log, so that 300 uploads of one mistake cost
 * one build. A list of which something was left out is installed again after OMITTED_LIFE_MS.
 */
#ifndef ENV_ENV_H
#define ENV_ENV_H

#include "proto/base/buf.h"
#include "proto/base/err.h"
#include "proto/base/hash.h"
#include "proto/base/histogram.h"
#include "proto/base/outcome.h"
#include "runner/cache/cache.h"
#include "runner/env/describe.h"
#include "runner/env/list_policy.h"
#include "runner/env/python.h"
#include "runner/env/turns.h"

#include <event2/event.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Where an environment is seen in every jail, at build time and later: first lines of scripts and
 * byte code carry this path. */
#define ENV_ROOT   "/env"
#define ENV_MARKER CACHE_ENV_MARKER
#define ENV_COMPARED ".compared" /* in a mirror: the JSON of compare.py */

#define ENV_BINDS_MAX 12
/* Kept of a build's output, at its head and again at its tail. */
#define ENV_LOG_BYTES ((size_t)64 << 10)
#define ENV_MISSING_MAX ((size_t)64 << 10)

/* Reasons in struct env_failure. */
#define ENV_NO_DATES     "no-dates"
#define ENV_FAILED_BUILD "package-build"
#define ENV_NOT_FOUND    "package-not-found"
/* Its message is one of `other_pythons`, a space, and a clause with the reason. */
#define ENV_OTHER_PYTHON "other-python"

struct egress;
struct opt_list;

enum env_installer { ENV_INSTALLER_AUTO, ENV_INSTALLER_UV, ENV_INSTALLER_PIP };

/* A packed environment that has come from another node. */
struct env_parcel {
    const char *path; /* stays for some minutes */
    struct hash hash;
};

/* `parcel` is borrowed; NULL: there is none, the build installs. */
typedef void env_parcel_fn(void *build, const struct env_parcel *parcel);

/* Other nodes, which may have installed the same packages. */
struct env_peers {
    bool (*exist)(void *arg);
    /* `done` is called once, from the loop, unless the build is forgotten. */
    void (*seek)(void *arg, const struct hash *name, env_parcel_fn *done, void *build);
    void (*forget)(void *arg, const void *build);
    void *arg;
};

struct python_private;
struct restrictions;

struct env_config {
    const char *dir; /* data/envs; made when absent */
    const char *const *pythons;
    size_t python_count; /* 0: python3 on PATH */
    /* Borrowed for env_store_new(). Unless NULL, and without `pythons`, the other installed versions
     * are added behind python3 (python_installed.h). */
    const struct python_private *private_paths;
    enum env_installer installer;
    const char *uv;              /* the program; NULL: uv beside this one, or on PATH */
    const char *const *settings; /* the node's environment; NULL: environ. Only the names in
                                    settings.h are ever taken from it */
    const char *self;            /* this program, absolute, for `--helper` */
    const char *runtime_dir;     /* where jail_write_runtime() has been; NULL: builds are unjailed,
                                    as --allow-unsandboxed has it, and root is the folder itself */
    struct restrictions *restrictions; /* of unjailed builds, or NULL; env_store_new() probes them.
                                          Borrowed for the life of the store */
    uid_t uid;                   /* who installs when the node is root; 0: JAIL_UID_BASE */
    uint32_t build_wall_ms;      /* 0: 600,000 */
    uint32_t failure_ms;         /* a failure is remembered for, 0: 300,000 */
    uint64_t max_age_ms;         /* of a choice of versions for `is_fresh`; 0: any */
    bool renews_early;           /* with uv, also after an hour, in the background */
    uint64_t cap_bytes;          /* finished environments in all, 0: 8 GiB */
    uint64_t build_max_bytes;    /* all that one build writes; 0: half of cap_bytes */
    unsigned builds_max;         /* at once, 0: 4; one more for a user who has none (turns.h) */
    const char *shared;          /* a folder in which nodes of this user share what they installed
                                    (lend.h); NULL: none. Not without jails */
    const struct env_peers *peers; /* borrowed; NULL: none. See env_store_set_peers() */
    struct egress *egress;       /* the way out of those who install in a jail; NULL: the machine's
                                    network. Borrowed for the life of the store */
    const char *const *index_hosts; /* HOST or HOST:PORT, of which an index serves files */
    size_t index_host_count;
    const struct opt_list *allowed_indexes; /* borrowed, see indexes.h; NULL: none */
    /* An environment went to make room; its key may be built anew, into another folder. From the
     * loop or from within env_release(). May be NULL. */
    void (*evicted)(void *arg, const char *key);
    void *evicted_arg;
};

/* Whether installers run as `uid`, and not as the node's user. */
bool env_has_own_user(const struct env_config *config);

struct env_bind {
    const char *source; /* host */
    const char *target; /* jail; read-only there */
};

/* A finished environment; borrowed, until env_release(). */
struct env {
    const char *key;  /* 64 hex digits; of the folder, where several lists share it */
    const char *dir;  /* on the host, absolute */
    const char *root; /* ENV_ROOT; unjailed: dir */
    const char *python;
    const char *site_packages; /* in the jail */
    struct env_bind binds[ENV_BINDS_MAX];
    size_t bind_count; /* dir at ENV_ROOT first, then what the interpreter needs */
    const struct python *interpreter;
    const char *python_version; /* "3.11.7" */
    const char *pytest_version; /* "8.4.2"; "" in a mirror without pytest */
    /* What could not be installed, or not in that version, and why, a line each; may be "" */
    const char *left_out;
    /* The same without reasons, equal on all nodes that lack the same: sorted lines as omitted.h
     * defines them, at most ENV_MISSING_MAX bytes; "" for a complete environment */
    const char *missing;
    const char *older; /* a note on each older wheel that replaces a failed build; may be "" */
    struct repaired repair; /* the gravest change to a declared list; its text is the note on it */
    bool has_missing_from_index; /* the index lacks one of them: no failed build, no conflict */
    bool has_failed_build;       /* a package was left out or replaced after its build had failed */
    uint64_t bytes;
    bool hit; /* existed when it was asked for */
    bool is_aged; /* `is_fresh` could not be met; read it in the callback */
    bool is_damaged; /* becomes true when a check finds damage; ask for the environment again */
    bool cannot_start; /* becomes true with env_store_note_no_start() */
};

/* Why there is none; the outcome is setup_failed. Borrowed, for the time of the callback. */
struct env_failure {
    enum blame blame;    /* BLAME_PROJECT or BLAME_CLUSTER */
    const char *reason;  /* stable: "package-not-found", "package-conflict", "package-build",
                            "requirement-…", "index-unreachable", "disk-full", "timeout", … */
    const char *message; /* one or a few lines for the user, with the installer's words */
    const char *log;     /* head and tail of the build's output, secrets blotted out; may be "" */
    const char *compared; /* with the reason "packages-differ": the JSON of compare.py; else NULL */
};

struct env_request {
    /* It gets the node's latest choice of versions, which is renewed after `max_age_ms`. Other
     * requests get the first choice. */
    bool is_fresh;
    bool has_old_versions; /* `versions` may be far from today's, so no choice is made in vain */
    const char *requirements; /* as requirements_check() has it, and the lines of indexes.h;
                                 NULL or "": the base environment */
    const char *constraints;  /* the same; may be NULL */
    const char *python;       /* the version of one of env_store_pythons(); NULL: the first */
    /* NULL, or versions that each end with a space. If fewer packages lack wheels for one of them,
     * the request fails with ENV_OTHER_PYTHON. A store without uv ignores them. */
    const char *other_pythons;
    const char *name;         /* who asks, for the log ("course/alice"); may be NULL */
    struct turns_user user;   /* on whose behalf */
    bool needs_all;           /* all of it or nothing; else what cannot be installed is left out */
    /* NULL: this node decides. Else the `missing` of an environment for the same lists, maybe "":
     * the result has the same `missing`, or the request fails with BLAME_CLUSTER. */
    const char *leave_out;
    /* "2020-06-01": the packages of that day in UTC (dated.py); NULL: the newest. If the installer
     * or the index cannot do that, the request fails with BLAME_CLUSTER and ENV_NO_DATES. */
    const char *as_of;
    /* The packages of an earlier environment for these lists, as packages_list_pins() has them; or
     * NULL. They become constraints, unless one of the node's choices agrees with them. */
    const char *versions;
    /* Lines that replace every requirement on their packages; may be NULL. pip ignores them. */
    const char *overrides;
    /* The requirements include all of their dependencies. If they are pins, pytest among them, they
     * are installed without a look at the dependencies that the packages declare. */
    bool is_resolved;
    /* Lines of the lists that were installed together before, and are never left out; or NULL. */
    const char *fixed;
    /* The lists that the project declares, as sift.py reads them; NULL if all lines are of one. */
    const char *declared;
    /* Lines NAME==VERSION that hold unless a requirement needs another version; or NULL. */
    const char *preferred;
    /* The tags and digests of a caller's wheels, as mirror.py reads them; or NULL. With them, pytest
     * is not added, no pin is resolved or left out, and nothing is built. */
    const char *mirror;
};

/* Called once per env_acquire(), from the loop and never from within it. Exactly one of the two is
 * not NULL. An env must be given back with env_release(). */
typedef void env_done_fn(void *arg, const struct env *env, const struct env_failure *failure);

struct env_store;
struct env_ticket;

/* Opens the store: asks the interpreters, removes what was half built, finds what is finished.
 * Blocks for 0.1 s or so. Copies `config`'s texts. Returns owned, or NULL. Errors: ERR_NOT_FOUND
 * (no Python), ERR_UNAVAILABLE (no installer), ERR_FORBIDDEN or ERR_INVALID (`shared`), ERR_IO. */
struct env_store *env_store_new(struct event_base *base, const struct env_config *config,
                                struct err *err) ERR_CHECKED;

/* Stops builds (their callbacks are not called) and frees. Environments stay on disk. */
void env_store_free(struct env_store *self_owned);

/* Asks for an environment. Copies `request`. Returns borrowed, good until `done` is called; for
 * env_cancel(). Cannot fail: refusals reach `done` as well. */
struct env_ticket *env_acquire(struct env_store *self, const struct env_request *request,
                               env_done_fn *done, void *arg);

/* Projects are on their way. A store that has nothing yet begins with the environment that most of
 * them need, of pytest alone, while they are still being read; what else they need shares its
 * downloads and byte code. */
void env_store_expect(struct env_store *self);

/* Says whether the request needs a build, as opposed to finding its environment. */
bool env_must_wait(const struct env_ticket *ticket);

/* Says whether the request's build has not begun, because all installers are busy. */
bool env_awaits_installer(const struct env_ticket *ticket);

/* Appends one line, without its end, on what the request waits for now. It may quote an installer,
 * so it needs env_store_redact(). */
void env_put_activity(const struct env_ticket *ticket, struct buf *out);

/* env_settings_redact() with the store's settings. */
void env_store_redact(const struct env_store *self, const char *text, struct buf *out);

/* Forgets a request: `done` will not be called. The last one to leave stops the build. */
void env_cancel(struct env_ticket *ticket_owned);

/* Applies this node's list policy to `list`, for env_acquire(). Errors: ERR_UNPROCESSABLE. */
int env_store_read(const struct env_store *self, const struct describe_list *list, bool needs_all,
                   struct list_texts *out, struct err *err) ERR_CHECKED;

/* Gives an environment back. It stays on disk until its room is needed. */
void env_release(struct env_store *self, const struct env *env);

/* Calls `fn` with each environment that nobody uses or waits for: its key, its size, and when it was
 * last used by the wall clock. */
typedef void env_idle_fn(void *arg, const char *key, uint64_t bytes, uint64_t used_ms);
void env_store_each_idle(const struct env_store *self, env_idle_fn *fn, void *arg);

/* Deletes such an environment; harmless where it is in use or gone. Not from within `fn`. */
void env_store_evict(struct env_store *self, const char *key);

/* Compares the folder `key` with its manifest, off the loop. A damaged one serves no new request,
 * and is removed when nobody uses it. `done` is called once, from the loop, unless the store is
 * freed first. Returns false, without `done`, if the folder is unfinished, gone or being checked. */
bool env_store_check(struct env_store *self, const char *key, cache_checked_fn *done, void *arg);
bool env_store_is_checking(const struct env_store *self, const char *key);

/* As after a start: each folder is checked at its next request, and failures and downloaded wheels
 * are forgotten. */
void env_store_distrust(struct env_store *self);

/* Records that pytest cannot start in `env`, even without a project's files. The environment then
 * serves only requests that name its versions, and is removed when nobody uses it. One without
 * pytest stays as it is. */
void env_store_note_no_start(struct env_store *self, const struct env *env);

/* Returns the graph (graph.h) of a held environment, borrowed until its release. The first call
 * reads the metadata of its packages. */
const char *env_store_read_graph(struct env_store *self, const struct env *env);

/* Runs pytest without tests in `env`, and calls env_store_note_no_start() if that fails. Then it
 * calls `done` from the loop, unless the store is about to be freed. `is_sound` is false if the node
 * or the folder is damaged. */
typedef void env_tried_fn(void *renewal, bool is_sound);
typedef void env_trial_fn(void *arg, const struct env *env, env_tried_fn *done, void *renewal);

/* From now on new versions of a renewal count only after this trial; NULL: at once. */
void env_store_set_trial(struct env_store *self, env_trial_fn *trial, void *arg);

/* From now on builds ask these; NULL: nobody. Borrows. */
void env_store_set_peers(struct env_store *self, const struct env_peers *peers);

/* Whether the parcel of this name can be made here: now, or when a build has ended well. */
enum env_presence { ENV_ABSENT, ENV_COMING, ENV_PRESENT };
enum env_presence env_store_presence(const struct env_store *self, const struct hash *name);

/* `hash` is that of the file; NULL: `err` says why it is not whole, and the caller removes it. */
typedef void env_packed_fn(void *arg, const struct hash *hash, const struct err *err);

/* Packs a parcel into the file `path`. `done` is called once, from the loop, and the handle is gone
 * then. Errors (NULL): ERR_NOT_FOUND it is not ENV_PRESENT, ERR_IO. */
struct env_packing *env_pack_start(struct env_store *self, const struct hash *name,
                                   const char *path, env_packed_fn *done, void *arg,
                                   struct err *err) ERR_CHECKED;

/* `done` will not be called. Before env_store_free(). */
void env_pack_cancel(struct env_packing *packing_owned);

/* restrictions_probe() for tests that run as `uid`, in the environments of this store and with the
 * harness in `runtime_dir`. */
void env_store_probe_tests(const struct env_store *self, const char *runtime_dir, uid_t uid,
                           struct restrictions *restrictions);

/* Says whether environments are built in jails, and seen at ENV_ROOT. */
bool env_store_has_jails(const struct env_store *self);

/* What the banner and `doctor` tell; borrowed for the life of the store. */
const struct python *env_store_pythons(const struct env_store *self, size_t *count);
const char *env_store_installer(const struct env_store *self); /* "uv 0.14.1", "pip 23.0.1" */
const char *env_store_warning(const struct env_store *self);   /* NULL when there is none */

/* What is there, and what was done since the store was opened. */
struct env_stats {
    size_t ready;    /* environments on the disk */
    uint64_t bytes;  /* of those */
    size_t waiting;  /* builds that wait for their turn */
    size_t building; /* under way */
    uint64_t hits;   /* requests whose environment was there */
    uint64_t misses; /* that waited for a build, or met one's failure */
    uint64_t built;
    uint64_t failed[BLAME_COUNT];
    uint64_t evicted;
    struct histogram build; /* of those that were built, from the request on */
};
void env_store_stats(const struct env_store *self, struct env_stats *out);

/* `testmesh --helper env …`: seals a built tree, removes trees; for the store's own use.
 * Takes the whole command line. */
int helper_env_main(int argc, char **argv);

#endif

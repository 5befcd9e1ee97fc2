/* env_inner: what env.c (requests and builds) and env_disk.c (what lies in the folder) share. */
#ifndef ENV_ENV_INNER_H
#define ENV_ENV_INNER_H

#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/child/child.h"
#include "runner/egress/policy.h"
#include "runner/env/build.h"
#include "runner/env/env.h"
#include "runner/env/settings.h"

#define ENTRIES_MAX 4096

enum entry_state {
    ENTRY_QUEUED,
    ENTRY_BUILDING,
    ENTRY_WAITING, /* for `home`, which is about to have the same packages */
    ENTRY_READY,
    ENTRY_FAILED,
};

/* The lists of a request; the texts are owned. */
struct wish {
    char *requirements;
    char *constraints;
    char *indexes; /* URLs of further indexes, one on each line */
    char *overrides;
    char *fixed, *preferred, *declared; /* as in env_request; never NULL */
    bool is_resolved;
    bool needs_all;
    char *leave_out; /* as in env_request */
    char *as_of;     /* likewise */
    char *versions;  /* likewise, until they become constraints */
    char *mirror;    /* as in env_request */
    char *other_pythons; /* likewise; never NULL */
    bool has_own_choice; /* `other_pythons` are part of the key */
    uint64_t generation; /* of the choice of versions (env_renew.c); 0 for the first */
};

/* The copy has no `versions`. */
static inline struct wish env_wish_copy(const struct wish *from)
{
    struct wish copy = *from;
    char **const texts[] = {&copy.requirements, &copy.constraints, &copy.indexes,
                            &copy.overrides,    &copy.leave_out,   &copy.as_of,
                            &copy.mirror,       &copy.other_pythons, &copy.fixed,
                            &copy.preferred,    &copy.declared};
    for (size_t i = 0; i < countof(texts); i++)
        *texts[i] = str_dup_or_null(*texts[i]);
    copy.versions = NULL;
    return copy;
}

static inline void env_wish_fini(struct wish *self)
{
    free(self->requirements);
    free(self->constraints);
    free(self->indexes);
    free(self->overrides);
    free(self->fixed);
    free(self->preferred);
    free(self->declared);
    free(self->as_of);
    free(self->other_pythons);
    free(self->versions);
    free(self->mirror);
    free(self->leave_out);
}

struct env_check {
    struct child *child;    /* NULL: none is running */
    cache_checked_fn *done; /* or NULL */
    void *arg;
};

struct entry {
    char key[HASH_HEX];
    enum entry_state state;
    char content[HASH_HEX]; /* names the packages; "" where nothing does: env_same.c */
    struct entry *home;     /* whose folder serves; NULL: its own does */
    struct env env;         /* READY; its texts are owned by `texts` */
    char *texts[4];
    struct buf graph; /* READY; empty until it is asked for */
    char pytest[64];
    struct omitted omitted; /* READY */
    bool is_portable; /* READY: its own folder may go to other machines */
    bool is_checked;  /* READY: its own folder was built or verified since the start */
    struct env_check check;
    uint64_t bytes;
    unsigned used;         /* by how many */
    unsigned held;         /* how many have `env`; `used` counts for the whole folder */
    uint64_t last_used_ms; /* wall clock, kept in the marker's time */
    const struct python *python;
    /* QUEUED and BUILDING */
    struct wish wish;
    struct build *build;
    char in_vain[HASH_HEX]; /* the content that `home` did not come to */
    char *dir;
    char *work;
    uint64_t queued_ms;
    /* FAILED */
    enum blame blame;
    const char *reason;
    char *message;
    char *log;
    char *compared;    /* or NULL */
    uint64_t until_ms; /* monotonic */
    struct env_store *store;
};

struct env_ticket {
    struct env_ticket *next;
    struct env_store *store;
    struct entry *entry; /* NULL: refused, with `refusal` */
    env_done_fn *done;
    void *arg;
    struct err refusal;
    enum blame blame; /* of the refusal */
    struct wish wish;
    const struct python *python;
    struct turns_user user; /* as in env_request */
    bool waited; /* it was no hit */
    char renews[HASH_HEX]; /* the key of the first generation, if it may renew its lists; or "" */
    bool has_old_versions; /* as in env_request */
    bool is_aged;          /* as in struct env */
};

struct sweep {
    struct sweep *next;
    struct env_store *store;
    struct child *child;
    bool is_cache_size; /* it measures the installer's cache */
};

struct env_store {
    struct event_base *base;
    struct env_config config; /* texts owned */
    char *cache;
    uint64_t cache_until_ms; /* monotonic; after it the cache is thrown away before a build */
    char *pyc; /* byte code that environments share */
    struct build_turn turn;
    char *tmp;
    char *uv; /* NULL: pip */
    char *installer;
    char *warning;
    struct env_settings settings;
    struct egress_policy reach; /* of installers */
    struct python *pythons;
    size_t python_count;
    struct entry **entries;
    size_t entry_count;
    size_t entry_capacity;
    struct env_ticket *tickets; /* in order of arrival */
    struct event *kick;         /* tickets may have their answer */
    struct sweep *sweeps;
    struct renewal *renewals;
    env_trial_fn *trial; /* or NULL */
    void *trial_arg;
    bool is_trim_due;       /* byte code may be in no environment any more */
    bool is_cache_size_due; /* wheels were added to the installer's cache */
    unsigned building;
    unsigned gone;          /* numbers the folders that go away */
    struct env_stats stats; /* what is counted; the rest of it is made when asked for */
};

/* Starts builds that may, and calls back for every ticket that has its answer; the timer's
 * callback.
 */
void env_on_kick(evutil_socket_t fd, short events, void *arg);

/* The one whose folder an entry uses. */
static inline struct entry *env_entry_home(struct entry *entry)
{
    return entry->home != NULL ? entry->home : entry;
}

static inline bool env_ticket_is_for(const struct env_ticket *ticket, const struct entry *entry)
{
    return ticket->entry == entry || (ticket->entry != NULL && ticket->entry->home == entry);
}

/* Starts to check the folder of a READY entry. Returns false if that is needless or impossible. In
 * the latter case the requests that wait for the check are refused. */
bool env_check_start(struct env_store *self, struct entry *home);

/* Moves the requests that wait for a damaged folder to new entries. May free `home`. */
void env_ask_again(struct env_store *self, struct entry *home);

/* The entry that all requests for these lists share, unless the request has its own already. */
struct entry *env_first_entry(struct env_store *self, struct env_ticket *ticket);

/* Returns the entry with the key of `wish`, in any state; or NULL. */
struct entry *env_entry_find_for(const struct env_store *self, const struct wish *wish,
                                 const struct python *python);

/* Says whether a filled entry agrees with `versions` on the packages that both have. */
bool env_entry_has_versions(const struct entry *entry, const char *versions);
void env_make_key(const struct env_store *self, const struct wish *wanted,
                  const struct python *python, char hex[HASH_HEX]);

/* env_renew.c: lists are resolved again when their choice of versions has aged. */

#define ENV_CHOICE_EXT ".choice"

/* Sets `renews` and the generation of a new ticket. */
void env_renew_choose(struct env_store *self, const struct env_request *request,
                      struct env_ticket *ticket);

/* Starts a renewal if the ticket's entry is due for one. Returns whether the ticket must wait. */
bool env_renew_holds(struct env_store *self, struct env_ticket *ticket);

/* At the start, after the entries were read: removes the file `name` if it is a needless choice. */
void env_renew_tidy(struct env_store *self, const char *name);

/* After the tickets were freed. */
void env_renew_fini(struct env_store *self);

/* env_same.c: different lists that come to the same packages share one folder. */

/* What a build calls when its packages are known: build.h. Sets `content` and `home`. */
bool env_same_chosen(void *entry, const char *pins);

/* After a build ended for the sake of `home`: READY or WAITING. */
void env_same_take(struct env_store *self, struct entry *entry);

/* After the build of `home` ended, or went another way: those that wait are READY, or QUEUED. */
void env_same_tell(struct env_store *self, struct entry *home);

#define ENV_SAME_EXT ".same"

/* At the start: reads DIR/<key>.same, and finds the homes of all that were read. */
void env_same_read(struct env_store *self, const char *key);
void env_same_find_homes(struct env_store *self);

/* Forgets all that use this folder, which goes away. */
void env_same_forget(struct env_store *self, const struct entry *home);

/* What all environments of an interpreter here have in common, and no others. */
void env_identity(const struct env_store *self, const struct python *python,
                  const struct wish *wish, struct buf *out);

/* Forgets an entry that uses another one's folder. */
void env_same_drop(struct env_store *self, struct entry *entry);

/* Has env_on_kick() called. */
void env_kick(struct env_store *self);

/* Reads what lies in the folder: finished environments become entries, all else goes away. */
int env_disk_scan(struct env_store *self, struct err *err) ERR_CHECKED;

/* Returns borrowed, or NULL. */
struct entry *env_entry_find(const struct env_store *self, const char *key);

/* Returns a new entry, borrowed. */
struct entry *env_entry_new(struct env_store *self, const char *key);
void env_entry_free(struct env_store *self, struct entry *entry);

/* Makes an entry READY for an interpreter: its folder is finished. */
void env_entry_fill(struct env_store *self, struct entry *entry, const struct python *python);

/* Notes that it was used now. */
void env_entry_touch(struct entry *entry);

/* Moves a folder away at once and removes it by a child; an absent one is fine. */
void env_disk_remove(struct env_store *self, const char *path);

/* Makes the installer's cache where there is none for the uid that installs. */
int env_cache_make(struct env_store *self, struct err *err) ERR_CHECKED;

/* Probes `config.restrictions`, once the folder exists and the programs and settings are known. */
void env_probe_installers(const struct env_store *self);

/* Throws the installer's cache away if it is too large: when no build runs, or after the last. */
void env_disk_bound_cache(struct env_store *self);

/* Before a build: throws the installer's cache away if it has expired and no build uses it. */
void env_disk_expire_cache(struct env_store *self);

/* Whether an answer with this entry is on its way to somebody. */
bool env_is_waited_for(const struct env_store *self, const struct entry *entry);

/* Forgets a READY entry, so that its key can be built again. Returns false and keeps the entry if
 * it is in use, or if its folder can serve the next build. */
bool env_disk_retire(struct env_store *self, struct entry *entry);

/* Removes environments that are damaged or cannot start pytest, and the least recently used while
 * all are larger than the cap; none that somebody has, or is about to be given. */
void env_disk_evict(struct env_store *self);

#endif

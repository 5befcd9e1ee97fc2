#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/uv_version.h"
#include "runner/egress/authorities.h"
#include "runner/env/env_inner.h"
#include "runner/env/env_uv.h"
#include "runner/env/indexes.h"
#include "runner/env/probe.h"
#include "runner/env/lend.h"
#include "runner/env/python_installed.h"
#include "runner/jail/jail.h"

#include <string.h>
#include <sys/stat.h>

/* However little all of them may take: pytest alone is a twentieth of it. */
#define BUILD_FLOOR_BYTES ((uint64_t)256 << 20)

extern char **environ;

static char *dup_or_null(const char *text) { return text != NULL ? mem_strdup(text) : NULL; }

static void copy_config(struct env_config *to, const struct env_config *from)
{
    *to = *from;
    to->dir = mem_strdup(from->dir);
    to->self = dup_or_null(from->self);
    to->runtime_dir = dup_or_null(from->runtime_dir);
    to->shared = from->runtime_dir != NULL ? dup_or_null(from->shared) : NULL;
    to->pythons = NULL;
    to->private_paths = NULL;
    to->settings = NULL;
    to->index_hosts = NULL;
    to->uv = NULL;
    if (to->uid == 0)
        to->uid = JAIL_UID_BASE;
    if (to->build_wall_ms == 0)
        to->build_wall_ms = 600000;
    if (to->failure_ms == 0)
        to->failure_ms = 300000;
    if (to->cap_bytes == 0)
        to->cap_bytes = (uint64_t)8 << 30;
    if (to->build_max_bytes == 0)
        to->build_max_bytes =
            to->cap_bytes / 2 > BUILD_FLOOR_BYTES ? to->cap_bytes / 2 : BUILD_FLOOR_BYTES;
    if (to->builds_max == 0)
        to->builds_max = 4;
}

/* Returns what a program says its version is, in one line, owned; NULL when it cannot be run. */
static char *ask_version(const char *const *argv, struct err *err)
{
    static const char *const clean[] = {"LANG=C.UTF-8", "PATH=/usr/bin:/bin",
                                        "PIP_DISABLE_PIP_VERSION_CHECK=1", NULL};
    owned_buf text = BUF_INIT;
    const struct probe probe = {.argv = argv, .envp = clean, .uid = (uid_t)-1};
    if (probe_run(&probe, &text, err) != 0)
        return NULL;
    const char *line = buf_str(&text);
    size_t len = strcspn(line, "\n");
    const char *cut = strstr(line, " from "); /* pip says where it is */
    const char *more = strstr(line, " (");
    if (cut != NULL && (size_t)(cut - line) < len)
        len = (size_t)(cut - line);
    if (more != NULL && (size_t)(more - line) < len)
        len = (size_t)(more - line);
    return mem_strndup(line, len < 60 ? len : 60);
}

static void add_warning(struct env_store *self, const char *text)
{
    owned_mem char *before = self->warning;
    self->warning = before != NULL ? mem_printf("%s; %s", before, text) : mem_strdup(text);
}

static int find_installer(struct env_store *self, const struct env_config *config, struct err *err)
{
    if (config->installer != ENV_INSTALLER_PIP) {
        self->uv = config->uv != NULL ? file_find_program(config->uv, NULL) : file_find_companion("uv");
        const char *const argv[] = {self->uv, "--version", NULL};
        self->installer = self->uv != NULL ? ask_version(argv, err) : NULL;
        if (self->installer != NULL && uv_version_is_old(self->installer))
            add_warning(self, UV_VERSION_WARNING);
        if (self->installer != NULL)
            return 0;
        if (self->uv != NULL && err->code == ERR_TIMEOUT)
            return (int)err->code;
        free(steal_ptr(&self->uv));
        add_warning(self, "uv was not found: pip is used, which is slower");
        if (config->installer == ENV_INSTALLER_UV)
            return err_set(err, ERR_UNAVAILABLE, "uv cannot be run");
    }
    const char *const argv[] = {self->pythons[0].executable, "-I", "-m", "pip", "--version", NULL};
    self->installer = ask_version(argv, err);
    if (self->installer != NULL)
        return 0;
    if (err->code == ERR_TIMEOUT)
        return (int)err->code;
    return err_set(err, ERR_UNAVAILABLE,
                   "neither uv nor pip for %s was found: install uv, or the "
                   "package python3-pip",
                   self->pythons[0].executable);
}

/* The installer's cache belongs to the uid that installs. */
int env_cache_make(struct env_store *self, struct err *err)
{
    bool has_owner = env_has_own_user(&self->config);
    if (file_make_dirs(self->cache, 0755, err))
        return (int)err->code;
    if (has_owner && chown(self->cache, self->config.uid, self->config.uid) != 0)
        return err_set(err, ERR_IO, "chown %s: %m", self->cache);
    return 0;
}

static int read_settings(struct env_store *self, const struct env_config *config, struct err *err)
{
    struct env_settings *settings = &self->settings;
    const char *const *variables =
        config->settings != NULL ? config->settings : (const char *const *)environ;
    env_settings_init(settings, variables, self->uv != NULL);
    authorities_add_machine(&settings->authorities);
    env_settings_add_authorities(settings, variables, authorities_add);
    for (const char *at = buf_str(&settings->ignored); *at != '\0'; at += strcspn(at, "\n") + 1)
        log_warn("variable_ignored", "%.*s", (int)strcspn(at, "\n"), at);
    const char *risk = self->uv == NULL ? env_settings_explain_pip_risk(settings) : NULL;
    if (risk != NULL)
        return err_set(err, ERR_INVALID, "%s", risk);
    return settings->error != NULL ? err_set(err, ERR_INVALID, "%s", settings->error) : 0;
}

/* The hosts of the operator's index, or of the one that installers have built in; and the one that
 * PyPI's files come from, and those of most of its mirrors. */
static int find_reach(struct env_store *self, const struct env_config *config, struct err *err)
{
    static const char index[] = "PIP_INDEX_URL=";
    struct egress_places *places = &self->reach.places;
    int rc = 0;
    egress_places_add_urls(places, self->settings.index);
    if (!self->settings.no_index) {
        if (strncmp(self->settings.index, index, sizeof index - 1) != 0)
            rc = egress_places_add_text(places, "pypi.org:443", err);
        if (rc == 0)
            rc = egress_places_add_text(places, "files.pythonhosted.org:443", err);
    }
    for (size_t i = 0; i < config->index_host_count && rc == 0; i++)
        rc = egress_places_add_text(places, config->index_hosts[i], err);
    return rc == 0 ? 0 : err_wrap(err, "hosts of the index");
}

/* pip takes the highest version of all indexes, so anybody could replace a package of a further
 * index by publishing its name on the main one. */
static int reach_allowed(struct env_store *self, struct err *err)
{
    const struct opt_list *allowed = self->config.allowed_indexes;
    if (allowed == NULL || allowed->count == 0)
        return 0;
    if (self->uv == NULL || self->settings.no_index)
        return err_set(err, ERR_INVALID, "--allow-index needs uv, and PIP_NO_INDEX must be unset");
    for (size_t i = 0; i < allowed->count; i++)
        egress_places_add_urls(&self->reach.places, allowed->items[i]);
    return indexes_check(allowed, err);
}

/* Links are made between the two. */
static int open_shared(const struct env_store *self, struct err *err)
{
    const char *shared = self->config.shared;
    struct stat here;
    struct stat there;
    if (shared == NULL)
        return 0;
    int rc = lend_open(shared, err);
    if (rc == 0 && (stat(self->config.dir, &here) != 0 || stat(shared, &there) != 0))
        rc = err_set(err, ERR_IO, "open %s: %m", shared);
    if (rc == 0 && here.st_dev != there.st_dev)
        rc = err_set(err, ERR_INVALID, "%s must be on the same file system as the data folder",
                     shared);
    return rc;
}

/* Interpreters that the operator named are used whatever their folders contain. */
static int complete_pythons(struct env_store *self, const struct env_config *config,
                            struct err *err)
{
    for (size_t i = 0; config->python_count > 0 && i < self->python_count; i++) {
        owned_buf why = BUF_INIT;
        if (config->runtime_dir != NULL && python_is_covered(&self->pythons[i], &why))
            return err_set(err, ERR_INVALID, "--python %s; install it elsewhere", buf_str(&why));
        if (python_exposes(&self->pythons[i], config->private_paths, &why))
            log_warn("python_exposes", "%s", buf_str(&why));
    }
    if (config->python_count > 0)
        return 0;
    owned_buf skipped = BUF_INIT;
    python_add_installed(&self->pythons, &self->python_count, config->private_paths,
                         self->uv == NULL, &skipped);
    for (char *left = skipped.data; left != NULL && *left != '\0';)
        log_warn("python_skipped", "%s", strsep(&left, "\n"));
    if (self->python_count == 0)
        return err_set(err, ERR_NOT_FOUND, "no usable Python: %s", buf_str(&skipped));
    return 0;
}

static int open_store(struct env_store *self, const struct env_config *config, struct err *err)
{
    self->pythons = python_probe_all(config->pythons, config->python_count, (uid_t)-1,
                                     &self->python_count, &self->warning, err);
    if (self->pythons == NULL)
        return (int)err->code;
    int rc = find_installer(self, config, err);
    if (rc == 0 && config->private_paths != NULL)
        rc = complete_pythons(self, config, err);
    if (rc != 0)
        return rc;
    rc = read_settings(self, config, err);
    if (rc == 0)
        rc = find_reach(self, config, err);
    if (rc == 0)
        rc = reach_allowed(self, err);
    if (rc != 0)
        return rc;
    rc = file_make_dirs(self->config.dir, 0755, err);
    if (rc == 0 && config->restrictions != NULL)
        env_probe_installers(self);
    if (rc == 0)
        rc = open_shared(self, err);
    if (rc == 0)
        rc = env_cache_make(self, err);
    return rc == 0 ? env_disk_scan(self, err) : rc;
}

struct env_store *env_store_new(struct event_base *base, const struct env_config *config,
                                struct err *err)
{
    struct env_store *self = mem_new(sizeof *self);
    struct err local = ERR_INIT;
    self->base = base;
    self->stats.build = HISTOGRAM_LONG;
    copy_config(&self->config, config);
    self->cache = mem_printf("%s/cache", config->dir);
    self->pyc =
        mem_printf("%s/pyc", self->config.shared != NULL ? self->config.shared : config->dir);
    self->tmp = mem_printf("%s/tmp", config->dir);
    self->kick = evtimer_new(base, env_on_kick, self);
    if (open_store(self, config, err != NULL ? err : &local) == 0)
        return self;
    env_store_free(self);
    return NULL;
}

void env_store_free(struct env_store *self_owned)
{
    struct env_store *self = self_owned;
    while (self->tickets != NULL) {
        struct env_ticket *ticket = self->tickets;
        self->tickets = ticket->next;
        env_wish_fini(&ticket->wish);
        free(ticket);
    }
    env_renew_fini(self);
    while (self->sweeps != NULL) {
        struct sweep *sweep = self->sweeps;
        self->sweeps = sweep->next;
        child_drop(sweep->child);
        free(sweep);
    }
    while (self->entry_count > 0) {
        struct entry *entry = self->entries[self->entry_count - 1];
        if (entry->build != NULL)
            build_drop(entry->build);
        if (entry->check.child != NULL)
            child_drop(entry->check.child);
        env_entry_free(self, entry);
    }
    free(self->entries);
    event_free(self->kick);
    env_settings_fini(&self->settings);
    egress_places_fini(&self->reach.places);
    python_free_all(self->pythons, self->python_count);
    free((char *)self->config.dir);
    free((char *)self->config.self);
    free((char *)self->config.runtime_dir);
    free((char *)self->config.shared);
    free(self->cache);
    free(self->pyc);
    free(self->tmp);
    free(self->uv);
    free(self->installer);
    free(self->warning);
    free(self);
}

const struct python *env_store_pythons(const struct env_store *self, size_t *count)
{
    *count = self->python_count;
    return self->pythons;
}

void env_store_stats(const struct env_store *self, struct env_stats *out)
{
    *out = self->stats;
    out->building = self->building;
    for (size_t i = 0; i < self->entry_count; i++) {
        const struct entry *entry = self->entries[i];
        out->waiting += entry->state == ENTRY_QUEUED;
        out->ready += entry->state == ENTRY_READY && entry->home == NULL;
        out->bytes += entry->state == ENTRY_READY && entry->home == NULL ? entry->bytes : 0;
    }
}

struct env_bind env_store_uv(const struct env_store *self)
{
    return (struct env_bind){self->uv, self->config.runtime_dir != NULL ? ENV_UV : self->uv};
}

const char *env_store_installer(const struct env_store *self) { return self->installer; }

const char *env_store_warning(const struct env_store *self) { return self->warning; }

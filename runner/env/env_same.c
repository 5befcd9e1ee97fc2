/* Lets requirement lists that resolve to the same packages share one installed environment.
 *
 * Each list has an entry in the store. Once its packages are chosen, they are hashed with the
 * interpreter into `content`. The first entry with that hash installs them and is the *home* of the
 * later ones, which wait for it. If the home's build fails, they are queued again to build for
 * themselves.
 *
 * A home stores the hash in its marker file. Each other entry stores it in a small alias file,
 * data/envs/<key>.same. That file is not synced: if it is missing or damaged, the list is resolved
 * again. */
#include "proto/base/file.h"
#include "proto/base/json.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "runner/cache/cache_manifest.h"
#include "runner/env/env_inner.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define ALIAS_MAX ((size_t)512 << 10)

static char *alias_path(const struct env_store *self, const char *key)
{
    return mem_printf("%s/%s" ENV_SAME_EXT, self->config.dir, key);
}

static void write_alias(const struct env_store *self, const struct entry *entry)
{
    owned_mem char *path = alias_path(self, entry->key);
    owned_buf text = BUF_INIT;
    struct json_out out;
    struct err err = ERR_INIT;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_str(&out, "content", entry->content);
    omitted_put(&entry->omitted, &out);
    json_out_close_object(&out);
    if (cache_write_file(path, text.data, text.len, 0644, &err) != 0 ||
        cache_manifest_write(path, ALIAS_MAX, &err) != 0)
        log_warn("env_note", "%s is not kept", path);
}

void env_same_drop(struct env_store *self, struct entry *entry)
{
    owned_mem char *path = alias_path(self, entry->key);
    owned_mem char *manifest = cache_manifest_path(path);
    (void)unlink(path);
    (void)unlink(manifest);
    env_entry_free(self, entry);
}

/* ---- while environments are built ---- */

static void hash_content(const struct env_store *self, struct entry *entry, const char *pins)
{
    owned_buf text = BUF_INIT;
    env_identity(self, entry->python, &entry->wish, &text);
    buf_printf(&text, "packages:\n%s", pins);
    struct hash hash = hash_of(text.data, text.len);
    hash_hex(&hash, entry->content);
}

/* Whether `entry` can use the folder of `home`. An entry that has already waited for this content
 * without success (`in_vain`) does not wait again, so that failing builds run in parallel and not
 * in turn. */
static bool is_home_for(const struct entry *home, const struct entry *entry)
{
    if (home == entry || home->home != NULL || home->env.is_damaged ||
        strcmp(home->content, entry->content) != 0)
        return false;
    return home->state == ENTRY_READY ||
           (home->state == ENTRY_BUILDING && strcmp(entry->in_vain, entry->content) != 0);
}

static struct entry *find_home(const struct env_store *self, const struct entry *entry)
{
    struct entry *found = NULL;
    for (size_t i = 0; i < self->entry_count; i++) {
        struct entry *home = self->entries[i];
        if (is_home_for(home, entry) && (found == NULL || home->state == ENTRY_READY))
            found = home;
    }
    return found;
}

bool env_same_chosen(void *arg, const char *pins)
{
    struct entry *entry = arg;
    struct env_store *self = entry->store;
    char before[HASH_HEX];
    memcpy(before, entry->content, sizeof before);
    entry->content[0] = '\0';
    if (pins != NULL) {
        hash_content(self, entry, pins);
        entry->home = find_home(self, entry);
    }
    if (entry->home != NULL || strcmp(entry->content, before) != 0)
        env_same_tell(self, entry);
    return entry->home != NULL;
}

void env_same_take(struct env_store *self, struct entry *entry)
{
    if (entry->home->state != ENTRY_READY) {
        entry->state = ENTRY_WAITING;
        return;
    }
    env_entry_fill(self, entry, entry->python);
    write_alias(self, entry);
    log_info("env_same", "key=%.12s as=%.12s", entry->key, entry->home->key);
}

void env_same_tell(struct env_store *self, struct entry *home)
{
    for (size_t i = 0; i < self->entry_count; i++) {
        struct entry *entry = self->entries[i];
        if (entry->home != home || entry->state != ENTRY_WAITING)
            continue;
        if (home->state == ENTRY_READY) {
            env_same_take(self, entry);
            continue;
        }
        entry->home = NULL;
        entry->state = ENTRY_QUEUED;
        memcpy(entry->in_vain, entry->content, sizeof entry->in_vain);
        env_kick(self);
    }
}

void env_same_forget(struct env_store *self, const struct entry *home)
{
    for (size_t i = self->entry_count; i > 0; i--) {
        struct entry *entry = self->entries[i - 1];
        if (entry->home == home)
            env_same_drop(self, entry);
    }
}

/* ---- at the start ---- */

void env_same_read(struct env_store *self, const char *key)
{
    owned_mem char *path = alias_path(self, key);
    owned_buf text = BUF_INIT;
    struct err err = ERR_INIT;
    bool is_damaged = cache_manifest_check(path, &(uint64_t){0}, &err) == ERR_CORRUPT;
    if (is_damaged)
        log_warn("env_damaged", "%s", err.text);
    owned_json *alias = !is_damaged && file_read(path, ALIAS_MAX, &text, &err) == 0
                            ? json_in_parse(buf_str(&text), text.len, &err)
                            : NULL;
    struct entry *entry = env_entry_new(self, key);
    entry->state = ENTRY_WAITING;
    omitted_read(&entry->omitted, alias);
    snprintf(entry->content, sizeof entry->content, "%s", json_in_str(alias, "content", ""));
}

void env_same_find_homes(struct env_store *self)
{
    for (size_t i = self->entry_count; i > 0; i--) {
        struct entry *entry = self->entries[i - 1];
        if (entry->state != ENTRY_WAITING)
            continue;
        entry->home = entry->content[0] != '\0' ? find_home(self, entry) : NULL;
        entry->state = ENTRY_READY;
        if (entry->home == NULL)
            env_same_drop(self, entry);
    }
}

#include "node/apps/accounts/room.h"

#include "node/request/account.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "proto/base/utf8.h"

#include <string.h>

#define USUAL_LANGUAGE "py"

/* Even ones are sources, odd ones languages. */
static const char *const members[ROOM_MEMBERS] = {
    "test_gen_src", "test_gen_lang", "bruteforce_src", "bruteforce_lang",
    "tested_src",   "tested_lang",   "checker_src",    "checker_lang"};

static const char **member_at(struct room *self, size_t i)
{
    return i % 2 ? &self->languages[i / 2] : &self->sources[i / 2];
}

static const char *usual(size_t i) { return i % 2 ? USUAL_LANGUAGE : ""; }

static char *key_of(const char *name, const char *member)
{
    return mem_printf("%s%s/%s", ACCOUNT_ROOM, name, member);
}

/* ---- reading --------------------------------------------------------------------------------- */

bool room_read(struct room *self, const struct doc *doc, const char *name)
{
    bool is_there = name[0] == '\0';
    for (size_t i = 0; i < ROOM_MEMBERS; i++) {
        owned_mem char *key = key_of(name, members[i]);
        const struct doc_fact *fact = strlen(key) <= DOC_FACT_KEY_MAX ? doc_fact(doc, key) : NULL;
        *member_at(self, i) = fact ? fact->value : usual(i);
        is_there = is_there || fact;
    }
    return is_there;
}

/* Calls for the name of each room, in order; returned owned, NULL behind the last. */
static char *name_after(const struct doc *doc, const char *name)
{
    /* '0' is the next character behind '/', so this is behind all members of that room. */
    owned_mem char *last =
        name ? mem_printf("%s%s0", ACCOUNT_ROOM, name) : mem_strdup(ACCOUNT_ROOM);
    const struct doc_fact *fact = doc_fact_after(doc, last);
    const char *from = fact ? fact->key + strlen(ACCOUNT_ROOM) : NULL;
    const char *slash =
        from && str_starts_with(fact->key, ACCOUNT_ROOM) ? strrchr(from, '/') : NULL;
    return slash ? mem_strndup(from, (size_t)(slash - from)) : NULL;
}

static size_t each_name(const struct doc *doc, struct json_out *out)
{
    size_t count = 0;
    char *name = name_after(doc, NULL);
    while (name) {
        char *next = name_after(doc, name);
        if (out && name[0])
            json_out_str(out, name);
        count += name[0] != '\0';
        free(name);
        name = next;
    }
    return count;
}

void room_put_names(const struct doc *doc, struct json_out *out) { (void)each_name(doc, out); }

void room_put(const struct room *self, struct json_out *out)
{
    struct room room = *self;
    for (size_t i = 0; i < ROOM_MEMBERS; i++)
        json_out_key_str(out, members[i], *member_at(&room, i));
}

/* ---- changing -------------------------------------------------------------------------------- */

int room_check_name(const struct doc *doc, const char *name, struct err *err)
{
    size_t len = strlen(name);
    bool is_good = len <= ROOM_NAME_MAX && !strchr(name, '/') && utf8_is_valid(name, len);
    for (size_t i = 0; i < len; i++)
        is_good = is_good && (unsigned char)name[i] >= ' ' && name[i] != 0x7f;
    if (!is_good)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-room",
                          "the name of a room has at most %d bytes, without slashes and control "
                          "characters",
                          ROOM_NAME_MAX);
    return each_name(doc, NULL) < ROOMS_MAX
               ? 0
               : err_refuse(err, ERR_UNPROCESSABLE, "bad-room",
                            "an account may have %d rooms: use one of them again", ROOMS_MAX);
}

static int check_size(const struct room *self, struct err *err)
{
    size_t bytes = 0;
    for (size_t i = 0; i < ROOM_PROGRAMS; i++) {
        bytes += strlen(self->sources[i]);
        if (strlen(self->languages[i]) > ROOM_LANGUAGE_MAX)
            return err_refuse(err, ERR_UNPROCESSABLE, "bad-room", "%s is no language",
                              members[2 * i + 1]);
    }
    return bytes <= ROOM_BYTES_MAX
               ? 0
               : err_refuse(err, ERR_TOO_LARGE, "field-too-large",
                            "the programs of a room may have %zu bytes together", ROOM_BYTES_MAX);
}

int room_change(struct room *self, const char *name, const json_t *changes, uint64_t rev,
                struct room_facts *facts, struct err *err)
{
    bool is_changed[ROOM_MEMBERS] = {0};
    *facts = (struct room_facts){0};
    if (!json_is_object(changes))
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-room", "a room must be a JSON object");
    for (size_t i = 0; i < ROOM_MEMBERS; i++) {
        const json_t *value = json_object_get(changes, members[i]);
        if (!value)
            continue;
        if (!json_is_string(value) && !json_is_null(value))
            return err_refuse(err, ERR_UNPROCESSABLE, "bad-room", "%s must be text", members[i]);
        *member_at(self, i) = json_is_null(value) ? usual(i) : json_string_value(value);
        is_changed[i] = true;
    }
    if (check_size(self, err))
        return (int)err->code;
    is_changed[0] = is_changed[0] || !memchr(is_changed, true, sizeof is_changed); /* a new room */
    for (size_t i = 0; i < ROOM_MEMBERS; i++)
        if (is_changed[i])
            facts->list[facts->count++] = (struct doc_fact){
                .key = key_of(name, members[i]), .rev = rev, .value = *member_at(self, i)};
    return 0;
}

void room_facts_fini(struct room_facts *self)
{
    for (size_t i = 0; i < self->count; i++)
        free((void *)(uintptr_t)self->list[i].key);
    self->count = 0;
}

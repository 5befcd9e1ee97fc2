/* Stores rooms (the saved programs of a stress test) as keys "room/NAME/FIELD" of an account. */
#include "node/apps/accounts/room.h"

#include "node/request/account.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "proto/base/utf8.h"

#include <string.h>

#define DEFAULT_LANGUAGE "py"

/* Even ones are sources, odd ones languages. */
static const char *const field_names[ROOM_MEMBERS] = {
    "test_gen_src", "test_gen_lang", "bruteforce_src", "bruteforce_lang",
    "tested_src",   "tested_lang",   "checker_src",    "checker_lang"};

static const char **get_field(struct room *self, size_t i)
{
    return i % 2 ? &self->languages[i / 2] : &self->sources[i / 2];
}

static const char *get_default(size_t i) { return i % 2 ? DEFAULT_LANGUAGE : ""; }

static char *make_key(const char *name, const char *field)
{
    return mem_printf("%s%s/%s", ACCOUNT_ROOM, name, field);
}

/* ---- reading --------------------------------------------------------------------------------- */

bool room_read(struct room *self, const struct doc *doc, const char *name)
{
    bool exists = name[0] == '\0';
    for (size_t i = 0; i < ROOM_MEMBERS; i++) {
        owned_mem char *key = make_key(name, field_names[i]);
        const struct doc_fact *fact = strlen(key) <= DOC_FACT_KEY_MAX ? doc_fact(doc, key) : NULL;
        *get_field(self, i) = fact ? fact->value : get_default(i);
        exists = exists || fact;
    }
    return exists;
}

/* Returns the name of the room after `name` (the first for NULL), owned; NULL after the last. */
static char *find_next_name(const struct doc *doc, const char *name)
{
    /* '0' follows '/' in ASCII, so this key sorts after all fields of the room. */
    owned_mem char *last =
        name ? mem_printf("%s%s0", ACCOUNT_ROOM, name) : mem_strdup(ACCOUNT_ROOM);
    const struct doc_fact *fact = doc_fact_after(doc, last);
    const char *from = fact ? fact->key + strlen(ACCOUNT_ROOM) : NULL;
    const char *slash =
        from && str_starts_with(fact->key, ACCOUNT_ROOM) ? strrchr(from, '/') : NULL;
    return slash ? mem_strndup(from, (size_t)(slash - from)) : NULL;
}

static size_t list_names(const struct doc *doc, struct json_out *out)
{
    size_t count = 0;
    char *name = find_next_name(doc, NULL);
    while (name) {
        char *next = find_next_name(doc, name);
        if (out && name[0])
            json_out_str(out, name);
        count += name[0] != '\0';
        free(name);
        name = next;
    }
    return count;
}

void room_put_names(const struct doc *doc, struct json_out *out) { (void)list_names(doc, out); }

void room_put(const struct room *self, struct json_out *out)
{
    struct room room = *self;
    for (size_t i = 0; i < ROOM_MEMBERS; i++)
        json_out_key_str(out, field_names[i], *get_field(&room, i));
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
    return list_names(doc, NULL) < ROOMS_MAX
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
                              field_names[2 * i + 1]);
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
        const json_t *value = json_object_get(changes, field_names[i]);
        if (!value)
            continue;
        if (!json_is_string(value) && !json_is_null(value))
            return err_refuse(err, ERR_UNPROCESSABLE, "bad-room", "%s must be text",
                              field_names[i]);
        *get_field(self, i) = json_is_null(value) ? get_default(i) : json_string_value(value);
        is_changed[i] = true;
    }
    if (check_size(self, err))
        return (int)err->code;
    is_changed[0] = is_changed[0] || !memchr(is_changed, true, sizeof is_changed); /* a new room */
    for (size_t i = 0; i < ROOM_MEMBERS; i++)
        if (is_changed[i])
            facts->list[facts->count++] = (struct doc_fact){
                .key = make_key(name, field_names[i]), .rev = rev, .value = *get_field(self, i)};
    return 0;
}

void room_facts_fini(struct room_facts *self)
{
    for (size_t i = 0; i < self->count; i++)
        free((void *)(uintptr_t)self->list[i].key);
    self->count = 0;
}

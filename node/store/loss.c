/* The JSON form of an entry in the list of data that this node has lost. */
#include "node/store/loss.h"

#include "proto/base/id.h"
#include "proto/base/json.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

static const char *const names[LOSS_KINDS] = {
    [LOSS_OF_EVALUATION] = "evaluation", [LOSS_OF_BLOB] = "blob", [LOSS_OF_RECORDS] = "records"};

const char *loss_kind_name(enum loss_kind kind)
{
    assert(kind < LOSS_KINDS);
    return names[kind];
}

void loss_encode(const struct store_loss *self, struct buf *out)
{
    struct json_out json;
    char hex[HASH_HEX];
    json_out_init(&json, out);
    json_out_open_object(&json);
    json_out_key_uint(&json, "id", self->id);
    json_out_key_str(&json, "kind", loss_kind_name(self->kind));
    json_out_key_uint(&json, "eval", self->eval);
    if (self->assignment != LOSS_ANY_ASSIGNMENT)
        json_out_key_uint(&json, "assignment", self->assignment);
    if (self->kind == LOSS_OF_BLOB)
        json_out_key_str(&json, "blob", hash_hex(&self->blob, hex));
    json_out_key_uint(&json, "found_ms", self->found_ms);
    json_out_key_str(&json, "file", self->file);
    json_out_key_bool(&json, "blocking", self->is_blocking);
    json_out_key_bool(&json, "only_copy", self->was_only_copy);
    json_out_key_bool(&json, "acknowledged", self->is_acknowledged);
    json_out_close_object(&json);
}

static uint64_t read_number(const json_t *json, const char *key, uint64_t fallback)
{
    int64_t value = json_in_int(json, key, -1);
    return value >= 0 && (uint64_t)value <= ID_EVAL_MAX ? (uint64_t)value : fallback;
}

bool loss_decode(const char *json, size_t len, struct store_loss *out)
{
    owned_json *object = json_in_parse(json, len, NULL);
    *out = (struct store_loss){.id = read_number(object, "id", 0),
                               .eval = read_number(object, "eval", 0),
                               .assignment = read_number(object, "assignment", LOSS_ANY_ASSIGNMENT),
                               .found_ms = read_number(object, "found_ms", 0),
                               .is_blocking = json_in_bool(object, "blocking", false),
                               .was_only_copy = json_in_bool(object, "only_copy", false),
                               .is_acknowledged = json_in_bool(object, "acknowledged", false)};
    while (out->kind < LOSS_KINDS && strcmp(names[out->kind], json_in_str(object, "kind", "")) != 0)
        out->kind++;
    if (out->kind == LOSS_OF_BLOB && hash_from_hex(&out->blob, json_in_str(object, "blob", "")))
        return false;
    const char *file = json_in_str(object, "file", "");
    snprintf(out->file, sizeof out->file, "%s", file);
    return out->id > 0 && out->kind < LOSS_KINDS && strlen(file) < LOSS_FILE_MAX;
}

#include "node/store/blob_line.h"

#include "node/store/line.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"

#include <sodium.h>
#include <string.h>

#define RECORD_PREFIX "{\"blob\":"
#define BASE64        sodium_base64_VARIANT_ORIGINAL_NO_PADDING

void blob_line_fini(struct blob_line *self) { buf_fini(&self->bytes); }

void blob_line_encode(const struct hash *hash, const char *ext, const void *bytes, size_t len,
                      struct buf *out)
{
    char hex[HASH_HEX];
    size_t capacity = sodium_base64_encoded_len(len, BASE64);
    owned_mem char *data = mem_new(capacity);
    owned_buf json = BUF_INIT;
    struct json_out record;
    json_out_init(&record, &json);
    json_out_open_object(&record);
    json_out_key_str(&record, "blob", hash_hex(hash, hex));
    json_out_key_str(&record, "ext", ext);
    json_out_key_str(&record, "data", sodium_bin2base64(data, capacity, bytes, len, BASE64));
    json_out_close_object(&record);
    line_encode(json.data, json.len, out);
}

bool blob_line_matches(const char *json, size_t len)
{
    return len >= sizeof RECORD_PREFIX - 1 &&
           memcmp(json, RECORD_PREFIX, sizeof RECORD_PREFIX - 1) == 0;
}

int blob_line_decode(const char *json, size_t len, struct blob_line *out, struct err *err)
{
    owned_json *record = json_in_parse(json, len, err);
    const char *ext = json_in_str(record, "ext", NULL);
    const char *data = json_in_str(record, "data", NULL);
    if (!record)
        return err_wrap(err, "a blob's record");
    if (!ext || !data || strlen(ext) >= sizeof out->ext || strchr(ext, '/') ||
        hash_from_hex(&out->hash, json_in_str(record, "blob", "")))
        return err_set(err, ERR_INVALID, "a blob's record lacks something");
    size_t capacity = strlen(data), size = 0;
    owned_mem unsigned char *bytes = mem_new(capacity + 1);
    if (sodium_base642bin(bytes, capacity, data, capacity, NULL, &size, NULL, BASE64))
        return err_set(err, ERR_INVALID, "a blob's record has no base64");
    memcpy(out->ext, ext, strlen(ext) + 1);
    buf_append(&out->bytes, bytes, size);
    return 0;
}

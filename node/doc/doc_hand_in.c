/* The stored form of the key "hand_in", which links an evaluation to an assignment. */
#include "node/doc/doc_hand_in.h"

#include "node/doc/doc_tables.h"

#define FIELD_STRUCT struct doc_hand_in
static const struct field doc_hand_in_rows[] = {
    {"assignment", FIELD_UINT(assignment, ID_EVAL_MAX)},
    {"student", FIELD_UINT(student, ID_EVAL_MAX)},
    {"at_ms", FIELD_UINT(at_ms, ID_EVAL_MAX)},
    {"order_ms", FIELD_UINT(order_ms, ID_EVAL_MAX)},
    {"tests", FIELD_UINT(tests, ID_EVAL_MAX)},
    {"max_bytes", FIELD_UINT(max_bytes, ID_EVAL_MAX)},
    {"needs_code", FIELD_BOOL(needs_code)},
    {"by_staff", FIELD_BOOL(by_staff)},
};
FIELD_TABLE(doc_hand_in);
#undef FIELD_STRUCT

void put_hand_in(struct json_out *json, const struct doc_hand_in *self)
{
    if (!self->assignment)
        return;
    json_out_key(json, "hand_in");
    fields_write_object(&doc_hand_in_table, self, json);
}

struct doc_hand_in take_hand_in(struct take *in, const void *req_json)
{
    struct doc_hand_in hand_in = {0};
    const json_t *from = take_object(in, req_json, "hand_in");
    if (take_uint(in, from, "assignment", ID_EVAL_MAX) != 0)
        fields_read(&doc_hand_in_table, &hand_in, in, from);
    return hand_in;
}

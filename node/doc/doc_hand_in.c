#include "node/doc/doc_hand_in.h"

#include "node/doc/put.h"
#include "node/doc/take.h"

void put_hand_in(struct json_out *json, const struct doc_hand_in *self)
{
    if (!self->assignment)
        return;
    json_out_key_object(json, "hand_in");
    json_out_key_uint(json, "assignment", self->assignment);
    put_count(json, "student", self->student);
    put_count(json, "at_ms", self->at_ms);
    put_count(json, "order_ms", self->order_ms);
    put_count(json, "tests", self->tests);
    put_count(json, "max_bytes", self->max_bytes);
    put_flag(json, "needs_code", self->needs_code);
    put_flag(json, "by_staff", self->by_staff);
    json_out_close_object(json);
}

struct doc_hand_in take_hand_in(struct take *in, const void *req_json)
{
    const json_t *from = take_object(in, req_json, "hand_in");
    uint64_t assignment = take_uint(in, from, "assignment", ID_EVAL_MAX);
    if (!assignment)
        return (struct doc_hand_in){0};
    return (struct doc_hand_in){.assignment = assignment,
                                .student = take_uint(in, from, "student", ID_EVAL_MAX),
                                .at_ms = take_uint(in, from, "at_ms", ID_EVAL_MAX),
                                .order_ms = take_uint(in, from, "order_ms", ID_EVAL_MAX),
                                .tests = take_uint(in, from, "tests", ID_EVAL_MAX),
                                .max_bytes = take_uint(in, from, "max_bytes", ID_EVAL_MAX),
                                .needs_code = take_flag(in, from, "needs_code"),
                                .by_staff = take_flag(in, from, "by_staff")};
}

/* The messages, field by field, in their order on the wire. Other releases read the datagrams of
 * membership and HELLO, so these may change only by new fields at the end of a list. */
#include "proto/base/mem.h"
#include "proto/wire/shape.h"

#include <stddef.h>

#define AT(type_, field_) .at = offsetof(struct type_, field_)

#define BOOL(s, f)                                                                                 \
    {                                                                                              \
        .type = SHAPE_BOOL, AT(s, f)                                                               \
    }
#define U8(s, f)                                                                                   \
    {                                                                                              \
        .type = SHAPE_U8, AT(s, f), .max = UINT8_MAX                                               \
    }
#define U16(s, f)                                                                                  \
    {                                                                                              \
        .type = SHAPE_U16, AT(s, f), .max = UINT16_MAX                                             \
    }
#define U32(s, f)                                                                                  \
    {                                                                                              \
        .type = SHAPE_U32, AT(s, f), .max = UINT32_MAX                                             \
    }
#define U64(s, f)                                                                                  \
    {                                                                                              \
        .type = SHAPE_U64, AT(s, f)                                                                \
    }
#define ENUM(s, f, last)                                                                           \
    {                                                                                              \
        .type = SHAPE_ENUM, AT(s, f), .max = (last)                                                \
    }
#define ID(s, f)                                                                                   \
    {                                                                                              \
        .type = SHAPE_ID, AT(s, f)                                                                 \
    }
#define TARGET(s, f)                                                                               \
    {                                                                                              \
        .type = SHAPE_ID_OR_NIL, AT(s, f)                                                          \
    }
#define EVAL(s)                                                                                    \
    {                                                                                              \
        .type = SHAPE_EVAL, AT(s, eid)                                                             \
    }
#define WORK_EVAL(s, f)                                                                            \
    {                                                                                              \
        .type = SHAPE_EVAL, AT(s, f.eval)                                                          \
    }
#define NODE(s, f)                                                                                 \
    {                                                                                              \
        .type = SHAPE_NODE, AT(s, f)                                                               \
    }
#define HASH(s, f)                                                                                 \
    {                                                                                              \
        .type = SHAPE_HASH, AT(s, f)                                                               \
    }
#define ADDR(s, f)                                                                                 \
    {                                                                                              \
        .type = SHAPE_ADDR, AT(s, f)                                                               \
    }
#define TEXT(s, f, most)                                                                           \
    {                                                                                              \
        .type = SHAPE_TEXT, AT(s, f), .max = (most)                                                \
    }
#define CHARS(s, f)                                                                                \
    {                                                                                              \
        .type = SHAPE_CHARS, AT(s, f), .max = sizeof((struct s *)0)->f - 1                         \
    }
#define BYTES(s, f, most)                                                                          \
    {                                                                                              \
        .type = SHAPE_BYTES, AT(s, f), .max = (most)                                               \
    }
#define PART(s, f, part)                                                                           \
    {                                                                                              \
        .type = SHAPE_STRUCT, AT(s, f), .item = &(part)                                            \
    }
#define GONE                                                                                       \
    {                                                                                              \
        .type = SHAPE_GONE                                                                         \
    }
#define MANY(kind, s, f, n, most)                                                                  \
    {                                                                                              \
        .type = (kind), AT(s, f), .count_at = offsetof(struct s, n), .max = (most)                 \
    }
#define LIST(s, f, n, most, part)                                                                  \
    {                                                                                              \
        .type = SHAPE_LIST, AT(s, f), .count_at = offsetof(struct s, n), .max = (most),            \
        .item = &(part)                                                                            \
    }

/* A part of messages. All its elements must be there, so that a list of them cannot be far larger
 * in memory than on the wire; what later versions add to it does not count. */
#define PART_SHAPE(name_, struct_, ...) GROWN_SHAPE(name_, struct_, 0, __VA_ARGS__)

/* One whose last `newer_` elements may be missing. */
#define GROWN_SHAPE(name_, struct_, newer_, ...) \
    static const struct shape_field name_##_fields[] = {__VA_ARGS__};                              \
    static const struct shape name_ = {.name = #name_,                                             \
                                       .size = sizeof(struct struct_),                             \
                                       .least = countof(name_##_fields) - (newer_),                           \
                                       .count = countof(name_##_fields),                           \
                                       .fields = name_##_fields}

#define FIELDS(name_, ...) static const struct shape_field name_##_fields[] = {__VA_ARGS__}

#define FENCE(s)    PART(s, fence, fence)
#define WORK_IDS(s) U32(s, p), U32(s, m), U16(s, n)

/* An attempt, whole. */
#define WORK(s, f) WORK_EVAL(s, f), PART(s, f.ballot, fence), U32(s, f.p), U32(s, f.m), U16(s, f.n)

PART_SHAPE(fence, ballot, U32(ballot, epoch), ID(ballot, owner));

/* On the wire, a version is a range. Both ends are written from one byte, which gets the upper end
 * when it is read. */
struct version {
    uint8_t number;
};
PART_SHAPE(range, version, U8(version, number), U8(version, number));

GROWN_SHAPE(caps, wire_caps, 11, U16(wire_caps, slots), GONE, GONE, U64(wire_caps, pythons),
            U8(wire_caps, python), U8(wire_caps, architecture), U32(wire_caps, compilers),
            U8(wire_caps, tier), U32(wire_caps, services), U32(wire_caps, release),
            U32(wire_caps, free_mib), U32(wire_caps, losses), U32(wire_caps, hosts),
            U32(wire_caps, tokens));
PART_SHAPE(member, wire_member, NODE(wire_member, node), U64(wire_member, gen),
           U32(wire_member, ver), ENUM(wire_member, st, WIRE_STATE_COUNT - 1),
           ADDR(wire_member, addr), U16(wire_member, http), PART(wire_member, version, range), GONE,
           U32(wire_member, flags), PART(wire_member, caps, caps),
           TEXT(wire_member, name, WIRE_NAME_MAX), TEXT(wire_member, address, WIRE_ADDRESS_MAX));
PART_SHAPE(absent_node, wire_absent_node, ID(wire_absent_node, node), U64(wire_absent_node, gen),
           U32(wire_absent_node, returns), ENUM(wire_absent_node, status, WIRE_RETIRED),
           U32(wire_absent_node, down_s), ADDR(wire_absent_node, addr),
           TEXT(wire_absent_node, name, WIRE_NAME_MAX),
           TEXT(wire_absent_node, address, WIRE_ADDRESS_MAX));
PART_SHAPE(ref, wire_ref, WORK_IDS(wire_ref));
PART_SHAPE(done, wire_done, U32(wire_done, p), U32(wire_done, m), FENCE(wire_done),
           U16(wire_done, n));
PART_SHAPE(job, wire_job_ref, WORK_IDS(wire_job_ref), ID(wire_job_ref, plan),
           U32(wire_job_ref, est_ms), U16(wire_job_ref, session), U8(wire_job_ref, turn),
           BOOL(wire_job_ref, follows_loss), ID(wire_job_ref, lost_on),
           U8(wire_job_ref, repeats), U32(wire_job_ref, failures), U32(wire_job_ref, divide_ms),
           U8(wire_job_ref, shortfall));
PART_SHAPE(running, wire_running, WORK_EVAL(wire_running, work), U32(wire_running, work.p),
           U32(wire_running, work.m), PART(wire_running, work.ballot, fence),
           U16(wire_running, work.n), U32(wire_running, elapsed_ms), U8(wire_running, phase),
           U32(wire_running, work.divide_ms));
PART_SHAPE(attempt, wire_attempt, WORK_IDS(wire_attempt), ID(wire_attempt, node),
           U32(wire_attempt, elapsed_ms), U32(wire_attempt, passed), U32(wire_attempt, failed),
           U32(wire_attempt, errors), U32(wire_attempt, skipped), U8(wire_attempt, repeats));
PART_SHAPE(clone, wire_clone, U32(wire_clone, p), U8(wire_clone, phase), U64(wire_clone, bytes),
           U32(wire_clone, objects), U16(wire_clone, tries));
PART_SHAPE(period, period, U32(period, from_ms), U8(period, kind));

FIELDS(to, ID(wire_to, node));
FIELDS(ping, U32(wire_ping, seq), TARGET(wire_ping, target));
FIELDS(ack, U32(wire_ack, seq), U64(wire_ack, wall_ms));
FIELDS(preq, U32(wire_preq, seq), ID(wire_preq, target), ADDR(wire_preq, addr));
FIELDS(suspect, ID(wire_rumor, node), U64(wire_rumor, gen), U32(wire_rumor, ver),
       ID(wire_rumor, from));
FIELDS(dead, ID(wire_rumor, node), U64(wire_rumor, gen), U32(wire_rumor, ver), ID(wire_rumor, from),
       U8(wire_rumor, why));
FIELDS(left, ID(wire_rumor, node), U64(wire_rumor, gen), U32(wire_rumor, ver));
FIELDS(load, ID(wire_load, node), U32(wire_load, gen32), U32(wire_load, lseq),
       U8(wire_load, free_slots), U32(wire_load, eta_ms), GONE, U16(wire_load, queued),
       {.type = SHAPE_GONE_LIST}, U16(wire_load, running), U16(wire_load, preparing));
FIELDS(work, EVAL(wire_work), FENCE(wire_work), U32(wire_work, queued), U32(wire_work, seq));
FIELDS(fence_news, EVAL(wire_fence_news), FENCE(wire_fence_news), U64(wire_fence_news, gen));

FIELDS(hello, NODE(wire_hello, node), U64(wire_hello, gen), ID(wire_hello, boot),
       PART(wire_hello, version, range), GONE, TEXT(wire_hello, name, WIRE_NAME_MAX),
       TEXT(wire_hello, cluster, WIRE_NAME_MAX));
FIELDS(bye, U8(wire_bye, reason));
FIELDS(error, U32(wire_error, rid), U16(wire_error, code), TEXT(wire_error, text, WIRE_TEXT_MAX));
FIELDS(msync, MANY(SHAPE_TAGS, wire_msync, tags, tag_count, WIRE_MEMBERS_MAX));
FIELDS(mfull, LIST(wire_mfull, members, member_count, WIRE_MEMBERS_MAX, member),
       MANY(SHAPE_IDS, wire_mfull, need, need_count, WIRE_MEMBERS_MAX));

FIELDS(offer, EVAL(wire_offer), FENCE(wire_offer), U32(wire_offer, queued),
       U16(wire_offer, weight));
FIELDS(claim, EVAL(wire_claim), FENCE(wire_claim), U8(wire_claim, slots), U8(wire_claim, chores),
       GONE, MANY(SHAPE_NUMBERS, wire_claim, ready, ready_count, WIRE_READY_MAX));
FIELDS(assign, EVAL(wire_assign), FENCE(wire_assign),
       LIST(wire_assign, work, work_count, WIRE_WORK_MAX, job));
FIELDS(refuse, EVAL(wire_refuse), FENCE(wire_refuse), U8(wire_refuse, why),
       LIST(wire_refuse, work, work_count, WIRE_WORK_MAX, ref));
FIELDS(result, WORK(wire_result, ending.work), ENUM(wire_result, ending.end, WORK_UNPREPARED),
       ENUM(wire_result, ending.blame, BLAME_COUNT - 1), BYTES(wire_result, delta, WIRE_DELTA_MAX),
       U32(wire_result, ending.took_ms), BOOL(wire_result, keep),
       BOOL(wire_result, ending.is_passed_on), U8(wire_result, ending.shortfall));
FIELDS(result_ok, EVAL(wire_result_ok),
       LIST(wire_result_ok, done, done_count, WIRE_WORK_MAX, done));
FIELDS(beat, U8(wire_beat, free_slots), U32(wire_beat, eta_ms),
       LIST(wire_beat, running, running_count, WIRE_RUNNING_MAX, running));
FIELDS(cancel, EVAL(wire_cancel), FENCE(wire_cancel), BOOL(wire_cancel, all),
       LIST(wire_cancel, work, work_count, WIRE_WORK_MAX, ref));
FIELDS(progress, WORK(wire_progress, work), U32(wire_progress, passed), U32(wire_progress, failed),
       U32(wire_progress, errors), U32(wire_progress, skipped), U32(wire_progress, extra_ms),
       U32(wire_progress, start_ms), U8(wire_progress, activity.step),
       BOOL(wire_progress, has_slot), BOOL(wire_progress, is_long),
       U32(wire_progress, work.repeats.kinds), U32(wire_progress, work.repeats.failures),
       U32(wire_progress, activity.seconds),
       BOOL(wire_progress, activity.is_import), CHARS(wire_progress, activity.line));

FIELDS(read, U32(wire_read, rid), EVAL(wire_read), BYTES(wire_read, sketch, WIRE_SKETCH_MAX));
FIELDS(live, EVAL(wire_live), FENCE(wire_live), BOOL(wire_live, preparing),
       LIST(wire_live, attempts, attempt_count, WIRE_RUNNING_MAX, attempt),
       LIST(wire_live, clones, clone_count, WIRE_CLONES_MAX, clone), U8(wire_live, step),
       U32(wire_live, slots.busy), U32(wire_live, slots.total),
       U32(wire_live, preparation.counts[WORK_NO_STEP]),
       U32(wire_live, preparation.counts[WORK_CLONING]),
       U32(wire_live, preparation.counts[WORK_INSTALLING]),
       U32(wire_live, preparation.counts[WORK_BUILDING]),
       U32(wire_live, preparation.counts[WORK_COLLECTING]), TARGET(wire_live, preparation.node),
       U32(wire_live, preparation.p), U8(wire_live, preparation.activity.step),
       U32(wire_live, preparation.activity.seconds),
       BOOL(wire_live, preparation.activity.is_import),
       CHARS(wire_live, preparation.activity.line),
       LIST(wire_live, periods, period_count, PERIODS_MAX, period));
FIELDS(doc, U32(wire_doc, rid), EVAL(wire_doc), U32(wire_doc, seq), BOOL(wire_doc, more),
       BYTES(wire_doc, delta, WIRE_DELTA_MAX));
FIELDS(put, U32(wire_put, rid), EVAL(wire_put), U8(wire_put, kind),
       BYTES(wire_put, delta, WIRE_DELTA_MAX), U64(wire_put, dig));
FIELDS(put_ok, U32(wire_put_ok, rid), EVAL(wire_put_ok),
       BYTES(wire_put_ok, sketch, WIRE_SKETCH_MAX), PART(wire_put_ok, seal, fence));
FIELDS(put_low, U32(wire_put_low, rid), EVAL(wire_put_low), FENCE(wire_put_low),
       U8(wire_put_low, why));
FIELDS(sync, U32(wire_sync, rid), GONE,
       MANY(SHAPE_BUCKETS, wire_sync, buckets, bucket_count, WIRE_BUCKETS));
FIELDS(diff, U32(wire_diff, rid), U32(wire_diff, seq), BOOL(wire_diff, more),
       BYTES(wire_diff, cover, WIRE_BUCKETS / 8),
       MANY(SHAPE_DIGESTS, wire_diff, have, have_count, WIRE_DIGESTS_MAX), U8(wire_diff, store));
FIELDS(delta, EVAL(wire_delta), BYTES(wire_delta, delta, WIRE_DELTA_MAX), U64(wire_delta, req));

FIELDS(get, HASH(wire_get, hash), U64(wire_get, off), U32(wire_get, len));
FIELDS(data, HASH(wire_data, hash), U64(wire_data, off), U64(wire_data, total),
       BYTES(wire_data, bytes, WIRE_DATA_MAX));
FIELDS(blob_err, HASH(wire_blob_err, hash), U8(wire_blob_err, why),
       MANY(SHAPE_IDS, wire_blob_err, others, other_count, WIRE_SOURCES_MAX));

FIELDS(submit, U32(wire_submit, rid), EVAL(wire_submit), BYTES(wire_submit, delta, WIRE_DELTA_MAX));
FIELDS(submitted, U32(wire_submitted, rid), EVAL(wire_submitted), U8(wire_submitted, why),
       U8(wire_submitted, replicas), U16(wire_submitted, retry_s), U64(wire_submitted, accepted));
FIELDS(found, ID(wire_found, key_hash), EVAL(wire_found), HASH(wire_found, body),
       U8(wire_found, replicas));

FIELDS(call, U32(wire_call, rid), BOOL(wire_call, is_over), U32(wire_call, limit_ms),
       BOOL(wire_call, is_apart), BYTES(wire_call, source, WIRE_SOURCE_MAX),
       BYTES(wire_call, input, WIRE_INPUT_MAX), BYTES(wire_call, args, WIRE_ARGS_MAX));
FIELDS(returned, U32(wire_return, rid), U8(wire_return, how), U8(wire_return, outcome),
       U16(wire_return, exit_code), U32(wire_return, took_ms),
       BYTES(wire_return, output, WIRE_OUTPUT_MAX), BYTES(wire_return, errors, WIRE_OUTPUT_MAX),
       BYTES(wire_return, names, WIRE_FILES_MAX * WIRE_PATH_MAX),
       MANY(SHAPE_NUMBERS, wire_return, sizes, size_count, WIRE_FILES_MAX),
       BYTES(wire_return, contents, WIRE_FILE_MAX), U32(wire_return, left_out));

FIELDS(peek, U32(wire_peek, rid), EVAL(wire_peek), U32(wire_peek, p), U32(wire_peek, m),
       U64(wire_peek, from));
FIELDS(output, U32(wire_output, rid), BOOL(wire_output, is_running), U64(wire_output, from),
       U64(wire_output, left_out), U64(wire_output, next),
       BYTES(wire_output, bytes, WIRE_PRINTED_MAX));

FIELDS(seek, HASH(wire_seek, name));
FIELDS(parcel, HASH(wire_parcel, name), U8(wire_parcel, state), HASH(wire_parcel, blob));
FIELDS(env, EVAL(wire_env), BYTES(wire_env, values, WIRE_ENV_MAX));

PART_SHAPE(file, wire_file, U8(wire_file, kind), HASH(wire_file, hash));
FIELDS(keep, U32(wire_keep, rid), EVAL(wire_keep), BOOL(wire_keep, is_final),
       LIST(wire_keep, files, file_count, WIRE_KEEP_MAX, file), BOOL(wire_keep, must_hash));
FIELDS(kept, U32(wire_kept, rid), BOOL(wire_kept, is_ok));
FIELDS(flush, U32(wire_flush, rid));
FIELDS(absent, LIST(wire_absent, nodes, node_count, WIRE_ABSENT_MAX, absent_node));
FIELDS(scarce, U32(wire_scarce, count),
       MANY(SHAPE_IDS, wire_scarce, evals, eval_count, WIRE_SCARCE_MAX));

/* `least_`: without these elements a message says nothing. */
#define MESSAGE(kind_, struct_, fields_, least_)                                                   \
    {                                                                                              \
        .name = #kind_, .kind = WIRE_##kind_, .size = sizeof(struct struct_), .least = (least_),   \
        .count = countof(fields_##_fields), .fields = fields_##_fields                             \
    }

static const struct shape shapes[] = {
    MESSAGE(PING, wire_ping, ping, 1),
    MESSAGE(ACK, wire_ack, ack, 1),
    MESSAGE(PREQ, wire_preq, preq, 3),
    MESSAGE(NACK, wire_ack, ack, 1),
    MESSAGE(ALIVE, wire_member, member, 5),
    MESSAGE(SUSPECT, wire_rumor, suspect, 3),
    MESSAGE(DEAD, wire_rumor, dead, 3),
    MESSAGE(LEFT, wire_rumor, left, 3),
    MESSAGE(LOAD, wire_load, load, 3),
    MESSAGE(WORK, wire_work, work, 3),
    MESSAGE(FENCE, wire_fence_news, fence_news, 3),
    MESSAGE(TO, wire_to, to, 1),
    MESSAGE(HELLO, wire_hello, hello, 4),
    MESSAGE(BYE, wire_bye, bye, 0),
    MESSAGE(ERR, wire_error, error, 2),
    MESSAGE(MSYNC, wire_msync, msync, 1),
    MESSAGE(MFULL, wire_mfull, mfull, 1),
    MESSAGE(OFFER, wire_offer, offer, 3),
    MESSAGE(CLAIM, wire_claim, claim, 5),
    MESSAGE(ASSIGN, wire_assign, assign, 3),
    MESSAGE(NOWORK, wire_work, work, 2),
    MESSAGE(REFUSE, wire_refuse, refuse, 4),
    MESSAGE(RESULT, wire_result, result, 6),
    MESSAGE(RESULT_OK, wire_result_ok, result_ok, 2),
    MESSAGE(BEAT, wire_beat, beat, 3),
    MESSAGE(CANCEL, wire_cancel, cancel, 3),
    MESSAGE(PROGRESS, wire_progress, progress, 5),
    MESSAGE(READ, wire_read, read, 2),
    MESSAGE(DOC, wire_doc, doc, 4),
    MESSAGE(PUT, wire_put, put, 4),
    MESSAGE(PUT_OK, wire_put_ok, put_ok, 2),
    MESSAGE(PUT_LOW, wire_put_low, put_low, 3),
    MESSAGE(LIVE, wire_live, live, 3),
    MESSAGE(SYNC, wire_sync, sync, 2),
    MESSAGE(DIFF, wire_diff, diff, 3),
    MESSAGE(DELTA, wire_delta, delta, 2),
    MESSAGE(GET, wire_get, get, 3),
    MESSAGE(DATA, wire_data, data, 4),
    MESSAGE(BLOB_ERR, wire_blob_err, blob_err, 2),
    MESSAGE(SUBMIT, wire_submit, submit, 3),
    MESSAGE(SUBMITTED, wire_submitted, submitted, 3),
    MESSAGE(FOUND, wire_found, found, 4),
    MESSAGE(CALL, wire_call, call, 2),
    MESSAGE(RETURN, wire_return, returned, 2),
    MESSAGE(PEEK, wire_peek, peek, 4),
    MESSAGE(OUTPUT, wire_output, output, 2),
    MESSAGE(SEEK, wire_seek, seek, 1),
    MESSAGE(PARCEL, wire_parcel, parcel, 3),
    MESSAGE(ENV, wire_env, env, 2),
    MESSAGE(KEEP, wire_keep, keep, 3),
    MESSAGE(KEPT, wire_kept, kept, 2),
    MESSAGE(SCARCE, wire_scarce, scarce, 1),
    MESSAGE(FLUSH, wire_flush, flush, 1),
    MESSAGE(FLUSHED, wire_flush, flush, 1),
    MESSAGE(ABSENT, wire_absent, absent, 1),
};

const struct shape shape_load = {.name = "load",
                                 .size = sizeof(struct wire_load),
                                 .least = 3,
                                 .count = countof(load_fields),
                                 .fields = load_fields};

const struct shape *shape_of(uint64_t kind)
{
    for (size_t i = 0; i < countof(shapes); i++)
        if (kind && (uint64_t)shapes[i].kind == kind)
            return &shapes[i];
    return NULL;
}

const char *wire_kind_name(enum wire_kind kind)
{
    const struct shape *shape = shape_of(kind);
    return shape ? shape->name : "UNKNOWN";
}

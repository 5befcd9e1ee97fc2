#include "runner/job/record.h"

/* A number below `bound`, as an enum's value. */
static unsigned read_choice(struct cursor *in, unsigned bound)
{
    uint64_t value;
    cursor_uint(in, bound - 1, &value);
    return (unsigned)value;
}

static void read_index(struct cursor *in, uint64_t *out) { cursor_uint(in, RECORD_INDEX_MAX, out); }

static void read_collected(struct cursor *in, struct record *out)
{
    struct cursor_text id;
    read_index(in, &out->collected.first);
    cursor_array(in, RECORD_BYTES_MAX, &out->collected.count);
    out->collected.ids = *in;
    for (size_t i = 0; i < out->collected.count; i++)
        cursor_str(in, RECORD_ID_MAX, &id);
}

static void read_phase(struct cursor *in, struct record *out)
{
    read_index(in, &out->phase.index);
    out->phase.when = (enum record_when)read_choice(in, RECORD_WHENS);
    out->phase.outcome = (enum record_outcome)read_choice(in, RECORD_OUTCOMES);
    cursor_uint(in, UINT64_MAX, &out->phase.duration_us);
    cursor_str(in, RECORD_MESSAGE_MAX, &out->phase.message);
    cursor_str(in, RECORD_LONGREPR_MAX, &out->phase.longrepr);
    cursor_str(in, RECORD_CAPTURED_MAX, &out->phase.captured_out);
    cursor_str(in, RECORD_CAPTURED_MAX, &out->phase.captured_err);
    cursor_uint(in, RECORD_FLAGS, &out->phase.flags);
}

static void read_problem(struct cursor *in, struct record *out)
{
    cursor_str(in, RECORD_ID_MAX, &out->problem.id);
    out->problem.outcome = (enum record_outcome)read_choice(in, RECORD_OUTCOMES);
    cursor_str(in, RECORD_MESSAGE_MAX, &out->problem.message);
    cursor_str(in, RECORD_LONGREPR_MAX, &out->problem.longrepr);
}

static void read_end(struct cursor *in, struct record *out)
{
    cursor_int(in, INT32_MIN, INT32_MAX, &out->end.exit_status);
    read_index(in, &out->end.collected);
    read_index(in, &out->end.reported);
    read_index(in, &out->end.deselected);
}

static void read_listed(struct cursor *in, struct record *out)
{
    struct cursor_text marker;
    cursor_str(in, RECORD_MESSAGE_MAX, &out->listed.name);
    cursor_array(in, RECORD_MARKERS_MAX, &out->listed.marker_count);
    out->listed.markers = *in;
    for (size_t i = 0; i < out->listed.marker_count; i++)
        cursor_str(in, RECORD_MARKER_MAX, &marker);
}

static void read_warned(struct cursor *in, struct record *out)
{
    cursor_str(in, RECORD_ID_MAX, &out->warned.id);
    cursor_str(in, RECORD_MARKER_MAX, &out->warned.category);
    cursor_str(in, RECORD_MESSAGE_MAX, &out->warned.message);
    cursor_str(in, RECORD_PATH_MAX, &out->warned.path);
    cursor_uint(in, UINT32_MAX, &out->warned.line);
}

/* Returns whether there is a number, and not nil. */
static bool read_points(struct cursor *in, int64_t min, int64_t *out)
{
    if (cursor_peek(in) != CURSOR_NIL)
        return cursor_int(in, min, CREDIT_MAX, out);
    cursor_nil(in);
    return false;
}

static void read_credit(struct cursor *in, struct record *out)
{
    struct record_credit *told = &out->credit.told;
    *told = (struct record_credit){0};
    read_index(in, &out->credit.index);
    told->has_points = read_points(in, 0, &told->points);
    told->has_score = read_points(in, -CREDIT_MAX, &told->score);
    told->visibility = (enum visibility)read_choice(in, VISIBILITIES);
    told->is_withheld = read_choice(in, 2);
    cursor_str(in, RECORD_TITLE_MAX, &out->credit.title);
    cursor_str(in, RECORD_TITLE_MAX, &out->credit.number);
    cursor_str(in, RECORD_TITLE_MAX, &out->credit.hint);
}

/* Returns how many fields follow number and kind. */
static size_t read_fields(struct cursor *in, struct record *out)
{
    switch (out->kind) {
    case RECORD_BEGIN:
        cursor_uint(in, UINT32_MAX, &out->begin.version);
        return 1;
    case RECORD_COLLECTED:
        read_collected(in, out);
        return 2;
    case RECORD_REMOVED:
        read_index(in, &out->removed.index);
        return 1;
    case RECORD_COUNTED:
        read_index(in, &out->counted.collected);
        read_index(in, &out->counted.deselected);
        return 2;
    case RECORD_PHASE:
        read_phase(in, out);
        return 9;
    case RECORD_PROBLEM:
        read_problem(in, out);
        return 4;
    case RECORD_INTERNAL:
    case RECORD_MISMATCH:
        cursor_str(in, RECORD_LONGREPR_MAX, &out->internal.text);
        return 1;
    case RECORD_END:
        read_end(in, out);
        return 4;
    case RECORD_MODULE:
        cursor_str(in, RECORD_ID_MAX, &out->module.path);
        cursor_uint(in, UINT64_MAX, &out->module.bytes);
        return 2;
    case RECORD_BLOB:
        cursor_bin(in, RECORD_BLOB_MAX, &out->blob.piece);
        return 1;
    case RECORD_LISTED:
        read_listed(in, out);
        return 2;
    case RECORD_TURN:
        read_index(in, &out->turn.index);
        cursor_uint(in, 3, &out->turn.begins);
        return 2;
    case RECORD_NEIGHBOUR:
        out->neighbour.begins = read_choice(in, 2) == 1;
        return 1;
    case RECORD_IMPORTING:
        cursor_str(in, RECORD_PATH_MAX, &out->importing);
        return 1;
    case RECORD_STAGE:
        read_index(in, &out->stage.module);
        out->stage.what = (enum record_stage)read_choice(in, RECORD_STAGES);
        cursor_uint(in, UINT64_MAX, &out->stage.duration_us);
        read_index(in, &out->stage.deselected);
        return 4;
    case RECORD_LOGGED:
        read_index(in, &out->logged.index);
        cursor_str(in, RECORD_CAPTURED_MAX, &out->logged.text);
        return 2;
    case RECORD_REPORTS:
        read_index(in, &out->reports.index);
        out->reports.is_failure = read_choice(in, 2);
        cursor_bin(in, RECORD_BLOB_MAX, &out->reports.piece);
        return 3;
    case RECORD_WARNED:
        read_warned(in, out);
        return 5;
    case RECORD_COVERED:
        cursor_uint(in, 10000, &out->covered.percent_e2);
        return 1;
    case RECORD_CHECKED:
        cursor_str(in, RECORD_BROKEN_MAX, &out->checked.broken);
        return 1;
    case RECORD_MISSING:
        cursor_str(in, RECORD_BROKEN_MAX, &out->missing);
        return 1;
    case RECORD_CODED:
        cursor_str(in, RECORD_BROKEN_MAX, &out->coded);
        return 1;
    case RECORD_SOUGHT:
        cursor_uint(in, RECORD_INDEX_MAX + 1, &out->sought.test);
        cursor_str(in, RECORD_TITLE_MAX, &out->sought.text);
        return 2;
    case RECORD_TIMEOUT:
        cursor_uint(in, UINT32_MAX, &out->timeout.ms);
        return 1;
    case RECORD_CREDIT:
        read_credit(in, out);
        return 8;
    case RECORD_SLICED:
        cursor_uint(in, UINT64_MAX, &out->sliced.collected);
        return 1;
    case RECORD_SPENT:
        cursor_uint(in, SLICES - 1, &out->spent.slice);
        cursor_uint(in, UINT64_MAX, &out->spent.duration_us);
        return 2;
    case RECORD_KINDS:
        break;
    }
    return 0;
}

bool record_decode(struct record *out, struct cursor *packet)
{
    size_t fields;
    if (!cursor_array(packet, 16, &fields))
        return false;
    *out = (struct record){0};
    cursor_uint(packet, UINT64_MAX - 1, &out->number);
    out->kind = (enum record_kind)read_choice(packet, RECORD_KINDS);
    return cursor_ok(packet) && fields == 2 + read_fields(packet, out) && cursor_ok(packet);
}

void record_order_init(struct record_order *self) { *self = (struct record_order){0}; }

const char *record_order_take(struct record_order *self, const struct record *record)
{
    if (self->ended)
        return "a record after the last one";
    if (record->number < self->next)
        return "a record came twice";
    if (record->number > self->next)
        return "records are missing";
    if ((record->kind == RECORD_BEGIN) != (record->number == 0))
        return "the first record is not the beginning";
    if (record->kind == RECORD_BEGIN && record->begin.version != RECORD_VERSION)
        return "records of another version";
    self->next++;
    self->ended = record->kind == RECORD_END;
    return NULL;
}

/* The stored form of the small structs that occur in several parts of a document. */
#include "node/doc/doc_tables.h"

/* A ballot identifies a leader's term. Epoch 0 means that there is no ballot. */
static bool has_epoch(const void *self)
{
    const struct ballot *ballot = self;
    return ballot->epoch > 0;
}

static void check_ballot(void *self, struct take *in)
{
    if (!has_epoch(self))
        take_refuse(in, "epoch", "is missing");
}

#define FIELD_STRUCT struct ballot
static const struct field ballot_rows[] = {
    {"epoch", FIELD_UINT(epoch, UINT32_MAX), .flags = FIELD_ALWAYS},
    {"owner", FIELD_HEX(owner)},
};
FIELD_TABLE(ballot, .is_set = has_epoch, .after_read = check_ballot);
#undef FIELD_STRUCT

static bool has_fault_text(const void *self)
{
    const struct doc_fault *fault = self;
    return fault->text != NULL;
}

#define FIELD_STRUCT struct doc_fault
static const struct field doc_fault_rows[] = {
    {"text", FIELD_TEXT(text, DOC_TEXT_MAX), .flags = FIELD_ALWAYS},
    {"exit_code", FIELD_INT(exit_code), .flags = FIELD_ALWAYS},
};
FIELD_TABLE(doc_fault, .is_set = has_fault_text);
#undef FIELD_STRUCT

static bool has_repair(const void *self)
{
    const struct repaired *repair = self;
    return repair->kind != REPAIR_NONE;
}

#define FIELD_STRUCT struct repaired
static const struct field repaired_rows[] = {
    {"kind", FIELD_UINT(kind, REPAIR_FAILED), .flags = FIELD_ALWAYS},
    {"text", FIELD_TEXT(text, DOC_TEXT_MAX), .flags = FIELD_ALWAYS},
};
FIELD_TABLE(repaired, .is_set = has_repair);
#undef FIELD_STRUCT

#define FIELD_STRUCT struct doc_lacks
static const struct field doc_lacks_rows[] = {
    {"lacks_access", FIELD_BOOL(access)},
    {"lacks_submodule", FIELD_BOOL(submodule)},
    {"lacks_room", FIELD_BOOL(room)},
};
FIELD_TABLE(doc_lacks);
#undef FIELD_STRUCT

#define FIELD_STRUCT struct doc_ignored
static const struct field doc_ignored_rows[] = {
    {"path", FIELD_TEXT(path, DOC_PATH_MAX), .flags = FIELD_ALWAYS},
    {"why", FIELD_TEXT(why, DOC_TEXT_MAX), .flags = FIELD_ALWAYS},
    {"code", FIELD_TEXT(code, DOC_NAME_MAX)},
};
FIELD_TABLE(doc_ignored);
#undef FIELD_STRUCT

#define FIELD_STRUCT struct doc_choices
static const struct field doc_choices_rows[] = {
    {"tox", FIELD_TEXT(tox, DOC_TEXT_MAX)},
    {"tox_failure", FIELD_TEXT(tox_failure, DOC_TEXT_MAX)},
    {"as_of", FIELD_TEXT(as_of, DOC_TEXT_MAX)},
    {"todays_error", FIELD_TEXT(todays_error, DOC_TEXT_MAX)},
    {"python_date", FIELD_TEXT(python_date, DOC_TEXT_MAX)},
    {"unanswered", FIELD_TEXT(unanswered, DOC_TEXT_MAX)},
};
FIELD_TABLE(doc_choices);
#undef FIELD_STRUCT

#define FIELD_STRUCT struct doc_base
static const struct field doc_base_rows[] = {
    {"base", FIELD_HASH(bundle)},
    {"base_tree", FIELD_HASH(tree)},
    {"base_gen", FIELD_UINT(gen, UINT32_MAX)},
};
FIELD_TABLE(doc_base);
#undef FIELD_STRUCT

#define FIELD_STRUCT struct doc_set
static const struct field doc_set_rows[] = {
    {"list", FIELD_HEX(list)},
    {"id", FIELD_HEX(id)},
    {"chosen_ms", FIELD_UINT(chosen_ms, ID_EVAL_MAX), .flags = FIELD_CAPPED},
    {"versions", FIELD_TEXT(versions, DOC_VERSIONS_MAX), .flags = FIELD_ALWAYS},
    {"left_out", FIELD_TEXT(left_out, DOC_LEFT_OUT_MAX)},
    {"lost", FIELD_TEXT(lost, DOC_TEXT_MAX)},
    {"older", FIELD_TEXT(older, DOC_TEXT_MAX)},
    {"repair", FIELD_OBJECT(repair, repaired)},
    {"aged", FIELD_BOOL(is_aged)},
};
FIELD_TABLE(doc_set);
#undef FIELD_STRUCT

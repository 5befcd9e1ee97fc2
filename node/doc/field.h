/* field: tables that describe how a struct is stored as a JSON object, and the functions that walk
 * them to write, read and copy it. doc_tables.h lists the tables of the document.
 *
 * A table has one row for each stored member, so a new field is one member and one row:
 *
 *   #define FIELD_STRUCT struct doc_module
 *   static const struct field doc_module_rows[] = {
 *       {"path", FIELD_TEXT(path, DOC_PATH_MAX), .flags = FIELD_ALWAYS},
 *       {"bytes", FIELD_UINT(bytes, ID_EVAL_MAX), .flags = FIELD_CAPPED},
 *   };
 *   FIELD_TABLE(doc_module);
 *   #undef FIELD_STRUCT
 *
 * A field that is zero, false, NULL or an empty list is "unset". It is not written, and a missing
 * key is read as unset, so a new row does not change the bytes of existing documents. Keys are
 * written in the order of the rows. Nodes compare documents by their bytes: never reorder rows. */
#ifndef NODE_DOC_FIELD_H
#define NODE_DOC_FIELD_H

#include "node/doc/take.h"
#include "proto/base/mem.h"

/* The macros below describe each type, and set it in a row. */
enum field_type {
    FIELD_TYPE_BOOL,
    FIELD_TYPE_U8,
    FIELD_TYPE_U32,
    FIELD_TYPE_U64,
    FIELD_TYPE_INT,
    FIELD_TYPE_HEX,
    FIELD_TYPE_HASH,
    FIELD_TYPE_TEXT, /* this type and the following ones may point to other memory */
    FIELD_TYPE_TEXTS,
    FIELD_TYPE_INLINE,
    FIELD_TYPE_OBJECT,
    FIELD_TYPE_POINTER,
    FIELD_TYPE_ARRAY,
    FIELD_TYPE_TUPLES,
    FIELD_TYPE_CUSTOM,
};

enum field_flag {
    /* The field is written even if it is unset. A text with this flag is required: reading refuses
     * a missing key, and copying replaces NULL with "". */
    FIELD_ALWAYS = 1,
    FIELD_NONZERO = 2,  /* reading refuses an unsigned number that is 0 or missing */
    FIELD_CAPPED = 4,   /* copying reduces an unsigned number or a list's length to the limit */
    FIELD_ASSERTED = 8, /* copying asserts that such a number or length is within the limit */
};

/* The functions of a field with an irregular encoding. `self` is the struct that has the field. */
struct field_codec {
    void (*write)(const void *self, struct json_out *json); /* writes any number of keys */
    void (*read)(void *self, struct take *in, const json_t *from);
    void (*copy)(void *self, struct arena *arena); /* NULL if the field has no pointers */
    bool (*is_set)(const void *self);              /* NULL if write() decides that itself */
};

/* One row of a table. */
struct field {
    const char *key; /* NULL for FIELD_INLINE and FIELD_CUSTOM */
    enum field_type type;
    unsigned flags;                  /* a set of enum field_flag */
    size_t offset;                   /* of the member in its struct */
    size_t count_offset;             /* of the size_t that holds a list's length */
    uint64_t limit;                  /* the largest number, bytes of a text, or length of a list */
    const struct field_table *table; /* describes a nested struct, or the items of a list */
    const struct field_codec *codec; /* for FIELD_CUSTOM */
};

/* The description of one struct. Each of the functions may be NULL. */
struct field_table {
    const struct field *rows;
    size_t row_count;
    size_t struct_size;
    /* Says whether an embedded struct is present. By default it is if any of its fields is set. */
    bool (*is_set)(const void *self);
    /* Checks the rules between fields with take_refuse(). It is not called after an error. */
    void (*after_read)(void *self, struct take *in);
    /* Makes a new copy canonical, and computes its hash. It may change the copy's lists. */
    void (*after_copy)(void *self);
};

/* clang-format off */
/* NOLINTBEGIN(bugprone-macro-parentheses): types and members cannot have them */

/* The offset of a member of FIELD_STRUCT. It does not compile if the member has another type. */
#define FIELD_AT(member, c_type) \
    _Generic(((FIELD_STRUCT *)0)->member, c_type: offsetof(FIELD_STRUCT, member))

/* Single values. FIELD_UINT also takes an enum. FIELD_HEX is a required string of 16 hex digits. */
#define FIELD_BOOL(member) .type = FIELD_TYPE_BOOL, .offset = FIELD_AT(member, bool), .limit = 1
#define FIELD_UINT(member, max) \
    .type = _Generic(((FIELD_STRUCT *)0)->member, \
                     uint8_t: FIELD_TYPE_U8, uint32_t: FIELD_TYPE_U32, uint64_t: FIELD_TYPE_U64), \
    .offset = offsetof(FIELD_STRUCT, member), .limit = (max)
#define FIELD_INT(member) \
    .type = FIELD_TYPE_INT, .offset = FIELD_AT(member, int32_t), .limit = INT32_MAX
#define FIELD_HEX(member) \
    .type = FIELD_TYPE_HEX, .offset = FIELD_AT(member, uint64_t), .flags = FIELD_ALWAYS
#define FIELD_HASH(member) .type = FIELD_TYPE_HASH, .offset = FIELD_AT(member, struct hash)
#define FIELD_TEXT(member, max) \
    .type = FIELD_TYPE_TEXT, .offset = FIELD_AT(member, const char *), .limit = (max)

/* A nested `struct tag`. FIELD_INLINE is embedded, and adds its keys to the enclosing object.
 * FIELD_OBJECT is embedded too, but has an object of its own, as has FIELD_POINTER. */
#define FIELD_INLINE(member, tag) \
    .type = FIELD_TYPE_INLINE, .offset = FIELD_AT(member, struct tag), .table = &tag##_table, \
    .flags = FIELD_ALWAYS
#define FIELD_OBJECT(member, tag) \
    .type = FIELD_TYPE_OBJECT, .offset = FIELD_AT(member, struct tag), .table = &tag##_table
#define FIELD_POINTER(member, tag) \
    .type = FIELD_TYPE_POINTER, .offset = FIELD_AT(member, const struct tag *), \
    .table = &tag##_table

/* Lists of at most `max` items. FIELD_TEXTS has strings of up to DOC_TEXT_MAX bytes, and
 * FIELD_WORDS is the same for a struct doc_words. FIELD_ARRAY has an object for each item.
 * FIELD_TUPLES is for the long lists about test functions: the items' rows must all be FIELD_UINT
 * without flags, and their values form one flat array without keys. */
#define FIELD_LIST(items, c_type, count, max) \
    .offset = FIELD_AT(items, c_type), .count_offset = FIELD_AT(count, size_t), .limit = (max)
#define FIELD_TEXTS(items, count, max) \
    .type = FIELD_TYPE_TEXTS, FIELD_LIST(items, const char *const *, count, max)
#define FIELD_WORDS(member) \
    FIELD_TEXTS(member.items, member.count, DOC_WORDS_MAX), .flags = FIELD_ASSERTED
#define FIELD_ARRAY(items, count, tag, max) \
    .type = FIELD_TYPE_ARRAY, FIELD_LIST(items, const struct tag *, count, max), \
    .table = &tag##_table
#define FIELD_TUPLES(items, count, tag, max) \
    .type = FIELD_TYPE_TUPLES, FIELD_LIST(items, const struct tag *, count, max), \
    .table = &tag##_table

/* An irregular field. The arguments initialize its struct field_codec. */
#define FIELD_CUSTOM(...) \
    .type = FIELD_TYPE_CUSTOM, .codec = &(const struct field_codec){__VA_ARGS__}

/* Defines NAME_table from NAME_rows. Further arguments set the functions of the table. */
#define FIELD_TABLE(name, ...) \
    const struct field_table name##_table = {.rows = name##_rows, \
        .row_count = countof(name##_rows), .struct_size = sizeof(FIELD_STRUCT), __VA_ARGS__}

/* NOLINTEND(bugprone-macro-parentheses) */
/* clang-format on */

/* In all functions, `self` is the struct that the table describes, or that has the row's member. */

const char *field_text(const struct field *row, const void *self); /* the value of a FIELD_TEXT */
bool field_is_set(const struct field *row, const void *self);
bool fields_are_set(const struct field_table *table, const void *self); /* see `is_set` above */

/* These add keys to the object that is open in `json`: of one row, or of all from `first_row`. */
void field_write(const struct field *row, const void *self, struct json_out *json);
void fields_write(const struct field_table *table, size_t first_row, const void *self,
                  struct json_out *json);

/* Writes `self` as a complete object. */
void fields_write_object(const struct field_table *table, const void *self, struct json_out *json);

/* These fill a zeroed `self` from the object `from`, allocate in `in->arena`, and ignore unknown
 * keys. The first wrong type or exceeded limit is left in `in->err`; discard `self` then. */
void field_read(const struct field *row, void *self, struct take *in, const json_t *from);
void fields_read(const struct field_table *table, void *self, struct take *in, const json_t *from);

/* These turn `self`, a shallow copy, into a deep copy whose memory is in `arena`. Texts become
 * valid UTF-8 and are cut at their limits. Members without a row keep their values. */
void field_copy(const struct field *row, void *self, struct arena *arena);
void fields_copy(const struct field_table *table, void *self, struct arena *arena);

/* Returns such a deep copy of `count` structs, in `arena`. The result is never NULL. */
void *fields_clone(const struct field_table *table, const void *items, size_t count,
                   struct arena *arena);

/* Returns a plain copy of `count` items of `size` bytes, in `arena`. The result is never NULL. */
void *fields_clone_bytes(const void *items, size_t count, size_t size, struct arena *arena);

#endif

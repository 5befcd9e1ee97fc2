/* Writes, reads and copies structs by walking their tables.
 *
 * A row gives the offset and the type of a member. The macros of field.h have checked that type at
 * compile time, which makes the casts here safe. The walks recurse into nested tables, so their
 * depth depends on the tables, and never on the input. */
#include "node/doc/field.h"

#include "node/doc/put.h"
#include "proto/base/u64.h"

#include <assert.h>
#include <string.h>

/* The member of `self` that `row` describes, and the length of a list, as lvalues. */
/* NOLINTNEXTLINE(bugprone-macro-parentheses): a type cannot have them */
#define MEMBER(type, row, self) (*(type *)((char *)(self) + (row)->offset))
#define LENGTH(row, self)       (*(size_t *)((char *)(self) + (row)->count_offset))

/* For the functions that run once for each row, where a call would cost more than their work. */
#define ALWAYS_INLINE inline __attribute__((always_inline))

static uint64_t load_uint(const struct field *row, const void *self)
{
    if (row->type == FIELD_TYPE_U32)
        return MEMBER(uint32_t, row, self);
    return row->type == FIELD_TYPE_U64 ? MEMBER(uint64_t, row, self) : MEMBER(uint8_t, row, self);
}

static void store_uint(const struct field *row, void *self, uint64_t value)
{
    if (row->type == FIELD_TYPE_U32)
        MEMBER(uint32_t, row, self) = (uint32_t)value;
    else if (row->type == FIELD_TYPE_U64)
        MEMBER(uint64_t, row, self) = value;
    else
        MEMBER(uint8_t, row, self) = (uint8_t)value;
}

const char *field_text(const struct field *row, const void *self)
{
    assert(row->type == FIELD_TYPE_TEXT);
    return MEMBER(const char *, row, self);
}

static ALWAYS_INLINE bool is_set(const struct field *row, const void *self)
{
    switch (row->type) {
    case FIELD_TYPE_BOOL:
    case FIELD_TYPE_U8:
        return MEMBER(uint8_t, row, self) != 0;
    case FIELD_TYPE_U32:
    case FIELD_TYPE_INT:
        return MEMBER(uint32_t, row, self) != 0;
    case FIELD_TYPE_U64:
    case FIELD_TYPE_HEX:
        return MEMBER(uint64_t, row, self) != 0;
    case FIELD_TYPE_HASH:
        return doc_hash_is_set(&MEMBER(struct hash, row, self));
    case FIELD_TYPE_TEXT:
    case FIELD_TYPE_POINTER:
        return MEMBER(void *, row, self) != NULL;
    case FIELD_TYPE_INLINE:
    case FIELD_TYPE_OBJECT:
        return fields_are_set(row->table, &MEMBER(char, row, self));
    case FIELD_TYPE_TEXTS:
    case FIELD_TYPE_ARRAY:
    case FIELD_TYPE_TUPLES:
        return LENGTH(row, self) > 0;
    case FIELD_TYPE_CUSTOM:
        break;
    }
    return !row->codec->is_set || row->codec->is_set(self);
}

bool field_is_set(const struct field *row, const void *self) { return is_set(row, self); }

bool fields_are_set(const struct field_table *table, const void *self)
{
    if (table->is_set)
        return table->is_set(self);
    for (size_t i = 0; i < table->row_count; i++)
        if (is_set(&table->rows[i], self))
            return true;
    return false;
}

/* ---- writing --------------------------------------------------------------------------------- */

static void write_list(const struct field *row, const void *self, struct json_out *json)
{
    const struct field_table *table = row->table;
    const char *item = MEMBER(const char *, row, self);
    json_out_key_array(json, row->key);
    for (size_t i = 0; i < LENGTH(row, self); i++, item += table->struct_size) {
        if (row->type == FIELD_TYPE_ARRAY)
            fields_write_object(table, item, json);
        else
            for (size_t column = 0; column < table->row_count; column++)
                json_out_uint(json, load_uint(&table->rows[column], item));
    }
    json_out_close_array(json);
}

static ALWAYS_INLINE void write_row(const struct field *row, const void *self,
                                    struct json_out *json)
{
    if (!(row->flags & FIELD_ALWAYS) && !is_set(row, self))
        return;
    switch (row->type) {
    case FIELD_TYPE_BOOL:
        json_out_key_bool(json, row->key, MEMBER(bool, row, self));
        break;
    case FIELD_TYPE_U8:
    case FIELD_TYPE_U32:
    case FIELD_TYPE_U64:
        json_out_key_uint(json, row->key, load_uint(row, self));
        break;
    case FIELD_TYPE_INT:
        json_out_key_int(json, row->key, MEMBER(int32_t, row, self));
        break;
    case FIELD_TYPE_HEX:
        put_hex(json, row->key, MEMBER(uint64_t, row, self));
        break;
    case FIELD_TYPE_HASH:
        put_hash(json, row->key, &MEMBER(struct hash, row, self));
        break;
    case FIELD_TYPE_TEXT:
        json_out_key_str(json, row->key, MEMBER(const char *, row, self));
        break;
    case FIELD_TYPE_TEXTS:
        put_texts(json, row->key, MEMBER(const char *const *, row, self), LENGTH(row, self));
        break;
    case FIELD_TYPE_INLINE:
        fields_write(row->table, 0, &MEMBER(char, row, self), json);
        break;
    case FIELD_TYPE_OBJECT:
        json_out_key(json, row->key);
        fields_write_object(row->table, &MEMBER(char, row, self), json);
        break;
    case FIELD_TYPE_POINTER:
        json_out_key(json, row->key);
        fields_write_object(row->table, MEMBER(void *, row, self), json);
        break;
    case FIELD_TYPE_ARRAY:
    case FIELD_TYPE_TUPLES:
        write_list(row, self, json);
        break;
    case FIELD_TYPE_CUSTOM:
        row->codec->write(self, json);
        break;
    }
}

void field_write(const struct field *row, const void *self, struct json_out *json)
{
    write_row(row, self, json);
}

void fields_write(const struct field_table *table, size_t first_row, const void *self,
                  struct json_out *json)
{
    const struct field *end = table->rows + table->row_count;
    for (const struct field *row = table->rows + first_row; row < end; row++)
        write_row(row, self, json);
}

void fields_write_object(const struct field_table *table, const void *self, struct json_out *json)
{
    json_out_open_object(json);
    fields_write(table, 0, self, json);
    json_out_close_object(json);
}

/* ---- reading --------------------------------------------------------------------------------- */

static void read_object(const struct field *row, void *self, struct take *in, const json_t *from)
{
    const json_t *object = take_object(in, from, row->key);
    if (!object)
        return;
    void *nested = &MEMBER(char, row, self);
    if (row->type == FIELD_TYPE_POINTER) {
        nested = arena_take(in->arena, row->table->struct_size);
        MEMBER(void *, row, self) = nested;
    }
    fields_read(row->table, nested, in, object);
}

static void read_array(const struct field *row, void *self, struct take *in, const json_t *from)
{
    size_t count, size = row->table->struct_size;
    const json_t *array = take_array(in, from, row->key, row->limit, &count);
    char *items = arena_take_array(in->arena, count, size);
    for (size_t i = 0; i < count && in->err.code == ERR_NONE; i++)
        fields_read(row->table, items + i * size, in, json_array_get(array, i));
    MEMBER(void *, row, self) = items;
    LENGTH(row, self) = count;
}

static void read_tuples(const struct field *row, void *self, struct take *in, const json_t *from)
{
    const struct field *columns = row->table->rows;
    size_t numbers, width = row->table->row_count, size = row->table->struct_size;
    const json_t *array = take_array(in, from, row->key, row->limit * width, &numbers);
    if (numbers % width != 0)
        take_refuse(in, row->key, "ends within a function");
    size_t count = numbers / width;
    char *items = arena_take_array(in->arena, count, size);
    for (size_t i = 0; i < count; i++)
        for (size_t j = 0; j < width; j++)
            store_uint(&columns[j], items + i * size,
                       take_number_at(in, array, row->key, i * width + j, columns[j].limit));
    MEMBER(void *, row, self) = items;
    LENGTH(row, self) = count;
}

void field_read(const struct field *row, void *self, struct take *in, const json_t *from)
{
    switch (row->type) {
    case FIELD_TYPE_BOOL:
        MEMBER(bool, row, self) = take_flag(in, from, row->key);
        break;
    case FIELD_TYPE_U8:
    case FIELD_TYPE_U32:
    case FIELD_TYPE_U64:
        store_uint(row, self, take_uint(in, from, row->key, row->limit));
        if ((row->flags & FIELD_NONZERO) && load_uint(row, self) == 0)
            take_refuse(in, row->key, "is missing");
        break;
    case FIELD_TYPE_INT:
        MEMBER(int32_t, row, self) = take_int(in, from, row->key, (int32_t)row->limit);
        break;
    case FIELD_TYPE_HEX:
        MEMBER(uint64_t, row, self) = take_hex(in, from, row->key);
        break;
    case FIELD_TYPE_HASH:
        MEMBER(struct hash, row, self) = take_hash(in, from, row->key);
        break;
    case FIELD_TYPE_TEXT:
        if (row->flags & FIELD_ALWAYS)
            MEMBER(const char *, row, self) = take_text(in, from, row->key, row->limit);
        else
            MEMBER(const char *, row, self) = take_optional(in, from, row->key, row->limit);
        break;
    case FIELD_TYPE_TEXTS:
        MEMBER(const char *const *, row, self) =
            take_texts(in, from, row->key, row->limit, &LENGTH(row, self));
        break;
    case FIELD_TYPE_INLINE:
        fields_read(row->table, &MEMBER(char, row, self), in, from);
        break;
    case FIELD_TYPE_OBJECT:
    case FIELD_TYPE_POINTER:
        read_object(row, self, in, from);
        break;
    case FIELD_TYPE_ARRAY:
        read_array(row, self, in, from);
        break;
    case FIELD_TYPE_TUPLES:
        read_tuples(row, self, in, from);
        break;
    case FIELD_TYPE_CUSTOM:
        row->codec->read(self, in, from);
        break;
    }
}

void fields_read(const struct field_table *table, void *self, struct take *in, const json_t *from)
{
    for (size_t i = 0; i < table->row_count; i++)
        field_read(&table->rows[i], self, in, from);
    if (table->after_read && in->err.code == ERR_NONE)
        table->after_read(self, in);
}

/* ---- copying --------------------------------------------------------------------------------- */

static uint64_t apply_limit(const struct field *row, uint64_t value)
{
    assert(value <= row->limit || !(row->flags & FIELD_ASSERTED));
    return row->flags & FIELD_CAPPED ? u64_min(value, row->limit) : value;
}

static void copy_list(const struct field *row, void *self, struct arena *arena)
{
    static const max_align_t no_items; /* even an empty list can be passed to memcpy() */
    const void **items = &MEMBER(const void *, row, self);
    size_t count = apply_limit(row, LENGTH(row, self));
    LENGTH(row, self) = count;
    if (count == 0)
        *items = &no_items;
    else if (row->type == FIELD_TYPE_TEXTS)
        *items = arena_texts(arena, *items, count, DOC_TEXT_MAX);
    else if (row->type == FIELD_TYPE_TUPLES)
        *items = fields_clone_bytes(*items, count, row->table->struct_size, arena);
    else
        *items = fields_clone(row->table, *items, count, arena);
}

static ALWAYS_INLINE void copy_row(const struct field *row, void *self, struct arena *arena)
{
    if (row->type < FIELD_TYPE_TEXT) {
        if (row->flags & (FIELD_CAPPED | FIELD_ASSERTED))
            store_uint(row, self, apply_limit(row, load_uint(row, self)));
        return;
    }
    void *member = &MEMBER(char, row, self);
    const void **pointer = member;
    if (row->type == FIELD_TYPE_TEXT) {
        if (*pointer)
            *pointer = arena_text(arena, *pointer, row->limit);
        else if (row->flags & FIELD_ALWAYS)
            *pointer = "";
    } else if (row->type == FIELD_TYPE_CUSTOM) {
        if (row->codec->copy)
            row->codec->copy(self, arena);
    } else if (row->type == FIELD_TYPE_POINTER) {
        if (*pointer)
            *pointer = fields_clone(row->table, *pointer, 1, arena);
    } else if (row->type == FIELD_TYPE_INLINE || row->type == FIELD_TYPE_OBJECT) {
        if ((row->flags & FIELD_ALWAYS) || fields_are_set(row->table, member))
            fields_copy(row->table, member, arena);
        else /* the struct is not written, so other nodes see zeros */
            memset(member, 0, row->table->struct_size);
    } else {
        copy_list(row, self, arena);
    }
}

void field_copy(const struct field *row, void *self, struct arena *arena)
{
    copy_row(row, self, arena);
}

void fields_copy(const struct field_table *table, void *self, struct arena *arena)
{
    const struct field *end = table->rows + table->row_count;
    for (const struct field *row = table->rows; row < end; row++)
        copy_row(row, self, arena);
    if (table->after_copy)
        table->after_copy(self);
}

void *fields_clone_bytes(const void *items, size_t count, size_t size, struct arena *arena)
{
    void *copies = arena_take_array(arena, count, size);
    return count > 0 ? memcpy(copies, items, count * size) : copies;
}

void *fields_clone(const struct field_table *table, const void *items, size_t count,
                   struct arena *arena)
{
    char *copies = fields_clone_bytes(items, count, table->struct_size, arena);
    for (size_t i = 0; i < count; i++)
        fields_copy(table, copies + i * table->struct_size, arena);
    return copies;
}

#include "node/doc/doc_options.h"

#include "node/doc/arena.h"
#include "node/doc/put.h"
#include "node/doc/take.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"

#include <assert.h>
#include <string.h>

static bool is_package_name(const char *text)
{
    static const char letters[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-";
    return *text != '\0' && text[strspn(text, letters)] == '\0';
}

static bool is_minor_version(const char *text)
{
    size_t digits = strncmp(text, "3.", 2) == 0 ? strspn(text + 2, "0123456789") : 0;
    return digits > 0 && digits < 3 && text[2 + digits] == '\0';
}

/* A row whose field has another type does not compile. */
/* clang-format off */
/* NOLINTBEGIN(bugprone-macro-parentheses): types and fields cannot have them */
#define AT(field, type) \
    _Generic(((struct doc_options *)0)->field, type: offsetof(struct doc_options, field))
#define FLAG(field)       DOC_OPTION_FLAG, AT(field, bool), .limit = 1
#define COUNT(field, max) DOC_OPTION_COUNT, AT(field, uint32_t), .limit = (max)
#define INT(field)        DOC_OPTION_INT, AT(field, int32_t), .limit = INT32_MAX
#define TEXT(field, max)  DOC_OPTION_TEXT, AT(field, const char *), .limit = (max)
#define WORDS(field)      LIST(field.items, field.count, DOC_WORDS_MAX)
#define LIST(items, count, max) \
    DOC_OPTION_LIST, AT(items, const char *const *), AT(count, size_t), .limit = (max)
/* NOLINTEND(bugprone-macro-parentheses) */
/* clang-format on */

/* Nodes compare documents by their encoded bytes, so the order is fixed: append new rows. */
const struct doc_option doc_options_rows[] = {
    {"timeout_s", 1, COUNT(timeout_s, UINT32_MAX), .min = 1, .max = 86400},
    {"pytest_args", 1, LIST(pytest_args, pytest_arg_count, DOC_ARGS_MAX),
     .why = "must be a list of strings"},
    {"paths", DOC_VERSION_PATHS, LIST(paths, path_count, DOC_PATHS_MAX), .form = DOC_FORM_PATHS},
    {"retries", 1, COUNT(retries, UINT32_MAX), .form = DOC_FORM_RESERVED,
     .why = "a module runs once, and again only if it is lost"},
    {"priority", 1, INT(priority), .min = -100, .max = 100},
    {"network", 1, FLAG(network), .form = DOC_FORM_RESERVED,
     .why = "modules have no access to other networks"},
    {"strict_requirements", 2, FLAG(is_strict)},
    {"strict", 4, FLAG(has_strict_verdicts)},
    {"undivided", 4, FLAG(is_undivided), .form = DOC_FORM_DERIVED},
    {"dist", 4, COUNT(dist, DOC_DIST_LOAD), .form = DOC_FORM_CHOICE,
     .choices = {"no", [DOC_DIST_LOADFILE] = "loadfile", [DOC_DIST_LOAD] = "load"},
     .why = "must be \"loadfile\", \"load\" or \"no\""},
    {"coverage", 4, COUNT(coverage, DOC_COVERAGE_REPORT), .form = DOC_FORM_CHOICE,
     .choices = {[DOC_COVERAGE_DATA] = "data", [DOC_COVERAGE_REPORT] = "report"},
     .why = "must be \"report\" or \"data\""},
    {"directory", 4, TEXT(directory, DOC_TEXT_MAX), .fits = path_is_below,
     .why = "must be a folder of the project"},
    {"python", 4, TEXT(python, DOC_NAME_MAX), .fits = is_minor_version,
     .why = "must be a version such as \"3.13\""},
    {"prefer_python", 4, TEXT(prefer_python, DOC_NAME_MAX), .fits = is_minor_version,
     .why = "must be a version such as \"3.13\""},
    {"extras", 4, WORDS(extras), .fits = is_package_name, .why = "must be a list of names"},
    {"groups", 4, WORDS(groups), .fits = is_package_name, .why = "must be a list of names"},
    {"fetch", 4, WORDS(fetch), .fits = path_is_below,
     .why = "must be a list of patterns in the project"},
    {"variables", 4, WORDS(variables), .form = DOC_FORM_VARIABLES},
    {"services", 4, COUNT(services, UINT32_MAX), .form = DOC_FORM_SERVICES},
    {"tox", 5, TEXT(tox, DOC_NAME_MAX), .fits = is_package_name,
     .why = "must be the name of one environment of tox, or \"none\""},
    {"setup", 5, TEXT(setup, DOC_TEXT_MAX), .why = "must be a command"},
    {"as_of", 5, TEXT(as_of, DOC_NAME_MAX), .form = DOC_FORM_DATE,
     .why = "must be a date such as \"2020-08-07\""},
    {"own_command", 5, FLAG(has_own_command), .form = DOC_FORM_DERIVED},
    {"mirror", 5, FLAG(is_mirror)},
    {"collected", 5, COUNT(collected, UINT32_MAX), .min = 1, .max = INT32_MAX},
};

const size_t doc_options_row_count = countof(doc_options_rows);

static struct doc_option_value get(const struct doc_options *self, const struct doc_option *row)
{
    const void *field = (const char *)self + row->offset;
    const void *count = (const char *)self + row->count_offset;
    struct doc_option_value value = {0};
    switch (row->type) {
    case DOC_OPTION_FLAG:
        value.number = *(const bool *)field;
        break;
    case DOC_OPTION_COUNT:
        value.number = *(const uint32_t *)field;
        break;
    case DOC_OPTION_INT:
        value.number = *(const int32_t *)field;
        break;
    case DOC_OPTION_TEXT:
        value.text = *(const char *const *)field;
        break;
    case DOC_OPTION_LIST:
        value.list.items = *(const char *const *const *)field;
        value.list.count = *(const size_t *)count;
        break;
    }
    return value;
}

void doc_options_set(struct doc_options *self, const struct doc_option *row,
                     struct doc_option_value value)
{
    assert(value.number <= row->limit && value.list.count <= row->limit);
    assert(value.number >= 0 || row->type == DOC_OPTION_INT);
    assert(!value.text || row->type == DOC_OPTION_TEXT);
    assert(value.list.count == 0 || row->type == DOC_OPTION_LIST);
    void *field = (char *)self + row->offset;
    void *count = (char *)self + row->count_offset;
    switch (row->type) {
    case DOC_OPTION_FLAG:
        *(bool *)field = value.number != 0;
        break;
    case DOC_OPTION_COUNT:
        *(uint32_t *)field = (uint32_t)value.number;
        break;
    case DOC_OPTION_INT:
        *(int32_t *)field = (int32_t)value.number;
        break;
    case DOC_OPTION_TEXT:
        *(const char **)field = value.text;
        break;
    case DOC_OPTION_LIST:
        *(const char *const **)field = value.list.items;
        *(size_t *)count = value.list.count;
        break;
    }
}

void doc_options_copy(struct doc_options *self, struct arena *arena)
{
    for (size_t i = 0; i < doc_options_row_count; i++) {
        const struct doc_option *row = &doc_options_rows[i];
        struct doc_option_value value = get(self, row);
        if (row->type == DOC_OPTION_TEXT)
            value.text = arena_text(arena, value.text, row->limit);
        if (row->type == DOC_OPTION_LIST)
            value.list.items = arena_texts(arena, value.list.items, value.list.count, DOC_TEXT_MAX);
        doc_options_set(self, row, value);
    }
}

static bool is_set(struct doc_option_value value)
{
    return value.number != 0 || value.text || value.list.count > 0;
}

void doc_options_put(const struct doc_options *self, struct json_out *json)
{
    json_out_key_object(json, "options");
    for (size_t i = 0; i < doc_options_row_count; i++) {
        const struct doc_option *row = &doc_options_rows[i];
        struct doc_option_value value = get(self, row);
        if (!is_set(value))
            continue;
        switch (row->type) {
        case DOC_OPTION_FLAG:
            json_out_key_bool(json, row->name, true);
            break;
        case DOC_OPTION_COUNT:
        case DOC_OPTION_INT:
            json_out_key_int(json, row->name, value.number);
            break;
        case DOC_OPTION_TEXT:
            json_out_key_str(json, row->name, value.text);
            break;
        case DOC_OPTION_LIST:
            put_texts(json, row->name, value.list.items, value.list.count);
            break;
        }
    }
    json_out_close_object(json);
}

void doc_options_take(struct doc_options *self, struct take *in, const json_t *req)
{
    const json_t *from = take_object(in, req, "options");
    for (size_t i = 0; i < doc_options_row_count; i++) {
        const struct doc_option *row = &doc_options_rows[i];
        const char *key = row->name;
        struct doc_option_value value = {0};
        switch (row->type) {
        case DOC_OPTION_FLAG:
            value.number = take_flag(in, from, key);
            break;
        case DOC_OPTION_COUNT:
            value.number = (int64_t)take_uint(in, from, key, row->limit);
            break;
        case DOC_OPTION_INT:
            value.number = take_int(in, from, key, (int32_t)row->limit);
            break;
        case DOC_OPTION_TEXT:
            value.text = take_optional(in, from, key, row->limit);
            break;
        case DOC_OPTION_LIST:
            value.list.items = take_texts(in, from, key, row->limit, &value.list.count);
            break;
        }
        doc_options_set(self, row, value);
    }
}

const char *doc_options_find_newer(const struct doc_options *self, unsigned version)
{
    for (size_t i = 0; i < doc_options_row_count; i++) {
        const struct doc_option *row = &doc_options_rows[i];
        if (row->version > version && is_set(get(self, row)))
            return row->name;
    }
    return NULL;
}

unsigned doc_options_version(const struct doc_options *self)
{
    unsigned version = 1;
    for (size_t i = 0; i < doc_options_row_count; i++) {
        const struct doc_option *row = &doc_options_rows[i];
        assert(row->version >= 1 && row->version <= DOC_VERSION);
        if (row->version > version && is_set(get(self, row)))
            version = row->version;
    }
    return version;
}

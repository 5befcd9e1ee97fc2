/* The table of a request's options. Each row begins with the stored field. It goes on with the
 * first protocol version that knows the option, and with the rules for a submitted value: its form,
 * its range or a predicate (`fits`), and the message for a wrong value (`why`). */
#include "node/doc/doc_options.h"

#include "node/doc/arena.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "proto/base/str.h"

#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

static bool is_package_name(const char *text)
{
    static const char letters[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-";
    return *text != '\0' && text[strspn(text, letters)] == '\0';
}

/* describe.py checks the rest, as for a line of a requirements file. */
static bool is_requirement(const char *text)
{
    return isalnum((unsigned char)*text) && !strpbrk(text, "\r\n");
}

static bool is_minor_version(const char *text)
{
    size_t digits = strncmp(text, "3.", 2) == 0 ? strspn(text + 2, "0123456789") : 0;
    return digits > 0 && digits < 3 && text[2 + digits] == '\0';
}

static bool is_numbered_path(const char *text)
{
    size_t digits = strspn(text, "0123456789");
    return digits > 0 && digits < 4 && text[digits] == ':' && path_is_below(text + digits + 1);
}

/* Nodes compare documents by their encoded bytes, so the order is fixed: append new rows. */
#define FIELD_STRUCT struct doc_options
/* clang-format off */
const struct doc_option doc_options_rows[] = {
    {{"timeout_s", FIELD_UINT(timeout_s, UINT32_MAX)}, .min = 1, .max = 86400},
    {{"pytest_args", FIELD_TEXTS(pytest_args, pytest_arg_count, DOC_ARGS_MAX),
      .flags = FIELD_ASSERTED},
     .why = "must be a list of strings"},
    {{"paths", FIELD_TEXTS(paths, path_count, DOC_PATHS_MAX), .flags = FIELD_ASSERTED},
     .form = DOC_FORM_PATHS},
    {{"retries", FIELD_UINT(retries, UINT32_MAX)}, .form = DOC_FORM_RESERVED,
     .why = "a module runs once, and again only if it is lost"},
    {{"priority", FIELD_INT(priority)}, .min = -100, .max = 100},
    {{"network", FIELD_BOOL(network)}, .form = DOC_FORM_RESERVED,
     .why = "modules have no access to other networks"},
    {.field = {"strict_requirements", FIELD_BOOL(has_strict_requirements)}},
    {.field = {"strict", FIELD_BOOL(has_strict_verdicts)}},
    {{"undivided", FIELD_BOOL(is_undivided)}, .form = DOC_FORM_DERIVED},
    {{"dist", FIELD_UINT(dist, DOC_DIST_LOAD), .flags = FIELD_ASSERTED},
     .form = DOC_FORM_CHOICE,
     .choices = {"no", [DOC_DIST_LOADFILE] = "loadfile", [DOC_DIST_LOAD] = "load"},
     .why = "must be \"loadfile\", \"load\" or \"no\""},
    {{"coverage", FIELD_UINT(coverage, DOC_COVERAGE_REPORT), .flags = FIELD_ASSERTED},
     .form = DOC_FORM_CHOICE,
     .choices = {[DOC_COVERAGE_DATA] = "data", [DOC_COVERAGE_REPORT] = "report"},
     .why = "must be \"report\" or \"data\""},
    {{"directory", FIELD_TEXT(directory, DOC_TEXT_MAX)}, .fits = path_is_below,
     .why = "must be a folder of the project"},
    {{"python", FIELD_TEXT(python, DOC_NAME_MAX)}, .fits = is_minor_version,
     .why = "must be a version such as \"3.13\""},
    {{"prefer_python", FIELD_TEXT(prefer_python, DOC_NAME_MAX)},
     .fits = is_minor_version,
     .why = "must be a version such as \"3.13\""},
    {{"extras", FIELD_WORDS(extras)}, .fits = is_package_name,
     .why = "must be a list of names"},
    {{"groups", FIELD_WORDS(groups)}, .fits = is_package_name,
     .why = "must be a list of names"},
    {{"fetch", FIELD_WORDS(fetch)}, .fits = path_is_below,
     .why = "must be a list of patterns in the project"},
    {{"variables", FIELD_WORDS(variables)}, .form = DOC_FORM_VARIABLES},
    {{"services", FIELD_UINT(services, UINT32_MAX)}, .form = DOC_FORM_SERVICES},
    {{"tox", FIELD_TEXT(tox, DOC_NAME_MAX)}, .fits = is_package_name,
     .why = "must be the name of one environment of tox, or \"none\""},
    {{"setup", FIELD_TEXT(setup, DOC_TEXT_MAX)}, .why = "must be a command"},
    {{"as_of", FIELD_TEXT(as_of, DOC_NAME_MAX)}, .form = DOC_FORM_DATE,
     .why = "must be a date such as \"2020-08-07\""},
    {{"own_command", FIELD_BOOL(has_own_command)}, .form = DOC_FORM_DERIVED},
    {.field = {"mirror", FIELD_BOOL(is_mirror)}},
    {{"collected", FIELD_UINT(collected, UINT32_MAX)}, .min = 1, .max = INT32_MAX},
    {{"with", FIELD_TEXTS(with.items, with.count, DOC_WITH_MAX), .flags = FIELD_ASSERTED},
     .fits = is_requirement,
     .why = "must be a list of requirements, such as \"pytest-mock>=3\""},
    {.field = {"independent", FIELD_BOOL(is_independent)}},
    {{"test_timeout_s", FIELD_UINT(test_timeout_s, UINT32_MAX / 1000)},
     .form = DOC_FORM_DERIVED},
    {{"together", FIELD_TEXTS(together.items, together.count, DOC_TOGETHER_MAX),
      .flags = FIELD_ASSERTED},
     .fits = is_numbered_path,
     .why = "must be a list of numbered modules, such as \"1:tests/test_cart.py\""},
};
/* clang-format on */
#undef FIELD_STRUCT

const size_t doc_options_row_count = countof(doc_options_rows);

void doc_options_set(struct doc_options *self, const struct doc_option *row,
                     struct doc_option_value value)
{
    assert(value.number <= (int64_t)row->field.limit && value.list.count <= row->field.limit);
    assert(value.number >= 0 || row->field.type == FIELD_TYPE_INT);
    assert(!value.text || row->field.type == FIELD_TYPE_TEXT);
    assert(value.list.count == 0 || row->field.type == FIELD_TYPE_TEXTS);
    void *member = (char *)self + row->field.offset;
    if (row->field.type == FIELD_TYPE_BOOL) {
        *(bool *)member = value.number != 0;
    } else if (row->field.type == FIELD_TYPE_U32) {
        *(uint32_t *)member = (uint32_t)value.number;
    } else if (row->field.type == FIELD_TYPE_INT) {
        *(int32_t *)member = (int32_t)value.number;
    } else if (row->field.type == FIELD_TYPE_TEXT) {
        *(const char **)member = value.text;
    } else {
        assert(row->field.type == FIELD_TYPE_TEXTS);
        *(const char *const **)member = value.list.items;
        *(size_t *)((char *)self + row->field.count_offset) = value.list.count;
    }
}

const char *doc_options_choice(const struct doc_options *self, const struct doc_option *row)
{
    assert(row->form == DOC_FORM_CHOICE && row->field.limit < DOC_OPTION_CHOICES_MAX);
    const void *member = (const char *)self + row->field.offset;
    return row->choices[*(const uint32_t *)member];
}

void doc_options_copy(struct doc_options *self, struct arena *arena)
{
    for (size_t i = 0; i < doc_options_row_count; i++)
        field_copy(&doc_options_rows[i].field, self, arena);
}

void doc_options_put(const struct doc_options *self, struct json_out *json)
{
    json_out_key_object(json, "options");
    for (size_t i = 0; i < doc_options_row_count; i++)
        field_write(&doc_options_rows[i].field, self, json);
    json_out_close_object(json);
}

void doc_options_take(struct doc_options *self, struct take *in, const json_t *req)
{
    const json_t *from = take_object(in, req, "options");
    for (size_t i = 0; i < doc_options_row_count; i++)
        field_read(&doc_options_rows[i].field, self, in, from);
}

bool doc_options_has_any(const struct doc_options *self)
{
    for (size_t i = 0; i < doc_options_row_count; i++)
        if (field_is_set(&doc_options_rows[i].field, self))
            return true;
    return false;
}

static bool is_entry_of(const char *entry, const char *path)
{
    const char *colon = strchr(entry, ':');
    return colon && strcmp(colon + 1, path) == 0 && is_numbered_path(entry);
}

size_t doc_options_count_bonds(const struct doc_options *self, const char *path)
{
    size_t count = 0;
    for (size_t i = 0; i < self->together.count && (self->is_mirror || count == 0); i++)
        count += is_entry_of(self->together.items[i], path);
    return count;
}

uint32_t doc_options_find_bond(const struct doc_options *self, const char *path, size_t slice)
{
    uint32_t bond = 0;
    for (size_t i = 0, count = 0; i < self->together.count && count <= slice; i++) {
        if (!is_entry_of(self->together.items[i], path))
            continue;
        bond = (uint32_t)strtoul(self->together.items[i], NULL, 10);
        count++;
    }
    return bond;
}

bool doc_options_may_stop(const struct doc_options *self)
{
    for (size_t i = 0; i < self->pytest_arg_count; i++)
        if (str_starts_with(self->pytest_args[i], "--maxfail"))
            return true;
    return false;
}

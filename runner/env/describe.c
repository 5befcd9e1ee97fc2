#include "runner/env/describe.h"

#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "runner/env/requirements.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#define PYTHONS_MAX     64
#define NOTES_MAX       64
#define NOTE_MAX        1000
#define ROWS_MAX        100
#define PATHS_MAX       20000
#define PATH_MAX_       4096
#define BUILD_PATHS_MAX 8
#define BACKEND         "setuptools.build_meta:__legacy__"

static char *dup_or_null(const json_t *object, const char *key)
{
    const char *text = json_in_str(object, key, NULL);
    return text != NULL && *text != '\0' ? mem_strndup(text, NOTE_MAX) : NULL;
}

static bool is_inside(const char *path) { return strlen(path) < PATH_MAX_ && path_is_below(path); }

static char **take_strings(const json_t *array, size_t max, size_t max_len, bool paths,
                           size_t *count)
{
    size_t size = json_array_size(array);
    char **out = mem_new_array((size < max ? size : max) + 1, sizeof *out);
    *count = 0;
    for (size_t i = 0; i < size && *count < max; i++) {
        const char *text = json_string_value(json_array_get(array, i));
        if (text != NULL && (!paths || is_inside(text)))
            out[(*count)++] = mem_strndup(text, max_len);
    }
    return out;
}

static struct describe_row take_row(const json_t *from)
{
    static const char *const kinds[] = {
        [DESCRIBE_ROW_WRONG] = "wrong",   [DESCRIBE_ROW_SYNTAX] = "syntax",
        [DESCRIBE_ROW_SOURCE] = "source", [DESCRIBE_ROW_URL] = "url",
        [DESCRIBE_ROW_INDEX] = "index",   [DESCRIBE_ROW_SPARE] = "spare",
        [DESCRIBE_ROW_OFFER] = "offer"};
    static const char *const reasons[] = {"requirement-syntax", "requirement-option",
                                          "requirement-source", "requirement-limit"};
    struct describe_row row = {.kind = DESCRIBE_ROW_WRONG,
                               .reason = reasons[0],
                               .place = mem_strndup(json_in_str(from, "place", ""), NOTE_MAX),
                               .words = mem_strndup(json_in_str(from, "words", ""), NOTE_MAX),
                               .hashes = mem_strdup(json_in_str(from, "hashes", "")),
                               .name = mem_strndup(json_in_str(from, "name", ""), NOTE_MAX),
                               .value = mem_strndup(json_in_str(from, "value", ""), PATH_MAX_)};
    for (size_t i = 0; i < countof(kinds); i++)
        if (strcmp(json_in_str(from, "kind", ""), kinds[i]) == 0)
            row.kind = (enum describe_row_kind)i;
    for (size_t i = 0; i < countof(reasons); i++)
        if (strcmp(json_in_str(from, "reason", ""), reasons[i]) == 0)
            row.reason = reasons[i];
    return row;
}

static char *take_json(const json_t *value, json_type type)
{
    owned_buf text = BUF_INIT;
    struct json_out out;
    if (value == NULL || json_typeof(value) != type)
        return NULL;
    json_out_init(&out, &text);
    json_out_value(&out, value);
    return buf_steal(&text);
}

static struct describe_list take_list(const json_t *from)
{
    struct describe_list list = {
        .requirements = mem_strdup(json_in_str(from, "text", "")),
        .constraints = mem_strdup(json_in_str(from, "constraints", "")),
        .overrides = mem_strdup(json_in_str(from, "overrides", "")),
        .is_resolved = json_in_bool(from, "is_resolved", false),
        .is_given = json_in_bool(from, "is_given", false),
        .extends_given = json_in_bool(from, "extends_given", false),
        .is_guessed = json_in_bool(from, "is_guessed", false),
        .supplies = mem_strdup(json_in_str(from, "supplies", "")),
        .imports = mem_strdup(json_in_str(from, "imports", "")),
        .given_imports = mem_strdup(json_in_str(from, "given_imports", "")),
        .declared = mem_strdup(json_in_str(from, "declared", "")),
        .checks_hashes = json_in_bool(from, "checks_hashes", false),
        .has_torch_builds = json_in_bool(from, "has_torch_builds", false),
        .mirror = take_json(json_object_get(from, "mirror"), JSON_OBJECT),
        .source = mem_strndup(json_in_str(from, "source", "none"), NOTE_MAX),
        .why = mem_strndup(json_in_str(from, "why", ""), NOTE_MAX),
    };
    const json_t *rows = json_object_get(from, "rows");
    size_t count = json_array_size(rows) < ROWS_MAX ? json_array_size(rows) : ROWS_MAX;
    list.rows = mem_new_array(count + 1, sizeof *list.rows);
    for (; list.row_count < count; list.row_count++)
        list.rows[list.row_count] = take_row(json_array_get(rows, list.row_count));
    return list;
}

static void free_list(struct describe_list *self)
{
    for (size_t i = 0; i < self->row_count; i++) {
        free(self->rows[i].place);
        free(self->rows[i].words);
        free(self->rows[i].value);
        free(self->rows[i].hashes);
        free(self->rows[i].name);
    }
    free(self->rows);
    free(self->requirements);
    free(self->constraints);
    free(self->overrides);
    free(self->supplies);
    free(self->declared);
    free(self->imports);
    free(self->given_imports);
    free(self->mirror);
    free(self->source);
    free(self->why);
}

/* No command is cut or left out, since the rest would have another effect. */
static struct describe_setup take_setup(const json_t *from)
{
    struct describe_setup setup = {.folder = dup_or_null(from, "folder"),
                                   .is_of_tox = json_in_bool(from, "is_of_tox", false),
                                   .is_of_job = json_in_bool(from, "is_of_job", false)};
    setup.commands =
        take_strings(json_object_get(from, "commands"), SIZE_MAX, SIZE_MAX, false, &setup.count);
    return setup;
}

static struct describe_question take_question(const json_t *from)
{
    const char *key = json_in_str(from, "key", "");
    if (!requirements_is_name(key))
        return (struct describe_question){0};
    return (struct describe_question){
        .key = mem_strndup(key, NOTE_MAX),
        .json = take_json(from, JSON_OBJECT),
        .purpose = mem_strndup(json_in_str(from, "purpose", ""), NOTE_MAX),
        .is_for_uv = strcmp(json_in_str(from, "tool", ""), "uv") == 0,
        .packages = take_list(json_object_get(from, "requires"))};
}

static void free_question(struct describe_question *self)
{
    free(self->key);
    free(self->json);
    free(self->purpose);
    free_list(&self->packages);
}

static void read_date(struct describe *self, const json_t *root)
{
    const char *date = json_in_str(root, "as_of", "");
    size_t len = strspn(date, "0123456789-");
    if (len + 1 == sizeof self->as_of && date[len] == '\0')
        memcpy(self->as_of, date, len + 1);
    self->is_date_open = json_in_bool(root, "is_date_open", false);
    self->is_locked = json_in_bool(root, "is_locked", false);
}

int describe_decode(struct describe *self, const char *json, size_t len, struct err *err)
{
    *self = (struct describe)DESCRIBE_INIT;
    if (len > DESCRIBE_MAX_BYTES)
        return err_set(err, ERR_INVALID, "the description of a project is larger than %d bytes",
                       DESCRIBE_MAX_BYTES);
    owned_json *root = json_in_parse(json, len, err);
    if (root == NULL)
        return err_wrap(err, "the description of a project");
    const json_t *wanted = json_object_get(root, "requirements");
    if (!json_is_object(wanted))
        return err_set(err, ERR_INVALID, "the description of a project lacks the requirements");
    self->name = dup_or_null(root, "name");
    self->requires_python = dup_or_null(root, "requires_python");
    self->python = dup_or_null(root, "python");
    self->other_pythons = take_strings(json_object_get(root, "other_pythons"), PYTHONS_MAX, NOTE_MAX, false,
                                       &self->other_python_count);
    self->may_need_newer = json_in_bool(root, "may_need_newer", false);
    self->is_python_wish = json_in_bool(root, "is_python_wish", false);
    self->is_python_declared = json_in_bool(root, "is_python_declared", false);
    self->is_python_unmet = json_in_bool(root, "is_python_unmet", false);
    self->pytest_config = dup_or_null(json_object_get(root, "pytest"), "config_file");
    static const char *const keys[LIST_KINDS] = {
        NULL,       "pinned",  "whole", "named",        "of_job",
        "extended", "grouped", "full",  "requirements", "unborrowed"};
    for (size_t kind = LIST_NONE + 1; kind < LIST_KINDS; kind++)
        if (json_is_object(json_object_get(root, keys[kind])))
            self->lists[kind] = take_list(json_object_get(root, keys[kind]));
    const json_t *minors = json_object_get(root, "workflow_pythons");
    for (size_t i = 0; i < json_array_size(minors); i++)
        self->workflow_pythons |= UINT64_C(1) << (json_integer_value(json_array_get(minors, i)) & 63);
    self->facts = dup_or_null(root, "facts");
    self->run = take_json(json_object_get(root, "run"), JSON_OBJECT);
    self->services = take_json(json_object_get(root, "services"), JSON_ARRAY);
    self->settings = json_incref(json_object_get(root, "settings"));
    self->editable = json_in_bool(root, "editable", false);
    read_date(self, root);
    const json_t *build = json_object_get(root, "build");
    self->build = take_list(json_object_get(build, "requires"));
    self->build_backend = mem_strndup(json_in_str(build, "backend", BACKEND), NOTE_MAX);
    self->build_path = take_strings(json_object_get(build, "path"), BUILD_PATHS_MAX, PATH_MAX_,
                                    false, &self->build_path_count);
    self->is_build_declared = json_in_bool(build, "is_declared", false);
    self->build_makes_only_version = json_in_bool(build, "makes_only_version", false);
    self->build_makes = dup_or_null(build, "makes");
    self->manage = dup_or_null(root, "manage");
    self->tox = dup_or_null(root, "tox");
    self->setup = take_setup(json_object_get(root, "setup"));
    self->migration = take_json(json_object_get(root, "migration"), JSON_OBJECT);
    self->is_simple = json_in_bool(root, "simple", false);
    self->python_bytes = (uint64_t)json_in_int(root, "python_bytes", INT_MAX);
    self->candidates = take_strings(json_object_get(root, "candidates"), PATHS_MAX, PATH_MAX_, true,
                                    &self->candidate_count);
    self->test_files = take_strings(json_object_get(root, "test_files"), PATHS_MAX, PATH_MAX_, true,
                                    &self->test_file_count);
    self->question = take_question(json_array_get(json_object_get(root, "questions"), 0));
    self->near = dup_or_null(root, "near");
    self->refusal = dup_or_null(root, "refusal");
    self->is_unsuitable = json_in_bool(root, "is_unsuitable", false);
    const json_t *repair = json_object_get(root, "repair");
    self->repair_text = dup_or_null(repair, "text");
    self->repair = repair_kind_of(self->repair_text ? json_in_int(repair, "kind", 0) : 0);
    self->notes =
        take_strings(json_object_get(root, "notes"), NOTES_MAX, NOTE_MAX, false, &self->note_count);
    self->note_messages = mem_new_array(self->note_count + 1, sizeof *self->note_messages);
    const json_t *codes = json_object_get(root, "note_codes");
    for (size_t i = 0; i < self->note_count; i++)
        self->note_messages[i] = message_identify(json_string_value(json_array_get(codes, i)), NULL);
    return 0;
}

enum list_kind describe_find_list(const struct describe *self, enum list_kind kind)
{
    while (kind < LIST_KINDS && !self->lists[kind].requirements)
        kind++;
    return kind < LIST_KINDS ? kind : LIST_NONE;
}

const char *describe_name_source(const struct describe_list *list)
{
    return list->source && strcmp(list->source, "none") != 0 ? list->source : NULL;
}

static void free_strings(char **strings, size_t count)
{
    for (size_t i = 0; i < count; i++)
        free(strings[i]);
    free(strings);
}

void describe_fini(struct describe *self)
{
    free_strings(self->candidates, self->candidate_count);
    free_strings(self->test_files, self->test_file_count);
    free_strings(self->notes, self->note_count);
    free(self->note_messages);
    free(self->repair_text);
    free_strings(self->build_path, self->build_path_count);
    free_strings(self->other_pythons, self->other_python_count);
    free_question(&self->question);
    free_list(&self->build);
    free(self->build_backend);
    free(self->build_makes);
    free(self->manage);
    free(self->tox);
    free_strings(self->setup.commands, self->setup.count);
    free(self->setup.folder);
    free(self->migration);
    free(self->name);
    free(self->near);
    free(self->refusal);
    for (size_t kind = 0; kind < LIST_KINDS; kind++)
        free_list(&self->lists[kind]);
    free(self->facts);
    free(self->run);
    free(self->services);
    json_decref(self->settings);
    free(self->requires_python);
    free(self->python);
    free(self->pytest_config);
    *self = (struct describe)DESCRIBE_INIT;
}

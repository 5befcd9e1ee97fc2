#include "node/submit/submit_run.h"

#include "node/doc/arena.h"
#include "node/prepare/asked.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "runner/services/services.h"

#include <string.h>

#define EARLIER_ARGS_MAX 32 /* that nodes of earlier releases pass on */

static int bad(struct err *err, const char *name, const char *why)
{
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-option", "options: %s %s", name, why);
}

static bool is_anything(const char *text) { return text != NULL; }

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

/* What a text must be, and the words for one that is not. */
struct form {
    bool (*fits)(const char *text);
    const char *why;
};

static const struct form argument = {is_anything, "must be a list of strings"};
static const struct form names = {is_package_name, "must be a list of names"};
static const struct form patterns = {path_is_below, "must be a list of patterns in the project"};
static const struct form folder = {path_is_below, "must be a folder of the project"};
static const struct form version = {is_minor_version, "must be a version such as \"3.13\""};

static int read_text(const char **out, struct arena *arena, const char *name, const json_t *value,
                     const struct form *form, struct err *err)
{
    const char *text = json_string_value(value);
    if (!text || !form->fits(text))
        return bad(err, name, form->why);
    if (strlen(text) > DOC_TEXT_MAX)
        return bad(err, name, "has a string of more than 2048 bytes");
    *out = arena_text(arena, text, DOC_TEXT_MAX);
    return 0;
}

static int read_words(struct doc_words *out, struct arena *arena, const char *name,
                      const json_t *list, const struct form *form, struct err *err)
{
    size_t most = form == &argument ? DOC_ARGS_MAX : DOC_WORDS_MAX;
    if (!json_is_array(list))
        return bad(err, name, form->why);
    if (json_array_size(list) > most)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-option",
                          "options: %s must be a list of at most %zu strings", name, most);
    const char **items = arena_take_array(arena, json_array_size(list), sizeof *items);
    for (size_t i = 0; i < json_array_size(list); i++)
        if (read_text(&items[i], arena, name, json_array_get(list, i), form, err))
            return (int)err->code;
    *out = (struct doc_words){items, json_array_size(list)};
    return 0;
}

static int read_variables(struct doc_words *out, struct arena *arena, const json_t *value,
                          struct err *err)
{
    json_t *object = (json_t *)(uintptr_t)value; /* its iterator changes nothing */
    size_t count = 0;
    if (!json_is_object(object) || json_object_size(object) > DOC_WORDS_MAX)
        return bad(err, "variables", "must be an object with at most 128 names and their values");
    const char **items = arena_take_array(arena, json_object_size(object), sizeof *items);
    for (void *at = json_object_iter(object); at; at = json_object_iter_next(object, at)) {
        const char *name = json_object_iter_key(at);
        const char *text = json_string_value(json_object_iter_value(at));
        owned_mem char *both = mem_printf("%s=%s", name, text ? text : "");
        if (!text || !variables_is_name(name, strlen(name)) || strlen(both) > DOC_TEXT_MAX)
            return bad(err, "variables", "must have names of variables, and strings of up to 2 KB");
        items[count++] = arena_text(arena, both, DOC_TEXT_MAX);
    }
    *out = (struct doc_words){items, count};
    return 0;
}

static int read_services(uint32_t *out, const json_t *list, struct err *err)
{
    owned_mem char *known = service_name_set(UINT32_MAX);
    owned_mem char *why = mem_printf("must be a list of these names: %s", known);
    *out = 0;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *name = json_string_value(json_array_get(list, i));
        if (!name || !service_find(name))
            return bad(err, "services", why);
        *out |= service_find(name);
    }
    return json_is_array(list) ? 0 : bad(err, "services", why);
}

static bool is_word(const json_t *value, const char *word)
{
    return json_is_string(value) && strcmp(json_string_value(value), word) == 0;
}

static int read_choice(struct doc_options *out, const char *name, const json_t *value,
                       struct err *err)
{
    if (strcmp(name, "strict") == 0) {
        out->has_strict_verdicts = json_is_true(value);
        return json_is_boolean(value) ? 0 : bad(err, name, "must be true or false");
    }
    if (strcmp(name, "dist") == 0) {
        out->is_undivided = is_word(value, "no");
        out->dist = is_word(value, "load")       ? DOC_DIST_LOAD
                    : is_word(value, "loadfile") ? DOC_DIST_LOADFILE
                                                 : DOC_DIST_AS_SET;
        return out->is_undivided || out->dist != DOC_DIST_AS_SET
                   ? 0
                   : bad(err, name, "must be \"loadfile\", \"load\" or \"no\"");
    }
    if (strcmp(name, "coverage") != 0)
        return ERR_NOT_FOUND;
    out->coverage = is_word(value, "data") ? DOC_COVERAGE_DATA : DOC_COVERAGE_REPORT;
    return is_word(value, "data") || is_word(value, "report")
               ? 0
               : bad(err, name, "must be \"report\" or \"data\"");
}

int submit_run_read(struct doc_options *out, struct arena *arena, const char *name,
                    const json_t *value, struct err *err)
{
    if (strcmp(name, "pytest_args") == 0) {
        struct doc_words args = {0};
        int rc = read_words(&args, arena, name, value, &argument, err);
        out->pytest_args = args.items;
        out->pytest_arg_count = args.count;
        return rc;
    }
    if (strcmp(name, "directory") == 0)
        return read_text(&out->directory, arena, name, value, &folder, err);
    if (strcmp(name, "python") == 0)
        return read_text(&out->python, arena, name, value, &version, err);
    if (strcmp(name, "prefer_python") == 0)
        return read_text(&out->prefer_python, arena, name, value, &version, err);
    if (strcmp(name, "extras") == 0)
        return read_words(&out->extras, arena, name, value, &names, err);
    if (strcmp(name, "groups") == 0)
        return read_words(&out->groups, arena, name, value, &names, err);
    if (strcmp(name, "fetch") == 0)
        return read_words(&out->fetch, arena, name, value, &patterns, err);
    if (strcmp(name, "variables") == 0)
        return read_variables(&out->variables, arena, value, err);
    if (strcmp(name, "services") == 0)
        return read_services(&out->services, value, err);
    return read_choice(out, name, value, err);
}

bool submit_run_needs_rules(const struct doc_req *req)
{
    const struct doc_options *options = &req->options;
    size_t words = options->extras.count + options->groups.count + options->fetch.count +
                   options->variables.count + req->env.count + req->given_variables.count;
    return words > 0 || options->services || req->given_services || options->has_strict_verdicts ||
           options->is_undivided || options->dist != DOC_DIST_AS_SET ||
           options->coverage != DOC_COVERAGE_AS_SET || options->python || options->prefer_python ||
           options->pytest_arg_count > EARLIER_ARGS_MAX || asked_is_command(options);
}

int submit_run_check(const struct doc_req *req, struct err *err)
{
    const struct doc_options *options = &req->options;
    if (!req->grading || req->grading->module_count == 0)
        return 0;
    for (size_t i = 0; i < options->pytest_arg_count; i++)
        if (!job_arg_allowed(options->pytest_args[i]))
            return err_refuse(err, ERR_UNPROCESSABLE, "bad-option",
                              "options: pytest_args: \"%.80s\" is not allowed with an "
                              "instructor's tests",
                              options->pytest_args[i]);
    if (options->directory)
        return bad(err, "directory", "is not allowed with an instructor's tests");
    if (options->coverage == DOC_COVERAGE_REPORT &&
        (req->grading->counts_own || req->grading->hidden_count > 0))
        return bad(err, "coverage",
                   "needs all tests in one process, so it cannot be combined with hidden tests or "
                   "with own_tests = count");
    return 0;
}

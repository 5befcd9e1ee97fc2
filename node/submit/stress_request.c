/* stress_request: validates the programs and limits of a stress test, fills in the defaults, and
 * hashes the result so that a retry can be recognised. */
#include "node/submit/stress_request.h"

#include "proto/base/json.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

#define REQUIRED_PROGRAMS 3 /* generator, reference and tested; the checker is optional */

static int refuse_body(struct err *err, const char *what)
{
    return err_refuse(err, ERR_UNPROCESSABLE, "unprocessable", "%s", what);
}

/* ---- programs -------------------------------------------------------------------------------- */

static int read_language(struct stress_program *self, const char *program, const json_t *value,
                         struct err *err)
{
    const char *name = json_string_value(value);
    self->language = name ? language_find(name) : NULL;
    if (self->language)
        return 0;
    if (!name)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-language",
                          "%s: language is missing; it is python, c or cpp", program);
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-language",
                      "%s: unknown language \"%.40s\"; known are python, c and cpp", program, name);
}

static int read_program(struct stress_request *self, size_t number, const json_t *value,
                        struct err *err)
{
    const char *name = search_programs[number];
    const char *source = json_string_value(json_object_get(value, "source"));
    struct stress_program *program = &self->programs[number];
    if (!source)
        return err_refuse(
            err, ERR_UNPROCESSABLE, "unprocessable",
            "%s must be an object with the program's text as \"source\" and its \"language\"",
            name);
    if (strlen(source) > STRESS_SOURCE_MAX)
        return err_refuse(err, ERR_TOO_LARGE, "field-too-large",
                          "%s: the source has more than %zu bytes", name, STRESS_SOURCE_MAX);
    if (read_language(program, name, json_object_get(value, "language"), err))
        return err->code;
    program->source = mem_strdup(source);
    return 0;
}

/* ---- numbers --------------------------------------------------------------------------------- */

static const struct {
    const char *name;
    int64_t min, max, default_value;
} numbers[] = {
    {"rounds", 1, DOC_ROUNDS_MAX, 1000}, {"seed", 0, (int64_t)DOC_SEED_MAX, 1},
    {"size", 1, 1000000000, 100},        {"time_limit_ms", 10, 10000, 2000},
    {"memory_mb", 16, 1024, 256},
};

static int read_number(int64_t *out, size_t number, const json_t *value, struct err *err)
{
    int64_t min = numbers[number].min;
    int64_t max = numbers[number].max;
    if (json_is_integer(value) && json_integer_value(value) >= min &&
        json_integer_value(value) <= max) {
        *out = json_integer_value(value);
        return 0;
    }
    return err_refuse(err, ERR_UNPROCESSABLE, "unprocessable",
                      "%s must be a whole number from %" PRId64 " to %" PRId64,
                      numbers[number].name, min, max);
}

/* ---- the whole body -------------------------------------------------------------------------- */

static int read_field(struct stress_request *self, int64_t *values, const char *key,
                      const json_t *value, struct err *err)
{
    if (json_is_null(value))
        return 0;
    for (size_t i = 0; i < SEARCH_PROGRAMS; i++)
        if (strcmp(key, search_programs[i]) == 0)
            return read_program(self, i, value, err);
    for (size_t i = 0; i < countof(numbers); i++)
        if (strcmp(key, numbers[i].name) == 0)
            return read_number(&values[i], i, value, err);
    return err_refuse(err, ERR_UNPROCESSABLE, "unprocessable",
                      "unknown field \"%.40s\"; known are generator, reference, tested, checker, "
                      "rounds, seed, size, time_limit_ms and memory_mb",
                      key);
}

static int check_programs(const struct stress_request *self, struct err *err)
{
    for (size_t i = 0; i < REQUIRED_PROGRAMS; i++)
        if (!self->programs[i].language)
            return err_refuse(err, ERR_UNPROCESSABLE, "unprocessable", "%s is missing",
                              search_programs[i]);
    return 0;
}

static void compute_digest(struct stress_request *self)
{
    struct hash_state state;
    const struct doc_search *search = &self->search;
    const uint64_t values[] = {search->rounds, search->seed, search->size, search->time_limit_ms,
                               search->memory_mb};
    hash_init(&state);
    hash_update(&state, "search", sizeof "search");
    hash_update(&state, values, sizeof values);
    for (size_t i = 0; i < SEARCH_PROGRAMS; i++) {
        const struct stress_program *program = &self->programs[i];
        const char *texts[] = {program->language ? program->language->name : "",
                               program->source ? program->source : ""};
        for (size_t t = 0; t < countof(texts); t++)
            hash_update(&state, texts[t], strlen(texts[t]) + 1);
    }
    hash_final(&state, &self->digest);
}

int stress_request_read(struct stress_request *self, const char *text, size_t len, struct err *err)
{
    int64_t values[countof(numbers)];
    *self = (struct stress_request){0};
    for (size_t i = 0; i < countof(numbers); i++)
        values[i] = numbers[i].default_value;
    owned_json *root = json_in_saved(text, len, err);
    if (!root)
        return err->code;
    if (!json_is_object(root))
        return refuse_body(err, "the body must be a JSON object");
    for (void *at = json_object_iter(root); at; at = json_object_iter_next(root, at))
        if (read_field(self, values, json_object_iter_key(at), json_object_iter_value(at), err))
            return err->code;
    self->search = (struct doc_search){.rounds = (uint32_t)values[0],
                                       .seed = (uint64_t)values[1],
                                       .size = (uint32_t)values[2],
                                       .time_limit_ms = (uint32_t)values[3],
                                       .memory_mb = (uint32_t)values[4]};
    compute_digest(self);
    return check_programs(self, err);
}

void stress_request_fini(struct stress_request *self)
{
    for (size_t i = 0; i < SEARCH_PROGRAMS; i++)
        free(self->programs[i].source);
    *self = (struct stress_request){0};
}

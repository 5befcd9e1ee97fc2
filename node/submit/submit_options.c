/* submit_options: each option is first offered to submit_run_read(), which knows the options for
 * running tests. The remaining options, on unpacking and marking, are parsed here. */
#include "node/submit/submit_options.h"

#include "node/doc/arena.h"
#include "node/submit/submit_run.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/opt.h"

#include <string.h>
#include <strings.h>

#define TIMEOUT_MAX_S 86400
#define BY_MAX        100

static int refuse_option(struct err *err, const char *what)
{
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-option", "options: %s", what);
}

static int read_number(const json_t *value, int64_t min, int64_t max, int64_t *out)
{
    if (!json_is_integer(value) || json_integer_value(value) < min ||
        json_integer_value(value) > max)
        return -1;
    *out = json_integer_value(value);
    return 0;
}

/* Returns owned: the names of all options, separated by spaces. */
static char *list_names(void)
{
    struct buf names = BUF_INIT;
    submit_run_put_names(&names);
    buf_puts(&names, "layout exact own_tests test_timeout_s scale trust_tests");
    return buf_steal(&names);
}

int submit_check_by(const char *text, struct err *err)
{
    size_t count = 0;
    for (const char *at = text; *at; at++)
        count += ((unsigned char)*at & 0xc0) != 0x80; /* skips UTF-8 continuation bytes */
    return count <= BY_MAX
               ? 0
               : err_refuse(err, ERR_UNPROCESSABLE, "unprocessable",
                            "by has %zu characters; at most %d are allowed", count, BY_MAX);
}

bool submit_read_layout(const char *word, enum intake_layout *out)
{
    static const char *const words[] = {[INTAKE_LAYOUT_AUTO] = "auto",
                                        [INTAKE_LAYOUT_ONE] = "one",
                                        [INTAKE_LAYOUT_CLASS] = "class",
                                        [INTAKE_LAYOUT_WHOLE] = "whole"};
    for (size_t i = 0; word && i < countof(words); i++) {
        if (strcasecmp(words[i], word) == 0) {
            *out = (enum intake_layout)i;
            return true;
        }
    }
    return false;
}

/* Parses an option on unpacking or marking. Any other name is refused, with a suggestion. */
static int read_grading(struct submit_options *self, const char *name, const json_t *value,
                        struct err *err)
{
    int64_t number = 0;
    const char *word = json_string_value(value);
    if (strcmp(name, "layout") == 0)
        return submit_read_layout(word, &self->layout)
                   ? 0
                   : refuse_option(err, "layout must be \"one\", \"class\", \"whole\" or \"auto\"");
    if (strcmp(name, "exact") == 0) {
        self->is_exact = json_is_true(value);
        return json_is_boolean(value) ? 0 : refuse_option(err, "exact must be true or false");
    }
    if (strcmp(name, "own_tests") == 0) {
        bool is_valid = word && setting_parse(SETTING_OWN_TESTS, word, &self->own_tests);
        self->own_tests.text = NULL;
        return is_valid ? 0
                        : refuse_option(err, "own_tests must be \"skip\", \"keep\" or \"count\"");
    }
    if (strcmp(name, "test_timeout_s") == 0) {
        if (read_number(value, 1, TIMEOUT_MAX_S, &number))
            return refuse_option(err, "test_timeout_s must be a whole number from 1 to 86400");
        self->test_timeout_s = (uint32_t)number;
        return 0;
    }
    if (strcmp(name, "trust_tests") == 0) {
        self->trusts_tests = json_is_true(value);
        return json_is_boolean(value) ? 0 : refuse_option(err, "trust_tests must be true or false");
    }
    if (strcmp(name, "scale") == 0) {
        if (read_number(value, 1, DOC_SCALE_MAX, &number))
            return refuse_option(err,
                                 "scale must be the maximum mark, a whole number from 1 to 1000");
        self->scale = (uint32_t)number;
        return 0;
    }
    size_t len = 0;
    owned_mem char *names = list_names();
    const char *nearest = opt_nearest(name, names, &len);
    return nearest ? err_refuse(err, ERR_UNPROCESSABLE, "bad-option",
                                "options: unknown option \"%.40s\"; did you mean \"%.*s\"?", name,
                                (int)len, nearest)
                   : err_refuse(err, ERR_UNPROCESSABLE, "bad-option",
                                "options: unknown option \"%.40s\"; known are %s", name, names);
}

static int read_option(struct submit_options *self, const char *name, const json_t *value,
                       struct err *err)
{
    int rc = submit_run_read(&self->doc, self->arena, name, value, err);
    return rc == ERR_NOT_FOUND ? read_grading(self, name, value, err) : rc;
}

int submit_options_read(struct submit_options *self, const char *text, size_t len, struct err *err)
{
    *self = (struct submit_options){0};
    if (len == 0)
        return 0;
    self->arena = arena_new(1024);
    owned_json *object = json_in_saved(text, len, err);
    if (!object)
        return err_wrap(err, "options");
    if (!json_is_object(object))
        return refuse_option(err, "must be a JSON object");
    for (void *at = json_object_iter(object); at; at = json_object_iter_next(object, at))
        if (read_option(self, json_object_iter_key(at), json_object_iter_value(at), err))
            return err->code;
    return 0;
}

bool submit_option_exists(const char *name)
{
    size_t len = 0;
    owned_mem char *names = list_names();
    const char *nearest = opt_nearest(name, names, &len);
    return nearest && strlen(name) == len && strncmp(nearest, name, len) == 0;
}

void submit_options_fini(struct submit_options *self)
{
    if (self->arena)
        arena_free(self->arena);
}

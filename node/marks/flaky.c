#include "node/marks/flaky.h"

#include <string.h>

void flaky_init(struct flaky *self) { self->tests = json_object(); }

void flaky_fini(struct flaky *self)
{
    json_decref(self->tests);
    self->tests = NULL;
}

static void copy_string_field(json_t *to, const char *key, const json_t *from, const char *from_key)
{
    const char *text = json_in_str(from, from_key, NULL);
    if (text)
        json_object_set_new(to, key, json_string(text));
}

void flaky_take(struct flaky *self, const char *line, size_t len)
{
    owned_json *item = json_in_parse(line, len, NULL);
    const char *test = json_in_str(item, "test", NULL);
    if (!test)
        return;
    json_t *entry = json_object();
    copy_string_field(entry, "outcome", item, "outcome");
    copy_string_field(entry, "passes_only", item, "passes_only");
    json_object_set_new(self->tests, test, entry);
}

void flaky_take_earlier(struct flaky *self, const char *line, size_t len)
{
    owned_json *item = json_in_parse(line, len, NULL);
    const char *test = json_in_str(item, "test", NULL);
    json_t *entry = test ? json_object_get(self->tests, test) : NULL;
    if (entry)
        copy_string_field(entry, "before", item, "outcome");
}

/* Returns 1 for a pass, -1 for a failure or error, and 0 for any other outcome, such as a skip. */
static int classify_outcome(const char *outcome)
{
    if (strcmp(outcome, "passed") == 0 || strcmp(outcome, "xpassed") == 0)
        return 1;
    return strcmp(outcome, "failed") == 0 || strcmp(outcome, "error") == 0 ? -1 : 0;
}

void flaky_each(const struct flaky *self, flaky_fn *fn, void *arg)
{
    const char *test;
    json_t *entry;
    json_object_foreach(self->tests, test, entry)
    {
        const char *outcome = json_in_str(entry, "outcome", "error");
        const char *passes_only = json_in_str(entry, "passes_only", NULL);
        const char *before = json_in_str(entry, "before", NULL);
        if (before && classify_outcome(before) * classify_outcome(outcome) >= 0)
            before = NULL;
        if (passes_only || before)
            fn(arg, test, outcome, passes_only, before);
    }
}

/* Extracts the names of missing Python modules from the messages of failed tests. */
#include "node/score/lacking.h"

#include "proto/base/json.h"
#include "proto/base/mem.h"

#include <string.h>

/* This text follows the exception's name, "cannot be imported", or the path of `python -m`. */
#define NO_MODULE ": No module named "

char *lacking_find(const char *text)
{
    const char *name = text ? strstr(text, NO_MODULE) : NULL;
    if (!name)
        return NULL;
    name += strlen(NO_MODULE);
    name += strspn(name, "\\'");
    size_t len = strcspn(name, "\\'\" \r\n");
    return len > 0 ? mem_strndup(name, len) : NULL;
}

static char *find_in_test(const json_t *test)
{
    static const char *const keys[] = {"message", "longrepr", "stderr"};
    const char *outcome = json_in_str(test, "outcome", "");
    bool has_failed = strcmp(outcome, "failed") == 0 || strcmp(outcome, "error") == 0;
    char *found = NULL;
    for (size_t i = 0; has_failed && !found && i < countof(keys); i++)
        found = lacking_find(json_in_str(test, keys[i], NULL));
    return found;
}

void lacking_mark(const struct buf *tests, const char *module, struct doc_function *functions,
                  size_t count, struct opt_list *names)
{
    for (const char *at = buf_str(tests), *end; (end = strchr(at, '\n')) != NULL; at = end + 1) {
        size_t len = (size_t)(end - at);
        if (!memmem(at, len, NO_MODULE, strlen(NO_MODULE))) /* Most lines need no parsing. */
            continue;
        owned_json *test = json_in_parse(at, len, NULL);
        owned_mem char *found = find_in_test(test);
        const char *id = doc_test_name(module, json_in_str(test, "test", ""));
        if (!found || !id)
            continue;
        owned_mem char *name = mem_strndup(id, strcspn(id, "["));
        for (size_t f = 0; f < count; f++) {
            if (functions[f].lacks || strcmp(functions[f].name, name) != 0)
                continue;
            opt_list_add(names, found);
            functions[f].lacks = names->items[names->count - 1];
        }
    }
}

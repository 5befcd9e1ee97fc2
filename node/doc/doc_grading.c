/* Answers questions about an instructor's tests, mainly which tests a selector covers.
 *
 * Rules for points and hidden tests select tests as pytest's ids do: "MODULE::CLASS::NAME[CASE]". A
 * selector may leave out leading folders, the whole module, the class, or the end. Matching
 * therefore has two steps. The text before the first "::" is compared with the end of the module's
 * path. The remainder, or the whole selector if it names no file, must then match whole components
 * of the test's name. */
#include "node/doc/doc_grading.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <string.h>

uint32_t doc_given_index(const struct doc_grading *self, const char *path)
{
    return (uint32_t)array_lower_bound(&path, self->modules, self->module_count,
                                       sizeof *self->modules, str_compare_items);
}

bool doc_is_given(const struct doc_grading *self, const char *path)
{
    size_t at = self ? doc_given_index(self, path) : 0;
    return self && at < self->module_count && strcmp(self->modules[at], path) == 0;
}

bool doc_has_format(const struct doc_grading *self) { return self && self->format_count > 0; }

const char *doc_test_name(const char *module, const char *test)
{
    size_t len = strlen(module);
    return strncmp(test, module, len) == 0 && strncmp(test + len, "::", 2) == 0 ? test + len + 2
                                                                                : NULL;
}

static size_t measure_first_component(const char *selector)
{
    const char *separator = strstr(selector, "::");
    return separator ? (size_t)(separator - selector) : strlen(selector);
}

size_t doc_selector_file_len(const char *selector)
{
    size_t len = measure_first_component(selector);
    return len >= 3 && strncmp(selector + len - 3, ".py", 3) == 0 ? len : 0;
}

size_t doc_selector_module_len(const struct doc_grading *self, const char *selector)
{
    size_t len = measure_first_component(selector);
    for (size_t i = 0; doc_has_format(self) && i < self->module_count; i++)
        if (doc_selects_module(selector, len, self->modules[i]))
            return len;
    return doc_selector_file_len(selector);
}

bool doc_selects_module(const char *selector, size_t len, const char *path)
{
    size_t path_len = strlen(path);
    return len > 0 && len <= path_len && memcmp(path + path_len - len, selector, len) == 0 &&
           (len == path_len || path[path_len - len - 1] == '/');
}

/* Says whether `selector` matches whole components of a test's name. For example, "test_add" and
 * "TestCalc" both match "TestCalc::test_add[1]". */
static bool is_name_selected(const char *selector, const char *function)
{
    size_t len = strlen(selector);
    for (const char *at = function; at; at = strstr(at, "::"), at = at ? at + 2 : NULL) {
        if (strncmp(at, selector, len) == 0 &&
            /* NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): len bytes have matched */
            (at[len] == '\0' || at[len] == '[' || strncmp(at + len, "::", 2) == 0))
            return true;
        if (strcspn(at, "[") < strcspn(at, ":"))
            break; /* a "::" inside the parameters does not start a component */
    }
    return false;
}

bool doc_selects_test(const char *selector, const char *module, const char *function)
{
    size_t file_len = measure_first_component(selector);
    if (doc_selects_module(selector, file_len, module))
        return selector[file_len] == '\0' || is_name_selected(selector + file_len + 2, function);
    return doc_selector_file_len(selector) == 0 && is_name_selected(selector, function);
}

bool doc_selects_function(const struct doc_grading *self, const char *selector, const char *module,
                          const char *function)
{
    if (!strchr(selector, '['))
        return doc_selects_test(selector, module, function);
    size_t file_len = doc_selector_module_len(self, selector);
    owned_mem char *without_case =
        mem_strndup(selector, file_len + strcspn(selector + file_len, "["));
    return doc_selects_test(without_case, module, function);
}

const struct doc_hidden *doc_find_hiding_rule(const struct doc_grading *self, const char *module,
                                              const char *test)
{
    const struct doc_hidden *found = NULL;
    const char *name = doc_test_name(module, test), *function = name ? name : "";
    for (size_t i = 0; self && i < self->hidden_count; i++)
        if (doc_selects_test(self->hidden[i].what, module, function) && (!found || found->is_named))
            found = &self->hidden[i];
    return found;
}

uint32_t doc_scale(const struct doc_grading *self)
{
    return self && self->scale ? self->scale : DOC_SCALE_DEFAULT;
}

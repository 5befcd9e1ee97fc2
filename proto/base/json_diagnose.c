/* Maps Jansson's parse errors to fixed messages that quote no input: by the error code if that is
 * specific, and otherwise by Jansson's text, which has the form "EXPECTED near 'FOUND'". */
#include "proto/base/json_diagnose.h"

#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <string.h>

/* Common mistakes. `expected` and `found` are prefixes of the two parts of Jansson's text, so ""
 * matches anything. The first matching row applies. */
static const struct {
    const char *expected;
    const char *found;
    const char *message;
} mistakes[] = {
    {"", "'", "JSON strings use double quotes (\"), not single quotes"},
    {"", "\xe2\x80", "JSON strings use straight quotes (\"), not typographic quotes"},
    {"", "\xc2\xab", "JSON strings use straight quotes (\"), not typographic quotes"},
    {"", "/", "JSON has no comments"},
    {"", "#", "JSON has no comments"},
    {"", "True", "JSON uses lower-case true"},
    {"", "False", "JSON uses lower-case false"},
    {"", "None", "JSON uses null"},
    {"unexpected newline", "", "a string must end on the same line: is a quote missing?"},
    {"control character", "",
     "a string contains a tab or another control character; write \\t in JSON"},
    {"invalid escape", "", "in a JSON string, write a backslash twice"},
    {"invalid Unicode", "", "this character does not exist"},
    {"string or", "", "expected a name in double quotes"},
    {"':'", "", "expected a colon (:) after the name"},
    {"'}' expected", "", "expected a comma or }"},
    {"']' expected", "", "expected a comma or ]"},
    {"'[' or '{'", "", "JSON must begin with { or ["},
};

/* Returns whether the text before offset `at` ends with a comma and a closing bracket. */
static bool is_after_comma(const char *text, size_t at)
{
    if (at == 0 || (text[at - 1] != '}' && text[at - 1] != ']'))
        return false;
    for (at--; at > 0 && strchr(" \t\r\n", text[at - 1]);)
        at--;
    return at > 0 && text[at - 1] == ',';
}

static bool is_blank(const char *text, size_t len)
{
    for (size_t i = 0; i < len; i++)
        if (!strchr(" \t\r\n", text[i]))
            return false;
    return true;
}

const char *json_diagnose(const char *text, size_t len, const json_error_t *where)
{
    const char *near = strstr(where->text, " near '");
    const char *found = near ? near + strlen(" near '") : "";
    size_t at = where->position > 0 ? (size_t)where->position : 0;
    switch ((int)json_error_code(where)) {
    case json_error_invalid_utf8:
        return "the text is not UTF-8: save the file as UTF-8";
    case json_error_premature_end_of_input:
        return is_blank(text, len) ? "the text is empty"
                                   : "the text is incomplete: is a bracket or a quote missing?";
    case json_error_end_of_input_expected:
        return "there is more text after the end";
    case json_error_duplicate_key:
        return "a name is present twice";
    case json_error_numeric_overflow:
        return "the number is too large";
    case json_error_null_character:
    case json_error_null_byte_in_key:
        return "a string contains a NUL character";
    case json_error_stack_overflow:
        return "brackets are nested too deeply";
    default:
        break;
    }
    if (at <= len && is_after_comma(text, at))
        return "remove the comma before the closing bracket";
    for (size_t i = 0; i < countof(mistakes); i++)
        if (str_starts_with(where->text, mistakes[i].expected) &&
            str_starts_with(found, mistakes[i].found))
            return mistakes[i].message;
    return "this is not JSON";
}

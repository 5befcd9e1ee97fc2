/* json_diagnose: explains a JSON syntax error to a user, when parsing has failed. Jansson's own
 * messages cannot be shown, because they quote the input, which may be part of a secret. */
#ifndef BASE_JSON_DIAGNOSE_H
#define BASE_JSON_DIAGNOSE_H

#include <jansson.h>

/* Returns a static message for the error `where` that Jansson reported for `text`. */
const char *json_diagnose(const char *text, size_t len, const json_error_t *where);

#endif

/* json_diagnose: what is wrong where a JSON text stopped to make sense, in a user's words. Pure.
 *
 * The library's own words repeat what they stopped at, which may be a part of a secret. */
#ifndef BASE_JSON_DIAGNOSE_H
#define BASE_JSON_DIAGNOSE_H

#include <jansson.h>

/* Returns static words for the library's error over this text. */
const char *json_diagnose(const char *text, size_t len, const json_error_t *where);

#endif

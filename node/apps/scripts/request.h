/* request: parses the fields of POST /execute and POST /eval. Pure. */
#ifndef NODE_APPS_SCRIPTS_REQUEST_H
#define NODE_APPS_SCRIPTS_REQUEST_H

#include "proto/base/buf.h"
#include "proto/base/err.h"

#include <stdint.h>

#define REQUEST_ARGS_MAX 65536 /* bytes of all arguments */
#define REQUEST_MS       10000 /* the default time limit of a script */
#define REQUEST_MS_MAX   60000 /* the highest time limit that a client may choose */

/* Reads the arguments, `["-n", 3]`, and appends each with a zero byte behind it; an empty text has
 * none. Errors: ERR_INVALID "bad-json", ERR_UNPROCESSABLE "bad-call". */
int request_read_args(const char *text, size_t len, struct buf *out, struct err *err) ERR_CHECKED;

/* Reads a number of seconds, "2.5"; an empty text is REQUEST_MS. Errors: ERR_UNPROCESSABLE
 * "bad-call". */
int request_read_limit(const char *text, size_t len, uint32_t *ms, struct err *err) ERR_CHECKED;

/* Reads `{"code": "print(1)"}` and appends the code. Errors: ERR_INVALID. */
int request_read_code(const char *text, size_t len, struct buf *out, struct err *err) ERR_CHECKED;

#endif

/* changed_marks: lists the marks that a rerun with other tests or another solution has changed. */
#ifndef CLI_CHANGED_MARKS_H
#define CLI_CHANGED_MARKS_H

#include "cli/http.h"

/* Fetches both evaluations and prints the list, or a warning if one cannot be read. Prints nothing
 * unless `id` is done and gives marks. */
void changed_marks_print(struct http_client *http, const char *earlier_id, const char *id);

#endif

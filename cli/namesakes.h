/* namesakes: the other evaluations of one name. Each `testmesh run` of a class makes a new one,
 * which starts without the adjusted marks, criteria and points of the others. */
#ifndef CLI_NAMESAKES_H
#define CLI_NAMESAKES_H

#include "cli/http.h"
#include "proto/base/json.h"

/* Warns on standard error if the evaluation `document` has no adjusted marks or no criteria, but
 * another of its name has, and if it has been run again. With `is_chosen_by_name`, also says which
 * of several it is. Makes one request, and says nothing if that fails, because not every token may
 * list evaluations. */
void namesakes_report(struct http_client *http, const json_t *document, bool is_chosen_by_name);

#endif

/* sources: implements `testmesh export --as sources`. It downloads each student's files into a
 * folder of their own, which is the layout that similarity checkers read. */
#ifndef CLI_SOURCES_H
#define CLI_SOURCES_H

#include "cli/http.h"
#include "proto/base/json.h"

/* Creates `folder`, with a folder for each project of `document` (GET /evaluation/<id>). Projects
 * without files are named on standard error. Errors: ERR_INVALID if `folder` exists; ERR_NOT_FOUND
 * if the mesh has lost the files of a project, after writing all others; HTTP errors. */
int sources_write(struct http_client *http, const json_t *document, const char *folder,
                  struct err *err) ERR_CHECKED;

#endif

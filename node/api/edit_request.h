/* edit_request: responds to an edit whose response is known before it is stored. */
#ifndef NODE_API_EDIT_REQUEST_H
#define NODE_API_EDIT_REQUEST_H

#include "node/request/request.h"

/* Calls host_edit(), and responds with its error, or with 200 and `response` as completed by
 * edit_request_add_note(). Copies both. The edit goes on if the client leaves. */
void edit_request_start(const struct request *request, const struct mesh_edit *edit,
                        const char *response);

/* Adds the field `notes` to a JSON object that has other fields, unless `note` is NULL. */
void edit_request_add_note(struct buf *response, const char *note);

/* As edit_request_start(), for the deletion of an evaluation or an assignment. Also erases the
 * review of the subject `reviewed`, unless that is 0. */
void edit_request_delete(const struct request *request, const struct delta *deletion,
                         uint64_t reviewed);

#endif

/* edit_request: stores a change of documents in the mesh, and then sends a prepared response. It
 * serves handlers that know their response in advance, such as that of a deletion. */
#ifndef NODE_API_EDIT_REQUEST_H
#define NODE_API_EDIT_REQUEST_H

#include "node/request/request.h"

/* Stores `edit` with host_edit(). On success it responds with 200 and the JSON object `response`,
 * plus any note from the mesh; otherwise with the error. Copies `edit` and `response`. The edit
 * continues if the client disconnects. */
void edit_request_start(const struct request *request, const struct mesh_edit *edit,
                        const char *response);

/* Returns the document of facts `id` as it will be after the edits that edit_request_start() is
 * still writing, or NULL if there are none. It is a doc_with_facts() of the stored document. */
struct doc *edit_request_preview(const struct backend *backend, uint64_t id);

/* Adds the field `notes` to a JSON object that has other fields, unless `note` is NULL. */
void edit_request_add_note(struct buf *response, const char *note);

/* Like edit_request_start(), for the deletion of an evaluation or an assignment. Unless `reviewed`
 * is 0, the same edit erases the review (comments and adjusted marks) for that id. */
void edit_request_delete(const struct request *request, const struct delta *deletion,
                         uint64_t reviewed);

#endif

/* project_notes: the notes on a project, as the API serves them. They come from its plan, from its
 * modules' results, and from its summary. Pure. */
#ifndef NODE_REPORT_PROJECT_NOTES_H
#define NODE_REPORT_PROJECT_NOTES_H

#include "node/report/view.h"
#include "proto/base/json.h"

/* Writes "notes" into an open object, and "note_codes" if a note has a code. */
void project_notes_put(const struct view *view, const struct summary_project *project,
                       struct json_out *out);

#endif

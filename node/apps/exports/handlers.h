/* handlers: the request handlers of the exports application, for its route table in app.c. */
#ifndef NODE_APPS_EXPORTS_HANDLERS_H
#define NODE_APPS_EXPORTS_HANDLERS_H

#include "node/request/request.h"

/* check.c: the report on an instructor's tests */
request_doc_fn check_show;

/* export.c: results in the formats of other tools */
request_doc_fn export_results, export_moodle, export_canvas, export_points;
request_doc_fn export_junit, export_gradescope;

/* feedback_routes.c: feedback for students */
request_doc_fn feedback_zip, feedback_text;

/* sources_zip.c: the files of the projects, as one archive */
request_doc_fn sources_zip;

#endif

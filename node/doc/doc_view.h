/* doc_view: a document as it is now, for another thread to read while the document goes on.
 *
 * Only the lists are copied. The parts are shared: they never change, and those that are replaced
 * or let go stay until no view is left that is old enough to know them. */
#ifndef NODE_DOC_DOC_VIEW_H
#define NODE_DOC_DOC_VIEW_H

#include "node/doc/doc.h"

/* Returns owned. Begin and end a view in the thread that changes the document. */
const struct doc *doc_view_new(const struct doc *doc);
void doc_view_free(const struct doc *self_owned); /* NULL is fine */

#endif

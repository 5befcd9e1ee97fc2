/* doc_view: a read-only snapshot of a document. Another thread can read it, for example to build a
 * report, while the event loop goes on changing the document.
 *
 * A view is cheap, because only the document's lists are copied. The request, plans and results are
 * immutable and shared. If the document drops one of them, its memory stays until all views that
 * could refer to it are freed. */
#ifndef NODE_DOC_DOC_VIEW_H
#define NODE_DOC_DOC_VIEW_H

#include "node/doc/doc.h"

/* Returns a view that the caller owns. Create and free it in the thread that changes the
 * document. */
const struct doc *doc_view_new(const struct doc *doc);
void doc_view_free(const struct doc *self_owned); /* accepts NULL */

#endif

/* lineage: under which names the durations of a module are remembered. Pure. */
#ifndef NODE_SCORE_LINEAGE_H
#define NODE_SCORE_LINEAGE_H

#include "node/doc/doc.h"

/* The same for all versions of a project: its repository without the commit, branch or pull
 * request, or the name of its folder without a trailing commit id or version. Returns owned. */
char *lineage_of(const struct doc *doc, uint32_t p);

/* Not 0 for a module of the instructor's: the same in all projects that get the same tests, but
 * for the empty control, whose tests fail at once. */
uint64_t lineage_kin(const struct doc *doc, uint32_t p, const char *path);

/* Does the time of this record say how long its module takes? */
bool lineage_is_typical(const struct doc_rec *rec);

#endif

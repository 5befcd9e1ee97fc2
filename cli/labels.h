/* labels: chooses the name under which the client prints each project. Does no I/O.
 *
 * A project has a unique name, such as "O_Brien", and may have a display name, such as "O'Brien".
 * Its label is the display name, unless another project uses the same text as either name. So
 * labels are unique, and a node accepts each as input. labels() in web/text.js follows the same
 * rule. */
#ifndef CLI_LABELS_H
#define CLI_LABELS_H

#include "proto/base/json.h"

/* `projects` is the field "projects" of an evaluation's JSON, borrowed; NULL is fine. Returns an
 * owned map for labels_of(). Takes linear time. */
json_t *labels_new(const json_t *projects);

/* Returns the label of a project, borrowed from `labels`; `name` itself if the project is unknown
 * or `labels` is NULL. */
const char *labels_of(const json_t *labels, const char *name);

#endif

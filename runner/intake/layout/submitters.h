/* submitters: reads who submitted what from Gradescope's submission_metadata.yml. Pure.
 *
 *     submission_9001:
 *       :submitters:
 *       - :name: Ana Silva
 *         :sid: '501'
 *         :email: ana@example.org
 *
 * Only the block style of YAML that Gradescope writes is understood. All other keys, with the
 * results and the history of a submission, are skipped. */
#ifndef INTAKE_SUBMITTERS_H
#define INTAKE_SUBMITTERS_H

#include "proto/base/student_facts.h"

#define SUBMITTERS_FILE "submission_metadata.yml"

/* Both arguments are borrowed for the call. `student->name` has the names of all submitters, joined
 * by ", "; if there are several, so has `group`. `id` has their ids (else e-mail addresses) in byte
 * order, joined likewise, and is NULL unless each submitter has one. Texts are UTF-8 without
 * control characters, and are cut at STUDENT_FACT_MAX bytes. */
typedef void submitters_fn(void *arg, const char *folder, const struct student_facts *student);

/* Calls `each` for every submission with a readable name. `text` may be any bytes. */
void submitters_read(const char *text, submitters_fn *each, void *arg);

#endif

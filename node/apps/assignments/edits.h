/* edits: the facts that change an assignment (assignment.h). Pure. */
#ifndef NODE_APPS_ASSIGNMENTS_EDITS_H
#define NODE_APPS_ASSIGNMENTS_EDITS_H

#include "node/apps/assignments/enrolment.h"
#include "node/apps/assignments/ledger.h"
#include "proto/base/opt.h"

/* Starts as zeros with `now_ms`, and owns its facts. The caller stores them, also in several
 * deltas. After an error they must not be stored. */
struct edits {
    uint64_t now_ms; /* wall clock */
    char *older;     /* owned: the address of a member that lacks DOC_VERSION_ATTEMPTS; or NULL */
    struct doc_fact *facts;
    size_t count, capacity;
    struct opt_list notes; /* for the instructor */
    json_t *now;           /* private: the time that stands for "now" */
};

void edits_fini(struct edits *self);
#define owned_edits __attribute__((cleanup(edits_fini))) struct edits

/* Each function takes the assignment's document, or NULL for a new one. Errors are
 * ERR_UNPROCESSABLE, or ERR_UNAVAILABLE mesh-upgrading for a change that `older` would ignore. */

void edits_create(struct edits *self, const char *owner);

/* Stores the keys of the object `changes`, and applies them to `settings`, which borrows from it
 * and from `self`. "closes" may be "now". A new assignment gets the newest attempt rules that all
 * members know. */
int edits_set(struct edits *self, const struct doc *doc, const json_t *changes,
              struct settings *settings, struct err *err) ERR_CHECKED;

/* Makes the check `id` with this grading the assignment's tests. Does nothing if it already is. */
void edits_set_tests(struct edits *self, const struct doc *doc, uint64_t id,
                     const struct doc_grading *grading, bool takes_documents);

/* Adds students, and updates the names and members of known ones. Removes nobody. */
int edits_enrol(struct edits *self, const struct doc *doc, const struct enrolment *roster,
                bool has_groups, struct err *err) ERR_CHECKED;

/* Applies {"deadline": …, "revoke": true, "discard": NUMBER, "restore": NUMBER}; all are optional.
 */
int edits_change_student(struct edits *self, const struct doc *doc, const struct ledger_row *row,
                         const json_t *changes, struct err *err) ERR_CHECKED;

/* Lets the attempts that faults of the mesh have left without a mark run again now. */
void edits_retry(struct edits *self, const struct doc *doc);

/* Marks the assignment as deleted, and overwrites every value so that no change restores it. */
void edits_delete(struct edits *self, const struct doc *doc);

/* Adds a sentence to `notes`. */
void edits_note(struct edits *self, char *text_owned);

/* The same for a remark about a file; `path` may be "". */
void edits_note_about(struct edits *self, const char *path, const char *why);

#endif

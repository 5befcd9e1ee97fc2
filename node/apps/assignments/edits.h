/* edits: validates changes of an assignment, and turns them into facts for its document: keys with
 * a value and a revision, of which the highest wins. The routes store the facts. Pure. */
#ifndef NODE_APPS_ASSIGNMENTS_EDITS_H
#define NODE_APPS_ASSIGNMENTS_EDITS_H

#include "node/apps/assignments/enrolment.h"
#include "node/apps/assignments/ledger.h"
#include "proto/base/opt.h"

/* Starts as zeros with `now_ms`, and owns its facts. The caller may store them in several batches,
 * but must not store them after an error. */
struct edits {
    uint64_t now_ms; /* wall clock */
    struct doc_fact *facts;
    size_t count, capacity;
    struct opt_list notes; /* for the instructor */
    json_t *warnings; /* owned, or NULL: an array of texts that edits_set_tests() stores with the
                         tests */
    json_t *now;      /* private: the time that stands for "now" */
};

void edits_fini(struct edits *self);
#define owned_edits __attribute__((cleanup(edits_fini))) struct edits

/* Each function takes the assignment's document, or NULL for a new one. Errors are
 * ERR_UNPROCESSABLE. */

void edits_create(struct edits *self, const char *owner);

/* Adds a fact for each key of the object `changes`, and applies it to `settings`, which then
 * borrows from `changes` and `self`. "closes" may be "now". A new assignment gets the newest
 * attempt rules that all nodes support. */
int edits_set(struct edits *self, const struct doc *doc, const json_t *changes,
              struct settings *settings, struct err *err) ERR_CHECKED;

/* Makes the evaluation `id` the source of the assignment's tests, unless it already is. */
void edits_set_tests(struct edits *self, const struct doc *doc, uint64_t id,
                     const struct doc_grading *grading, bool takes_documents);

/* Adds students, and updates the names and members of known ones. Removes nobody. */
int edits_enrol(struct edits *self, const struct doc *doc, const struct enrolment *roster,
                bool has_groups, struct err *err) ERR_CHECKED;

/* Applies {"deadline": …, "revoke": true, "discard": NUMBER, "restore": NUMBER}; all are optional.
 */
int edits_change_student(struct edits *self, const struct doc *doc, const struct ledger *ledger,
                         const struct ledger_row *row, const json_t *changes,
                         struct err *err) ERR_CHECKED;

/* Replaces the link of a student or group. */
void edits_revoke(struct edits *self, const struct doc *doc, uint64_t student);

/* Lets the attempts that faults of the mesh have left without a mark run again now. */
void edits_retry(struct edits *self, const struct doc *doc);

/* Marks the assignment as deleted, and overwrites every value so that no change restores it. */
void edits_delete(struct edits *self, const struct doc *doc);

/* Adds a sentence to `notes`. */
void edits_note(struct edits *self, char *text_owned);

/* Adds the note "PATH: WHY", or only `why` if `path` is "". */
void edits_note_about(struct edits *self, const char *path, const char *why);

#endif

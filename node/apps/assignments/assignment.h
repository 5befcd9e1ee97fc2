/* assignment: parses an assignment (tests, settings and a roster) from its replicated document. The
 * document consists of facts: keys with a value and a revision, of which the highest wins. edits.h
 * writes them. Pure.
 *
 *   fact           value (JSON)
 *   assignment     the creator and the time of creation
 *   setting/KEY    one setting, so that concurrent changes of two settings both survive
 *   setting/discard/ID/AT_MS
 *                  true: that attempt of that student is discarded; false: it was restored
 *   student/ID     a student or a group of the roster
 *   extension/ID   that student's deadline, or null
 *   link/ID        empty: the student's links with an epoch below this revision are revoked
 *   tests          the "check": the evaluation that holds the tests, and has run them on an
 *                  empty project and on the model solution, if any
 *   retry          empty: faults of the mesh from before this revision no longer count
 *   deleted        empty
 *
 * Revisions are times in ms. The attempts are not in this document: their runs are evaluations. */
#ifndef NODE_APPS_ASSIGNMENTS_ASSIGNMENT_H
#define NODE_APPS_ASSIGNMENTS_ASSIGNMENT_H

#include "node/apps/assignments/settings.h"
#include "node/doc/doc.h"
#include "proto/base/opt.h"
#include "proto/base/people.h"

#define ASSIGNMENT_FACT      "assignment"
#define ASSIGNMENT_SETTING   "setting/"
#define ASSIGNMENT_DISCARD   ASSIGNMENT_SETTING "discard/"
#define ASSIGNMENT_STUDENT   "student/"
#define ASSIGNMENT_EXTENSION "extension/"
#define ASSIGNMENT_LINK      "link/"
#define ASSIGNMENT_TESTS     "tests"
#define ASSIGNMENT_RETRY     "retry"
#define ASSIGNMENT_DELETED   "deleted"

/* The value of ASSIGNMENT_RETRY if provisional results are to run again too. It may also be "". */
#define ASSIGNMENT_RETRY_CONFIRMS "provisional"

#define ASSIGNMENT_STUDENTS_MAX 4000
#define ASSIGNMENT_KEY_BYTES    64

/* A person or a group that hands in through one secret link. */
struct assignee {
    uint64_t id;
    const char *project; /* unique in the assignment, and safe in paths */
    const char *name;
    const char *label;    /* for staff: `name`, for namesakes with an address, a number or an id */
    const char *platform; /* the course platform that the roster came from; or NULL */
    bool is_group;
    const struct person *members; /* an unknown text is "", an unknown platform NULL */
    size_t member_count;
    struct deadline extension;
    uint64_t epoch; /* the generation of the link; earlier ones are revoked */
};

struct assignment_tests {
    uint64_t id;       /* of the check */
    uint64_t previous; /* the check before the last change; 0: none */
    uint64_t changed_ms;
    uint64_t seed;          /* secret; stays when the tests change */
    uint32_t marking_rules; /* 1 with RULE_REAL_RUNNERS, else 0 */
    const json_t *warnings; /* borrowed: texts on what they lost of the previous tests; or NULL */
    uint32_t scale;
    bool has_solution;
    bool takes_documents; /* the solution has only documents (runner/intake/layout/documents.h) */
};

struct assignment {
    uint64_t id;
    uint64_t digest; /* of the document that was read */
    uint64_t created_ms;
    const char *owner;
    struct settings settings;
    struct assignment_tests tests;
    struct assignee *students; /* in byte order of `project` */
    size_t student_count;
    uint64_t retry_ms;
    uint64_t confirm_ms;    /* `retry_ms` with ASSIGNMENT_RETRY_CONFIRMS; else 0 */
    struct opt_list unread; /* the keys of the facts that are invalid, and so ignored */

    /* private */
    json_t *values;
    json_t *discards; /* booleans, by the keys of their facts */
    struct arena *arena;
};

/* Cheap queries that accept any document, or NULL. assignment_is_one() is also true for a deleted
 * assignment. */
bool assignment_is_one(const struct doc *doc);
bool assignment_is_deleted(const struct doc *doc);
bool assignment_is_published(const struct doc *doc);
uint64_t assignment_epoch(const struct doc *doc, uint64_t student);

/* Fills `out`, which borrows nothing and needs assignment_fini() in any case. Returns false if the
 * document is no assignment, is deleted, or has not arrived completely. */
bool assignment_read(struct assignment *out, const struct doc *doc);
void assignment_fini(struct assignment *self);
#define owned_assignment __attribute__((cleanup(assignment_fini))) struct assignment

/* Returns borrowed, NULL if the roster lacks the student. */
const struct assignee *assignment_find(const struct assignment *self, uint64_t student);

/* Returns the student's deadline, borrowed: the later of the class's deadline and the extension,
 * and none if the class has none. Under attempt rules 1, any extension replaces the class's
 * deadline. */
const struct deadline *assignment_deadline(const struct assignment *self,
                                           const struct assignee *student);

/* Returns when the student's hand-ins close, borrowed: the later of the setting `closes` and the
 * extension. Without that setting, the result's text is NULL. */
const struct deadline *assignment_closes(const struct assignment *self,
                                         const struct assignee *student);

/* Says whether the student's hand-ins are open at `now_ms`, whatever the limit on attempts. A NULL
 * `student` has no extension. `err` may be NULL. Errors: ERR_CONFLICT hand-ins-closed or
 * deadline-passed. */
int assignment_admit(const struct assignment *self, const struct assignee *student, uint64_t now_ms,
                     struct err *err) ERR_CHECKED;

/* Counts the students whose hand-ins are open only because of an extension. */
size_t assignment_open_extensions(const struct assignment *self, uint64_t now_ms);

enum discard { DISCARD_NEVER, DISCARD_IN_FORCE, DISCARD_UNDONE };
enum discard assignment_discard(const struct assignment *self, const struct doc_hand_in *attempt);

/* Whether a hand-in that has only documents is refused. */
static inline bool assignment_needs_code(const struct assignment *self)
{
    return !self->tests.takes_documents;
}

/* The student as the project of an evaluation, without files. Borrows. */
struct doc_project assignee_project(const struct assignee *self);

/* Returns the user id under which a student's attempts are submitted. */
uint64_t assignment_user(uint64_t assignment, uint64_t student);

/* Writes the key of a fact about a student. Returns `out`. */
char *assignment_key(const char *prefix, uint64_t student, char out[ASSIGNMENT_KEY_BYTES]);

/* Writes the key of the fact that discards an attempt. Returns `out`. */
char *assignment_discard_key(const struct doc_hand_in *attempt, char out[ASSIGNMENT_KEY_BYTES]);

#endif

/* symptoms: signs that the instructor's tests do not measure a project. A sign that the whole class
 * shares withholds all marks. The store's index keeps the symptoms of each attempt, so an
 * assignment is judged like an evaluation without reading its documents. Pure. */
#ifndef NODE_SCORE_SYMPTOMS_H
#define NODE_SCORE_SYMPTOMS_H

#include "node/score/summary.h"

#define SYMPTOMS_IMPORTS_MAX 8
#define SYMPTOMS_CLASS_MIN   2 /* projects that must share a sign */
#define SYMPTOMS_FREE_MARKS  "an empty project and all submissions get full marks"

/* All zero for a project that gives no evidence. Test modules are numbered modulo 32. */
struct symptoms {
    bool is_known;       /* all of the instructor's tests ran, and gave a mark */
    bool has_free_marks; /* it gets full marks, and so does the empty project */
    uint32_t blocked;    /* a bit for each test module that may not have reached all its imports */
    /* Keys of the imports that failed (`doc_rec.missing`): a hash of the missing name, above the
     * number of the test module. 0 ends the list. */
    uint32_t imports[SYMPTOMS_IMPORTS_MAX];
};

/* `project` belongs to `summary`, which has its marks. All zero before DOC_MARKING_REAL_RUNNERS. */
struct symptoms symptoms_of(const struct summary *summary, const struct summary_project *project);

/* Returns the line of `doc_rec.missing` that has this key, without its end. Owned; NULL if the
 * project has none. */
char *symptoms_find_import(const struct summary *summary, const struct summary_project *project,
                           uint32_t key);

struct symptoms_shared {
    size_t free_marks; /* projects that have them; 0 if any known project has not */
    uint32_t import;   /* the most frequent import that no project gets past; or 0 */
    size_t lacking;    /* projects in which it fails */
};

/* A project that fails before it reaches an import does not speak for that import. */
struct symptoms_shared symptoms_share(const struct symptoms *all, size_t count);

#endif

/* symptoms: signs that the instructor's tests do not measure a project: failed imports, and full
 * marks that an empty project gets too. A sign that the whole class shares withholds all marks. The
 * store's index keeps the symptoms of each hand-in, so an assignment can be judged without reading
 * its evaluations. Does no I/O. */
#ifndef NODE_SCORE_SYMPTOMS_H
#define NODE_SCORE_SYMPTOMS_H

#include "node/score/summary.h"

#define SYMPTOMS_IMPORTS_MAX 8
#define SYMPTOMS_CLASS_MIN   2 /* projects that must share a sign */
#define SYMPTOMS_FREE_MARKS  "an empty project and all submissions get full marks"

/* The symptoms of one project; all zero if it gives no evidence. Test modules are numbered modulo
 * 32. */
struct symptoms {
    bool is_known;       /* all of the instructor's tests ran, and gave a mark */
    bool has_free_marks; /* it gets full marks, and so does the empty project */
    uint32_t blocked;    /* a bit for each test module that may not have reached all its imports */
    /* Keys of the imports that failed. A key has the test module's number in its low five bits, and
     * a hash of the missing name above them. 0 ends the list. */
    uint32_t imports[SYMPTOMS_IMPORTS_MAX];
};

/* Returns the symptoms of a project of `summary`, whose marks must be computed. They are all zero
 * without RULE_CLASS_SYMPTOMS. */
struct symptoms symptoms_of(const struct summary *summary, const struct summary_project *project);

/* Returns the line that describes the project's failed import `key`, owned and without its line
 * break, or NULL. */
char *symptoms_find_import(const struct summary *summary, const struct summary_project *project,
                           uint32_t key);

struct symptoms_shared {
    /* the number of projects with free marks; 0 unless all known ones have them */
    size_t free_marks;
    uint32_t import; /* the key of the most frequent import that works in no project; or 0 */
    size_t lacking;  /* the number of projects in which that import fails */
};

/* Finds the symptoms that `count` projects share. A project that fails before it reaches an import
 * is no evidence that the import works. */
struct symptoms_shared symptoms_share(const struct symptoms *all, size_t count);

#endif

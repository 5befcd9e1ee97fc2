/* result: an evaluation as a node tells it (GET /evaluation/<id>), read strictly. Pure. */
#ifndef CLI_RESULT_H
#define CLI_RESULT_H

#include "proto/base/err.h"
#include "proto/base/json.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum result_state { RESULT_PENDING, RESULT_RUNNING, RESULT_DONE };

struct result_counts {
    uint64_t passed, failed, errors, skipped;
};

struct result_module {
    size_t project; /* index */
    char *path;
    enum result_state state;
    char *outcome; /* "" until done */
    char *blame;   /* "" for nobody */
    char *message; /* why it ended so, "" where there is nothing to say */
    struct result_counts counts;
    double time_s;
};

/* A repository that is being fetched, or was. */
struct result_fetch {
    char *phase; /* "waiting", "receiving", "done", …; NULL: nothing is known of a fetch */
    uint64_t received_bytes, objects, tries;
    bool has_next_try;
    double next_try_s;
};

struct result_project {
    char *name;
    const char *label;     /* for people (cli/labels.h); owned by the result */
    bool is_late;          /* the platform's flag */
    uint64_t failed_skips; /* skipped tests of the instructor's that count as failed */
    bool has_nota;         /* false: the cluster's fault, or the marks are withheld */
    double nota;           /* from 0 to the scale; above it with extra credit */
    bool is_adjusted;      /* by hand: then `mark` counts */
    double mark;
    bool is_ungraded;      /* the instructor's tests could not grade it: no mark either */
    double points, earned; /* of tests in a format; else 0 */
    double time_s;
    char *note;   /* the node's own words about it, "" for none */
    char **notes; /* what was noticed about it, as on its requirements */
    size_t note_count;
    char **faults; /* errors that belong to no test: a line, then details */
    size_t fault_count;
    double coverage; /* percent; below 0: not measured */
    struct result_fetch fetch;
    struct result_counts counts;
    size_t modules, modules_done;
};

/* A file or folder of the upload, and what was noticed. */
struct result_row {
    char *path; /* "" for a row that counts those behind it */
    char *why;
};

struct result_rows {
    struct result_row *items;
    size_t count;
};

#define RESULT_SCALE     20 /* the best mark where nothing is said */
#define RESULT_SCALE_MAX 1000000

struct result {
    char *id;
    char *status;
    bool final; /* done, cancelled or failed: nothing changes any more */
    bool incomplete;
    json_t *json;         /* the document, for cli/warnings.h */
    json_t *labels;       /* for labels_of() */
    const char *withheld; /* why nobody has a mark, or NULL; part of `json` */
    bool has_mean_nota;
    double nota; /* of all tests together, without their points */
    double mean_nota, percent_passed, eval_time_s;
    double scale;                          /* the best mark */
    uint64_t executed, executing, pending; /* modules */
    struct result_counts counts;
    struct result_project *projects; /* by name, in byte order */
    size_t project_count;
    struct result_module *modules; /* by project, then in the node's order */
    size_t module_count;
    struct result_rows ignored; /* what was left out of the upload */
    struct result_rows remarks; /* how the rest was understood */
};

#define RESULT_PROJECTS_MAX 100000
#define RESULT_MODULES_MAX  1000000

/* Reads an answer's body into `out` (zeroed). A member of another type than the API says is an
 * error that names it. Errors: ERR_CORRUPT. On failure there is nothing to free. */
int result_read_answer(struct result *out, const char *json, size_t len,
                       struct err *err) ERR_CHECKED;

/* The same from JSON that was read before; keeps a reference to it. */
int result_read(struct result *out, const json_t *root, struct err *err) ERR_CHECKED;

void result_fini(struct result *self);

/* How a program that waited for this ends (enum cli_exit). `fail_under` is the least percentage of
 * passed tests that counts as success, below 0: all of them. Borrows. */
int result_exit_code(const struct result *self, double fail_under);

/* Returns the project with this name, borrowed, or NULL. Takes logarithmic time. */
const struct result_project *result_find(const struct result *self, const char *name);

/* Whether it is still to come, or on its way. */
bool result_is_fetching(const struct result_fetch *self);

#define owned_result __attribute__((cleanup(result_fini))) struct result

#endif

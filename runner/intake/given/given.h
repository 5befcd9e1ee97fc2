/* given: describes the "given" tests, which an instructor sends to be run in every project: which
 * files are test modules, and which settings come with them. The intake helper reads this from
 * their bundle (compressed tar file) and passes it to the node as JSON.
 *
 * A file is a test module if pytest would collect it: test_*.py, *_test.py, or a match of
 * `python_files` in the settings. Without that setting, names that work on other systems or under
 * unittest count too (Test_x.py, TestCalc.py, tests.py), since their sender clearly wants them to
 * run. */
#ifndef INTAKE_GIVEN_H
#define INTAKE_GIVEN_H

#include "proto/base/err.h"
#include "proto/base/hash.h"
#include "proto/base/json.h"

#include <stddef.h>

#define GIVEN_MODULES_MAX  4096
#define GIVEN_SETTINGS_MAX 65536 /* bytes of a testmesh.ini */

/* Parts of error messages about settings that were inherited from earlier tests. */
#define GIVEN_INHERITED   "in the settings inherited from the previous testmesh.ini"
#define GIVEN_SEND_HIDDEN "send a testmesh.ini that has a section [hidden]"

/* The model solution that testmesh.ini names; zeroed if it names none. */
struct given_solution {
    struct hash bundle, tree;
    uint64_t source_bytes;
    uint32_t file_count;
    bool has_only_documents; /* it has only PDF, office or image files */
    char *problem; /* why it is unusable, to follow the key's name in a message; or NULL */
};

struct given {
    char **modules; /* paths, in byte order */
    size_t module_count;
    char **files; /* the other Python files, in byte order; at most GIVEN_MODULES_MAX */
    size_t file_count;
    char *settings;          /* the text of testmesh.ini, decoded to UTF-8; or NULL */
    char *settings_path;     /* the path of that file; or NULL */
    bool has_pytest;         /* the tests include a configuration for pytest */
    unsigned inherited_line; /* the first line of `settings` that comes from earlier tests; or 0 */
    /* If they replace other tests (previous.h); else NULL. Both are owned. */
    char *place;  /* the folder into which they were moved, with its slash; "" for the top */
    json_t *gone; /* an array of the paths that only the previous tests have */
    struct given_solution solution;
    json_t *survey; /* the report of given_apply_survey(), owned; or NULL */
};

/* Reads a bundle from the front of `fd`, borrowed. Returns owned, NULL on error. Errors:
 * ERR_CORRUPT, ERR_IO; ERR_UNPROCESSABLE "archive-too-large" for more than GIVEN_MODULES_MAX, or
 * "bad-settings" for a file of settings that is too large. */
struct given *given_read(int fd, struct err *err);

/* Accepts NULL. */
void given_free(struct given *self_owned);

/* given_write() adds the field "given" to the open JSON object. given_from_json() reads it back,
 * and returns an owned value, or NULL if the field is missing or invalid. It validates everything,
 * because the writing process has parsed untrusted data. */
void given_write(struct json_out *json, const struct given *self);
struct given *given_from_json(const json_t *project);

/* Stores the report of the survey (runner/formats/_survey.py), which recognises tests written for
 * other graders. If it has lists of modules and files, they replace those of `self`.
 * Errors: ERR_UNPROCESSABLE "tests-refused" if it refuses the tests or its lists are invalid or too
 * long, or "bad-settings"; ERR_INTERNAL if the survey failed or the report is no JSON. */
int given_apply_survey(struct given *self, const char *report, struct err *err) ERR_CHECKED;

/* Whether `path` is a test module. `patterns` are those of `python_files`, separated by spaces, or
 * NULL for the default names. */
bool given_is_module(const char *path, const char *patterns);

/* Whether a file is named like a configuration of pytest, testmesh.ini or conftest.py. */
bool given_is_settings(const char *path);

/* Whether a file is named like a list of packages: requirements*.txt. */
bool given_is_list(const char *path);

/* Appends the patterns of `python_files` in an INI or TOML text, if any, separated by spaces. */
void given_patterns(const char *text, struct buf *out);

#endif

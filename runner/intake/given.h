/* given: what the tests that an instructor sends along hold: which of their files are test modules,
 * and what they say of themselves.
 *
 * A file is a test module when pytest would take it (test_*.py, *_test.py, or what `python_files`
 * of settings that came along says), and also where its name means one on other systems or under
 * unittest: Test_x.py, TestCalc.py, tests.py. Who sends a file of that name wants it to run. */
#ifndef INTAKE_GIVEN_H
#define INTAKE_GIVEN_H

#include "proto/base/err.h"
#include "proto/base/hash.h"
#include "proto/base/json.h"

#include <stdbool.h>
#include <stddef.h>

#define GIVEN_MODULES_MAX  4096
#define GIVEN_SETTINGS_MAX 65536 /* bytes of a file with settings */

/* For refusals of inherited settings (inherit.h). */
#define GIVEN_INHERITED   "in the settings inherited from the previous testmesh.ini"
#define GIVEN_SEND_HIDDEN "send a testmesh.ini that has a section [hidden]"

/* The solution that the settings name (solution.h); zero if they name none. */
struct given_solution {
    struct hash bundle, tree;
    uint64_t source_bytes;
    uint32_t file_count;
    bool has_only_documents; /* documents.h */
    char *problem;           /* why it cannot be used, as the words behind the key; or NULL */
};

struct given {
    char **modules; /* paths, in byte order */
    size_t module_count;
    char **files; /* the other Python files, in byte order; at most GIVEN_MODULES_MAX */
    size_t file_count;
    char *settings;      /* the text of their testmesh.ini, as saved_text() gives it, or NULL */
    char *settings_path; /* set with it */
    bool has_pytest;     /* pytest's settings came along */
    /* If they have a pytest.toml: `modules`, `files` and `has_pytest` without it; else NULL. */
    struct given *without_toml;
    unsigned inherited_line; /* `settings` are inherited (inherit.h) from this line on; or 0 */
    struct given_solution solution;
    json_t *survey; /* the report of given_take_survey(), owned; or NULL */
};

/* Reads a bundle from the front of `fd`, borrowed. Returns owned, NULL on error. Errors:
 * ERR_CORRUPT, ERR_IO; ERR_UNPROCESSABLE "archive-too-large" for more than GIVEN_MODULES_MAX. */
struct given *given_read(int fd, struct err *err);

/* For the earlier rules of marking, which do not know pytest.toml. Call it before the survey. */
void given_ignore_toml(struct given *self);

/* NULL is fine. */
void given_free(struct given *self_owned);

/* As a member "given" of the object at hand, and back; NULL where there is none, or nonsense. The
 * writer has read strangers' bytes: the reader checks everything. */
void given_write(struct json_out *json, const struct given *self);
struct given *given_from_json(const json_t *project);

/* Keeps the report of runner/formats/_survey.py. If that names formats, its lists of modules and
 * files replace those of `self`. Errors: ERR_UNPROCESSABLE "tests-refused" with the report's
 * refusal, or if the lists are too long or have invalid paths; "bad-settings" with its
 * `bad_settings`; ERR_INTERNAL with its fault, or if it is no JSON. */
int given_take_survey(struct given *self, const char *report, struct err *err) ERR_CHECKED;

/* Says whether pytest would take a file of this name, or another system or unittest. `patterns` are
 * those of `python_files`, separated by blanks; NULL for the usual ones. */
bool given_is_module(const char *path, const char *patterns);

/* Says whether a file has the name of pytest's settings or ours, or is a conftest.py. */
bool given_is_settings(const char *path);

/* Appends the patterns of `python_files` in pytest's settings, of an ini or a TOML file, separated
 * by blanks; nothing where it has none. */
void given_patterns(const char *text, struct buf *out);

#endif

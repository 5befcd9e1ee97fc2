/* placement: where the files of a project go when an instructor's tests are laid over it. Pure.
 *
 * The rules are a text with one "key=value" on each line:
 *
 *   submission=FOLDER  The project's files move into this folder, unless the project has it. If
 *                      it has the end of that path ("pkg" of "src/pkg"), they move into the rest.
 *                      A requirements*.txt at the top stays there. The last line counts.
 *   accept=NAME        If the project has no file of this name, and exactly one with a similar
 *                      name, that file is renamed in its folder. Names are similar if they differ
 *                      in letter case, the mark of a copy (" (1)", "-2", " - Copy"), an added
 *                      ".txt" or ".json", or a repeated extension.
 *   starter=PATH       This file or folder of the instructor's replaces nothing in the project. */
#ifndef INTAKE_PLACEMENT_H
#define INTAKE_PLACEMENT_H

#include "proto/base/opt.h"
#include "runner/intake/tar.h"

#define PLACEMENT_MAX 65536 /* bytes of the rules */

/* Appends a rule as a person wrote it; the value of "accept" is a list. Returns NULL, or the words
 * that follow the key in an error message (static); `rules` is not to be used then. */
const char *placement_add(struct buf *rules, const char *key, const char *value);

struct placement;

/* Returns owned; NULL for a text that placement_add() would not have written. */
struct placement *placement_new(const char *rules);
void placement_free(struct placement *self_owned); /* NULL is fine */

/* Call placement_scan_item() for each item of the project, then placement_decide() once. It appends
 * a sentence to `notes` for each file that is taken for another, or that has rivals. */
void placement_scan_item(struct placement *self, const struct tar_item *item);
void placement_decide(struct placement *self, struct opt_list *notes);

/* The rest needs placement_decide(), and takes NULL for no rules. */

/* The folder that the project's files move into; "" for none. Borrowed. */
const char *placement_folder(const struct placement *self);

/* Returns owned: the new path of an item of the project. It may exceed ARCHIVE_PATH_MAX. */
char *placement_path(const struct placement *self, const char *path);

/* Whether the submission belongs in a folder of tests, which therefore must not be replaced. */
bool placement_is_in_tests(const struct placement *self);

bool placement_is_starter(const struct placement *self, const char *path);

#endif

/* placement: moves and renames a student's files to where the instructor's tests expect them. The
 * helper that unpacks a project asks it for each path. No I/O.
 *
 * The rules are a text with one "key=value" on each line:
 *
 *     submission=FOLDER  The project's files move into this folder, unless the project has it. If
 *                        it has the end of that path ("pkg" of "src/pkg"), they move into the rest.
 *                        A requirements*.txt at the top stays there. The last line counts.
 *     folder=FOLDER      As `submission`, and the instructor's files go below that folder, too.
 *     accept=NAME        If the project has no file of this name, and exactly one with a similar
 *                        name, that file is renamed in its folder. Names are similar if they differ
 *                        in letter case, the suffix of a copy (" (1)", "-2", " - Copy"), an added
 *                        ".txt" or ".json", or a repeated extension.
 *     starter=PATH       This file or folder of the instructor's replaces nothing in the project.
 */
#ifndef INTAKE_PLACEMENT_H
#define INTAKE_PLACEMENT_H

#include "proto/base/opt.h"
#include "proto/base/setting.h"
#include "runner/intake/bundle/tar.h"

#define PLACEMENT_MAX 65536 /* bytes of the rules */

static inline bool placement_has_key(enum setting setting)
{
    return setting == SETTING_SUBMISSION || setting == SETTING_FOLDER || setting == SETTING_ACCEPT;
}

/* Validates a rule from the settings and appends its normal form; the value of "accept" is a list.
 * Returns NULL on success. Otherwise returns a static text to follow the key in an error message,
 * and `rules` must be discarded. */
const char *placement_add(struct buf *rules, const char *key, const char *value);

/* Returns owned: the normalised value of `folder` in the text of a testmesh.ini, which may be NULL.
 * Returns NULL if it has no valid one, or names the top. */
char *placement_read_folder(const char *settings);

struct placement;

/* Parses the rules. Returns owned, or NULL for a text that placement_add() would not have
 * written. */
struct placement *placement_new(const char *rules);
void placement_free(struct placement *self_owned); /* NULL is fine */

/* Call placement_scan_item() for each item of the project, then placement_decide() once. That adds
 * a sentence to `notes` for each renamed file, and for each name with several candidates. */
void placement_scan_item(struct placement *self, const struct tar_item *item);
void placement_decide(struct placement *self, struct opt_list *notes);

/* Call the functions below after placement_decide(). A NULL `self` means no rules. */

/* The folder that the project's files move into; "" for none. Borrowed. */
const char *placement_folder(const struct placement *self);

/* Returns owned: the new path of an item of the project. It may exceed ARCHIVE_PATH_MAX. */
char *placement_path(const struct placement *self, const char *path);

/* The value of `folder`, below which the instructor's files go; "" for none. Borrowed. */
const char *placement_given_folder(const struct placement *self);

/* Whether the submission belongs in a folder of tests, which therefore must not be replaced. */
bool placement_is_in_tests(const struct placement *self);

/* Whether a "starter" rule names this path of the instructor's, or a folder above it. */
bool placement_is_starter(const struct placement *self, const char *path);

#endif

/* requirements: the check before an installer sees a list.
 *
 * Lists are read in one place, runner/describe. It runs in a jail over strangers' files, so what
 * it answers is checked here once more, by a form that is too plain for an option, a path, a file
 * of the node's or another index to hide in:
 *
 *   --pre                                               the first line only
 *   name[extra,…]>=1,<2 ; marker --hash=sha256:…        names in small letters, digits and "-"
 *
 * That text is both the installer's input and a part of the environment's key. Pure. */
#ifndef ENV_REQUIREMENTS_H
#define ENV_REQUIREMENTS_H

#include "proto/base/buf.h"
#include "proto/base/err.h"

#include <stdbool.h>

#define REQUIREMENTS_MAX_BYTES ((size_t)4 << 20)
#define REQUIREMENTS_PRE       "--pre\n"

/* Errors: ERR_UNPROCESSABLE ("requirement-syntax"), ERR_TOO_LARGE ("requirement-limit"). */
int requirements_check(const char *text, struct err *err) ERR_CHECKED;

/* Appends the lines NAME==VERSION of any text in plain form, and skips all other lines. */
void requirements_put_pins(const char *text, struct buf *out);

/* Appends the normalised name with which any `text` begins. */
void requirements_put_name(const char *text, struct buf *out);

/* Whether two results of requirements_put_pins() have the same version of each common package. */
bool requirements_pins_agree(const char *a, const char *b);

/* The questions below are for text that was checked. */

/* Whether `text` is a name in plain form, and nothing else. For any text. */
bool requirements_is_name(const char *text);

/* Returns the package of one line, owned; "" for an option. */
char *requirements_copy_name(const char *line);

/* Whether a distribution is asked for; `name` as it stands there ("pytest"). */
bool requirements_have(const char *text, const char *name);

/* Whether the lines NAME==VERSION satisfy the constraint `line` by PEP 440, whatever its marker. A
 * pre-release counts as any other version. An invalid version satisfies only "==" with its text. */
bool requirements_is_met(const char *versions, const char *line);

/* Whether no other distribution than `name` is asked for. */
bool requirements_have_only(const char *text, const char *name);

/* Whether each line is one exact version, `name==1.0`: then what a resolver would choose is known
 * before it runs. Extras, a marker and hashes are fine; an empty list is not. */
bool requirements_are_pins(const char *text);

/* Whether these are pins with neither extras, markers nor hashes: where all of them go together,
 * and nothing else comes along, they name what will be there. */
bool requirements_are_exact(const char *text);

/* Whether all that was installed had to be just that: each of `installed`, names of .dist-info
 * folders ("Pygments-2.1.dist-info\n…"), belongs to an exact line without a marker. */
bool requirements_cover(const char *text, const char *installed);

/* Whether two requirements, in any spelling, begin with the name of the same package. */
bool requirements_name_same_package(const char *a, const char *b);

#endif

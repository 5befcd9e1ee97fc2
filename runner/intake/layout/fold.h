/* fold: when two names are one to a person, though not to this file system: letter case, and
 * accents written as one character or as two (NFC and NFD). Used for remarks and for keeping
 * project names apart. */
#ifndef INTAKE_FOLD_H
#define INTAKE_FOLD_H

#include <stddef.h>

/* Writes the folded form of valid UTF-8 and returns its length; twins have equal forms. A form that
 * does not fit into `size` is the name itself, cut off there: it has no twins then. */
size_t fold_path(const char *path, char *out, size_t size);

#endif

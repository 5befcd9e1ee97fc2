/* solution_key: reads the key `solution = …` of a testmesh.ini, so that the client can upload the
 * model solution that it names. Does no I/O. */
#ifndef CLI_SOLUTION_KEY_H
#define CLI_SOLUTION_KEY_H

#include "proto/base/opt.h"

/* Parses the file's bytes (UTF-8, UTF-16 or Windows-1252), and fills the empty list `paths`. Commas
 * and line breaks separate the paths, and backslashes become "/". Returns the key's line number, or
 * 0 if there are no paths. A file that cannot be parsed yields none; the node will refuse it. */
unsigned solution_key_read(const void *bytes, size_t len, struct opt_list *paths);

#endif

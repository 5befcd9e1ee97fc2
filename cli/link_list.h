/* link_list: parses a user's file of repository links, for `testmesh run`. Does no I/O.
 *
 * The file has one link on each line, or is a spreadsheet's table with the links in one column
 * (separated by tabs, semicolons or commas). A link may have quotes or <…> around it, words before
 * it and a # comment after it. */
#ifndef CLI_LINK_LIST_H
#define CLI_LINK_LIST_H

#include "proto/base/err.h"

#include <stddef.h>

/* Receives each link, which is valid only during the call. A nonzero result stops the reading. */
typedef int link_list_fn(void *arg, const char *link, struct err *err);

/* Calls `fn` for each link in a file's bytes, which may be UTF-8, UTF-16 or Windows-1252. `name` is
 * the file's name, for errors. Blank lines, comments and a title in the first line are skipped.
 * Errors: any error of `fn`; ERR_INVALID with the line number if a line has no link, two links, or
 * text after the link in its cell. */
int link_list_read(const char *name, const void *bytes, size_t len, link_list_fn *fn, void *arg,
                   struct err *err) ERR_CHECKED;

#endif

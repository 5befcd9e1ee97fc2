/* notes: formats a node's notes on an upload and its projects, such as files that were left out,
 * for the report of an evaluation. Does no I/O. */
#ifndef CLI_NOTES_H
#define CLI_NOTES_H

#include "cli/result.h"
#include "proto/base/buf.h"

/* Returns the node's note on why a project has no tests, borrowed, or NULL. */
const char *notes_no_tests(const struct result_project *project);

/* Returns the note "packages as of DATE", borrowed, if the node chose older packages for the
 * project; else NULL. */
const char *notes_date(const struct result_project *project);

/* Returns a copy of a failure's `message`, owned. If its first line ends with "; " and a project's
 * note, the copy omits that or refers to the section of notes_put(), so that it appears once. */
char *notes_replace_quoted(const struct result *result, const char *message);

/* Appends the sections with pytest's warnings, skips and other notes. Each text appears
 * once, with the projects or files that it concerns. Unless `all` is set, long lists of names are
 * abbreviated, and rare notes and notes that the table of marks shows are omitted. */
void notes_put(const struct result *result, bool all, struct buf *out);

/* Appends a line for each project that could not be set up as declared. A report begins with these,
 * so notes_put() omits the notes that they quote. */
void notes_put_repairs(const struct result *result, struct buf *out);

#endif

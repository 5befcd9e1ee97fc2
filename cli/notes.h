/* notes: what a node noticed about an upload and its projects, for people. Pure. */
#ifndef CLI_NOTES_H
#define CLI_NOTES_H

#include "cli/result.h"
#include "proto/base/buf.h"

/* Why a project has no tests, in the node's words, or NULL. Borrowed. */
const char *notes_no_tests(const struct result_project *project);

/* The note on the date that the node chose for the packages, or NULL. Borrowed. */
const char *notes_date(const struct result_project *project);

/* Returns a copy of a failure's `message`, owned. If its first line ends with "; " and a project's
 * note, the copy refers to the section of notes_put() instead, so that the note appears once. */
char *notes_replace_quoted(const struct result *result, const char *message);

/* Appends a section "Notes:", each note once with whom it is about; nothing where there is none.
 * Unless `all` it is short: large groups are counted, rare notes cut, and what the table of marks
 * says is left out. The section "Skipped tests:" precedes it in the same form. */
void notes_put(const struct result *result, bool all, struct buf *out);

#endif

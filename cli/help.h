/* help: the list of commands, and what to say if the words of a command line fit none. */
#ifndef CLI_HELP_H
#define CLI_HELP_H

#include "cli/verb.h"

/* `testmesh node` has a place in the list, but neither a table nor a function: it starts in main().
 */
extern const struct cli_verb node_verb;

/* Returns the command of this name, or NULL. */
const struct cli_verb *help_find(const char *name);

/* Appends the text of `testmesh help`. */
void help_put_list(struct buf *out);

/* Appends lines that refuse an unknown command, and name a likely one. */
void help_put_unknown(const char *name, struct buf *out);

/* Appends "PROJECT and MODULE are missing", for a command that got `given` of the `needed`
 * arguments in its usage line. Parts of that line in brackets are optional; "A | B" is one
 * argument. */
void help_put_missing(const char *usage, size_t given, size_t needed, struct buf *out);

#endif

/* help: the list of all commands (struct cli_verb), and the messages for an unknown command or
 * missing arguments. cli.c uses it when it dispatches a command line. */
#ifndef CLI_HELP_H
#define CLI_HELP_H

#include "cli/verb.h"

/* The entry of `testmesh node` in the list. It has neither options nor a function, because main()
 * starts a node itself. */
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

/* leave: asks a node to leave its mesh, and follows the hand-over of its files. */
#ifndef CLI_LEAVE_H
#define CLI_LEAVE_H

#include "cli/http.h"

/* Blocks until the hand-over has ended. Shows the progress on stderr, and says whether the data
 * folder is still needed. `token` is the operator's. Returns the exit code. */
int leave_follow(struct http_client *http, const char *token);

#endif

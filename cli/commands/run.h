/* run: submitting a zip and waiting for its marks; `run` and `dev` do this. */
#ifndef CLI_COMMANDS_RUN_H
#define CLI_COMMANDS_RUN_H

#include "cli/client.h"
#include "cli/follow.h"
#include "cli/pack.h"
#include "proto/base/opt.h"

/* Finds what is to be sent: the user's zip, or one made of the folders, which `pack` owns then. Errors:
 * ERR_NOT_FOUND, ERR_INVALID, as pack_folders(). `withhold` is NULL for a class, of which everything
 * is sent. */
int run_pack(const struct opt_list *paths, const struct withheld_spec *withhold,
             struct pack *pack, struct client_upload *upload, struct err *err) ERR_CHECKED;

/* Submits and waits, telling what it does. Returns the exit code. `follow->id` is filled in here.
 */
int run_upload(struct http_client *http, const struct client_upload *upload,
               struct follow_options *follow, bool wait);

#endif

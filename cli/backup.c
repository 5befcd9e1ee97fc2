/* backup, restore: what a node has stored, in a folder of its own. Neither needs a node that runs.
 */
#include "cli/verb.h"
#include "proto/base/mem.h"

#include <stdio.h>

struct backup_options {
    char *data;
};

static const struct opt_row rows[] = {
    {.flag = "data",
     .short_flag = 'd',
     .env = "TESTMESH_DATA",
     .type = OPT_STRING,
     .metavar = "PATH",
     .help = "The data folder of the node; by default that of `testmesh node`",
     .offset = offsetof(struct backup_options, data)},
};

static const struct opt_table backup_table = {
    .program = "testmesh backup",
    .usage = "[options] FOLDER",
    .examples = "/mnt/backup/testmesh\n",
    .about = "Copies the data of the node on this machine to a folder. The node may be running. A "
             "second backup to the same folder copies only what is new. For a complete backup of a "
             "mesh, save all nodes to one folder.",
    .rows = rows,
    .row_count = countof(rows),
};

static const struct opt_table restore_table = {
    .program = "testmesh restore",
    .usage = "[options] FOLDER",
    .examples = "/mnt/backup/testmesh --data my-node\n",
    .about =
        "Creates the data folder of a new node from a backup. Then start `testmesh node`; other "
        "nodes that join it get the results from it.",
    .rows = rows,
    .row_count = countof(rows),
};

static int run_with(cli_copy_fn *copy, const struct backup_options *self,
                    const struct opt_list *operands, const struct cli_parts *parts)
{
    struct err err = ERR_INIT;
    owned_buf said = BUF_INIT;
    const char *data = self->data != NULL ? self->data : parts->data_dir;
    if (copy == NULL || copy(data, operands->items[0], &said, &err) != 0)
        return verb_fail(&err);
    verb_print(&said);
    return CLI_PASSED;
}

static int run_backup(const void *options, const struct opt_list *operands,
                      const struct cli_parts *parts)
{
    return run_with(parts->backup, options, operands, parts);
}

static int run_restore(const void *options, const struct opt_list *operands,
                       const struct cli_parts *parts)
{
    return run_with(parts->restore, options, operands, parts);
}

const struct cli_verb backup_verb = {.name = "backup",
                                     .summary = "Copy the data of a node to a folder",
                                     .table = &backup_table,
                                     .target_size = sizeof(struct backup_options),
                                     .operands_min = 1,
                                     .operands_max = 1,
                                     .run = run_backup};

const struct cli_verb restore_verb = {.name = "restore",
                                      .summary = "Restore the data of a node from a backup",
                                      .table = &restore_table,
                                      .target_size = sizeof(struct backup_options),
                                      .operands_min = 1,
                                      .operands_max = 1,
                                      .run = run_restore};

/* The commands `testmesh backup`, `restore` and `verify`. They work directly on the files of a
 * node, which need not be running. The client does not depend on the node's store, so main() passes
 * in the functions that do the work (struct cli_parts); this file adds options and a progress
 * bar. */
#include "cli/terminal.h"
#include "cli/verb.h"
#include "proto/base/mem.h"

#include <stdio.h>

#define BAR "##############################"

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

static const struct opt_table verify_table = {
    .program = "testmesh verify",
    .usage = "FOLDER",
    .examples = "/var/lib/testmesh\n/mnt/backup/testmesh\n",
    .about = "Checks the files in the data folder of a node, or in a backup, against their "
             "checksums. It changes nothing, and the node may be running. The exit code is 3 if a "
             "file is damaged or cannot be checked, or if a result is missing.",
};

static struct terminal screen;

static void show_progress(size_t done, size_t total)
{
    const size_t width = sizeof BAR - 1;
    if (done > 1 && done * 1000 / total == (done - 1) * 1000 / total)
        return;
    owned_mem char *line = mem_printf("[%-*.*s] %zu of %zu files", (int)width,
                                      (int)(done * width / total), BAR, done, total);
    terminal_status(&screen, line);
}

static int print_report(bool is_ok, const struct buf *report, const struct err *err)
{
    terminal_clear(&screen);
    fputs(buf_str(report), stdout);
    fflush(stdout);
    return is_ok ? CLI_PASSED : verb_fail(err);
}

static int run_copy(cli_copy_fn *copy, const struct backup_options *self,
                    const struct opt_list *operands, const struct cli_parts *parts)
{
    struct err err = ERR_INIT;
    owned_buf report = BUF_INIT;
    const char *data = self->data != NULL ? self->data : parts->data_dir;
    terminal_init(&screen, stderr);
    bool is_ok = copy && copy(data, operands->items[0], show_progress, &report, &err) == 0;
    return print_report(is_ok, &report, &err);
}

static int run_verify(const void *options, const struct opt_list *operands,
                      const struct cli_parts *parts)
{
    struct err err = ERR_INIT;
    owned_buf report = BUF_INIT;
    (void)options;
    terminal_init(&screen, stderr);
    bool is_ok =
        parts->verify && parts->verify(operands->items[0], show_progress, &report, &err) == 0;
    return print_report(is_ok, &report, &err);
}

static int run_backup(const void *options, const struct opt_list *operands,
                      const struct cli_parts *parts)
{
    return run_copy(parts->backup, options, operands, parts);
}

static int run_restore(const void *options, const struct opt_list *operands,
                       const struct cli_parts *parts)
{
    return run_copy(parts->restore, options, operands, parts);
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

const struct cli_verb verify_verb = {.name = "verify",
                                     .summary = "Check a data folder or a backup for damage",
                                     .table = &verify_table,
                                     .target_size = sizeof(struct backup_options),
                                     .operands_min = 1,
                                     .operands_max = 1,
                                     .run = run_verify};

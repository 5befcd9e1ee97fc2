/* dev: a node, or a mesh of some, for a moment. It lives in a temporary folder, takes free ports,
 * runs the samples, and is gone when the user says so. */
#include "cli/child_nodes.h"
#include "cli/client.h"
#include "cli/commands/run.h"
#include "cli/pack.h"
#include "cli/verb.h"
#include "cli/withheld.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <stdio.h>
#include <time.h>

struct dev_options {
    int64_t nodes;
    bool samples;
    char *path;
    bool once;
};

static const struct opt_row rows[] = {
    {.flag = "nodes",
     .type = OPT_INT,
     .min = 1,
     .max = CHILD_NODES_MAX,
     .fallback = "1",
     .help = "Number of nodes, which form one mesh",
     .offset = offsetof(struct dev_options, nodes)},
    {.flag = "samples",
     .type = OPT_BOOL,
     .fallback = "yes",
     .help = "Do not run the sample projects",
     .offset = offsetof(struct dev_options, samples)},
    {.flag = "run",
     .type = OPT_STRING,
     .metavar = "FOLDER",
     .help = "Run these projects instead of the samples",
     .offset = offsetof(struct dev_options, path)},
    {.flag = "once",
     .type = OPT_BOOL,
     .help = "Exit after the projects have run",
     .offset = offsetof(struct dev_options, once)},
};

static const struct opt_table table = {
    .program = "testmesh dev",
    .usage = "[options] [-- options of `testmesh node`]",
    .examples = "\n"
                "--nodes 4\n",
    .about =
        "Starts a node, or a mesh of nodes, in a temporary folder on free ports, runs the sample "
        "projects, and waits for Ctrl-C. Then it stops the nodes and deletes the folder.",
    .rows = rows,
    .row_count = countof(rows),
};

static int make_upload(const struct dev_options *options, const struct cli_parts *parts,
                       struct pack *pack, struct err *err)
{
    static const struct opt_list none = {0};
    static const struct withheld_spec as_run = {.included = &none};
    pack->withhold = &as_run;
    if (options->path != NULL)
        return pack_folders(pack, (char *[]){options->path}, 1, err);
    pack->path = pack_new_file(parts->samples, parts->samples_len, err);
    return pack->path != NULL ? 0 : err->code;
}

static int run_samples(const struct child_nodes *self, const struct dev_options *options,
                       const struct cli_parts *parts)
{
    struct err err = ERR_INIT;
    owned_pack pack = {0};
    bool any = options->path != NULL || (options->samples && parts->samples != NULL);
    if (!any)
        return CLI_PASSED;
    owned_http *http = http_open(self->list[0].address, &err);
    if (http == NULL || make_upload(options, parts, &pack, &err) != 0)
        return verb_fail(&err);
    struct client_upload upload = {.zip = pack.path, .zip_name = "samples.zip", .name = "samples"};
    struct follow_options follow = {.fail_under = -1};
    return run_upload(http, &upload, &follow, true);
}

static void await_the_end(struct child_nodes *self)
{
    if (self->wanted == 1)
        printf("\nThe node runs at http://%s until you press Ctrl-C. In another terminal:\n",
               self->list[0].address);
    else
        printf("\nThe nodes run until you press Ctrl-C. Their addresses:\n");
    for (size_t i = 0; self->wanted > 1 && i < self->count; i++)
        printf("  http://%s\n", self->list[i].address);
    if (self->wanted > 1)
        printf("In another terminal:\n");
    printf("  export TESTMESH_NODE=http://%s\n"
           "  testmesh run FOLDER\n"
           "%s"
           "Logs: %s/*.log\n",
           self->list[0].address, self->wanted > 1 ? "  testmesh mesh\n" : "", self->folder);
    fflush(stdout);
    while (!follow_interrupted() && !child_nodes_have_exited(self))
        nanosleep(&(struct timespec){.tv_nsec = 100000000}, NULL);
}

static int session(struct child_nodes *self, const struct dev_options *options,
                   const struct opt_list *operands, const struct cli_parts *parts)
{
    struct err err = ERR_INIT;
    self->wanted = (size_t)options->nodes;
    if (child_nodes_start(self, operands, &err) != 0) {
        child_nodes_show_log(self);
        return verb_fail(&err);
    }
    int code = run_samples(self, options, parts);
    if (!options->once && !follow_interrupted()) {
        await_the_end(self);
        code = CLI_PASSED;
    }
    return code;
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    struct child_nodes self = {0};
    struct err err = ERR_INIT;
    owned_mem char *folder = child_nodes_new_folder(&err);
    if (folder == NULL)
        return verb_fail(&err);
    self.folder = folder;
    follow_catch_signals();
    int code = session(&self, options, operands, parts);
    child_nodes_stop(&self);
    if (file_remove_tree(folder, &err) != 0)
        fprintf(stderr, "testmesh: %s\n", err.text);
    return code;
}

const struct cli_verb dev_verb = {.name = "dev",
                                  .summary = "Run a temporary node or mesh with sample projects",
                                  .table = &table,
                                  .target_size = sizeof(struct dev_options),
                                  .operands_max = 64,
                                  .run = run};

/* The composition root: the one file that knows every part of the program. It chooses which of them
 * runs and hands the client what only a node's parts have. */
#include "cli/cli.h"
#include "node/apps/apps.h"
#include "node/machine.h"
#include "node/node.h"
#include "node/options.h"
#include "node/release.h"
#include "node/store/backup.h"
#include "node/store/verify.h"
#include "proto/base/mem.h"
#include "proto/base/saved.h"
#include "runner/cache/cache_share.h"
#include "runner/child/forkserver.h"
#include "runner/env/describe.h"
#include "runner/env/build_tools.h"
#include "runner/env/env.h"
#include "runner/env/index_check.h"
#include "runner/env/python_installed.h"
#include "runner/git/fetch.h"
#include "runner/git/status.h"
#include "runner/intake/intake.h"
#include "runner/jail/jail.h"
#include "runner/jail/jail_advice.h"
#include "runner/jail/restrictions.h"
#include "runner/services/installed.h"

#include <sodium/core.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXIT_USAGE 4

extern const unsigned char sample_projects[]; /* a zip of examples/, made when this is built */
extern const size_t sample_projects_len;

struct helper {
    const char *name;
    int (*run)(int argc, char **argv);
    bool has_whole_line; /* its argv is main's; else its own name is argv[0] */
};

/* Parts of the node that run as children of it, `testmesh --helper NAME …`: what blocks, and what
 * reads strangers' bytes with a large library. */
static const struct helper helpers[] = {
    {"jail", helper_jail_main, true},
    {"jail-probe", helper_jail_probe_main, true},
    {"restrict", helper_restrict_main, true},
    {"env", helper_env_main, true},
    {"intake", helper_intake_main, false},
    {"materialise", helper_materialise_main, false},
    {"share", helper_share_main, false},
    {"fetch", helper_fetch_main, false},
    {"status", helper_status_main, false},
};

static int run_helper(int argc, char **argv)
{
    for (size_t i = 0; argc > 2 && i < sizeof(helpers) / sizeof(helpers[0]); i++) {
        if (strcmp(argv[2], helpers[i].name) == 0)
            return helpers[i].has_whole_line ? helpers[i].run(argc, argv)
                                             : helpers[i].run(argc - 2, argv + 2);
    }
    for (const struct app *const *app = app_list; argc > 2 && *app; app++) {
        if ((*app)->helper_name && strcmp(argv[2], (*app)->helper_name) == 0)
            return (*app)->helper_main(argc - 2, argv + 2);
    }
    fputs("testmesh: no such helper\n", stderr);
    return EXIT_USAGE;
}

static int try_sandbox(const char *folder, const char *bwrap, struct buf *advice, struct err *err)
{
    owned_mem char *program = machine_program();
    return jail_try(folder, program, bwrap, advice, err);
}

static void put_apparmor(struct buf *out)
{
    owned_mem char *program = machine_program();
    jail_put_apparmor(program, out);
}

int main(int argc, char **argv)
{
    /* Without this call libsodium uses its portable code, not the processor's vector units. */
    if (sodium_init() < 0)
        abort();
    if (argc == 3 && strcmp(argv[2], FORKSERVER_NAME) == 0)
        return forkserver_main(argv[2], run_helper);
    if (argc > 1 && strcmp(argv[1], "--helper") == 0)
        return run_helper(argc, argv);
    if (argc > 1 && strcmp(argv[1], "node") == 0) {
        machine_keep_secrets();
        saved_prepare(); /* glibc looks for its modules only once, even if that fails */
        return node_main(argc - 1, argv + 1);
    }
    char *data_dir = node_options_data_dir();
    const struct cli_parts parts = {
        .release = release_describe(),
        .describe_zip = describe_zip,
        .describe_zip_len = describe_zip_len,
        .samples = sample_projects,
        .samples_len = sample_projects_len,
        .data_dir = data_dir,
        .backup = backup_save,
        .restore = backup_restore,
        .verify = verify_folder,
        .list_pythons = python_list_installed,
        .list_services = service_list_installed,
        .check_build_tools = build_tools_check,
        .check_indexes = index_check,
        .explain_pip_risk = index_check_pip_risk,
        .try_sandbox = try_sandbox,
        .put_apparmor = put_apparmor,
        .node = &node_option_table,
    };
    int code = cli_main(argc, argv, &parts);
    free(data_dir);
    return code;
}

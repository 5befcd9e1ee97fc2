/* cli: the client verbs. They speak HTTP to a node, and know nothing else of it. */
#ifndef CLI_CLI_H
#define CLI_CLI_H

#include "proto/base/opt.h"

#include <stddef.h>

struct buf;
struct err;

/* Called after each file; 0 < done <= total. */
typedef void cli_progress_fn(size_t done, size_t total);

/* Copies between the data folder of a node and a backup; appends to `said` what was done. */
typedef int cli_copy_fn(const char *data, const char *folder, cli_progress_fn *progress,
                        struct buf *said, struct err *err);

/* What only the composition root can give the client. Any member may be NULL. All borrowed. */
struct cli_parts {
    const char *release;               /* the lines that `version` prints */
    const unsigned char *describe_zip; /* a program in Python that describes a project's folder */
    size_t describe_zip_len;
    const void *samples; /* a zip of sample projects; for `dev` */
    size_t samples_len;
    const char *data_dir;         /* where a node of this user keeps its data by default */
    cli_copy_fn *backup, *restore;
    int (*verify)(const char *folder, cli_progress_fn *progress, struct buf *said, struct err *err);
    /* The Pythons that a node finds, and a line for each that it skips; for `doctor`. */
    void (*list_pythons)(const char *data, const char *key_file, const char *token_file,
                         bool needs_pip, struct buf *found, struct buf *skipped);
    /* A line for each service that is installed, and for each other one; for `doctor`. */
    void (*list_services)(struct buf *found, struct buf *missing);
    /* build_tools_check(); for `doctor`. */
    char *(*check_build_tools)(const char *python);
    /* index_check(); for `doctor`. */
    bool (*check_indexes)(struct buf *lines);
    /* index_check_pip_risk(); for `doctor`. */
    const char *(*explain_pip_risk)(void);
    /* jail_try() and jail_put_apparmor() for this program; for `doctor`. */
    int (*try_sandbox)(const char *folder, const char *bwrap, struct buf *advice, struct err *err);
    void (*put_apparmor)(struct buf *out);
    const struct opt_table *node; /* the options of `testmesh node`; for help and completion */
};

/* How a client ends. */
enum cli_exit {
    CLI_PASSED = 0,
    CLI_FAILED = 1,
    CLI_CANCELLED = 2,
    CLI_CLUSTER = 3, /* not the fault of any test: the node or the network failed */
    CLI_USAGE = 4,
    CLI_NO_TESTS = 5,
    CLI_SETUP = 7, /* a project could not be set up as it declares */
    CLI_NO_NODE = 8,
    CLI_TIME = 9, /* not finished: --timeout has expired, or `show` came before the end */
    CLI_INTERRUPTED = 130,
};

/* Runs the verb argv[1]. Returns the exit code (enum cli_exit). */
int cli_main(int argc, char **argv, const struct cli_parts *parts);

#endif

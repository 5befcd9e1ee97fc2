/* Starts a node for one command when none is running. "Stored" evaluations are those that earlier
 * temporary nodes have left in their common data folder, which commands lock with flock(). If the
 * node cannot start with that folder, a command that needs no stored evaluation tries again with a
 * throwaway folder. */
#include "cli/temporary_node.h"

#include "cli/cli.h"
#include "cli/follow.h"
#include "proto/base/dir.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/new_folder.h"
#include "proto/base/shell.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

static bool is_node_reachable(struct http_client *http)
{
    struct err err = ERR_INIT;
    owned_answer answer = {0};
    return http_check_node(http, &answer, &err) != ERR_UNAVAILABLE;
}

/* Returns whether a folder has content. Its existence is not enough, since a system package may
 * have created it. A folder that cannot be read may hold anything, and counts as used. */
static bool has_entries(const char *folder)
{
    if (folder == NULL)
        return false;
    owned_dir DIR *dir = opendir(folder);
    if (dir == NULL)
        return errno != ENOENT;
    return dir_next_name(dir) != NULL;
}

/* Returns whether the user can only mean the stored evaluations. While the user's regular node is
 * down, an export must not write the marks of some other evaluation. */
static bool is_store_unambiguous(const struct temporary_node *self)
{
    return !self->is_named && !has_entries(self->data_dir) && !has_entries(getenv("TESTMESH_DATA"));
}

static bool needs_stored(const struct temporary_node *self)
{
    return self->use == TEMPORARY_NODE_READS || self->use == TEMPORARY_NODE_RESUMES;
}

static char *stored_folder(const struct temporary_node *self)
{
    return self->data_dir != NULL ? mem_printf("%s-run", self->data_dir) : NULL;
}

/* Locks the data folder, which only one node can use, and waits for other commands if necessary. A
 * check leaves no evaluation and can do without the folder, so it does not wait. */
static void lock_data_folder(struct temporary_node *self)
{
    /* An error here needs no report, since the node's start then fails too. */
    self->lock_fd = open(self->data, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (self->lock_fd < 0 || flock(self->lock_fd, LOCK_EX | LOCK_NB) == 0 ||
        self->use == TEMPORARY_NODE_CHECKS)
        return;
    fprintf(stderr, "waiting for another command that uses the stored evaluations\n");
    (void)flock(self->lock_fd, LOCK_EX);
}

static int start_node(struct temporary_node *self, struct err *err)
{
    const struct opt_list extra_args = {.items = (char *[]){"--no-tests"},
                                        .count = self->use == TEMPORARY_NODE_READS};
    self->nodes.folder = self->folder;
    self->nodes.data = self->data;
    self->nodes.wanted = 1;
    follow_catch_signals();
    if (child_nodes_start(&self->nodes, &extra_args, err) == 0)
        return 0;
    if (err->code == ERR_CANCELLED || needs_stored(self))
        return err->code;
    child_nodes_stop(&self->nodes);
    self->nodes.data = NULL;
    *err = (struct err)ERR_INIT;
    if (child_nodes_start(&self->nodes, NULL, err) != 0)
        return err->code; /* the data folder was not the cause */
    if (self->use == TEMPORARY_NODE_STORES)
        fprintf(stderr,
                "warning: these results will not be stored: %s is in use or cannot be written\n",
                self->data);
    return 0;
}

static struct temporary_node *running;

/* Stops the node if the program exits early, as after a closed pipe. The next command must find the
 * data folder free. */
static void close_at_exit(void)
{
    if (running != NULL)
        temporary_node_close(running, CLI_CLUSTER);
}

struct http_client *temporary_node_open(struct temporary_node *self, const char *url,
                                        struct err *err)
{
    struct http_client *http = http_open_checked(url, err);
    if (http == NULL || self->use == TEMPORARY_NODE_NEVER || strcmp(url, DEFAULT_NODE_URL) != 0 ||
        self->data_dir == NULL)
        return http;
    owned_mem char *data = stored_folder(self);
    if ((needs_stored(self) && (!is_store_unambiguous(self) || !has_entries(data))) ||
        is_node_reachable(http))
        return http;
    http_close(http);
    self->data = mem_strdup(data);
    __attribute__((cleanup(new_folder_fini))) struct new_folder made;
    new_folder_make(&made, data, 0700);
    lock_data_folder(self);
    if (has_entries(data))
        made.owns_content = false; /* another command has used the folder first */
    self->folder = child_nodes_new_folder(err);
    if (self->folder == NULL) {
        new_folder_undo(&made);
        return NULL;
    }
    if (!needs_stored(self))
        fprintf(stderr, "no node runs at %s: starting a temporary one\n", url);
    if (start_node(self, err) != 0) {
        child_nodes_show_log(&self->nodes);
        child_nodes_stop(&self->nodes);
        new_folder_undo(&made);
        return NULL;
    }
    running = self;
    (void)atexit(close_at_exit);
    (void)signal(SIGPIPE, SIG_IGN);
    return http_open(self->nodes.list[0].address, err);
}

static void print_results_hint(const struct temporary_node *self, int code)
{
    bool is_unfinished = code == CLI_TIME || code == CLI_INTERRUPTED;
    owned_buf data = BUF_INIT;
    shell_put_word(self->data, &data);
    if (self->use != TEMPORARY_NODE_STORES &&
        !(self->use == TEMPORARY_NODE_RESUMES && is_unfinished))
        return;
    if (self->nodes.data == NULL)
        fprintf(stderr,
                "warning: the results are not stored, so other commands will not find them:\n"
                "  %s is in use or cannot be written\n",
                buf_str(&data));
    else if (!is_store_unambiguous(self))
        fprintf(stderr,
                "the temporary node has ended. This shows its results again:\n"
                "  testmesh node --data %s\n",
                buf_str(&data));
    else if (is_unfinished)
        fputs("the temporary node has ended: the evaluation pauses until `testmesh watch`\n",
              stderr);
    else if (code != CLI_USAGE)
        fputs("the results are stored for other commands, such as `testmesh show`\n", stderr);
}

/* Says how to see the stored evaluations, for a user whose regular node is down. */
static void print_stored_hint(const struct temporary_node *self)
{
    owned_mem char *folder = stored_folder(self);
    owned_buf data = BUF_INIT;
    if (!has_entries(folder))
        return;
    shell_put_word(folder, &data);
    fprintf(stderr,
            "  the evaluations that `testmesh run` stored without a node are shown by\n"
            "  `testmesh node --data %s`\n",
            buf_str(&data));
}

void temporary_node_close(struct temporary_node *self, int code)
{
    struct err err = ERR_INIT;
    if (self->data == NULL) {
        if (code == CLI_NO_NODE && needs_stored(self) && !self->is_named)
            print_stored_hint(self);
        return;
    }
    running = NULL;
    if (self->nodes.count > 0)
        print_results_hint(self, code);
    child_nodes_stop(&self->nodes);
    if (self->lock_fd >= 0)
        close(self->lock_fd);
    if (self->folder != NULL && file_remove_tree(self->folder, &err) != 0)
        fprintf(stderr, "testmesh: %s\n", err.text);
    free(self->folder);
    free(self->data);
}

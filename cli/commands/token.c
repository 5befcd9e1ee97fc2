/* The command `testmesh token new`, which generates a random access token and appends it, with its
 * scopes (rights), to a token file. It contacts no node: nodes read the file when they start. */
#include "cli/verb.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/rand.h"
#include "proto/base/scopes.h"
#include "proto/base/token_line.h"
#include "proto/base/tokens.h"

#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define TOKEN_BYTES 24
#define FILE_MAX    ((size_t)1 << 20)

struct token_options {
    struct opt_list scopes;
    char *name;
    char *file;
};

static const struct opt_row rows[] = {
    {.flag = "scope",
     .short_flag = 's',
     .type = OPT_LIST,
     .metavar = "SCOPE",
     .help = "A right of the token: submit (its own evaluations), read (everything, read-only), "
             "metrics, run (scripts and stress tests) or evaluate (staff)",
     .offset = offsetof(struct token_options, scopes)},
    {.flag = "name",
     .type = OPT_STRING,
     .metavar = "TEXT",
     .help = "The owner that evaluations and the log show. Tokens of one name share their "
             "evaluations",
     .offset = offsetof(struct token_options, name)},
    {.flag = "token-file",
     .env = "TESTMESH_TOKEN_FILE",
     .type = OPT_STRING,
     .metavar = "PATH",
     .help = "The token file of the nodes; it is created if necessary",
     .offset = offsetof(struct token_options, file)},
};

static const struct opt_table table = {
    .program = "testmesh token",
    .usage = "new --scope SCOPE --token-file PATH [options]",
    .examples = "new --scope evaluate --scope run --token-file tokens\n",
    .about = "Adds a new token to a token file, and prints it. Nodes read the file when they "
             "start.",
    .rows = rows,
    .row_count = countof(rows),
};

static int put_line(const struct token_options *self, const char *token, struct buf *line,
                    struct err *err)
{
    unsigned scopes = 0;
    for (size_t i = 0; i < self->scopes.count; i++) {
        unsigned parsed = scopes_read(self->scopes.items[i]);
        if (!parsed)
            return err_set(err, ERR_INVALID, "--scope %.40s: the scopes are " SCOPE_NAMES,
                           self->scopes.items[i]);
        scopes |= parsed;
    }
    if (!scopes)
        return err_set(err, ERR_INVALID, "--scope is missing; the scopes are " SCOPE_NAMES);
    buf_printf(line, "%s scope=", token);
    scopes_put(scopes, ",", line);
    if (self->name == NULL)
        return 0;
    buf_printf(line, " name=%s", self->name);
    owned_token_line read;
    if (token_line_read(&read, buf_str(line), err) || strcmp(read.name, self->name) != 0 ||
        strchr(self->name, '#'))
        return err_set(err, ERR_INVALID,
                       "--name must be text of 1 to %d bytes, without \"=\", \"#\" or quotes "
                       "around it",
                       TOKEN_NAME_MAX);
    return 0;
}

struct file_check {
    const char *name; /* the new token's name, or NULL */
    bool has_namesake;
};

static int check_line(void *arg, const char *text, struct err *err)
{
    struct file_check *self = arg;
    owned_token_line line;
    if (token_line_read(&line, text, err))
        return err->code;
    if (self->name != NULL && strcmp(line.name, self->name) == 0)
        self->has_namesake = true;
    return 0;
}

/* Checks the token file's mode and lines, and appends `line`. It writes in place, so that the file
 * keeps its owner. */
static int append_to_file(const char *path, const struct buf *line, struct file_check *check,
                          struct err *err)
{
    struct stat st;
    owned_buf text = BUF_INIT;
    owned_fd int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0 || fstat(fd, &st))
        return err_set(err, ERR_INVALID, "%m");
    if (st.st_mode & 077)
        return err_set(err, ERR_INVALID, "other users can read it; run chmod 600 on it");
    if (file_read(path, FILE_MAX, &text, err))
        return err->code;
    if (memchr(buf_str(&text), '\0', text.len))
        return err_set(err, ERR_INVALID, "it is not UTF-8; save it as UTF-8 first");
    bool needs_newline = text.len > 0 && text.data[text.len - 1] != '\n';
    owned_mem char *addition = mem_printf("%s%s\n", needs_newline ? "\n" : "", buf_str(line));
    if (tokens_each(text.data, text.len, check_line, check, err) ||
        file_write_all(fd, addition, strlen(addition), err))
        return err->code;
    return fsync(fd) == 0 ? 0 : err_set(err, ERR_IO, "%m");
}

static int make_token(const struct token_options *self, const char *command, struct err *err)
{
    uint8_t secret[TOKEN_BYTES];
    char token[2 * TOKEN_BYTES + 1];
    struct file_check check = {.name = self->name};
    owned_buf line = BUF_INIT;
    if (strcmp(command, "new") != 0)
        return err_set(err, ERR_INVALID, "%.40s: the only subcommand of token is new", command);
    if (self->file == NULL)
        return err_set(err, ERR_INVALID, "--token-file is missing");
    rand_system(secret, sizeof secret);
    sodium_bin2hex(token, sizeof token, secret, sizeof secret);
    if (put_line(self, token, &line, err))
        return err->code;
    if (append_to_file(self->file, &line, &check, err))
        return err_wrap(err, "%.300s", self->file);
    printf("%s\n", token);
    if (check.has_namesake)
        fprintf(stderr, "Another token has this name; the two share their evaluations.\n");
    fprintf(stderr, "Added to %s. Give the file to every node, and restart them.\n", self->file);
    return 0;
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    struct err err = ERR_INIT;
    (void)parts;
    return make_token(options, operands->items[0], &err) ? verb_fail(&err) : CLI_PASSED;
}

const struct cli_verb token_verb = {.name = "token",
                                    .summary = "Create a token with limited rights",
                                    .table = &table,
                                    .target_size = sizeof(struct token_options),
                                    .operands_min = 1,
                                    .operands_max = 1,
                                    .run = run};

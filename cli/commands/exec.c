/* The command `testmesh exec`. It sends a script and all of standard input to a node in one request
 * (POST /execute). The response has the script's output and the files that it wrote, both of which
 * are untrusted. */
#include "cli/commands/exec.h"

#include "cli/text.h"
#include "proto/base/file.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define SOURCE_MAX ((size_t)1 << 20) /* the node enforces and reports a lower limit */
#define INPUT_MAX  ((size_t)4 << 20)
#define WAIT_MS    600000 /* covers both queueing and running the script */

static const struct opt_row rows[] = {EXEC_ROWS};

static const struct opt_table table = {
    .program = "testmesh exec",
    .usage = "[options] FILE [ARGUMENT…]",
    .examples = "script.py\n"
                "--out results plot.py 100\n",
    .about =
        "Runs a Python script in the sandbox of a node, with only the standard library. Standard "
        "input is passed on. Exits with 0 if the script does, and with 1 if it fails.",
    .ends_at_operand = true,
    .rows = rows,
    .row_count = countof(rows),
};

/* ---- the request ----------------------------------------------------------------------------- */

/* Reads all of standard input, unless it is a terminal: most scripts need no input, and the command
 * would wait for ever. */
static int read_input(struct buf *out, struct err *err)
{
    ssize_t got = isatty(STDIN_FILENO) ? 0 : 1;
    while (got != 0) {
        got = read(STDIN_FILENO, buf_reserve(out, 65536), 65536);
        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0)
            return errno == EBADF ? 0 : err_set(err, ERR_IO, "standard input: %m");
        buf_added(out, (size_t)got);
        if (out->len > INPUT_MAX)
            return err_set(err, ERR_TOO_LARGE, "standard input has more than 4 MiB");
    }
    return 0;
}

static void put_args(const struct opt_list *operands, struct buf *out)
{
    struct json_out json;
    json_out_init(&json, out);
    json_out_open_array(&json);
    for (size_t i = 1; i < operands->count; i++)
        json_out_str(&json, operands->items[i]);
    json_out_close_array(&json);
}

static json_t *request_execution(const struct exec_options *options, const struct buf *source,
                                 const struct opt_list *operands, struct err *err)
{
    owned_http *http = http_open_checked(options->shared.node, err);
    owned_answer answer = {0};
    owned_buf input = BUF_INIT;
    owned_buf args = BUF_INIT;
    if (!http || read_input(&input, err))
        return NULL;
    put_args(operands, &args);
    owned_mem char *limit = mem_printf("%.3f", (double)options->limit_ms / 1000);
    const struct http_part parts[] = {
        {.name = "file",
         .file_name = "script.py",
         .text = buf_str(source),
         .text_len = source->len},
        {.name = "stdin", .text = buf_str(&input), .text_len = input.len},
        {.name = "args", .text = buf_str(&args)},
        {.name = "timeout_s", .text = limit},
        {0}};
    struct http_request request = {
        .method = "POST", .path = "/execute", .parts = parts, .timeout_ms = WAIT_MS};
    if (http_expect(http, &request, &answer, err))
        return NULL;
    json_t *result = json_in_parse(buf_str(&answer.body), answer.body.len, err);
    if (!result)
        err_wrap(err, "the node's response is not JSON");
    return result;
}

/* ---- files that the script wrote ------------------------------------------------------------- */

/* Opens the relative path `name` in `folder` for writing, and creates its parent folders. Follows
 * no symbolic link. Returns the descriptor, or -1 with errno. */
static int open_below(int folder, const char *name)
{
    owned_fd int at = fcntl(folder, F_DUPFD_CLOEXEC, 3);
    for (const char *slash; at >= 0 && (slash = strchr(name, '/')); name = slash + 1) {
        owned_mem char *part = mem_strndup(name, (size_t)(slash - name));
        if (mkdirat(at, part, 0777) != 0 && errno != EEXIST)
            return -1;
        int below = openat(at, part, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        mem_close_at(&at);
        at = below;
    }
    return at < 0 ? -1
                  : openat(at, name, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0666);
}

static int save_file(int folder, const json_t *file, struct err *err)
{
    const char *name = json_in_str(file, "filename", "");
    const char *text = json_in_str(file, "content", "");
    size_t len = json_string_length(json_object_get(file, "content"));
    owned_mem unsigned char *bytes = mem_new(len + 1);
    if (strcmp(json_in_str(file, "encoding", ""), "base64") != 0)
        memcpy(bytes, text, len);
    else if (sodium_base642bin(bytes, len, text, len, NULL, &len, NULL,
                               sodium_base64_VARIANT_ORIGINAL))
        return err_set(err, ERR_CORRUPT, "the node's response has a file that cannot be decoded");
    owned_mem char *shown = mem_strdup(name);
    if (!path_is_below(name)) /* untrusted code chose the name */
        return err_set(err, ERR_CORRUPT, "the node's response has a file outside of its folder");
    owned_fd int fd = open_below(folder, name);
    if (fd < 0)
        return err_set(err, ERR_IO, "write %.200s: %m", shown);
    return file_write_all(fd, bytes, len, err);
}

static int save_files(const char *path, const json_t *files, struct err *err)
{
    if (file_make_dirs(path, 0777, err))
        return (int)err->code;
    owned_fd int folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0)
        return err_set(err, ERR_IO, "open %.300s: %m", path);
    size_t i;
    json_t *file;
    json_array_foreach(files, i, file)
    {
        if (save_file(folder, file, err))
            return (int)err->code;
    }
    return 0;
}

/* ---- output ---------------------------------------------------------------------------------- */

/* Prints the script's output: unchanged to a file or pipe, but with control sequences made harmless
 * for a terminal. */
static void print_stream(FILE *stream, const json_t *text)
{
    owned_buf safe = BUF_INIT;
    const char *bytes = json_string_value(text);
    size_t len = json_string_length(text);
    if (len > 0 && isatty(fileno(stream))) {
        text_safe_lines(bytes, len, &safe);
        bytes = buf_str(&safe);
        len = safe.len;
    }
    if (len > 0)
        (void)!fwrite(bytes, 1, len, stream);
    fflush(stream);
}

static void print_end_notes(const struct exec_options *options, const json_t *result)
{
    const char *outcome = json_in_str(result, "outcome", "");
    size_t count = json_array_size(json_object_get(result, "files"));
    int64_t left_out = json_in_int(result, "files_left_out", 0);
    verb_warn(result);
    if (strcmp(outcome, "oom") == 0)
        fprintf(stderr, "testmesh: the script used too much memory\n");
    if (strcmp(outcome, "output_limit") == 0)
        fprintf(stderr, "testmesh: the script printed too much\n");
    if (!options->out && count > 0)
        fprintf(stderr, "testmesh: the script wrote %zu file%s; --out FOLDER saves them\n", count,
                count == 1 ? "" : "s");
    if (left_out > 0)
        fprintf(stderr, "testmesh: %d of the script's files were left out: too many or too large\n",
                (int)left_out);
}

int exec_source(const struct exec_options *options, const struct buf *source,
                const struct opt_list *operands)
{
    struct err err = ERR_INIT;
    owned_json *result = request_execution(options, source, operands, &err);
    if (!result)
        return verb_fail(&err);
    const json_t *errors = json_object_get(result, "error");
    if (options->shared.json) {
        verb_print_json(result);
    } else {
        print_stream(stdout, json_object_get(result, "output"));
        if (json_string_length(errors) > 1) /* more than the line break that always ends it */
            print_stream(stderr, errors);
        print_end_notes(options, result);
    }
    if (options->out && save_files(options->out, json_object_get(result, "files"), &err))
        return verb_fail(&err);
    return strcmp(json_in_str(result, "outcome", ""), "passed") == 0 ? CLI_PASSED : CLI_FAILED;
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    struct err err = ERR_INIT;
    owned_buf source = BUF_INIT;
    if (file_read(operands->items[0], SOURCE_MAX, &source, &err))
        return verb_fail(&err);
    return exec_source(options, &source, operands);
}

const struct cli_verb exec_verb = {.name = "exec",
                                   .summary = "Run a Python script",
                                   .table = &table,
                                   .target_size = sizeof(struct exec_options),
                                   .operands_min = 1,
                                   .operands_max = 1000,
                                   .run = run};

#include "cli/leave.h"

#include "cli/terminal.h"
#include "cli/verb.h"
#include "proto/base/clock.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

#define LINE_BYTES_MAX 4096
#define PRINT_EVERY_MS 10000 /* without a terminal */

struct progress {
    struct terminal screen;
    struct buf line; /* the incomplete line of the response */
    json_t *last;    /* the last complete one; owned, or NULL */
    uint64_t print_ms;
};

static bool has_status(const struct progress *self, const char *status)
{
    return strcmp(json_in_str(self->last, "status", ""), status) == 0;
}

static void show_progress(struct progress *self)
{
    bool is_hashing = has_status(self, "hashing");
    if (!is_hashing && !has_status(self, "handing-over"))
        return;
    owned_mem char *text =
        mem_printf("%s: %" PRId64 " of %" PRId64 " evaluations",
                   is_hashing ? "hashing the copies" : "finishing modules and handing over",
                   json_in_int(self->last, "done", 0), json_in_int(self->last, "total", 0));
    terminal_status(&self->screen, text);
    if (self->screen.live || clock_mono_ms() < self->print_ms)
        return;
    self->print_ms = clock_mono_ms() + PRINT_EVERY_MS;
    terminal_printf(&self->screen, "%s\n", text);
}

static bool take_lines(void *arg, const char *bytes, size_t len)
{
    struct progress *self = arg;
    for (size_t i = 0; i < len; i++) {
        buf_putc(&self->line, bytes[i]);
        if (bytes[i] != '\n')
            continue;
        json_decref(self->last);
        self->last = json_in_parse(self->line.data, self->line.len, NULL);
        buf_clear(&self->line);
        show_progress(self);
    }
    return self->line.len <= LINE_BYTES_MAX;
}

static int print_outcome(const struct progress *self)
{
    struct err err = ERR_INIT;
    if (has_status(self, "verified"))
        puts("the node stops; other nodes have verified their copies of its files");
    else if (has_status(self, "too-few-copies"))
        err_set(&err, ERR_INTERNAL,
                "the node stops; keep its data folder, because too few other nodes have its files");
    else
        err_set(&err, ERR_INTERNAL,
                "the node has not confirmed that all copies are hashed: keep its data folder\n"
                "  hint: see its log, start it if it has stopped, and repeat `testmesh leave`");
    return err.code == ERR_NONE ? CLI_PASSED : verb_fail(&err);
}

int leave_follow(struct http_client *http, const char *token)
{
    struct err err = ERR_INIT;
    struct progress progress = {0};
    owned_answer answer = {0};
    const struct http_request request = {.method = "POST",
                                         .path = "/kill?verify=1",
                                         .token = token,
                                         .take = take_lines,
                                         .take_arg = &progress};
    terminal_init(&progress.screen, stderr);
    int rc = http_expect(http, &request, &answer, &err);
    owned_json *last = progress.last;
    buf_fini(&progress.line);
    terminal_clear(&progress.screen);
    if (rc && !last)
        return verb_fail(&err);
    if (answer.status != 202)
        return print_outcome(&progress);
    /* A worker has no files to hand over, and so reports no progress. */
    puts("the node leaves the mesh and stops when its running modules have finished");
    return CLI_PASSED;
}

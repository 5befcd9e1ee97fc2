/* Splits a shared process's output by test module, at marks of the form "\x1e", token, module
 * number in 8 hex digits, newline. Number 0 means no module. A mark may arrive in pieces, so bytes
 * that could start one stay pending until it is complete or disproved. */
#include "runner/job/outputs.h"

#include "proto/base/mem.h"

#include <stdio.h>
#include <string.h>

#define MARK_START '\x1e'

void outputs_init(struct outputs *self, size_t modules, const char *token)
{
    *self = (struct outputs){.count = modules + 1,
                             .modules = mem_new_array(modules + 1, sizeof *self->modules)};
    snprintf(self->token, sizeof self->token, "%s", token);
    for (size_t i = 0; i < self->count; i++)
        capture_init(&self->modules[i], CAPTURE_HEAD_BYTES, CAPTURE_TAIL_BYTES);
}

void outputs_fini(struct outputs *self)
{
    for (size_t i = 0; i < self->count; i++)
        capture_fini(&self->modules[i]);
    free(self->modules);
    *self = (struct outputs){0};
}

/* Could these bytes be how a mark begins? */
static bool may_be_mark(const struct outputs *self, const char *bytes, size_t len)
{
    size_t token = len - 1 < OUTPUTS_TOKEN_BYTES ? len - 1 : OUTPUTS_TOKEN_BYTES;
    return bytes[0] == MARK_START && memcmp(bytes + 1, self->token, token) == 0;
}

/* Appends to the current module's output, without the newline that pytest prints before each
 * module. */
static void append_output(struct outputs *self, const char *bytes, size_t len)
{
    struct capture *module = &self->modules[self->now];
    size_t skipped = len > 0 && self->now > 0 && module->total_bytes == 0 && bytes[0] == '\n';
    if (len > skipped)
        capture_add(module, bytes + skipped, len - skipped);
}

static void switch_module(struct outputs *self, const char *mark)
{
    char number[9] = {0};
    memcpy(number, mark + 1 + OUTPUTS_TOKEN_BYTES, 8);
    size_t now = strtoul(number, NULL, 16);
    if (now < self->count)
        self->now = now;
}

/* Extends the pending mark, if there is one. Returns the number of bytes consumed. */
static size_t continue_mark(struct outputs *self, const char *bytes, size_t len)
{
    size_t used = 0;
    while (self->pending_len > 0 && used < len) {
        self->pending[self->pending_len++] = bytes[used++];
        if (!may_be_mark(self, self->pending, self->pending_len)) {
            self->pending_len--; /* the last byte may start another mark */
            used--;
            append_output(self, self->pending, self->pending_len);
            self->pending_len = 0;
        } else if (self->pending_len == OUTPUTS_MARK_BYTES) {
            switch_module(self, self->pending);
            self->pending_len = 0;
        }
    }
    return used;
}

void outputs_add(struct outputs *self, const char *bytes, size_t len)
{
    size_t at = continue_mark(self, bytes, len);
    while (at < len) {
        const char *first = memchr(bytes + at, MARK_START, len - at);
        size_t plain = first ? (size_t)(first - bytes) - at : len - at;
        append_output(self, bytes + at, plain);
        at += plain;
        if (first) {
            self->pending[0] = MARK_START;
            self->pending_len = 1;
            at++;
            at += continue_mark(self, bytes + at, len - at);
        }
    }
}

void outputs_append(struct outputs *self, size_t module, const char *bytes, size_t len)
{
    capture_add(&self->modules[module + 1], bytes, len);
}

const struct capture *outputs_of(const struct outputs *self, size_t module)
{
    return &self->modules[module + 1];
}

const struct capture *outputs_outside_modules(const struct outputs *self)
{
    return &self->modules[0];
}

void outputs_drop(struct outputs *self, size_t module)
{
    struct capture *capture = &self->modules[module + 1];
    capture_fini(capture);
    capture_init(capture, CAPTURE_HEAD_BYTES, CAPTURE_TAIL_BYTES);
}

/* Keeps the answers that a project's tools gave to describe.py, in the form in which that script
 * reads them: one line "KEY JSON" for each question. An answer with the field "error" is a
 * failure. */
#include "node/prepare/answers.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

#define REASON_MAX 300

json_t *answers_parse(const struct buf *text)
{
    if (text->len > ANSWERS_BYTES_MAX)
        return NULL;
    owned_json *value = json_in_parse(buf_str(text), text->len, NULL);
    return json_is_object(value) ? steal_ptr(&value) : NULL;
}

json_t *answers_make_error(const char *reason)
{
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key(&out, "error");
    json_out_strn(&out, reason, strnlen(reason, REASON_MAX));
    json_out_close_object(&out);
    return answers_parse(&text);
}

void answers_add(struct answers *self, const char *key, unsigned python, const json_t *answer)
{
    assert(self->count < ANSWERS_MAX && !answers_are_stale(self, python));
    assert(json_is_object(answer));
    struct json_out out;
    buf_printf(&self->lines, "%s ", key);
    json_out_init(&out, &self->lines);
    json_out_value(&out, answer);
    buf_putc(&self->lines, '\n');
    if (json_object_get(answer, "error"))
        buf_printf(&self->unanswered, "%s\n", key);
    self->count++;
    self->python = python;
    self->is_unread = true;
}

bool answers_is_unanswered(const char *unanswered, const char *key)
{
    owned_mem char *lines = mem_printf("\n%s", unanswered ? unanswered : "");
    owned_mem char *line = mem_printf("\n%s\n", key);
    return strstr(lines, line) != NULL;
}

bool answers_agree(const struct answers *self, const char *unanswered)
{
    for (const char *line = buf_str(&self->lines); *line; line += strcspn(line, "\n") + 1) {
        owned_mem char *key = mem_strndup(line, strcspn(line, " "));
        if (answers_is_unanswered(buf_str(&self->unanswered), key) !=
            answers_is_unanswered(unanswered, key))
            return false;
    }
    return true;
}

bool answers_are_stale(const struct answers *self, unsigned python)
{
    return self->count > 0 && self->python != python;
}

bool answers_discard(struct answers *self)
{
    answers_fini(self);
    *self = (struct answers){.discards = self->discards + 1};
    return self->discards < ANSWERS_MAX;
}

void answers_fini(struct answers *self)
{
    buf_fini(&self->lines);
    buf_fini(&self->unanswered);
}

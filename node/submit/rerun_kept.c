#include "node/submit/rerun_kept.h"

#include "proto/base/mem.h"
#include "runner/env/requirements.h"

#include <assert.h>
#include <string.h>

bool rerun_can_keep(const struct doc_plan *plan)
{
    return plan && plan->recipe.line && plan->python && !plan->left_out && !plan->lacks_tools &&
           plan->setup.outcome == OUTCOME_NONE && doc_hash_is_set(&plan->setup.log);
}

static const struct rerun_log *find_log(const struct rerun_logs *self, const struct hash *blob)
{
    for (size_t i = 0; i < self->count; i++)
        if (memcmp(&self->items[i].blob, blob, sizeof *blob) == 0)
            return &self->items[i];
    return NULL;
}

void rerun_logs_init(struct rerun_logs *self, const struct doc *earlier)
{
    assert(earlier->req && !self->items);
    self->items = mem_new_array(earlier->req->project_count + 1, sizeof *self->items);
    for (uint32_t p = 0; p < earlier->req->project_count; p++) {
        const struct doc_plan *plan = doc_plan(earlier, p);
        if (rerun_can_keep(plan) && !find_log(self, &plan->setup.log))
            self->items[self->count++].blob = plan->setup.log;
    }
}

void rerun_logs_take(struct rerun_logs *self, const char *text)
{
    assert(self->read_count < self->count);
    struct rerun_log *log = &self->items[self->read_count++];
    owned_buf versions = BUF_INIT;
    requirements_put_pins(text ? text : "", &versions);
    if (versions.len > 0 && versions.len <= DOC_VERSIONS_MAX)
        log->versions = buf_steal(&versions);
}

void rerun_logs_fini(struct rerun_logs *self)
{
    for (size_t i = 0; i < self->count; i++)
        free(self->items[i].versions);
    free(self->items);
    *self = (struct rerun_logs){0};
}

uint32_t rerun_kept_add(struct rerun_kept *self, const struct rerun_logs *logs,
                        const struct doc_plan *plan)
{
    assert(rerun_can_keep(plan));
    const struct rerun_log *log = find_log(logs, &plan->setup.log);
    if (!log || !log->versions)
        return 0;
    for (uint32_t i = 0; i < self->count; i++) /* equal logs name the same Python */
        if (self->rows[i].versions == log->versions &&
            doc_choices_are_equal(&self->rows[i].choices, &plan->recipe.choices))
            return i + 1;
    if (strlen(log->versions) > DOC_KEPT_BYTES_MAX - self->bytes)
        return 0;
    self->bytes += strlen(log->versions);
    self->rows[self->count++] = (struct doc_kept){
        .choices = plan->recipe.choices, .python = plan->python, .versions = log->versions};
    return (uint32_t)self->count;
}

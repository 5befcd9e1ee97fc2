/* Keeps up to HAND_INS_AT_ONCE submissions running. A submission can end before submit_job_start()
 * returns, so `is_filling` keeps its callback from refilling the slots recursively. */
#include "node/apps/assignments/hand_ins.h"

#include "node/apps/assignments/classes.h"
#include "node/apps/assignments/stages.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <assert.h>

void hand_ins_add(struct hand_ins *self, struct delta *draft_owned, uint64_t files,
                  const char *bundle)
{
    array_append(self->items, self->count, self->capacity,
                 (struct hand_in_item){.draft = *draft_owned, .files = files, .bundle = bundle});
    *draft_owned = (struct delta){0};
}

struct marking hand_ins_marking(const struct hand_ins *self, size_t index)
{
    assert(index >= self->next && index < self->count);
    const struct doc_req *req = self->items[index].draft.req;
    return (struct marking){
        .hand_in = req->hand_in, .state = MARKING_RUNNING, .tree = req->projects[0].tree};
}

void hand_ins_fini(struct hand_ins *self)
{
    for (size_t i = 0; i < HAND_INS_AT_ONCE; i++)
        if (self->slots[i].job)
            submit_job_free(self->slots[i].job);
    for (size_t i = 0; i < self->count; i++)
        delta_fini(&self->items[i].draft);
    free(self->items);
    *self = (struct hand_ins){0};
}

static void note_refusal(struct hand_ins *self, const struct err *why)
{
    if (self->refused++ == 0)
        self->why = *why;
}

static void fill_slots(struct hand_ins *self);

static void on_done(void *arg, const struct submit *submit)
{
    struct hand_in_slot *slot = arg;
    struct hand_in_item *item = &slot->batch->items[slot->item];
    item->is_accepted = submit->outcome.kind == SUBMIT_ACCEPTED;
    if (item->is_accepted)
        classes_notice(slot->batch->backend, submit->outcome.id);
    else
        note_refusal(slot->batch, &submit->outcome.err);
    submit_job_free(steal_ptr(&slot->job));
    if (!slot->batch->is_filling)
        fill_slots(slot->batch);
}

/* Gives the job its own hard link, because the store consumes the path and equal submissions share
 * one file. */
static int link_bundle(struct submit_job *job, const char *bundle, struct err *err)
{
    struct submit_input *input = submit_job_input(job);
    input->draft_bundle = submit_job_archive_path(job, SUBMIT_PROJECTS);
    return link(bundle, input->draft_bundle) ? submit_job_disk_error(err) : 0;
}

/* The assignment is the submitter of all runs, so they share one turn in the fair queue, and
 * students who hand in do not wait for a whole batch. */
static void submit_next(struct hand_ins *self, struct hand_in_slot *slot)
{
    struct err err = ERR_INIT;
    struct hand_in_item *item = &self->items[self->next];
    *slot = (struct hand_in_slot){.batch = self, .item = self->next++};
    if (backend_check_ready(self->backend, &err) == 0)
        slot->job = submit_job_new(self->backend, &err);
    if (slot->job && item->bundle && link_bundle(slot->job, item->bundle, &err))
        submit_job_free(steal_ptr(&slot->job));
    if (!slot->job) {
        note_refusal(self, &err);
        return;
    }
    struct submit_input *input = submit_job_input(slot->job);
    input->kind = SUBMIT_CUSTOM;
    input->stages = hand_in_stages;
    input->draft = item->draft;
    item->draft = (struct delta){0};
    input->who = input->draft.req->hand_in.assignment;
    input->rerun_of = item->files ? item->files : input->draft.req->hand_in.tests;
    submit_job_start(slot->job, 0, on_done, slot);
}

static void fill_slots(struct hand_ins *self)
{
    bool is_busy = false;
    self->is_filling = true;
    for (size_t i = 0; i < HAND_INS_AT_ONCE; i++)
        while (!self->slots[i].job && self->next < self->count)
            submit_next(self, &self->slots[i]);
    self->is_filling = false;
    for (size_t i = 0; i < HAND_INS_AT_ONCE; i++)
        is_busy = is_busy || self->slots[i].job;
    if (!is_busy)
        self->done(self->arg);
}

void hand_ins_start(struct hand_ins *self, struct backend *backend, hand_ins_done_fn *done,
                    void *arg)
{
    self->backend = backend;
    self->done = done;
    self->arg = arg;
    fill_slots(self);
}

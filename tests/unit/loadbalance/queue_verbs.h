/* queue_verbs: the verbs that the stories about the queue are told in. */
#ifndef TESTS_LOADBALANCE_QUEUE_VERBS_H
#define TESTS_LOADBALANCE_QUEUE_VERBS_H

#include "loadbalance/queue.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

/* Time goes on only where a story says so. */
enum { OWNER = 1, A = 10, B = 20, C = 30 };

static struct queue *queue;
static struct queue_out out;
static uint64_t now;
static const struct ballot ballot = {.epoch = 3, .owner = OWNER};

static inline void step(struct queue_event event)
{
    event.now_ms = now;
    queue_step(queue, &event, &out);
}

static inline void peer(uint64_t id, uint32_t slots, uint32_t rtt_us)
{
    step((struct queue_event){
        .kind = QUEUE_PEER, .peer = id, .load = {.slots = slots, .free = slots, .rtt_us = rtt_us}});
}

static inline void evaluation(uint64_t id)
{
    step((struct queue_event){
        .kind = QUEUE_ADD_EVAL, .eval = id, .ballot = ballot, .weight = 1, .timeout_ms = 60000});
}

static inline void project(uint64_t eval, uint32_t p)
{
    step((struct queue_event){.kind = QUEUE_ADD_PROJECT, .eval = eval, .p = p});
}

static inline void modules(uint64_t eval, uint32_t p, const uint32_t *estimates, size_t count)
{
    owned_mem struct queue_module *list = mem_new_array(count + 1, sizeof *list);
    for (size_t i = 0; i < count; i++)
        list[i] = (struct queue_module){
            .m = (uint32_t)i, .estimate_ms = estimates[i], .is_measured = true};
    step((struct queue_event){
        .kind = QUEUE_ADD_MODULES, .eval = eval, .p = p, .modules = list, .module_count = count});
}

static const uint32_t all_ready[] = {0, 1, 2, 3};

static inline void says(uint64_t id, const struct wire_msg *msg)
{
    step((struct queue_event){.kind = QUEUE_MESSAGE, .peer = id, .msg = msg});
}

static inline void claim_with(uint64_t id, struct wire_claim claim)
{
    claim.fence = ballot;
    says(id, &(struct wire_msg){.kind = WIRE_CLAIM, .claim = claim});
}

static inline void claim(uint64_t id, uint64_t eval, uint8_t slots)
{
    claim_with(id, (struct wire_claim){.eid = eval,
                                       .slots = slots,
                                       .ready = all_ready,
                                       .ready_count = countof(all_ready)});
}

static inline void claim_chore(uint64_t id, uint64_t eval, const uint32_t *ready, size_t count)
{
    claim_with(id, (struct wire_claim){
                       .eid = eval, .slots = 1, .chores = 1, .ready = ready, .ready_count = count});
}

static inline void refuses(uint64_t id, struct work work)
{
    struct wire_ref ref = {.p = work.p, .m = work.m, .n = work.n};
    says(id, &(struct wire_msg){.kind = WIRE_REFUSE,
                                .refuse = {.eid = work.eval,
                                           .fence = work.ballot,
                                           .why = WORK_FULL,
                                           .work = &ref,
                                           .work_count = 1}});
}

static inline void ends(uint64_t id, struct work work, enum work_end end, enum blame blame)
{
    step((struct queue_event){
        .kind = QUEUE_ENDED, .peer = id, .ending = {.work = work, .end = end, .blame = blame}});
}

static inline void prepared(uint64_t id, struct work chore, uint32_t took_ms)
{
    step((struct queue_event){.kind = QUEUE_ENDED,
                              .peer = id,
                              .ending = {.work = chore, .end = WORK_DONE, .took_ms = took_ms}});
}

static inline void begins(uint64_t id, struct work work)
{
    step((struct queue_event){.kind = QUEUE_BEGUN, .peer = id, .work = work});
}

static inline void over(struct work work)
{
    step((struct queue_event){
        .kind = QUEUE_MODULE_OVER, .eval = work.eval, .p = work.p, .m = work.m});
}

static inline void lost(uint64_t id, enum queue_loss loss)
{
    step((struct queue_event){.kind = QUEUE_PEER_LOST, .peer = id, .loss = loss});
}

static inline void passes(uint64_t ms)
{
    for (uint64_t end = now + ms; now < end;) {
        uint64_t next = queue_deadline(queue);
        now = next > now && next < end ? next : now + 1 > end ? end : now + 1;
        if (next <= now)
            step((struct queue_event){.kind = QUEUE_TICK});
    }
}

static inline const struct outbox_msg *said(enum wire_kind kind)
{
    for (size_t i = 0; i < out.said.count; i++)
        if (out.said.list[i].msg.kind == kind)
            return &out.said.list[i];
    return NULL;
}

static inline size_t count_said(enum wire_kind kind)
{
    size_t count = 0;
    for (size_t i = 0; i < out.said.count; i++)
        count += out.said.list[i].msg.kind == kind;
    return count;
}

/* As the answer to a claim that got nothing says. */
static inline uint32_t still_queued(void)
{
    assert_non_null(said(WIRE_NOWORK));
    return said(WIRE_NOWORK)->msg.nowork.queued;
}

static inline const struct queue_gave_up *gave_up(void)
{
    return out.gave_up_count > 0 ? out.gave_up : NULL;
}

static inline size_t assigned_count(void)
{
    const struct outbox_msg *assign = said(WIRE_ASSIGN);
    return assign ? assign->msg.assign.work_count : 0;
}

static inline struct work assigned(size_t index)
{
    assert_true(index < assigned_count());
    const struct wire_assign *assign = &said(WIRE_ASSIGN)->msg.assign;
    const struct wire_job_ref *job = &assign->work[index];
    return (struct work){
        .eval = assign->eid, .p = job->p, .m = job->m, .n = job->n, .ballot = assign->fence};
}

static inline int given_a_queue(void **unused)
{
    (void)unused;
    now = 1000;
    queue = queue_new(&(struct queue_config){.self = OWNER, .seed = 1, .prepare_ms = 1000});
    return 0;
}

static inline int queue_ends(void **unused)
{
    (void)unused;
    queue_free(queue);
    queue_out_fini(&out);
    return 0;
}

static inline void given_modules(const uint32_t *estimates, size_t count)
{
    evaluation(1);
    project(1, 0);
    modules(1, 0, estimates, count);
}

static inline void beat(uint64_t id, const struct work *works, size_t count, enum work_phase phase)
{
    struct wire_running running[4] = {0};
    for (size_t i = 0; i < count; i++)
        running[i] = (struct wire_running){.work = works[i], .phase = (uint8_t)phase};
    says(id, &(struct wire_msg){.kind = WIRE_BEAT,
                                .beat = {.running = running, .running_count = count}});
}

#define TOLD(story) cmocka_unit_test_setup_teardown(story, given_a_queue, queue_ends)

#endif

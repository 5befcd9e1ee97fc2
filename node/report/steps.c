/* Each object has a finished `message`, so that all clients use the same words. */
#include "node/report/steps.h"

#include "proto/base/mem.h"
#include "proto/base/message.h"

static const char *const step_names[WORK_STEPS] = {
    [WORK_CLONING] = "cloning",
    [WORK_INSTALLING] = "installing",
    [WORK_BUILDING] = "building",
    [WORK_COLLECTING] = "collecting",
    [WORK_AWAITING_MAJORITY] = "waiting for replicas",
    [WORK_AWAITING_SLOT] = "waiting for a slot",
    [WORK_AWAITING_INSTALLER] = "installing",
};

static const enum message waits[WORK_STEPS] = {
    [WORK_AWAITING_MAJORITY] = MESSAGE_AWAITS_REPLICAS,
    [WORK_AWAITING_CHORE] = MESSAGE_AWAITS_PREPARATION,
    [WORK_AWAITING_INSTALLER] = MESSAGE_AWAITS_INSTALLER,
    [WORK_AWAITING_SLOT] = MESSAGE_AWAITS_SLOT,
};

/* Returns owned, or NULL if the evaluation does not wait. */
static char *explain_wait(const struct host_live *live)
{
    if (live->step == WORK_AWAITING_MAJORITY)
        return mem_strdup("waiting for replicas: nodes that keep this evaluation are missing");
    if (live->step == WORK_AWAITING_INSTALLER)
        return mem_strdup("waiting for an installer: all are busy with other projects");
    if (live->step == WORK_AWAITING_CHORE)
        return mem_strdup("waiting to be prepared: the nodes are preparing other projects");
    if (live->step != WORK_AWAITING_SLOT)
        return NULL;
    if (live->slots.total == 0)
        return mem_strdup("waiting for a slot: no node of the mesh has any");
    return mem_printf("waiting for a slot: %u of %u %s busy", live->slots.busy, live->slots.total,
                      live->slots.busy == 1 ? "is" : "are");
}

static void put_wait(struct json_out *out, const struct host_live *live)
{
    owned_mem char *message = explain_wait(live);
    if (!message)
        return;
    json_out_key_object(out, "wait");
    json_out_key_str(out, "code", message_code(waits[live->step]));
    if (live->step == WORK_AWAITING_SLOT) {
        json_out_key_uint(out, "busy", live->slots.busy);
        json_out_key_uint(out, "slots", live->slots.total);
    }
    json_out_key_str(out, "message", message);
    json_out_close_object(out);
}

/* Writes "projects", with the waiting ones last, and appends the same in words to `message`. */
static void put_counts(struct json_out *out, const uint32_t *counts, struct buf *message)
{
    static const enum work_step order[] = {WORK_CLONING, WORK_INSTALLING, WORK_BUILDING,
                                           WORK_COLLECTING, WORK_NO_STEP};
    json_out_key_object(out, "projects");
    for (size_t i = 0; i < countof(order); i++) {
        const char *name = order[i] == WORK_NO_STEP ? "waiting" : step_names[order[i]];
        if (counts[order[i]] == 0)
            continue;
        json_out_key_uint(out, name, counts[order[i]]);
        buf_printf(message, "%s%u %s", message->len > 0 ? ", " : "projects: ", counts[order[i]],
                   name);
    }
    json_out_close_object(out);
}

/* Writes the slow step or import, and appends the same in words to `message`. */
static void put_activity(struct json_out *out, const struct host_live *live, struct buf *message)
{
    const struct work_activity *activity = &live->preparation.activity;
    const char *step = activity->step < WORK_STEPS ? step_names[activity->step] : NULL;
    json_out_key_str(out, "node", live->slow_node);
    json_out_key_uint(out, "seconds", activity->seconds);
    if (*activity->line)
        json_out_key_str(out, activity->is_import ? "importing" : "line", activity->line);
    if (activity->is_import)
        buf_printf(message, "importing %s", activity->line);
    else
        buf_puts(message, step ? step : "preparing");
    buf_printf(message, " on %s for %u s", live->slow_node, activity->seconds);
    if (*activity->line && !activity->is_import)
        buf_printf(message, ": %s", activity->line);
}

static void put_preparation(struct json_out *out, const struct summary *summary,
                            const struct host_live *live)
{
    const struct work_preparation *preparation = &live->preparation;
    bool is_slow = live->slow_node && preparation->p < summary->project_count;
    bool has_counts = false;
    for (size_t i = 0; i < countof(preparation->counts); i++)
        has_counts |= preparation->counts[i] > 0 && summary->project_count > 1;
    if (!is_slow && !has_counts)
        return;
    owned_buf message = BUF_INIT;
    json_out_key_object(out, "preparation");
    if (has_counts)
        put_counts(out, preparation->counts, &message);
    if (is_slow && summary->project_count > 1) {
        const char *name = summary->projects[preparation->p].name;
        json_out_key_str(out, "project", name);
        buf_printf(&message, "%s%s: ", has_counts ? "; " : "", name);
    }
    if (is_slow)
        put_activity(out, live, &message);
    json_out_key_str(out, "message", buf_str(&message));
    json_out_close_object(out);
}

void steps_put(struct json_out *out, const struct summary *summary, const struct host_live *live)
{
    if (step_names[live->step])
        json_out_key_str(out, "step", step_names[live->step]);
    put_wait(out, live);
    put_preparation(out, summary, live);
}

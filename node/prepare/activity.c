/* Finds the one line of a slow step, in the pending operation of a preparation. */
#include "node/prepare/activity.h"

#include "node/prepare/prepare_work.h"
#include "proto/base/clock.h"
#include "proto/base/utf8.h"
#include "runner/child/capture.h"

#include <string.h>

/* Secrets must have been removed, because a mask would miss one that is cut here. */
static void set_line(struct work_activity *out, const struct buf *text)
{
    owned_buf line = BUF_INIT;
    utf8_repair(buf_str(text), strcspn(buf_str(text), "\n"), WORK_LINE_MAX, &line);
    for (size_t i = 0; i < line.len; i++)
        out->line[i] =
            (unsigned char)line.data[i] < ' ' || line.data[i] == 0x7f ? ' ' : line.data[i];
    out->line[line.len] = '\0';
}

bool activity_find_import(const struct job *job, const struct variables *secrets,
                          struct work_activity *out)
{
    uint64_t took_ms = 0;
    const char *path = job ? job_find_import(job, &took_ms) : NULL;
    if (!path || took_ms < ACTIVITY_SLOW_IMPORT_MS)
        return false;
    owned_buf text = BUF_INIT;
    buf_puts(&text, path);
    variables_mask(secrets, &text);
    *out = (struct work_activity){.is_import = true, .seconds = (uint32_t)(took_ms / 1000)};
    set_line(out, &text);
    return true;
}

static void put_line(const struct prepare_work *work, const char *title, struct buf *out)
{
    if (work->operation.ticket) {
        env_put_activity(work->operation.ticket, out);
    } else if (work->operation.job && title) {
        capture_last_line(job_printed(work->operation.job, 0), out);
        if (out->len == 0)
            buf_puts(out, title);
    } else if (work->state == PREPARE_DUE && !work->is_waiting && work->failure.message) {
        buf_printf(out, "waiting to try again: %s", work->failure.message);
    }
}

bool activity_find_slow_step(const struct prepare_work *work, const char *title,
                             struct work_activity *out)
{
    uint64_t took_ms = clock_mono_ms() - work->step_ms;
    if (took_ms < ACTIVITY_SLOW_STEP_MS)
        return false;
    if (!activity_find_import(work->operation.job, &work->secrets, out)) {
        owned_buf line = BUF_INIT;
        owned_buf redacted = BUF_INIT;
        if (work->secrets.len == 0)
            put_line(work, title, &line);
        env_store_redact(work->host->config.envs, buf_str(&line), &redacted);
        *out = (struct work_activity){.seconds = (uint32_t)(took_ms / 1000)};
        set_line(out, &redacted);
    }
    out->step = (uint8_t)work->reported_step;
    return true;
}

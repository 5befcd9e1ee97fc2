/* A stream of packets (two bytes of length before each), as a hostile job could send it: the
 * verdict must hold what it promises whatever comes. Of a given module, an empty packet is the end
 * of one process. */
#include "proto/base/json.h"
#include "runner/job/engine.h"
#include "runner/job/wire.h"

#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void expect(bool ok)
{
    if (!ok)
        abort();
}

static uint32_t sum(const struct job_counts *counts)
{
    return counts->passed + counts->failed + counts->errors + counts->skipped + counts->xfailed +
           counts->xpassed;
}

/* Each line is JSON that a strict reader takes. */
static uint32_t check_lines(const struct buf *cases)
{
    uint32_t lines = 0;
    const char *at = buf_str(cases);
    for (const char *end; (end = strchr(at, '\n')); at = end + 1, lines++) {
        struct err err = ERR_INIT;
        owned_json *line = json_in_parse(at, (size_t)(end - at), &err);
        expect(line && json_in_str(line, "test", NULL) && json_in_str(line, "outcome", NULL));
    }
    return lines;
}

/* No test counts twice, nor for a function that the module does not have. */
static void check_functions(const struct verdict *verdict, const struct job_counts *counts)
{
    uint64_t good = 0, bad = 0;
    for (size_t i = 0; i < verdict->function_count; i++) {
        good += verdict->sums[i].good;
        bad += verdict->sums[i].bad;
        const struct credit *credit = &verdict->sums[i].credit;
        expect(credit->points >= 0 && credit->points == credit_clamp(credit->points) &&
               credit->earned == credit_clamp(credit->earned) && credit->visibility < VISIBILITIES);
        expect(i == 0 || verdict->sums[i - 1].id < verdict->sums[i].id);
    }
    expect(good <= (uint64_t)counts->passed + counts->xpassed);
    expect(bad <= (uint64_t)counts->failed + counts->errors);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct job_points points[] = {{.test = "test_*", .milli = 2},
                                               {.marker = "slow", .milli = 1}};
    static const struct job_given given = {.points = points, .point_count = 2, .has_credit = true};
    struct verdict verdict;
    struct verdict_result result;
    struct buf cases = BUF_INIT;
    struct cursor_text words;
    if (wire_decode_preload(&words, data, size))
        expect(words.len <= WIRE_PRELOAD_MAX && !memchr(words.data, 0, words.len));
    if (size < 1)
        return 0;
    verdict_init(&verdict, (enum job_kind)(data[0] % 4), "test_a.py");
    verdict.given = verdict.kind == JOB_RUN && data[0] & 8 ? &given : NULL;
    verdict.is_mirror = !verdict.given && data[0] & 16;
    for (size_t at = 1; at + 2 <= size;) {
        size_t len = (size_t)data[at] << 8 | data[at + 1];
        at += 2;
        len = len < size - at ? len : size - at;
        struct job_end died = {.wait_status = data[0] >> 4, .late_ms = data[0] & 4};
        if (len > 0 || !verdict.given)
            verdict_take(&verdict, data + at, len);
        else if (!verdict_next(&verdict, &died))
            break;
        at += len;
    }
    struct job_end end = {.wait_status = data[0] >> 4, .foreign_record = data[0] & 4};
    bool clean = verdict.ended && !verdict.tampered && !end.foreign_record;
    verdict_conclude(&verdict, &end, "words", &cases, &result);
    if (verdict.kind == JOB_RUN && result.outcome == OUTCOME_PASSED)
        expect(clean && result.counts.failed == 0 && result.counts.errors == 0 &&
               sum(&result.counts) > result.counts.skipped);
    if (verdict.given)
        check_functions(&verdict, &result.counts);
    expect(check_lines(&cases) == sum(&result.counts));
    expect(result.outcome != OUTCOME_LOST || result.blame == BLAME_CLUSTER);
    verdict_fini(&verdict);
    buf_fini(&cases);
    return 0;
}

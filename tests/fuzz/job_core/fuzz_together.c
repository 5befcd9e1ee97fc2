/* A stream of packets (two bytes of length before each) of a process that runs three modules; then
 * the first one's verdict is joined with the second one's, as if that had been its run alone. */
#include "proto/base/json.h"
#include "runner/job/engine.h"
#include "runner/job/together.h"

#include <stdlib.h>

#define MODULES 3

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

static void check(struct verdict *verdict, const struct job_end *end)
{
    struct verdict_result result;
    owned_buf cases = BUF_INIT;
    uint32_t lines = 0;
    bool is_good = verdict_is_good(verdict);
    verdict_conclude(verdict, end, "words", &cases, &result);
    for (size_t i = 0; i < cases.len; i++)
        lines += (i == 0 || cases.data[i - 1] == '\n') && cases.data[i] != '#'; /* no warning */
    expect(lines == sum(&result.counts));
    if (is_good && end->struck == JOB_LIMIT_NONE)
        expect(result.counts.failed == 0 && result.counts.errors == 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const paths[MODULES] = {"a.py", "b.py", "c.py"};
    static const struct job_given given = {0};
    struct together together;
    struct verdict process;
    if (size < 1)
        return 0;
    together_init(&together, paths, MODULES, data[0] & 2 ? &given : NULL);
    verdict_init(&process, JOB_TOGETHER, NULL);
    process.together = &together;
    for (size_t at = 1; at + 2 <= size;) {
        size_t len = (size_t)data[at] << 8 | data[at + 1];
        at += 2;
        len = len < size - at ? len : size - at;
        verdict_take(&process, data + at, len);
        at += len;
    }
    expect(together.now <= MODULES && together.over_count <= MODULES);
    struct job_end end = {.struck = data[0] & 1 ? JOB_LIMIT_WALL : JOB_LIMIT_NONE};
    verdict_join(&together.modules[1].verdict, &together.modules[0].verdict, &end);
    check(&together.modules[1].verdict, &end);
    struct verdict_fault fault = {0};
    verdict_take_fault(&process, &end, "words", &fault);
    expect(fault.text[0] == '\0' || fault.exit_code != 0);
    end = together_end(&together, 2, &process, &end);
    check(&together.modules[2].verdict, &end);
    verdict_fini(&process);
    together_fini(&together);
    return 0;
}

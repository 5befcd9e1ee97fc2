/* What a hostile batch could say of itself: whatever is taken is within its rounds, and its texts
 * are JSON. The first byte says how the batch ended. */
#include "node/prepare/search_report.h"
#include "proto/base/json.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void expect(bool ok)
{
    if (!ok)
        abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct doc_search search = {.rounds = 100, .seed = 1001, .size = 30};
    static const struct search_batch batch = {&search, 11, 20};
    struct err err = ERR_INIT;
    struct search_report report;
    if (size == 0)
        return 0;
    struct verdict_result verdict = {.outcome = data[0] % 2 ? OUTCOME_PASSED : OUTCOME_CRASHED};
    owned_buf blob = BUF_INIT;
    buf_append(&blob, data + 1, size - 1);
    if (search_report_read(&report, &batch, &verdict, &blob, &err) == 0) {
        expect(report.passed <= 10);
        expect(report.has_found || report.passed == 10);
    }
    if (report.has_found && err.code == ERR_NONE) {
        owned_json *texts = json_in_parse(buf_str(&report.texts), report.texts.len, &err);
        expect(json_is_object(texts));
        expect(report.found.first_seed >= 1011 && report.found.first_seed <= 1020);
        expect(report.found.verdict && report.found.program);
    }
    search_report_fini(&report);
    return 0;
}

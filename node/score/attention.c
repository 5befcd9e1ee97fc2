/* Derives the words that lead the status of an evaluation whose marks need attention. */
#include "node/score/attention.h"

#include <inttypes.h>

bool attention_lacks_mark(const struct summary *summary, const struct summary_project *project)
{
    return summary->status == SUMMARY_DONE && !project->has_nota && !project->adjustment;
}

struct attention attention_of(const struct summary *summary)
{
    struct attention self = {.is_withheld = summary->withheld != NULL,
                             .is_provisional = summary->degraded};
    for (size_t p = 0; p < summary->project_count; p++) {
        self.unmarked += attention_lacks_mark(summary, &summary->projects[p]);
        self.handed_back += summary->projects[p].elsewhere;
    }
    return self;
}

void attention_put(struct attention self, struct json_out *out)
{
    owned_buf text = BUF_INIT;
    if (self.is_withheld)
        buf_puts(&text, "marks withheld");
    else if (self.unmarked > 0)
        buf_printf(&text, "%zu without a mark", self.unmarked);
    else if (self.handed_back > 0)
        buf_printf(&text, "%" PRIu64 " handed back", self.handed_back);
    if (self.is_provisional)
        buf_puts(&text, text.len > 0 ? ", provisional" : "provisional");
    if (text.len > 0)
        json_out_key_str(out, "attention", buf_str(&text));
}

/* Derives the words that lead the status of an evaluation whose marks need attention. */
#include "node/score/attention.h"

struct attention attention_of(const struct summary *summary)
{
    struct attention self = {.is_withheld = summary->withheld != NULL,
                             .is_provisional = summary->degraded};
    for (size_t p = 0; summary->status == SUMMARY_DONE && p < summary->project_count; p++)
        self.unmarked += !summary->projects[p].has_nota && !summary->projects[p].adjustment;
    return self;
}

void attention_put(struct attention self, struct json_out *out)
{
    owned_buf text = BUF_INIT;
    if (self.is_withheld)
        buf_puts(&text, "marks withheld");
    else if (self.unmarked > 0)
        buf_printf(&text, "%zu without a mark", self.unmarked);
    if (self.is_provisional)
        buf_puts(&text, text.len > 0 ? ", provisional" : "provisional");
    if (text.len > 0)
        json_out_key_str(out, "attention", buf_str(&text));
}

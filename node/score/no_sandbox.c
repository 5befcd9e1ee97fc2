#include "node/score/no_sandbox.h"

#include <string.h>

bool no_sandbox_in(const struct doc *doc)
{
    for (uint32_t p = 0; doc->req != NULL && p < doc->req->project_count; p++) {
        const struct doc_plan *plan = doc_plan(doc, p);
        for (uint32_t m = 0; plan != NULL && m < plan->module_count; m++) {
            const struct doc_rec *rec = doc_counted(doc, p, m);
            if (rec != NULL && rec->real && rec->tier == 0)
                return true;
        }
    }
    return false;
}

struct summary_warning *no_sandbox_find(const struct summary *summary)
{
    for (size_t i = 0; i < summary->warning_count; i++)
        if (strcmp(summary->warnings[i].kind, NO_SANDBOX_KIND) == 0)
            return &summary->warnings[i];
    return NULL;
}

void no_sandbox_put(struct json_out *out)
{
    json_out_key(out, "warnings");
    json_out_open_array(out);
    json_out_open_object(out);
    json_out_key_str(out, "kind", NO_SANDBOX_KIND);
    json_out_key_str(out, "path", "");
    json_out_key_str(out, "why", NO_SANDBOX_WHY);
    json_out_close_object(out);
    json_out_close_array(out);
}

/* A plan stores the codes of its notes. The caveats on dates and repeats follow from fields that
 * plans and results have anyway. */
#include "node/score/caveats.h"

#include "node/score/as_of.h"
#include "proto/base/message.h"
#include "proto/base/repeats.h"

#define PATHS_NAMED 3

enum { ALONE, IN_ORDER, LOAD, OTHER, REPEAT_SENTENCES };
static const char *const sentences[REPEAT_SENTENCES] = {
    [ALONE] = "had a failure among other modules, which passed in a run alone",
    [IN_ORDER] = "had a failure that passed in a run in order, after the earlier modules",
    [LOAD] = "had a failure on a busy machine, which passed in a repeat",
    [OTHER] = "had a failure that passed in a repeat",
};

struct listing {
    const struct summary_project *project;
    struct json_out *out; /* NULL if the caveats are only counted */
    size_t count;
};

const char *caveats_explain_repeat(const struct summary *summary,
                                   const struct summary_module *module)
{
    const struct doc_rec *rec = module->rec;
    if (!summary->knows_caveats || !rec)
        return NULL;
    bool is_green = rec->outcome == OUTCOME_PASSED || rec->outcome == OUTCOME_SKIPPED;
    bool has_recovered = is_green && (rec->repeat_changed || rec->repeated);
    if (rec->only_alone > 0 || (has_recovered && rec->repeats == REPEAT_ALONE))
        return sentences[ALONE];
    if ((rec->repeats & REPEAT_IN_ORDER) && (has_recovered || rec->only_together > 0))
        return sentences[IN_ORDER];
    if (has_recovered && (rec->repeats & REPEAT_LOAD))
        return sentences[LOAD];
    return has_recovered ? sentences[OTHER] : NULL;
}

static void add_if_caveat(struct listing *self, enum message message, const char *text)
{
    if (!message_is_caveat(message))
        return;
    self->count++;
    if (!self->out)
        return;
    json_out_open_object(self->out);
    json_out_key_str(self->out, "project", self->project->name);
    json_out_key_str(self->out, "code", message_code(message));
    json_out_key_str(self->out, "why", text);
    json_out_close_object(self->out);
}

/* One caveat stands for all modules with this sentence, because they usually share a cause. */
static void add_repeats(struct listing *self, const struct summary *summary, const char *sentence)
{
    owned_buf text = BUF_INIT;
    size_t count = 0;
    for (size_t m = 0; m < self->project->module_count; m++) {
        const struct summary_module *module = &summary->modules[self->project->first_module + m];
        if (caveats_explain_repeat(summary, module) == sentence && count++ < PATHS_NAMED)
            buf_printf(&text, "%s%s", text.len > 0 ? ", " : "", module->path);
    }
    if (count == 0)
        return;
    if (count > PATHS_NAMED)
        buf_printf(&text, " and %zu more", count - PATHS_NAMED);
    buf_printf(&text, " %s%s", sentence,
               count > PATHS_NAMED ? "; `testmesh tests --flaky` lists them" : "");
    add_if_caveat(self, MESSAGE_PASSED_IN_REPEAT, buf_str(&text));
}

static size_t list_caveats(const struct summary *summary, const struct summary_project *project,
                           struct json_out *out)
{
    struct listing self = {.project = project, .out = out};
    for (size_t i = 0; i < project->note_count && i < project->note_codes.count; i++)
        add_if_caveat(&self, message_identify(project->note_codes.items[i], NULL),
                      project->notes[i]);
    owned_buf date_note = BUF_INIT;
    enum message of_date = as_of_put_note(project, &date_note);
    add_if_caveat(&self, of_date, buf_str(&date_note));
    for (size_t i = 0; i < REPEAT_SENTENCES; i++)
        add_repeats(&self, summary, sentences[i]);
    return self.count;
}

size_t caveats_count(const struct summary *summary, const struct summary_project *project)
{
    return summary->knows_caveats ? list_caveats(summary, project, NULL) : 0;
}

void caveats_put(const struct summary *summary, const struct summary_project *project,
                 struct json_out *out)
{
    if (!summary->knows_caveats)
        return;
    if (!project && summary->status < SUMMARY_DONE) { /* each event would repeat the whole list */
        json_out_key_str(out, "caveats", NULL);
        return;
    }
    json_out_key_array(out, "caveats");
    for (size_t p = 0; p < (project ? 1 : summary->project_count); p++)
        (void)list_caveats(summary, project ? project : &summary->projects[p], out);
    json_out_close_array(out);
}

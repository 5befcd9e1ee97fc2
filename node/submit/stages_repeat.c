/* The stages that refuse a new evaluation if it repeats a class with adjustments or points. Its
 * name would then stand for marks that lack them. The class's latest evaluation is compared with
 * the upload, and so is its first, whose submissions may have been replaced since. */
#include "node/submit/stages.h"

#include "node/submit/rerun_match.h"
#include "proto/base/mem.h"

#include <string.h>

/* Adds one to the count of the project's files in `counts`. */
static void count_version(json_t *counts, const struct doc_project *project)
{
    char hex[HASH_HEX];
    int64_t count = json_in_int(counts, hash_hex(&project->tree, hex), 0) + 1;
    json_object_set_new(counts, hex, json_integer(count));
}

/* An untouched starter may be the same every week. It passes no test, or it fails some and several
 * students have it. `holders` counts the students who have each version. */
static bool may_be_starter(const struct doc *doc, uint32_t p, const json_t *holders)
{
    char hex[HASH_HEX];
    const struct doc_plan *plan = doc_plan(doc, p);
    bool passes = false, fails = false;
    for (uint32_t m = 0; plan && m < plan->module_count; m++) {
        const struct doc_rec *rec = doc_counted(doc, p, m);
        passes |= rec && rec->tally.passed > 0;
        fails |= !rec || rec->tally.failed + rec->tally.errors > 0;
    }
    return !passes ||
           (fails && json_in_int(holders, hash_hex(&doc->req->projects[p].tree, hex), 0) > 1);
}

/* Returns a project of `doc` that its student has sent again unchanged, or NULL. Possible starters
 * count only if their versions outnumber the students with other work. */
static const struct doc_project *find_repeated(const struct doc *doc, const struct doc_req *sent)
{
    const struct doc_project *earlier = doc->req->projects, *found = NULL;
    owned_mem size_t *earlier_of = mem_new_array(sent->project_count + 1, sizeof *earlier_of);
    owned_json *holders = json_object();
    owned_json *repeated = json_object();
    size_t others = doc_student_count(doc->req);
    (void)rerun_match(doc->req, sent, NULL, earlier_of, NULL);
    for (size_t p = 0; p < others; p++)
        count_version(holders, &earlier[p]);
    others = others < sent->project_count ? others : sent->project_count;
    for (size_t i = 0; i < sent->project_count; i++) {
        const struct doc_project *project = &sent->projects[i];
        size_t p = earlier_of[i];
        if (p == RERUN_UNMATCHED ||
            memcmp(&project->tree, &earlier[p].tree, sizeof project->tree) != 0)
            continue;
        others--;
        if (!doc_hash_is_set(&project->tree) || project->bytes == 0)
            continue;
        if (!may_be_starter(doc, (uint32_t)p, holders))
            return &earlier[p];
        count_version(repeated, project);
        found = &earlier[p];
    }
    return json_object_size(repeated) > others ? found : NULL;
}

static int list_marked(struct submit *self, const struct submit_facts *facts,
                       struct submit_effect *out, struct err *err)
{
    const struct submit_input *input = &self->input;
    /* `pytest --mesh` sends this layout. It marks nobody, and has no --force. */
    bool is_checkout =
        input->options.layout == INTAKE_LAYOUT_WHOLE && !input->has_archive[SUBMIT_TESTS];
    (void)out;
    (void)err;
    if (facts->list_marked && !input->is_forced && !is_checkout)
        facts->list_marked(facts->order_arg, &input->viewer, submit_request_name(input),
                           &self->marked);
    return 0;
}

const struct submit_stage submit_stage_list_marked = {.begin = list_marked};

static int request_marked(struct submit *self, const struct submit_facts *facts,
                          struct submit_effect *out, struct err *err)
{
    size_t at = self->marked_read / 2;
    (void)facts;
    (void)err;
    if (at < self->marked.count)
        *out = (struct submit_effect){.kind = SUBMIT_ASK,
                                      .id = self->marked_read % 2 ? self->marked.items[at].first
                                                                  : self->marked.items[at].latest};
    return 0;
}

static int compare_marked(struct submit *self, const struct submit_event *event,
                          const struct submit_facts *facts, struct err *err)
{
    char id[ID_EVAL_TEXT];
    size_t at = self->marked_read / 2;
    uint64_t latest = self->marked.items[at].latest;
    (void)facts;
    self->marked_read += latest == self->marked.items[at].first ? 2 : 1;
    struct access_subject subject =
        event->doc ? access_subject_of(event->doc) : (struct access_subject){0};
    if (!event->doc || !event->doc->req ||
        !access_allows(&self->input.viewer, ACCESS_READ, &subject))
        return SUBMIT_STAGE_AGAIN;
    owned_mem struct doc_project *projects = submit_request_projects(self);
    const struct doc_req sent = {.projects = projects,
                                 .project_count = self->unpacked[SUBMIT_PROJECTS].project_count};
    const struct doc_project *repeated = find_repeated(event->doc, &sent);
    if (!repeated)
        return SUBMIT_STAGE_AGAIN;
    return err_refuse(err, ERR_CONFLICT, "slip",
                      "the class \"%.100s\" has adjustments or points, which a new run would lack, "
                      "and this upload repeats its submission of %.100s; use `testmesh rerun %s` "
                      "with --changed or --tests, or choose another name",
                      submit_request_name(&self->input),
                      repeated->student.name ? repeated->student.name : repeated->name,
                      id_eval_format(latest, id));
}

const struct submit_stage submit_stage_read_marked = {request_marked, compare_marked};

/* The stages that compare the merged request of a class's rerun with the other evaluations of that
 * class (series.h). They read none if it continues from the latest. */
#include "node/submit/stages.h"

static int list_series(struct submit *self, const struct submit_facts *facts,
                       struct submit_effect *out, struct err *err)
{
    const struct doc_req *req = self->delta.req;
    struct series *series = &self->series;
    (void)out;
    (void)err;
    if (self->input.is_forced || !facts->list_series ||
        !(doc_has_given_tests(req) || doc_student_count(req) > 1))
        return 0;
    size_t count = facts->list_series(facts->order_arg, req->origin ? req->origin : req->rerun_of,
                                      series->ids);
    series->count = series->ids[0] != req->rerun_of ? count : 0;
    return 0;
}

const struct submit_stage submit_stage_list_series = {.begin = list_series};

static int request_oldest(struct submit *self, const struct submit_facts *facts,
                          struct submit_effect *out, struct err *err)
{
    (void)facts;
    (void)err;
    if (self->series.count > 0)
        *out = (struct submit_effect){.kind = SUBMIT_ASK,
                                      .id = self->series.ids[--self->series.count]};
    return 0;
}

static int add_to_series(struct submit *self, const struct submit_event *event,
                         const struct submit_facts *facts, struct err *err)
{
    (void)facts;
    struct access_subject subject =
        event->doc ? access_subject_of(event->doc) : (struct access_subject){0};
    if (event->doc && event->doc->req && access_allows(&self->input.viewer, ACCESS_READ, &subject))
        series_add(&self->series, event->doc);
    if (self->series.count > 0)
        return SUBMIT_STAGE_AGAIN;
    return series_check(&self->series, self->delta.req, err);
}

const struct submit_stage submit_stage_read_series = {request_oldest, add_to_series};

/* The stages by which new tests inherit settings from the tests that they replace
 * (runner/intake/given/inherit.h). They do nothing unless an earlier stage has set `base`. */
#include "node/submit/stages.h"

#include "proto/base/mem.h"

int submit_refuse_inheriting(const struct submit *self, struct err *err)
{
    return err_refuse(err, ERR_UNAVAILABLE,
                      self->input.assignment ? "assignment-on-its-way" : "unavailable",
                      "this node cannot get the previous tests, whose settings the new ones would "
                      "inherit; try again, or " GIVEN_SEND_HIDDEN);
}

static int fetch_previous(struct submit *self, const struct submit_facts *facts,
                          struct submit_effect *out, struct err *err)
{
    (void)facts;
    (void)err;
    if (!doc_hash_is_set(&self->base))
        return 0;
    self->bundles = mem_resize(self->bundles, 1, sizeof *self->bundles);
    self->bundles[0] = (struct submit_bundle){.hash = self->base};
    *out = (struct submit_effect){
        .kind = SUBMIT_FETCH, .id = self->base_id, .bundles = self->bundles, .bundle_count = 1};
    return 0;
}

static int on_fetched(struct submit *self, const struct submit_event *event,
                      const struct submit_facts *facts, struct err *err)
{
    (void)facts;
    return event->err || event->missing ? submit_refuse_inheriting(self, err) : 0;
}

const struct submit_stage submit_stage_fetch_previous = {fetch_previous, on_fetched};

static int unpack_again(struct submit *self, const struct submit_facts *facts,
                        struct submit_effect *out, struct err *err)
{
    (void)facts;
    (void)err;
    if (doc_hash_is_set(&self->base))
        *out = (struct submit_effect){.kind = SUBMIT_UNPACK,
                                      .archive = SUBMIT_TESTS,
                                      .base = &self->base,
                                      .intake = {.overlay = true}};
    return 0;
}

static int on_unpacked(struct submit *self, const struct submit_event *event,
                       const struct submit_facts *facts, struct err *err)
{
    (void)facts;
    if (event->err)
        return (*err = *event->err).code;
    intake_result_fini(&self->unpacked[SUBMIT_TESTS]);
    self->unpacked[SUBMIT_TESTS] = *event->unpacked;
    *event->unpacked = (struct intake_result){0};
    return 0;
}

const struct submit_stage submit_stage_inherit = {unpack_again, on_unpacked};

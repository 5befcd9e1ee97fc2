/* handed_back: `pytest --mesh` reports that it has run tests itself for which the mesh has stored a
 * skip or a failure. The evaluation is final by then, so the count goes into its review. */
#include "node/api/edit_request.h"
#include "node/api/handlers.h"
#include "node/report/reviews.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"

#include <inttypes.h>

static int read_count(const struct http_exchange *x, const struct doc_req *req, int64_t *tests,
                      struct err *err)
{
    if (!req || !req->options.is_mirror || req->project_count != 1)
        return err_refuse(err, ERR_UNPROCESSABLE, "unprocessable",
                          "only a run of pytest --mesh in mirror mode hands tests back");
    return http_query_int(x, "tests", 0, 0, req->options.collected, tests, err);
}

void handed_back_store(const struct request *request, const struct doc *doc)
{
    struct err err = ERR_INIT;
    owned_review_change change = {0};
    int64_t tests = 0;
    if (read_count(request->x, doc->req, &tests, &err)) {
        http_reply_problem(request->x, &err);
        return;
    }
    uint64_t eval = doc->id, origin = doc_origin(doc);
    review_hand_back(reviews_find(request->backend, origin), eval, (uint64_t)tests, clock_wall_ms(),
                     &change);
    const struct delta delta = {
        .id = review_id(origin), .facts = change.facts, .fact_count = change.count};
    owned_mem char *response = mem_printf("{\"tests\":%" PRId64 "}", tests);
    edit_request_start(request, &(struct mesh_edit){.deltas = {delta}}, response);
}

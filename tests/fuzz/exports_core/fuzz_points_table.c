/* Any bytes as a table of points, as a request for points and as criteria. A refusal has a reason,
 * and accepted points lie between 0 and their maximum. */
#include "node/apps/exports/points_table.h"
#include "node/marks/points.h"
#include "node/marks/review.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>

static const char *const projects[] = {"ana", "007"};

static int give_points(void *criteria, size_t student, const json_t *request, struct err *err)
{
    __attribute__((cleanup(points_edit_fini))) struct points_edit edit = {
        .criteria = criteria, .now_ms = 1, .is_table = true};
    owned_review_change change = {0};
    assert(student < countof(projects));
    if (points_change(&edit, (struct points_student){projects[student], "Ana", 0}, request, &change,
                      err))
        return err->code;
    assert(change.count <= edit.count - edit.conflicts);
    struct doc *review = doc_with_facts(NULL, 1, change.facts, change.count);
    struct points *points = points_find(review, criteria, projects[student]);
    for (size_t i = 0; i < edit.criteria->count; i++)
        assert(points[i].e5 <= edit.criteria->items[i].max_e5);
    points_free(points, criteria);
    doc_free(review);
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct err err = ERR_INIT;
    struct criteria criteria;
    struct opt_list notes = {0};
    owned_json *request = json_in_parse((const char *)data, size, NULL);
    owned_json *usual =
        json_pack("{s:[{s:s, s:i}, {s:s, s:i}, {s:s, s:i}]}", "criteria", "name", "tests", "max",
                  10, "name", "style", "max", 4, "name", "report", "max", 6);
    if (criteria_read(&criteria, request, NULL) && criteria_read(&criteria, usual, NULL))
        abort();
    owned_names names = {.kind = NAMES_PROJECTS};
    names_add(&names, projects[0], "Ana Silva");
    names_add(&names, projects[1], projects[1]);
    struct points_table_reader reader = {.criteria = &criteria,
                                         .names = &names,
                                         .on_row = give_points,
                                         .arg = &criteria,
                                         .notes = &notes};
    if (request ? give_points(&criteria, 0, request, &err)
                : points_table_read(&reader, data, size, &err))
        assert(err.reason && err.text[0]);
    assert(reader.rows <= countof(projects));
    opt_list_fini(&notes);
    return 0;
}

/* Any bytes as a roster: refused, or an assignment that the same roster adds no student to. */
#include "node/apps/assignments/edits.h"

#include <stdint.h>
#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Returns the number of students afterwards, or 0 if the roster is refused. */
static size_t enrol(struct doc *doc, const struct enrolment *roster, bool has_groups)
{
    struct err err = ERR_INIT;
    owned_edits edits = {.now_ms = 1};
    owned_assignment assignment = {0};
    unsigned changed;
    edits_create(&edits, NULL);
    edits_set_tests(&edits, doc, 1, &(struct doc_grading){0}, false);
    if (edits_enrol(&edits, doc, roster, has_groups, &err))
        return 0;
    if (doc_apply(doc, &(struct delta){.id = 1, .facts = edits.facts, .fact_count = edits.count},
                  &changed, &err) ||
        !assignment_read(&assignment, doc))
        abort();
    for (const struct enrolled *row = roster->rows; row < roster->rows + roster->count; row++)
        if (!assignment_find(&assignment, has_groups && *row->group ? enrolled_group_id(row->group)
                                                                    : enrolled_id(&row->person)))
            abort();
    return assignment.student_count;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct err err = ERR_INIT;
    owned_enrolment roster = {0};
    if (enrolment_read(&roster, data, size, &err))
        return 0;
    struct doc *doc = doc_new(1);
    size_t count = enrol(doc, &roster, size % 2);
    if (enrol(doc, &roster, size % 2) != count)
        abort();
    doc_free(doc);
    return 0;
}

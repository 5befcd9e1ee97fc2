/* An assignment's document, for the tests of this folder. */
#ifndef TESTS_UNIT_ASSIGNMENTS_CORE_COURSE_H
#define TESTS_UNIT_ASSIGNMENTS_CORE_COURSE_H

#include "node/apps/assignments/edits.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define COURSE 77
#define TESTS  500

struct course {
    struct doc *doc;
    struct assignment assignment; /* as of the last course_store() */
    struct edits edits;
};

static inline void course_fini(struct course *self)
{
    doc_free(self->doc);
    assignment_fini(&self->assignment);
    edits_fini(&self->edits);
}
#define owned_course __attribute__((cleanup(course_fini))) struct course

static inline void join(struct doc *doc, const struct edits *edits)
{
    unsigned changed;
    for (size_t i = 0; i < edits->count; i++)
        assert_int_equal(
            doc_apply(doc,
                      &(struct delta){.id = COURSE, .facts = &edits->facts[i], .fact_count = 1},
                      &changed, NULL),
            0);
}

/* Returns whether the assignment can be read afterwards. */
static inline bool course_store(struct course *self)
{
    uint64_t now_ms = self->edits.now_ms;
    join(self->doc, &self->edits);
    edits_fini(&self->edits);
    self->edits.now_ms = now_ms + 1;
    assignment_fini(&self->assignment);
    return assignment_read(&self->assignment, self->doc);
}

static inline void course_set(struct course *self, const char *text)
{
    struct err err = ERR_INIT;
    struct settings settings = SETTINGS_DEFAULT;
    owned_json *changes = json_in_parse(text, strlen(text), &err);
    const struct doc *doc = assignment_is_one(self->doc) ? self->doc : NULL;
    assert_int_equal(edits_set(&self->edits, doc, changes, &settings, &err), 0);
}

static inline void course_enrol(struct course *self, const char *text, bool has_groups)
{
    struct err err = ERR_INIT;
    owned_enrolment roster = {0};
    assert_int_equal(enrolment_read(&roster, text, strlen(text), &err), 0);
    assert_int_equal(edits_enrol(&self->edits, self->doc, &roster, has_groups, &err), 0);
}

static inline void course_init(struct course *out, const char *settings, const char *roster,
                               bool has_groups)
{
    *out = (struct course){.doc = doc_new(COURSE), .edits.now_ms = 1000};
    edits_create(&out->edits, "token staff");
    course_set(out, settings);
    course_enrol(out, roster, has_groups);
    edits_set_tests(&out->edits, out->doc, TESTS, &(struct doc_grading){.switches.seed = 9}, false);
    assert_true(course_store(out));
}

#endif

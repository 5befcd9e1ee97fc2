/* A class with lists of tests, for the parts that read them. */
#ifndef TESTS_UNIT_CLASS_H
#define TESTS_UNIT_CLASS_H

#include "node/marks/matrix.h"
#include "proto/base/mem.h"

#include <string.h>

#define CLASS_MODULE "tests/test_calc.py"

static struct doc *doc;
static struct summary sum;
static struct cells_cache *shelf;

static inline void class_hear(struct delta delta)
{
    unsigned changed;
    struct err err = ERR_INIT;
    delta.id = doc->id;
    if (doc_apply(doc, &delta, &changed, &err))
        abort();
}

/* Projects with one module, the instructor's. */
static inline void class_begin(const char *const *names, size_t count, struct doc_grading grading)
{
    static const char *const given[] = {CLASS_MODULE};
    static const struct doc_module modules[] = {{CLASS_MODULE, 1}};
    owned_mem struct doc_project *projects = mem_new_array(count, sizeof *projects);
    for (size_t i = 0; i < count; i++)
        projects[i] = (struct doc_project){.name = names[i], .source = "c.zip"};
    grading.modules = given;
    grading.module_count = 1;
    struct doc_req req = {.created_ms = 1,
                          .name = "class",
                          .grading = &grading,
                          .projects = projects,
                          .project_count = count};
    doc = doc_new(7);
    shelf = cells_cache_new(1 << 20);
    class_hear((struct delta){.req = &req});
    for (uint32_t p = 0; p < count; p++) {
        struct doc_plan plan = {.p = p, .ballot = {1, 1}, .modules = modules, .module_count = 1};
        class_hear((struct delta){.plans = &plan, .plan_count = 1});
    }
}

/* The module of project `p` ends with this list of tests; NULL: with none. */
static inline void class_end(uint32_t p, const char *list, enum outcome outcome, enum blame blame)
{
    struct doc_rec rec = {.p = p,
                          .plan = doc_plan(doc, p)->hash,
                          .ballot = {1, 1},
                          .n = 1,
                          .node = 1,
                          .addr = "h:1",
                          .real = true,
                          .tier = 'A',
                          .outcome = outcome,
                          .blame = blame,
                          .message = outcome == OUTCOME_TIMEOUT ? "out of time" : NULL};
    if (list) {
        rec.cases = hash_of(list, strlen(list));
        struct cells_builder *maker = cells_builder_new();
        for (const char *at = list; *at; at += strcspn(at, "\n") + 1)
            cells_builder_line(maker, at, strcspn(at, "\n"));
        cells_release(shelf, cells_builder_end(maker, shelf, &rec.cases));
    }
    class_hear((struct delta){.res = &rec, .res_count = 1});
}

static inline const struct cells *class_find(void *arg, const struct summary_module *module)
{
    const struct cells *cells = cells_hold(arg, &module->rec->cases);
    if (cells)
        cells_release(arg, cells); /* the shelf keeps it */
    return cells;
}

static inline void class_free(void)
{
    summary_fini(&sum);
    doc_free(doc);
    cells_cache_free(shelf);
}

#define TEST(name, outcome)                                                                        \
    "{\"test\":\"" CLASS_MODULE "::" name "\",\"outcome\":\"" outcome "\"}\n"
#define BAD(name, message)                                                                         \
    "{\"test\":\"" CLASS_MODULE "::" name "\",\"outcome\":\"failed\",\"message\":\"" message "\"}" \
    "\n"
#define LACKS(name)                                                                                \
    "{\"test\":\"" CLASS_MODULE "::" name                                                          \
    "\",\"outcome\":\"error\",\"message\":\"no module calc\"}\n"

#endif

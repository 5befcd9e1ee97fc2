/* The rules that are taken from the report of a survey can be kept in a document. */
#include "node/doc/arena.h"
#include "node/doc/doc_tables.h"
#include "node/submit/submit_grading.h"
#include "proto/base/mem.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    owned_mem char *report = mem_strndup((const char *)data, size);
    struct given *given = mem_new(sizeof *given);
    struct submit_grading grading = {0};
    struct arena *arena = arena_new(1024);
    struct err err = ERR_INIT;
    if (given_apply_survey(given, report, &err) == 0 &&
        submit_grading_read(&grading, given, &(struct submit_options){0}, &err) == 0)
        (void)fields_clone(&doc_grading_table, &grading.doc, 1, arena); /* it asserts the bounds */
    arena_free(arena);
    submit_grading_fini(&grading);
    given_free(given);
    return 0;
}

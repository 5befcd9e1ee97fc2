/* The rules that are taken from a testmesh.ini can be kept in a document. */
#include "node/submit/submit_grading.h"

#include "proto/base/mem.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char module[] = "tests/test_calc.py", path[] = "tests/testmesh.ini";
    char *modules[] = {module};
    owned_mem char *text = mem_strndup((const char *)data, size);
    const struct given given = {
        .modules = modules, .module_count = 1, .settings = text, .settings_path = path};
    struct submit_grading grading;
    struct err err = ERR_INIT;
    if (submit_grading_read(&grading, &given, &(struct submit_options){0}, &err) == 0) {
        for (size_t i = 0; i < grading.doc.point_count; i++) {
            const struct doc_points *points = &grading.doc.points[i];
            size_t file = doc_selector_file_len(points->what);
            if (points->milli > DOC_POINTS_MAX ||
                (file > 0 && !doc_selects_module(points->what, file, module)))
                abort();
        }
    }
    submit_grading_fini(&grading);
    return 0;
}

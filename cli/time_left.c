/* Estimates an evaluation's remaining time from its finished test modules. The projects of a class
 * share their tests, so a module's time in one project predicts its time in the others. */
#include "cli/time_left.h"

#include "proto/base/mem.h"

#include <string.h>

struct timing {
    const char *path; /* the module's path, which several projects may share */
    double sum_s;
    size_t count;
};

static int compare_paths(const void *a, const void *b)
{
    return strcmp(((const struct timing *)a)->path, ((const struct timing *)b)->path);
}

/* Fills `timings` with one row for each path of a finished module, sorted by path. Returns the
 * number of rows. */
static size_t sum_finished_modules(const struct result *result, struct timing *timings)
{
    size_t done = 0, count = 0;
    for (size_t i = 0; i < result->module_count; i++) {
        const struct result_module *module = &result->modules[i];
        if (module->state == RESULT_DONE)
            timings[done++] = (struct timing){module->path, module->time_s, 1};
    }
    qsort(timings, done, sizeof *timings, compare_paths);
    for (size_t i = 0; i < done; i++) {
        if (count > 0 && strcmp(timings[count - 1].path, timings[i].path) == 0) {
            timings[count - 1].sum_s += timings[i].sum_s;
            timings[count - 1].count++;
        } else {
            timings[count++] = timings[i];
        }
    }
    return count;
}

double time_left_seconds(const struct result *result, double age_s)
{
    owned_mem struct timing *timings = mem_new_array(result->module_count + 1, sizeof *timings);
    size_t count = sum_finished_modules(result, timings), done = 0, running = 0;
    double taken_s = 0, left_s = 0;
    for (size_t i = 0; i < count; i++) {
        taken_s += timings[i].sum_s;
        done += timings[i].count;
    }
    if (done == 0)
        return -1;
    for (size_t i = 0; i < result->module_count; i++) {
        const struct result_module *module = &result->modules[i];
        if (module->state == RESULT_DONE)
            continue;
        const struct timing wanted = {.path = module->path};
        const struct timing *timing =
            bsearch(&wanted, timings, count, sizeof *timings, compare_paths);
        double expected_s =
            timing != NULL ? timing->sum_s / (double)timing->count : taken_s / (double)done;
        bool is_running = module->state == RESULT_RUNNING;
        double elapsed_s = is_running ? module->time_s + age_s : 0;
        running += is_running;
        left_s += expected_s > elapsed_s ? expected_s - elapsed_s : 0;
    }
    return left_s / (double)(running > 0 ? running : 1);
}

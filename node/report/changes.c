#include "node/report/changes.h"

#include "proto/base/mem.h"

void changes_fingerprint_fini(struct changes_fingerprint *self)
{
    free(self->projects);
    free(self->modules);
    *self = (struct changes_fingerprint){0};
}

void changes_fini(struct changes *self)
{
    free(self->projects);
    free(self->modules);
    *self = (struct changes){0};
}

void changes_reserve(struct changes_fingerprint *self, size_t projects, size_t modules)
{
    *self = (struct changes_fingerprint){
        .projects = mem_new_array(projects + 1, sizeof *self->projects),
        .project_count = projects,
        .modules = mem_new_array(modules + 1, sizeof *self->modules),
        .module_count = modules,
    };
}

/* Sets `out[m]` for each of a project's `count` modules that is new or has changed. `before` has
 * `known` modules. Returns false if one of those was removed or replaced. */
static bool find_modules(const struct changes_module *before, size_t known,
                         const struct changes_module *now, size_t count, bool *out)
{
    for (size_t m = 0; m < count; m++) {
        if (m < known && before[m].name != now[m].name)
            return false;
        out[m] = m >= known || before[m].text != now[m].text;
    }
    return known <= count;
}

bool changes_find(const struct changes_fingerprint *before, const struct changes_fingerprint *now,
                  struct changes *out)
{
    *out = (struct changes){.projects = mem_new_array(now->project_count + 1, sizeof(bool)),
                            .modules = mem_new_array(now->module_count + 1, sizeof(bool)),
                            .rest = before->rest != now->rest};
    size_t from = 0, to = 0;
    if (before->project_count > now->project_count)
        return false;
    for (size_t p = 0; p < now->project_count; p++) {
        bool is_known = p < before->project_count;
        size_t known = is_known ? before->projects[p].module_count : 0;
        size_t count = now->projects[p].module_count;
        out->projects[p] = !is_known || before->projects[p].text != now->projects[p].text;
        if (!find_modules(before->modules + from, known, now->modules + to, count,
                          out->modules + to))
            return false;
        from += known;
        to += count;
    }
    return true;
}

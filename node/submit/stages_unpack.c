/* stages_unpack: the stages of a submission that turn its archives, repository URLs or stress test
 * programs into projects. The results go to `submit.unpacked`. An "overlay" is the instructor's
 * tests, which are laid over each project. */
#include "node/submit/stages.h"

#include "node/submit/repositories.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "runner/intake/given/given.h"
#include "runner/intake/given/placement.h"
#include "runner/intake/layout/nested.h"

#include <string.h>

/* A project at the top of an archive is named after the file that the user chose. */
static char *top_name(const char *filename)
{
    const char *base = path_base_name(filename ? filename : "project");
    size_t stem = nested_stem(base, strlen(base));
    size_t len = stem ? stem : strlen(base);
    return len ? mem_strndup(base, len) : mem_strdup("project");
}

static enum submit_archive archive_of(const struct submit *self)
{
    if (*self->stage == &submit_stage_unpack_projects)
        return SUBMIT_PROJECTS;
    return *self->stage == &submit_stage_unpack_tests ? SUBMIT_TESTS : SUBMIT_SOLUTION;
}

/* Returns whether the project's bundle gets a listing of its files, against which `pytest --mesh`
 * can later send only changes. A listing changes the tree's hash, so a rerun adds one only if it
 * reuses no results (rerun_delta.c). */
static bool needs_listing(const struct submit *self)
{
    const struct submit_input *input = &self->input;
    bool may_begin = input->options.layout == INTAKE_LAYOUT_WHOLE;
    if (input->kind != SUBMIT_RERUN)
        return may_begin && input->kind == SUBMIT_ARCHIVE && !input->has_archive[SUBMIT_TESTS];
    return self->changed.is_listed || (may_begin && input->rerun.has_changes &&
                                       input->rerun.options && !self->changed.has_overlay);
}

/* Returns whether the option `exact` is allowed. An exact tree may contain bytecode, which could
 * run in place of an instructor's tests. */
static bool may_be_exact(const struct submit *self)
{
    const struct submit_input *input = &self->input;
    return (input->kind == SUBMIT_ARCHIVE || input->kind == SUBMIT_RERUN ||
            input->kind == SUBMIT_PREVIEW) &&
           input->options.layout == INTAKE_LAYOUT_WHOLE && !input->has_archive[SUBMIT_TESTS] &&
           !self->changed.has_overlay;
}

static int unpack_archive(struct submit *self, const struct submit_facts *facts,
                          struct submit_effect *out, struct err *err)
{
    const struct submit_input *input = &self->input;
    enum submit_archive archive = archive_of(self);
    union {
        char **in;
        const char *const *out;
    } removed = {.in = input->rerun.removed};
    bool has_changes = archive == SUBMIT_PROJECTS && input->rerun.has_changes;
    (void)facts;
    if (input->options.is_exact && !may_be_exact(self))
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-option",
                          "options: exact needs an archive with the layout whole, and is not "
                          "allowed with an instructor's tests");
    if (!input->has_archive[archive])
        return 0;
    const struct intake_result *tests = &self->unpacked[SUBMIT_TESTS];
    if (!input->folder && tests->project_count > 0 && tests->projects[0].given)
        self->input.folder = placement_read_folder(tests->projects[0].given->settings);
    if (!self->top_name)
        self->top_name = top_name(input->filename);
    *out = (struct submit_effect){
        .kind = SUBMIT_UNPACK,
        .archive = archive,
        .base = has_changes ? &self->changed.base.bundle : NULL,
        .patch = has_changes && doc_hash_is_set(&self->changed.patch) ? &self->changed.patch : NULL,
        .intake = {.name = self->top_name,
                   .overlay = archive == SUBMIT_TESTS,
                   .has_tests = input->has_archive[SUBMIT_TESTS] || input->kind == SUBMIT_RERUN ||
                                input->kind == SUBMIT_CUSTOM,
                   .folder = input->folder,
                   .keeps_folder = input->has_autograder ||
                                   (tests->project_count > 0 && tests->projects[0].has_autograder),
                   .needs_all = input->draft.req != NULL, /* a student can send less */
                   .layout = archive == SUBMIT_SOLUTION ? INTAKE_LAYOUT_ONE : input->options.layout,
                   .is_exact = input->options.is_exact,
                   .paths = input->options.doc.paths,
                   .path_count = input->options.doc.path_count,
                   .lists = archive == SUBMIT_PROJECTS && needs_listing(self),
                   .is_base_listed = has_changes && self->changed.is_listed,
                   .removed = removed.out,
                   .removed_count = input->rerun.removed_count}};
    return 0;
}

static int take_result(struct submit *self, enum submit_archive archive,
                       const struct submit_event *event, struct err *err)
{
    if (event->err) {
        *err = *event->err;
        return archive == SUBMIT_PROJECTS ? err->code
                                          : err_wrap(err, "%s", submit_archive_name(archive));
    }
    self->unpacked[archive] = *event->unpacked;
    *event->unpacked = (struct intake_result){0};
    (void)intake_result_take_tests(&self->unpacked[SUBMIT_PROJECTS], &self->unpacked[SUBMIT_TESTS]);
    return 0;
}

static int on_unpacked(struct submit *self, const struct submit_event *event,
                       const struct submit_facts *facts, struct err *err)
{
    (void)facts;
    return take_result(self, archive_of(self), event, err);
}

const struct submit_stage submit_stage_unpack_projects = {unpack_archive, on_unpacked};
const struct submit_stage submit_stage_unpack_tests = {unpack_archive, on_unpacked};
const struct submit_stage submit_stage_unpack_solution = {unpack_archive, on_unpacked};

/* Only names the projects. The evaluation's leader clones them after it has been accepted. */
static int name_repositories(struct submit *self, const struct submit_facts *facts,
                             struct submit_effect *out, struct err *err)
{
    (void)out;
    if (self->input.git.url_count == 0)
        return 0;
    return repositories_name(&self->input.git, &facts->git_hosts, &self->unpacked[SUBMIT_PROJECTS],
                             &self->token_url, err);
}

const struct submit_stage submit_stage_name_repositories = {.begin = name_repositories};

static int pack_programs(struct submit *self, const struct submit_facts *facts,
                         struct submit_effect *out, struct err *err)
{
    (void)facts;
    (void)err;
    *out = (struct submit_effect){.kind = SUBMIT_PACK, .programs = &self->input.search};
    return 0;
}

static int on_packed(struct submit *self, const struct submit_event *event,
                     const struct submit_facts *facts, struct err *err)
{
    (void)facts;
    return take_result(self, SUBMIT_PROJECTS, event, err);
}

const struct submit_stage submit_stage_pack_programs = {pack_programs, on_packed};

/* flaky: GET /evaluation/<id>/flaky lists tests whose outcome varies although their files are the
 * same. Such a test passes only alone or only with other modules, or had another outcome in the
 * evaluation that this one reruns. The reader delivers each module's tests, followed by the tests
 * of its earlier run, and `struct flaky` compares them. */
#include "node/marks/flaky.h"

#include "node/doc/doc_view.h"
#include "node/marks/matrix.h"
#include "node/report/reader.h"
#include "node/report/report.h"
#include "node/score/caveats.h"
#include "proto/base/mem.h"

#include <string.h>

struct comparison {
    struct reader reader;
    const struct doc *earlier_doc; /* the evaluation that this one reruns; or NULL */
    struct summary earlier;
    bool *is_earlier; /* by the reader's index: the module belongs to `earlier` */
    const struct summary_module *module; /* the module whose tests `flaky` is collecting */
    struct flaky flaky;
    struct buf text;
    struct json_out out;
    size_t missing; /* the number of modules whose tests no node has */
};

static int by_name(const void *name, const void *project)
{
    return strcmp(name, ((const struct summary_project *)project)->name);
}

static int by_path(const void *path, const void *module)
{
    return strcmp(path, ((const struct summary_module *)module)->path);
}

static bool has_other_versions(const struct doc_plan *now, const struct doc_plan *before)
{
    return now && before && now->use_count > 0 && before->use_count > 0 &&
           now->uses[0].set != before->uses[0].set;
}

/* Returns the module's run in the earlier evaluation if the project had the same files and packages
 * there, and otherwise NULL. Projects are sorted by name, and modules by path. */
static const struct summary_module *find_earlier(const struct comparison *self,
                                                 const struct summary_module *module)
{
    const struct summary *earlier = &self->earlier;
    struct doc_project now, before;
    if (module->cached || !self->earlier_doc || earlier->module_count == 0)
        return NULL;
    doc_project(self->reader.view.doc, module->p, &now);
    const struct summary_project *project =
        bsearch(now.name, earlier->projects, earlier->project_count, sizeof *project, by_name);
    if (!project || has_other_versions(doc_plan(self->reader.view.doc, module->p),
                                       doc_plan(self->earlier_doc, project->p)))
        return NULL;
    doc_project(self->earlier_doc, project->p, &before);
    const struct summary_module *found =
        bsearch(module->path, earlier->modules + project->first_module, project->module_count,
                sizeof *found, by_path);
    bool is_same = memcmp(&now.tree, &before.tree, sizeof now.tree) == 0 &&
                   memcmp(&self->reader.view.doc->req->overlay, &self->earlier_doc->req->overlay,
                          sizeof(struct hash)) == 0;
    return is_same && found && matrix_has_list(found) ? found : NULL;
}

static int open_report(struct reader *reader, struct err *err)
{
    struct comparison *self = (struct comparison *)reader;
    const struct summary *summary = &reader->view.summary;
    (void)err;
    if (self->earlier_doc)
        summary_init(&self->earlier, self->earlier_doc, NULL);
    self->is_earlier = mem_new_array(2 * summary->module_count + 1, sizeof *self->is_earlier);
    for (size_t i = 0, count = 0; i < summary->module_count; i++) {
        if (!matrix_has_list(&summary->modules[i]))
            continue;
        const struct summary_module *earlier = find_earlier(self, &summary->modules[i]);
        reader_add(reader, &summary->modules[i]);
        count++;
        if (earlier) {
            reader_add(reader, earlier);
            self->is_earlier[count++] = true;
        }
    }
    json_out_init(&self->out, &self->text);
    json_out_open_object(&self->out);
    json_out_key_array(&self->out, "items");
    return 0;
}

static void put_test(void *arg, const char *test, const char *outcome, const char *only,
                     const char *before)
{
    struct comparison *self = arg;
    struct json_out *out = &self->out;
    json_out_open_object(out);
    json_out_key_str(out, "project", self->reader.view.summary.projects[self->module->p].name);
    json_out_key_str(out, "module", self->module->path);
    json_out_key_str(out, "test", test);
    json_out_key_str(out, "outcome", outcome);
    json_out_key_str(out, "passes_only", only);
    json_out_key_str(out, "before", before);
    json_out_close_object(out);
}

static void end_module(struct comparison *self)
{
    flaky_each(&self->flaky, put_test, self);
    flaky_fini(&self->flaky);
    flaky_init(&self->flaky);
}

static enum reader_choice begin(struct reader *reader, const struct summary_module *module)
{
    struct comparison *self = (struct comparison *)reader;
    if (!self->is_earlier[reader->at]) {
        end_module(self);
        self->module = module;
    }
    return READER_READ;
}

static void take_line(struct reader *reader, const char *text, size_t len)
{
    struct comparison *self = (struct comparison *)reader;
    if (self->is_earlier[reader->at])
        flaky_take_earlier(&self->flaky, text, len);
    else
        flaky_take(&self->flaky, text, len);
}

static void end(struct reader *reader, const struct summary_module *module, bool is_whole)
{
    (void)module;
    ((struct comparison *)reader)->missing += !is_whole;
}

/* These modules may depend on their order instead of being flaky, so they are no items. */
static void put_repeated_modules(const struct summary *summary, struct json_out *out)
{
    json_out_key_array(out, "passed_in_repeat");
    for (size_t i = 0; i < summary->module_count; i++) {
        const struct summary_module *module = &summary->modules[i];
        const char *why = caveats_explain_repeat(summary, module);
        if (!why)
            continue;
        json_out_open_object(out);
        json_out_key_str(out, "project", summary->projects[module->p].name);
        json_out_key_str(out, "module", module->path);
        json_out_key_str(out, "why", why);
        json_out_close_object(out);
    }
    json_out_close_array(out);
}

static void respond(struct reader *reader, struct http_exchange *x)
{
    struct comparison *self = (struct comparison *)reader;
    end_module(self);
    json_out_close_array(&self->out);
    if (reader->view.summary.knows_caveats)
        put_repeated_modules(&reader->view.summary, &self->out);
    json_out_key_uint(&self->out, "missing", self->missing);
    json_out_close_object(&self->out);
    buf_putc(&self->text, '\n');
    http_reply_json(x, 200, &self->text);
}

static void fini(struct reader *reader)
{
    struct comparison *self = (struct comparison *)reader;
    summary_fini(&self->earlier);
    if (self->earlier_doc)
        doc_view_free(self->earlier_doc);
    free(self->is_earlier);
    flaky_fini(&self->flaky);
    buf_fini(&self->text);
}

void flaky_show(const struct request *request, const struct doc *doc)
{
    static const struct reader_kind kind = {.size = sizeof(struct comparison),
                                            .open = open_report,
                                            .begin = begin,
                                            .line = take_line,
                                            .end = end,
                                            .respond = respond,
                                            .fini = fini};
    uint64_t rerun_of = doc->req ? doc->req->rerun_of : 0;
    struct comparison *self = reader_new(request, doc, &kind);
    /* The store may free `doc` here; the reader has its own view of it. */
    const struct doc *earlier =
        rerun_of ? store_find(request->backend->config.store, rerun_of, NULL) : NULL;
    self->earlier_doc = earlier ? doc_view_new(earlier) : NULL;
    flaky_init(&self->flaky);
    reader_start(&self->reader);
}

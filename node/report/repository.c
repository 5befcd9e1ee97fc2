/* repository: a request stores each URL as it was asked for, and a clone stores it again with the
 * commit and the folder. All fields derive from these two, also for earlier releases' documents. */
#include "node/report/repository.h"

#include "node/doc/doc_options.h"
#include "node/doc/put.h"
#include "proto/base/mem.h"
#include "proto/base/message.h"
#include "proto/base/str.h"
#include "runner/git/url.h"
#include "runner/services/services.h"

#include <string.h>

/* Leaves the object open. */
static void open_git(struct json_out *out, const struct git_url *tested)
{
    const char *name = git_url_name(tested);
    owned_buf url = BUF_INIT;
    git_url_put_repository(tested, &url);
    json_out_key_object(out, "git");
    json_out_key_str(out, "url", buf_str(&url));
    json_out_key(out, "owner");
    json_out_strn(out, tested->path, name > tested->path ? (size_t)(name - tested->path) - 1 : 0);
    json_out_key_str(out, "name", name);
    if (*tested->folder)
        json_out_key_str(out, "folder", tested->folder);
    if (tested->want != GIT_WANT_COMMIT)
        return;
    json_out_key_str(out, "commit", tested->commit);
    buf_printf(&url, "/commit/%s", tested->commit);
    json_out_key_str(out, "commit_url", buf_str(&url));
}

/* Turns "main/hw1" into "main" if `path` is "hw1". */
static void cut_path(char *name, const char *path)
{
    owned_mem char *end = mem_printf("/%s", path);
    if (str_ends_with(name, end))
        name[strlen(name) - strlen(end)] = '\0';
}

static void put_ref(struct json_out *out, const char *ref)
{
    static const char *const pulls[] = {"refs/pull/", "refs/merge-requests/"};
    static const char tags[] = "refs/tags/";
    for (size_t i = 0; i < countof(pulls); i++)
        if (str_starts_with(ref, pulls[i])) {
            json_out_key_uint(out, "pull_request", strtoul(ref + strlen(pulls[i]), NULL, 10));
            return;
        }
    json_out_key_str(out, "branch", str_starts_with(ref, tags) ? ref + strlen(tags) : ref);
}

void repository_put(struct json_out *out, const struct doc *doc, uint32_t p)
{
    const struct doc_project *project = &doc->req->projects[p];
    const struct doc_source *clone = doc_source(doc, p);
    struct git_url requested, tested;
    if (!doc_is_repository(project) || git_url_read(&requested, project->source, NULL) ||
        git_url_read(&tested, clone ? clone->source : project->source, NULL))
        return;
    open_git(out, &tested);
    json_out_key_str(out, "requested", project->source);
    cut_path(requested.name, tested.folder);
    for (size_t i = 0; clone && i < clone->remark_count; i++) {
        const char *path = strchr(clone->remarks[i].path, '/'); /* after the project's name */
        if (path &&
            message_identify(clone->remarks[i].code, clone->remarks[i].why) == MESSAGE_URL_OF_FILE)
            cut_path(requested.name, path + 1);
    }
    if (requested.want == GIT_WANT_NAME)
        put_ref(out, requested.name);
    json_out_close_object(out);
}

void repository_put_source(struct json_out *out, const char *source)
{
    struct git_url tested;
    if (!source || git_url_read(&tested, source, NULL))
        return;
    open_git(out, &tested);
    json_out_close_object(out);
}

/* ---- options --------------------------------------------------------------------------------- */

static void put_variables(struct json_out *out, const struct doc_words *variables)
{
    json_out_key_object(out, "variables");
    for (size_t i = 0; i < variables->count; i++) {
        owned_mem char *name = mem_strdup(variables->items[i]);
        char *value = name;
        strsep(&value, "=");
        json_out_key_str(out, name, value);
    }
    json_out_close_object(out);
}

static void put_services(struct json_out *out, uint32_t set)
{
    size_t count;
    const struct service *services = service_all(&count);
    json_out_key_array(out, "services");
    for (size_t i = 0; i < count; i++)
        if (set >> i & 1)
            json_out_str(out, services[i].name);
    json_out_close_array(out);
}

/* The inverse of submit_run_read(), for an option that is set. */
static void put_option(struct json_out *out, const struct doc_option *row,
                       const struct doc_options *options)
{
    if (row->form == DOC_FORM_VARIABLES)
        put_variables(out, &options->variables);
    else if (row->form == DOC_FORM_SERVICES)
        put_services(out, options->services);
    else if (row->form == DOC_FORM_CHOICE)
        json_out_key_str(out, row->field.key, doc_options_choice(options, row));
    else if (row->form != DOC_FORM_DERIVED && row->form != DOC_FORM_RESERVED)
        field_write(&row->field, options, out);
}

void repository_put_options(struct json_out *out, const struct doc_req *req)
{
    if (!req || req->kind != DOC_GIT || doc_hash_is_set(&req->overlay) || req->env.count > 0)
        return;
    json_out_key_object(out, "options");
    for (size_t i = 0; i < doc_options_row_count; i++)
        if (field_is_set(&doc_options_rows[i].field, &req->options))
            put_option(out, &doc_options_rows[i], &req->options);
    if (req->options.is_undivided && req->options.dist == DOC_DIST_AS_SET)
        json_out_key_str(out, "dist", "no");
    put_count(out, "test_timeout_s", req->options.test_timeout_s);
    put_count(out, "scale", req->grading ? req->grading->scale : 0);
    json_out_close_object(out);
}

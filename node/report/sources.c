/* sources: GET /evaluation/<id>/sources/<project>: the files that ran, as the mesh keeps them. */
#include "node/marks/names.h"
#include "node/report/download.h"
#include "node/report/report.h"

#include <string.h>

static int find_bundle(const struct request *request, const struct doc *doc, struct hash *out,
                       struct err *err)
{
    const char *part = http_query(request->x, "part");
    bool is_tests = part && strcmp(part, "tests") == 0;
    struct access_subject subject = access_subject_of(doc);
    if (part && !is_tests && strcmp(part, "project") != 0)
        return err_refuse(err, ERR_INVALID, "bad-query", "part: must be project or tests");
    if (is_tests && access_decide(&request->viewer, ACCESS_INSPECT, &subject, err))
        return err->code;
    struct doc_project project;
    if (names_stored_project(doc, http_param(request->x, "project"), &project, err))
        return err->code;
    *out = is_tests ? doc->req->overlay : project.bundle;
    if (doc_hash_is_set(out))
        return 0;
    return err_refuse(err, ERR_NOT_FOUND, "not-found", "%s",
                      is_tests ? "the evaluation has no instructor's tests"
                               : "the project has no files");
}

void sources_show(const struct request *request, const struct doc *doc)
{
    static const struct download_kind kind = {.ext = STORE_EXT_BUNDLE,
                                              .type = "application/zstd",
                                              .disposition =
                                                  "attachment; filename=\"sources.tar.zst\"",
                                              .reason = "sources-gone",
                                              .message = "no reachable node has the files"};
    struct err err = ERR_INIT;
    struct hash bundle;
    if (find_bundle(request, doc, &bundle, &err))
        http_reply_problem(request->x, &err);
    else
        download_blob(request, doc->id, &bundle, 0, &kind);
}

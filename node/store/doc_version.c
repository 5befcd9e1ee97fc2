#include "node/store/doc.h"

unsigned doc_req_version(const struct doc_req *req)
{
    if (req->rules)
        return DOC_VERSION_RULES;
    if (req->search)
        return DOC_VERSION_SEARCH;
    if (req->by || req->rerun_of)
        return DOC_VERSION_RERUN;
    if (req->options.path_count > 0)
        return DOC_VERSION_PATHS;
    if (req->who)
        return DOC_VERSION_WHO;
    return req->grading || req->options.is_strict ? 2 : 1;
}

unsigned doc_version(const struct doc *doc)
{
    unsigned version = DOC_VERSION;
    if (doc->past)
        return doc->past->version;
    if (doc->fact_count > 0)
        version = DOC_VERSION_FACTS;
    return doc->req ? doc_req_version(doc->req) : version;
}

#include "node/doc/doc.h"

#include "proto/base/mem.h"

unsigned doc_req_version(const struct doc_req *req)
{
    const struct {
        bool applies;
        unsigned version;
    } needs[] = {
        {req->grading || req->options.is_strict, 2},
        {req->search != NULL, DOC_VERSION_SEARCH},
        {req->by || req->rerun_of, DOC_VERSION_RERUN},
        {req->options.path_count > 0, DOC_VERSION_PATHS},
        {req->who != 0, DOC_VERSION_WHO},
        {req->hand_in.assignment != 0, DOC_VERSION_HAND_IN},
        {req->rules != 0, DOC_VERSION_RULES},
        {req->user.id || req->user.name || req->user.is_limited, DOC_VERSION_USER},
    };
    unsigned version = 1;
    for (size_t i = 0; i < countof(needs); i++)
        if (needs[i].applies && needs[i].version > version)
            version = needs[i].version;
    return version;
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

/* Computes the oldest protocol version that knows all keys of a document.
 *
 * A node drops keys that it does not know, and would then never agree with its peers on the
 * document's digest. So a document is sent only to nodes of at least this version. The version
 * follows from the request, which never changes. A feature that adds keys needs a row in `needs` or
 * in rules.tbl. A tombstone (`past`) remembers the version of the document that it replaces. */
#include "node/doc/doc.h"

#include "node/doc/doc_options.h"
#include "proto/base/mem.h"

unsigned doc_req_version(const struct doc_req *req)
{
    const struct {
        bool applies;
        unsigned version;
    } needs[] = {
        {req->grading != NULL, 2},
        {req->search != NULL, DOC_VERSION_SEARCH},
        {req->by || req->rerun_of, DOC_VERSION_RERUN},
        {req->who != 0, DOC_VERSION_WHO},
        {req->hand_in.assignment != 0, DOC_VERSION_HAND_IN},
        {req->hand_in.order_ms != 0 || req->hand_in.needs_code, DOC_VERSION_ATTEMPTS},
        {req->order_ms != 0, rules_first_version(RULE_LIST_ORDER)},
        {req->grading && req->grading->listed_count > 0, DOC_VERSION_LISTED},
        {req->grading && req->grading->folder, rules_first_version(RULE_TESTS_FOLDER)},
        {req->key_hash != 0, DOC_VERSION_KEYS},
        {true, rules_version(req)},
        {req->user.id || req->user.name || req->user.is_limited, DOC_VERSION_USER},
    };
    unsigned version = doc_options_version(&req->options);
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

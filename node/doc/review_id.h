/* review_id: the id of the document with the staff's changes to an evaluation or an assignment
 * (node/marks/review.h). The store needs it too, for the lists of evaluations. */
#ifndef NODE_DOC_REVIEW_ID_H
#define NODE_DOC_REVIEW_ID_H

#include "node/doc/doc.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

static inline uint64_t review_id(uint64_t subject)
{
    owned_mem char *text = mem_printf("review of %" PRIu64, subject);
    uint64_t id = hash_u64(text, strlen(text)) & ID_EVAL_MAX;
    return id ? id : 1;
}

/* Identifies a project in a review. Its name may be too long for a key. */
static inline uint64_t review_project_id(const char *project)
{
    return hash_u64(project, strlen(project));
}

#endif

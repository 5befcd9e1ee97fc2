/* admission: is one more evaluation taken in, or told to come back?
 *
 * Who sends little is served soon, however much others have waiting: submitters take turns
 * (agent.h). So the sum of what waits refuses nobody, but one who has very much waiting already is
 * told when it makes sense to send more (RFC 6585, 429; RFC 9110, 10.2.3 Retry-After).
 */
#ifndef LOADBALANCE_ADMISSION_H
#define LOADBALANCE_ADMISSION_H

#include <stdbool.h>
#include <stdint.h>

#define ADMISSION_WAITING_MAX 50000     /* modules of one submitter */
#define ADMISSION_SMALL_BYTES (4 << 20) /* an upload up to there is a small one */

struct admission_state {
    bool is_draining;         /* and cannot hand the upload on to other nodes */
    bool is_writable;         /* the store can append */
    bool is_repairing;        /* the store lost something and fetches it from others */
    uint32_t replicas;        /* nodes that could keep a copy now, this one too */
    uint32_t replicas_wanted; /* the fewest that an answer needs; 1 in a mesh of one */
    uint32_t uploads;         /* that are being received, or wait for their turn */
    uint32_t uploads_max;     /* that there are connections for, beside those of others */
    uint32_t slots;           /* of all nodes that are alive; with none, work is queued */
    uint64_t waiting;         /* modules of this submitter, in the whole mesh */
    uint32_t module_ms;       /* what one takes, predicted */
    bool is_shared;           /* the submitter is an address: others may be behind it */
    uint64_t bytes;           /* of the upload; 0: not known */
};

enum admission_verdict {
    ADMISSION_OK,
    ADMISSION_DRAINING,    /* 503 */
    ADMISSION_UNWRITABLE,  /* 503 */
    ADMISSION_REPAIRING,   /* 503 */
    ADMISSION_NO_REPLICAS, /* 503 */
    ADMISSION_UPLOADS,     /* 429 */
    ADMISSION_BUSY,        /* 429 */
};

struct admission {
    enum admission_verdict verdict;
    int status;             /* 202, 429 or 503 */
    uint32_t retry_after_s; /* 1 … 60; 0 where it is taken in */
};

struct admission admission_judge(const struct admission_state *state);

#endif

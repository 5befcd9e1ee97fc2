/* access: authorization. Every route names an action, and access_decide() is the only function that
 * grants or refuses one. It gets the sender (the viewer) from auth.h, and does no I/O. A "search"
 * is a stress test, and a "link" is a student's personal token for an assignment. */
#ifndef NODE_REQUEST_ACCESS_H
#define NODE_REQUEST_ACCESS_H

#include "node/doc/doc.h"
#include "proto/base/scopes.h"

#define VIEWER_NAME_MAX 80 /* bytes */

/* A student's link has this scope and no other. No token or account can have it. */
#define SCOPE_LINK (1u << SCOPE_COUNT)

enum viewer_kind {
    VIEWER_ANONYMOUS,
    VIEWER_UNKNOWN_TOKEN,
    VIEWER_BAD_TICKET, /* an account's login token that is forged, expired or revoked */
    VIEWER_BAD_LINK,   /* a link that is forged or revoked, or whose assignment is deleted */
    VIEWER_LINK,
    VIEWER_TOKEN, /* a token from the token file, or the operator's token as a cookie */
    VIEWER_ACCOUNT,
    VIEWER_OPERATOR,
};

/* The sender of a request. Owns nothing. */
struct viewer {
    enum viewer_kind kind;
    unsigned scopes; /* SCOPE_* bits; without a token file, everybody has SCOPE_EVALUATE */
    uint64_t id;     /* the user's id, as stored in doc_user.id; 0 without credentials */
    char name[VIEWER_NAME_MAX + 1]; /* "account ana", "token ci", "token 2", "operator" or "" */
    bool has_bearer;                /* sent an Authorization header, not only a cookie */
    bool may_sign_up;               /* the node has --register */
    bool is_student; /* gets the student's view (node/report/view.h), and nothing else */
    uint64_t assignment, student; /* the ids that a link stands for */
};

enum access_action {
    ACCESS_UNSET, /* refused to everybody */
    ACCESS_PUBLIC,
    ACCESS_SIGN_UP,
    ACCESS_ACCOUNT, /* use one's own account */
    ACCESS_OPERATE,
    ACCESS_RUN, /* start scripts, start and cancel searches */
    ACCESS_READ_SEARCH,
    ACCESS_SUBMIT,
    ACCESS_PRIORITIZE, /* submit with a priority above 0 */
    ACCESS_READ,       /* list evaluations, and read the parts that have a student's view */
    ACCESS_INSPECT,    /* read the other parts, such as the instructor's tests and gradebooks */
    ACCESS_CHANGE,     /* cancel, purge, rename or rerun an evaluation */
    ACCESS_ADJUST,     /* set a mark by hand */
    ACCESS_READ_ASSIGNMENTS,
    ACCESS_TEACH,   /* create, change and delete assignments, and get their links */
    ACCESS_HAND_IN, /* use a student's link */
    ACCESS_MESH,    /* see the nodes, their load and their statistics */
    ACCESS_METRICS,
    ACCESS_ACTIONS
};

/* The evaluation or search that a request is about. */
struct access_subject {
    uint64_t user;    /* the id of the evaluation's owner, or 0 */
    uint64_t account; /* the account that started the search, or 0 */
    enum { ACCESS_ALONE, ACCESS_IN_ASSIGNMENT, ACCESS_CLASS } part;
};

struct access_subject access_subject_of(const struct doc *doc);

/* Returns 0 if `viewer` may perform `action` on `subject`. With a NULL subject, it checks whether
 * the viewer may do so on at least their own evaluations. Errors: ERR_UNAUTHORIZED, ERR_FORBIDDEN;
 * ERR_NOT_FOUND if the viewer may not know that the subject exists; ERR_CONFLICT
 * part-of-assignment. */
int access_decide(const struct viewer *viewer, enum access_action action,
                  const struct access_subject *subject, struct err *err) ERR_CHECKED;

/* access_decide() without the reason, for lists. */
bool access_allows(const struct viewer *viewer, enum access_action action,
                   const struct access_subject *subject);

/* The viewer as the owner of a new evaluation. Borrows the name. */
struct doc_user access_user_of(const struct viewer *viewer);

/* Returns whether the viewer's lookups by name may find evaluations of `user`, who must be staff or
 * the viewer. Otherwise anybody could take over the name of an exam. */
bool access_trusts(const struct viewer *viewer, const struct doc_user *user);

#endif

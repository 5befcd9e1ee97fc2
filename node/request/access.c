/* access: most actions are decided by a table of the scopes (permissions of a token or account)
 * that grant them. The order of the checks matters: a sender who may not see an evaluation gets
 * "not found" before any error that would reveal its existence. */
#include "node/request/access.h"

#include <assert.h>

#define READERS (SCOPE_EVALUATE | SCOPE_READ)

/* The actions that scopes grant. */
static const struct access_rule {
    const char *description; /* the action, as error messages name it */
    unsigned any;            /* scopes that grant it for every subject */
    unsigned own;            /* scopes that grant it for the viewer's own evaluations */
    bool for_students;       /* is possible in the student's view */
} rules[ACCESS_ACTIONS] = {
    [ACCESS_SIGN_UP] = {"create accounts", .any = SCOPE_EVALUATE},
    [ACCESS_RUN] = {"run programs", .any = SCOPE_RUN},
    [ACCESS_READ_SEARCH] = {"read stress tests", .any = SCOPE_RUN | SCOPE_READ},
    [ACCESS_SUBMIT] = {"run test suites", .any = SCOPE_EVALUATE, .own = SCOPE_SUBMIT},
    [ACCESS_PRIORITIZE] = {"raise the priority", .any = SCOPE_EVALUATE},
    [ACCESS_READ] = {"read evaluations", .any = READERS, .own = SCOPE_SUBMIT | SCOPE_LINK,
                     .for_students = true},
    [ACCESS_INSPECT] = {"read evaluations", .any = READERS, .own = SCOPE_SUBMIT},
    [ACCESS_CHANGE] = {"change this evaluation", .any = SCOPE_EVALUATE, .own = SCOPE_SUBMIT},
    [ACCESS_ADJUST] = {"adjust marks", .any = SCOPE_EVALUATE},
    [ACCESS_READ_ASSIGNMENTS] = {"read assignments", .any = READERS},
    [ACCESS_TEACH] = {"manage assignments", .any = SCOPE_EVALUATE},
    [ACCESS_HAND_IN] = {"hand in", .any = SCOPE_LINK, .for_students = true},
    [ACCESS_MESH] = {"see the mesh", .any = READERS},
    [ACCESS_METRICS] = {"read metrics", .any = READERS | SCOPE_METRICS},
};

struct access_subject access_subject_of(const struct doc *doc)
{
    const struct doc_req *req = doc->req; /* NULL after damage to a disk; there is no owner then */
    return (struct access_subject){.user = req ? req->user.id : 0,
                                   .account = req && req->search ? req->search->account : 0,
                                   .part = req && req->hand_in.assignment ? ACCESS_IN_ASSIGNMENT
                                                                          : ACCESS_ALONE};
}

static int decide_operator(const struct viewer *viewer, struct err *err)
{
    if (viewer->kind == VIEWER_OPERATOR)
        return 0;
    if (viewer->has_bearer)
        return err_set(err, ERR_FORBIDDEN, "only the operator of this node may do this");
    return err_set(err, ERR_UNAUTHORIZED,
                   "send the token from operator.token in the data folder: "
                   "Authorization: Bearer …");
}

/* Clients of an older service rely on this exact message. */
static int refuse_credentials(struct err *err)
{
    return err_refuse(err, ERR_UNAUTHORIZED, "bad-credentials", "Could not validate credentials");
}

static int refuse_scopes(const struct viewer *viewer, const char *description, unsigned needed,
                         struct err *err)
{
    if (viewer->kind == VIEWER_ANONYMOUS)
        return err_set(err, ERR_UNAUTHORIZED, "send a token: Authorization: Bearer …");
    if (viewer->kind == VIEWER_UNKNOWN_TOKEN)
        return err_set(err, ERR_UNAUTHORIZED, "this node does not know the token");
    if (viewer->kind == VIEWER_LINK)
        return err_set(err, ERR_FORBIDDEN, "a student's link may not %s", description);
    if (needed == SCOPE_LINK)
        return err_set(err, ERR_FORBIDDEN, "only a student's link may %s", description);
    owned_buf names = BUF_INIT;
    scopes_put(needed, " or ", &names);
    return err_set(err, ERR_FORBIDDEN, "this %s may not %s; that needs the scope %s",
                   viewer->kind == VIEWER_ACCOUNT ? "account" : "token", description,
                   buf_str(&names));
}

static bool has_needed_scope(const struct access_rule *rule, const struct viewer *viewer,
                             const struct access_subject *subject)
{
    bool is_own = !subject || (viewer->id != 0 && viewer->id == subject->user);
    return viewer->scopes & (rule->any | (is_own ? rule->own : 0));
}

/* Returns whether the viewer may know that the subject exists. An account's stress test is private
 * even from the staff; only the operator also sees it. */
static bool is_visible(const struct access_rule *rule, const struct viewer *viewer,
                       const struct access_subject *subject)
{
    if (subject->account)
        return viewer->kind == VIEWER_OPERATOR ||
               (viewer->kind == VIEWER_ACCOUNT && viewer->id == subject->account);
    return has_needed_scope(rule, viewer, subject) ||
           has_needed_scope(&rules[ACCESS_READ], viewer, subject);
}

/* Evaluations in an assignment are changed only through the assignment. An attempt is the record of
 * a student's submission, and marks are adjusted for the class. */
static int check_assignment_rules(enum access_action action, const struct access_subject *subject,
                                  struct err *err)
{
    if (action == ACCESS_CHANGE && subject->part != ACCESS_ALONE)
        return err_refuse(
            err, ERR_CONFLICT, "part-of-assignment",
            "it belongs to an assignment; discard the attempt, or change or delete the assignment");
    if (action == ACCESS_ADJUST && subject->part == ACCESS_IN_ASSIGNMENT)
        return err_refuse(err, ERR_CONFLICT, "part-of-assignment",
                          "it belongs to an assignment; adjust the mark under the assignment's id");
    return 0;
}

int access_decide(const struct viewer *viewer, enum access_action action,
                  const struct access_subject *subject, struct err *err)
{
    assert(action < ACCESS_ACTIONS);
    const struct access_rule *rule = &rules[action];
    if (action == ACCESS_UNSET)
        return err_set(err, ERR_FORBIDDEN, "nobody may do this");
    if (action == ACCESS_PUBLIC || (action == ACCESS_SIGN_UP && viewer->may_sign_up))
        return 0;
    if (action == ACCESS_OPERATE)
        return decide_operator(viewer, err);
    /* An invalid login is refused even on a node that needs no token. Otherwise its user would
     * continue under another identity. */
    if (viewer->kind == VIEWER_BAD_TICKET)
        return refuse_credentials(err);
    if (viewer->kind == VIEWER_BAD_LINK)
        return err_refuse(err, ERR_UNAUTHORIZED, "link-invalid",
                          "the link is incomplete or was revoked, or its assignment was deleted");
    if (action == ACCESS_ACCOUNT)
        return viewer->kind == VIEWER_ACCOUNT ? 0 : refuse_credentials(err);
    if (!has_needed_scope(rule, viewer, NULL))
        return refuse_scopes(viewer, rule->description, rule->any | rule->own, err);
    if (subject && !is_visible(rule, viewer, subject))
        return err_set(err, ERR_NOT_FOUND, "it does not exist");
    if (!has_needed_scope(rule, viewer, subject))
        return refuse_scopes(viewer, rule->description, rule->any, err);
    if (viewer->is_student && !rule->for_students)
        return err_set(err, ERR_FORBIDDEN, "this is not part of the student's view");
    return subject ? check_assignment_rules(action, subject, err) : 0;
}

bool access_allows(const struct viewer *viewer, enum access_action action,
                   const struct access_subject *subject)
{
    struct err err = ERR_INIT;
    return access_decide(viewer, action, subject, &err) == 0;
}

struct doc_user access_user_of(const struct viewer *viewer)
{
    return (struct doc_user){.id = viewer->id,
                             .name = viewer->name[0] ? viewer->name : NULL,
                             .is_limited = !(viewer->scopes & SCOPE_EVALUATE)};
}

bool access_trusts(const struct viewer *viewer, const struct doc_user *user)
{
    return !user->is_limited || user->id == viewer->id;
}

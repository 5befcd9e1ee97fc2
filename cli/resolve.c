/* Resolves names and abbreviated ids against a node's lists of evaluations and assignments. Each
 * candidate is ranked by how well it matches. The first candidate of the best rank wins, unless a
 * different name or id has the same rank. */
#include "cli/resolve.h"

#include "cli/client.h"
#include "cli/datetime.h"
#include "cli/student.h"
#include "cli/text.h"
#include "proto/base/id.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <stdio.h>
#include <string.h>

#define ID_DIGITS  14 /* a number with at least this many digits is taken as a complete id */
#define TEXT_SHOWN 100

/* How well an evaluation matches the user's text, from worst to best. */
enum match {
    MATCH_NONE,
    MATCH_REPOSITORY,
    MATCH_NAME_PREFIX,
    MATCH_ID_PREFIX,
    MATCH_NAME,
    MATCH_ID
};

static const char *find_url(const json_t *item)
{
    return json_in_str(json_object_get(item, "git"), "url", "");
}

static bool ends_in_segments(const char *url, const char *text)
{
    for (const char *at = url; *at; at++)
        if ((at == url || at[-1] == '/') && strcasecmp(at, text) == 0)
            return true;
    return false;
}

static enum match rank_match(const json_t *item, const char *text)
{
    const char *id = json_in_str(item, "id", "");
    const char *name = json_in_str(item, "name", "");
    size_t len = strlen(text);
    if (strcmp(id, text) == 0)
        return MATCH_ID;
    if (strcasecmp(name, text) == 0)
        return MATCH_NAME;
    if (strncmp(id, text, len) == 0)
        return MATCH_ID_PREFIX;
    if (strncasecmp(name, text, len) == 0)
        return MATCH_NAME_PREFIX;
    return ends_in_segments(find_url(item), text) ? MATCH_REPOSITORY : MATCH_NONE;
}

static const char *matched_field(const json_t *item, enum match match)
{
    return match == MATCH_REPOSITORY
               ? find_url(item)
               : json_in_str(item, match == MATCH_ID_PREFIX ? "id" : "name", "");
}

/* Returns whether two equally good matches differ in the field that matched. */
static bool is_ambiguous(const json_t *a, const json_t *b, enum match match)
{
    return strcasecmp(matched_field(a, match), matched_field(b, match)) != 0;
}

static int refuse_ambiguous(const json_t *a, const json_t *b, enum match match, const char *shown,
                            struct err *err)
{
    owned_buf first = BUF_INIT;
    owned_buf second = BUF_INIT;
    text_safe(matched_field(a, match), TEXT_SHOWN, &first);
    text_safe(matched_field(b, match), TEXT_SHOWN, &second);
    return err_set(err, ERR_INVALID, "%s: which one, %s or %s?", shown, buf_str(&first),
                   buf_str(&second));
}

const char *resolve_in_list(const json_t *items, const char *text, struct err *err)
{
    const json_t *best = NULL;
    const json_t *other = NULL;
    enum match best_match = MATCH_NONE;
    size_t i;
    json_t *item;
    if (text == NULL) {
        best = json_array_get(items, 0);
        if (best == NULL)
            err_set(err, ERR_NOT_FOUND, "no evaluations yet: start one with `testmesh run FOLDER`");
        return json_in_str(best, "id", NULL);
    }
    json_array_foreach(items, i, item)
    {
        enum match match = rank_match(item, text);
        if (match > best_match) {
            best = item;
            best_match = match;
            other = NULL;
        } else if (match != MATCH_NONE && match == best_match && other == NULL &&
                   is_ambiguous(best, item, match)) {
            other = item;
        }
    }
    owned_buf shown = BUF_INIT;
    text_safe(text, TEXT_SHOWN, &shown);
    if (best == NULL)
        err_set(err, ERR_NOT_FOUND,
                "%s: no evaluation has such an id or name (`testmesh ls` lists them)",
                buf_str(&shown));
    else if (other != NULL && refuse_ambiguous(best, other, best_match, buf_str(&shown), err) != 0)
        return NULL;
    return json_in_str(best, "id", NULL);
}

/* Adds the node's assignments to `candidates`. A 4xx response is no error: not every token may
 * list them. */
static int add_assignments(struct http_client *http, json_t *candidates, struct err *err)
{
    owned_answer answer = {0};
    if (http_expect(http, &(struct http_request){.path = "/assignments"}, &answer, err) != 0)
        return answer.status >= 400 && answer.status < 500 ? 0 : err->code;
    owned_json *list = json_in_parse(buf_str(&answer.body), answer.body.len, NULL);
    json_array_extend(candidates, json_object_get(list, "items"));
    return 0;
}

static char *pick_from_route(struct http_client *http, const char *path, const char *text,
                             bool is_id, struct err *err)
{
    owned_json *items = json_array();
    if (text != NULL && !is_id && add_assignments(http, items, err) != 0)
        return NULL;
    owned_json *list = client_get_json(http, path, err);
    json_array_extend(items, json_object_get(list, "items"));
    for (size_t i = 0; is_id && i < json_array_size(items); i++)
        json_object_del(json_array_get(items, i), "name");
    const char *id = list != NULL ? resolve_in_list(items, text, err) : NULL;
    return str_dup_or_null(id);
}

/* Returns the owned id that `text` means, or NULL. A node lists only the evaluations of the staff
 * and of the caller, so a number that matches none is tried again with `all=1`. */
static char *find_id(struct http_client *http, const char *text, struct err *err)
{
    uint64_t number;
    bool is_number = text != NULL && id_eval_parse(text, &number);
    if (is_number && strlen(text) >= ID_DIGITS)
        return mem_strdup(text);
    char *id = pick_from_route(
        http, text != NULL ? "/evaluation?limit=1000" : "/evaluation?limit=1", text, false, err);
    if (id == NULL && is_number && err->code == ERR_NOT_FOUND)
        id = pick_from_route(http, "/evaluation?limit=1000&all=1", text, true, err);
    if (id == NULL && is_number && err->code == ERR_NOT_FOUND)
        id = mem_strdup(text); /* it may be too old for the list; the node decides */
    return id;
}

/* Prints which evaluation was chosen. The user has not picked it from a list, and might mean
 * another. */
static int announce_choice(struct http_client *http, const char *id, const char *kind,
                           struct err *err)
{
    owned_mem char *path = mem_printf("/evaluation/%s", id);
    owned_json *document = client_get_json(http, path, err);
    owned_buf name = BUF_INIT;
    owned_buf date = BUF_INIT;
    if (document == NULL)
        return err->code;
    text_safe(json_in_str(document, "name", id), TEXT_SHOWN, &name);
    datetime_put_local(json_object_get(document, "submitted_at"), false, &date);
    fprintf(stderr, "using the %s evaluation \"%s\"%s%s\n", kind, buf_str(&name),
            date.len > 0 ? " of " : "", buf_str(&date));
    return 0;
}

/* `kind` is for announce_choice(), or NULL to name only a linked or stored evaluation. */
static char *choose(struct http_client *http, const struct verb_shared *shared, const char *text,
                    const char *kind, struct err *err)
{
    if (http == NULL)
        return NULL;
    bool is_linked = text == NULL && shared->linked != NULL;
    char *id = is_linked ? mem_strdup(shared->linked) : find_id(http, text, err);
    if (is_linked || temporary_node_is_started(shared->own))
        kind = is_linked ? "linked" : "stored";
    if (id != NULL && kind != NULL && announce_choice(http, id, kind, err) != 0)
        mem_free_at(&id);
    return id;
}

char *resolve_evaluation(struct http_client *http, const struct verb_shared *shared,
                         const char *text, struct err *err)
{
    return choose(http, shared, text, NULL, err);
}

char *resolve_for_export(struct http_client *http, const struct verb_shared *shared,
                         const char *text, struct err *err)
{
    return choose(http, shared, text, text == NULL ? "latest" : NULL, err);
}

char *resolve_assignment(struct http_client *http, const char *text, struct err *err)
{
    owned_json *list = client_get_json(http, "/assignments", err);
    const char *id =
        list != NULL ? resolve_in_list(json_object_get(list, "items"), text, err) : NULL;
    if (id == NULL && list != NULL && err->code == ERR_NOT_FOUND)
        err_set(err, ERR_NOT_FOUND,
                "%.60s: no assignment has such an id or name (`testmesh assignment ls` lists them)",
                text);
    return str_dup_or_null(id);
}

char *resolve_for_edit(struct http_client *http, const struct verb_shared *shared, const char *text,
                       bool is_dry_run, struct err *err)
{
    if (!is_dry_run || http == NULL)
        return resolve_evaluation(http, shared, text, err);
    char *id = resolve_assignment(http, text, err);
    if (id == NULL && err->code == ERR_NOT_FOUND)
        err_wrap(err, "--dry-run needs an assignment");
    return id;
}

char *resolve_project(struct http_client *http, const char *id, const char *text, struct err *err)
{
    if (id == NULL)
        return NULL;
    owned_answer answer = {0};
    owned_mem char *path = mem_printf("/assignments/%s", id);
    if (http_expect(http, &(struct http_request){.path = path}, &answer, err) != 0)
        return answer.status >= 400 && answer.status < 500 ? mem_strdup(text) : NULL;
    owned_json *assignment = json_in_parse(buf_str(&answer.body), answer.body.len, NULL);
    const json_t *student = assignment_find_student(assignment, text, err);
    if (student == NULL && err->code != ERR_NOT_FOUND)
        return NULL;
    return mem_strdup(json_in_str(student, "project", text));
}

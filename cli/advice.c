/* Rewrites the detail and the hint of a node's error response for users of the command line. Known
 * error codes get a hint from the table below; other errors get the node's `advice`. */
#include "cli/advice.h"

#include "cli/text.h"
#include "proto/base/mem.h"

#include <string.h>

/* The limit of a detail and of a hint, chosen so that both fit into a struct err. */
#define TEXT_BYTES_MAX 300

#define GIT_TOKEN "--git-token-file or GITHUB_TOKEN"

/* Hints that replace the node's own, by error code (node/http/problems.tbl). */
static const struct {
    const char *code;
    const char *hint;
} cli_hints[] = {
    {"evaluation-not-found", "`testmesh ls` lists the evaluations"},
    {"project-not-found", "`testmesh show` lists the projects"},
    {"module-not-found", "`testmesh show --modules` lists the modules"},
    {"assignment-not-found", "`testmesh assignment ls` lists the assignments"},
    {"student-not-found", "`testmesh assignment show` lists the students"},
    {"report-too-large", "select one project with --project NAME"},
    {"matrix-too-large", "`testmesh tests --failed` lists the failed tests"},
    {"worksheet-column", "name the column with --column TITLE"},
    {"bad-option", "`testmesh help run` lists the options"},
    {"env-missing", "set the variables of the earlier evaluation again with --env NAME"},
    {"repo-not-found", "check the URL; a private repository needs " GIT_TOKEN},
    {"bad-token", "copy the token exactly as the git host shows it"},
    {"statuses-token", "the token needs the permission to write statuses"},
    {"host-not-allowed", "the operator must start the node with --host NAME for this name"},
    {"node-route", "name the node itself with --node, not its reverse proxy"},
    {"operator-route", "name the node itself with --node, not its reverse proxy"},
    {"worker", "name a full node with --node"},
    {"no-node-answers", "`testmesh ls` shows later whether an upload was accepted"},
    {"node-too-slow", "`testmesh ls` shows whether an upload was accepted"},
};

/* Returns the advice of a problem, or NULL. nginx has only hints (nginx/front.conf.in), of which
 * those on routes and headers are for users of the HTTP API. */
static const char *find_advice(const json_t *problem)
{
    const char *hint = json_in_str(problem, "hint", "");
    bool is_for_api = strstr(hint, "GET /") != NULL || strstr(hint, "header") != NULL;
    return json_in_str(problem, "advice", is_for_api ? NULL : hint);
}

/* Appends the node's description of the error, with flags in place of API names. The detail of a
 * "bad-query" error begins with the query parameter, which has the same name as its flag. */
static void put_detail(const char *code, const char *detail, struct buf *out)
{
    static const char field[] = "auth_token";
    owned_buf text = BUF_INIT;
    size_t name_len = strspn(detail, "abcdefghijklmnopqrstuvwxyz_");
    if (strcmp(code, "bad-query") == 0 && name_len > 0 && detail[name_len] == ':')
        for (buf_puts(&text, "--"); *detail != ':'; detail++)
            buf_putc(&text, *detail == '_' ? '-' : *detail);
    for (const char *at; (at = strstr(detail, field)) != NULL; detail = at + strlen(field))
        buf_printf(&text, "%.*s" GIT_TOKEN, (int)(at - detail), detail);
    buf_puts(&text, detail);
    text_safe(buf_str(&text), TEXT_BYTES_MAX, out);
}

/* Explains a missing or refused token, and returns false for any other error. A reverse proxy may
 * refuse a token too, so the HTTP status decides rather than the node's error code. */
static bool put_token_error(const struct advice_refusal *refusal, const char *code, struct buf *out)
{
    bool is_forbidden = refusal->status == 403 && strcmp(code, "forbidden") == 0;
    if (refusal->token == ADVICE_OPERATOR_TOKEN && (refusal->status == 401 || is_forbidden))
        buf_printf(out,
                   "%.200s has another operator token\n  hint: name its data folder with --data, "
                   "its token with --operator-token-file, or another node with --node",
                   refusal->url);
    else if (refusal->status != 401)
        return false;
    else if (refusal->token == ADVICE_NO_TOKEN)
        buf_printf(out,
                   "%.200s needs a token, and TESTMESH_TOKEN is not set\n  hint: the operator "
                   "creates one with `testmesh token new`",
                   refusal->url);
    else
        buf_printf(out,
                   "%.200s does not accept the token in TESTMESH_TOKEN\n  hint: it is mistyped or "
                   "has expired, or the node has not been restarted since it was created",
                   refusal->url);
    return true;
}

void advice_put(const struct advice_refusal *refusal, struct buf *out)
{
    const json_t *problem = refusal->problem;
    const char *code = json_in_str(problem, "code", "");
    const char *detail = json_in_str(problem, "detail", json_in_str(problem, "error", NULL));
    const char *hint = find_advice(problem);
    if (put_token_error(refusal, code, out))
        return;
    for (size_t i = 0; i < countof(cli_hints); i++)
        if (strcmp(cli_hints[i].code, code) == 0)
            hint = cli_hints[i].hint;
    if (strcmp(code, "forbidden") == 0 && refusal->token == ADVICE_USER_TOKEN)
        hint = "the token is that of TESTMESH_TOKEN";
    if (strcmp(code, "not-found") == 0 && detail != NULL && detail[0] == '/') /* no such route */
        hint = "the address in --node or TESTMESH_NODE has a wrong path";
    if (detail == NULL || detail[0] == '\0') {
        buf_printf(out, "%.200s refused the request without an explanation (status %ld)",
                   refusal->url, refusal->status);
        hint = refusal->status < 500 ? "check the address in --node or TESTMESH_NODE" : NULL;
    } else {
        put_detail(code, detail, out);
    }
    if (hint != NULL && hint[0] != '\0') {
        buf_puts(out, "\n  hint: ");
        text_safe(hint, TEXT_BYTES_MAX, out);
    }
}

#include "node/score/summary.h"

#include "node/doc/doc_grading.h"
#include "node/doc/doc_runs.h"
#include "node/score/lineage.h"
#include "proto/base/buf.h"
#include "proto/base/mem.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

static bool ends_with(const char *text, size_t len, const char *end)
{
    size_t end_len = strlen(end);
    return len > end_len && memcmp(text + len - end_len, end, end_len) == 0;
}

/* "github.com/owner/name" of what follows the scheme. */
static char *normalised(const char *rest)
{
    const char *slash = strchr(rest, '/');
    const char *at = strchr(rest, '@');
    if (at && (!slash || at < slash)) /* a user's name and secret are no part of what it is */
        rest = at + 1;
    if (strncasecmp(rest, "www.", 4) == 0)
        rest += 4;
    size_t len = strcspn(rest, "?#");
    const char *tree = strstr(rest, "/tree/");
    if (tree && (size_t)(tree - rest) < len)
        len = (size_t)(tree - rest);
    while (len > 0 && rest[len - 1] == '/')
        len--;
    if (ends_with(rest, len, ".git"))
        len -= 4;
    char *out = mem_strndup(rest, len);
    for (char *c = out; *c && *c != '/'; c++)
        *c = (char)tolower((unsigned char)*c);
    return out;
}

/* `pytest --mesh` calls each project "project", and gives the evaluation the name of its folder.
 * Results without RULE_FOLDER_IDENTITY keep the name by which /stats has always counted them. */
static const char *folder_name(const struct doc_req *req, uint32_t p)
{
    const char *name = req->projects[p].name;
    bool is_unnamed = req->options.has_own_command && strcmp(name, "project") == 0;
    return is_unnamed && rules_apply(req, RULE_FOLDER_IDENTITY) && req->name && *req->name ? req->name : name;
}

char *summary_identity(const struct doc *doc, uint32_t p)
{
    const struct doc_project *project = &doc->req->projects[p];
    if (strncasecmp(project->source, "http://", 7) == 0)
        return normalised(project->source + 7);
    if (strncasecmp(project->source, "https://", 8) == 0)
        return normalised(project->source + 8);
    return mem_strdup(folder_name(doc->req, p));
}

/* "host/owner/name" of the page of one version. */
static void cut_page(char *url)
{
    static const char *const pages[] = {"/-/", "/commit/", "/pull/", "/releases/", "/blob/", "/src/"};
    char *owner = strchr(url, '/');
    char *name = owner ? strchr(owner + 1, '/') : NULL;
    for (size_t i = 0; name && i < countof(pages); i++) {
        char *page = strstr(name + 1, pages[i]);
        if (page)
            *page = '\0';
    }
    size_t len = strlen(url);
    if (ends_with(url, len, "/-")) /* of GitLab's /-/tree/ */
        url[len - 2] = '\0';
}

/* "calc" of "calc-1.2.0" and "calc-4f2a9c1", as archives of a release or a commit name their folder.
 * A plain number is a student's or an assignment's. */
static void cut_version(char *name)
{
    char *dash = strrchr(name, '-');
    if (!dash || dash == name)
        return;
    const char *end = dash + 1;
    size_t len = strlen(end);
    size_t digits = strspn(end, "0123456789");
    bool is_commit = len >= 7 && strspn(end, "0123456789abcdef") == len && digits < len;
    if (is_commit || (digits > 0 && end[digits] == '.'))
        *dash = '\0';
}

char *lineage_of(const struct doc *doc, uint32_t p)
{
    char *lineage = summary_identity(doc, p);
    if (strcmp(lineage, folder_name(doc->req, p)) == 0)
        cut_version(lineage);
    else
        cut_page(lineage);
    return lineage;
}

uint64_t lineage_kin(const struct doc *doc, uint32_t p, const char *path)
{
    const struct doc_req *req = doc->req;
    if (!doc_is_given(req->grading, doc_strip_second_run(req->grading, path)) ||
        p == doc_student_count(req))
        return 0;
    return (hash_u64(&req->overlay, sizeof req->overlay) ^ hash_u64(path, strlen(path))) | 1;
}

/* An argument that is no option is a path, or the value of the option before it. */
static bool may_select(const char *arg)
{
    static const char *const options[] = {"-k", "-m", "--deselect", "--ignore"};
    for (size_t i = 0; i < countof(options); i++)
        if (strncmp(arg, options[i], strlen(options[i])) == 0)
            return true;
    return *arg != '-';
}

static uint64_t hash_text(const char *text) { return text ? hash_u64(text, strlen(text)) : 0; }

uint64_t lineage_selection(const struct doc_options *options)
{
    uint64_t sum = hash_text(options->directory);
    for (size_t i = 0; i < options->path_count; i++)
        sum += hash_text(options->paths[i]);
    for (size_t i = 0; i < options->pytest_arg_count; i++)
        if (may_select(options->pytest_args[i]))
            sum += hash_text(options->pytest_args[i]);
    return sum;
}

bool lineage_is_typical(const struct doc_rec *rec)
{
    return rec->real && !rec->cached &&
           (rec->outcome == OUTCOME_PASSED || rec->outcome == OUTCOME_FAILED);
}

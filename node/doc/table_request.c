/* The stored form of a request: the part of a document that is written once, when a node accepts
 * the submission. The rows of its options are in doc_options.c. */
#include "node/doc/doc_options.h"
#include "node/doc/doc_tables.h"

#include <assert.h>
#include <string.h>

#define FIELD_STRUCT struct doc_project
static const struct field doc_project_rows[] = {
    {"name", FIELD_TEXT(name, DOC_NAME_MAX), .flags = FIELD_ALWAYS},
    {"source", FIELD_TEXT(source, DOC_TEXT_MAX), .flags = FIELD_ALWAYS},
    {"bundle", FIELD_HASH(bundle)},
    {"tree", FIELD_HASH(tree)},
    {"bytes", FIELD_UINT(bytes, ID_EVAL_MAX), .flags = FIELD_CAPPED},
    {"files", FIELD_UINT(files, UINT32_MAX)},
    {"failure", FIELD_TEXT(failure, DOC_TEXT_MAX)},
    {"clusters", FIELD_BOOL(is_clusters)},
    {FIELD_INLINE(lacks, doc_lacks)},
    {"platform", FIELD_TEXT(student.platform, STUDENT_FACT_MAX)},
    {"platform_id", FIELD_TEXT(student.id, STUDENT_FACT_MAX)},
    {"display_name", FIELD_TEXT(student.name, STUDENT_FACT_MAX)},
    {"group", FIELD_TEXT(student.group, STUDENT_FACT_MAX)},
    {"late", FIELD_BOOL(student.is_late)},
    {"test_files", FIELD_UINT(test_files, UINT32_MAX)},
    {"committed_s", FIELD_UINT(committed_s, UINT32_MAX)},
    {"tags", FIELD_TEXT(tags, DOC_NAME_MAX)},
    {"kept", FIELD_UINT(kept, DOC_PROJECTS_MAX)},
    {"listed", FIELD_BOOL(is_listed)},
    {FIELD_INLINE(base, doc_base)},
    {"inner", FIELD_TEXT(inner, DOC_PATH_MAX)},
    {"left_out", FIELD_TEXT(left_out, DOC_TEXT_MAX)},
};
static FIELD_TABLE(doc_project);
#undef FIELD_STRUCT

#define FIELD_STRUCT struct doc_user
static const struct field doc_user_rows[] = {
    {"user", FIELD_UINT(id, ID_EVAL_MAX), .flags = FIELD_CAPPED},
    {"user_name", FIELD_TEXT(name, DOC_BY_MAX)},
    {"user_limited", FIELD_BOOL(is_limited)},
};
FIELD_TABLE(doc_user);
#undef FIELD_STRUCT

#define FIELD_STRUCT struct doc_kept
static const struct field doc_kept_rows[] = {
    {FIELD_INLINE(choices, doc_choices)},
    {"python", FIELD_TEXT(python, DOC_NAME_MAX), .flags = FIELD_ALWAYS},
    {"versions", FIELD_TEXT(versions, DOC_VERSIONS_MAX), .flags = FIELD_ALWAYS},
};
FIELD_TABLE(doc_kept);
#undef FIELD_STRUCT

static void check_search(void *self, struct take *in)
{
    const struct doc_search *search = self;
    if (search->rounds == 0 || search->size == 0)
        take_refuse(in, "search", "has no rounds or no size");
}

static void finish_search(void *self)
{
    struct doc_search *search = self;
    assert(search->rounds > 0 && search->size > 0);
}

#define FIELD_STRUCT struct doc_search
static const struct field doc_search_rows[] = {
    {"rounds", FIELD_UINT(rounds, DOC_ROUNDS_MAX), .flags = FIELD_ALWAYS | FIELD_ASSERTED},
    {"seed", FIELD_UINT(seed, DOC_SEED_MAX), .flags = FIELD_ALWAYS | FIELD_ASSERTED},
    {"size", FIELD_UINT(size, UINT32_MAX), .flags = FIELD_ALWAYS},
    {"time_limit_ms", FIELD_UINT(time_limit_ms, UINT32_MAX), .flags = FIELD_ALWAYS},
    {"memory_mb", FIELD_UINT(memory_mb, UINT32_MAX), .flags = FIELD_ALWAYS},
    {"account", FIELD_UINT(account, ID_EVAL_MAX)},
};
FIELD_TABLE(doc_search, .after_read = check_search, .after_copy = finish_search);
#undef FIELD_STRUCT

/* ---- the request ----------------------------------------------------------------------------- */

static void write_kind(const void *self, struct json_out *json)
{
    const struct doc_req *req = self;
    json_out_key_str(json, "kind", req->kind == DOC_GIT ? "git" : "zip");
}

static void read_kind(void *self, struct take *in, const json_t *from)
{
    struct doc_req *req = self;
    const char *kind = json_in_str(from, "kind", "");
    if (strcmp(kind, "zip") != 0 && strcmp(kind, "git") != 0)
        take_refuse(in, "kind", "is neither zip nor git");
    req->kind = strcmp(kind, "git") == 0 ? DOC_GIT : DOC_ZIP;
}

static void write_options(const void *self, struct json_out *json)
{
    const struct doc_req *req = self;
    doc_options_put(&req->options, json);
}

static void read_options(void *self, struct take *in, const json_t *from)
{
    struct doc_req *req = self;
    doc_options_take(&req->options, in, from);
}

static void copy_options(void *self, struct arena *arena)
{
    struct doc_req *req = self;
    doc_options_copy(&req->options, arena);
}

static void write_hand_in(const void *self, struct json_out *json)
{
    const struct doc_req *req = self;
    put_hand_in(json, &req->hand_in);
}

static void read_hand_in(void *self, struct take *in, const json_t *from)
{
    struct doc_req *req = self;
    req->hand_in = take_hand_in(in, from);
}

static void copy_hand_in(void *self, struct arena *arena)
{
    struct doc_req *req = self;
    fields_copy(&doc_hand_in_table, &req->hand_in, arena);
}

static void check_request(void *self, struct take *in)
{
    const struct doc_req *req = self;
    for (size_t i = 0; i < req->project_count; i++)
        if (req->projects[i].kept > req->kept_count)
            take_refuse(in, "kept", "is not a number in the allowed range");
    if (req->grading && req->grading->control_count > req->project_count)
        take_refuse(in, "controls", "exceeds the number of projects");
}

static void finish_request(void *self)
{
    struct doc_req *req = self;
    for (size_t i = 0; i < req->project_count; i++) {
        struct doc_project *project = (struct doc_project *)&req->projects[i];
        if (project->kept > req->kept_count) /* the project is from another request */
            project->kept = 0;
    }
}

#define FIELD_STRUCT struct doc_req
static const struct field doc_req_rows[] = {
    {"created_ms", FIELD_UINT(created_ms, ID_EVAL_MAX), .flags = FIELD_ALWAYS | FIELD_CAPPED},
    {FIELD_CUSTOM(.write = write_kind, .read = read_kind)},
    {"name", FIELD_TEXT(name, DOC_NAME_MAX), .flags = FIELD_ALWAYS},
    {FIELD_CUSTOM(.write = write_options, .read = read_options, .copy = copy_options)},
    {"body", FIELD_HASH(body)},
    {"key", FIELD_TEXT(key, DOC_NAME_MAX)},
    {"key_hash", FIELD_UINT(key_hash, ID_EVAL_MAX)},
    {"overlay", FIELD_HASH(overlay)},
    {"grading", FIELD_POINTER(grading, doc_grading)},
    {"search", FIELD_POINTER(search, doc_search)},
    {FIELD_CUSTOM(.write = write_hand_in, .read = read_hand_in, .copy = copy_hand_in)},
    {"secret", FIELD_HASH(secret)},
    {"statuses", FIELD_BOOL(statuses)},
    {"class", FIELD_BOOL(is_class)},
    {"by", FIELD_TEXT(by, DOC_BY_MAX)},
    {"rerun_of", FIELD_UINT(rerun_of, ID_EVAL_MAX)},
    {"origin", FIELD_UINT(origin, ID_EVAL_MAX)},
    {"who", FIELD_UINT(who, ID_EVAL_MAX), .flags = FIELD_CAPPED},
    {FIELD_INLINE(user, doc_user)},
    {"rules", FIELD_UINT(switches.rules, UINT32_MAX)},
    {"lasting", FIELD_BOOL(switches.is_lasting)},
    {"version", FIELD_UINT(switches.version, RULES_VERSION)},
    {"node_count", FIELD_UINT(node_count, UINT32_MAX)},
    {"order_ms", FIELD_UINT(order_ms, ID_EVAL_MAX)},
    {"env", FIELD_WORDS(env)},
    {"given_variables", FIELD_WORDS(given_variables)},
    {"pythons", FIELD_WORDS(pythons)},
    {"given_python", FIELD_TEXT(given_python, DOC_NAME_MAX)},
    {"services", FIELD_UINT(services, UINT32_MAX)},
    {"given_services", FIELD_UINT(given_services, UINT32_MAX)},
    {"given_setup", FIELD_TEXT(given_setup, DOC_TEXT_MAX)},
    {"given_as_of", FIELD_TEXT(given_as_of, DOC_NAME_MAX)},
    {"sets", FIELD_ARRAY(sets.items, sets.count, doc_set, DOC_SETS_MAX)},
    {"kept", FIELD_ARRAY(kept, kept_count, doc_kept, DOC_PROJECTS_MAX), .flags = FIELD_ASSERTED},
    {"projects", FIELD_ARRAY(projects, project_count, doc_project, DOC_PROJECTS_MAX),
     .flags = FIELD_ALWAYS | FIELD_ASSERTED},
    {"ignored", FIELD_ARRAY(ignored, ignored_count, doc_ignored, DOC_IGNORED_MAX),
     .flags = FIELD_ALWAYS | FIELD_ASSERTED},
    {"remarks", FIELD_ARRAY(remarks, remark_count, doc_ignored, DOC_IGNORED_MAX),
     .flags = FIELD_ASSERTED},
};
FIELD_TABLE(doc_req, .after_read = check_request, .after_copy = finish_request);
#undef FIELD_STRUCT

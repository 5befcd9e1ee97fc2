/* Derives the state of a student's hand-in from its evaluation, and converts it to and from an
 * entry of the store's index. `hand_in` names the assignment and the student, and `nota_e5` is the
 * mark times 100,000. The take_*() functions read JSON fields and record any error in a struct
 * take, which is checked once at the end. */
#include "node/score/marking.h"

#include "node/doc/put.h"
#include "node/doc/take.h"
#include "node/score/disclaimers.h"

#include <string.h>

static enum marking_state derive_state(const struct doc *doc, const struct summary *summary,
                                       bool has_files)
{
    if (!doc_is_final(doc))
        return doc->cancel ? MARKING_WITHDRAWN : MARKING_RUNNING;
    if (summary->status == SUMMARY_CANCELLED)
        return MARKING_WITHDRAWN;
    if (!has_files)
        return summary->projects[0].blame == BLAME_CLUSTER ? MARKING_NOT_CLONED : MARKING_NO_FILES;
    if (summary->incomplete)
        return MARKING_FAULT;
    return summary->projects[0].has_nota ? MARKING_MARKED : MARKING_UNMARKED;
}

static bool has_hidden(const struct summary *summary)
{
    for (size_t i = 0; i < summary->module_count + summary->control_module_count; i++) {
        const struct doc_rec *rec = summary->modules[i].rec;
        for (size_t f = 0; rec && f < rec->function_count; f++)
            if (rec->functions[f].credit.visibility != VISIBILITY_ALL)
                return true;
    }
    return summary->grading && summary->grading->hidden_count > 0;
}

uint64_t marking_request(const char *key, const struct hash *body)
{
    if (!key)
        return 0;
    const uint64_t parts[] = {hash_u64(key, strlen(key)), hash_short(body)};
    return hash_u64(parts, sizeof parts) % ID_EVAL_MAX + 1;
}

struct marking marking_of(const struct doc *doc, const struct summary *summary)
{
    struct doc_project project;
    if (!doc->req || !doc->req->hand_in.assignment)
        return (struct marking){0};
    struct marking self = {.id = doc->id,
                           .created_ms = doc->req->created_ms,
                           .hand_in = doc->req->hand_in,
                           .has_hidden = has_hidden(summary)};
    if (!self.hand_in.student || summary->project_count != 1) {
        self.hand_in.student = 0;
        return self;
    }
    doc_project(doc, 0, &project);
    self.state = derive_state(doc, summary, doc_hash_is_set(&project.bundle));
    self.nota_e5 = self.state == MARKING_MARKED ? summary->projects[0].marks.nota_e5 : 0;
    self.awaits_tests =
        self.state == MARKING_UNMARKED && summary->grading && summary->grading->is_unmarked;
    self.scale = summary->scale;
    self.confirms = rules_apply(doc->req, RULE_CONFIRMED_ATTEMPTS);
    self.request = doc->req->key_hash ? marking_request(doc->req->key, &doc->req->body) : 0;
    self.disclaimers = disclaimers_of(doc) & ~DISCLAIMER_BIT(DISCLAIMER_NO_SANDBOX);
    self.tree = project.tree;
    if (self.state == MARKING_MARKED && summary->grading && !summary->grading->trusts_tests)
        self.symptoms = symptoms_of(summary, &summary->projects[0]);
    return self;
}

static void put_symptoms(struct json_out *json, const struct symptoms *self)
{
    if (!self->is_known)
        return;
    put_flag(json, "free_marks", self->has_free_marks);
    put_count(json, "blocked", self->blocked);
    json_out_key_array(json, "imports");
    for (size_t i = 0; i < SYMPTOMS_IMPORTS_MAX && self->imports[i]; i++)
        json_out_uint(json, self->imports[i]);
    json_out_close_array(json);
}

static struct symptoms take_symptoms(struct take *in, const json_t *from)
{
    size_t count;
    const json_t *imports = take_array(in, from, "imports", SYMPTOMS_IMPORTS_MAX, &count);
    struct symptoms self = {.is_known = imports != NULL,
                            .has_free_marks = take_flag(in, from, "free_marks"),
                            .blocked = (uint32_t)take_uint(in, from, "blocked", UINT32_MAX)};
    for (size_t i = 0; i < count; i++)
        self.imports[i] = (uint32_t)take_number_at(in, imports, "imports", i, UINT32_MAX);
    return self;
}

void marking_encode(const struct marking *self, struct json_out *json)
{
    put_hand_in(json, &self->hand_in);
    if (!self->hand_in.assignment)
        return;
    json_out_key_object(json, "marking");
    put_count(json, "state", self->state);
    put_count(json, "nota_e5", self->nota_e5);
    put_count(json, "scale", self->scale);
    put_count(json, "version", self->confirms ? RULES_VERSION : 0);
    put_count(json, "request", self->request);
    put_count(json, "caveats", self->disclaimers);
    put_flag(json, "awaits_tests", self->awaits_tests);
    put_flag(json, "hidden", self->has_hidden);
    put_hash(json, "tree", &self->tree);
    put_symptoms(json, &self->symptoms);
    json_out_close_object(json);
}

struct marking marking_decode(const json_t *entry)
{
    struct take in = {.err = ERR_INIT};
    const json_t *from = take_object(&in, entry, "marking");
    struct marking self = {
        .id = take_uint(&in, entry, "id", ID_EVAL_MAX),
        .created_ms = take_uint(&in, entry, "created_ms", ID_EVAL_MAX),
        .hand_in = take_hand_in(&in, entry),
        .state = (enum marking_state)take_uint(&in, from, "state", MARKING_STATES - 1),
        .nota_e5 = (uint32_t)take_uint(&in, from, "nota_e5", UINT32_MAX),
        .scale = (uint32_t)take_uint(&in, from, "scale", DOC_SCALE_MAX),
        .confirms = take_uint(&in, from, "version", UINT8_MAX) >= RULES_VERSION_CONFIRMED,
        .request = take_uint(&in, from, "request", ID_EVAL_MAX),
        .disclaimers =
            (unsigned)take_uint(&in, from, "caveats", DISCLAIMER_BIT(DISCLAIMER_COUNT) - 1),
        .awaits_tests = take_flag(&in, from, "awaits_tests"),
        .has_hidden = take_flag(&in, from, "hidden"),
        .symptoms = take_symptoms(&in, from),
        .tree = take_hash(&in, from, "tree")};
    return in.err.code == ERR_NONE && self.hand_in.assignment ? self : (struct marking){0};
}

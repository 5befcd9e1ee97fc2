#include "node/submit/series.h"

#include "proto/base/id.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

#define NAMES_MAX 3

/* Returns an owned object with the hash of each part, by the words that name it in the refusal.
 * `doc` supplies the cloned repositories, and may be NULL. */
static json_t *list_parts(const struct doc_req *req, const struct doc *doc)
{
    char hex[HASH_HEX];
    json_t *parts = json_pack("{s:s}", "the corrected tests", hash_hex(&req->overlay, hex));
    size_t students = doc_student_count(req);
    for (uint32_t p = 0; p < req->project_count; p++) {
        struct doc_project project = req->projects[p];
        if (doc)
            doc_project(doc, p, &project);
        owned_mem char *name = p < students ? mem_printf("the submission of %.100s", project.name)
                                            : mem_strdup("the solution");
        if (p != students + DOC_CONTROL_EMPTY)
            json_object_set_new(parts, name, json_string(hash_hex(&project.tree, hex)));
    }
    return parts;
}

void series_note_sent(struct series *self, const struct doc_req *sent)
{
    assert(!self->sent);
    *self = (struct series){
        .sent = list_parts(sent, NULL), .parts_of = json_object(), .senders = json_object()};
}

static const json_t *find_parts(const struct series *self, uint64_t id)
{
    char text[ID_EVAL_TEXT];
    return id ? json_object_get(self->parts_of, id_eval_format(id, text)) : NULL;
}

void series_add(struct series *self, const struct doc *doc)
{
    char id[ID_EVAL_TEXT];
    const char *name;
    const json_t *hash, *before = find_parts(self, doc->req->rerun_of);
    json_t *parts = list_parts(doc->req, doc);
    id_eval_format(doc->id, id);
    if (!before) /* it was deleted */
        before = find_parts(self, self->last);
    json_object_foreach(parts, name, hash)
    {
        if (!json_equal(hash, json_object_get(before, name)))
            json_object_set_new(self->senders, name, json_string(id));
    }
    json_object_set_new(self->parts_of, id, parts);
    self->last = doc->id;
}

int series_check(const struct series *self, const struct doc_req *merged, struct err *err)
{
    owned_json *parts = list_parts(merged, NULL);
    owned_buf text = BUF_INIT;
    char last_id[ID_EVAL_TEXT];
    const char *name;
    const json_t *sender, *earlier = find_parts(self, merged->rerun_of);
    const json_t *last = find_parts(self, self->last);
    size_t count = 0;
    json_object_foreach(self->senders, name, sender)
    {
        const char *id = json_string_value(sender), *own = json_in_str(parts, name, "");
        const char *newest = json_in_str(json_object_get(self->parts_of, id), name, "");
        bool is_inherited =
            !*own || (strcmp(own, json_in_str(self->sent, name, "")) != 0 &&
                      strcmp(own, json_in_str(earlier, name, earlier ? "" : own)) == 0);
        /* Otherwise a forced rerun has dropped the part already. */
        bool is_current = strcmp(newest, json_in_str(last, name, "")) == 0;
        if (is_inherited && is_current && strcmp(own, newest) != 0 && count++ < NAMES_MAX)
            buf_printf(&text, "%s%s", count > 1 ? ", " : "", name);
    }
    if (count > NAMES_MAX)
        buf_printf(&text, " and %zu more", count - NAMES_MAX);
    if (count == 0)
        return 0;
    return err_refuse(err, ERR_CONFLICT, "slip",
                      "this rerun goes back to an earlier evaluation of the class, and would drop "
                      "%s; rerun the latest evaluation, %s, instead",
                      buf_str(&text), id_eval_format(self->last, last_id));
}

void series_fini(struct series *self)
{
    json_decref(self->sent);
    json_decref(self->parts_of);
    json_decref(self->senders);
}

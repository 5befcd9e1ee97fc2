#include "node/submit/revealed.h"

#include "node/marks/sight.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

#define NOTE_BYTES (DOC_TEXT_MAX / 2) /* a longer list goes on in another note */

enum change { SHOWN, NAMED, GONE, CHANGES };

static const char *const openings[CHANGES] = {
    [SHOWN] = "these hidden tests become visible to students",
    [NAMED] = "students now see the names of these hidden tests",
    [GONE] = "these files had hidden tests and are gone; if the tests have moved, check [hidden]"};

struct comparison {
    const struct doc_grading *before, *now;
    json_t *names[CHANGES]; /* as keys */
};

/* A module may have moved to another folder. Returns borrowed, or NULL. */
static const char *find_again(const struct doc_grading *now, const char *module)
{
    const char *slash = strrchr(module, '/'), *base = slash ? slash + 1 : module;
    if (doc_is_given(now, module))
        return module;
    for (size_t i = 0; i < now->module_count; i++)
        if (doc_names_module(base, strlen(base), now->modules[i]))
            return sight_plain_id(now->modules[i]);
    return NULL;
}

/* `module` is "" if it is not known, and `function` is "" for a whole module. */
static void compare(struct comparison *self, const struct doc_hidden *row, const char *module,
                    const char *function)
{
    const char *again = *module ? find_again(self->now, sight_plain_id(module)) : "";
    if (!again) {
        json_object_set_new(self->names[GONE], sight_plain_id(module), json_true());
        return;
    }
    owned_mem char *test = mem_printf("%s%s%s", again, *function ? "::" : "", function);
    enum visibility now = sight_of(self->now, AUDIENCE_STUDENT, again, test, VISIBILITY_ALL);
    if (now == VISIBILITY_ALL || (now == VISIBILITY_NAME && !row->is_named))
        json_object_set_new(self->names[now == VISIBILITY_ALL ? SHOWN : NAMED],
                            *again ? test : function, json_true());
}

/* Returns whether the row names a function of the control `p`. */
static bool compare_functions(struct comparison *self, const struct doc_hidden *row,
                              const struct doc *check, uint32_t p)
{
    const struct doc_plan *plan = doc_plan(check, p);
    bool is_any = false;
    for (uint32_t m = 0; plan && m < plan->module_count; m++) {
        const struct doc_rec *rec = doc_result(check, p, m);
        const char *module = plan->modules[m].path;
        for (size_t f = 0; rec && doc_is_given(self->before, module) && f < rec->function_count;
             f++) {
            const char *function = rec->functions[f].name;
            if (function && doc_names_test(row->what, module, function)) {
                compare(self, row, module, function);
                is_any = true;
            }
        }
    }
    return is_any;
}

static void compare_line(struct comparison *self, const struct doc_hidden *row)
{
    size_t file = doc_module_part(self->before, row->what);
    const char *function = row->what + file + strspn(row->what + file, ":");
    if (file == 0)
        compare(self, row, "", function);
    for (size_t i = 0; i < self->before->module_count; i++)
        if (doc_names_module(row->what, file, self->before->modules[i]))
            compare(self, row, self->before->modules[i], function);
}

static void put_notes(const char *opening, json_t *names, struct opt_list *notes)
{
    owned_buf text = BUF_INIT;
    for (void *at = json_object_iter(names); at;) {
        buf_printf(&text, "%s%s %s", text.len ? "" : opening, text.len ? "," : ":",
                   json_object_iter_key(at));
        at = json_object_iter_next(names, at);
        if (!at || text.len > NOTE_BYTES) {
            opt_list_add(notes, buf_str(&text));
            buf_clear(&text);
        }
    }
}

void revealed_list(const struct doc *previous, const struct doc_grading *now,
                   struct opt_list *notes)
{
    assert(previous->req && previous->req->grading);
    struct comparison self = {.before = previous->req->grading,
                              .now = now,
                              .names = {json_object(), json_object(), json_object()}};
    for (size_t i = 0; i < self.before->hidden_count; i++) {
        const struct doc_hidden *row = &self.before->hidden[i];
        bool is_known = false;
        if (row->is_of_format)
            continue;
        for (uint32_t p = 0; doc_is_complete(previous) && p < previous->req->project_count; p++)
            is_known |= compare_functions(&self, row, previous, p);
        if (!is_known)
            compare_line(&self, row);
    }
    for (size_t i = 0; i < CHANGES; i++) {
        put_notes(openings[i], self.names[i], notes);
        json_decref(self.names[i]);
    }
}

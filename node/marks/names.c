/* Looks names up in lazily built hash tables, and suggests similar names when a look-up fails. */
#include "node/marks/names.h"

#include "node/marks/student.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/opt.h"
#include "proto/base/path.h"
#include "proto/base/people.h"
#include "proto/base/utf8.h"

#include <assert.h>
#include <string.h>

#define AMBIGUOUS       (-1) /* replaces an item's index if several items share a key */
#define SUGGESTIONS_MAX 4
#define QUOTED_MAX      100 /* bytes of a name in a message */

void names_fini(struct names *self)
{
    for (size_t i = 0; i < self->count; i++)
        free(self->items[i].shown);
    for (size_t i = 0; i < NAMES_TABLES; i++)
        json_decref(self->tables[i]);
    free(self->items);
    *self = (struct names){0};
}

void names_add(struct names *self, const char *name, const char *shown)
{
    assert(!self->tables[NAMES_EXACT]);
    array_append(self->items, self->count, self->capacity,
                 (struct names_item){name, mem_strdup(shown)});
}

/* ---- tables ---------------------------------------------------------------------------------- */

/* Returns the key of `text` in the table `which`, owned. */
static char *make_key(enum names_table which, const char *text)
{
    return which == NAMES_FOLDED ? people_fold(text) : mem_strdup(text);
}

static void insert_name(json_t *table, enum names_table which, const char *text, json_int_t at)
{
    owned_mem char *key = make_key(which, text);
    const json_t *other = json_object_get(table, key);
    json_object_set_new_nocheck(
        table, key, json_integer(other && json_integer_value(other) != at ? AMBIGUOUS : at));
}

static const json_t *get_table(struct names *self, enum names_table which)
{
    if (self->tables[which])
        return self->tables[which];
    json_t *table = self->tables[which] = json_object();
    for (size_t i = 0; i < self->count; i++) {
        if (which != NAMES_SHOWN)
            insert_name(table, which, self->items[i].name, (json_int_t)i);
        if (which != NAMES_EXACT)
            insert_name(table, which, self->items[i].shown, (json_int_t)i);
    }
    return table;
}

/* ---- suggestions ----------------------------------------------------------------------------- */

enum likeness { LIKE_EQUAL, LIKE_PART, LIKE_NOT };

/* Returns an owned copy without case and accents, and with '_' for spaces, because opt_nearest()
 * splits its candidates at spaces. */
static char *fold_to_word(const char *text)
{
    char *word = people_fold(text);
    for (char *at = word; (at = strchr(at, ' ')) != NULL;)
        *at = '_';
    return word;
}

static enum likeness rate_likeness(const char *wanted_word, const char *text)
{
    owned_mem char *word = fold_to_word(text);
    if (strcmp(word, wanted_word) == 0)
        return LIKE_EQUAL;
    return wanted_word[0] && strstr(word, wanted_word) ? LIKE_PART : LIKE_NOT;
}

/* Returns the nearest item by edit distance, ignoring folders; NULL if no item is near. */
static const struct names_item *find_nearest(const struct names *self, const char *wanted_word)
{
    owned_buf words = BUF_INIT;
    size_t len;
    size_t before = 0;
    for (size_t i = 0; i < self->count; i++) {
        owned_mem char *word = fold_to_word(self->items[i].shown);
        buf_printf(&words, "%s ", path_base_name(word));
    }
    const char *nearest = opt_nearest(path_base_name(wanted_word), buf_str(&words), &len);
    if (!nearest)
        return NULL;
    for (const char *at = buf_str(&words); at < nearest; at++)
        before += *at == ' ';
    return &self->items[before];
}

const char *names_label(struct names *self, const struct names_item *item)
{
    const json_t *found = json_object_get(get_table(self, NAMES_SHOWN), item->shown);
    return json_integer_value(found) == AMBIGUOUS ? item->name : item->shown;
}

static void put_quoted(const char *name, struct buf *out)
{
    buf_putc(out, '"');
    utf8_repair(name, strlen(name), QUOTED_MAX, out);
    buf_putc(out, '"');
}

/* Lists the items that contain `wanted`, else the nearest one, else all items if they are few. */
static void put_suggestions(struct names *self, const char *wanted, struct buf *out)
{
    owned_mem char *word = fold_to_word(wanted);
    const char *found[SUGGESTIONS_MAX];
    enum likeness best = LIKE_NOT;
    size_t count = 0;
    for (size_t i = 0; i < self->count; i++) {
        const struct names_item *item = &self->items[i];
        enum likeness of_name = rate_likeness(word, item->name);
        enum likeness of_shown = rate_likeness(word, item->shown);
        enum likeness like = of_name < of_shown ? of_name : of_shown;
        count = like < best ? 0 : count;
        best = like < best ? like : best;
        if (like == best && count++ < SUGGESTIONS_MAX)
            found[count - 1] = names_label(self, item);
    }
    const struct names_item *nearest = best == LIKE_NOT ? find_nearest(self, word) : NULL;
    if (nearest) {
        found[0] = names_label(self, nearest);
        count = 1;
    }
    if (count == 0 || (best == LIKE_NOT && count > SUGGESTIONS_MAX))
        return;
    buf_puts(out, "; did you mean ");
    for (size_t i = 0; i < count && i < SUGGESTIONS_MAX; i++) {
        buf_puts(out, i == 0 ? "" : i + 1 == count ? " or " : ", ");
        put_quoted(found[i], out);
    }
    if (count > SUGGESTIONS_MAX)
        buf_printf(out, " or one of %zu more", count - SUGGESTIONS_MAX);
    buf_putc(out, '?');
}

static int refuse_name(struct names *self, const char *wanted, bool is_ambiguous, struct err *err)
{
    bool is_project = self->kind == NAMES_PROJECTS;
    owned_buf text = BUF_INIT;
    put_quoted(wanted, &text);
    put_suggestions(self, wanted, &text);
    return err_refuse(err, ERR_NOT_FOUND, is_project ? "project-not-found" : "module-not-found",
                      "%s %s %s", is_project ? "the evaluation has" : "there is",
                      is_project ? (is_ambiguous ? "more than one project" : "no project")
                                 : (is_ambiguous ? "more than one module" : "no module"),
                      buf_str(&text));
}

/* ---- look-ups -------------------------------------------------------------------------------- */

int names_find(struct names *self, const char *wanted, size_t *at, struct err *err)
{
    const json_t *found = NULL;
    for (enum names_table which = 0; !found && which < NAMES_TABLES; which++) {
        owned_mem char *key = make_key(which, wanted);
        found = json_object_get(get_table(self, which), key);
    }
    if (!found || json_integer_value(found) == AMBIGUOUS)
        return refuse_name(self, wanted, found != NULL, err);
    assert(self->items);
    const struct names_item *item = &self->items[json_integer_value(found)];
    if (!people_are_alike(wanted, item->name) && !people_are_alike(wanted, item->shown))
        return refuse_name(self, wanted, false, err);
    *at = (size_t)json_integer_value(found);
    return 0;
}

void names_add_projects(struct names *self, const struct summary *summary)
{
    for (size_t p = 0; p < summary->project_count; p++) {
        struct student student;
        student_read(&summary->projects[p], &student);
        names_add(self, summary->projects[p].name, student.name);
    }
}

const struct summary_project *names_project(const struct summary *summary, const char *wanted,
                                            struct err *err)
{
    owned_names names = {.kind = NAMES_PROJECTS};
    size_t at = 0;
    names_add_projects(&names, summary);
    return names_find(&names, wanted, &at, err) ? NULL : &summary->projects[at];
}

int names_stored_project(const struct doc *doc, const char *wanted, struct doc_project *out,
                         struct err *err)
{
    owned_names names = {.kind = NAMES_PROJECTS};
    size_t count = doc->req ? doc_student_count(doc->req) : 0;
    size_t at = 0;
    for (uint32_t p = 0; p < count; p++) {
        struct student student;
        doc_project(doc, p, out);
        student_read_stored(out, &student);
        names_add(&names, out->name, student.name);
    }
    if (names_find(&names, wanted, &at, err))
        return err->code;
    assert(at < count);
    doc_project(doc, (uint32_t)at, out);
    return 0;
}

const struct summary_module *names_module(const struct summary *summary,
                                          const struct summary_project *project, const char *wanted,
                                          struct err *err)
{
    size_t first = project ? project->first_module : 0;
    size_t end = project ? first + project->module_count : summary->module_count;
    owned_mem size_t *module_of = mem_new_array(end - first + 1, sizeof *module_of);
    owned_json *seen = json_object();
    owned_names names = {.kind = NAMES_MODULES};
    size_t at = 0;
    for (size_t m = first; m < end; m++) {
        const struct summary_module *module = &summary->modules[m];
        if (module->p >= summary->project_count || json_object_get(seen, module->path))
            continue;
        if (strcmp(module->path, wanted) == 0)
            return module;
        json_object_set_new_nocheck(seen, module->path, json_null());
        module_of[names.count] = m;
        names_add(&names, module->path, module->path);
    }
    return names_find(&names, wanted, &at, err) ? NULL : &summary->modules[module_of[at]];
}

bool names_awaits_modules(const struct summary *summary, const struct summary_project *project)
{
    size_t count = project ? 1 : summary->project_count;
    const struct summary_project *first = project ? project : summary->projects;
    for (size_t p = 0; p < count; p++)
        if (first[p].module_count == 0 && first[p].phase != SUMMARY_FINISHED)
            return true;
    return false;
}

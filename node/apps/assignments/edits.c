/* Writes the facts (replicated keys) of an assignment. A revision is the current time, but always
 * above the stored revision, so a change wins over the value that it replaces. A deletion uses
 * LAST_REV, which no later change can reach by the clock. */
#include "node/apps/assignments/edits.h"

#include "node/apps/assignments/admission.h"
#include "node/doc/put.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"
#include "runner/intake/layout/layout.h"

#include <string.h>
#include <strings.h>

#define LAST_REV    (ID_EVAL_MAX / 2) /* later than any time in ms */
#define MEMBERS_MAX 100
#define NOTES_MAX   200

void edits_fini(struct edits *self)
{
    for (size_t i = 0; i < self->count; i++) {
        free((void *)(uintptr_t)self->facts[i].key);
        free((void *)(uintptr_t)self->facts[i].value);
    }
    free(self->facts);
    json_decref(self->now);
    opt_list_fini(&self->notes);
    json_decref(self->warnings);
    *self = (struct edits){0};
}

void edits_note(struct edits *self, char *text_owned)
{
    if (self->notes.count <= NOTES_MAX)
        opt_list_add(&self->notes, self->notes.count < NOTES_MAX
                                       ? text_owned
                                       : "There are more notes than can be listed.");
    free(text_owned);
}

void edits_note_about(struct edits *self, const char *path, const char *why)
{
    edits_note(self, mem_printf("%s%s%s", path, *path ? ": " : "", why));
}

static void add_fact(struct edits *self, const char *key, uint64_t rev, const char *value)
{
    array_append(self->facts, self->count, self->capacity,
                 (struct doc_fact){.key = mem_strdup(key), .rev = rev, .value = mem_strdup(value)});
}

static void change_fact(struct edits *self, const struct doc *doc, const char *key,
                        const char *value)
{
    uint64_t next = doc ? doc_fact_next_revision(doc, key) : 1;
    add_fact(self, key, u64_max(next, self->now_ms), value);
}

static void change_json(struct edits *self, const struct doc *doc, const char *key,
                        const json_t *value)
{
    owned_mem char *text = json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
    change_fact(self, doc, key, text ? text : "");
}

void edits_create(struct edits *self, const char *owner)
{
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_uint(&out, "created_ms", self->now_ms);
    json_out_key_str(&out, "owner", owner);
    json_out_close_object(&out);
    change_fact(self, NULL, ASSIGNMENT_FACT, buf_str(&text));
}

static int check_object(const json_t *changes, struct err *err)
{
    return json_is_object(changes) ? 0
                                   : err_refuse(err, ERR_UNPROCESSABLE, "bad-assignment",
                                                "the settings must be a JSON object");
}

/* Replaces "now" with the last whole second that has passed. Returns borrowed. */
static const json_t *resolve_now(struct edits *self, const json_t *value)
{
    char text[CLOCK_TEXT];
    if (!json_is_string(value) || strcasecmp(json_string_value(value), "now") != 0)
        return value;
    if (!self->now)
        self->now = json_sprintf("%.19sZ", clock_format(self->now_ms - 1, text));
    return self->now;
}

static int store_setting(struct edits *self, const struct doc *doc, const char *key,
                         const json_t *value, struct settings *settings, struct err *err)
{
    owned_mem char *fact = mem_printf(ASSIGNMENT_SETTING "%s", key);
    if (strcmp(key, "closes") == 0)
        value = resolve_now(self, value);
    if (settings_set(settings, key, value, err))
        return err->code;
    change_json(self, doc, fact, value);
    return 0;
}

int edits_set(struct edits *self, const struct doc *doc, const json_t *changes,
              struct settings *settings, struct err *err)
{
    const char *key;
    json_t *value;
    if (check_object(changes, err))
        return err->code;
    json_object_foreach((json_t *)(uintptr_t)changes, key, value)
    {
        if (store_setting(self, doc, key, value, settings, err))
            return err->code;
    }
    if (!doc && !json_object_get(changes, "attempt_rules")) {
        settings->has_new_rules = true;
        change_fact(self, NULL, ASSIGNMENT_SETTING "attempt_rules", "2");
    }
    if ((json_object_get(changes, "deadline") || json_object_get(changes, "closes")) &&
        settings->closes.text && settings->closes.ms < settings->deadline.ms)
        edits_note(self, mem_strdup("Hand-ins close before the deadline."));
    if (json_object_get(changes, "deadline") && settings->deadline.text &&
        settings->deadline.ms < self->now_ms)
        edits_note(self, mem_strdup("The deadline has already passed."));
    return 0;
}

void edits_set_tests(struct edits *self, const struct doc *doc, uint64_t id,
                     const struct doc_grading *grading, bool takes_documents)
{
    owned_assignment before;
    bool has_solution = grading->control_count > DOC_CONTROL_SOLUTION;
    if (assignment_read(&before, doc) && before.tests.id == id)
        return;
    owned_json *value =
        json_pack("{s:I, s:I, s:I, s:i, s:b}", "id", (json_int_t)id, "previous",
                  (json_int_t)before.tests.id, "seed", (json_int_t)rules_seed(grading), "scale",
                  (int)doc_scale(grading), "solution", has_solution);
    json_object_set_new(value, "rules",
                        json_integer(rules_apply_to_tests(grading, RULE_REAL_RUNNERS)));
    json_object_set_new(value, "documents", json_boolean(takes_documents));
    if (json_array_size(self->warnings) > 0)
        json_object_set(value, "warnings", self->warnings);
    change_json(self, doc, ASSIGNMENT_TESTS, value);
    if (before.tests.scale && before.tests.scale != doc_scale(grading))
        edits_note(self, mem_printf("The scale changes from %u to %u.", before.tests.scale,
                                    doc_scale(grading)));
}

void edits_retry(struct edits *self, const struct doc *doc)
{
    change_fact(self, doc, ASSIGNMENT_RETRY, ASSIGNMENT_RETRY_CONFIRMS);
}

/* ---- the roster ------------------------------------------------------------------------------ */

static const char *get_name(const struct admitted *student)
{
    return student->group ? student->group : student->members[0].name;
}

/* A group stores the ids of one platform only. */
static void put_student(struct buf *text, const char *project, const struct admitted *student)
{
    const char *platform = NULL;
    struct json_out out;
    for (size_t m = 0; m < student->member_count && !platform; m++)
        platform = student->members[m].platform;
    json_out_init(&out, text);
    json_out_open_object(&out);
    json_out_key_str(&out, "project", project);
    json_out_key_str(&out, "name", get_name(student));
    put_optional(&out, "platform", platform);
    put_flag(&out, "group", student->group != NULL);
    json_out_key_array(&out, "members");
    for (size_t m = 0; m < student->member_count; m++) {
        const struct person *person = &student->members[m];
        bool is_foreign = platform && person->platform && strcmp(person->platform, platform) != 0;
        json_out_open_object(&out);
        json_out_key_str(&out, "name", person->name);
        put_optional(&out, "email", *person->email ? person->email : NULL);
        put_optional(&out, "id", *person->id && !is_foreign ? person->id : NULL);
        put_optional(&out, "number", *person->number ? person->number : NULL);
        json_out_close_object(&out);
    }
    json_out_close_array(&out);
    json_out_close_object(&out);
}

static void note_all(struct edits *self, const struct opt_list *notes)
{
    for (size_t i = 0; i < notes->count; i++)
        edits_note(self, mem_strdup(notes->items[i]));
}

static int refuse_size(struct err *err)
{
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-roster",
                      "an assignment has at most %d students or groups, and a group at "
                      "most %d members",
                      ASSIGNMENT_STUDENTS_MAX, MEMBERS_MAX);
}

int edits_enrol(struct edits *self, const struct doc *doc, const struct enrolment *roster,
                bool has_groups, struct err *err)
{
    if (roster->count == 0)
        return 0;
    owned_assignment before;
    owned_admission after;
    owned_json *taken = json_object();
    (void)assignment_read(&before, doc);
    admission_init(&after, &before, roster, has_groups);
    for (size_t i = 0; i < after.count; i++) {
        char key[ASSIGNMENT_KEY_BYTES];
        owned_buf text = BUF_INIT;
        const struct admitted *student = &after.students[i];
        const char *stored = student->stored ? student->stored->project : NULL;
        owned_mem char *project = layout_name_take(taken, stored ? stored : get_name(student));
        if (after.count > ASSIGNMENT_STUDENTS_MAX || student->member_count > MEMBERS_MAX)
            return refuse_size(err);
        if (!student->is_listed)
            continue;
        put_student(&text, stored ? stored : project, student);
        change_fact(self, doc, assignment_key(ASSIGNMENT_STUDENT, student->id, key),
                    buf_str(&text));
    }
    note_all(self, &after.summary);
    note_all(self, &after.notes);
    for (size_t i = 0; i < after.renames.count; i++) /* not limited by NOTES_MAX */
        opt_list_add(&self->notes, after.renames.items[i]);
    return 0;
}

/* ---- one student ----------------------------------------------------------------------------- */

/* The fact names the attempt by its time, because numbers shift when a partition heals. */
static int set_discarded(struct edits *self, const struct doc *doc, const struct ledger *ledger,
                         const struct ledger_row *row, const json_t *changes, struct err *err)
{
    char key[ASSIGNMENT_KEY_BYTES];
    bool is_discarded = json_object_get(changes, "discard") != NULL;
    const json_t *number = json_object_get(changes, is_discarded ? "discard" : "restore");
    json_int_t wanted = json_integer_value(number);
    if (!number)
        return 0;
    if (wanted < 1 || (uint64_t)wanted > row->attempt_count)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-assignment",
                          "%s needs the number of an attempt, and %s has %zu",
                          is_discarded ? "discard" : "restore", row->student->label,
                          row->attempt_count);
    const struct ledger_attempt *attempt = &row->attempts[wanted - 1];
    if (attempt->is_discarded == is_discarded)
        edits_note(self, mem_printf("Attempt %u of %s was %s discarded.", attempt->number,
                                    row->student->label, is_discarded ? "already" : "not"));
    const struct doc_hand_in *hand_in = &attempt->files->hand_in;
    change_json(self, doc, assignment_discard_key(hand_in, key), json_boolean(is_discarded));
    for (const struct duplicate *at = NULL;
         (at = duplicates_next(&ledger->duplicates, hand_in, at));)
        change_json(self, doc, assignment_discard_key(&at->hand_in, key),
                    json_boolean(is_discarded));
    return 0;
}

static void note_early_extension(struct edits *self, const struct doc *doc,
                                 const struct assignee *student, const struct deadline *extension)
{
    owned_assignment assignment;
    const struct deadline *deadline = &assignment.settings.deadline;
    if (!assignment_read(&assignment, doc) || (deadline->text && deadline->ms <= extension->ms))
        return;
    edits_note(self,
               mem_printf("The class has %s deadline, %s %s.", deadline->text ? "a later" : "no",
                          assignment.settings.has_new_rules
                              ? "which also applies to"
                              : "but under attempt rules 1 the extension is the deadline of",
                          student->label));
}

void edits_revoke(struct edits *self, const struct doc *doc, uint64_t student)
{
    char key[ASSIGNMENT_KEY_BYTES];
    change_fact(self, doc, assignment_key(ASSIGNMENT_LINK, student, key), "");
}

int edits_change_student(struct edits *self, const struct doc *doc, const struct ledger *ledger,
                         const struct ledger_row *row, const json_t *changes, struct err *err)
{
    char key[ASSIGNMENT_KEY_BYTES];
    struct deadline checked;
    uint64_t student = row->student->id;
    const json_t *discard = json_object_get(changes, "discard");
    const json_t *restore = json_object_get(changes, "restore");
    const json_t *deadline = json_object_get(changes, "deadline");
    const json_t *revoke = json_object_get(changes, "revoke");
    if (check_object(changes, err) || (deadline && deadline_read(&checked, deadline, err)))
        return err->code;
    if (json_object_size(changes) !=
        (size_t)(deadline != NULL) + json_is_boolean(revoke) + (discard || restore))
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-assignment",
                          "a student has only the fields deadline, revoke (true or false), and "
                          "either discard or restore");
    if (set_discarded(self, doc, ledger, row, changes, err))
        return err->code;
    if (deadline)
        change_json(self, doc, assignment_key(ASSIGNMENT_EXTENSION, student, key), deadline);
    if (deadline && checked.text)
        note_early_extension(self, doc, row->student, &checked);
    if (json_is_true(revoke))
        edits_revoke(self, doc, student);
    return 0;
}

/* ---- deleting -------------------------------------------------------------------------------- */

void edits_delete(struct edits *self, const struct doc *doc)
{
    add_fact(self, ASSIGNMENT_DELETED, LAST_REV, "");
    for (const struct doc_fact *at = doc_fact_after(doc, ""); at; at = doc_fact_after(doc, at->key))
        if (*at->value)
            add_fact(self, at->key, LAST_REV, "");
}

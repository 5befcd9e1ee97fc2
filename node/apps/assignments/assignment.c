/* Parses the facts (replicated keys) of an assignment. An invalid setting, student or extension is
 * skipped and listed in `unread`, so that the rest stays usable and the staff get a warning. */
#include "node/apps/assignments/assignment.h"

#include "node/doc/arena.h"
#include "node/marks/table.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "proto/base/u64.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

char *assignment_key(const char *prefix, uint64_t student, char out[ASSIGNMENT_KEY_BYTES])
{
    (void)snprintf(out, ASSIGNMENT_KEY_BYTES, "%s%" PRIu64, prefix, student);
    return out;
}

char *assignment_discard_key(const struct doc_hand_in *attempt, char out[ASSIGNMENT_KEY_BYTES])
{
    (void)snprintf(out, ASSIGNMENT_KEY_BYTES, ASSIGNMENT_DISCARD "%" PRIu64 "/%" PRIu64,
                   attempt->student, attempt->at_ms);
    return out;
}

bool assignment_is_deleted(const struct doc *doc)
{
    return doc && doc_fact(doc, ASSIGNMENT_DELETED);
}

bool assignment_is_one(const struct doc *doc) { return doc && doc_fact(doc, ASSIGNMENT_FACT); }

bool assignment_is_published(const struct doc *doc)
{
    const struct doc_fact *fact = doc ? doc_fact(doc, ASSIGNMENT_SETTING "published") : NULL;
    return fact && strcmp(fact->value, "true") == 0;
}

static uint64_t get_revision(const struct doc *doc, const char *key)
{
    const struct doc_fact *fact = doc ? doc_fact(doc, key) : NULL;
    return fact ? fact->rev : 0;
}

uint64_t assignment_epoch(const struct doc *doc, uint64_t student)
{
    char key[ASSIGNMENT_KEY_BYTES];
    return get_revision(doc, assignment_key(ASSIGNMENT_LINK, student, key));
}

/* ---- reading --------------------------------------------------------------------------------- */

/* Returns a value that `self` owns; NULL for a fact that is absent or no JSON. */
static const json_t *parse_fact(struct assignment *self, const struct doc_fact *fact)
{
    json_t *value = fact ? json_loads(fact->value, JSON_DECODE_ANY, NULL) : NULL;
    if (value)
        json_array_append_new(self->values, value);
    return value;
}

/* Returns the next fact whose key has the prefix; the first one for NULL. */
static const struct doc_fact *next_fact(const struct doc *doc, const char *prefix,
                                        const struct doc_fact *after)
{
    const struct doc_fact *fact = doc_fact_after(doc, after ? after->key : prefix);
    return fact && str_starts_with(fact->key, prefix) ? fact : NULL;
}

static uint64_t read_number(const json_t *object, const char *key, uint64_t max)
{
    int64_t value = json_in_int(object, key, 0);
    return value > 0 && (uint64_t)value <= max ? (uint64_t)value : 0;
}

static void read_settings(struct assignment *self, const struct doc *doc)
{
    struct err ignored = ERR_INIT;
    for (const struct doc_fact *at = NULL; (at = next_fact(doc, ASSIGNMENT_SETTING, at));) {
        const json_t *value = parse_fact(self, at);
        if (json_is_boolean(value) && str_starts_with(at->key, ASSIGNMENT_DISCARD))
            json_object_set_new(self->discards, at->key, json_boolean(json_is_true(value)));
        else if (!value || settings_set(&self->settings, at->key + strlen(ASSIGNMENT_SETTING),
                                        value, &ignored))
            opt_list_add(&self->unread, at->key);
    }
}

static void read_tests(struct assignment *self, const struct doc_fact *fact)
{
    const json_t *value = parse_fact(self, fact);
    self->tests = (struct assignment_tests){
        .id = read_number(value, "id", ID_EVAL_MAX),
        .previous = read_number(value, "previous", ID_EVAL_MAX),
        .changed_ms = fact ? fact->rev : 0,
        .seed = read_number(value, "seed", ID_EVAL_MAX),
        .scale = (uint32_t)read_number(value, "scale", DOC_SCALE_MAX),
        .marking_rules = (uint32_t)read_number(value, "rules", RULES_MARKING),
        .warnings = json_object_get(value, "warnings"),
        .takes_documents = json_in_bool(value, "documents", false),
        .has_solution = json_in_bool(value, "solution", false)};
}

static bool read_student(struct assignment *self, const struct doc *doc,
                         const struct doc_fact *fact, struct assignee *out)
{
    char key[ASSIGNMENT_KEY_BYTES];
    struct err ignored = ERR_INIT;
    const json_t *value = parse_fact(self, fact), *members = json_object_get(value, "members");
    size_t count = json_array_size(members);
    struct person *people = arena_take_array(self->arena, count, sizeof *people);
    *out = (struct assignee){.project = json_in_str(value, "project", ""),
                             .name = json_in_str(value, "name", ""),
                             .platform = json_in_str(value, "platform", NULL),
                             .is_group = json_in_bool(value, "group", false),
                             .members = people,
                             .member_count = count};
    if (!id_eval_parse(fact->key + strlen(ASSIGNMENT_STUDENT), &out->id) || !*out->project ||
        count == 0)
        return false;
    for (size_t i = 0; i < count; i++) {
        const json_t *member = json_array_get(members, i);
        people[i] = (struct person){.name = json_in_str(member, "name", ""),
                                    .email = json_in_str(member, "email", ""),
                                    .id = json_in_str(member, "id", ""),
                                    .platform = out->platform,
                                    .number = json_in_str(member, "number", "")};
    }
    const struct doc_fact *extension =
        doc_fact(doc, assignment_key(ASSIGNMENT_EXTENSION, out->id, key));
    value = parse_fact(self, extension);
    if (extension && (!value || deadline_read(&out->extension, value, &ignored)))
        opt_list_add(&self->unread, key);
    out->epoch = assignment_epoch(doc, out->id);
    return true;
}

static int by_project(const void *a, const void *b)
{
    const struct assignee *left = a, *right = b;
    int order = strcmp(left->project, right->project);
    return order ? order : u64_compare(left->id, right->id);
}

/* Two nodes may have given one name to two new students at the same time. */
static void separate_namesakes(struct assignment *self)
{
    qsort(self->students, self->student_count, sizeof *self->students, by_project);
    for (size_t i = self->student_count; i-- > 1;) {
        struct assignee *student = &self->students[i];
        if (strcmp(student->project, self->students[i - 1].project) != 0)
            continue;
        owned_mem char *name = mem_printf("%s_%" PRIu64, student->project, student->id);
        student->project = arena_text(self->arena, name, DOC_NAME_MAX);
    }
    qsort(self->students, self->student_count, sizeof *self->students, by_project);
}

/* The additions to a name that are tried for a label, in this order. */
enum detail { DETAIL_NONE, DETAIL_EMAIL, DETAIL_NUMBER, DETAIL_PLATFORM_ID, DETAIL_ID };

/* Returns NULL if the student lacks the detail. */
static const char *make_label(struct arena *arena, const struct assignee *student,
                              enum detail detail)
{
    char id[ID_EVAL_TEXT];
    const struct person *first = &student->members[0];
    if (detail == DETAIL_NONE)
        return student->name;
    const char *const texts[] = {"", first->email, first->number, first->id,
                                 id_eval_format(student->id, id)};
    owned_mem char *label = mem_printf("%s (%s)", student->name, texts[detail]);
    return *texts[detail] ? arena_text(arena, label, strlen(label)) : NULL;
}

/* Gives each student a unique label. Each round adds another detail to the names that still
 * clash. */
static void label_students(struct assignment *self)
{
    for (enum detail detail = DETAIL_NONE; detail <= DETAIL_ID; detail++) {
        owned_table firsts = {0};
        for (size_t i = 0; i < self->student_count; i++) {
            struct assignee *student = &self->students[i];
            const char *label = student->label ? NULL : make_label(self->arena, student, detail);
            if (!label)
                continue;
            owned_mem char *folded = people_spelling(label);
            uint32_t *first = table_at(&firsts, hash_u64(folded, strlen(folded)));
            if (*first == TABLE_NONE || detail == DETAIL_ID) {
                *first = (uint32_t)i;
                student->label = label;
            } else {
                self->students[*first].label = NULL;
            }
        }
    }
}

bool assignment_read(struct assignment *out, const struct doc *doc)
{
    *out = (struct assignment){0};
    if (!assignment_is_one(doc) || assignment_is_deleted(doc))
        return false;
    *out = (struct assignment){.id = doc->id,
                               .digest = doc->digest,
                               .settings = SETTINGS_DEFAULT,
                               .values = json_array(),
                               .discards = json_object(),
                               .arena = arena_new(4096)};
    const json_t *origin = parse_fact(out, doc_fact(doc, ASSIGNMENT_FACT));
    out->created_ms = read_number(origin, "created_ms", ID_EVAL_MAX);
    out->owner = json_in_str(origin, "owner", NULL);
    out->retry_ms = get_revision(doc, ASSIGNMENT_RETRY);
    if (out->retry_ms && *doc_fact(doc, ASSIGNMENT_RETRY)->value)
        out->confirm_ms = out->retry_ms;
    read_settings(out, doc);
    read_tests(out, doc_fact(doc, ASSIGNMENT_TESTS));
    out->students = arena_take_array(out->arena, doc->fact_count, sizeof *out->students);
    for (const struct doc_fact *at = NULL; (at = next_fact(doc, ASSIGNMENT_STUDENT, at));) {
        if (out->student_count < DOC_PROJECTS_MAX - DOC_CONTROLS &&
            read_student(out, doc, at, &out->students[out->student_count]))
            out->student_count++;
        else
            opt_list_add(&out->unread, at->key);
    }
    separate_namesakes(out);
    label_students(out);
    return out->tests.id != 0 && out->tests.scale != 0;
}

void assignment_fini(struct assignment *self)
{
    opt_list_fini(&self->unread);
    json_decref(self->values);
    json_decref(self->discards);
    arena_free(self->arena);
    *self = (struct assignment){0};
}

/* ---- students -------------------------------------------------------------------------------- */

const struct assignee *assignment_find(const struct assignment *self, uint64_t student)
{
    for (size_t i = 0; i < self->student_count; i++)
        if (self->students[i].id == student)
            return &self->students[i];
    return NULL;
}

static const struct deadline *apply_extension(const struct deadline *time,
                                              const struct assignee *student)
{
    return student && time->text && student->extension.ms > time->ms ? &student->extension : time;
}

const struct deadline *assignment_deadline(const struct assignment *self,
                                           const struct assignee *student)
{
    if (!self->settings.has_new_rules && student && student->extension.text)
        return &student->extension;
    return apply_extension(&self->settings.deadline, student);
}

const struct deadline *assignment_closes(const struct assignment *self,
                                         const struct assignee *student)
{
    return apply_extension(&self->settings.closes, student);
}

int assignment_admit(const struct assignment *self, const struct assignee *student, uint64_t now_ms,
                     struct err *err)
{
    const struct deadline *closes = assignment_closes(self, student);
    const struct deadline *deadline = assignment_deadline(self, student);
    if (closes->text && now_ms > closes->ms)
        return err_refuse(err, ERR_CONFLICT, "hand-ins-closed", "hand-ins closed at %s",
                          closes->text);
    if (!self->settings.accepts_late && deadline->text && now_ms > deadline->ms)
        return err_refuse(err, ERR_CONFLICT, "deadline-passed", "the deadline was %s",
                          deadline->text);
    return 0;
}

size_t assignment_open_extensions(const struct assignment *self, uint64_t now_ms)
{
    size_t count = 0;
    if (assignment_admit(self, NULL, now_ms, NULL) == 0)
        return 0;
    for (size_t i = 0; i < self->student_count; i++)
        count += assignment_admit(self, &self->students[i], now_ms, NULL) == 0;
    return count;
}

enum discard assignment_discard(const struct assignment *self, const struct doc_hand_in *attempt)
{
    char key[ASSIGNMENT_KEY_BYTES];
    const json_t *value =
        json_object_size(self->discards) > 0
            ? json_object_get(self->discards, assignment_discard_key(attempt, key))
            : NULL;
    if (!value)
        return DISCARD_NEVER;
    return json_is_true(value) ? DISCARD_IN_FORCE : DISCARD_UNDONE;
}

struct doc_project assignee_project(const struct assignee *self)
{
    const char *id = self->is_group ? "" : self->members[0].id;
    return (struct doc_project){.name = self->project,
                                .student = {.platform = self->platform,
                                            .id = *id ? id : NULL,
                                            .name = self->name,
                                            .group = self->is_group ? self->name : NULL}};
}

uint64_t assignment_user(uint64_t assignment, uint64_t student)
{
    owned_mem char *text = mem_printf("testmesh student %" PRIu64 " %" PRIu64, assignment, student);
    return hash_u64(text, strlen(text)) % ID_EVAL_MAX + 1;
}

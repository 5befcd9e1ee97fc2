/* Merges a roster in three steps. First each row is matched with a stored person: by people_match()
 * (platform id, e-mail address, name), or else by the student id that the row would be given. Then
 * each row updates its person, joins a group or becomes a new student. Finally the differences are
 * described in notes for the instructor. Each student or group has one "link", the secret URL for
 * handing in. */
#include "node/apps/assignments/admission.h"

#include "node/marks/table.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define NOTE_BYTES        (4 * STUDENT_FACT_MAX)
#define GROUPS_NOTE_BYTES 240 /* after which the list of groups continues in another note */

/* One stored person, as the index of a student or group and the index among its members. */
struct membership {
    size_t student, member;
    bool is_matched;
    bool stays; /* in the same group */
};

struct merger {
    struct admission *out;
    const struct assignment *before;
    const struct enrolment *roster;
    bool has_groups;
    struct table ids;   /* indexes of `out->students` */
    struct table names; /* indexes of `known` */
    struct membership *memberships;
    size_t *first_memberships;    /* for each stored student, the index of the first membership */
    const struct person **known;  /* the person of each membership */
    const struct person **sought; /* the person of each row; NULL for a duplicate row */
    struct people_match *matches; /* for each row */
};

__attribute__((format(printf, 2, 3))) static void add_note(struct opt_list *to, const char *format,
                                                           ...)
{
    char text[NOTE_BYTES];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    opt_list_add(to, text);
}

static uint64_t hash_folded(const char *text)
{
    owned_mem char *folded = people_fold(text);
    return hash_u64(folded, strlen(folded));
}

static bool is_same_name(const char *a, const char *b)
{
    return hash_folded(a) == hash_folded(b) && people_are_alike(a, b);
}

static bool is_grouped(const struct merger *self, const struct enrolled *row)
{
    return self->has_groups && *row->group;
}

/* Derives the next id to try when another person with the same name or address has taken `id`. */
static uint64_t next_id(uint64_t id, const struct person *person)
{
    const uint64_t parts[] = {id, hash_folded(person->name), people_number_key(person->number)};
    return hash_u64(parts, sizeof parts) % ID_EVAL_MAX + 1;
}

static struct admitted *add_student(struct merger *self, uint64_t id)
{
    *table_at(&self->ids, id) = (uint32_t)self->out->count;
    self->out->students[self->out->count].id = id;
    return &self->out->students[self->out->count++];
}

static void add_member(struct admitted *to, struct person person)
{
    array_append(to->members, to->member_count, to->member_capacity, person);
}

/* ---- recognising ----------------------------------------------------------------------------- */

/* Copies the stored students to the result, and returns the number of their members. */
static size_t list_stored(struct merger *self)
{
    size_t count = 0;
    self->first_memberships = mem_new_array(self->before->student_count + 1, sizeof(size_t));
    for (size_t i = 0; i < self->before->student_count; i++) {
        self->first_memberships[i] = count;
        count += self->before->students[i].member_count;
    }
    self->memberships = mem_new_array(count + 1, sizeof *self->memberships);
    self->known = mem_new_array(count + 1, sizeof(void *));
    for (size_t i = 0, k = 0; i < self->before->student_count; i++) {
        const struct assignee *stored = &self->before->students[i];
        struct admitted *student = add_student(self, stored->id);
        student->stored = stored;
        student->group = stored->is_group ? stored->name : NULL;
        for (size_t m = 0; m < stored->member_count; m++, k++) {
            add_member(student, stored->members[m]);
            self->memberships[k] = (struct membership){.student = i, .member = m};
            self->known[k] = &stored->members[m];
            *table_at(&self->names, hash_folded(stored->members[m].name)) = (uint32_t)k;
        }
    }
    return count;
}

static void list_rows(struct merger *self)
{
    owned_table people = {0};
    owned_table emails = {0};
    self->sought = mem_new_array(self->roster->count + 1, sizeof(void *));
    for (size_t r = 0; r < self->roster->count; r++) {
        const struct enrolled *row = &self->roster->rows[r];
        const struct person *person = &row->person;
        uint64_t id = enrolled_id(person);
        uint64_t key = *person->id ? id : next_id(id, person);
        uint32_t *duplicate = table_at(&people, key);
        while (!*person->id && *duplicate != TABLE_NONE &&
               !is_same_name(self->roster->rows[*duplicate].person.name, person->name))
            duplicate = table_at(&people, key = next_id(key, person));
        if (!is_grouped(self, row) && *duplicate != TABLE_NONE) {
            add_note(
                &self->out->notes,
                "%s is in the roster more than once, and gets one link. Give namesakes different "
                "e-mail addresses or student numbers.",
                person->name);
            continue;
        }
        *duplicate = is_grouped(self, row) ? *duplicate : (uint32_t)r;
        self->sought[r] = person;
        uint32_t *sharer = table_at(&emails, hash_folded(person->email));
        if (*person->email && *sharer != TABLE_NONE)
            add_note(&self->out->notes,
                     "%s and %s both have the address %s, but count as two people.",
                     self->roster->rows[*sharer].person.name, person->name, person->email);
        *sharer = (uint32_t)r;
    }
}

/* Matches an unmatched row with the student that was stored from `person` under `id`. */
static void match_stored_id(struct merger *self, size_t r, uint64_t id, const struct person *person)
{
    struct people_match *match = &self->matches[r];
    uint32_t i = *table_at(&self->ids, id);
    if (match->known != PEOPLE_NONE || i == TABLE_NONE)
        return;
    size_t k = self->first_memberships[i];
    uint64_t ours = people_number_key(self->known[k]->number);
    uint64_t theirs = people_number_key(person->number);
    bool is_other =
        !is_same_name(self->known[k]->name, person->name) || (ours && theirs && ours != theirs);
    if (self->memberships[k].is_matched || (is_other && !*person->id))
        return;
    if (match->has_rival)
        add_note(&self->out->notes,
                 "Several rows fit %s; the first keeps the link and the attempts.",
                 self->before->students[i].label);
    *match = (struct people_match){.known = k, .by = *person->id ? PEOPLE_BY_ID : PEOPLE_BY_NAME};
    self->memberships[k].is_matched = true;
}

/* A roster that is added again finds its students even if they have namesakes by now, or if an
 * earlier release read other columns. */
static void recognise_people(struct merger *self, size_t membership_count)
{
    const struct enrolment *roster = self->roster;
    self->matches = people_match(self->known, roster->are_new ? 0 : membership_count, self->sought,
                                 roster->count);
    for (size_t r = 0; r < roster->count; r++)
        if (self->matches[r].known != PEOPLE_NONE)
            self->memberships[self->matches[r].known].is_matched = true;
    for (size_t r = 0; membership_count > 0 && r < roster->count; r++) {
        const struct enrolled *row = &roster->rows[r];
        if (!self->sought[r] || is_grouped(self, row) || self->matches[r].known != PEOPLE_NONE)
            continue;
        struct person former = row->person;
        uint64_t id = enrolled_id(&row->person);
        former.name = row->former_name;
        former.email = row->former_email;
        match_stored_id(self, r, next_id(id, &row->person), &row->person);
        match_stored_id(self, r, id, &row->person);
        if (*former.name)
            match_stored_id(self, r, enrolled_id(&former), &former);
    }
}

/* ---- merging --------------------------------------------------------------------------------- */

static const char *update_field(struct merger *self, const char *person_name,
                                const char *field_name, const char *old, const char *sent)
{
    if (*old && *sent && hash_folded(old) != hash_folded(sent))
        add_note(&self->out->notes, "The %s of %s changes from %s to %s.", field_name, person_name,
                 old, sent);
    return *sent ? sent : old;
}

/* A platform's name stays with its id, because downloads are checked against that name. */
static struct person merge_person(struct merger *self, const struct person *old,
                                  const struct person *sent)
{
    struct person out = *sent->id ? *sent : *old;
    bool keeps_name = (*old->id && !*sent->id) || strcmp(sent->name, sent->email) == 0;
    out.name = keeps_name ? old->name : sent->name;
    if (strcmp(old->name, out.name) != 0)
        add_note(&self->out->renames, "%s was recognised as %s, who is renamed.", sent->name,
                 old->name);
    else if (!is_same_name(old->name, sent->name) && strcmp(sent->name, sent->email) != 0)
        add_note(&self->out->notes, "%s was recognised as %s.", sent->name, old->name);
    out.id = update_field(self, out.name, "platform id", old->id, sent->id);
    out.email = update_field(self, out.name, "address", old->email, sent->email);
    out.number = people_number_key(old->number) == people_number_key(sent->number)
                     ? old->number
                     : update_field(self, out.name, "student number", old->number, sent->number);
    return out;
}

static struct admitted *add_new(struct merger *self, uint64_t id, const char *name)
{
    if (self->before->student_count > 0)
        add_note(&self->out->notes, "%s is new in the roster.", name);
    return add_student(self, id);
}

/* The rows of a group replace its members, so that a corrected roster can move people. */
static struct admitted *open_group(struct merger *self, const char *name)
{
    uint64_t id = enrolled_group_id(name);
    uint32_t i = *table_at(&self->ids, id);
    struct admitted *group = i == TABLE_NONE ? add_new(self, id, name) : &self->out->students[i];
    if (!group->is_listed) {
        if (group->group && strcmp(group->group, name) != 0)
            add_note(&self->out->renames, "The group %s is renamed to %s.", group->group, name);
        group->group = name;
        group->member_count = 0;
    }
    return group;
}

static struct admitted *open_person(struct merger *self, const struct person *person)
{
    uint64_t id = enrolled_id(person);
    while (*table_at(&self->ids, id) != TABLE_NONE)
        id = next_id(id, person);
    return add_new(self, id, person->name);
}

/* Whether the row leaves its person with the stored link. */
static bool keeps_link(const struct merger *self, const struct enrolled *row,
                       const struct assignee *stored)
{
    if (is_grouped(self, row) || !stored->is_group)
        return !is_grouped(self, row);
    return self->has_groups && (!self->roster->has_group_column ||
                                (*row->no_group && strcmp(row->no_group, stored->name) == 0));
}

static bool has_stored_namesake(struct merger *self, const char *name)
{
    uint32_t k = *table_at(&self->names, hash_folded(name));
    return k != TABLE_NONE && is_same_name(self->known[k]->name, name);
}

static void place_row(struct merger *self, size_t r)
{
    const struct enrolled *row = &self->roster->rows[r];
    const struct people_match *match = &self->matches[r];
    struct membership *membership =
        match->known != PEOPLE_NONE ? &self->memberships[match->known] : NULL;
    struct admitted *from = membership ? &self->out->students[membership->student] : NULL,
                    *to = from;
    struct person person =
        membership ? merge_person(self, self->known[match->known], &row->person) : row->person;
    if (membership && keeps_link(self, row, from->stored)) {
        to->members[membership->member] = person;
        if (to->group && *row->no_group)
            add_note(
                &self->out->notes,
                "%s has no group, but keeps the shared link of %s. For a separate link, leave the "
                "group's cell empty.",
                person.name, to->group);
    } else if (match->is_ambiguous && !is_grouped(self, row)) {
        add_note(
            &self->out->notes,
            "%s fits several students, and is skipped. Add an e-mail address or a student number "
            "that tells them apart.",
            person.name);
        return;
    } else {
        to = is_grouped(self, row) ? open_group(self, row->group) : open_person(self, &row->person);
        add_member(to, person);
    }
    to->is_listed = true;
    if (membership)
        membership->stays = to == from;
    else if (!to->stored && (match->has_rival || has_stored_namesake(self, person.name)))
        add_note(&self->out->notes, "%s has the name of another student, but gets a separate link.",
                 person.name);
}

/* ---- notes ----------------------------------------------------------------------------------- */

static bool has_member(const struct admitted *group, const char *name)
{
    for (size_t m = 0; m < group->member_count; m++)
        if (strcmp(group->members[m].name, name) == 0)
            return true;
    return false;
}

static void note_moves(const struct merger *self, size_t membership_count)
{
    for (size_t k = 0; k < membership_count; k++) {
        const struct membership *membership = &self->memberships[k];
        const struct admitted *student = &self->out->students[membership->student];
        const char *name = self->known[k]->name;
        if (!membership->stays && !has_member(student, name))
            add_note(&self->out->notes,
                     "%s is no longer in %s: a roster must list all members of each group that it "
                     "names.",
                     name, student->stored->name);
        else if (!membership->stays && membership->is_matched)
            add_note(&self->out->notes, "%s now has two links; earlier attempts stay with %s.",
                     name, student->group ? student->group : "the personal link");
    }
}

static void note_counts(const struct merger *self)
{
    size_t count = 0, known = 0, alone = 0, by[PEOPLE_ROUNDS + 1] = {0};
    for (size_t r = 0; r < self->roster->count; r++) {
        bool is_known = self->matches[r].known != PEOPLE_NONE;
        count += self->sought[r] != NULL;
        alone += self->sought[r] && !*self->roster->rows[r].group;
        known += is_known;
        by[self->matches[r].by] += is_known;
    }
    struct opt_list *to = &self->out->summary;
    add_note(to, "The roster has %zu student%s. %s", count, count == 1 ? "" : "s",
             buf_str(&self->roster->reading));
    if (known > 0)
        add_note(to,
                 "Already in the assignment: %zu (%zu by id, %zu by e-mail address, %zu by name).",
                 known, by[PEOPLE_BY_ID], by[PEOPLE_BY_EMAIL],
                 known - by[PEOPLE_BY_ID] - by[PEOPLE_BY_EMAIL]);
    if (self->roster->has_group_column && !self->has_groups)
        add_note(to, "The roster's groups are ignored, and each person gets a link. The setting "
                     "\"groups\" changes that.");
    else if (self->roster->has_group_column && alone > 0)
        add_note(to, "%zu student%s no group.", alone, alone == 1 ? " has" : "s have");
    else if (self->has_groups && !self->roster->has_group_column)
        add_note(to,
                 "No column has the title \"Group\", so each new student gets a separate link.");
}

static void note_groups(struct admission *self)
{
    owned_buf list = BUF_INIT;
    for (size_t i = 0; i < self->count; i++) {
        const struct admitted *group = &self->students[i];
        if (group->is_listed && group->group && group->member_count > 1)
            buf_printf(&list, "%s%s (%zu students)", list.len > 0 ? ", " : "", group->group,
                       group->member_count);
        if (list.len > (i + 1 < self->count ? GROUPS_NOTE_BYTES : 0)) {
            add_note(&self->summary, "Groups that share a link: %s.", buf_str(&list));
            buf_clear(&list);
        }
    }
}

void admission_init(struct admission *out, const struct assignment *before,
                    const struct enrolment *roster, bool has_groups)
{
    struct merger self = {.out = out, .before = before, .roster = roster, .has_groups = has_groups};
    *out = (struct admission){.students = mem_new_array(before->student_count + roster->count + 1,
                                                        sizeof *out->students)};
    size_t membership_count = list_stored(&self);
    list_rows(&self);
    recognise_people(&self, membership_count);
    for (size_t r = 0; r < roster->count; r++)
        if (self.sought[r])
            place_row(&self, r);
    note_moves(&self, membership_count);
    if (!roster->are_new)
        note_counts(&self);
    note_groups(out);
    table_fini(&self.ids);
    table_fini(&self.names);
    free(self.memberships);
    free(self.first_memberships);
    free(self.known);
    free(self.sought);
    free(self.matches);
}

void admission_fini(struct admission *self)
{
    for (size_t i = 0; i < self->count; i++)
        free(self->students[i].members);
    free(self->students);
    opt_list_fini(&self->summary);
    opt_list_fini(&self->notes);
    opt_list_fini(&self->renames);
    *self = (struct admission){0};
}

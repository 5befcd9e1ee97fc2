/* Looks up a student on an assignment's roster with people_match(), which tries ever looser
 * comparisons in rounds. A row of the roster may be a group, which is found by its own name or by
 * any member. */
#include "cli/student.h"

#include "cli/text.h"
#include "proto/base/mem.h"
#include "proto/base/people.h"

#include <string.h>
#include <strings.h>

#define NAME_SHOWN 80  /* bytes */
#define LIST_BYTES 220 /* beyond this length, an error only counts further candidates */

/* A person to match, or a group under its own name, with its row of the roster. */
struct entry {
    struct person person;
    const char *aliases[4];
    const json_t *student;
};

struct entries {
    struct entry *items;
    size_t count, capacity;
};

const char *student_label(const json_t *student) { return json_in_str(student, "label", ""); }

static struct entry *add_entry(struct entries *self, const json_t *student, const json_t *person)
{
    self->items = mem_grow(self->items, &self->capacity, self->count + 1, sizeof *self->items);
    self->items[self->count] =
        (struct entry){.person = {.name = json_in_str(person, "name", ""),
                                  .email = json_in_str(person, "email", ""),
                                  .number = json_in_str(person, "number", "")},
                       .student = student};
    return &self->items[self->count++];
}

static void add_student(struct entries *self, const json_t *student)
{
    const json_t *members = json_object_get(student, "members");
    size_t named = PEOPLE_NONE;
    for (size_t m = 0; m < json_array_size(members); m++)
        if (strcasecmp(add_entry(self, student, json_array_get(members, m))->person.name,
                       json_in_str(student, "name", "")) == 0)
            named = self->count - 1;
    struct entry *entry =
        named != PEOPLE_NONE ? &self->items[named] : add_entry(self, student, student);
    entry->aliases[0] = json_in_str(student, "id", "");
    entry->aliases[1] = json_in_str(student, "project", "");
    entry->aliases[2] = student_label(student);
}

/* Handles several entries that match in round `by` or earlier. Returns their row of the roster if
 * they share one; otherwise returns NULL and lists the candidates in `err`. */
static const json_t *resolve_ambiguity(const struct entries *entries, const struct person *sought,
                                       enum people_by by, struct err *err)
{
    owned_buf list = BUF_INIT;
    const json_t *student = NULL;
    size_t count = 0, unlisted = 0;
    for (size_t i = 0; i < entries->count; i++) {
        const struct person *person = &entries->items[i].person;
        owned_mem struct people_match *match = people_match(&person, 1, &sought, 1);
        if (match->by > by || entries->items[i].student == student)
            continue;
        student = entries->items[i].student;
        count++;
        if (list.len > LIST_BYTES) {
            unlisted++;
            continue;
        }
        buf_puts(&list, count > 1 ? "; " : "");
        text_safe(json_in_str(student, "id", ""), NAME_SHOWN, &list);
        buf_puts(&list, " for ");
        text_safe(student_label(student), NAME_SHOWN, &list);
    }
    if (count == 1)
        return student;
    if (unlisted > 0)
        buf_printf(&list, "; %zu more in `testmesh assignment show --json`", unlisted);
    err_set(err, ERR_INVALID, "%.80s: several students fit; use an id: %s", sought->name,
            buf_str(&list));
    return NULL;
}

const json_t *assignment_find_student(const json_t *assignment, const char *text, struct err *err)
{
    const json_t *students = json_object_get(assignment, "students");
    bool is_email = strchr(text, '@') != NULL && strchr(text, ' ') == NULL;
    const struct person *sought = &(struct person){.name = text, .email = is_email ? text : NULL};
    struct entries entries = {0};
    for (size_t i = 0; i < json_array_size(students); i++)
        add_student(&entries, json_array_get(students, i));
    owned_mem struct entry *items = entries.items;
    owned_mem const struct person **known = mem_new_array(entries.count + 1, sizeof(void *));
    for (size_t i = 0; i < entries.count; i++) {
        items[i].person.aliases = items[i].aliases;
        known[i] = &items[i].person;
    }
    owned_mem struct people_match *match = people_match(known, entries.count, &sought, 1);
    if (match->known < entries.count)
        return items[match->known].student;
    if (match->is_ambiguous)
        return resolve_ambiguity(&entries, sought, match->by, err);
    err_set(err, ERR_NOT_FOUND, "%.100s is not on the roster (`testmesh assignment show` lists it)",
            text);
    return NULL;
}

/* Presents an assignment's people as the rows of a worksheet, lets the roster module match them
 * with the downloaded projects, and converts the matches back to students and groups. */
#include "node/apps/assignments/pairing.h"

#include "proto/base/mem.h"

#include <string.h>

/* Copies the texts of a row to `to`, unless that is NULL. Returns their size. */
static size_t move_texts(struct roster_row *row, char *to)
{
    struct person *person = &row->person;
    const char **texts[] = {&person->name,   &person->email, &person->id,  &person->platform,
                            &person->number, &row->group,    &row->project};
    size_t size = 0;
    for (size_t i = 0; i < countof(texts); i++) {
        size_t len = *texts[i] ? strlen(*texts[i]) + 1 : 0;
        if (to && len > 0)
            *texts[i] = memcpy(to + size, *texts[i], len);
        size += len;
    }
    return size;
}

static struct roster_row make_row(const struct assignee *student, size_t member)
{
    return (struct roster_row){.person = student->members[member],
                               .group = student->is_group ? student->name : "",
                               .project = student->project};
}

struct roster_class *pairing_class(const struct assignment *assignment)
{
    size_t count = 0, size = 0;
    for (size_t i = 0; i < assignment->student_count; i++) {
        for (size_t m = 0; m < assignment->students[i].member_count; m++, count++) {
            struct roster_row row = make_row(&assignment->students[i], m);
            size += sizeof row + move_texts(&row, NULL);
        }
    }
    struct roster_class *out = mem_new(sizeof *out + size);
    char *texts = (char *)(out->rows + count);
    for (size_t i = 0; i < assignment->student_count; i++) {
        for (size_t m = 0; m < assignment->students[i].member_count; m++) {
            out->rows[out->count] = make_row(&assignment->students[i], m);
            texts += move_texts(&out->rows[out->count++], texts);
        }
    }
    return out;
}

static void match_projects(struct roster *out, const struct roster_class *people,
                           const struct doc_project *projects, size_t count)
{
    owned_mem struct summary_project *named = mem_new_array(count + 1, sizeof *named);
    for (size_t p = 0; p < count; p++)
        named[p] = (struct summary_project){
            .name = projects[p].name, .source = projects[p].source, .student = projects[p].student};
    roster_init_download(out, people, &(struct summary){.projects = named, .project_count = count});
}

struct pairing *pairing_find(const struct assignment *assignment,
                             const struct doc_project *projects, size_t project_count,
                             size_t *count)
{
    struct roster roster;
    owned_mem struct roster_class *people = pairing_class(assignment);
    owned_mem struct pairing *last = mem_new_array(project_count + 1, sizeof *last);
    struct pairing *list = mem_new_array(people->count + project_count + 1, sizeof *list);
    match_projects(&roster, people, projects, project_count);
    for (size_t a = 0; a < roster.author_count; a++) {
        const struct roster_author *author = &roster.authors[a];
        size_t row = author->other_name;
        last[author->p].project = author->p;
        last[author->p].is_ambiguous = author->is_ambiguous && !*author->person.id;
        last[author->p].has_other_name =
            row != ROSTER_NONE && (author->is_found || !*people->rows[row].group);
    }
    *count = 0;
    for (size_t i = 0, row = 0; i < assignment->student_count; i++) {
        const struct assignee *student = &assignment->students[i];
        for (size_t m = 0; m < student->member_count; m++) {
            size_t p = roster.project_of[row++];
            if (p == ROSTER_NONE || last[p].student == student)
                continue;
            last[p].student = student;
            last[p].is_ambiguous = false;
            list[(*count)++] = last[p];
        }
    }
    for (size_t p = 0; p < project_count; p++)
        if (!last[p].student)
            list[(*count)++] = last[p];
    roster_fini(&roster);
    return list;
}

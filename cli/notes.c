/* Formats the notes of an evaluation. Many projects of a class get the same note, so notes are
 * sorted by text, grouped, and printed once with their subjects (projects or files), the most
 * common first. */
#include "cli/notes.h"

#include "cli/text.h"
#include "cli/warnings.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <stdlib.h>
#include <string.h>

#define LINES_SHOWN 8
#define NAMES_SHOWN 3
#define NAME_SHOWN  200
#define NOTE_SHOWN  500

struct note {
    const char *text, *subject;
    size_t order;
};

struct list {
    struct note *items;
    size_t count, capacity;
};

/* A run of notes with the same text in a sorted list. */
struct group {
    const struct note *first;
    size_t count;
};

static void add_note(struct list *self, const char *text, const char *subject)
{
    array_append(self->items, self->count, self->capacity,
                 (struct note){text, subject, self->count});
}

static int compare_notes(const void *a, const void *b)
{
    const struct note *x = a;
    const struct note *y = b;
    int order = strcmp(x->text, y->text);
    return order != 0 ? order : (x->order > y->order) - (x->order < y->order);
}

/* Orders groups by size, largest first, and then by their first appearance. */
static int compare_groups(const void *a, const void *b)
{
    const struct group *x = a;
    const struct group *y = b;
    if (x->count != y->count)
        return x->count < y->count ? 1 : -1;
    return (x->first->order > y->first->order) - (x->first->order < y->first->order);
}

/* Sorts `list`, and returns an owned array of its groups in the order for printing. */
static struct group *make_groups(struct list *list, size_t *count)
{
    struct group *groups = mem_new_array(list->count + 1, sizeof(*groups));
    *count = 0;
    if (list->count == 0)
        return groups;
    qsort(list->items, list->count, sizeof(*list->items), compare_notes);
    for (size_t i = 0; i < list->count; i++) {
        if (i == 0 || strcmp(list->items[i].text, list->items[i - 1].text) != 0)
            groups[(*count)++] = (struct group){.first = &list->items[i]};
        groups[*count - 1].count++;
    }
    qsort(groups, *count, sizeof(*groups), compare_groups);
    return groups;
}

static void put_names(const struct group *group, size_t count, struct buf *out)
{
    for (size_t i = 0; i < count; i++) {
        buf_puts(out, i > 0 ? ", " : "");
        text_safe(group->first[i].subject, NAME_SHOWN, out);
    }
}

/* Appends a group's subjects, such as "ana, bea, eva and 9 more". Returns whether all are named. */
static bool put_subjects(const struct group *group, bool all, struct buf *out)
{
    bool names_all = all || group->count <= NAMES_SHOWN + 1; /* "and 1 more" is as long as a name */
    put_names(group, names_all ? group->count : NAMES_SHOWN, out);
    if (!names_all)
        buf_printf(out, " and %zu more", group->count - NAMES_SHOWN);
    return names_all;
}

/* Appends one line for each group: "ana, bea, eva and 9 more: TEXT". */
static void put_lines(struct list *list, const char *id, bool all, struct buf *out)
{
    size_t count;
    owned_mem struct group *groups = make_groups(list, &count);
    size_t shown = all || count <= LINES_SHOWN ? count : LINES_SHOWN - 1;
    bool names_all = true;
    for (size_t i = 0; i < shown; i++) {
        buf_puts(out, "  ");
        names_all = put_subjects(&groups[i], all, out) && names_all;
        buf_puts(out, groups[i].first->subject[0] != '\0' ? ": " : "");
        text_safe(groups[i].first->text, NOTE_SHOWN, out);
        buf_putc(out, '\n');
    }
    if (shown < count)
        buf_printf(out, "  … and %zu more: testmesh show %s --notes\n", count - shown, id);
    else if (!names_all)
        buf_printf(out, "  all names: testmesh show %s --notes\n", id);
}

/* Appends one line with the files that the node ignored: "left out: 120 files (macOS metadata),
 * a.txt (beside …)". */
static void put_ignored(struct list *list, bool all, struct buf *out)
{
    size_t count;
    owned_mem struct group *groups = make_groups(list, &count);
    for (size_t i = 0; i < count; i++) {
        buf_puts(out, i > 0 ? ", " : "  left out: ");
        if (all || groups[i].count <= NAMES_SHOWN)
            put_names(&groups[i], groups[i].count, out);
        else
            buf_printf(out, "%zu files", groups[i].count);
        buf_puts(out, groups[i].first->subject[0] != '\0' ? " (" : "");
        text_safe(groups[i].first->text, NOTE_SHOWN, out);
        buf_puts(out, groups[i].first->subject[0] != '\0' ? ")" : "");
    }
    buf_puts(out, count > 0 ? "\n" : "");
}

static const char *find_note(const struct result_project *project, enum message message)
{
    for (size_t i = 0; i < project->note_count; i++) {
        if (project->note_messages[i] == message)
            return project->notes[i];
    }
    return NULL;
}

const char *notes_no_tests(const struct result_project *project)
{
    return find_note(project, MESSAGE_NO_TESTS);
}

const char *notes_date(const struct result_project *project)
{
    return find_note(project, MESSAGE_AS_OF);
}

static bool is_repair(const struct result_project *project, size_t note)
{
    return project->repair != NULL && str_starts_with(project->repair, project->notes[note]);
}

/* Returns what replaces a quotation of the note with this text, or NULL if there is no such note.
 * A repair has its own line beside the failures. */
static const char *find_pointer(const struct result *result, const char *text, size_t len)
{
    for (size_t i = 0; i < result->project_count; i++) {
        const struct result_project *project = &result->projects[i];
        for (size_t j = 0; j < project->note_count; j++)
            if (strncmp(project->notes[j], text, len) == 0 && project->notes[j][len] == '\0')
                return is_repair(project, j) ? "" : " (see Notes)";
    }
    return NULL;
}

char *notes_replace_quoted(const struct result *result, const char *message)
{
    const char *end = message + strcspn(message, "\n");
    for (const char *at = message; (at = strstr(at, "; ")) != NULL && at < end; at++) {
        const char *pointer = find_pointer(result, at + 2, (size_t)(end - at) - 2);
        if (pointer != NULL)
            return mem_printf("%.*s%s%s", (int)(at - message), message, pointer, end);
    }
    return mem_strdup(message);
}

static void add_rows(struct list *self, const struct result_rows *rows)
{
    for (size_t i = 0; i < rows->count; i++)
        add_note(self, rows->items[i].why, rows->items[i].path);
}

/* Appends a section with lines such as "shop: 69 skipped: needs a database". */
static void put_skips(const struct result *result, bool all, struct buf *out)
{
    const json_t *projects = json_object_get(result->json, "projects");
    owned_json *texts = json_array(); /* owns the strings that `list` borrows */
    struct list list = {0};
    for (size_t i = 0; i < result->project_count; i++) {
        const struct result_project *project = &result->projects[i];
        const json_t *rows =
            json_object_get(json_object_get(projects, project->name), "skip_reasons");
        for (size_t j = 0; j < json_array_size(rows); j++) {
            const json_t *row = json_array_get(rows, j);
            json_t *text = json_sprintf("%lld skipped: %s", (long long)json_in_int(row, "count", 0),
                                        json_in_str(row, "reason", "other reasons"));
            if (json_array_append_new(texts, text) == 0)
                add_note(&list, json_string_value(text), project->label);
        }
    }
    buf_puts(out, list.count > 0 ? "\nSkipped tests:\n" : "");
    put_lines(&list, result->id, all, out);
    free(list.items);
}

void notes_put_repairs(const struct result *result, struct buf *out)
{
    for (size_t i = 0; i < result->project_count; i++) {
        const struct result_project *project = &result->projects[i];
        const struct result_counts *counts = &project->counts;
        if (project->repair == NULL)
            continue;
        if (counts->passed > 0 && counts->failed + counts->errors == 0)
            buf_puts(out, "The tests passed, but ");
        text_safe(project->label, NAME_SHOWN, out);
        buf_puts(out, " could not be set up as declared: ");
        text_safe(project->repair, SIZE_MAX, out);
        buf_putc(out, '\n');
    }
}

/* Returns whether most projects have no tests, as in a class that was sent without --tests. */
static bool lacks_tests(const struct result *result)
{
    size_t count = 0;
    for (size_t i = 0; i < result->project_count; i++)
        if (result->projects[i].modules == 0 && notes_no_tests(&result->projects[i]) != NULL)
            count++;
    return count > result->project_count / 2;
}

void notes_put(const struct result *result, bool all, struct buf *out)
{
    struct list projects = {0};
    struct list unchecked = {0};
    struct list remarks = {0};
    struct list ignored = {0};
    owned_buf lines = BUF_INIT;
    for (size_t i = 0; i < result->project_count; i++) {
        const struct result_project *project = &result->projects[i];
        for (size_t j = 0; j < project->note_count; j++) {
            enum message message = project->note_messages[j];
            if (is_repair(project, j))
                continue;
            if (message == MESSAGE_CHECKS_NOTHING)
                add_note(&unchecked, project->notes[j], project->label);
            else if (all || (message != MESSAGE_NO_TESTS && message != MESSAGE_AS_OF))
                add_note(&projects, project->notes[j], project->label);
        }
    }
    for (size_t i = 0; i < result->remarks.count; i++) {
        const struct result_row *row = &result->remarks.items[i];
        if (!warnings_include(result->json, row->path, row->why))
            add_note(&remarks, row->why, row->path);
    }
    add_rows(&ignored, &result->ignored);
    if (lacks_tests(result))
        buf_puts(&lines, "  to grade with your own tests, add --tests FOLDER to `testmesh run`\n");
    put_lines(&projects, result->id, all, &lines);
    put_lines(&remarks, result->id, all, &lines);
    put_ignored(&ignored, all, &lines);
    buf_puts(out, unchecked.count > 0 ? "\npytest warns of tests that may check nothing:\n" : "");
    put_lines(&unchecked, result->id, all, out);
    put_skips(result, all, out);
    if (lines.len > 0)
        buf_printf(out, "\nNotes:\n%s", buf_str(&lines));
    free(projects.items);
    free(unchecked.items);
    free(remarks.items);
    free(ignored.items);
}

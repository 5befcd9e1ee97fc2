/* Matches the rows of a table of students with the authors of projects: groups by name first, then
 * single people, then the other members of Canvas groups. Each step sees only what is unmatched.
 * The hash tables record when a key has several values, and such a key matches nothing. */
#include "node/apps/exports/roster.h"

#include "node/apps/exports/titles.h"
#include "node/marks/student.h"
#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"

#include <string.h>

#define NAME_BYTES_MAX 200
#define MANY           (TABLE_NONE - 1) /* in a table: the key has several values */

struct matcher {
    struct roster *out;
    const struct summary *summary;
    const struct roster_row *rows;
    size_t row_count;
    /* the roster, if a worksheet is for an assignment; or NULL */
    const struct roster_class *people;
    bool has_moodle_groups, has_canvas_groups;
    const struct sheet *sheet; /* NULL for a platform's download, as is `columns` */
    const struct columns *columns;
};

/* ---- keys ------------------------------------------------------------------------------------ */

/* A key is a hash of a text, or 0 for none. */
typedef uint64_t key_fn(const char *text);

static uint64_t key_exact(const char *text) { return *text ? hash_u64(text, strlen(text)) : 0; }

static uint64_t key_letters(const char *text)
{
    owned_mem char *letters = people_letters(text);
    return strlen(letters) > 1 ? key_exact(letters) : 0;
}

static void add_key(struct table *table, uint64_t key, size_t value)
{
    if (key == 0)
        return;
    uint32_t *at = table_at(table, key);
    *at = *at == TABLE_NONE || *at == value ? (uint32_t)value : MANY;
}

/* Returns the only value of a key, else ROSTER_NONE. */
static size_t find_unique(struct table *table, uint64_t key)
{
    uint32_t value = *table_at(table, key);
    return value >= MANY ? ROSTER_NONE : value;
}

/* ---- authors --------------------------------------------------------------------------------- */

static void add_author(struct roster *self, size_t p, struct person person)
{
    array_append(self->authors, self->author_count, self->author_capacity,
                 (struct roster_author){.p = p, .person = person, .other_name = ROSTER_NONE});
}

/* `prefix`: the bytes that all project names begin with. */
static void add_authors(const struct matcher *self, size_t p, size_t prefix)
{
    struct arena *arena = self->out->arena;
    const struct summary_project *project = &self->summary->projects[p];
    const char **aliases = arena_take_array(arena, 2, sizeof *aliases);
    struct person person = {
        .email = "", .id = "", .aliases = aliases, .is_file_name = self->sheet != NULL};
    struct student student;
    student_read(project, &student);
    aliases[0] = arena_text(arena, project->name + prefix, STUDENT_FACT_MAX);
    aliases[1] = NULL;
    char *name = student.name;
    if (student.platform == PLATFORM_GRADESCOPE && student.group[0]) {
        for (char *end; (end = strstr(name, ", ")); name = end + 2) {
            *end = '\0';
            person.name = arena_text(arena, name, STUDENT_FACT_MAX);
            add_author(self->out, p, person);
        }
    }
    person.name = arena_text(arena, name, STUDENT_FACT_MAX);
    if (student.platform != PLATFORM_NONE &&
        (!self->sheet ||
         (self->columns->id != SHEET_NONE && student.platform == self->columns->platform))) {
        person.platform = platform_key(student.platform);
        person.id = arena_text(arena, student.id, STUDENT_FACT_MAX);
    }
    add_author(self->out, p, person);
}

/* Returns the length of the prefix that all project names share, such as "tp1-" in "tp1-anasilva".
 * It identifies no student. */
static size_t common_prefix(const struct summary *summary)
{
    size_t len = summary->project_count > 1 ? strlen(summary->projects[0].name) : 0;
    for (size_t p = 1; p < summary->project_count; p++) {
        size_t same = 0;
        while (same < len && summary->projects[p].name[same] == summary->projects[0].name[same])
            same++;
        len = same;
    }
    while (len > 0 && !strchr("-_ ", summary->projects[0].name[len - 1]))
        len--;
    return len;
}

/* ---- rows ------------------------------------------------------------------------------------ */

static bool is_unmatched(const struct matcher *self, size_t row)
{
    return self->out->project_of[row] == ROSTER_NONE && self->rows[row].person.name;
}

/* Returns a cell that may say who the student is, else "". */
static const char *name_cell(const struct matcher *self, size_t row, size_t column)
{
    const char *text = sheet_text(self->sheet, row, column);
    bool is_ours = column == self->columns->mark || column == self->columns->comments;
    return is_ours || strnlen(text, NAME_BYTES_MAX + 1) > NAME_BYTES_MAX ? "" : text;
}

static const char *group_of(const struct matcher *self, size_t row)
{
    return self->rows[row].group;
}

static const char *const *read_aliases(const struct matcher *self, size_t row)
{
    size_t cells = self->sheet->rows[row].count, count = 0;
    const char **aliases = arena_take_array(self->out->arena, 2 * cells + 1, sizeof *aliases);
    for (size_t c = 0; c < cells; c++) {
        const char *cell = name_cell(self, row, c), *next = name_cell(self, row, c + 1);
        if (*cell)
            aliases[count++] = cell;
        if (!*cell || !*next)
            continue;
        owned_mem char *pair = mem_printf("%s, %s", cell, next);
        aliases[count++] = arena_text(self->out->arena, pair, strlen(pair));
    }
    aliases[count] = NULL;
    return aliases;
}

static bool is_on_moodle(const struct person *person)
{
    return person->platform && platform_of_key(person->platform) == PLATFORM_MOODLE;
}

/* ---- groups ---------------------------------------------------------------------------------- */

/* Finds a column of groups that has an unknown title: it holds the name of a Moodle folder, and is
 * not the students' names. In other tables than Moodle's, only folders without an id count. */
static size_t find_group_column(const struct matcher *self)
{
    const struct columns *columns = self->columns;
    owned_table folders = {0};
    for (size_t p = 0; p < self->summary->project_count; p++) {
        struct student student;
        student_read(&self->summary->projects[p], &student);
        if (student.platform == PLATFORM_MOODLE &&
            (columns->platform == PLATFORM_MOODLE || !student.id[0]))
            add_key(&folders, key_exact(student.name), 0);
    }
    size_t end = folders.count > 0 ? self->sheet->row_count : 0;
    for (size_t r = self->sheet->head + 1; r < end; r++) {
        const char *name = sheet_text(self->sheet, r, columns->name);
        for (size_t c = 0; c < self->sheet->rows[r].count; c++) {
            const char *cell = name_cell(self, r, c);
            bool is_between = c > columns->name && c < columns->mark;
            if ((is_between || columns->platform != PLATFORM_MOODLE) && strcmp(cell, name) != 0 &&
                find_unique(&folders, key_exact(cell)) != ROSTER_NONE)
                return c;
        }
    }
    return SHEET_NONE;
}

/* In a table of the instructor's own, a folder "3" could be student 3 as well as group 3. A Canvas
 * file has the id of a member, which is more reliable than its name. */
static bool may_be_group(const struct matcher *self, const struct roster_author *author)
{
    struct student student;
    student_read(&self->summary->projects[author->p], &student);
    if (self->has_canvas_groups)
        return !*author->person.id;
    return (self->sheet && self->has_moodle_groups) || student.platform == PLATFORM_MOODLE ||
           strcmp(student.group, student.name) == 0;
}

static void match_groups(const struct matcher *self, key_fn *key_of)
{
    struct roster *out = self->out;
    owned_table authors = {0};
    owned_table first_rows = {0}; /* MANY: different groups have this key */
    for (size_t a = 0; a < out->author_count; a++)
        if (!out->authors[a].is_found && may_be_group(self, &out->authors[a]))
            add_key(&authors, key_of(out->authors[a].person.name), a);
    for (size_t r = 0; r < self->row_count; r++) {
        uint64_t key = is_unmatched(self, r) ? key_of(group_of(self, r)) : 0;
        size_t first = find_unique(&first_rows, key);
        if (first == ROSTER_NONE || strcmp(group_of(self, first), group_of(self, r)) != 0)
            add_key(&first_rows, key, r);
    }
    for (size_t r = 0; r < self->row_count; r++) {
        uint64_t key = is_unmatched(self, r) ? key_of(group_of(self, r)) : 0;
        size_t a = find_unique(&authors, key);
        if (a == ROSTER_NONE || find_unique(&first_rows, key) == ROSTER_NONE ||
            /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): an author was found */
            !people_are_alike(out->authors[a].person.name, group_of(self, r)))
            continue;
        out->project_of[r] = out->authors[a].p;
        out->by_group += !out->authors[a].is_found;
        out->authors[a].is_found = true;
    }
}

static void match_other_members(const struct matcher *self)
{
    size_t *project_of = self->out->project_of;
    owned_table projects = {0};
    for (size_t r = 0; r < self->row_count; r++)
        if (project_of[r] != ROSTER_NONE)
            add_key(&projects, key_exact(group_of(self, r)), project_of[r]);
    for (size_t r = 0; r < self->row_count; r++)
        if (is_unmatched(self, r))
            project_of[r] = find_unique(&projects, key_exact(group_of(self, r)));
}

/* ---- students -------------------------------------------------------------------------------- */

enum likeness { UNLIKE, SOME_WORDS, ALL_WORDS };

static bool is_letter(char c) { return (unsigned char)c >= 0x80 || (c >= 'a' && c <= 'z'); }

/* How many words of a cell are in a folded name. Numbers are no words. */
static enum likeness rate_likeness(const char *cell, const char *name)
{
    owned_mem char *text = people_fold(cell);
    size_t words = 0, found = 0;
    for (size_t at = 0, len; text[at]; at += len > 0 ? len : 1) {
        for (len = 0; is_letter(text[at + len]);)
            len++;
        words += len > 0;
        found += len > 0 && memmem(name, strlen(name), text + at, len);
    }
    return found == 0 ? UNLIKE : found < words ? SOME_WORDS : ALL_WORDS;
}

/* The id's cell counts too: with anonymous marking, the name of a folder is "Participant". */
static enum likeness compare_names(const struct matcher *self, const struct roster_author *author,
                                   size_t row)
{
    owned_mem char *name = people_fold(author->person.name);
    enum likeness of_name = rate_likeness(self->rows[row].person.name, name);
    enum likeness of_id =
        self->sheet ? rate_likeness(name_cell(self, row, self->columns->id), name) : UNLIKE;
    if (self->has_canvas_groups && key_letters(group_of(self, row)) == key_letters(name))
        return ALL_WORDS;
    return of_name > of_id ? of_name : of_id;
}

/* Sets `other_name` of the authors whose number is a group's and also a participant's. An author
 * with an address is a person. */
static void find_group_numbers(const struct matcher *self)
{
    owned_table rows = {0};
    for (size_t r = 0; r < self->row_count; r++)
        if (is_on_moodle(&self->rows[r].person))
            add_key(&rows, key_exact(self->rows[r].person.id), r);
    for (size_t a = 0; a < self->out->author_count; a++) {
        struct roster_author *author = &self->out->authors[a];
        size_t row = find_unique(&rows, key_exact(author->person.id));
        if (!author->is_found && is_on_moodle(&author->person) && !*author->person.email &&
            row != ROSTER_NONE && compare_names(self, author, row) != ALL_WORDS)
            author->other_name = row;
    }
}

/* Completes the authors with the addresses, numbers and group members of the assignment's roster.
 * Sets an item of `absent` for each person of the class who has no project. */
static void add_class(const struct matcher *self, const struct person **absent)
{
    struct roster *out = self->out;
    owned_table authors = {0};
    owned_table names = {0};
    for (size_t a = 0; a < out->author_count; a++)
        add_key(&authors, key_exact(self->summary->projects[out->authors[a].p].name), a);
    for (size_t r = 0; r < self->row_count; r++)
        if (is_unmatched(self, r))
            add_key(&names, key_letters(self->rows[r].person.name), r);
    for (size_t i = 0; i < self->people->count; i++) {
        const struct roster_row *row = &self->people->rows[i];
        size_t a = find_unique(&authors, key_exact(row->project));
        if (a == ROSTER_NONE) {
            absent[i] = &row->person;
        } else if (!*row->group) {
            out->authors[a].person.email = row->person.email;
            out->authors[a].person.number = row->person.number;
        } else if (!out->authors[a].is_found &&
                   find_unique(&names, key_letters(row->group)) == ROSTER_NONE) {
            if (i > 0 && strcmp(row->project, row[-1].project) == 0)
                add_author(out, out->authors[a].p, row->person);
            else
                out->authors[a].person = row->person;
        }
    }
}

/* Returns an owned array: the unmatched authors, then `class_count` items for the people without a
 * project, whose rows a namesake must not get. An author's second entry in the roster is left
 * out. */
static const struct person **list_sought(const struct matcher *self, size_t class_count)
{
    struct roster *out = self->out;
    owned_mem const struct person **absent = mem_new_array(class_count + 1, sizeof(void *));
    if (self->people)
        add_class(self, absent);
    if (self->has_moodle_groups)
        find_group_numbers(self);
    const struct person **sought =
        mem_new_array(out->author_count + class_count + 1, sizeof(void *));
    for (size_t a = 0; a < out->author_count; a++)
        if (!out->authors[a].is_found && out->authors[a].other_name == ROSTER_NONE)
            sought[a] = &out->authors[a].person;
    owned_mem struct people_match *same =
        people_match(sought, out->author_count, absent, class_count);
    for (size_t i = 0; i < class_count; i++)
        sought[out->author_count + i] = same[i].known == PEOPLE_NONE ? absent[i] : NULL;
    return sought;
}

/* Whether two names are the same, or become so when the family name is moved to the other end. */
static bool is_same_name(const char *a, const char *b)
{
    owned_mem char *left = people_letters(a);
    owned_mem char *right = people_letters(b);
    owned_mem char *twice = mem_printf("%s%s", left, left);
    return strlen(left) == strlen(right) && strstr(twice, right);
}

/* `names` has the keys of all authors. */
static bool has_others_name(const struct matcher *self, struct table *names,
                            const struct roster_author *author, size_t row)
{
    const char *name = self->rows[row].person.name;
    uint64_t key = key_letters(name);
    return self->sheet && key != 0 && *table_at(names, key) != TABLE_NONE &&
           !is_same_name(name, author->person.name);
}

static void match_students(const struct matcher *self)
{
    struct roster *out = self->out;
    size_t class_count = self->people ? self->people->count : 0;
    owned_mem const struct person **sought = list_sought(self, class_count);
    owned_mem const struct person **known = mem_new_array(self->row_count + 1, sizeof(void *));
    for (size_t r = 0; r < self->row_count; r++)
        known[r] = is_unmatched(self, r) ? &self->rows[r].person : NULL;
    owned_mem struct people_match *matches =
        people_match(known, self->row_count, sought, out->author_count + class_count);
    owned_table names = {0};
    for (size_t a = 0; a < out->author_count; a++)
        add_key(&names, key_letters(out->authors[a].person.name), a);
    for (size_t a = 0; a < out->author_count; a++) {
        struct roster_author *author = &out->authors[a];
        size_t row = matches[a].known;
        author->is_ambiguous = matches[a].is_ambiguous;
        if (row == PEOPLE_NONE)
            continue;
        out->by_id += matches[a].by == PEOPLE_BY_ID;
        if (matches[a].by == PEOPLE_BY_ID && has_others_name(self, &names, author, row)) {
            author->is_mistaken = true;
            author->other_name = row;
            continue;
        }
        out->project_of[row] = author->p;
        author->is_found = true;
        out->by_email += matches[a].by == PEOPLE_BY_EMAIL;
        out->by_name += matches[a].by > PEOPLE_BY_EMAIL;
        if (matches[a].by == PEOPLE_BY_ID && compare_names(self, author, row) == UNLIKE)
            author->other_name = row;
    }
}

static void match_rows(const struct matcher *self)
{
    size_t prefix = common_prefix(self->summary);
    self->out->project_of = mem_new_array(self->row_count + 1, sizeof(size_t));
    for (size_t r = 0; r < self->row_count; r++)
        self->out->project_of[r] = ROSTER_NONE;
    for (size_t p = 0; p < self->summary->project_count; p++)
        add_authors(self, p, prefix);
    match_groups(self, key_exact);
    match_groups(self, key_letters); /* file names lack some characters */
    match_students(self);
    if (self->has_canvas_groups)
        match_other_members(self);
}

void roster_init(struct roster *out, const struct sheet *sheet, const struct columns *columns,
                 const struct summary *summary, struct groups *groups,
                 const struct roster_class *people)
{
    owned_mem struct roster_row *rows = mem_new_array(sheet->row_count + 1, sizeof *rows);
    struct matcher self = {.out = out,
                           .summary = summary,
                           .rows = rows,
                           .row_count = sheet->row_count,
                           .people = people,
                           .has_canvas_groups = groups != NULL,
                           .sheet = sheet,
                           .columns = columns};
    *out = (struct roster){.arena = arena_new(4096)};
    size_t group = columns->group != SHEET_NONE ? columns->group : find_group_column(&self);
    self.has_moodle_groups = columns->platform == PLATFORM_MOODLE && group != SHEET_NONE;
    for (size_t r = 0; r < sheet->row_count; r++) {
        if (!columns_is_student(columns, sheet, r))
            continue;
        rows[r].person = columns_person(columns, sheet, r, out->arena);
        rows[r].person.aliases = read_aliases(&self, r);
        rows[r].group = groups ? groups_find(groups, sheet_text(sheet, r, columns->id))
                               : sheet_text(sheet, r, group);
        if (people && title_is_no_group(rows[r].group)) /* such students have their own links */
            rows[r].group = "";
    }
    match_rows(&self);
}

/* The first member stands for a group, so that a folder with the group's name fits one row. */
void roster_init_download(struct roster *out, const struct roster_class *people,
                          const struct summary *summary)
{
    owned_mem struct roster_row *rows = mem_new_array(people->count + 1, sizeof *rows);
    owned_mem const char **aliases = mem_new_array(2 * people->count + 1, sizeof *aliases);
    struct matcher self = {
        .out = out, .summary = summary, .rows = rows, .row_count = people->count};
    *out = (struct roster){.arena = arena_new(4096)};
    for (size_t r = 0; r < people->count; r++) {
        rows[r] = people->rows[r];
        bool is_first = r == 0 || strcmp(rows[r].project, rows[r - 1].project) != 0;
        if (is_first && rows[r].group[strspn(rows[r].group, "0123456789")]) /* see may_be_group() */
            aliases[2 * r] = rows[r].group;
        rows[r].person.aliases = &aliases[2 * r];
        self.has_moodle_groups |= *rows[r].group && is_on_moodle(&rows[r].person);
    }
    match_rows(&self);
}

void roster_fini(struct roster *self)
{
    free(self->authors);
    free(self->project_of);
    arena_free(self->arena);
    *self = (struct roster){0};
}

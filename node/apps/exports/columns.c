/* Guesses the meaning of a table's columns. The students' columns are found by their titles. The
 * platform is recognised next: Canvas, Blackboard and Brightspace by titles, and Moodle, whose
 * titles are translated, by the form of its cells. The column for marks is chosen last. If it is
 * ambiguous, the error lists the candidates. */
#include "node/apps/exports/columns.h"

#include "node/apps/exports/titles.h"
#include "node/marks/mark.h"
#include "node/marks/table.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/saved.h"
#include "proto/base/str.h"
#include "proto/base/u64.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#define DIGITS           "0123456789"
#define TITLES_BYTES_MAX 340  /* in a message */
#define COLUMNS_MAX      64   /* columns whose cells are searched; each search reads all rows */
#define TITLES_MAX       1024 /* columns whose titles are looked up */
#define NUMBER_BYTES_MIN 4
#define MOODLE_WORDS_MIN 5 /* bytes before a participant's number; "up2026" is a login */
#define CANVAS_ID_MIN    4 /* digits; the number in "Quiz (100)" may be a maximum */

/* ---- words ----------------------------------------------------------------------------------- */

/* Whether `text` is one of `words`, which each end with '|'. The case of ASCII is ignored. */
static bool is_one_of(const char *text, const char *words)
{
    size_t len = strlen(text);
    for (; *words; words = strchr(words, '|') + 1)
        if (strcspn(words, "|") == len && strncasecmp(words, text, len) == 0)
            return true;
    return false;
}

static const char *title_of(const struct sheet *sheet, size_t column)
{
    return sheet_text(sheet, sheet->head, column);
}

size_t columns_titled(const struct sheet *sheet, const char *titles)
{
    for (size_t c = 0; c < sheet_columns(sheet); c++)
        if (is_one_of(title_of(sheet, c), titles))
            return c;
    return SHEET_NONE;
}

bool columns_is_unmarked(const char *text)
{
    return is_one_of(text, "|-|N/A|Needs Grading|Needs Marking|In Progress|");
}

bool columns_is_excused(const char *text) { return is_one_of(text, "EX|Excused|Exempt|"); }

bool columns_read_mark(const char *text, uint32_t *hundredths)
{
    owned_mem char *plain = NULL;
    const char *exponent = text + strspn(text, DIGITS ".,");
    /* "2,00E+01". A spreadsheet always writes the sign; "4E1" is the name of a class. */
    if (exponent > text && toupper((unsigned char)*exponent) == 'E' && strspn(exponent + 1, "+-")) {
        owned_mem char *number = mem_strdup(text);
        char *comma = strchr(number, ','), *end;
        if (comma)
            *comma = '.';
        double value = strtod(number, &end);
        plain = *end ? mem_strdup(text) : mem_printf("%.5f", value);
        text = plain;
    }
    if (*text != '0' || text[strspn(text, "0.,")])
        return mark_read_out_of(text, hundredths);
    *hundredths = 0;
    return true;
}

bool columns_is_email(const char *text)
{
    const char *at = strchr(text, '@');
    return at && at > text && at[1] && !strpbrk(text, " \r\n");
}

/* Returns owned: the digits at the end, without a spreadsheet's ".0" and thousands separators. */
static char *read_id(const char *text)
{
    size_t end = strlen(text), len = 0;
    if (end > 2 && strchr(".,", text[end - 2]) && text[end - 1] == '0')
        end -= 2;
    char *id = mem_new(end + 1);
    for (size_t at = 0; at < end; at++) {
        if (isdigit((unsigned char)text[at]))
            id[len++] = text[at];
        else if (!strchr(".,' ", text[at]) || strspn(text + at + 1, DIGITS) != 3)
            len = 0;
    }
    id[len] = '\0';
    return id;
}

uint64_t columns_id_key(const char *text)
{
    owned_mem char *id = read_id(text);
    return *id ? hash_u64(id, strlen(id)) : 0;
}

/* ---- rows ------------------------------------------------------------------------------------ */

static const char *first_text(const struct sheet *sheet, size_t row)
{
    const char *text = "";
    for (size_t c = 0; c < sheet->rows[row].count && !*text; c++)
        text = sheet_text(sheet, row, c);
    return text;
}

bool columns_is_student(const struct columns *self, const struct sheet *sheet, size_t row)
{
    if (row <= sheet->head)
        return false;
    if (self->id == SHEET_NONE)
        return *first_text(sheet, row) != '\0';
    return columns_id_key(sheet_text(sheet, row, self->id)) != 0;
}

/* "Grade can be changed" follows the maximum, or the state of the marking workflow after it. */
bool columns_is_locked(const struct columns *self, const struct sheet *sheet, size_t row)
{
    static const char no[] = "No|Não|Non|Nein|Nee|Nej|Nei|Nie|Ne|Nem|Nu|Ei|Ez|Hayır|Tidak|Không|"
                             "Нет|Ні|Не|Όχι|لا|לא|خیر|否|いいえ|아니오|아니요|";
    if (self->unlocked != SHEET_NONE)
        return is_one_of(sheet_text(sheet, row, self->unlocked), no);
    for (size_t c = self->maximum + 1; self->maximum != SHEET_NONE && c <= self->maximum + 2; c++)
        if (c != self->comments && is_one_of(sheet_text(sheet, row, c), no))
            return true;
    return false;
}

void columns_put_name(const struct columns *self, const struct sheet *sheet, size_t row,
                      struct buf *to)
{
    const char *name = sheet_text(sheet, row, self->name);
    const char *first = sheet_text(sheet, row, self->first_name);
    buf_printf(to, "%s%s%s", first, *first && *name ? " " : "",
               *name || *first ? name : first_text(sheet, row));
}

struct person columns_person(const struct columns *self, const struct sheet *sheet, size_t row,
                             struct arena *arena)
{
    owned_buf name = BUF_INIT;
    owned_mem char *id = read_id(self->platform ? sheet_text(sheet, row, self->id) : "");
    const char *email = sheet_text(sheet, row, self->email);
    const char *number = sheet_text(sheet, row, self->number);
    const char *last = sheet_text(sheet, row, self->name);
    const char *first = sheet_text(sheet, row, self->first_name);
    if (!*first && !*last && columns_is_email(email))
        buf_puts(&name, email);
    else
        columns_put_name(self, sheet, row, &name);
    return (struct person){.name = arena_text(arena, buf_str(&name), STUDENT_FACT_MAX),
                           .email = columns_is_email(email) ? email : "",
                           .id = arena_text(arena, id, STUDENT_FACT_MAX),
                           .platform = *id ? platform_key(self->platform) : NULL,
                           .number = people_number_key(number) ? number + (*number == '#') : ""};
}

/* A predicate on the text of a cell. */
typedef bool cell_fn(const char *text, void *arg);

/* Says whether `test` accepts every student's cell in `column`. False if there are no students. */
static bool is_true_for_all_students(const struct columns *self, const struct sheet *sheet,
                                     size_t column, cell_fn *test, void *arg)
{
    size_t rows = 0;
    for (size_t r = sheet->head + 1; r < sheet->row_count; r++) {
        if (!columns_is_student(self, sheet, r))
            continue;
        if (!test(sheet_text(sheet, r, column), arg))
            return false;
        rows++;
    }
    return rows > 0;
}

/* ---- Moodle ---------------------------------------------------------------------------------- */

static size_t searched_columns(const struct sheet *sheet)
{
    return sheet_columns(sheet) < COLUMNS_MAX ? sheet_columns(sheet) : COLUMNS_MAX;
}

/* Returns the length of the text before the number in "Participant 41234"; 0 for another form. */
static size_t measure_prefix(const char *text)
{
    size_t len = strcspn(text, DIGITS);
    return text[len] && !text[len + strspn(text + len, DIGITS)] ? len : 0;
}

/* Returns a cell of the column if most rows have the same words and a number there, else NULL.
 * Other rows are sums, or were added. */
static const char *numbered_cell(const struct sheet *sheet, size_t column)
{
    size_t rows = 0, numbered = 0, first_words = 0;
    const char *first = NULL;
    for (size_t r = sheet->head + 1; r < sheet->row_count; r++) {
        const char *text = sheet_text(sheet, r, column);
        size_t words = measure_prefix(text);
        rows += *first_text(sheet, r) != '\0';
        if (words > 0 && !first) {
            first = text;
            first_words = words;
        }
        numbered += words > 0 && words == first_words && strncmp(first, text, words) == 0;
    }
    return numbered * 2 > rows ? first : NULL;
}

/* Returns the maximum, in hundredths, that most of the numbers in a column state; or 0. `odd` gets
 * the number of students with another cell. */
static uint32_t find_usual_maximum(const struct columns *self, const struct sheet *sheet,
                                   size_t column, size_t *odd)
{
    owned_table counts = {0};
    uint32_t usual = 0, value;
    size_t students = 0, numbers = 0, most = 0;
    for (size_t r = sheet->head + 1; r < sheet->row_count; r++) {
        if (!columns_is_student(self, sheet, r))
            continue;
        students++;
        if (!columns_read_mark(sheet_text(sheet, r, column), &value) || value == 0)
            continue;
        numbers++;
        uint32_t *count = table_at(&counts, hash_u64(&value, sizeof value));
        *count = *count == TABLE_NONE ? 1 : *count + 1;
        if (*count > most) {
            most = *count;
            usual = value;
        }
    }
    *odd = students - most;
    return 2 * most > numbers ? usual : 0;
}

static bool is_mark(const char *text, void *arg)
{
    uint32_t value;
    (void)arg;
    return !text[strspn(text, DIGITS ".,")] || columns_read_mark(text, &value) ||
           columns_is_unmarked(text) || columns_is_excused(text);
}

/* Says whether the cell equals the first one, which is remembered in `arg`. */
static bool is_same(const char *text, void *arg)
{
    const char **same = arg;
    *same = *same ? *same : text;
    return strcmp(*same, text) == 0;
}

/* Accepts "Monday, 2 November 2026, 10:11 AM" in any language, and "-". Moodle leaves no date
 * empty, unlike comments. */
static bool is_date(const char *text, void *arg)
{
    (void)arg;
    size_t digits = 0;
    for (const char *at = text; *at; at++)
        digits += isdigit((unsigned char)*at) != 0;
    return (*text && columns_is_unmarked(text)) ||
           (digits >= 4 && digits <= 14 && strchr(text, ':') && !strpbrk(text, "<;"));
}

/* Whether two titles differ only in brackets: "Last modified (submission)", "… (grade)". */
static bool has_same_stem(const char *title, const char *other)
{
    const char *bracket = strchr(title, '(');
    bracket = bracket ? bracket : strstr(title, "（");
    return bracket && strncmp(title, other, (size_t)(bracket - title) + 1) == 0;
}

/* The date of the grade is titled like that of the submission, or else is the last date. The
 * comments follow it. */
static void find_comments(struct columns *self, const struct sheet *sheet)
{
    size_t dates = SHEET_NONE, titled = sheet_find_title(sheet, "Feedback comments");
    bool is_pair = false;
    for (size_t c = self->maximum + 1; c < searched_columns(sheet) && c < titled && !is_pair; c++) {
        for (size_t k = self->maximum + 1; k < c && !is_pair; k++)
            is_pair = has_same_stem(title_of(sheet, k), title_of(sheet, c));
        if (is_pair || is_true_for_all_students(self, sheet, c, is_date, NULL))
            dates = c;
    }
    bool has_next = dates != SHEET_NONE && dates + 1 < sheet_columns(sheet);
    size_t modified = sheet_find_title(sheet, "Last modified (grade)");
    self->comments = titled == SHEET_NONE && has_next ? dates + 1 : titled;
    self->modified = modified != SHEET_NONE ? modified : dates;
}

/* Takes two columns for the marks and their maximum, if the second one fits in all but `odd_max`
 * rows. */
static bool take_maximum(struct columns *self, const struct sheet *sheet, size_t mark,
                         size_t column, size_t odd_max)
{
    size_t odd;
    uint32_t maximum = find_usual_maximum(self, sheet, column, &odd);
    if (mark == SHEET_NONE || maximum == 0 || odd > odd_max)
        return false;
    self->mark = mark;
    self->maximum = column;
    self->out_of = maximum;
    find_comments(self, sheet);
    return true;
}

/* Finds the columns of the mark and its maximum by their English titles. Otherwise searches from
 * the right, because profile fields on the left may be numbers too. The number of a class is never
 * a maximum. */
static void find_maximum(struct columns *self, const struct sheet *sheet, bool has_participants)
{
    if (take_maximum(self, sheet, sheet_find_title(sheet, "Grade"),
                     sheet_find_title(sheet, "Maximum grade"), SIZE_MAX))
        return;
    /* Without titles, one odd cell is only evident among three rows or more. */
    size_t odd_max = has_participants && sheet->row_count > sheet->head + 3;
    for (size_t c = searched_columns(sheet); c-- > self->id + 2;)
        if (!title_is_class(title_of(sheet, c)) &&
            is_true_for_all_students(self, sheet, c - 1, is_mark, NULL) &&
            take_maximum(self, sheet, c - 1, c, odd_max))
            return;
}

/* In place of the maximum, a scale has its values in every row, one on each line. */
static int refuse_scale(const struct columns *self, const struct sheet *sheet, struct err *err)
{
    for (size_t c = self->id + 2; c < searched_columns(sheet); c++) {
        const char *values = NULL;
        if (!is_true_for_all_students(self, sheet, c, is_same, (void *)&values) || !values ||
            (!strpbrk(values, "\r\n") && !is_one_of(title_of(sheet, c), "Scale|")))
            continue;
        owned_buf list = BUF_INIT;
        for (size_t len; *values; values += len + strspn(values + len, "\r\n")) {
            len = strcspn(values, "\r\n");
            buf_printf(&list, "%s%.*s", list.len > 0 ? ", " : "", (int)len, values);
        }
        return err_refuse(err, ERR_UNPROCESSABLE, "worksheet-scale",
                          "the assignment is graded with the Moodle scale \"%.200s\", and Moodle "
                          "ignores marks that are not on the scale",
                          buf_str(&list));
    }
    return 0;
}

/* Leaves `self` as it is for a table of another form. */
static int find_moodle(struct columns *self, const struct sheet *sheet, struct err *err)
{
    struct columns found = *self;
    const char *id = NULL;
    for (size_t c = 0; c < searched_columns(sheet) && !id; c++) {
        id = numbered_cell(sheet, c);
        found.id = c;
    }
    if (!id)
        return 0;
    bool is_moodle = measure_prefix(id) >= MOODLE_WORDS_MIN;
    find_maximum(&found, sheet, title_is_participant(id));
    if (found.maximum == SHEET_NONE && is_moodle && refuse_scale(&found, sheet, err))
        return err->code;
    found.may_be_own = !title_is_participant(id);
    if (found.maximum == SHEET_NONE && found.may_be_own)
        return 0;
    *self = found;
    self->platform = is_moodle ? PLATFORM_MOODLE : PLATFORM_NONE;
    self->name = self->name == SHEET_NONE ? self->id + 1 : self->name;
    return 0;
}

/* ---- gradebooks with a column for each assignment -------------------------------------------- */

struct assignment {
    size_t name_len; /* of the title without the platform's additions; 0: no assignment */
    uint32_t out_of; /* 0: the title does not say */
    enum platform platform;
};

static struct assignment make_assignment(enum platform platform, const char *title, const char *end,
                                         const char *maximum)
{
    struct assignment out = {.platform = platform};
    owned_mem char *number = mem_strndup(maximum, strspn(maximum, DIGITS ".,"));
    while (end > title && end[-1] == ' ')
        end--;
    out.name_len = (size_t)(end - title);
    if (!mark_read_out_of(number, &out.out_of))
        out.out_of = 0;
    return out;
}

/* Brightspace: "Week 3 Points Grade <Numeric MaxPoints:10 Weight:5>". Blackboard: "Week 3 [Total
 * Pts: 10 Score] |1234", with "up to 10" for a calculated column. Canvas: "Week 3 (1234)". */
static struct assignment read_title(const struct columns *self, const char *title)
{
    const char *points = strcasestr(title, "MaxPoints:"), *end = strcasestr(title, " Points Grade");
    if (end || (points && (end = strchr(title, '<'))))
        return make_assignment(PLATFORM_BRIGHTSPACE, title, end,
                               points ? strchr(points, ':') + 1 : "");
    end = strrchr(title, '[');
    points = end ? strchr(end, ':') : NULL;
    if (points && (strcasestr(end, "[Total Pts") || strstr(points, "] |"))) {
        points += 1 + strspn(points + 1, " ");
        if (isdigit((unsigned char)*points))
            return make_assignment(PLATFORM_BLACKBOARD, title, end, points);
    }
    for (end = title; self->platform == PLATFORM_CANVAS && *end; end++) {
        size_t bracket = *end == '(' ? 1 : str_starts_with(end, "（") ? strlen("（") : 0;
        size_t digits = bracket ? strspn(end + bracket, DIGITS) : 0;
        if (digits > 0 && is_one_of(end + bracket + digits, ")|）|"))
            return make_assignment(digits < CANVAS_ID_MIN ? PLATFORM_NONE : PLATFORM_CANVAS, title,
                                   end, "");
    }
    return (struct assignment){0};
}

/* Returns the number of assignments; `last` gets the column of the last one. */
static size_t count_assignments(const struct columns *self, const struct sheet *sheet, size_t *last)
{
    size_t count = 0;
    for (size_t c = 0; c < sheet_columns(sheet); c++) {
        if (read_title(self, title_of(sheet, c)).name_len > 0) {
            *last = c;
            count++;
        }
    }
    return count;
}

static void find_canvas(struct columns *self, const struct sheet *sheet)
{
    size_t id = sheet_find_title(sheet, "ID"), name = columns_titled(sheet, "Student|LastName|");
    size_t section = sheet_find_title(sheet, "Section");
    if (id == SHEET_NONE || name == SHEET_NONE || section == SHEET_NONE)
        return;
    self->platform = PLATFORM_CANVAS;
    self->id = id;
    self->name = name;
    /* An instructor's own table may have these three titles too. */
    size_t last;
    if ((count_assignments(self, sheet, &last) > 0 &&
         read_title(self, title_of(sheet, last)).platform == PLATFORM_CANVAS) ||
        columns_titled(sheet, "SIS User ID|SIS Login ID|") != SHEET_NONE ||
        (sheet->head + 1 < sheet->row_count && !columns_is_student(self, sheet, sheet->head + 1)))
        self->section = u64_max(section, u64_max(id, name));
    self->may_be_own = self->section == SHEET_NONE;
}

/* The maximum is in the title, or in a row above the students as with Canvas. */
static void find_assignment_maximum(struct columns *self, const struct sheet *sheet)
{
    uint32_t value = read_title(self, title_of(sheet, self->mark)).out_of;
    self->out_of = value ? value : self->out_of;
    for (size_t r = sheet->head + 1; self->platform == PLATFORM_CANVAS && r < sheet->row_count &&
                                     !columns_is_student(self, sheet, r);
         r++)
        if (columns_read_mark(sheet_text(sheet, r, self->mark), &value) && value > 0)
            self->out_of = value;
}

/* ---- the column that the user names ---------------------------------------------------------- */

/* How well a title fits; a better fit hides all worse ones. */
enum fit { FIT_NONE, FIT_WORDS, FIT_ASSIGNMENT_WORDS, FIT_ASSIGNMENT, FIT_ANY_CASE, FIT_EXACT };

/* "Week 1" is in "Quiz, week 1" but not in "Week 10". */
static bool has_words(const char *title, const char *words)
{
    size_t len = strlen(words);
    for (const char *at = title; len > 0 && (at = strcasestr(at, words)); at++)
        if ((at == title || !isalnum((unsigned char)at[-1])) && !isalnum((unsigned char)at[len]))
            return true;
    return false;
}

static enum fit rate_title(const struct columns *self, const char *title, const char *wanted)
{
    size_t name_len = read_title(self, title).name_len;
    if (strcasecmp(title, wanted) == 0)
        return strcmp(title, wanted) == 0 ? FIT_EXACT : FIT_ANY_CASE;
    if (name_len > 0 && name_len == strlen(wanted) && strncasecmp(title, wanted, name_len) == 0)
        return FIT_ASSIGNMENT;
    if (!has_words(title, wanted))
        return FIT_NONE;
    return name_len > 0 ? FIT_ASSIGNMENT_WORDS : FIT_WORDS;
}

/* Refuses with a list of candidates: the titles that match `wanted` at the level `fit`. For
 * FIT_NONE it lists the assignments, or all titles if there are none. */
static int refuse_column(const struct columns *self, const struct sheet *sheet, const char *why,
                         const char *wanted, enum fit fit, struct err *err)
{
    owned_buf titles = BUF_INIT;
    size_t last, assignments = count_assignments(self, sheet, &last), more = 0;
    for (size_t c = 0; c < sheet_columns(sheet); c++) {
        const char *title = title_of(sheet, c);
        if (fit != FIT_NONE ? rate_title(self, title, wanted) != fit
                            : assignments > 0 && read_title(self, title).name_len == 0)
            continue;
        if (titles.len + strlen(title) > TITLES_BYTES_MAX)
            more++;
        else
            buf_printf(&titles, "%s%s", titles.len > 0 ? ", " : "", title);
    }
    if (more > 0)
        buf_printf(&titles, " and %zu more", more);
    return err_refuse(err, ERR_UNPROCESSABLE, "worksheet-column", "%s: %s", why, buf_str(&titles));
}

static int find_wanted(struct columns *self, const struct sheet *sheet, const char *typed,
                       struct err *err)
{
    owned_buf spaced = BUF_INIT; /* with whitespace normalised, as in the titles */
    buf_puts(&spaced, typed);
    saved_blanks(&spaced, 0);
    const char *text = buf_str(&spaced);
    size_t len = spaced.len, count = 0;
    saved_trim(&text, &len);
    owned_mem char *wanted = mem_strndup(text, len);
    enum fit best = FIT_NONE;
    for (size_t c = 0; c < sheet_columns(sheet); c++) {
        enum fit fit = rate_title(self, title_of(sheet, c), wanted);
        count = fit > best ? 1 : count + (fit == best);
        self->mark = fit > best ? c : self->mark;
        best = fit > best ? fit : best;
    }
    if (best == FIT_NONE)
        return refuse_column(self, sheet, "no column has this title; choose from", wanted, best,
                             err);
    return count == 1
               ? 0
               : refuse_column(self, sheet, "several columns have this title", wanted, best, err);
}

/* ---- any table ------------------------------------------------------------------------------- */

/* Uses the decimal separator of the existing marks. Without any, a table that is separated by
 * semicolons gets a comma. */
static char find_decimal_point(const struct columns *self, const struct sheet *sheet)
{
    for (size_t r = sheet->head + 1; r < sheet->row_count; r++) {
        for (size_t c = self->mark; c < self->mark + 2; c++) {
            const char *text = sheet_text(sheet, r, c);
            const char *point = text + strspn(text, DIGITS);
            if (point > text && (*point == ',' || *point == '.') &&
                isdigit((unsigned char)point[1]))
                return *point;
        }
    }
    return sheet->separator == ';' ? ',' : '.';
}

/* `titled`: the first column with each title. "Name" is the family name beside "Vorname", and the
 * given name beside "Surname". */
static void find_names(struct columns *self, const size_t *titled)
{
    static const enum title forms[][2] = {
        {TITLE_FULL_NAME, TITLE_UNKNOWN}, {TITLE_FAMILY_NAME, TITLE_GIVEN_NAME},
        {TITLE_FAMILY_NAME, TITLE_NAME},  {TITLE_NAME, TITLE_GIVEN_NAME},
        {TITLE_NAME, TITLE_UNKNOWN},      {TITLE_FAMILY_NAME, TITLE_UNKNOWN},
        {TITLE_STUDENT, TITLE_UNKNOWN}};
    for (size_t i = 0; i < countof(forms); i++) {
        self->name = titled[forms[i][0]];
        self->first_name = titled[forms[i][1]];
        if (self->name != SHEET_NONE &&
            (self->first_name != SHEET_NONE || forms[i][1] == TITLE_UNKNOWN))
            return;
    }
}

/* Whether each cell of the column `whole` has the words of the column `part`, and more. */
static bool has_text_of_column(const struct sheet *sheet, size_t whole, size_t part)
{
    for (size_t r = sheet->head + 1; r < sheet->row_count; r++) {
        const char *text = sheet_text(sheet, r, whole), *words = sheet_text(sheet, r, part);
        if (*words && (!strchr(text, ' ') || !strstr(text, words)))
            return false;
    }
    return true;
}

/* The column with the title, else that with the most different addresses. A column in which most
 * addresses repeat is the tutors'. */
static size_t find_emails(const struct columns *self, const struct sheet *sheet, size_t titled)
{
    size_t found = SHEET_NONE, most = 0;
    for (size_t c = 0; c < searched_columns(sheet); c++) {
        owned_table different = {0};
        size_t count = 0;
        for (size_t r = sheet->head + 1; c != self->comments && r < sheet->row_count; r++) {
            const char *text = sheet_text(sheet, r, c);
            if (columns_is_email(text))
                *table_at(&different, hash_u64(text, strlen(text))) = (uint32_t)count++;
        }
        if (c == titled && count > 0)
            return c;
        if (different.count > most && different.count * 2 > count) {
            most = different.count;
            found = c;
        }
    }
    return found;
}

/* Rejects short numbers, which probably just count the rows. */
static bool is_student_number(const char *text, void *arg)
{
    (void)arg;
    return !people_number_key(text) || strlen(text) >= NUMBER_BYTES_MIN;
}

int columns_find_students(struct columns *out, const struct sheet *sheet, struct err *err)
{
    size_t titled[TITLE_UNKNOWN + 1];
    for (size_t t = 0; t < countof(titled); t++)
        titled[t] = SHEET_NONE;
    for (size_t c = sheet_columns(sheet) < TITLES_MAX ? sheet_columns(sheet) : TITLES_MAX; c-- > 0;)
        titled[title_read(title_of(sheet, c))] = c;
    titled[TITLE_UNKNOWN] = SHEET_NONE;
    *out = (struct columns){.id = SHEET_NONE,
                            .number = titled[TITLE_STUDENT_NUMBER],
                            .group = titled[TITLE_GROUP],
                            .mark = SHEET_NONE,
                            .maximum = SHEET_NONE,
                            .unlocked = sheet_find_title(sheet, "Grade can be changed"),
                            .modified = SHEET_NONE,
                            .comments = SHEET_NONE,
                            .section = SHEET_NONE};
    if (titled[TITLE_FULL_NAME] == SHEET_NONE &&
        has_text_of_column(sheet, titled[TITLE_NAME], titled[TITLE_FAMILY_NAME]) &&
        has_text_of_column(sheet, titled[TITLE_NAME], titled[TITLE_GIVEN_NAME]))
        titled[TITLE_FULL_NAME] = titled[TITLE_NAME];
    find_names(out, titled);
    find_canvas(out, sheet);
    size_t last = SHEET_NONE, assignments = count_assignments(out, sheet, &last);
    if (assignments > 0)
        out->platform =
            out->platform ? out->platform : read_title(out, title_of(sheet, last)).platform;
    else if (out->platform == PLATFORM_NONE && find_moodle(out, sheet, err))
        return err->code;
    out->email = find_emails(out, sheet, titled[TITLE_EMAIL]);
    if (out->number == SHEET_NONE && out->platform == PLATFORM_NONE &&
        is_true_for_all_students(out, sheet, titled[TITLE_NUMBER], is_student_number, NULL))
        out->number = titled[TITLE_NUMBER];
    return 0;
}

/* Returns the only column with a title such as "Grade", or SHEET_NONE. */
static size_t find_titled_mark(const struct sheet *sheet)
{
    size_t found = SHEET_NONE, count = 0;
    for (size_t c = 0; c < sheet_columns(sheet) && c < TITLES_MAX; c++) {
        if (title_read(title_of(sheet, c)) == TITLE_MARK) {
            found = c;
            count++;
        }
    }
    return count == 1 ? found : SHEET_NONE;
}

static bool is_unmarked(const char *text, void *arg)
{
    (void)arg;
    return columns_is_unmarked(text);
}

/* Takes the column `titled` unless another one was found. In an instructor's own table the other
 * one is only a guess: if it has entries, the user must choose between the two. */
static int take_titled_mark(struct columns *self, const struct sheet *sheet, size_t titled,
                            struct err *err)
{
    if (self->may_be_own && self->mark != SHEET_NONE && self->mark != titled &&
        !is_true_for_all_students(self, sheet, self->mark, is_unmarked, NULL))
        return err_refuse(err, ERR_UNPROCESSABLE, "worksheet-column",
                          "the marks could go into \"%.150s\" or \"%.150s\"",
                          title_of(sheet, self->mark), title_of(sheet, titled));
    if (self->mark != SHEET_NONE)
        return 0;
    size_t odd;
    self->mark = titled;
    self->maximum = sheet_find_title(sheet, "Maximum grade");
    self->out_of = find_usual_maximum(self, sheet, self->maximum, &odd);
    if (self->maximum != SHEET_NONE && self->out_of == 0)
        return err_refuse(err, ERR_UNPROCESSABLE, "worksheet-column",
                          "the column \"%s\" has no number that most rows share",
                          title_of(sheet, self->maximum));
    return 0;
}

int columns_find(struct columns *out, const struct sheet *sheet, const char *wanted,
                 struct err *err)
{
    if (columns_find_students(out, sheet, err))
        return err->code;
    size_t last = SHEET_NONE, assignments = count_assignments(out, sheet, &last);
    size_t titled = find_titled_mark(sheet);
    if (assignments == 1)
        out->mark = last;
    if (assignments <= 1 && titled != SHEET_NONE && !wanted &&
        take_titled_mark(out, sheet, titled, err))
        return err->code;
    if (wanted && find_wanted(out, sheet, wanted, err))
        return err->code;
    /* In "Quiz, Max, Grade", the maximum belongs to the quiz. */
    if (out->may_be_own && out->mark == titled && out->maximum < titled &&
        out->maximum != sheet_find_title(sheet, "Maximum grade")) {
        out->maximum = SHEET_NONE;
        out->out_of = 0;
    }
    if (out->mark == SHEET_NONE)
        return refuse_column(out, sheet,
                             assignments > 0 ? "several assignments could take the marks"
                                             : "no column for marks was found among",
                             NULL, FIT_NONE, err);
    if (out->comments == out->mark)
        out->comments = SHEET_NONE;
    if (out->modified == out->mark || out->platform != PLATFORM_MOODLE)
        out->modified = SHEET_NONE;
    find_assignment_maximum(out, sheet);
    out->point = find_decimal_point(out, sheet);
    return 0;
}

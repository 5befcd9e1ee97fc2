#include "cli/report.h"

#include "cli/grid.h"
#include "cli/notes.h"
#include "cli/points.h"
#include "cli/tabular.h"
#include "cli/text.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <assert.h>
#include <string.h>

#define NAME_SHOWN    512
#define MESSAGE_SHOWN 300
#define NOTE_SHOWN    200
#define NOTE_SHORT    60 /* a first line that leaves room for another */
#define STEP_SHOWN    400
#define BAR_WIDTH     20
#define TOTAL_MANY    "all together"

/* Takes the next line that is not empty from *text; returns it without blanks before it, owned, or
 * NULL at the end. */
static char *next_line(const char **text)
{
    *text += strspn(*text, " \r\n\t");
    if (**text == '\0')
        return NULL;
    size_t len = strcspn(*text, "\n");
    char *line = mem_strndup(*text, len);
    *text += len;
    return line;
}

/* The first line says it mostly; an installer says what went wrong in the first and why in the
 * second. */
static void put_note_lines(const char *text, struct buf *out)
{
    owned_mem char *first = next_line(&text);
    owned_mem char *second = next_line(&text);
    owned_mem char *both =
        second == NULL || strlen(first) > NOTE_SHORT ? NULL : mem_printf("%s; %s", first, second);
    text_safe(both != NULL ? both : first != NULL ? first : "", NOTE_SHOWN, out);
}

static enum text_style style_of(const char *outcome)
{
    if (strcmp(outcome, "passed") == 0)
        return TEXT_GOOD;
    return strcmp(outcome, "skipped") == 0 || strcmp(outcome, "cancelled") == 0 ? TEXT_ODD
                                                                                : TEXT_BAD;
}

static void put_counts(const struct result_counts *counts, struct buf *out)
{
    buf_printf(out, "%llu passed", (unsigned long long)counts->passed);
    if (counts->failed > 0)
        buf_printf(out, ", %llu failed", (unsigned long long)counts->failed);
    if (counts->errors > 0)
        buf_printf(out, ", %llu error%s", (unsigned long long)counts->errors,
                   counts->errors > 1 ? "s" : "");
    if (counts->skipped > 0)
        buf_printf(out, ", %llu skipped", (unsigned long long)counts->skipped);
}

void report_module(const struct result *result, const struct result_module *module, bool colour,
                   struct buf *out)
{
    owned_buf cell = BUF_INIT;
    owned_buf outcome = BUF_INIT;
    bool is_running = module->state == RESULT_RUNNING;
    text_safe(is_running ? "running" : module->outcome, 20, &outcome);
    text_cell(buf_str(&outcome), 12, true, &cell);
    text_styled(is_running ? TEXT_PLAIN : style_of(module->outcome), buf_str(&cell), colour, out);
    buf_putc(out, ' ');
    text_safe(result->projects[module->project].label, NAME_SHOWN, out);
    buf_puts(out, "  ");
    text_safe(module->path, NAME_SHOWN, out);
    if (!is_running) {
        buf_puts(out, "  ");
        put_counts(&module->counts, out);
        buf_puts(out, "  ");
        text_duration(module->time_s, out);
    }
    if (strcmp(module->blame, "cluster") == 0)
        buf_puts(out, "  (a fault of the mesh, not of the tests)");
    buf_putc(out, '\n');
}

void report_fetch(const struct result_project *project, bool colour, struct buf *out)
{
    const struct result_fetch *fetch = &project->fetch;
    bool is_done = strcmp(fetch->phase, "done") == 0;
    owned_buf cell = BUF_INIT;
    text_cell(is_done ? "cloned" : "not cloned", 12, true, &cell);
    text_styled(is_done ? TEXT_GOOD : TEXT_BAD, buf_str(&cell), colour, out);
    buf_putc(out, ' ');
    text_safe(project->label, NAME_SHOWN, out);
    buf_puts(out, "  ");
    text_size(fetch->received_bytes, out);
    if (fetch->tries > 1)
        buf_printf(out, ", %llu tries", (unsigned long long)fetch->tries);
    buf_putc(out, '\n');
}

/* The details of one project's; of a class's only the first lines. */
void report_faults(const struct result *result, bool colour, struct buf *out)
{
    size_t shown = 0;
    for (size_t i = 0; i < result->project_count; i++) {
        const struct result_project *project = &result->projects[i];
        for (size_t j = 0; j < project->fault_count; j++) {
            const char *rest = project->faults[j];
            buf_puts(out, shown++ == 0 ? "\nErrors outside of the tests:\n  " : "  ");
            text_styled(TEXT_BAD, "error", colour, out);
            buf_putc(out, ' ');
            text_safe(project->label, NAME_SHOWN, out);
            for (size_t n = 0; n == 0 || result->project_count == 1; n++) {
                owned_mem char *line = next_line(&rest);
                if (line == NULL)
                    break;
                buf_puts(out, n == 0 ? "  " : "\n         ");
                text_safe(line, MESSAGE_SHOWN, out);
            }
            buf_putc(out, '\n');
        }
    }
}

/* "2 timeout, 1 crashed": outcomes of a project's modules that the counts do not show. */
static void put_outcomes(const struct result *result, size_t project, struct buf *out)
{
    static const char *const plain[] = {"", "passed", "failed", "error", "skipped"};
    const struct result_counts *counts = &result->projects[project].counts;
    bool has_tests = counts->passed + counts->failed + counts->errors + counts->skipped > 0;
    owned_buf seen = BUF_INIT;
    for (size_t i = 0; i < result->module_count; i++) {
        const char *outcome = result->modules[i].outcome;
        bool known = has_tests && strcmp(outcome, "no_tests") == 0;
        for (size_t j = 0; j < countof(plain); j++)
            known = known || strcmp(outcome, plain[j]) == 0;
        owned_mem char *mark = mem_printf("|%s|", outcome);
        if (known || result->modules[i].project != project || strstr(buf_str(&seen), mark) != NULL)
            continue;
        buf_puts(&seen, mark);
        size_t count = 0;
        for (size_t j = i; j < result->module_count; j++)
            count += result->modules[j].project == project &&
                     strcmp(result->modules[j].outcome, outcome) == 0;
        if (out->len > 0)
            buf_puts(out, ", ");
        if (count > 1)
            buf_printf(out, "%zu × ", count);
        text_safe(outcome, 20, out);
    }
}

/* The node's message on a project, or if nothing could run, that of its first module in error. */
static const char *find_cause(const struct result *result, size_t index)
{
    const struct result_counts *counts = &result->projects[index].counts;
    if (*result->projects[index].note != '\0' || counts->passed + counts->failed + counts->skipped > 0)
        return result->projects[index].note;
    for (size_t i = 0; i < result->module_count; i++) {
        const struct result_module *module = &result->modules[i];
        if (module->project == index && module->message[0] != '\0' &&
            (counts->errors == 0 || strcmp(module->outcome, "no_tests") != 0))
            return module->message;
    }
    return "";
}

/* Else marks are still to come, or never will. */
static bool is_marked(const struct result *result)
{
    return result->final && strcmp(result->status, "cancelled") != 0;
}

static const json_t *find_json(const struct result *result, size_t index)
{
    return json_object_get(json_object_get(result->json, "projects"), result->projects[index].name);
}

/* `cause` may be "". */
static void put_note(const struct result *result, size_t index, const char *cause, struct buf *out)
{
    const struct result_project *project = &result->projects[index];
    owned_mem char *words = notes_replace_quoted(result, cause);
    const char *no_tests = notes_no_tests(project);
    const char *date = notes_date(project);
    owned_buf note = BUF_INIT;
    put_outcomes(result, index, &note);
    if (!project->has_nota && !project->is_adjusted && !project->is_ungraded &&
        is_marked(result) && result->withheld == NULL)
        buf_printf(&note, "%s%s", note.len > 0 ? "; " : "",
                   project->is_concealed ? "no mark shown: some tests are hidden"
                                         : "no mark: a fault of the mesh");
    if (no_tests == NULL && strcmp(result->status, "cancelled") == 0)
        no_tests = "cancelled";
    if (project->modules == 0 && result->final && *words == '\0' && note.len == 0)
        text_safe(no_tests != NULL ? no_tests : "no tests found", NOTE_SHOWN, &note);
    if (*words != '\0') {
        buf_puts(&note, note.len > 0 ? ": " : "");
        put_note_lines(words, &note);
    }
    if (project->fault_count > 0 && (project->modules > 0 || note.len == 0))
        buf_printf(&note, "%serror outside of the tests", note.len > 0 ? "; " : "");
    if (project->repair != NULL)
        buf_printf(&note, "%snot set up as declared", note.len > 0 ? "; " : "");
    if (project->failed_skips > 0)
        buf_printf(&note, "%s%llu skipped, counted as failed", note.len > 0 ? "; " : "",
                   (unsigned long long)project->failed_skips);
    if (date != NULL) {
        buf_puts(&note, note.len > 0 ? "; " : "");
        text_safe(date, NOTE_SHOWN, &note);
    }
    if (project->coverage >= 0)
        buf_printf(&note, "%scoverage %.2f %%", note.len > 0 ? "; " : "", project->coverage);
    if (project->modules_done < project->modules)
        buf_printf(&note, "%s%zu of %zu modules", note.len > 0 ? "; " : "", project->modules_done,
                   project->modules);
    size_t start = out->len;
    if (project->has_criteria) {
        buf_puts(out, project->is_adjusted ? "adjusted from " : "");
        points_put_brief(find_json(result, index), out);
    } else if (project->is_adjusted) {
        buf_puts(out, project->has_nota ? "adjusted from " : "set by hand");
        if (project->has_nota)
            text_mark(project->nota, out);
    } else if (project->has_nota && points_are_ignored(find_json(result, index))) {
        buf_puts(out, "only the " POINTS_TESTS_MARK);
    }
    if (out->len > start)
        buf_puts(out, note.len > 0 || project->is_late || project->points > 0 ? "; " : "");
    if (project->points > 0) {
        grid_put_credit((struct grid_credit){project->earned, project->points}, out);
        buf_puts(out, note.len > 0 || project->is_late ? "; " : "");
    }
    if (project->is_late)
        buf_puts(out, note.len > 0 ? "late; " : "late");
    buf_puts(out, buf_str(&note));
}

void report_add_verdict(struct tabular *table, const json_t *subject)
{
    const char *verdict = json_in_str(subject, "verdict", NULL);
    if (verdict == NULL)
        tabular_add(table, TEXT_PLAIN, "-");
    else
        tabular_add(table, style_of(verdict), "%s", verdict);
}

static bool has_verdicts(const struct result *result)
{
    return json_object_get(result->json, "verdict") != NULL;
}

/* A failed suite can have the best mark, so only its verdict has a colour. */
static enum text_style choose_mark_style(const struct result *result, double mark)
{
    if (has_verdicts(result))
        return TEXT_PLAIN;
    return mark < result->scale / 2 ? TEXT_BAD : mark < result->scale ? TEXT_ODD : TEXT_GOOD;
}

/* Adds the cells of a row that follow its name and verdict. `absent` stands for a NULL `mark`. */
static void add_figures(struct tabular *table, const struct result *result,
                        const struct result_counts *counts, const double *mark, const char *absent,
                        double time_s, const char *note)
{
    const uint64_t numbers[] = {counts->passed, counts->failed, counts->errors, counts->skipped};
    owned_buf text = BUF_INIT;
    for (size_t i = 0; i < countof(numbers); i++)
        tabular_add(table, TEXT_PLAIN, "%llu", (unsigned long long)numbers[i]);
    if (mark == NULL) {
        tabular_add(table, TEXT_ODD, "%s", absent);
    } else {
        text_mark(*mark, &text);
        tabular_add(table, choose_mark_style(result, *mark), "%s", buf_str(&text));
    }
    buf_clear(&text);
    text_duration(time_s, &text);
    tabular_add(table, TEXT_PLAIN, "%s", buf_str(&text));
    tabular_add(table, TEXT_PLAIN, "%s", note);
}

/* Each version once, in the order of the projects. */
static void put_pythons(const struct result *result, struct buf *out)
{
    const json_t *projects = json_object_get(result->json, "projects");
    owned_json *seen = json_object();
    for (size_t i = 0; i < result->project_count; i++) {
        const char *python =
            json_in_str(json_object_get(projects, result->projects[i].name), "python", NULL);
        if (python == NULL || json_object_get(seen, python) != NULL)
            continue;
        buf_puts(out, json_object_size(seen) > 0 ? ", " : out->len > 0 ? "; Python " : "Python ");
        text_safe(python, 20, out);
        json_object_set_new(seen, python, json_true());
    }
}

bool report_step(const struct result *result, struct buf *out)
{
    const char *text = result->wait          ? result->wait
                       : result->preparation ? result->preparation
                                             : result->step;
    if (text != NULL)
        text_safe(text, STEP_SHOWN, out);
    return text != NULL;
}

/* Appends "running", or with a step "preparing: installing". */
static void put_status(const struct result *result, struct buf *out)
{
    owned_buf step = BUF_INIT;
    text_safe(result->status, 20, out);
    if (report_step(result, &step))
        buf_printf(out, "%s %s", result->wait || result->preparation ? "," : ":", buf_str(&step));
}

/* A long table pushes the warnings out of view, so its last row points to them. Scripts look for
 * the number behind "mean mark"; a screen shows it once, in its column. */
static void put_total_note(const struct result *result, bool has_mean, bool has_screen,
                           struct buf *out)
{
    size_t warnings = json_array_size(json_object_get(result->json, "warnings"));
    text_safe(json_in_str(result->json, "attention", ""), NAME_SHOWN, out);
    if ((result->project_count > 1 || result->has_criteria) && has_mean) {
        buf_puts(out, out->len > 0 ? "; " : "");
        buf_puts(out, result->has_criteria ? "tests' " : "");
        buf_puts(out, has_screen ? "mean mark" : "mean mark ");
        if (!has_screen)
            text_mark(result->mean_nota, out);
    }
    put_pythons(result, out);
    if (strcmp(result->status, "done") != 0) {
        buf_puts(out, out->len > 0 ? "; " : "");
        put_status(result, out);
    }
    const char *joint = out->len > 0 ? "; " : "";
    if (result->withheld != NULL)
        buf_printf(out, "%sno marks: see above", joint);
    else if (warnings > 0)
        buf_printf(out, "%s%zu warning%s above", joint, warnings, warnings > 1 ? "s" : "");
}

/* `is_total`: the row also stands for the whole evaluation. */
static void add_project(struct tabular *table, const struct result *result, size_t index,
                        bool is_total)
{
    const struct result_project *project = &result->projects[index];
    const json_t *json = find_json(result, index);
    owned_buf note = BUF_INIT;
    owned_buf total_note = BUF_INIT;
    put_note(result, index, find_cause(result, index), &note);
    if (is_total)
        put_total_note(result, false, true, &total_note);
    buf_printf(&note, "%s%s", note.len > 0 && total_note.len > 0 ? "; " : "", buf_str(&total_note));
    tabular_add(table, TEXT_PLAIN, "%s", project->label);
    report_add_verdict(table, json);
    add_figures(table, result, &project->counts, result_find_mark(project),
                points_are_incomplete(json) ? "incomplete" : "-",
                is_total ? result->eval_time_s : project->time_s, buf_str(&note));
}

static void add_total(struct tabular *table, const struct result *result, bool has_screen)
{
    owned_buf note = BUF_INIT;
    bool has_mean = is_marked(result) && result->has_mean_nota;
    put_total_note(result, has_mean, has_screen, &note);
    tabular_add(table, TEXT_PLAIN, "%s", result->project_count > 1 ? TOTAL_MANY : "all");
    report_add_verdict(table, result->json);
    add_figures(table, result, &result->counts, has_mean ? &result->mean_nota : NULL, "-",
                result->eval_time_s, buf_str(&note));
}

void report_table(const struct result *result, size_t width, bool colour, struct buf *out)
{
    owned_mem char *mark = mem_printf("mark/%g", result->scale);
    bool omits_verdicts = width == 0 || !has_verdicts(result);
    const struct tabular_column columns[] = {
        {.title = "project", .kind = TABULAR_NAME},
        {.title = "verdict", .is_omitted = omits_verdicts},
        {.title = "passed", .kind = TABULAR_NUMBER, .is_close = omits_verdicts},
        {.title = "failed", .kind = TABULAR_NUMBER},
        {.title = "errors", .kind = TABULAR_NUMBER, .drop_rank = result->counts.errors == 0 ? 2 : 0},
        {.title = "skipped", .kind = TABULAR_NUMBER, .drop_rank = result->counts.skipped == 0 ? 1 : 0},
        {.title = mark, .kind = TABULAR_NUMBER},
        {.title = "time", .kind = TABULAR_NUMBER, .min_width = 8, .drop_rank = 3},
        {.title = "note", .kind = TABULAR_NOTE},
    };
    owned_tabular table = {.columns = columns, .column_count = countof(columns)};
    bool has_one_row = width > 0 && result->project_count == 1;
    for (size_t i = 0; i < result->project_count; i++)
        add_project(&table, result, i, has_one_row);
    if (!has_one_row)
        add_total(&table, result, width > 0);
    tabular_put(&table, width, colour, out);
}

static void put_summary_counts(const struct result_counts *counts, size_t uncollected,
                               struct buf *out)
{
    const struct {
        uint64_t count;
        const char *one, *many;
    } parts[] = {{counts->failed, "failed", "failed"},
                 {counts->passed, "passed", "passed"},
                 {counts->skipped, "skipped", "skipped"},
                 {counts->xfailed, "xfailed", "xfailed"},
                 {counts->errors - u64_min(uncollected, counts->errors), "error", "errors"},
                 {uncollected, "collection error", "collection errors"}};
    for (size_t i = 0; i < countof(parts); i++)
        if (parts[i].count > 0)
            buf_printf(out, "%s%llu %s", out->len > 0 ? ", " : "", (unsigned long long)parts[i].count,
                       parts[i].count > 1 ? parts[i].many : parts[i].one);
    buf_puts(out, out->len > 0 ? " in " : "no tests ran in ");
}

void report_summary(const struct result *result, size_t uncollected, bool colour, struct buf *out)
{
    assert(result->project_count == 1);
    const struct result_project *project = &result->projects[0];
    const char *verdict = json_in_str(result->json, "verdict", "cancelled");
    owned_buf counts = BUF_INIT;
    owned_buf note = BUF_INIT;
    put_summary_counts(&project->counts, uncollected, &counts);
    text_duration(result->eval_time_s, &counts);
    if (project->counts.failed + project->counts.errors == 0 && strcmp(verdict, "failed") == 0)
        text_styled(TEXT_BAD, "failed: ", colour, out);
    else if (project->repair != NULL && strcmp(verdict, "incomplete") == 0)
        text_styled(style_of(verdict), "incomplete: ", colour, out);
    text_styled(style_of(verdict), buf_str(&counts), colour, out);
    const double *mark = result_find_mark(project);
    if (mark != NULL) {
        buf_puts(out, "; mark ");
        text_mark(*mark, out);
        buf_printf(out, "/%g", result->scale);
    } else if (points_are_incomplete(find_json(result, 0))) {
        buf_puts(out, "; mark incomplete");
    }
    /* The cause of an error has been shown with its test or module. */
    put_note(result, 0, project->counts.errors > 0 ? "" : find_cause(result, 0), &note);
    const char *const remarks[] = {buf_str(&note), json_in_str(result->json, "attention", ""),
                                   strcmp(result->status, "done") != 0 ? result->status : ""};
    for (size_t i = 0; i < countof(remarks); i++) {
        buf_puts(out, *remarks[i] ? "; " : "");
        text_safe(remarks[i], SIZE_MAX, out);
    }
    buf_putc(out, '\n');
}

static void put_leader(const json_t *leader, struct buf *out)
{
    text_safe(json_in_str(leader, "name", ""), NAME_SHOWN, out);
    buf_puts(out, " (");
    text_safe(json_in_str(leader, "address", ""), NAME_SHOWN, out);
    buf_putc(out, ')');
}

void report_losses(const struct result *result, struct buf *out)
{
    const char *node;
    json_t *lost;
    json_object_foreach(json_object_get(result->json, "lost_work"), node, lost)
    {
        long long count = json_integer_value(lost);
        buf_puts(out, "Work was lost on ");
        text_safe(node, NAME_SHOWN, out);
        buf_printf(out, "; %lld module%s ran again.\n", count, count > 1 ? "s" : "");
    }
    const json_t *takeover = json_object_get(result->json, "takeover");
    if (!json_is_object(takeover))
        return;
    put_leader(json_object_get(takeover, "to"), out);
    buf_puts(out, " took over as leader from ");
    put_leader(json_object_get(takeover, "from"), out);
    buf_puts(out, ".\n");
}

/* "fetching 3 of 5 repositories, 1.2 MiB: calc receiving"; nothing where all have come. */
static void put_fetches(const struct result *result, struct buf *out)
{
    const struct result_project *busy = NULL;
    uint64_t bytes = 0;
    size_t left = 0;
    for (size_t i = 0; i < result->project_count; i++) {
        const struct result_project *project = &result->projects[i];
        bytes += project->fetch.received_bytes;
        if (!result_is_fetching(&project->fetch))
            continue;
        left++;
        if (busy == NULL || strcmp(busy->fetch.phase, "waiting") == 0)
            busy = project;
    }
    if (busy == NULL)
        return;
    buf_printf(out, "cloning %zu of %zu repositories, ", left, result->project_count);
    text_size(bytes, out);
    buf_puts(out, ": ");
    text_safe(busy->label, NAME_SHOWN, out);
    buf_putc(out, ' ');
    text_safe(busy->fetch.phase, 20, out);
    buf_puts(out, ", ");
}

void report_status(const struct result *result, double elapsed_s, double left_s, unsigned tick,
                   size_t width, struct buf *out)
{
    static const char *const spinner[] = {"|", "/", "-", "\\"};
    owned_buf line = BUF_INIT;
    size_t total = (size_t)(result->executed + result->executing + result->pending);
    size_t filled = total > 0 ? (size_t)result->executed * BAR_WIDTH / total : 0;
    buf_printf(&line, "%s ", spinner[tick % countof(spinner)]);
    /* A slow step needs the whole width, but must not hide the progress of other projects. */
    if (result->is_slow && result->project_count == 1 && report_step(result, &line)) {
        text_cell(buf_str(&line), width, false, out);
        return;
    }
    buf_putc(&line, '[');
    for (size_t i = 0; i < BAR_WIDTH; i++)
        buf_putc(&line, i < filled ? '#' : '.');
    buf_puts(&line, "] ");
    size_t bar_len = line.len;
    put_fetches(result, &line);
    bool counts_projects = result->preparation != NULL && result->wait == NULL;
    bool has_step =
        line.len == bar_len && !(counts_projects && total > 0) && report_step(result, &line);
    if (has_step)
        buf_puts(&line, counts_projects ? "; " : ", ");
    buf_printf(&line, "%llu/%zu modules, ", (unsigned long long)result->executed, total);
    put_counts(&result->counts, &line);
    buf_printf(&line, ", %llu running, ", (unsigned long long)result->executing);
    text_duration(elapsed_s, &line);
    if (left_s >= 1) {
        if (left_s < 60)
            buf_printf(&line, ", about %.0f s left", left_s);
        else
            buf_printf(&line, ", about %.0f min left", left_s / 60);
    }
    if (counts_projects && !has_step) {
        buf_puts(&line, "; ");
        has_step = report_step(result, &line);
    }
    for (size_t i = 0; i < result->module_count; i++) {
        if (result->modules[i].state != RESULT_RUNNING)
            continue;
        buf_puts(&line, "  ");
        text_safe(result->modules[i].path, NAME_SHOWN, &line);
        break;
    }
    if (result->module_count == 0 && result->step == NULL && !has_step) {
        buf_puts(&line, "  ");
        text_safe(result->status, 20, &line);
    }
    text_cell(buf_str(&line), width, false, out);
}

void report_long_test(const struct result *result, const char *test, double elapsed_s, size_t width,
                      struct buf *out)
{
    owned_buf line = BUF_INIT;
    owned_buf name = BUF_INIT;
    buf_printf(&line, "%llu/%zu modules, ", (unsigned long long)result->executed, result->module_count);
    text_duration(elapsed_s, &line);
    buf_puts(&line, ", over 10 s in ");
    text_safe(test, NAME_SHOWN, &name);
    text_end(buf_str(&name), width > line.len ? width - line.len : 1, &line);
    text_cell(buf_str(&line), width, false, out);
}

/* The command `testmesh assignment`, with which instructors create and manage assignments: tests, a
 * deadline and a roster of students who hand in through personal links.
 *
 * The table `commands` at the end lists the subcommands with the operands and flags that each
 * accepts. Most of them fetch the assignment, send one edit to a route below /assignments/ID, and
 * print the marks that changed. With --dry-run, the same request goes to a preview route. */
#include "cli/assignment_text.h"
#include "cli/client.h"
#include "cli/commands/check.h"
#include "cli/commands/run.h"
#include "cli/datetime.h"
#include "cli/edit.h"
#include "cli/follow.h"
#include "cli/help.h"
#include "cli/instructor.h"
#include "cli/resolve.h"
#include "cli/student.h"
#include "cli/text.h"
#include "cli/worksheet.h"
#include "proto/base/clock.h"
#include "proto/base/id.h"
#include "proto/base/mem.h"
#include "proto/base/percent.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define POLL_NS    250000000
#define NAME_SHOWN 200 /* bytes */

enum { COUNTS_DEFAULT, COUNTS_LAST, COUNTS_BEST };
enum { GROUPS_AUTO, GROUPS_YES, GROUPS_NO };

/* The options of all subcommands. A field is zero if its option was not given. */
struct assignment_options {
    struct verb_shared shared;
    char *tests, *roster;
    int groups;
    struct opt_list solution;
    int64_t scale;
    bool trusts_tests, is_forced;
    uint64_t test_timeout_ms;
    char *python;
    char *name, *deadline, *time_zone, *late, *attempts, *closes, *attempt_rules;
    bool closes_now;
    int counts;
    uint64_t max_bytes;
    char *base, *output;
    bool is_dry_run;
};

#define TEXT_ROW(flag_, member_, metavar_, help_)                                                  \
    {.flag = (flag_),                                                                              \
     .type = OPT_STRING,                                                                           \
     .metavar = (metavar_),                                                                        \
     .help = (help_),                                                                              \
     .offset = offsetof(struct assignment_options, member_)}

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct assignment_options),
    TEXT_ROW("tests", tests, "PATH", "With new: your tests, as for `run --tests`"),
    TEXT_ROW("roster", roster, "FILE",
             "With new: a Moodle worksheet, a Canvas gradebook, or a list of names"),
    {.flag = "groups",
     .type = OPT_CHOICE,
     .choices = "auto yes no",
     .fallback = "auto",
     .help = "With new: one link and one mark for each group of the roster; auto: if a Moodle "
             "worksheet has groups",
     .offset = offsetof(struct assignment_options, groups)},
    INSTRUCTOR_SOLUTION_ROW(struct assignment_options),
    INSTRUCTOR_SCALE_ROW(struct assignment_options),
    INSTRUCTOR_TRUST_ROW(struct assignment_options),
    INSTRUCTOR_FORCE_ROW(struct assignment_options),
    INSTRUCTOR_TEST_TIMEOUT_ROW(struct assignment_options, ""),
    INSTRUCTOR_PYTHON_ROW(struct assignment_options),
    TEXT_ROW("name", name, "TEXT", "With set: a new name"),
    TEXT_ROW("deadline", deadline, "TIME", "The deadline, such as \"2027-03-01 23:59\", or none"),
    TEXT_ROW("closes", closes, "TIME",
             "The end of hand-ins, even late ones; or now, or none. Accepted hand-ins stay"),
    {.flag = "close",
     .type = OPT_BOOL,
     .help = "With publish: also end hand-ins now",
     .offset = offsetof(struct assignment_options, closes_now)},
    TEXT_ROW(
        "time-zone", time_zone, "ZONE",
        "Time zone of the deadline, such as Europe/Lisbon; by default the assignment's, else this "
        "machine's"),
    TEXT_ROW(
        "late", late, "PERCENT",
        "Deduct this share of the scale for each started day after the deadline; or refuse (the "
        "default)"),
    TEXT_ROW("attempts", attempts, "N", "Attempts of each student; 0 (the default) for no limit"),
    {.flag = "counts",
     .type = OPT_CHOICE,
     .choices = "default last best",
     .fallback = "default",
     .help = "The attempt that counts: last or best; a new assignment takes the last",
     .is_explained = true,
     .offset = offsetof(struct assignment_options, counts)},
    TEXT_ROW("attempt-rules", attempt_rules, "N",
             "With set: 2 gives an assignment of an earlier release the current rules"),
    {.flag = "max-size",
     .type = OPT_BYTES,
     .fallback = "0",
     .zero_word = "10M",
     .min = 1,
     .help = "Maximum size of one hand-in, by default 10M",
     .is_explained = true,
     .offset = offsetof(struct assignment_options, max_bytes)},
    TEXT_ROW("base", base, "URL",
             "With links and revoke: the address at which students reach the mesh; by default that "
             "of --node"),
    {.flag = "output",
     .short_flag = 'o',
     .type = OPT_STRING,
     .metavar = "FILE",
     .help = "With links: the file for the links",
     .offset = offsetof(struct assignment_options, output)},
    EDIT_DRY_RUN_ROW(struct assignment_options),
    VERB_TIMEOUT_ROW(struct assignment_options, "Stop waiting for results after this time"),
    VERB_JSON_ROW(struct assignment_options, "With ls, show and attempts: print JSON"),
};

static const struct opt_table table = {
    .program = "testmesh assignment",
    .usage = "[options] SUBCOMMAND …",
    .about = "Manages assignments, to which students hand in with personal links.\n\n"
             "Subcommands:\n"
             "  new NAME --tests PATH --roster FILE\n"
             "  ls\n"
             "  show ASSIGNMENT\n"
             "  links ASSIGNMENT\n"
             "  set ASSIGNMENT, with the options that change\n"
             "  extend ASSIGNMENT STUDENT TIME|none\n"
             "  attempts ASSIGNMENT STUDENT\n"
             "  discard ASSIGNMENT STUDENT NUMBER (of an attempt)\n"
             "  restore ASSIGNMENT STUDENT NUMBER (undoes discard)\n"
             "  revoke ASSIGNMENT STUDENT (replaces a link)\n"
             "  roster ASSIGNMENT FILE (adds students)\n"
             "  add ASSIGNMENT DOWNLOAD (adds hand-ins)\n"
             "  tests ASSIGNMENT PATH (replaces the tests)\n"
             "  retry ASSIGNMENT (after faults of the mesh)\n"
             "  publish ASSIGNMENT\n"
             "  unpublish ASSIGNMENT\n"
             "  rm ID\n\n"
             "ASSIGNMENT is a name or an id; export, matrix, adjust and the other commands for "
             "evaluations take it, too. The exit codes of new and tests are those of `check`. "
             "`testmesh help assignment SUBCOMMAND` shows the options of one subcommand.",
    .examples = "new week-3 --tests tests --roster grades.csv\n"
                "links week-3 -o links.csv\n"
                "set week-3 --attempts 3 --dry-run\n"
                "extend week-3 'Ana Silva' '2027-03-04 23:59'\n",
    .rows = rows,
    .row_count = countof(rows),
};

/* The state of one run of a subcommand. */
struct invocation {
    const struct assignment_options *options;
    struct http_client *http;
    char *const *operands; /* the arguments after the subcommand and the assignment's name */
    /* The assignment's JSON as the node last sent it; owned. NULL for `ls` and `rm`, and until
     * `new` has created it. */
    json_t *assignment;
    int exit_code; /* used if the subcommand returns no error */
};

/* ---- requests -------------------------------------------------------------------------------- */

/* Returns "/assignments/ID", without the id if there is no assignment yet, followed by `rest`.
 * The caller frees it. */
static char *assignment_path(const struct invocation *self, const char *rest)
{
    const char *id = json_in_str(self->assignment, "id", NULL);
    return mem_printf("/assignments%s%s%s", id != NULL ? "/" : "", id != NULL ? id : "", rest);
}

/* Sends a request whose path is relative to the assignment, and stores the response in
 * `self->assignment`. */
static int request_assignment(struct invocation *self, struct http_request request, struct err *err)
{
    owned_mem char *path = assignment_path(self, request.path);
    request.path = path;
    json_t *assignment = client_ask_json(self->http, &request, err);
    if (assignment == NULL)
        return err->code;
    json_decref(self->assignment);
    self->assignment = assignment;
    return 0;
}

static int preview_edit(const struct invocation *self, struct http_request request, struct err *err)
{
    return edit_preview(self->http, json_in_str(self->assignment, "id", ""), request, err);
}

/* Sends an edit, or its dry run, and prints the effects. */
static int send_edit(struct invocation *self, struct http_request request, struct err *err)
{
    owned_buf out = BUF_INIT;
    void (*print)(const json_t *) = self->assignment != NULL ? edit_print : edit_print_notes;
    owned_mem char *path =
        mem_printf("%s%s", request.path, self->options->is_forced ? "?force=1" : "");
    request.path = path;
    if (self->options->is_dry_run)
        return preview_edit(self, request, err);
    if (request_assignment(self, request, err) != 0)
        return err->code;
    assignment_put_head(self->assignment, &out);
    verb_say(&out);
    print(self->assignment);
    return 0;
}

static int post_form(struct invocation *self, const char *path, const struct http_part *parts,
                     struct err *err)
{
    struct http_request request = {
        .method = "POST", .path = path, .parts = parts, .timeout_ms = CLIENT_UPLOAD_STALL_MS};
    bool has_tests = *path == '\0' || strcmp(path, "/tests") == 0;
    if (has_tests && !self->options->is_dry_run)
        http_give_key(&request);
    return send_edit(self, request, err);
}

static int put_settings(struct invocation *self, const json_t *settings, struct err *err)
{
    owned_mem char *body = json_dumps(settings, 0);
    return send_edit(self, (struct http_request){.method = "PUT", .path = "", .json = body}, err);
}

/* ---- settings -------------------------------------------------------------------------------- */

static const char *effective_zone(const struct invocation *self)
{
    return self->options->time_zone != NULL ? self->options->time_zone
                                            : json_in_str(self->assignment, "time_zone", NULL);
}

/* Sets `key` to the string `text`. Does nothing if `text` is NULL. */
static int set_text(json_t *object, const char *key, const char *text, struct err *err)
{
    if (text == NULL || json_object_set_new(object, key, json_string(text)) == 0)
        return 0;
    return err_set(err, ERR_INVALID, "the %s is not UTF-8", key);
}

static int set_time(const struct invocation *self, json_t *object, const char *key,
                    const char *text, struct err *err)
{
    owned_buf timestamp = BUF_INIT;
    if (text == NULL)
        return 0;
    if (strcmp(text, "none") != 0 &&
        datetime_read(text, effective_zone(self), &timestamp, err) != 0)
        return err->code;
    json_object_set_new(object, key,
                        timestamp.len > 0 ? json_string(buf_str(&timestamp)) : json_null());
    return 0;
}

/* Sets the time at which hand-ins close. "now" is sent as a word, so that the node's clock
 * decides. */
static int set_closes(const struct invocation *self, json_t *settings, const char *text,
                      struct err *err)
{
    bool is_now = text != NULL && strcmp(text, "now") == 0;
    return is_now ? set_text(settings, "closes", text, err)
                  : set_time(self, settings, "closes", text, err);
}

/* Sets `key` to the number in `text`, which may end with "%". Any other text is sent as a string,
 * for the node to accept or refuse. */
static int set_number(json_t *object, const char *key, const char *text, struct err *err)
{
    owned_json *number =
        text != NULL ? json_loadb(text, strcspn(text, "%"), JSON_DECODE_ANY, NULL) : NULL;
    return json_is_number(number) ? json_object_set(object, key, number)
                                  : set_text(object, key, text, err);
}

static int set_rules(const struct invocation *self, json_t *settings, struct err *err)
{
    static const char *const counts[] = {[COUNTS_LAST] = "last", [COUNTS_BEST] = "best"};
    const struct assignment_options *options = self->options;
    if (options->max_bytes > 0)
        json_object_set_new(settings, "max_bytes", json_integer((json_int_t)options->max_bytes));
    if (datetime_check_zone(options->time_zone, err) != 0 ||
        set_text(settings, "time_zone", options->time_zone, err) != 0 ||
        set_time(self, settings, "deadline", options->deadline, err) != 0 ||
        set_closes(self, settings, options->closes, err) != 0 ||
        set_number(settings, "attempt_rules", options->attempt_rules, err) != 0 ||
        set_number(settings, "late", options->late, err) != 0 ||
        set_number(settings, "attempts", options->attempts, err) != 0)
        return err->code;
    return set_text(settings, "counts", counts[options->counts], err);
}

/* ---- tests ----------------------------------------------------------------------------------- */

static int check_readable(const char *path, struct err *err)
{
    return access(path, R_OK) == 0 ? 0 : err_set(err, ERR_NOT_FOUND, "%.300s: %m", path);
}

/* Uploads tests with `settings` and the file of --roster. Then waits for the control runs, which
 * try the tests on an empty project and on the model solution, and prints their report. */
static int send_tests(struct invocation *self, const char *path, const char *tests,
                      json_t *settings, struct err *err)
{
    const struct assignment_options *options = self->options;
    struct client_upload upload = {.is_check = true};
    owned_instructor instructor = {0};
    owned_buf run_options = BUF_INIT;
    if (instructor_pack(&instructor, tests, &options->solution, &(struct opt_list){0}, &upload,
                        err) != 0)
        return err->code;
    instructor_announce_solution(&instructor);
    if (options->scale > 0)
        json_object_set_new(settings, "scale", json_integer(options->scale));
    check_put_options(options->test_timeout_ms, 0, options->python, options->trusts_tests,
                      &run_options);
    owned_mem char *settings_text = json_dumps(settings, 0);
    struct http_part parts[6] = {{.name = "settings", .text = settings_text},
                                 {.name = "options", .text = buf_str(&run_options)},
                                 {"tests", upload.tests, .file_name = "tests.zip"}};
    size_t count = 3;
    if (upload.solution != NULL)
        parts[count++] = (struct http_part){"solution", upload.solution, .file_name = "model.zip"};
    if (options->roster != NULL)
        parts[count] = (struct http_part){"roster", options->roster, .file_name = "roster.csv"};
    if (post_form(self, path, parts, err) != 0)
        return err->code;
    if (options->is_dry_run)
        return 0;
    putchar('\n');
    /* When tests are replaced, the notes printed above already include the remarks on the
     * upload. */
    bool has_shown_remarks =
        *path != '\0' && json_array_size(json_object_get(self->assignment, "notes")) > 0;
    self->exit_code = check_follow(
        self->http, json_in_str(json_object_get(self->assignment, "tests"), "evaluation", ""),
        &options->shared, has_shown_remarks);
    return 0;
}

/* Polls the assignment until no attempt waits for a mark. Sets the exit code if the time limit or a
 * signal ends the wait. */
static int await_marks(struct invocation *self, struct err *err)
{
    uint64_t limit_ms = self->options->shared.timeout_ms, start_ms = clock_mono_ms();
    while (request_assignment(self, (struct http_request){.path = ""}, err) == 0) {
        if (json_in_int(self->assignment, "pending", 0) == 0)
            return 0;
        if (follow_interrupted() || (limit_ms > 0 && clock_mono_ms() > start_ms + limit_ms)) {
            self->exit_code = follow_interrupted() ? CLI_INTERRUPTED : CLI_TIME;
            (void)fputs("testmesh: the mesh goes on marking; `testmesh assignment show` has the "
                        "marks\n",
                        stderr);
            return 0;
        }
        nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
    }
    return err->code;
}

static bool has_stopped_waiting(const struct invocation *self)
{
    return self->exit_code == CLI_INTERRUPTED || self->exit_code == CLI_TIME;
}

/* ---- commands -------------------------------------------------------------------------------- */

static int create_assignment(struct invocation *self, struct err *err)
{
    const struct assignment_options *options = self->options;
    owned_json *settings = json_object();
    if (options->tests == NULL || options->roster == NULL)
        return err_set(err, ERR_INVALID, "new needs --tests PATH and --roster FILE");
    if (options->groups != GROUPS_AUTO)
        json_object_set_new(settings, "groups", json_boolean(options->groups == GROUPS_YES));
    if (check_readable(options->roster, err) != 0 ||
        set_text(settings, "name", self->operands[0], err) != 0 ||
        set_rules(self, settings, err) != 0 ||
        send_tests(self, "", options->tests, settings, err) != 0)
        return err->code;
    owned_buf id = BUF_INIT;
    text_safe(json_in_str(self->assignment, "id", ""), NAME_SHOWN, &id);
    printf(
        self->exit_code == CLI_PASSED
            ? "\nThe students' links: testmesh assignment links %s -o links.csv\n"
            : "\nThe assignment exists. To replace its tests: testmesh assignment tests %s PATH\n",
        buf_str(&id));
    return 0;
}

static int change_tests(struct invocation *self, struct err *err)
{
    owned_json *settings = json_object();
    owned_buf out = BUF_INIT;
    owned_json *before = json_incref(self->assignment);
    if (send_tests(self, "/tests", self->operands[0], settings, err) != 0)
        return err->code;
    if (self->options->is_dry_run)
        return 0;
    if (!has_stopped_waiting(self) && await_marks(self, err) != 0)
        return err->code;
    if (has_stopped_waiting(self))
        return 0;
    buf_putc(&out, '\n');
    assignment_put_changes(before, self->assignment, &out);
    verb_say(&out);
    return 0;
}

static int list_assignments(struct invocation *self, struct err *err)
{
    owned_json *all = client_get_json(self->http, "/assignments", err);
    owned_buf out = BUF_INIT;
    if (all == NULL)
        return err->code;
    verb_warn(all);
    assignment_put_list(json_object_get(all, "items"), verb_width(), &out);
    if (self->options->shared.json)
        verb_print_json(all);
    else
        verb_say(&out);
    return 0;
}

static int show_assignment(struct invocation *self, struct err *err)
{
    owned_buf out = BUF_INIT;
    (void)err;
    assignment_put_head(self->assignment, &out);
    buf_putc(&out, '\n');
    assignment_put_students(self->assignment, verb_width(), &out);
    if (self->options->shared.json)
        verb_print_json(self->assignment);
    else
        verb_say(&out);
    return 0;
}

static int change_settings(struct invocation *self, struct err *err)
{
    owned_json *settings = json_object();
    if (set_text(settings, "name", self->options->name, err) != 0 ||
        set_rules(self, settings, err) != 0)
        return err->code;
    if (json_object_size(settings) == 0)
        return err_set(err, ERR_INVALID, "set needs an option such as --deadline");
    return put_settings(self, settings, err);
}

static int set_published(struct invocation *self, bool is_published, struct err *err)
{
    owned_json *settings = json_pack("{s:b}", "published", is_published);
    owned_buf hint = BUF_INIT;
    if (set_closes(self, settings, self->options->closes_now ? "now" : NULL, err) != 0 ||
        put_settings(self, settings, err) != 0)
        return err->code;
    if (!is_published || self->options->is_dry_run ||
        !json_in_bool(self->assignment, "is_open", false))
        return 0;
    buf_puts(&hint, "To close hand-ins: testmesh assignment set ");
    text_safe(json_in_str(self->assignment, "id", ""), NAME_SHOWN, &hint);
    buf_puts(&hint, " --closes now\n");
    verb_print(&hint);
    return 0;
}

static int publish_marks(struct invocation *self, struct err *err)
{
    return set_published(self, true, err);
}
static int unpublish_marks(struct invocation *self, struct err *err)
{
    return set_published(self, false, err);
}

static int retry_attempts(struct invocation *self, struct err *err)
{
    return send_edit(self, (struct http_request){.method = "POST", .path = "/retry"}, err);
}

static int add_roster(struct invocation *self, struct err *err)
{
    const struct http_part parts[] = {{"roster", self->operands[0], .file_name = "roster.csv"},
                                      {0}};
    return check_readable(self->operands[0], err) ? err->code
                                                  : post_form(self, "/roster", parts, err);
}

static int add_download(struct invocation *self, struct err *err)
{
    struct client_upload upload = {0};
    owned_pack pack = {0};
    char *path = self->operands[0];
    if (run_pack(&(struct opt_list){&path, 1}, NULL, &pack, &upload, err) != 0)
        return err->code;
    const struct http_part parts[] = {{"file", upload.zip, .file_name = upload.zip_name}, {0}};
    return post_form(self, "/download", parts, err);
}

static const char *link_base_url(const struct invocation *self)
{
    if (self->options->base == NULL && http_is_loopback(self->http))
        (void)fputs("note: links to this address work only on this machine; --base URL names the "
                    "address that students use\n",
                    stderr);
    return self->options->base != NULL ? self->options->base : http_url(self->http);
}

/* Writes the students' personal links. They work like passwords, so only the owner may read the
 * file. */
static int write_links(struct invocation *self, struct err *err)
{
    owned_mem char *route = assignment_path(self, "/links.csv");
    owned_buf path = BUF_INIT;
    owned_answer answer = {0};
    buf_puts(&path, route);
    worksheet_add_query(&path, "base", link_base_url(self));
    if (http_expect(self->http, &(struct http_request){.path = buf_str(&path)}, &answer, err) != 0)
        return err->code;
    const char *file = self->options->output;
    return file == NULL || strcmp(file, "-") == 0 ? worksheet_write(NULL, &answer.body, err)
                                                  : worksheet_save(file, &answer.body, 0600, err);
}

/* Appends the effect of an edit to `line`. `student` is the node's response to the edit. */
typedef void outcome_fn(const struct invocation *self, const json_t *student, struct buf *line);

static int change_student(struct invocation *self, const json_t *change, outcome_fn *put_outcome,
                          struct err *err)
{
    const json_t *student = assignment_find_student(self->assignment, self->operands[0], err);
    owned_mem char *body = json_dumps(change, 0);
    owned_buf rest = BUF_INIT;
    owned_buf line = BUF_INIT;
    if (student == NULL)
        return err->code;
    buf_puts(&rest, "/students/");
    percent_encode(json_in_str(student, "id", ""), "", &rest);
    struct http_request request = {.method = "PUT", .path = buf_str(&rest), .json = body};
    if (self->options->is_dry_run)
        return preview_edit(self, request, err);
    owned_mem char *path = assignment_path(self, request.path);
    request.path = path;
    owned_json *response = client_ask_json(self->http, &request, err);
    if (response == NULL)
        return err->code;
    text_safe(student_label(student), NAME_SHOWN, &line);
    put_outcome(self, response, &line);
    buf_putc(&line, '\n');
    verb_print(&line);
    if (json_object_get(change, "revoke") == NULL) /* scripts read the link from the last line */
        edit_print(response);
    else
        client_warn_notes(response);
    return 0;
}

static void put_extension(const struct invocation *self, const json_t *student, struct buf *line)
{
    const char *deadline = json_in_str(student, "deadline", NULL);
    buf_puts(line, deadline != NULL ? ": extended to " : ": no extension");
    if (deadline != NULL)
        datetime_put(deadline, effective_zone(self), line);
}

static int extend_deadline(struct invocation *self, struct err *err)
{
    owned_json *change = json_object();
    if (set_time(self, change, "deadline", self->operands[1], err) != 0)
        return err->code;
    return change_student(self, change, put_extension, err);
}

static int list_attempts(struct invocation *self, struct err *err)
{
    const json_t *student = assignment_find_student(self->assignment, self->operands[0], err);
    owned_buf query = BUF_INIT;
    owned_buf out = BUF_INIT;
    if (student == NULL)
        return err->code;
    buf_puts(&query, "?student=");
    percent_encode(json_in_str(student, "id", ""), "", &query);
    if (request_assignment(self, (struct http_request){.path = buf_str(&query)}, err) != 0)
        return err->code;
    assignment_put_attempts(self->assignment, verb_width(), &out);
    if (self->options->shared.json)
        verb_print_json(self->assignment);
    else
        verb_say(&out);
    return 0;
}

static int change_attempt(struct invocation *self, const char *action, outcome_fn *put_outcome,
                          struct err *err)
{
    owned_json *change = json_object();
    if (set_number(change, action, self->operands[1], err) != 0)
        return err->code;
    return change_student(self, change, put_outcome, err);
}

static void put_discarded(const struct invocation *self, const json_t *student, struct buf *line)
{
    (void)student;
    buf_printf(line, ": attempt %s is discarded", self->operands[1]);
}

static void put_restored(const struct invocation *self, const json_t *student, struct buf *line)
{
    (void)student;
    buf_printf(line, ": attempt %s is restored", self->operands[1]);
}

static int discard_attempt(struct invocation *self, struct err *err)
{
    return change_attempt(self, "discard", put_discarded, err);
}

static int restore_attempt(struct invocation *self, struct err *err)
{
    return change_attempt(self, "restore", put_restored, err);
}

static void put_new_link(const struct invocation *self, const json_t *student, struct buf *line)
{
    const char *base = link_base_url(self);
    int len = (int)strlen(base);
    buf_printf(line, ": the old link is void. The new one:\n%.*s/hand-in#",
               len - (len > 0 && base[len - 1] == '/'), base);
    text_safe(json_in_str(student, "link", ""), NAME_SHOWN, line);
}

static int revoke_link(struct invocation *self, struct err *err)
{
    owned_json *change = json_pack("{s:b}", "revoke", true);
    return change_student(self, change, put_new_link, err);
}

/* Deletes an assignment with its hand-ins. This cannot be undone, so it takes an id, not a name. */
static int delete_assignment(struct invocation *self, struct err *err)
{
    const char *id = self->operands[0];
    uint64_t number;
    if (!id_eval_parse(id, &number))
        return err_set(err, ERR_INVALID,
                       "\"%.60s\" is not an id; `testmesh assignment ls` lists the ids", id);
    owned_mem char *path = mem_printf("/assignments/%s", id);
    owned_json *done =
        client_ask_json(self->http, &(struct http_request){.method = "DELETE", .path = path}, err);
    if (done == NULL)
        return err->code;
    printf("deleted %s with all of its hand-ins\n", id);
    client_warn_notes(done);
    return 0;
}

/* ---- choosing the command -------------------------------------------------------------------- */

#define TESTS_FLAGS " solution scale trust-tests force test-timeout python timeout "
#define RULES_FLAGS " deadline closes time-zone late attempts counts max-size "

static const struct command {
    const char *name;
    /* The operands, for messages. If they begin with "A" (ASSIGNMENT), run_command() fetches it. */
    const char *usage;
    size_t operands;
    const char *flags; /* the accepted flags besides --node, each between spaces */
    int (*run)(struct invocation *self, struct err *err);
    const char *about;
} commands[] = {
    {"new", "NAME", 1, " tests roster groups" TESTS_FLAGS RULES_FLAGS, create_assignment,
     "Creates an assignment from --tests and --roster. Exit codes are those of `check`."},
    {"ls", "", 0, " json ", list_assignments, "Lists the assignments."},
    {"show", "ASSIGNMENT", 1, " json ", show_assignment,
     "Shows the settings, and the mark of each student."},
    {"links", "ASSIGNMENT", 1, " base output ", write_links,
     "Writes the personal links of the students as CSV."},
    {"set", "ASSIGNMENT", 1, " dry-run name attempt-rules" RULES_FLAGS, change_settings,
     "Changes the settings that the options name."},
    {"extend", "ASSIGNMENT STUDENT TIME|none", 3, " dry-run time-zone ", extend_deadline,
     "Gives one student another deadline, or removes it."},
    {"attempts", "ASSIGNMENT STUDENT", 2, " json ", list_attempts,
     "Lists the attempts of one student."},
    {"discard", "ASSIGNMENT STUDENT NUMBER", 3, " dry-run ", discard_attempt,
     "Discards an attempt, so that it does not count."},
    {"restore", "ASSIGNMENT STUDENT NUMBER", 3, " dry-run ", restore_attempt,
     "Restores a discarded attempt."},
    {"revoke", "ASSIGNMENT STUDENT", 2, " base ", revoke_link, "Replaces the link of one student."},
    {"roster", "ASSIGNMENT FILE", 2, " dry-run force ", add_roster,
     "Adds the students of a roster."},
    {"add", "ASSIGNMENT DOWNLOAD", 2, " dry-run ", add_download,
     "Adds the hand-ins of a course platform's download."},
    {"tests", "ASSIGNMENT PATH", 2, " dry-run" TESTS_FLAGS, change_tests,
     "Replaces the tests, and marks the hand-ins again. Exit codes are those of `check`."},
    {"retry", "ASSIGNMENT", 1, " dry-run ", retry_attempts,
     "Runs attempts again after faults of the mesh."},
    {"publish", "ASSIGNMENT", 1, " dry-run close force ", publish_marks,
     "Shows the students their marks."},
    {"unpublish", "ASSIGNMENT", 1, " dry-run ", unpublish_marks, "Undoes publish."},
    {"rm", "ID", 1, "", delete_assignment,
     "Deletes an assignment with all of its hand-ins. This cannot be undone."},
};

static const struct command *find_command(const char *name)
{
    for (size_t i = 0; i < countof(commands); i++)
        if (strcmp(commands[i].name, name) == 0)
            return &commands[i];
    return NULL;
}

static bool takes_option(const struct command *command, const struct opt_row *row)
{
    owned_mem char *word = mem_printf(" %s ", row->flag);
    return strcmp(row->flag, "node") == 0 || strstr(command->flags, word) != NULL;
}

static void put_command_help(const char *name, struct buf *out)
{
    const struct command *command = find_command(name);
    if (command == NULL)
        return;
    struct opt_row taken[countof(rows)];
    owned_mem char *usage =
        mem_printf("%s [options]%s%s", name, command->operands > 0 ? " " : "", command->usage);
    struct opt_table own = {
        .program = table.program, .usage = usage, .about = command->about, .rows = taken};
    for (size_t i = 0; i < countof(rows); i++)
        if (takes_option(command, &rows[i]))
            taken[own.row_count++] = rows[i];
    opt_help(&own, verb_help_width(), out);
}

static bool is_given(const struct assignment_options *options, const struct opt_row *row)
{
    static const char zero[sizeof(uint64_t)];
    size_t size = row->type == OPT_BOOL                              ? sizeof(bool)
                  : row->type == OPT_CHOICE                          ? sizeof(int)
                  : row->type == OPT_STRING || row->type == OPT_LIST ? sizeof(void *)
                                                                     : sizeof(uint64_t);
    return memcmp((const char *)options + row->offset, zero, size) != 0;
}

static int check_usage(const struct command *command, const struct assignment_options *options,
                       size_t operands, struct err *err)
{
    owned_buf missing = BUF_INIT;
    if (operands < command->operands)
        help_put_missing(command->usage, operands, command->operands, &missing);
    if (operands != command->operands)
        return err_set(err, ERR_INVALID, "%s\n  usage: testmesh assignment %s %s",
                       missing.len > 0 ? buf_str(&missing) : "too many arguments", command->name,
                       command->usage);
    for (size_t i = 0; i < countof(rows); i++) {
        if (is_given(options, &rows[i]) && !takes_option(command, &rows[i]))
            return err_set(err, ERR_INVALID, "assignment %s takes no --%s", command->name,
                           rows[i].flag);
    }
    return 0;
}

static int find_assignment(struct invocation *self, const char *text, struct err *err)
{
    owned_mem char *id = resolve_assignment(self->http, text, err);
    if (id == NULL)
        return err->code;
    self->assignment = json_pack("{s:s}", "id", id);
    return request_assignment(self, (struct http_request){.path = ""}, err);
}

static int run_command(struct invocation *self, const struct opt_list *operands, struct err *err)
{
    const struct command *command = find_command(operands->items[0]);
    if (command == NULL)
        return err_set(err, ERR_INVALID,
                       "%.40s: no such subcommand; `testmesh help assignment` lists them",
                       operands->items[0]);
    bool takes_assignment = command->usage[0] == 'A';
    if (check_usage(command, self->options, operands->count - 1, err) != 0 ||
        (takes_assignment && find_assignment(self, operands->items[1], err) != 0))
        return err->code;
    self->operands = operands->items + 1 + takes_assignment;
    return command->run(self, err);
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    struct err err = ERR_INIT;
    struct invocation invocation = {.options = options, .exit_code = CLI_PASSED};
    owned_http *http = invocation.http = http_open_checked(invocation.options->shared.node, &err);
    int rc = http != NULL ? run_command(&invocation, operands, &err) : err.code;
    json_decref(invocation.assignment);
    return rc != 0 ? verb_fail(&err) : invocation.exit_code;
}

const struct cli_verb assignment_verb = {.name = "assignment",
                                         .summary = "Let students hand in their work",
                                         .table = &table,
                                         .target_size = sizeof(struct assignment_options),
                                         .operands_min = 1,
                                         .operands_max = 4,
                                         .put_subcommand_help = put_command_help,
                                         .run = run};

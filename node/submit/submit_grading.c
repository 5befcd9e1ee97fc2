/* submit_grading: setting_resolve() chooses among the sources of a single value. Lists, such as the
 * points, get the rows of the survey (the job that detects the tests' format) and then those of
 * testmesh.ini. An unknown section or key, or an invalid value, refuses the submission. */
#include "node/submit/submit_grading.h"

#include "node/prepare/variables.h"
#include "proto/base/array.h"
#include "proto/base/ini.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "proto/base/u64.h"
#include "runner/intake/given/placement.h"
#include "runner/services/services.h"

#include <assert.h>
#include <string.h>
#include <strings.h>

#define FIELDS "file tests solution name by options layout projects env"

static_assert(PLACEMENT_MAX <= DOC_PLACEMENT_MAX, "a document holds the rules");

bool submit_grading_inherits(const struct submit_grading *self, unsigned line)
{
    return self->inherited_line > 0 && line >= self->inherited_line;
}

static int refuse_row(const struct submit_grading *self, const struct ini_row *row, const char *why,
                      struct err *err)
{
    if (submit_grading_inherits(self, row->line))
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-settings", GIVEN_INHERITED ": %.100s %s",
                          row->key, why);
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-settings", "%.200s, line %u: %.100s %s",
                      self->path, row->line, row->key, why);
}

static void add_note(struct submit_grading *self, const char *path, char *why_owned)
{
    array_append(self->notes, self->note_count, self->note_capacity,
                 (struct submit_note){.path = mem_strdup(path), .why = why_owned});
}

void submit_grading_note(struct submit_grading *self, const char *text)
{
    add_note(self, SUBMIT_TESTS_PATH, mem_strdup(text));
}

void submit_grading_warn(struct submit_grading *self, const char *text)
{
    submit_grading_note(self, text);
    self->notes[self->note_count - 1].message = MESSAGE_TESTS_CHANGED;
}

bool submit_read_points(const char *text, uint32_t *milli)
{
    uint64_t value = 0;
    size_t digits = 0, decimals = 0;
    bool is_fraction = false;
    for (; *text; text++) {
        if ((*text == '.' || *text == ',') && !is_fraction) {
            is_fraction = true;
            continue;
        }
        if (*text < '0' || *text > '9' || ++digits > 12)
            return false;
        if (is_fraction && ++decimals > 3)
            continue; /* digits beyond thousandths are ignored */
        value = value * 10 + (uint64_t)(*text - '0');
    }
    for (; decimals < 3; decimals++)
        value *= 10;
    *milli = (uint32_t)value;
    return digits > 0 && value <= DOC_POINTS_MAX;
}

/* If the row's key begins with a .py file, checks that there is such a test module. */
static int check_file(const struct submit_grading *self, const struct ini_row *row, struct err *err)
{
    const char *parts = strstr(row->key, "::");
    size_t len = parts ? (size_t)(parts - row->key) : strlen(row->key), near_len = 0;
    if (len < 3 || strncasecmp(row->key + len - 3, ".py", 3) != 0)
        return 0;
    owned_buf names = BUF_INIT;
    owned_mem char *file = mem_strndup(row->key, len);
    for (size_t i = 0; i < self->doc.module_count; i++)
        if (doc_selects_module(file, len, self->doc.modules[i]))
            return 0;
    for (size_t i = 0; i < self->doc.module_count; i++) {
        const char *path = self->doc.modules[i], *slash = strrchr(path, '/');
        buf_printf(&names, "%s ", slash && !strchr(file, '/') ? slash + 1 : path);
    }
    const char *near = opt_nearest(file, buf_str(&names), &near_len);
    owned_mem char *why =
        near ? mem_printf("names no test module; did you mean %.*s?", (int)near_len, near)
             : mem_strdup("names no test module");
    return refuse_row(self, row, why, err);
}

/* Parses a value of [points]. "+2" and "2 extra" both mean extra credit. */
static bool read_points_value(const char *value, struct doc_points *out)
{
    const char *number = value + (value[0] == '+');
    number += strspn(number, " \t");
    size_t len = strcspn(number, " \t");
    const char *word = number + len + strspn(number + len, " \t");
    owned_mem char *text = mem_strndup(number, len);
    out->is_extra = value[0] == '+' || *word != '\0';
    return submit_read_points(text, &out->milli) &&
           (*word == '\0' || strcasecmp(word, "extra") == 0);
}

/* This function and the next add a rule for the tests that `what` names. They copy `what`, and
 * return false if the list is full. */
static bool add_points(struct submit_grading *self, const char *what, struct doc_points row)
{
    if (self->doc.point_count == DOC_GRADING_ROWS)
        return false;
    self->doc.points = self->points = mem_grow(self->points, &self->point_capacity,
                                               self->doc.point_count + 1, sizeof *self->points);
    row.what = mem_strdup(what);
    self->points[self->doc.point_count++] = row;
    return true;
}

static bool add_hidden(struct submit_grading *self, const char *what, struct doc_hidden row)
{
    if (self->doc.hidden_count == DOC_GRADING_ROWS)
        return false;
    self->doc.hidden = self->hidden = mem_grow(self->hidden, &self->hidden_capacity,
                                               self->doc.hidden_count + 1, sizeof *self->hidden);
    row.what = mem_strdup(what);
    self->hidden[self->doc.hidden_count++] = row;
    return true;
}

static int take_points(struct submit_grading *self, const struct ini_row *row, struct err *err)
{
    struct doc_points points = {.line = row->line};
    if (!read_points_value(row->value, &points))
        return refuse_row(
            self, row,
            "must be a number of points from 0 to 1000, with + in front for extra credit", err);
    if (check_file(self, row, err))
        return err->code;
    if (!add_points(self, row->key, points))
        return refuse_row(self, row, "exceeds the limit of 4096 rows in a section", err);
    return 0;
}

static int take_hidden(struct submit_grading *self, const struct ini_row *row, struct err *err)
{
    bool is_named = strcasecmp(row->value, "name") == 0 || row->value[0] == '\0';
    if (!is_named && strcasecmp(row->value, "count") != 0)
        return refuse_row(self, row, "must be name or count: what students see of the test", err);
    if (check_file(self, row, err))
        return err->code;
    if (!add_hidden(self, row->key, (struct doc_hidden){.is_named = is_named, .line = row->line}))
        return refuse_row(self, row, "exceeds the limit of 4096 rows in a section", err);
    return 0;
}

static int take_variable(struct submit_grading *self, const struct ini_row *row, struct err *err)
{
    owned_mem char *definition = mem_printf("%s=%s", row->key, row->value);
    if (!variables_is_name(row->key, strlen(row->key)))
        return refuse_row(self, row, "is not the name of a variable", err);
    if (strlen(definition) > DOC_TEXT_MAX || self->variables.count == DOC_WORDS_MAX)
        return refuse_row(self, row, "exceeds the limit of 128 variables of 2 KB each", err);
    opt_list_add(&self->variables, definition);
    owned_mem char *why = setting_explain_variable(row->key);
    if (why)
        add_note(self, self->path, mem_printf("line %u: %s", row->line, why));
    return 0;
}

static int take_services(struct submit_grading *self, const struct ini_row *row, struct err *err)
{
    struct err why = ERR_INIT;
    return service_read_set(row->value, &self->services, &why)
               ? refuse_row(self, row, why.text, err)
               : 0;
}

static int take_setup(struct submit_grading *self, const struct ini_row *row, struct err *err)
{
    if (strlen(row->value) > DOC_TEXT_MAX)
        return refuse_row(self, row, "exceeds the limit of 2 KB; call a script instead", err);
    free(self->setup);
    self->setup = *row->value ? mem_strdup(row->value) : NULL;
    return 0;
}

/* Returns NULL, or the static reason to refuse the row. */
static const char *take_placement(struct submit_grading *self, const struct ini_row *row)
{
    bool is_folder = row->setting == SETTING_FOLDER;
    self->has_submission |= row->setting == SETTING_SUBMISSION;
    if (is_folder && self->doc.format_count > 0)
        return "cannot be used with the format of another grader";
    if (self->has_submission && self->folder)
        return "cannot be used here: folder also acts as submission, so set only one of them";
    return placement_add(&self->placement, row->key, row->value);
}

static enum setting_mode find_mode(const struct submit_grading *self)
{
    return self->doc.module_count > 0 ? IN_CLASS : IN_PROJECT;
}

static void note_ignored(struct submit_grading *self, const struct ini_row *row)
{
    struct setting_sources alone = {.mode = find_mode(self)};
    setting_offer(&alone, row->setting, FROM_INSTRUCTOR, row->text);
    char *ignored = setting_explain_ignored(&alone, FROM_INSTRUCTOR);
    if (ignored)
        add_note(self, SUBMIT_TESTS_PATH, ignored);
    else if (row->is_repeated && row->setting != SETTING_ACCEPT)
        add_note(self, self->path,
                 mem_printf("line %u: %s " INI_REPEATED, row->line, setting_key(row->setting)));
}

/* Checks one row of testmesh.ini, and applies it unless submit_grading_gather() has offered it. The
 * survey has checked the packages and the version of Python. */
static int take_row(void *arg, const struct ini_row *row, struct err *err)
{
    struct submit_grading *self = arg;
    enum setting setting = row->setting;
    assert(setting != SETTING_MISTAKE);
    owned_mem char *mistake = ini_explain_mistake(row);
    if (mistake && submit_grading_inherits(self, row->line))
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-settings",
                          GIVEN_INHERITED ": %s; send a corrected testmesh.ini", mistake);
    if (mistake)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-settings", "%.200s, line %u: %s", self->path,
                          row->line, mistake);
    if (setting < SETTING_COUNT)
        note_ignored(self, row);
    if (setting == SETTING_POINTS)
        return take_points(self, row, err);
    if (setting == SETTING_HIDDEN)
        return take_hidden(self, row, err);
    if (setting == SETTING_ENV)
        return take_variable(self, row, err);
    if (setting == SETTING_SERVICES)
        return take_services(self, row, err);
    if (setting == SETTING_SETUP)
        return take_setup(self, row, err);
    if (setting == SETTING_AS_OF)
        (void)setting_read_date(row->text, self->as_of); /* it is valid, or empty */
    if (setting == SETTING_PYTHON) {
        free(self->python);
        self->python = mem_strndup(row->value, strcspn(row->value, "\n"));
    }
    const char *why = setting == SETTING_SOLUTION  ? self->solution_problem
                      : placement_has_key(setting) ? take_placement(self, row)
                                                   : NULL;
    return why ? refuse_row(self, row, why, err) : 0;
}

/* ---- the survey ------------------------------------------------------------------------------ */

static int take_survey_rows(struct submit_grading *self, const json_t *survey, struct err *err)
{
    const json_t *points = json_object_get(survey, "points");
    const json_t *hidden = json_object_get(survey, "hidden");
    bool fits = true;
    for (size_t i = 0; fits && i < json_array_size(points); i++) {
        const json_t *row = json_array_get(points, i);
        fits = add_points(self, json_in_str(row, "what", ""),
                          (struct doc_points){.milli = (uint32_t)json_in_int(row, "milli", 0),
                                              .is_extra = json_in_bool(row, "extra", false),
                                              .is_of_format = true});
    }
    for (size_t i = 0; fits && i < json_array_size(hidden); i++) {
        const json_t *row = json_array_get(hidden, i);
        fits = add_hidden(
            self, json_in_str(row, "what", ""),
            (struct doc_hidden){.is_named = json_in_bool(row, "named", false),
                                .is_until_published = json_in_bool(row, "until_published", false),
                                .is_of_format = true});
    }
    return fits ? 0
                : err_refuse(err, ERR_UNPROCESSABLE, "tests-refused",
                             "more than %d tests have points or are hidden", DOC_GRADING_ROWS);
}

static void take_runs(struct submit_grading *self, const json_t *survey)
{
    const json_t *runs = json_object_get(survey, "runs");
    size_t count = self->doc.module_count;
    if (json_object_size(runs) == 0 || count == 0)
        return;
    self->doc.runs = self->runs = mem_new_array(count, sizeof *self->runs);
    for (size_t i = 0; i < count; i++) {
        uint64_t run = (uint64_t)json_in_int(runs, self->doc.modules[i], 0);
        self->runs[i] = run <= count ? (uint32_t)run : 0;
    }
}

static int add_placement(struct submit_grading *self, const char *key, const char *path,
                         struct err *err)
{
    const char *why = path ? placement_add(&self->placement, key, path) : NULL;
    return why ? err_refuse(err, ERR_UNPROCESSABLE, "tests-refused", "%s %.200s %s", key, path, why)
               : 0;
}

/* Returns the string at index `at` of the survey's array `key`, or NULL past its end. */
static const char *text_at(const json_t *survey, const char *key, size_t at)
{
    return json_string_value(json_array_get(json_object_get(survey, key), at));
}

/* Applies the survey's report. This comes before testmesh.ini, which overrides it. */
static int take_survey(struct submit_grading *self, const json_t *survey, struct err *err)
{
    const char *text = NULL;
    owned_buf titles = BUF_INIT;
    for (size_t i = 0; i < DOC_FORMATS_MAX && (text = text_at(survey, "formats", i)); i++) {
        opt_list_add(&self->formats, text);
        buf_printf(&titles, "%s%s", i > 0 ? "; " : "format: ", text);
    }
    if (titles.len > 0)
        add_note(self, SUBMIT_TESTS_PATH, buf_steal(&titles));
    self->doc.formats = doc_words_of(&self->formats).items;
    self->doc.format_count = self->formats.count;
    for (size_t i = 0; i < DOC_LISTED_MAX && (text = text_at(survey, "functions", i)); i++)
        opt_list_add(&self->listed, text);
    for (size_t i = 0; i < DOC_LISTED_MAX && (text = text_at(survey, "uses", i)); i++)
        opt_list_add(&self->uses, text);
    for (size_t i = 0; (text = text_at(survey, "warnings", i)); i++)
        add_note(self, SUBMIT_TESTS_PATH, mem_strdup(text));
    for (size_t i = 0; (text = text_at(survey, "slips", i)); i++)
        opt_list_add(&self->slips, text);
    take_runs(self, survey);
    int rc = add_placement(self, "submission", json_in_str(survey, "submission", NULL), err);
    for (size_t i = 0; !rc && (text = text_at(survey, "starters", i)); i++)
        rc = add_placement(self, "starter", text, err);
    return rc ? rc : take_survey_rows(self, survey, err);
}

/* ---- combining the sources ------------------------------------------------------------------- */

static int take_given(struct submit_grading *self, const struct given *given, struct err *err)
{
    union {
        char **in;
        const char *const *out;
    } modules = {.in = given->modules};
    self->doc.modules = modules.out;
    self->doc.module_count = given->module_count;
    modules.in = given->files;
    self->doc.files = modules.out;
    self->doc.file_count = given->file_count;
    self->doc.has_settings = given->has_pytest;
    size_t python_count = given->file_count;
    for (size_t i = 0; i < given->module_count; i++)
        python_count += str_ends_with(given->modules[i], ".py");
    if (python_count > DOC_GIVEN_FILES_MAX)
        return err_refuse(err, ERR_UNPROCESSABLE, "tests-refused",
                          "the tests have %zu Python files; the limit is %d", python_count,
                          DOC_GIVEN_FILES_MAX);
    if (take_survey(self, given->survey, err))
        return err->code;
    if (given->place)
        add_note(self, SUBMIT_TESTS_PATH,
                 mem_printf("they are placed %s%.200s, like the previous tests",
                            *given->place ? "in " : "at the top of each project", given->place));
    if (given->module_count == 0)
        add_note(
            self, "",
            mem_strdup("the upload contains no test module: its files are added to each project, "
                       "and the project's own tests count"));
    if (!given->settings)
        return 0;
    self->doc.settings_path = self->path = given->settings_path;
    self->doc.folder = self->folder = placement_read_folder(given->settings);
    self->inherited_line = given->inherited_line;
    if (self->inherited_line == 1)
        submit_grading_note(self, "there is no testmesh.ini, so the previous one is inherited");
    else if (self->inherited_line > 1)
        submit_grading_note(self, "testmesh.ini has no [hidden], so the previous section is "
                                  "inherited, as is conceal unless the file sets it; an empty "
                                  "[hidden] hides nothing");
    struct err why = ERR_INIT;
    int rc = ini_read(given->settings, take_row, self, &why);
    if (rc == ERR_INVALID) /* a syntax error, whose message lacks the file's name */
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-settings", "%.200s, %s", self->path,
                          why.text);
    *err = rc ? why : *err;
    return rc;
}

struct gathering {
    struct setting_sources *sources;
    const struct given *given;
    const struct submit_earlier *earlier;
};

static int offer_row(void *arg, const struct ini_row *row, struct err *err)
{
    const struct gathering *self = arg;
    struct setting_value value;
    (void)err;
    if (setting_type(row->setting) < TYPE_BOOL || !setting_parse(row->setting, row->text, &value) ||
        !value.is_set)
        return 0;
    /* An option of the earlier evaluation may have overridden an inherited line. */
    bool is_inherited = self->given->inherited_line > 0 && row->line >= self->given->inherited_line;
    struct setting_value earlier = self->sources->values[row->setting][FROM_EARLIER];
    if (row->setting == SETTING_TEST_TIMEOUT)
        earlier = (struct setting_value){.is_set = true, .number = self->earlier->test_timeout_ms};
    bool keeps_earlier = is_inherited && self->earlier->is_set && earlier.is_set;
    setting_offer_number(self->sources, row->setting, FROM_INSTRUCTOR,
                         keeps_earlier ? earlier.number : value.number);
    return 0;
}

void submit_grading_gather(struct setting_sources *out, const struct given *given,
                           const struct submit_options *options)
{
    const struct submit_earlier *earlier = &options->earlier;
    *out = (struct setting_sources){.mode = IN_CLASS};
    if (options->own_tests.is_set)
        setting_offer_number(out, SETTING_OWN_TESTS, FROM_REQUEST, options->own_tests.number);
    if (options->test_timeout_s > 0)
        setting_offer_number(out, SETTING_TEST_TIMEOUT, FROM_REQUEST,
                             options->test_timeout_s * 1000);
    if (options->scale > 0)
        setting_offer_number(out, SETTING_SCALE, FROM_REQUEST, options->scale);
    if (!given) {
        setting_offer(out, SETTING_TEST_TIMEOUT, FROM_DEFAULT, "none");
        return;
    }
    if (earlier->is_class) {
        setting_offer_number(out, SETTING_OWN_TESTS, FROM_EARLIER, earlier->own_tests);
        setting_offer_number(out, SETTING_SCALE, FROM_EARLIER, earlier->scale);
    }
    if (earlier->is_timeout_chosen)
        setting_offer_number(out, SETTING_TEST_TIMEOUT, FROM_EARLIER, earlier->test_timeout_ms);
    if (given->settings)
        ini_read_all(given->settings, offer_row, &(struct gathering){out, given, earlier});
}

static uint32_t default_timeout_ms(void)
{
    return setting_resolve(&(struct setting_sources){0}, SETTING_TEST_TIMEOUT).number;
}

/* Offers the limit of the tests' format. Without one, the earlier limit stays unless it was a
 * format's: stored tests do not always say that the instructor chose it. */
static void offer_unchosen_timeout(struct setting_sources *sources, const json_t *survey,
                                   const struct submit_earlier *earlier)
{
    int64_t format_ms = json_in_int(survey, "test_timeout_ms", 0);
    if (format_ms > 0)
        setting_offer_number(sources, SETTING_TEST_TIMEOUT, FROM_FORMAT,
                             (uint32_t)u64_min((uint64_t)format_ms, SETTING_DURATION_MAX_MS));
    else if (earlier->is_set && !earlier->may_be_of_format &&
             earlier->test_timeout_ms != default_timeout_ms())
        setting_offer_number(sources, SETTING_TEST_TIMEOUT, FROM_EARLIER, earlier->test_timeout_ms);
}

/* Says so, because the instructor may have removed the setting to get the default. */
static void note_kept_timeout(struct submit_grading *self)
{
    uint32_t ms = self->doc.test_timeout_ms;
    owned_mem char *limit = ms > 0 ? mem_printf("%g s", ms / 1e3) : mem_strdup("none");
    add_note(self, SUBMIT_TESTS_PATH,
             mem_printf("test_timeout stays %s, as you set it for the earlier tests; "
                        "testmesh.ini can set another",
                        limit));
}

/* The document stores the values that a class would have, even without test modules. */
static void resolve_marking(struct submit_grading *self, const struct given *given,
                            const struct submit_options *options)
{
    struct setting_sources sources;
    submit_grading_gather(&sources, given, options);
    if (given)
        offer_unchosen_timeout(&sources, given->survey, &self->earlier);
    struct setting_value timeout = setting_resolve(&sources, SETTING_TEST_TIMEOUT);
    struct setting_value scale = setting_resolve(&sources, SETTING_SCALE);
    uint32_t own_tests = setting_resolve(&sources, SETTING_OWN_TESTS).number;
    self->doc.test_timeout_ms = timeout.number;
    self->doc.is_timeout_chosen = timeout.origin >= FROM_EARLIER;
    self->doc.scale = scale.origin == FROM_DEFAULT ? 0 : scale.number;
    self->doc.counts_own = own_tests == OWN_TESTS_COUNT;
    self->doc.keeps_own = own_tests == OWN_TESTS_KEEP;
    self->doc.loads_own_plugins = setting_resolve(&sources, SETTING_OWN_PLUGINS).number;
    if (timeout.origin == FROM_EARLIER && self->earlier.is_timeout_chosen)
        note_kept_timeout(self);
    sources.mode = find_mode(self);
    char *ignored = setting_explain_ignored(&sources, FROM_REQUEST);
    if (ignored)
        add_note(self, "", ignored);
}

static void note_changes(struct submit_grading *self)
{
    const struct submit_earlier *earlier = &self->earlier;
    const struct {
        const char *key;
        bool differs;
    } rows[] = {{"scale", earlier->is_class && doc_scale(&self->doc) != earlier->scale},
                {"test_timeout", self->doc.test_timeout_ms != earlier->test_timeout_ms},
                {"own_tests",
                 earlier->is_class && doc_own_tests_setting(&self->doc) != earlier->own_tests}};
    for (size_t i = 0; earlier->is_set && i < countof(rows); i++)
        if (rows[i].differs)
            add_note(self, SUBMIT_TESTS_PATH,
                     mem_printf("%s differs from that of the earlier tests", rows[i].key));
}

int submit_grading_read(struct submit_grading *self, const struct given *given,
                        const struct submit_options *options, struct err *err)
{
    *self = (struct submit_grading){.earlier = options->earlier};
    /* An inherited key `solution` stands for the earlier solution, if its files are not sent. */
    bool has_solution = options->has_solution ||
                        (options->earlier.has_solution && given && given->inherited_line == 1);
    self->solution_problem = given && !has_solution ? given->solution.problem : NULL;
    int rc = given ? take_given(self, given, err) : 0;
    if (rc)
        return rc;
    self->doc.placement = self->placement.len > 0 ? buf_str(&self->placement) : NULL;
    resolve_marking(self, given, options);
    note_changes(self);
    self->is_stated = given || self->doc.scale > 0;
    return 0;
}

static char *describe_unknown_field(const char *name)
{
    size_t len = 0;
    if (submit_option_exists(name))
        return mem_printf("the form field \"%.100s\" is ignored: it belongs in the JSON of the "
                          "field \"options\"",
                          name);
    const char *nearest = opt_nearest(name, FIELDS, &len);
    return nearest ? mem_printf("unknown form field \"%.100s\"; did you mean \"%.*s\"?", name,
                                (int)len, nearest)
                   : mem_printf("unknown form field \"%.100s\"; known are " FIELDS, name);
}

void submit_grading_note_fields(struct submit_grading *self, const struct opt_list *names)
{
    for (size_t i = 0; i < names->count; i++)
        add_note(self, "", describe_unknown_field(names->items[i]));
}

void submit_grading_note_limit(struct submit_grading *self, uint32_t timeout_s, uint64_t limit_ms)
{
    uint32_t test_ms = self->doc.test_timeout_ms;
    const struct {
        const char *name;
        uint64_t ms;
    } requested[] = {{"timeout_s", (uint64_t)timeout_s * 1000},
                     {"test_timeout", test_ms == default_timeout_ms() ? 0 : test_ms}};
    for (size_t i = 0; i < countof(requested); i++)
        if (limit_ms > 0 && requested[i].ms > limit_ms)
            add_note(self, "",
                     mem_printf("%s is %g s, but this node ends a module after %g s (its option "
                                "--module-timeout)",
                                requested[i].name, (double)requested[i].ms / 1e3,
                                (double)limit_ms / 1e3));
}

void submit_grading_note_env(struct submit_grading *self)
{
    add_note(self, "", mem_strdup("the students' code can read the values of the variables"));
}

void submit_grading_fini(struct submit_grading *self)
{
    opt_list_fini(&self->variables);
    opt_list_fini(&self->formats);
    opt_list_fini(&self->listed);
    opt_list_fini(&self->uses);
    opt_list_fini(&self->slips);
    buf_fini(&self->placement);
    for (size_t i = 0; i < self->doc.point_count; i++)
        free((char *)(uintptr_t)self->points[i].what);
    for (size_t i = 0; i < self->doc.hidden_count; i++)
        free((char *)(uintptr_t)self->hidden[i].what);
    for (size_t i = 0; i < self->note_count; i++) {
        free(self->notes[i].path);
        free(self->notes[i].why);
    }
    free(self->python);
    free(self->folder);
    free(self->setup);
    free(self->points);
    free(self->hidden);
    free(self->runs);
    free(self->notes);
    *self = (struct submit_grading){0};
}

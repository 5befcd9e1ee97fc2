#include "cli/commands/run.h"

#include "cli/changed_marks.h"
#include "cli/instructor.h"
#include "cli/pack.h"
#include "cli/repositories.h"
#include "cli/secrets.h"
#include "cli/lone_module.h"
#include "cli/text.h"
#include "cli/verb.h"
#include "cli/withheld.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/utf8.h"

#include <stdio.h>
#include <string.h>

#define NAME_BYTES_MAX 100 /* of an evaluation */
#define LAYOUT_ONE     1   /* the index of that choice of --layout */
#define LAYOUT_CLASS   2

struct run_options {
    struct verb_shared shared;
    char *name;
    char *by;
    char *tests;
    struct opt_list solution;
    char *keyword;
    char *markers;
    struct opt_list paths;
    struct opt_list included;
    char *token_file;
    uint64_t module_timeout_ms;
    uint64_t test_timeout_ms;
    int64_t scale;
    bool trusts_tests, is_forced;
    int layout;
    int own_tests;
    bool strict_requirements;
    bool strict;
    bool independent;
    int dist;
    bool cov;
    char *python;
    char *tox;
    char *setup;
    char *as_of;
    struct opt_list env;
    struct opt_list extras;
    struct opt_list groups;
    struct opt_list with;
    struct opt_list services;
    int64_t fail_under;
    bool statuses;
    bool wait;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct run_options),
    {.flag = "name",
     .type = OPT_STRING,
     .help = "Name of the evaluation; by default that of the folder or zip",
     .offset = offsetof(struct run_options, name)},
    {.flag = "by",
     .type = OPT_STRING,
     .metavar = "NAME",
     .help = "Your name, which is shown with the evaluation",
     .offset = offsetof(struct run_options, by)},
    {.flag = "layout",
     .type = OPT_CHOICE,
     .choices = "auto one class",
     .fallback = "auto",
     .help = "Whether the folders are parts of one project or a class with one project each",
     .offset = offsetof(struct run_options, layout)},
    {.section = "Selecting tests",
     .flag = "keyword",
     .short_flag = 'k',
     .type = OPT_STRING,
     .metavar = "EXPRESSION",
     .help = "Only tests whose names match, as pytest's -k",
     .offset = offsetof(struct run_options, keyword)},
    {.flag = "markers",
     .short_flag = 'm',
     .type = OPT_STRING,
     .metavar = "EXPRESSION",
     .help = "Only tests with these markers, as pytest's -m",
     .offset = offsetof(struct run_options, markers)},
    {.flag = "path",
     .type = OPT_LIST,
     .metavar = "PATH",
     .help = "Only this test module or folder of a project",
     .offset = offsetof(struct run_options, paths)},
    WITHHELD_INCLUDE_ROW(struct run_options),
    {.section = "Grading",
     .flag = "tests",
     .type = OPT_STRING,
     .metavar = "ZIP|FOLDER",
     .help = "Your tests: they run in every project and decide its mark, instead of the project's "
             "own tests",
     .offset = offsetof(struct run_options, tests)},
    INSTRUCTOR_SOLUTION_ROW(struct run_options),
    {.flag = "own-tests",
     .type = OPT_CHOICE,
     .choices = "skip count keep",
     .fallback = "skip",
     .help = "With --tests: whether the projects' own tests are skipped, count too, or are kept in "
             "the project without counting",
     .offset = offsetof(struct run_options, own_tests)},
    INSTRUCTOR_TEST_TIMEOUT_ROW(struct run_options, "none; with --tests "),
    INSTRUCTOR_SCALE_ROW(struct run_options),
    INSTRUCTOR_TRUST_ROW(struct run_options),
    INSTRUCTOR_FORCE_ROW(struct run_options),
    {.section = "How the tests run",
     .flag = "strict-requirements",
     .type = OPT_BOOL,
     .help = "Fail a project if one of its required packages cannot be installed; by default the "
             "package is left out or installed in another version, with a note",
     .offset = offsetof(struct run_options, strict_requirements)},
    {.flag = "strict",
     .type = OPT_BOOL,
     .help = "Make no repairs: a package that cannot be installed, a failed build or a crash at "
             "Python's exit counts as an error, and an instructor's test gets no run alone",
     .offset = offsetof(struct run_options, strict)},
    {.flag = "independent",
     .type = OPT_BOOL,
     .help = "Each module can run by itself: divide the suite at once, import no other test "
             "modules, and repeat no failure",
     .offset = offsetof(struct run_options, independent)},
    {.flag = "dist",
     .type = OPT_CHOICE,
     .choices = "auto loadfile load no",
     .fallback = "auto",
     .help = "How a suite is divided among slots: by modules (loadfile), with long modules in "
             "parts (load), or not at all (no). auto is the dist of testmesh.ini, or else "
             "one process for 3 s (60 s for a class) and then loadfile",
     .offset = offsetof(struct run_options, dist)},
    {.flag = "cov",
     .type = OPT_BOOL,
     .help = "Measure and show the coverage of each project; each suite runs in one process",
     .offset = offsetof(struct run_options, cov)},
    {.flag = "module-timeout",
     .type = OPT_DURATION,
     .fallback = "0",
     .zero_word = "the node's limit",
     .min = 1000,
     .max = 86400000,
     .help = "Time limit of one module",
     .offset = offsetof(struct run_options, module_timeout_ms)},
    SECRETS_ROW(struct run_options),
    INSTRUCTOR_PYTHON_ROW(struct run_options),
    {.flag = "extra",
     .type = OPT_LIST,
     .metavar = "NAME",
     .help = "Also install the project's optional dependencies of this name",
     .offset = offsetof(struct run_options, extras)},
    {.flag = "group",
     .type = OPT_LIST,
     .metavar = "NAME",
     .help = "Also install this dependency group of the project",
     .offset = offsetof(struct run_options, groups)},
    {.flag = "with",
     .type = OPT_LIST,
     .metavar = "PACKAGE",
     .help = "Also install this package, such as pytest-mock or 'numpy<2'",
     .offset = offsetof(struct run_options, with)},
    {.flag = "service",
     .type = OPT_LIST,
     .metavar = "NAME",
     .help = "Start this server beside the tests, such as postgresql or redis",
     .offset = offsetof(struct run_options, services)},
    {.flag = "tox",
     .type = OPT_STRING,
     .metavar = "NAME",
     .help = "Follow this environment of tox, or none; by default the first that fits",
     .offset = offsetof(struct run_options, tox)},
    {.flag = "setup",
     .type = OPT_STRING,
     .metavar = "COMMAND",
     .help = "Run this command in each project before its tests, without network",
     .offset = offsetof(struct run_options, setup)},
    {.flag = "as-of",
     .type = OPT_STRING,
     .metavar = "DATE",
     .help = "Install the packages as they were on this day, such as 2020-08-07",
     .offset = offsetof(struct run_options, as_of)},
    {.section = "Repositories",
     .flag = "git-token-file",
     .type = OPT_STRING,
     .metavar = "PATH",
     .help = "File with the token for private repositories, readable only by you; by default "
             "$GITHUB_TOKEN, which goes only to GitHub",
     .offset = offsetof(struct run_options, token_file)},
    {.flag = "statuses",
     .type = OPT_BOOL,
     .help = "Post the results as commit statuses on the git host (needs a token)",
     .offset = offsetof(struct run_options, statuses)},
    {.section = "Result",
     .flag = "fail-under",
     .type = OPT_INT,
     .min = -1,
     .max = 100,
     .fallback = "-1",
     .metavar = "PERCENT",
     .help = "Exit with 0 if at least this share of the tests passed; by default all must",
     .is_explained = true,
     .offset = offsetof(struct run_options, fail_under)},
    VERB_TIMEOUT_ROW(
        struct run_options,
        "Stop waiting after this time and show partial results; the evaluation continues"),
    {.flag = "wait",
     .short_flag = 'w',
     .type = OPT_BOOL,
     .fallback = "yes",
     .help = "Wait for the results as by default, or with --no-wait only print the id",
     .offset = offsetof(struct run_options, wait)},
    VERB_JSON_ROW(struct run_options, "Print the result as JSON"),
};

static const struct opt_table table = {
    .program = "testmesh run",
    .usage = "[options] FOLDER… | ZIP | URL… | @FILE",
    .examples = "my-project\n"
                "my-project --path tests/test_cart.py -k discount\n"
                "class.zip --tests tests --solution solution\n"
                "https://github.com/owner/name\n",
    .about =
        "Sends projects to a node, waits for the results and shows the marks. FOLDER is one "
        "project or a folder of projects; version control, virtual environments and caches are not "
        "sent. For one project's own tests, neither are files that git ignores or that look like "
        "secrets. URL is a repository that the node clones (https://github.com/owner/name, followed "
        "by /tree/BRANCH for a branch). @FILE contains URLs, one per line or in a column of a "
        "table; @- is standard input.\n\n"
        "If no node runs on this machine and none is named, a temporary one is started, and other "
        "commands find its results.\n\n"
        "Exit codes:\n"
        "  0 all tests passed\n"
        "  1 some tests failed, or there is an error outside of the tests\n"
        "  2 the evaluation was cancelled\n"
        "  3 the node failed, or no project could be run\n"
        "  4 wrong usage, or tests that allow no marks\n"
        "  5 no tests were found\n"
        "  7 a project could not be set up as declared\n"
        "  8 no node responded\n"
        "  9 the evaluation has not finished, as after --timeout",
    .rows = rows,
    .row_count = countof(rows),
};

int run_upload(struct http_client *http, const struct client_upload *upload,
               struct follow_options *follow, bool wait)
{
    struct err err = ERR_INIT;
    owned_mem char *id = NULL;
    owned_buf body = BUF_INIT;
    struct client_upload patient = *upload;
    patient.patience_ms = follow->timeout_ms;
    if (client_submit(http, &patient, &id, &body, &err) != 0) {
        int code = verb_fail(&err);
        return err.code == ERR_BUSY ? CLI_TIME : code;
    }
    if (wait) {
        if (!follow->json)
            printf("evaluation %s at %s\n", id, http_url(http));
        fflush(stdout);
        follow->id = id;
        follow->is_accepted = true;
        int code = follow_evaluation(http, follow);
        if (follow->lists_changes && !follow->json && !follow_interrupted())
            changed_marks_print(http, upload->rerun_of, id);
        return code;
    }
    if (!follow->json) {
        buf_clear(&body);
        buf_puts(&body, id);
    }
    buf_putc(&body, '\n');
    verb_print(&body);
    return CLI_PASSED;
}

/* ---- repositories ---------------------------------------------------------------------------- */

static void tell_repositories(const struct repositories *self, const struct http_client *http)
{
    printf("%s clones %zu %s, with %s\n", http_url(http), self->urls.count,
           self->urls.count == 1 ? "repository" : "repositories",
           self->token != NULL ? self->token_words : "no token");
}

static void warn_of_token(const struct repositories *self, const struct http_client *http)
{
    if (self->token != NULL && !http_is_loopback(http) &&
        strncmp(http_url(http), "http://", 7) == 0)
        fprintf(stderr, "testmesh: warning: the token is sent to %s without encryption\n",
                http_url(http));
}

static int prepare_repositories(const struct run_options *options, const struct opt_list *operands,
                                struct repositories *repositories, struct client_upload *upload,
                                struct err *err)
{
    int rc = repositories_read(repositories, operands, options->token_file, err);
    if (rc != 0)
        return rc;
    if (options->statuses && repositories->token == NULL && repositories->token_hint != NULL)
        return err_set(err, ERR_INVALID, "--statuses needs a token: %s", repositories->token_hint);
    if (options->statuses && repositories->token == NULL)
        return err_set(err, ERR_INVALID, "--statuses needs --git-token-file or $GITHUB_TOKEN");
    union {
        char **in;
        const char *const *out;
    } list = {.in = repositories->urls.items};
    upload->urls = list.out;
    upload->url_count = repositories->urls.count;
    upload->token = repositories->token;
    upload->statuses = options->statuses;
    return 0;
}

/* ---- what is sent ---------------------------------------------------------------------------- */

int run_pack(const struct opt_list *paths, const struct withheld_spec *withhold,
             struct pack *pack, struct client_upload *upload, struct err *err)
{
    size_t folders = 0;
    for (size_t i = 0; i < paths->count; i++) {
        if (access(paths->items[i], R_OK) != 0)
            return err_set(err, ERR_NOT_FOUND, "%.300s: %m", paths->items[i]);
        folders += pack_is_folder(paths->items[i]);
    }
    if (folders == 0 && paths->count == 1) {
        const char *base = strrchr(paths->items[0], '/');
        upload->zip = paths->items[0];
        upload->zip_name = base != NULL ? base + 1 : upload->zip;
        return 0;
    }
    if (folders != paths->count)
        return err_set(err, ERR_INVALID, "use either folders or one zip, not both");
    pack->withhold = withhold;
    int rc = pack_folders(pack, paths->items, paths->count, err);
    pack->withhold = NULL;
    upload->zip = pack->path;
    upload->zip_name = "projects.zip";
    return rc;
}

static void tell_packed(const struct pack *pack)
{
    if (pack->path == NULL)
        return;
    owned_buf line = BUF_INIT;
    buf_printf(&line, "sending %zu %s, ", pack->files,
               pack->files == 1 ? "file" : "files and folders");
    text_size(pack->bytes, &line);
    if (pack->skipped > 0)
        buf_printf(&line, " (%zu left out: version control, environments, caches)", pack->skipped);
    if (pack->omitted > 0)
        buf_puts(&line, ", without the solution");
    puts(buf_str(&line));
}

static bool names_repositories(const struct opt_list *operands)
{
    for (size_t i = 0; i < operands->count; i++)
        if (repositories_is(operands->items[i]))
            return true;
    return false;
}

/* What is sent; owns what was read and made for it. */
struct sources {
    struct repositories repositories;
    struct pack projects;
    struct instructor instructor;
    char *folder; /* the real path of a single one */
    struct client_upload upload;
};

static void sources_fini(struct sources *self)
{
    repositories_fini(&self->repositories);
    pack_fini(&self->projects);
    instructor_fini(&self->instructor);
    free(self->folder);
}

/* A node names an evaluation after its zip, and all zips of folders are called alike. */
static void name_after_folder(struct sources *self, const char *path)
{
    self->folder = realpath(path, NULL);
    const char *name = self->folder != NULL ? strrchr(self->folder, '/') + 1 : "";
    owned_buf safe = BUF_INIT;
    text_safe(name, NAME_BYTES_MAX, &safe);
    if (*name != '\0' && strcmp(name, buf_str(&safe)) == 0 && utf8_is_valid(name, safe.len))
        self->upload.name = name;
}

static int collect(struct sources *self, const struct run_options *options,
                   const struct opt_list *operands, struct err *err)
{
    struct client_upload *upload = &self->upload;
    /* Further folders, or a chosen layout, may make a folder of tests complete. */
    bool is_deliberate =
        pack_is_folder(operands->items[0]) && (operands->count > 1 || options->layout > 0);
    if (options->tests == NULL && !is_deliberate && lone_module_check(operands->items[0], err) != 0)
        return err->code;
    if (options->tests == NULL && !is_deliberate)
        lone_module_note_settings(operands->items[0]);
    int rc = instructor_pack(&self->instructor, options->tests, &options->solution, operands, upload,
                             err);
    if (rc != 0)
        return rc;
    self->projects.omit = &self->instructor.solution_paths;
    bool is_class = options->tests != NULL || options->layout == LAYOUT_CLASS;
    const struct withheld_spec withhold = {.included = &options->included,
                                           .is_one = options->layout == LAYOUT_ONE};
    if (names_repositories(operands))
        rc = prepare_repositories(options, operands, &self->repositories, upload, err);
    else if (options->token_file != NULL || options->statuses)
        rc = err_set(err, ERR_INVALID,
                     "--git-token-file and --statuses work only with repositories");
    else
        rc = run_pack(operands, is_class ? NULL : &withhold, &self->projects, upload, err);
    if (self->projects.path != NULL && operands->count == 1 && upload->name == NULL)
        name_after_folder(self, operands->items[0]);
    return rc;
}

static void tell_sources(const struct sources *self, const struct http_client *http)
{
    if (self->upload.url_count > 0)
        tell_repositories(&self->repositories, http);
    tell_packed(&self->projects);
    instructor_announce_solution(&self->instructor);
    fflush(stdout);
}

static void put_seconds(struct json_out *json, const char *key, uint64_t ms)
{
    if (ms > 0)
        json_out_key_uint(json, key, (ms + 999) / 1000);
}

static void put_selection(const struct run_options *self, struct json_out *json)
{
    const char *const chosen[][2] = {{"-k", self->keyword}, {"-m", self->markers}};
    if (self->keyword == NULL && self->markers == NULL)
        return;
    json_out_key(json, "pytest_args");
    json_out_open_array(json);
    for (size_t i = 0; i < countof(chosen); i++) {
        owned_mem char *word =
            chosen[i][1] != NULL ? mem_printf("%s%s", chosen[i][0], chosen[i][1]) : NULL;
        if (word != NULL)
            json_out_str(json, word);
    }
    json_out_close_array(json);
}

static void put_text(struct json_out *json, const char *key, const char *text)
{
    if (text != NULL)
        json_out_key_str(json, key, text);
}

static void put_list(struct json_out *json, const char *key, const struct opt_list *list)
{
    if (list->count == 0)
        return;
    json_out_key(json, key);
    json_out_open_array(json);
    for (size_t i = 0; i < list->count; i++)
        json_out_str(json, list->items[i]);
    json_out_close_array(json);
}

/* What is not said is left to the node, and to the settings beside the tests. */
static void put_options(const struct run_options *self, struct buf *out)
{
    static const char *const layouts[] = {"auto", "one", "class"};
    struct json_out json;
    json_out_init(&json, out);
    json_out_open_object(&json);
    put_seconds(&json, "timeout_s", self->module_timeout_ms);
    put_seconds(&json, "test_timeout_s", self->test_timeout_ms);
    if (self->scale > 0)
        json_out_key_uint(&json, "scale", (uint64_t)self->scale);
    if (self->trusts_tests)
        json_out_key_bool(&json, "trust_tests", true);
    if (self->own_tests > 0)
        json_out_key_str(&json, "own_tests", self->own_tests == 1 ? "count" : "keep");
    if (self->strict_requirements)
        json_out_key_bool(&json, "strict_requirements", true);
    if (self->layout > 0)
        json_out_key_str(&json, "layout", layouts[self->layout]);
    put_selection(self, &json);
    if (self->strict)
        json_out_key_bool(&json, "strict", true);
    if (self->independent)
        json_out_key_bool(&json, "independent", true);
    if (self->dist > 0)
        json_out_key_str(&json, "dist", (const char *[]){"loadfile", "load", "no"}[self->dist - 1]);
    if (self->cov)
        json_out_key_str(&json, "coverage", "report");
    put_text(&json, "python", self->python);
    put_text(&json, "tox", self->tox);
    put_text(&json, "setup", self->setup);
    put_text(&json, "as_of", self->as_of);
    put_list(&json, "paths", &self->paths);
    put_list(&json, "extras", &self->extras);
    put_list(&json, "groups", &self->groups);
    put_list(&json, "with", &self->with);
    put_list(&json, "services", &self->services);
    json_out_close_object(&json);
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct run_options *self = options;
    struct err err = ERR_INIT;
    __attribute__((cleanup(sources_fini))) struct sources sources = {
        .upload = {.name = self->name, .by = self->by, .is_forced = self->is_forced}};
    if (collect(&sources, self, operands, &err) != 0)
        return verb_fail(&err);
    owned_http *http =
        self->wait ? verb_connect(&self->shared, &err) : http_open_checked(self->shared.node, &err);
    if (http == NULL)
        return verb_fail(&err);
    warn_of_token(&sources.repositories, http);
    owned_buf env = BUF_INIT;
    if (secrets_put(&self->env, http, &env, &err) != 0)
        return verb_fail(&err);
    if (env.len > 0 && self->tests != NULL)
        fputs("testmesh: warning: the students' code can read the values of --env\n", stderr);
    sources.upload.env = env.len > 0 ? buf_str(&env) : NULL;
    owned_buf more = BUF_INIT;
    put_options(self, &more);
    sources.upload.options = more.len > 2 ? buf_str(&more) : NULL; /* more than "{}" */
    if (!self->shared.json && self->wait)
        tell_sources(&sources, http);
    struct follow_options follow = {.own = self->shared.own,
                                    .timeout_ms = self->shared.timeout_ms,
                                    .fail_under = (double)self->fail_under,
                                    .token_hint = sources.repositories.token_hint,
                                    .json = self->shared.json};
    return run_upload(http, &sources.upload, &follow, self->wait);
}

const struct cli_verb run_verb = {.name = "run",
                                  .summary = "Run the tests of projects and show the marks",
                                  .table = &table,
                                  .target_size = sizeof(struct run_options),
                                  .operands_min = 1,
                                  .operands_max = 10000,
                                  .without_node = TEMPORARY_NODE_STORES,
                                  .run = run};

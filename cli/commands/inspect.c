/* inspect: says what a node would make of an upload. It needs no node, and runs no project code. */
#include "cli/client.h"
#include "cli/instructor.h"
#include "cli/link.h"
#include "cli/local.h"
#include "cli/tabular.h"
#include "cli/text.h"
#include "cli/unpack.h"
#include "cli/verb.h"
#include "cli/withheld.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/setting.h"

#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define DESCRIBE_MS   30000
#define DESCRIBE_MAX  (8 * 1024 * 1024)
#define MODULES_SHOWN 50
#define FILES_SHOWN   5 /* of those that are left out of a class */
#define LINE_SHOWN    400

struct inspect_options {
    struct verb_shared shared;
    char *tests;
    char *python;
    int layout;
    struct opt_list included;
    bool all;
};

static const struct opt_row rows[] = {
    {.flag = "tests",
     .type = OPT_STRING,
     .metavar = "ZIP|FOLDER",
     .help = "Your tests, as for `run --tests`",
     .offset = offsetof(struct inspect_options, tests)},
    {.flag = "python",
     .type = OPT_STRING,
     .env = "TESTMESH_PYTHON",
     .fallback = "python3",
     .metavar = "PATH",
     .help = "Interpreter that parses the project's files",
     .offset = offsetof(struct inspect_options, python)},
    {.flag = "layout",
     .type = OPT_CHOICE,
     .choices = "auto one class",
     .fallback = "auto",
     .help = "Whether the folders are parts of one project or a class with one project each",
     .offset = offsetof(struct inspect_options, layout)},
    WITHHELD_INCLUDE_ROW(struct inspect_options),
    {.flag = "all",
     .short_flag = 'a',
     .type = OPT_BOOL,
     .help = "Show the details of each project of a class, and list every module and every file "
             "that is not sent",
     .offset = offsetof(struct inspect_options, all)},
    VERB_JSON_ROW(struct inspect_options, "Print one JSON object per project, with all details"),
};

static const struct opt_table table = {
    .program = "testmesh inspect",
    .usage = "[options] FOLDER | ZIP",
    .examples = "my-project\n"
                "class.zip --tests tests\n",
    .about = "Shows what testmesh finds in a folder or a zip, and why: the projects, the files "
             "that look like test modules, the packages to install, and the settings of testmesh.ini. "
             "Several projects are "
             "shown as a table. No project code runs. The final "
             "list of modules comes from pytest when the tests run.",
    .rows = rows,
    .row_count = countof(rows),
};

static json_t *describe(const struct inspect_options *self, const struct unpack *unpack,
                        const char *flag, const struct cli_parts *parts, struct err *err)
{
    owned_fd int fd = memfd_create("describe.zip", MFD_CLOEXEC);
    owned_mem char *program = mem_printf("/proc/%d/fd/%d", (int)getpid(), fd);
    owned_mem char *settings =
        mem_printf("--settings=%s", unpack->settings ? unpack->settings : "");
    const char *const argv[] = {self->python,    "-I",     program,
                                unpack->tree,    settings, "--as-author",
                                "--lacks-setup", flag,     NULL};
    const struct local_run spec = {
        .argv = argv, .timeout_ms = DESCRIBE_MS, .output_max = DESCRIBE_MAX};
    owned_buf out = BUF_INIT;
    if (file_write_all(fd, parts->describe_zip, parts->describe_zip_len, err) != 0 ||
        local_run(&spec, &out, err) != 0) {
        err_wrap(err, "reading %.200s", unpack->tree);
        return NULL;
    }
    return json_in_parse(buf_str(&out), out.len, err);
}

static const json_t *candidates_of(const json_t *described)
{
    return json_object_get(described, "candidates");
}

static const json_t *requirements_of(const json_t *described)
{
    static const char *const longer[] = {"whole", "named", "of_job", "extended", "grouped", "full"};
    for (size_t i = 0; i < countof(longer); i++)
        if (json_is_object(json_object_get(described, longer[i])))
            return json_object_get(described, longer[i]);
    return json_object_get(described, "requirements");
}

static void put_line(const char *label, const char *text, struct buf *out)
{
    buf_printf(out, "  %-13s ", label);
    text_safe(text, LINE_SHOWN, out);
    buf_putc(out, '\n');
}

static void put_modules(const json_t *modules, size_t limit, struct buf *out)
{
    size_t i;
    json_t *path;
    json_array_foreach((json_t *)(uintptr_t)modules, i, path)
    {
        if (i == limit) {
            buf_printf(out, "    … and %zu more (--all)\n", json_array_size(modules) - limit);
            return;
        }
        buf_puts(out, "    ");
        text_safe(json_is_string(path) ? json_string_value(path) : "?", LINE_SHOWN, out);
        buf_putc(out, '\n');
    }
}

/* Lines for the installer; comments and the marks that say where a line comes from are left out. */
static void put_requirements(const char *text, struct buf *out)
{
    while (*text != '\0') {
        size_t len = strcspn(text, "\n");
        owned_mem char *line = mem_strndup(text, len);
        const char *word = line + strspn(line, " \t\r");
        if (*word != '\0' && *word != '#') {
            buf_puts(out, "    ");
            text_safe(word, LINE_SHOWN, out);
            buf_putc(out, '\n');
        }
        text += len + (text[len] == '\n');
    }
}

static void put_tests(const json_t *described, bool has_given, size_t limit, struct buf *out)
{
    const json_t *modules = candidates_of(described);
    owned_buf count = BUF_INIT;
    if (has_given)
        put_line("tests", "the instructor's", out);
    if (has_given && json_array_size(modules) == 0)
        return;
    buf_printf(&count, "%zu file%s", json_array_size(modules),
               json_array_size(modules) == 1 ? " looks like a test module"
                                             : "s look like test modules");
    put_line(has_given ? "its own" : "tests", buf_str(&count), out);
    put_modules(modules, limit, out);
    if (json_in_str(described, "near", NULL) != NULL)
        put_line("note", json_in_str(described, "near", ""), out);
}

/* Lists the settings that a testmesh.ini changes. `file` is as describe.py quotes it. */
static void put_settings(const json_t *file, enum setting_mode mode, struct buf *out)
{
    struct setting_sources sources = {.mode = mode};
    enum setting_source source = setting_offer_file(&sources, file);
    for (enum setting setting = 0; setting < SETTING_COUNT; setting++) {
        struct setting_value value = setting_resolve(&sources, setting);
        const char *first = value.origin == source ? value.text + strspn(value.text, "\n") : "";
        int len = (int)strcspn(first, "\n");
        if (len == 0)
            continue;
        owned_mem char *text =
            mem_printf("%s%s %.*s%s (%s)", setting_key(setting),
                       setting_type(setting) == TYPE_SECTION ? ":" : " =", len, first,
                       first[len] != '\0' ? " …" : "", json_in_str(file, "path", ""));
        put_line("setting", text, out);
    }
}

static void add_note(json_t *described, const char *text)
{
    json_array_append_new(json_object_get(described, "notes"), json_string(text));
    json_array_append_new(json_object_get(described, "note_codes"), json_null());
}

/* Adds the fields and notes that a node would work out from the project's testmesh.ini.
 * `given_stated` has the keys of the instructor's file, and is NULL without one. */
static void resolve_settings(json_t *described, enum setting_mode mode, const json_t *given_stated)
{
    json_t *stated = json_object_get(json_object_get(described, "settings"), "stated");
    if (given_stated && json_object_size(stated) > 0 && !json_equal(stated, given_stated))
        add_note(described, "the project's testmesh.ini is replaced by the instructor's");
    if (given_stated)
        json_object_clear(stated);
    struct setting_sources sources = {.mode = mode};
    enum setting_source source = setting_offer_file(&sources, json_object_get(described, "settings"));
    uint32_t dist = setting_resolve(&sources, SETTING_DIST).number;
    uint32_t is_independent = setting_resolve(&sources, SETTING_INDEPENDENT).number;
    struct setting_value preload = setting_resolve(&sources, SETTING_PRELOAD);
    owned_json *run = json_pack("{s:{s:s}}", "run", "preload",
                                setting_word(SETTING_PRELOAD, preload.number));
    owned_mem char *ignored = setting_explain_ignored(&sources, source);
    json_object_set_new(described, "divides", json_boolean(dist == DIST_LOAD));
    json_object_set_new(described, "undivided", json_boolean(dist == DIST_NO));
    json_object_set_new(described, "independent", json_boolean(is_independent));
    if (preload.origin == source)
        json_object_update_recursive(described, run);
    if (ignored != NULL)
        add_note(described, ignored);
}

static void put_project(const char *name, const char *root, const json_t *described, enum setting_mode mode,
                        size_t limit, struct buf *out)
{
    bool has_given = mode == IN_CLASS;
    const json_t *pytest = json_object_get(described, "pytest");
    const json_t *requirements = requirements_of(described);
    text_safe(name, LINE_SHOWN, out);
    buf_putc(out, '\n');
    if (*root != '\0' && strcmp(root, name) != 0)
        put_line("folder", root, out);
    put_line("pytest reads", json_in_str(pytest, "config_file", "no settings: pytest's defaults"),
             out);
    put_line("needs", json_in_str(requirements, "why", ""), out);
    put_requirements(json_in_str(requirements, "text", ""), out);
    if (json_in_str(described, "requires_python", NULL) != NULL)
        put_line("python", json_in_str(described, "requires_python", ""), out);
    if (json_in_bool(described, "src_layout", false))
        put_line("path", "src is on the path, in addition to the root", out);
    bool is_asked = json_in_bool(described, "editable", false);
    const char *makes = json_in_str(json_object_get(described, "build"), "makes", NULL);
    if (is_asked || makes != NULL)
        put_line("built for", is_asked ? "install = editable in testmesh.ini" : makes, out);
    else if (json_in_bool(json_object_get(described, "build"), "is_declared", false))
        put_line("built with", json_in_str(json_object_get(described, "build"), "backend", ""), out);
    const json_t *setup = json_object_get(json_object_get(described, "setup"), "commands");
    if (!has_given && json_is_string(json_array_get(setup, 0)))
        put_line("runs first", json_string_value(json_array_get(setup, 0)), out);
    if (json_in_str(described, "manage", NULL) != NULL)
        put_line("runs first", "manage.py collectstatic", out);
    const json_t *migrate = json_object_get(json_object_get(described, "migration"), "commands");
    if (!has_given && json_is_string(json_array_get(migrate, 0)))
        put_line("migrates", json_string_value(json_array_get(migrate, 0)), out);
    put_settings(json_object_get(described, "settings"), mode, out);
    put_tests(described, has_given, limit, out);
    size_t i;
    json_t *note;
    json_array_foreach(json_object_get(described, "questions"), i, note)
    {
        const char *tool = json_in_str(note, "tool", "?");
        owned_mem char *text =
            mem_printf("%s, for %s", strcmp(tool, "backend") == 0 ? "the build backend" : tool,
                       json_in_str(note, "purpose", "?"));
        put_line("asks later", text, out);
    }
    json_array_foreach(json_object_get(described, "services"), i, note)
    {
        owned_mem char *text = mem_printf("%s: %s", json_in_str(note, "name", "?"),
                                          json_in_str(note, "details", "not supported"));
        put_line("service", text, out);
    }
    json_array_foreach(json_object_get(requirements, "rows"), i, note)
    {
        bool is_index = strcmp(json_in_str(note, "kind", ""), "index") == 0;
        owned_mem char *text = mem_printf(
            "%s: %s", json_in_str(note, "place", ""),
            is_index ? "a node refuses this index, unless it is the node's own or the operator "
                       "allows it with --allow-index"
                     : json_in_str(note, "words", ""));
        put_line("note", text, out);
    }
    json_array_foreach(json_object_get(described, "notes"), i, note)
        put_line("note", json_is_string(note) ? json_string_value(note) : "?", out);
}

struct inspection {
    const struct inspect_options *options;
    const struct cli_parts *parts;
    struct unpack unpack;
    struct buf out;
    size_t projects, modules, without_python;
    bool has_given;      /* tests of the instructor's: in the upload, or --tests */
    enum setting_mode mode; /* IN_CLASS, unless they have no test module */
    json_t *given_stated; /* the keys of their testmesh.ini; or NULL */
    struct buf given;    /* lines about them */
    bool is_class;       /* the projects are rows of `list` */
    struct tabular list;
};

/* ---- what was understood -----------------------------------------------------------------------
 */

static void put_rows(const json_t *notes, const char *ending, size_t limit, struct buf *out)
{
    const json_t *all = json_object_get(notes, "rows");
    size_t count = json_array_size(all), shown = count < limit ? count : limit;
    for (size_t i = 0; i < shown; i++) {
        const char *path = json_in_str(json_array_get(all, i), "path", "");
        text_safe(path, LINE_SHOWN, out);
        buf_puts(out, *path != '\0' ? ": " : "");
        text_safe(json_in_str(json_array_get(all, i), "why", ""), LINE_SHOWN, out);
        buf_printf(out, "%s\n", ending);
    }
    long long more = json_in_int(notes, "more", 0) + (long long)(count - shown);
    if (more > 0)
        buf_printf(out, "… and %lld more\n", more);
}

static void put_understood(const json_t *found, size_t files_shown, struct buf *out)
{
    size_t before = out->len;
    put_rows(json_object_get(found, "remarks"), "", SIZE_MAX, out);
    put_rows(json_object_get(found, "ignored"), ", left out", files_shown, out);
    buf_puts(out, out->len > before ? "\n" : "");
}

/* The remarks that concern a project: its own, and those on the whole upload. */
static json_t *remarks_on(const json_t *found, const char *folder)
{
    json_t *texts = json_array();
    size_t i;
    json_t *row;
    json_array_foreach(json_object_get(json_object_get(found, "remarks"), "rows"), i, row)
    {
        const char *path = json_in_str(row, "path", "");
        size_t len = strlen(path);
        bool is_above = strncmp(path, folder, len) == 0 && (folder[len] == '/' || !folder[len]);
        if (len == 0 || is_above)
            json_array_append_new(texts, json_string(json_in_str(row, "why", "")));
    }
    return texts;
}

/* ---- projects ----------------------------------------------------------------------------------
 */

static void add_json(struct inspection *self, const json_t *project, json_t *described)
{
    static const char *const facts[] = {"display_name", "platform", "platform_id", "group", "late"};
    const char *root = json_in_str(project, "folder", "");
    struct json_out json;
    json_object_set_new(described, "folder", json_string(json_in_str(project, "name", "")));
    json_object_set_new(described, "root", json_string(root));
    for (size_t i = 0; i < countof(facts); i++)
        if (json_object_get(project, facts[i]) != NULL)
            json_object_set(described, facts[i], json_object_get(project, facts[i]));
    json_object_set_new(described, "remarks", remarks_on(self->unpack.found, root));
    json_out_init(&json, &self->out);
    json_out_value(&json, described);
    buf_putc(&self->out, '\n');
}

static void add_text(struct inspection *self, const json_t *project, const json_t *described)
{
    const char *failure = json_in_str(project, "failure", NULL);
    const char *name = json_in_str(project, "display_name", json_in_str(project, "name", ""));
    buf_puts(&self->out, self->projects > 0 ? "\n" : "");
    if (failure == NULL) {
        put_project(name, json_in_str(project, "folder", ""), described, self->mode,
                    self->options->all ? SIZE_MAX : MODULES_SHOWN, &self->out);
        return;
    }
    text_safe(name, LINE_SHOWN, &self->out);
    buf_putc(&self->out, '\n');
    put_line("cannot run", failure, &self->out);
}

static const struct tabular_column columns[] = {
    {.title = "project", .kind = TABULAR_NAME},
    {.title = "files", .kind = TABULAR_NUMBER, .drop_rank = 1},
    {.title = "Python files", .kind = TABULAR_NUMBER},
    {.title = "own modules", .kind = TABULAR_NUMBER},
    {.title = "", .kind = TABULAR_NOTE},
};

static void add_row(struct inspection *self, const json_t *project, const json_t *described)
{
    const char *failure = json_in_str(project, "failure", NULL);
    size_t notes = json_array_size(json_object_get(described, "notes")) +
                   json_array_size(json_object_get(requirements_of(described), "rows"));
    long long python = json_in_int(project, "python_count", 0);
    self->without_python += python == 0 && failure == NULL;
    tabular_add(&self->list, TEXT_PLAIN, "%s",
                json_in_str(project, "display_name", json_in_str(project, "name", "")));
    tabular_add(&self->list, TEXT_PLAIN, "%lld", (long long)json_in_int(project, "file_count", 0));
    tabular_add(&self->list, TEXT_PLAIN, "%lld", python);
    tabular_add(&self->list, TEXT_PLAIN, "%zu", json_array_size(candidates_of(described)));
    if (failure != NULL)
        tabular_add(&self->list, TEXT_PLAIN, "cannot run: %s", failure);
    else if (notes > 0)
        tabular_add(&self->list, TEXT_PLAIN, "%zu note%s", notes, notes == 1 ? "" : "s");
    else
        tabular_add(&self->list, TEXT_PLAIN, "%s", "");
}

static int add_project(struct inspection *self, const json_t *project, struct err *err)
{
    const char *failure = json_in_str(project, "failure", NULL);
    owned_json *described = NULL;
    if (failure != NULL)
        described = json_pack("{s:s}", "failure", failure);
    else if (unpack_project(&self->unpack, project, err) == 0)
        described = describe(self->options, &self->unpack, self->mode == IN_CLASS ? "--given" : NULL,
                             self->parts, err);
    if (described == NULL)
        return err->code;
    if (failure == NULL)
        resolve_settings(described, self->mode, self->given_stated);
    self->modules += json_array_size(candidates_of(described));
    if (self->options->shared.json)
        add_json(self, project, described);
    else if (self->is_class)
        add_row(self, project, described);
    else
        add_text(self, project, described);
    self->projects++;
    return 0;
}

/* ---- the instructor's tests ------------------------------------------------------------------ */

static void put_texts(const char *title, const json_t *texts, const char *between, struct buf *out)
{
    for (size_t i = 0; i < json_array_size(texts); i++) {
        const char *text = json_string_value(json_array_get(texts, i));
        buf_puts(out, i == 0 ? title : between);
        text_safe(text != NULL ? text : "", LINE_SHOWN, out);
    }
    buf_puts(out, json_array_size(texts) > 0 ? "\n" : "");
}

static void add_given_settings(struct inspection *self, const json_t *file)
{
    self->given_stated = json_incref(json_object_get(file, "stated"));
    struct setting_sources sources = {.mode = self->mode};
    owned_mem char *ignored = setting_explain_ignored(&sources, setting_offer_file(&sources, file));
    put_settings(file, self->mode, &self->given);
    if (ignored != NULL)
        put_line("note", ignored, &self->given);
}

static int add_given(struct inspection *self, struct unpack *unpack, const json_t *tests,
                     struct err *err)
{
    const char *failure = json_in_str(tests, "failure", NULL);
    owned_json *found = NULL;
    if (failure == NULL && unpack_project(unpack, tests, err) == 0)
        found = describe(self->options, unpack, "--formats", self->parts, err);
    failure = json_in_str(found, "refusal", failure);
    if (failure != NULL)
        return err_set(err, ERR_UNPROCESSABLE, "%s", failure);
    if (found == NULL)
        return err->code;
    self->has_given = true;
    put_texts("format of the tests: ", json_object_get(found, "formats"), "; ", &self->given);
    put_texts("your tests run in each project: ",
              json_object_get(json_object_get(tests, "given"), "modules"), ", ", &self->given);
    self->mode = self->given.len > 0 ? IN_CLASS : IN_PROJECT;
    if (self->mode == IN_PROJECT)
        buf_puts(&self->given, "warning: no file of your tests looks like a test module\n");
    add_given_settings(self, json_object_get(found, "settings"));
    return 0;
}

static int add_named_tests(struct inspection *self, const char *archive, struct err *err)
{
    __attribute__((cleanup(unpack_fini))) struct unpack unpack = {0};
    const struct unpack_spec spec = {.layout = "auto", .is_tests = true};
    if (unpack_find(&unpack, archive, &spec, err) != 0 ||
        add_given(self, &unpack, json_array_get(json_object_get(unpack.found, "projects"), 0),
                  err) != 0)
        return err_wrap(err, "--tests");
    return 0;
}

/* ---- the command ----------------------------------------------------------------------------- */

static int unpack_all(struct inspection *self, const struct opt_list *operands, struct err *err)
{
    static const char *const layouts[] = {"auto", "one", "class"};
    const struct inspect_options *options = self->options;
    struct client_upload upload = {0};
    owned_instructor instructor = {0};
    if (link_is_repository(operands->items[0]) && access(operands->items[0], F_OK) != 0)
        return err_set(err, ERR_INVALID,
                       "no such file or folder; if this is a URL, clone the repository first");
    if (options->tests != NULL &&
        (instructor_pack(&instructor, options->tests, &(struct opt_list){0}, operands, &upload,
                         err) != 0 ||
         add_named_tests(self, upload.tests, err) != 0))
        return err->code;
    const char *layout = layouts[options->layout];
    bool is_class = options->tests != NULL || strcmp(layout, "class") == 0;
    const struct withheld_spec withhold = {.included = &options->included,
                                           .is_one = strcmp(layout, "one") == 0,
                                           .names_all = options->all};
    const struct unpack_spec spec = {.layout = layout,
                                     .withhold = is_class ? NULL : &withhold,
                                     .has_tests = options->tests != NULL,
                                     .omit = &instructor.solution_paths};
    return unpack_find(&self->unpack, operands->items[0], &spec, err);
}

/* A class may be longer than the screen, so its table comes first. */
static int inspect(struct inspection *self, struct err *err)
{
    const json_t *projects = json_object_get(self->unpack.found, "projects");
    bool is_text = !self->options->shared.json;
    size_t i, count = 0;
    json_t *project;
    json_array_foreach(projects, i, project)
    {
        if (!json_in_bool(project, "tests", false)) {
            count++;
        } else if (!is_text) {
            self->has_given = true;
            self->mode = IN_CLASS;
        } else if (!self->has_given && add_given(self, &self->unpack, project, err) != 0) {
            return err->code;
        }
    }
    self->is_class = is_text && count > 1 && !self->options->all;
    if (is_text && !self->is_class)
        put_understood(self->unpack.found, SIZE_MAX, &self->out);
    json_array_foreach(projects, i, project)
    {
        if (!json_in_bool(project, "tests", false) && add_project(self, project, err) != 0)
            return err->code;
    }
    if (self->is_class)
        tabular_put(&self->list, verb_width(), false, &self->out);
    buf_puts(&self->out, is_text && count > 0 ? "\n" : "");
    if (self->is_class)
        put_understood(self->unpack.found, FILES_SHOWN, &self->out);
    return 0;
}

static void put_total(struct inspection *self)
{
    struct buf *out = &self->out;
    buf_printf(out, "%zu project%s", self->projects, self->projects == 1 ? "" : "s");
    if (!self->has_given)
        buf_printf(out, ", %zu module%s", self->modules, self->modules == 1 ? "" : "s");
    if (self->without_python > 0)
        buf_printf(out, ", %zu without Python files", self->without_python);
    buf_printf(out, "%s\n%s", self->is_class ? "; --all shows the details of each" : "",
               buf_str(&self->given));
    if (self->projects > 1 && !self->has_given)
        buf_puts(out, "each project runs only its own tests, and one without tests gets 0\n"
                      "to run your own tests in all projects: testmesh run --tests FOLDER …\n");
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    struct inspection self = {.options = options,
                              .parts = parts,
                              .list = {.columns = columns, .column_count = countof(columns)}};
    struct err err = ERR_INIT;
    if (parts->describe_zip == NULL) {
        fputs("testmesh: this build does not contain describe.py\n", stderr);
        return CLI_CLUSTER;
    }
    int rc = unpack_all(&self, operands, &err);
    if (rc == 0)
        rc = inspect(&self, &err);
    if (rc == 0 && self.options->shared.json) {
        verb_print(&self.out);
    } else if (rc == 0) {
        put_total(&self);
        verb_say(&self.out);
    }
    buf_fini(&self.out);
    buf_fini(&self.given);
    json_decref(self.given_stated);
    tabular_fini(&self.list);
    unpack_fini(&self.unpack);
    if (rc != 0)
        return verb_fail(&err);
    return self.modules > 0 || self.has_given ? CLI_PASSED : CLI_NO_TESTS;
}

const struct cli_verb inspect_verb = {.name = "inspect",
                                      .summary = "Show what testmesh finds in a folder or a zip",
                                      .table = &table,
                                      .target_size = sizeof(struct inspect_options),
                                      .operands_min = 1,
                                      .operands_max = 1,
                                      .run = run};

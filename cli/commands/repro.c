/* The command `testmesh repro`, which creates a folder that runs one test module without a node:
 *
 *   project/      the project's files, with the instructor's tests laid over them
 *   packages.txt  the versions of the packages that the node installed
 *   formats.zip   testmesh's runner, if the instructor's tests need more than pytest
 *   run.sh        installs the packages, and runs the module with the variables of [env] */
#include "cli/client.h"
#include "cli/resolve.h"
#include "cli/result.h"
#include "cli/text.h"
#include "cli/unpack.h"
#include "cli/verb.h"
#include "proto/base/file.h"
#include "proto/base/folders.h"
#include "proto/base/ini.h"
#include "proto/base/mem.h"
#include "proto/base/percent.h"
#include "proto/base/shell.h"
#include "proto/base/str.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define PROJECT_PATH "$PWD:$PWD/src" /* the import path in run.sh */

struct repro_options {
    struct verb_shared shared;
    char *to;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct repro_options),
    {.flag = "to",
     .type = OPT_STRING,
     .metavar = "FOLDER",
     .help = "The new folder; by default repro-PROJECT",
     .offset = offsetof(struct repro_options, to)},
};

static const struct opt_table table = {
    .program = "testmesh repro",
    .usage = "[options] [ID | NAME] PROJECT MODULE",
    .examples = "week-3 'Ana Silva' tests/test_bank.py\n",
    .about = "Creates a folder that reproduces the failure of a module without a node. It contains "
             "the files of the project with the instructor's tests, the versions of its "
             "packages, and run.sh, which installs these and runs the module. It runs on this "
             "machine as it is, without a sandbox.",
    .rows = rows,
    .row_count = countof(rows),
};

struct repro {
    struct http_client *http;
    const char *id;
    const char *project;
    const char *module;
    const char *folder;
    char python[16]; /* such as "3.11"; empty if unknown */
    /* The setting own_plugins of the instructor's tests, "yes" or "no", which says whether a
     * project's pytest plugins are loaded. NULL if the module is not run under that rule. */
    const char *own_plugins;
    bool keeps_own_tests;
    bool has_named_unset; /* the node has listed the variables that the recipe cannot set */
    char *placement;      /* the rules that move and rename the project's files; owned, or NULL */
    char *start;          /* the folder in which the instructor's tests start; owned, or NULL */
    const struct cli_parts *parts;
};

static char *project_route(const struct repro *self, const char *target, const char *more)
{
    owned_buf path = BUF_INIT;
    buf_printf(&path, "/evaluation/%s/%s/", self->id, target);
    percent_encode(self->project, "", &path);
    buf_puts(&path, more);
    return buf_steal(&path);
}

/* Appends the response body of GET `path`. If `is_optional`, a missing resource is no error. */
static int fetch_body(const struct repro *self, const char *path, bool is_optional, struct buf *out,
                      struct err *err)
{
    owned_answer answer = {0};
    const struct http_request request = {.path = path};
    int rc = http_expect(self->http, &request, &answer, err);
    if (rc == ERR_NOT_FOUND && is_optional) {
        *err = (struct err)ERR_INIT;
        return 0;
    }
    if (rc == 0)
        buf_append(out, answer.body.data, answer.body.len);
    return rc;
}

/* Prints a note on something that run.sh lacks. `detail` comes from the node. */
static void print_note(const char *lack, const char *detail)
{
    owned_buf text = BUF_INIT;
    text_safe(detail, 1000, &text);
    fprintf(stderr, "testmesh: note: run.sh %s%s\n", lack, buf_str(&text));
}

/* Warns that run.sh does not start the project's services, such as a database. Their names are in
 * the project's notes. */
static void warn_of_services(const json_t *project)
{
    const json_t *notes = json_object_get(project, "notes");
    for (size_t i = 0; i < json_array_size(notes); i++) {
        const char *note = json_string_value(json_array_get(notes, i));
        if (note != NULL && result_identify_note(project, i) == MESSAGE_SERVICE)
            print_note("starts no server. On the mesh, ", note);
    }
}

/* Looks up the module, reads the evaluation's settings into `self`, and reports whether the module
 * is one of the instructor's tests. Errors: ERR_NOT_FOUND, and HTTP errors. */
static int find_module(struct repro *self, bool *is_instructors, struct err *err)
{
    owned_buf path = BUF_INIT;
    buf_printf(&path, "/evaluation/%s?must_match=1&project=", self->id);
    percent_encode(self->project, "", &path);
    owned_json *document = client_get_json(self->http, buf_str(&path), err);
    if (document == NULL)
        return err->code;
    /* The node resolves the name and returns only that project. */
    void *found = json_object_iter(json_object_get(document, "projects"));
    warn_of_services(json_object_iter_value(found));
    const char *unset = json_in_str(json_object_iter_value(found), "recipe_lacks", NULL);
    self->has_named_unset = unset != NULL;
    if (unset != NULL)
        print_note("lacks variables that you can export (`testmesh show --recipe` says more): ",
                   unset);
    if (json_object_get(json_object_iter_value(found), "mirror") != NULL)
        fputs("testmesh: note: this was a mirrored run, and run.sh lacks the caller's sent "
              "packages, import path and selection of tests; see pytest's option --mesh-replay\n",
              stderr);
    const json_t *modules =
        json_object_get(json_object_get(document, "module_results"), json_object_iter_key(found));
    const json_t *module = json_object_get(modules, self->module);
    *is_instructors = json_in_bool(module, "given", false);
    self->keeps_own_tests = json_in_bool(document, "keeps_own_tests", false);
    self->start = *is_instructors ? str_dup_or_null(json_in_str(document, "folder", NULL)) : NULL;
    self->placement = str_dup_or_null(json_in_str(document, "placement", NULL));
    if (*is_instructors && json_in_int(document, "marking_rules", 0) > 0)
        self->own_plugins = json_in_bool(document, "own_plugins", false) ? "yes" : "no";
    if (modules == NULL)
        return err_set(err, ERR_NOT_FOUND, "evaluation %s has no project %.200s", self->id,
                       self->project);
    if (module == NULL)
        return err_set(err, ERR_NOT_FOUND,
                       "%.200s has no module %.200s; `testmesh show -m` lists them", self->project,
                       self->module);
    return 0;
}

static int write_file(const struct repro *self, const char *name, const struct buf *text,
                      unsigned mode, struct err *err)
{
    owned_mem char *path = mem_printf("%s/%s", self->folder, name);
    return file_replace(path, buf_str(text), text->len, mode, err);
}

static int write_sources(const struct repro *self, bool is_instructors, struct err *err)
{
    owned_mem char *sources = project_route(self, "sources", "");
    owned_mem char *tests = project_route(self, "sources", "?part=tests");
    owned_mem char *folder = mem_printf("%s/project", self->folder);
    owned_buf project_bundle = BUF_INIT;
    owned_buf tests_bundle = BUF_INIT;
    if (fetch_body(self, sources, false, &project_bundle, err) != 0 ||
        fetch_body(self, tests, true, &tests_bundle, err) != 0)
        return err->code;
    const struct unpack_overlay overlay = {.tests = tests_bundle.len > 0 ? &tests_bundle : NULL,
                                           .placement = self->placement,
                                           .replaces_tests =
                                               is_instructors && !self->keeps_own_tests,
                                           .reserves_names = self->own_plugins != NULL};
    int rc = unpack_bundle(folder, &project_bundle, overlay, err);
    owned_mem char *above = mem_printf("%s/" FOLDERS_REPOSITORY, folder);
    if (file_exists(above))
        print_note("does not see the rest of the repository, which is in ", above);
    return rc;
}

/* Writes packages.txt from the node's list, and takes the Python version from its first line, such
 * as "# Python 3.11.2". */
static int write_packages(struct repro *self, struct err *err)
{
    owned_mem char *path = project_route(self, "logs", "");
    owned_buf list = BUF_INIT;
    if (fetch_body(self, path, true, &list, err) != 0)
        return err->code;
    if (sscanf(buf_str(&list), "# Python %15[0-9.]", self->python) != 1) {
        fputs("testmesh: warning: the node does not know the versions of the packages; the latest "
              "pytest is used\n",
              stderr);
        buf_clear(&list);
        buf_puts(&list, "pytest\n");
    }
    char *dot = strchr(self->python, '.');
    dot = dot != NULL ? strchr(dot + 1, '.') : NULL;
    if (dot != NULL)
        *dot = '\0';
    return write_file(self, "packages.txt", &list, 0644, err);
}

static int take_recipe_row(void *arg, const struct ini_row *row, struct err *err)
{
    (void)err;
    if (row->setting == SETTING_SETUP && *row->value != '\0')
        print_note("does not run the set-up step: ", row->value);
    if (row->setting != SETTING_ENV)
        return 0;
    owned_mem char *assignment = mem_printf("%s=%s", row->key, row->value);
    shell_put_word(assignment, arg);
    /* As on a node, the project's folders follow its own PYTHONPATH. */
    buf_puts(arg, strcmp(row->key, "PYTHONPATH") == 0 ? ":\"" PROJECT_PATH "\" " : " ");
    return 0;
}

/* Results stored before 0.4.0 name the variables that a recipe cannot set only in the comments of
 * its last section, [env]. */
static void warn_of_recipe_comments(const char *recipe)
{
    const char *at = strstr(recipe, "\n[env]\n");
    while (at != NULL && (at = strstr(at, "\n# ")) != NULL) {
        at += strlen("\n# ");
        owned_mem char *comment = mem_strndup(at, strcspn(at, "\n"));
        print_note("lacks a variable that you can export. ", comment);
    }
}

/* Appends the variables of the project's recipe as arguments for env(1). */
static int put_variables(const struct repro *self, struct buf *out, struct err *err)
{
    owned_mem char *path = project_route(self, "recipes", "");
    owned_buf recipe = BUF_INIT;
    if (fetch_body(self, path, true, &recipe, err) != 0)
        return err->code;
    ini_read_all(buf_str(&recipe), take_recipe_row, out);
    if (!self->has_named_unset)
        warn_of_recipe_comments(buf_str(&recipe));
    return 0;
}

/* Returns whether plain pytest is not enough. Tests in another grader's format, and the setting
 * own_plugins, need testmesh's runner (runner/formats/__main__.py). */
static bool needs_format_runner(const struct repro *self)
{
    owned_mem char *formats_folder = mem_printf("%s/project/%s/.testmesh-formats", self->folder,
                                                self->start != NULL ? self->start : ".");
    return self->parts->describe_zip != NULL &&
           (self->own_plugins != NULL || file_exists(formats_folder));
}

static int write_formats(const struct repro *self, struct err *err)
{
    owned_mem char *path = mem_printf("%s/formats.zip", self->folder);
    return file_replace(path, self->parts->describe_zip, self->parts->describe_zip_len, 0644, err);
}

/* Writes run.sh. A package list from the node is complete, so it is installed without
 * dependencies. */
static int write_script(const struct repro *self, bool is_instructors, struct err *err)
{
    bool is_known = self->python[0] != '\0';
    bool has_format_runner = is_instructors && needs_format_runner(self);
    const char *flags = is_known ? "--quiet --no-deps" : "--quiet";
    owned_buf variables = BUF_INIT;
    owned_buf text = BUF_INIT;
    if (put_variables(self, &variables, err) != 0)
        return err->code;
    buf_puts(&text,
             "#!/bin/sh\n"
             "# Installs the packages into env, once, and runs the module. Options for pytest "
             "can follow.\n"
             "set -e\n"
             "cd \"$(dirname \"$0\")\"\n"
             "if [ ! -e env/ready ]; then\n"
             "    rm -rf env\n"
             "    if command -v uv >/dev/null; then\n");
    buf_printf(&text, "        uv venv --quiet %s%s env\n", is_known ? "--python " : "",
               self->python);
    buf_printf(&text, "        uv pip install --python env/bin/python %s -r packages.txt\n", flags);
    buf_printf(&text,
               "    else\n"
               "        \"$(command -v python%s || command -v python3)\" -m venv env\n"
               "        env/bin/python -m pip install %s -r packages.txt\n"
               "    fi\n"
               "    touch env/ready\n"
               "fi\n"
               "cd project\n",
               is_known ? self->python : "3", flags);
    owned_buf up = BUF_INIT; /* from the start of the tests to run.sh */
    buf_puts(&up, "../");
    if (self->start != NULL) {
        buf_puts(&text, "cd ./");
        shell_put_word(self->start, &text);
        buf_putc(&text, '\n');
        for (const char *at = self->start; at != NULL; at = strchr(at + 1, '/'))
            buf_puts(&up, "../");
    }
    buf_printf(&text, "%sPYTHONPATH=\"" PROJECT_PATH "\" exec env -- %s%senv/bin/python %s%s ",
               is_instructors ? "export PYTHONHASHSEED=\"${PYTHONHASHSEED:-0}\"\n" : "",
               buf_str(&variables), buf_str(&up), has_format_runner ? buf_str(&up) : "",
               has_format_runner ? "formats.zip/testmesh_formats" : "-m pytest");
    if (has_format_runner && self->own_plugins != NULL)
        buf_printf(&text, "--own-plugins=%s ", self->own_plugins);
    shell_put_word(self->module, &text);
    buf_puts(&text, " \"$@\"\n");
    if (has_format_runner && write_formats(self, err) != 0)
        return err->code;
    return write_file(self, "run.sh", &text, 0755, err);
}

static int create_folder(struct repro *self, struct err *err)
{
    bool is_instructors = false;
    if (find_module(self, &is_instructors, err) != 0)
        return err->code;
    if (mkdir(self->folder, 0755) != 0)
        return err_set(err, errno == EEXIST ? ERR_INVALID : ERR_IO,
                       "make the folder %.300s: %m; --to names another one", self->folder);
    if (is_instructors)
        fputs("testmesh: note: if the tests draw random inputs without a seed of their own, run.sh "
              "draws other ones than the evaluation did, whose seed is secret\n",
              stderr);
    if (write_sources(self, is_instructors, err) == 0 && write_packages(self, err) == 0 &&
        write_script(self, is_instructors, err) == 0)
        return 0;
    (void)!file_remove_tree(self->folder, NULL); /* an incomplete folder is useless */
    return (int)err->code;
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    const struct repro_options *self = options;
    struct err err = ERR_INIT;
    bool is_named = operands->count > 2;
    char **target = operands->items + is_named;
    owned_http *http = verb_connect(&self->shared, &err);
    owned_mem char *id =
        resolve_evaluation(http, &self->shared, is_named ? operands->items[0] : NULL, &err);
    owned_mem char *project = resolve_project(http, id, target[0], &err);
    owned_mem char *folder =
        self->to != NULL ? mem_strdup(self->to) : mem_printf("repro-%s", target[0]);
    struct repro repro = {.http = http,
                          .id = id,
                          .project = project,
                          .module = target[1],
                          .folder = folder,
                          .parts = parts};
    bool is_created = project != NULL && create_folder(&repro, &err) == 0;
    free(repro.placement);
    free(repro.start);
    if (!is_created)
        return verb_fail(&err);
    owned_buf line = BUF_INIT;
    buf_puts(&line, "to run it: ");
    shell_put_word(folder, &line);
    buf_puts(&line, "/run.sh\n");
    verb_print(&line);
    return CLI_PASSED;
}

const struct cli_verb repro_verb = {.name = "repro",
                                    .summary =
                                        "Put a module into a folder to reproduce its failure",
                                    .table = &table,
                                    .target_size = sizeof(struct repro_options),
                                    .operands_min = 2,
                                    .operands_max = 3,
                                    .without_node = TEMPORARY_NODE_READS,
                                    .run = run};

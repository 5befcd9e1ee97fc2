/* Writes how a project was set up, as a one-line summary and as a testmesh.ini that repeats the
 * run. The values come from the recipe (the merged settings) and from the plan (the choices that
 * the preparation recorded). Anything that the file cannot express becomes a comment in it. */
#include "node/prepare/recipe_text.h"

#include "node/doc/doc_options.h"
#include "proto/base/ini.h"
#include "proto/base/mem.h"
#include "runner/services/services.h"

#include <assert.h>
#include <string.h>

void recipe_put_line(const struct recipe_text *self, struct buf *out)
{
    const struct doc_choices *choices = &self->plan->recipe.choices;
    owned_mem char *services = service_name_set(self->plan->services);
    assert(self->plan->python);
    buf_printf(out, "Python %s", self->plan->python);
    if (choices->tox)
        buf_printf(out, "; tox environment %s", choices->tox);
    else if (self->source)
        buf_printf(out, "; packages from %.300s", self->source);
    if (choices->as_of)
        buf_printf(out, "; versions as of %s", choices->as_of);
    if (self->req->projects[self->plan->p].kept)
        buf_puts(out, "; versions of the earlier evaluation");
    if (self->recipe->build.packages)
        buf_puts(out, "; a build");
    if (self->recipe->setup.commands.count > 0)
        buf_puts(out, "; a set-up step");
    if (self->recipe->setup.is_of_job)
        buf_puts(out, "; steps of the workflow");
    if (*services != '\0')
        buf_printf(out, "; %s", services);
    /* A suite that passes here can fail under a bare `pytest`, which has a shorter import path. */
    if (!self->req->grading && !self->req->options.has_own_command)
        buf_puts(out, "; run as python -m pytest");
}

/* ---- testmesh.ini ---------------------------------------------------------------------------- */

/* Appends `text` and ends its last line. Each further line begins with `margin`. */
static void put_lines(const char *text, const char *margin, struct buf *out)
{
    for (; *text != '\0'; text++)
        if (*text != '\n' && *text != '\r')
            buf_putc(out, *text);
        else if (text[1] != '\0')
            buf_printf(out, "\n%s", margin);
    buf_putc(out, '\n');
}

/* Appends "key = text". Like put_comment(), it appends nothing if `text` is NULL. */
static void put_key(const char *key, const char *text, struct buf *out)
{
    if (!text)
        return;
    buf_printf(out, "%s =%s", key, *text == '\0' || *text == '\n' ? "" : " ");
    put_lines(text, "    ", out);
}

static void put_comment(const char *label, const char *text, struct buf *out)
{
    if (!text)
        return;
    buf_printf(out, "# %s: ", label);
    put_lines(text, "#     ", out);
}

/* Lists in a comment the request's options that testmesh.ini has no key for. It clears the options
 * that need no mention and prints the rest, so that a newly added option appears automatically. */
static void put_other_options(struct doc_options options, struct buf *out)
{
    owned_buf text = BUF_INIT;
    struct json_out json;
    options.python = options.prefer_python = options.tox = options.setup = options.as_of = NULL;
    options.variables.count = options.services = 0;
    options.priority = 0;
    options.is_mirror = options.is_independent = false;
    options.collected = 0;
    options.dist = DOC_DIST_AS_SET;
    if (!doc_options_has_any(&options))
        return;
    json_out_init(&json, &text);
    json_out_open_object(&json);
    doc_options_put(&options, &json);
    json_out_close_object(&json);
    put_comment("The request must add what has no key here", buf_str(&text), out);
}

static void put_setup(const struct recipe *recipe, const json_t *project_ini, struct buf *out)
{
    const struct recipe_setup *setup = &recipe->setup;
    /* The commands of tox or the steps of a workflow may have been turned off. */
    if (setup->commands.count == 0 && (recipe->tox || recipe->settings[SETTING_SETUP].is_set ||
                                       json_object_get(project_ini, "setup")))
        put_key("setup", "", out);
    for (size_t i = 0; i < setup->commands.count; i++)
        if (setup->is_of_tox)
            put_comment("commands_pre", setup->commands.items[i], out);
        else
            put_key("setup", setup->commands.items[i], out);
}

/* A request's "no" stands among its other options. */
static void put_choice(const struct recipe *recipe, enum setting setting, const json_t *project_ini,
                       struct buf *out)
{
    struct setting_value value = recipe->settings[setting];
    const char *key = setting_key(setting);
    bool is_requested = value.origin == FROM_REQUEST && value.number > 0;
    put_key(key,
            is_requested ? setting_word(setting, value.number)
                         : json_in_str(project_ini, key, NULL),
            out);
}

/* Copies the keys of the project's file that put_keys() does not derive from the run, so that a
 * newly added setting appears automatically. */
static void put_copied_keys(const json_t *project_ini, struct buf *out)
{
    static const bool is_derived[SETTING_COUNT] = {
        [SETTING_PYTHON] = true,   [SETTING_TOX] = true,        [SETTING_SETUP] = true,
        [SETTING_SERVICES] = true, [SETTING_DIST] = true,       [SETTING_INDEPENDENT] = true,
        [SETTING_AS_OF] = true,    [SETTING_CONSTRAINTS] = true};
    for (enum setting setting = 0; setting < SETTING_COUNT; setting++)
        if (!is_derived[setting] && setting_has_source(setting, FROM_PROJECT) &&
            setting_type(setting) != TYPE_SECTION)
            put_key(setting_key(setting), json_in_str(project_ini, setting_key(setting), NULL),
                    out);
}

static void put_keys(const struct recipe_text *self, const json_t *project_ini, struct buf *out)
{
    const struct doc_choices *choices = &self->plan->recipe.choices;
    owned_mem char *services = service_name_set(self->plan->services);
    owned_mem char *versions = mem_printf("\n%s", self->versions);
    bool names_services = self->recipe->services.is_requested;
    put_key("python", self->plan->python, out);
    put_key("tox", choices->tox ? choices->tox : "none", out);
    put_setup(self->recipe, project_ini, out);
    put_key("services", names_services ? services : json_in_str(project_ini, "services", NULL),
            out);
    put_choice(self->recipe, SETTING_DIST, project_ini, out);
    put_choice(self->recipe, SETTING_INDEPENDENT, project_ini, out);
    put_copied_keys(project_ini, out);
    put_key("as_of", choices->as_of ? choices->as_of : "none", out);
    put_key("constraints",
            *self->versions ? versions : json_in_str(project_ini, "constraints", NULL), out);
}

static void add_name(const char *name, struct buf *names)
{
    buf_printf(names, "%s%s", names->len > 0 ? ", " : "", name);
}

/* Appends a variable, with the first kind of quotes that the INI parser reads back unchanged. */
static void put_variable(const char *name, const char *value, struct buf *out, struct buf *unset)
{
    static const char *const quotes[] = {"", "\"", "'"};
    for (size_t i = 0; i < countof(quotes); i++) {
        owned_mem char *text = mem_printf("%s%s%s", quotes[i], value, quotes[i]);
        owned_buf read = BUF_INIT;
        ini_value(text, strlen(text), &read);
        if (strcmp(buf_str(&read), value) == 0) {
            put_key(name, text, out);
            return;
        }
    }
    put_comment("The request must add the variable", name, out);
    add_name(name, unset);
}

/* Appends the body of [env]. `named` has the variables of the project's own [env], and `all` also
 * has those detected in its other files. Changes both objects. */
static void put_variables(const struct recipe_text *self, json_t *named, json_t *all,
                          struct buf *out, struct buf *unset)
{
    const struct recipe_variables *variables = &self->recipe->variables;
    const char *name;
    const json_t *value;
    for (size_t i = 0; i < variables->count; i++) {
        const char *item = variables->items[i], *equals = strchr(item, '=');
        if (equals)
            json_object_setn_new(named, item, (size_t)(equals - item), json_string(equals + 1));
    }
    for (size_t i = 0; i < self->req->env.count; i++) {
        json_object_del(named, self->req->env.items[i]);
        json_object_del(all, self->req->env.items[i]);
        put_comment("The request must add the secret", self->req->env.items[i], out);
        add_name(self->req->env.items[i], unset);
    }
    json_object_foreach(all, name, value)
    {
        if (json_object_get(named, name))
            continue;
        owned_mem char *assignment = mem_printf("%s = %s", name, json_in_str(all, name, ""));
        put_comment("From the project", assignment, out);
        add_name(name, unset);
    }
    json_object_foreach(named, name, value)
        put_variable(name, json_in_str(named, name, ""), out, unset);
}

static json_t *parse_or_null(const char *json)
{
    return json ? json_in_parse(json, strlen(json), NULL) : NULL;
}

void recipe_put_ini(const struct recipe_text *self, struct buf *out, struct buf *unset)
{
    owned_json *project_ini = json_deep_copy(self->project->settings);
    owned_json *run = parse_or_null(self->recipe->project_settings);
    const json_t *command = json_object_get(run, "command");
    owned_mem char *args = json_dumps(json_object_get(command, "args"), 0);
    const json_t *of_plugins = json_object_get(command, "plugins");
    owned_mem char *plugins = json_object_size(of_plugins) > 0 ? json_dumps(of_plugins, 0) : NULL;
    const char *folder = json_in_str(command, "directory", "");
    owned_buf variables = BUF_INIT;
    assert(self->plan->python && self->versions);
    put_comment("To repeat the run, save this in the project as",
                json_in_str(project_ini, "path", "testmesh.ini"), out);
    if (self->req->options.is_mirror)
        buf_puts(out, "# This was a mirrored run. The file only limits the versions in detect\n"
                      "# mode, which lacks the caller's sent packages and undeclared packages.\n");
    put_other_options(self->req->options, out);
    put_comment("Packages from", self->source, out);
    put_comment("About the packages", self->project->facts, out);
    put_comment("Not installed as listed", self->plan->left_out, out);
    put_comment("Arguments of the test command", args, out);
    put_comment("Its arguments for plugins", plugins, out);
    put_comment("Its folder", *folder != '\0' ? folder : NULL, out);
    buf_puts(out, "[testmesh]\n");
    put_keys(self, json_object_get(project_ini, "testmesh"), out);
    put_variables(self, json_object_get(project_ini, "env"), json_object_get(run, "env"),
                  &variables, unset);
    if (variables.len > 0)
        buf_printf(out, "\n[env]\n%s", buf_str(&variables));
}

/* The list of commands ("verbs"), grouped as `testmesh help` prints them. A new command must be
 * added to `groups`. For an unknown command, the suggestion comes from a table of synonyms, else
 * from a file of that name, else from the nearest spelling. */
#include "cli/help.h"

#include "cli/text.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/shell.h"

#include <string.h>

#define GROUP_MAX  14
#define NAME_SHOWN 60

const struct cli_verb node_verb = {.name = "node", .summary = "Start a node"};

static const struct {
    const char *title;
    const char *example;
    const struct cli_verb *verbs[GROUP_MAX];
} groups[] = {
    {"Run tests",
     "run my-project",
     {&run_verb, &inspect_verb, &rerun_verb, &watch_verb, &cancel_verb}},
    {"Read results",
     "tests --failed",
     {&show_verb, &tests_verb, &logs_verb, &matrix_verb, &diff_verb, &repro_verb, &ls_verb,
      &rm_verb}},
    {"Grade a class",
     "export -o marks.csv",
     {&check_verb, &assignment_verb, &criteria_verb, &adjust_verb, &export_verb}},
    {"Run single programs", "exec script.py", {&stress_verb, &exec_verb, &eval_verb}},
    {"Operate nodes",
     "node --data my-node",
     {&node_verb, &dev_verb, &doctor_verb, &mesh_verb, &stats_verb, &token_verb, &join_verb,
      &drain_verb, &leave_verb, &retire_verb, &backup_verb, &restore_verb, &verify_verb,
      &acknowledge_verb}},
    {"About this program",
     "help run",
     {&version_verb, &completion_verb, &manual_verb, &markdown_verb}},
};

const struct cli_verb *verb_at(size_t index)
{
    for (size_t i = 0; i < countof(groups); i++)
        for (size_t j = 0; j < GROUP_MAX && groups[i].verbs[j] != NULL; j++)
            if (index-- == 0)
                return groups[i].verbs[j];
    return NULL;
}

const struct cli_verb *help_find(const char *name)
{
    size_t i = 0;
    while (verb_at(i) != NULL && strcmp(verb_at(i)->name, name) != 0)
        i++;
    return verb_at(i);
}

void help_put_list(struct buf *out)
{
    buf_puts(out,
             "Usage: testmesh COMMAND [options] …\n\n"
             "Runs the tests of Python projects in sandboxes, on one node or many, and grades\n"
             "them.\n");
    for (size_t i = 0; i < countof(groups); i++) {
        buf_printf(out, "\n%s (for example: testmesh %s)\n", groups[i].title, groups[i].example);
        for (size_t j = 0; j < GROUP_MAX && groups[i].verbs[j] != NULL; j++) {
            const struct cli_verb *verb = groups[i].verbs[j];
            if (!verb->hidden)
                buf_printf(out, "  %-11s %s\n", verb->name, verb->summary);
        }
    }
    buf_puts(out,
             "\nStart with `testmesh run FOLDER`; it needs no node.\n"
             "`testmesh help COMMAND` shows the options of a command, and examples.\n"
             "The manual starts at docs/README.md in the source; the Debian package has it in\n"
             "/usr/share/doc/testmesh.\n");
}

/* ---- mistakes -------------------------------------------------------------------------------- */

/* Words that people know from other tools. */
static const struct {
    const char *words; /* each between spaces */
    const char *command;
    const char *hint;
} synonyms[] = {
    {" server serve start daemon ", "node", NULL},
    {" list ", "ls", NULL},
    {" status results result marks grades ", "show", NULL},
    {" stop abort ", "cancel", NULL},
    {" follow ", "watch", NULL},
    {" test submit pytest evaluate ", "run", NULL},
    {" grade mark ", "run", "to grade a class: testmesh run class.zip --tests FOLDER"},
    {" nodes cluster ", "mesh", NULL},
    {" log ", "logs", NULL},
    {" delete remove purge ", "rm", NULL},
    {" search fuzz ", "stress", NULL},
    {" preview ", "inspect", NULL},
    {" login log-in signin auth logout ", NULL,
     "there is no login: put your token into the variable TESTMESH_TOKEN"},
};

static void put_nearest(const char *name, struct buf *out)
{
    owned_buf words = BUF_INIT;
    size_t len = 0;
    for (size_t i = 0; verb_at(i) != NULL; i++)
        buf_printf(&words, "%s ", verb_at(i)->name);
    buf_puts(&words, "help");
    const char *near = opt_nearest(name, buf_str(&words), &len);
    if (near != NULL)
        buf_printf(out, "; did you mean %.*s?", (int)len, near);
}

void help_put_unknown(const char *name, struct buf *out)
{
    owned_mem char *word = mem_printf(" %s ", name);
    owned_buf shown = BUF_INIT;
    size_t i = 0;
    while (i < countof(synonyms) && strstr(synonyms[i].words, word) == NULL)
        i++;
    text_safe(name, NAME_SHOWN, &shown);
    buf_printf(out, "testmesh: %s: unknown command", buf_str(&shown));
    if (i < countof(synonyms)) {
        if (synonyms[i].command != NULL)
            buf_printf(out, "; did you mean %s?", synonyms[i].command);
        if (synonyms[i].hint != NULL)
            buf_printf(out, "\n  %s", synonyms[i].hint);
    } else if (file_exists(name)) {
        buf_puts(out, "\n  to run its tests: testmesh run ");
        shell_put_word(buf_str(&shown), out);
    } else {
        put_nearest(name, out);
    }
    buf_puts(out, "\n  `testmesh help` lists the commands\n");
}

/* Returns the length of the argument at the start of a usage line. */
static size_t argument_length(const char *usage)
{
    size_t len = *usage == '[' ? strcspn(usage, "]") : 0;
    len += strcspn(usage + len, " ");
    while (strncmp(usage + len, " | ", 3) == 0)
        len += 3 + strcspn(usage + len + 3, " ");
    return len;
}

void help_put_missing(const char *usage, size_t given, size_t needed, struct buf *out)
{
    for (size_t at = 0; *usage != '\0' && at < needed;) {
        size_t len = argument_length(usage);
        if (*usage != '[' && at++ >= given)
            buf_printf(out, "%s%.*s",
                       at == given + 1 ? ""
                       : at == needed  ? " and "
                                       : ", ",
                       (int)len, usage);
        usage += len + (usage[len] == ' ');
    }
    buf_puts(out, needed - given > 1 ? " are missing" : " is missing");
}

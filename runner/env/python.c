#include "runner/env/python.h"

#include "proto/base/file.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "runner/env/probe.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

extern char **environ;

/* Importing json would take a third of the time. */
static const char question[] =
    "import os, site, sys, sysconfig\n"
    "try: from _json import encode_basestring_ascii as quote\n"
    "except ImportError: from json import dumps as quote\n"
    "lacks = ''\n"
    "for name in sys.argv[1].split():\n"
    "    if name == 'pip': sys.path += site.getsitepackages()\n"
    "    try: __import__(name)\n"
    "    except ImportError: lacks = name\n"
    "real = os.path.realpath\n"
    "facts = {'executable': real(sys.executable), 'prefix': real(sys.base_prefix),\n"
    "    'exec_prefix': real(sys.base_exec_prefix), 'stdlib': real(os.path.dirname(os.__file__)),\n"
    "    'implementation': sys.implementation.name, 'version': '%d.%d.%d' % sys.version_info[:3],\n"
    "    'abi': sysconfig.get_config_var('SOABI') or sys.implementation.cache_tag or '',\n"
    "    'platform': sysconfig.get_platform(), 'tag': sys.implementation.cache_tag or '',\n"
    "    'header': sysconfig.get_path('include', 'posix_prefix') + '/Python.h',\n"
    "    'flags': getattr(sys, 'abiflags', ''), 'lacks': lacks}\n"
    "print('{%s}' % ','.join(quote(key) + ':' + quote(facts[key]) for key in facts))\n";

/* Runs the question and returns the answer, owned, or NULL. */
static json_t *ask(const char *program, uid_t uid, const char *modules, const char *const *envp,
                   struct err *err)
{
    const char *const argv[] = {program, "-I", "-S", "-c", question, modules ? modules : "", NULL};
    owned_buf answer = BUF_INIT;
    if (probe_run(&(struct probe){.argv = argv, .envp = envp, .uid = uid}, &answer, err) != 0)
        return NULL;
    json_t *out = json_in_parse(buf_str(&answer), answer.len, err);
    if (out == NULL)
        err_set(err, ERR_INTERNAL, "%s gave an invalid response when asked for its version and paths",
                program);
    return out;
}

/* What /usr and its kin hold is visible in every jail. */
static bool is_given(const char *path)
{
    static const char *const given[] = {"/usr/", "/lib/", "/lib64/", "/bin/"};
    for (size_t i = 0; i < countof(given); i++) {
        size_t len = strlen(given[i]);
        if (strncmp(path, given[i], len) == 0 || strncmp(path, given[i], len - 1) == 0)
            return path[len - 1] == '/' || path[len - 1] == '\0';
    }
    return false;
}

bool python_is_below(const char *path, const char *folder)
{
    size_t len = strlen(folder);
    return strncmp(path, folder, len) == 0 && (path[len] == '/' || path[len] == '\0');
}

static void add_bind(struct python *self, const char *path)
{
    if (path == NULL || path[0] != '/' || path[1] == '\0' || is_given(path))
        return;
    for (size_t i = 0; i < self->bind_count; i++) {
        if (python_is_below(path, self->binds[i]))
            return;
    }
    if (self->bind_count < PYTHON_BINDS_MAX)
        self->binds[self->bind_count++] = mem_strdup(path);
}

static int take_answer(struct python *self, const json_t *answer, struct err *err)
{
    self->executable = mem_strdup(json_in_str(answer, "executable", ""));
    self->base_prefix = mem_strdup(json_in_str(answer, "prefix", ""));
    self->version = mem_strdup(json_in_str(answer, "version", ""));
    self->abi = mem_strdup(json_in_str(answer, "abi", ""));
    self->platform = mem_strdup(json_in_str(answer, "platform", ""));
    self->tag = mem_strdup(json_in_str(answer, "tag", ""));
    self->header = mem_strdup(json_in_str(answer, "header", ""));
    if (self->executable[0] != '/' || self->base_prefix[0] != '/' || *self->version == '\0')
        return err_set(err, ERR_INTERNAL, "%s does not report the path of its executable",
                       self->asked);
    if (strcmp(json_in_str(answer, "implementation", ""), "cpython") != 0)
        return err_set(err, ERR_UNPROCESSABLE, "%s is no CPython", self->asked);
    if (strncmp(self->version, "3.", 2) == 0 && strtoul(self->version + 2, NULL, 10) < 8)
        return err_set(err, ERR_UNPROCESSABLE, "%s is Python %s; 3.8 or newer is needed",
                       self->asked, self->version);
    /* A mesh knows a Python by its minor version, so both builds would run parts of one project. */
    if (strchr(json_in_str(answer, "flags", ""), 't') != NULL)
        return err_set(err, ERR_UNPROCESSABLE, "%s is a free-threaded Python, which is not supported",
                       self->asked);
    const char *lacks = json_in_str(answer, "lacks", "");
    if (*lacks != '\0')
        return err_set(err, ERR_UNPROCESSABLE, "%s cannot import %s", self->asked, lacks);
    add_bind(self, self->base_prefix);
    add_bind(self, json_in_str(answer, "exec_prefix", NULL));
    add_bind(self, json_in_str(answer, "stdlib", NULL));
    owned_mem char *folder = mem_strdup(self->executable);
    char *slash = strrchr(folder, '/');
    *slash = '\0';
    add_bind(self, folder);
    return 0;
}

bool python_is_binary(const char *program)
{
    char magic[4] = "";
    owned_fd int fd = open(program, O_RDONLY | O_CLOEXEC);
    return fd >= 0 && read(fd, magic, sizeof magic) == sizeof magic &&
           memcmp(magic, "\177ELF", sizeof magic) == 0;
}

/* The file behind a name, which may be a version manager's script: that needs the operator's
 * environment, and says which interpreter it leads to. Returns owned text, or NULL. */
static char *find_interpreter(const char *program, struct err *err)
{
    if (python_is_binary(program))
        return realpath(program, NULL);
    owned_json *answer = ask(program, (uid_t)-1, NULL, (const char *const *)environ, err);
    const char *real = answer != NULL ? json_in_str(answer, "executable", NULL) : NULL;
    if (answer != NULL && real == NULL)
        err_set(err, ERR_INTERNAL, "%s does not report the path of its executable", program);
    return real != NULL ? mem_strdup(real) : NULL;
}

int python_probe(struct python *self, const struct python_query *query, struct err *err)
{
    static const char *const clean[] = {"LANG=C.UTF-8", "PATH=/usr/bin:/bin", NULL};
    *self = (struct python){.asked = mem_strdup(query->name)};
    owned_mem char *real = NULL;
    owned_json *answer = NULL;
    owned_mem char *program = file_find_program(query->name, query->path);
    if (program == NULL) {
        err_set(err, ERR_NOT_FOUND, "%s: no such program", query->name);
        goto failed;
    }
    real = find_interpreter(program, err);
    /* As jobs will run it. */
    answer = real != NULL ? ask(real, query->uid, query->modules, clean, err) : NULL;
    if (answer != NULL && take_answer(self, answer, err) == 0)
        return 0;
failed:
    python_fini(self);
    return err != NULL && err->code != ERR_NONE ? (int)err->code : ERR_UNPROCESSABLE;
}

static bool is_known(const struct python *all, size_t count, const char *executable)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(all[i].executable, executable) == 0)
            return true;
    }
    return false;
}

struct python *python_probe_all(const char *const *names, size_t name_count, uid_t uid,
                                size_t *count, char **warning, struct err *err)
{
    static const char *const usual[] = {"python3"};
    if (name_count == 0) {
        names = usual;
        name_count = 1;
    }
    struct python *all = mem_new_array(name_count + 1, sizeof *all);
    owned_buf said = BUF_INIT;
    struct err last = ERR_INIT;
    *count = 0;
    for (size_t i = 0; i <= name_count; i++) {
        bool is_fallback = i == name_count;
        if (is_fallback && *count > 0)
            break;
        const struct python_query query = {.name = is_fallback ? PYTHON_SYSTEM : names[i],
                                           .uid = uid};
        struct err here = ERR_INIT;
        if (python_probe(&all[*count], &query, &here) != 0) {
            buf_printf(&said, "%s%s", said.len > 0 ? "; " : "", here.text);
            last = here;
            continue;
        }
        if (is_fallback)
            buf_puts(&said, "; " PYTHON_SYSTEM " is used");
        if (is_known(all, *count, all[*count].executable))
            python_fini(&all[*count]);
        else
            (*count)++;
    }
    *warning = said.len > 0 ? buf_steal(&said) : NULL;
    if (*count > 0)
        return all;
    free(all);
    err_set(err, ERR_NOT_FOUND, "no usable Python: %s", *warning != NULL ? *warning : last.text);
    free(steal_ptr(warning));
    return NULL;
}

const struct python *python_find(const struct python *all, size_t count, const char *version)
{
    for (size_t i = 0; i < count && version != NULL; i++) {
        if (strcmp(all[i].version, version) == 0)
            return &all[i];
    }
    return &all[0];
}

void python_fini(struct python *self)
{
    free(self->asked);
    free(self->executable);
    free(self->base_prefix);
    free(self->version);
    free(self->abi);
    free(self->platform);
    free(self->tag);
    free(self->header);
    for (size_t i = 0; i < self->bind_count; i++)
        free(self->binds[i]);
    *self = (struct python){.bind_count = 0};
}

void python_free_all(struct python *all_owned, size_t count)
{
    for (size_t i = 0; i < count; i++)
        python_fini(&all_owned[i]);
    free(all_owned);
}

/* Builds the two archives of an instructor's upload. The tests and the model solution may lie
 * inside each other, so each archive omits the other's paths: the tests are copied into every
 * student's project, and the solution must not be. */
#include "cli/instructor.h"

#include "cli/text.h"
#include "cli/verb.h"
#include "proto/base/mem.h"

#include <string.h>
#include <strings.h>

#define PATH_SHOWN 300

static void add_real_path(struct opt_list *list, const char *path)
{
    owned_mem char *real = path != NULL ? realpath(path, NULL) : NULL;
    if (real != NULL)
        opt_list_add(list, real);
}

/* Returns whether the extension is that of a single file of tests. Any other file is sent as an
 * archive. */
static bool is_test_file(const char *path)
{
    static const char *const extensions[] = {".py", ".ipynb", ".json", ".yml", ".yaml", ".txt"};
    const char *dot = strrchr(path, '.');
    for (size_t i = 0; dot != NULL && i < countof(extensions); i++)
        if (strcasecmp(dot, extensions[i]) == 0)
            return true;
    return false;
}

static int pack_the_tests(struct instructor *self, const char *path, struct client_upload *upload,
                          struct err *err)
{
    upload->tests = path;
    if (!pack_is_folder(path) && !is_test_file(path))
        return 0;
    if (self->solution.form != SOLUTION_NOT_SENT)
        self->tests_pack.omit = &self->solution_paths;
    int rc = pack_tests(&self->tests_pack, path, err);
    upload->tests = self->tests_pack.path;
    return rc;
}

static int pack_the_solution(struct instructor *self, const char *tests,
                             const struct opt_list *submissions, struct client_upload *upload,
                             struct err *err)
{
    const struct solution *solution = &self->solution;
    if (solution->form == SOLUTION_NOT_SENT)
        return 0;
    if (solution->form == SOLUTION_ARCHIVE) {
        upload->solution = solution->paths.items[0];
        return 0;
    }
    struct opt_list others = {0};
    add_real_path(&others, tests);
    for (size_t i = 0; i < submissions->count; i++)
        add_real_path(&others, submissions->items[i]);
    self->solution_pack.omit = &others;
    int rc =
        pack_parts(&self->solution_pack, &solution->paths, solution->form == SOLUTION_PROJECT, err);
    self->solution_pack.omit = NULL;
    opt_list_fini(&others);
    upload->solution = self->solution_pack.path;
    return rc;
}

int instructor_pack(struct instructor *self, const char *tests, const struct opt_list *solution,
                    const struct opt_list *submissions, struct client_upload *upload,
                    struct err *err)
{
    if (tests != NULL && access(tests, R_OK) != 0)
        return err_set(err, ERR_NOT_FOUND, "%s%.300s: %m", upload->is_check ? "" : "--tests ",
                       tests);
    int rc = solution_find(&self->solution, tests, solution, err);
    if (rc != 0)
        return rc;
    self->announces_solution = solution->count == 0 && self->solution.form != SOLUTION_NOT_SENT;
    for (size_t i = 0; i < self->solution.paths.count; i++) { /* omit a symlink and its target */
        opt_list_add(&self->solution_paths, self->solution.paths.items[i]);
        add_real_path(&self->solution_paths, self->solution.paths.items[i]);
    }
    if (tests != NULL)
        rc = pack_the_tests(self, tests, upload, err);
    return rc != 0 ? rc : pack_the_solution(self, tests, submissions, upload, err);
}

void instructor_announce_solution(const struct instructor *self)
{
    owned_buf line = BUF_INIT;
    for (size_t i = 0; self->announces_solution && i < self->solution.paths.count; i++) {
        buf_puts(&line, i > 0 ? ", " : "sending the solution: ");
        text_safe(self->solution.paths.items[i], PATH_SHOWN, &line);
    }
    buf_puts(&line, line.len > 0 ? "\n" : "");
    verb_print(&line);
}

void instructor_fini(struct instructor *self)
{
    pack_fini(&self->tests_pack);
    pack_fini(&self->solution_pack);
    opt_list_fini(&self->solution_paths);
    solution_fini(&self->solution);
}

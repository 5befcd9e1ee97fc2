#include "node/submit/submit_paths.h"

#include "node/doc/arena.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "runner/intake/intake.h"

#include <assert.h>
#include <string.h>

static_assert(INTAKE_PATHS_MAX <= DOC_PATHS_MAX, "a document holds all paths");

static int refuse_path(struct err *err, const char *path, const char *why)
{
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-option", "options: paths: \"%.200s\" %s", path,
                      why);
}

/* Returns an owned copy with forward slashes, and without a leading "./" or trailing slashes. */
static char *normalize_path(const char *text)
{
    char *path = mem_strdup(text);
    for (char *at = path; *at; at++)
        *at = *at == '\\' ? '/' : *at;
    size_t len = strlen(path);
    while (len > 1 && path[len - 1] == '/')
        path[--len] = '\0';
    while (strncmp(path, "./", 2) == 0)
        memmove(path, path + 2, strlen(path + 2) + 1);
    return path;
}

int submit_paths_read(struct doc_words *out, struct arena *arena, const json_t *list,
                      struct err *err)
{
    if (!json_is_array(list) || json_array_size(list) > INTAKE_PATHS_MAX)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-option",
                          "options: paths must be a list of at most %d files or folders",
                          INTAKE_PATHS_MAX);
    const char **items = arena_take_array(arena, json_array_size(list), sizeof *items);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *text = json_string_value(json_array_get(list, i));
        if (!text)
            return err_refuse(err, ERR_UNPROCESSABLE, "bad-option",
                              "options: paths must be a list of strings");
        owned_mem char *path = normalize_path(text);
        if (strstr(path, "::"))
            return refuse_path(err, text,
                               "is a single test; name its file here, and the test with -k");
        if (strlen(path) > ARCHIVE_PATH_MAX || !path_is_below(path))
            return refuse_path(err, text, "is not a file or folder of a project");
        items[i] = arena_text(arena, path, ARCHIVE_PATH_MAX);
    }
    *out = (struct doc_words){items, json_array_size(list)};
    return 0;
}

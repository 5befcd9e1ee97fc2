#include "cli/tested.h"

#include "cli/text.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <string.h>

#define UNNAMED    "repositories" /* the node's default name */
#define LINE_SHOWN 2000

char *tested_repository(const json_t *subject)
{
    const json_t *git = json_object_get(subject, "git");
    const char *owner = json_in_str(git, "owner", "");
    if (git == NULL)
        return NULL;
    return mem_printf("%s%s%s", owner, *owner ? "/" : "", json_in_str(git, "name", ""));
}

char *tested_run_name(const json_t *item)
{
    const char *name = json_in_str(item, "name", "");
    if (strcmp(name, UNNAMED) != 0)
        return mem_strdup(name);
    char *repository = tested_repository(item);
    return repository != NULL ? repository : mem_strdup(json_in_str(item, "first_names", name));
}

static void put_version(const json_t *git, struct buf *out)
{
    static const char *const keys[] = {"branch", "folder"};
    if (json_object_get(git, "pull_request") != NULL)
        buf_printf(out, ", pull request %lld", (long long)json_in_int(git, "pull_request", 0));
    for (size_t i = 0; i < countof(keys); i++)
        if (json_object_get(git, keys[i]) != NULL)
            buf_printf(out, ", %s %s", keys[i], json_in_str(git, keys[i], ""));
    buf_printf(out, ": %s", json_in_str(git, "commit_url", json_in_str(git, "url", "")));
}

void tested_put(const struct result *result, struct buf *out)
{
    const json_t *projects = json_object_get(result->json, "projects");
    for (size_t i = 0; i < result->project_count; i++) {
        const json_t *project = json_object_get(projects, result->projects[i].name);
        owned_mem char *repository = tested_repository(project);
        owned_buf line = BUF_INIT;
        if (repository == NULL)
            continue;
        buf_printf(&line, "repository: %s", repository);
        put_version(json_object_get(project, "git"), &line);
        text_safe(buf_str(&line), LINE_SHOWN, out);
        buf_putc(out, '\n');
    }
}

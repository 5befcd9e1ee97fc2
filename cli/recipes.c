#include "cli/recipes.h"

#include "cli/text.h"

#define RECIPE_SHOWN 500

void recipes_put(const struct result *result, struct buf *out)
{
    const json_t *projects = json_object_get(result->json, "projects");
    owned_json *counts = json_object();
    const char *common = NULL;
    size_t common_count = 0;
    for (size_t i = 0; i < result->project_count; i++) {
        const json_t *project = json_object_get(projects, result->projects[i].name);
        const char *line = json_in_str(project, "recipe", NULL);
        if (!line)
            continue;
        int64_t count = json_in_int(counts, line, 0) + 1;
        json_object_set_new(counts, line, json_integer(count));
        if ((size_t)count > common_count) {
            common_count = (size_t)count;
            common = line;
        }
    }
    if (!common)
        return;
    if (common_count < result->project_count)
        buf_printf(out, "recipe of %zu of %zu projects: ", common_count, result->project_count);
    else
        buf_puts(out, "recipe: ");
    text_safe(common, RECIPE_SHOWN, out);
    buf_putc(out, '\n');
}

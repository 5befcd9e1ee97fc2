#include "cli/last_pass.h"

#include "cli/client.h"
#include "cli/datetime.h"
#include "cli/text.h"
#include "proto/base/mem.h"
#include "proto/base/percent.h"

#include <string.h>

#define PROJECTS_MAX  10
#define COMMIT_DIGITS 7
#define VERSION_SHOWN 100
#define SECTION_SHOWN 65536

static void put_changes(const char *label, const json_t *history, struct buf *out)
{
    const json_t *pass = json_object_get(history, "last_pass");
    const json_t *changes = json_object_get(history, "changes");
    const char *branch = json_in_str(json_object_get(pass, "git"), "branch", NULL);
    owned_buf text = BUF_INIT;
    buf_printf(&text, "\nChanges since %s last passed (", label);
    datetime_put_local(json_object_get(pass, "submitted_at"), false, &text);
    if (branch)
        buf_printf(&text, ", branch %s", branch);
    buf_printf(&text, ", evaluation %s):\n", json_in_str(pass, "id", ""));
    for (size_t i = 0; i < json_array_size(changes); i++) {
        const json_t *row = json_array_get(changes, i);
        int len =
            strcmp(json_in_str(row, "kind", ""), "commit") == 0 ? COMMIT_DIGITS : VERSION_SHOWN;
        buf_printf(&text, "  %s: %.*s → %.*s\n", json_in_str(row, "name", ""), len,
                   json_in_str(row, "before", "none"), len, json_in_str(row, "now", "none"));
    }
    if (!json_in_bool(history, "packages_compared", false))
        buf_puts(&text, "  the versions of the packages are not known for both runs\n");
    else if (json_array_size(changes) == 0)
        buf_puts(&text, "  the commit, the Python and the packages are the same\n");
    text_safe_lines(buf_str(&text), SECTION_SHOWN, out);
}

void last_pass_put(struct http_client *http, const struct result *result, struct buf *out)
{
    const json_t *projects = json_object_get(result->json, "projects");
    for (size_t i = 0, asked = 0; i < result->project_count; i++) {
        const json_t *project = json_object_get(projects, result->projects[i].name);
        if (!json_object_get(project, "git") ||
            strcmp(json_in_str(project, "verdict", ""), "failed") != 0)
            continue;
        if (asked++ == PROJECTS_MAX) {
            buf_printf(out,
                       "\nOnly %d failed repositories were compared with their last pass. The web "
                       "pages compare each one.\n",
                       PROJECTS_MAX);
            return;
        }
        struct err err = ERR_INIT;
        owned_buf path = BUF_INIT;
        buf_printf(&path, "/evaluation/%s/history/", result->id);
        percent_encode(result->projects[i].name, "", &path);
        owned_json *history = client_get_json(http, buf_str(&path), &err);
        if (!history)
            return;
        if (json_object_get(history, "last_pass"))
            put_changes(result->projects[i].label, history, out);
    }
}

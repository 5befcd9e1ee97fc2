/* repositories: each project is named after its repository. Names must stay distinct when letter
 * case is folded, so a repeated name gets a number. */
#include "node/submit/repositories.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "runner/git/reason.h"
#include "runner/intake/layout/fold.h"
#include "runner/intake/layout/layout.h"

#include <string.h>

#define FOLDED_MAX (2 * LAYOUT_NAME_MAX)

/* A project name in use, and the number to try for its next duplicate. Remembering the number
 * matters because a class may send hundreds of repositories with the same name. */
struct used_name {
    char folded[FOLDED_MAX];
    unsigned next;
};

/* The names in use, sorted by their folded form. */
struct names {
    struct used_name **items;
    size_t count;
};

static int by_folded_name(const void *folded, const void *item)
{
    return strcmp(folded, (*(struct used_name *const *)item)->folded);
}

/* Returns whether a name is in use. Sets `*at` to its index, or to the index at which to insert
 * it. */
static bool find_folded(const struct names *self, const char *folded, size_t *at)
{
    *at = array_lower_bound(folded, self->items, self->count, sizeof *self->items, by_folded_name);
    return *at < self->count && strcmp(self->items[*at]->folded, folded) == 0;
}

static bool find_name(const struct names *self, const char *name, char *folded, size_t *at)
{
    fold_path(name, folded, FOLDED_MAX);
    return find_folded(self, folded, at);
}

static void insert_name(struct names *self, const char *folded, size_t at)
{
    struct used_name *used = mem_new(sizeof *used);
    memcpy(used->folded, folded, strlen(folded) + 1);
    used->next = 2;
    memmove(&self->items[at + 1], &self->items[at], (self->count - at) * sizeof *self->items);
    self->items[at] = used;
    self->count++;
}

static void names_fini(struct names *self)
{
    for (size_t i = 0; i < self->count; i++)
        free(self->items[i]);
    free(self->items);
}

/* Returns an owned project name for `raw`, with a number appended if the name is taken. Names are
 * assigned in the order of the request, so the first project keeps the plain name. */
static char *make_unique_name(struct names *self, const char *raw)
{
    char clean[LAYOUT_NAME_MAX + 1];
    char name[LAYOUT_NAME_MAX + 1];
    char folded[FOLDED_MAX];
    size_t at;
    layout_name_clean(raw, clean);
    memcpy(name, clean, sizeof name);
    if (find_name(self, clean, folded, &at)) {
        struct used_name *first = self->items[at];
        do
            layout_name_number(clean, first->next++, name);
        while (find_name(self, name, folded, &at));
    }
    insert_name(self, folded, at);
    return mem_strdup(name);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct intake_project *)a)->name,
                  ((const struct intake_project *)b)->name);
}

/* Returns a rejected URL for display, or a placeholder if the URL might contain a password. */
static const char *redact_url(const char *url)
{
    return strpbrk(url, "@?#") || strlen(url) > GIT_URL_MAX ? "(a URL that may contain a secret)"
                                                            : url;
}

/* Tables of marks have only the names, which do not say whose fork "lab-2" is. */
static void remark_on_name(struct intake_result *out, const char *name, const char *source)
{
    if (out->remark_count == LAYOUT_NOTES_MAX) {
        out->remarks_more++;
        return;
    }
    out->remarks = mem_resize(out->remarks, out->remark_count + 1, sizeof *out->remarks);
    out->remarks[out->remark_count++] =
        (struct intake_note){.path = mem_strdup(name),
                             .why = mem_printf("this is %.1000s, under a unique name", source)};
}

static void add_repository(struct intake_result *out, struct names *names,
                           const struct git_url *url)
{
    struct buf source = BUF_INIT;
    git_url_put(url, &source);
    char *name = make_unique_name(names, git_url_name(url));
    if (strcmp(name, git_url_name(url)) != 0)
        remark_on_name(out, name, buf_str(&source));
    out->projects[out->project_count++] =
        (struct intake_project){.name = name, .source = buf_steal(&source)};
}

static void add_invalid_url(struct intake_result *out, struct names *names, const char *url,
                            const struct err *why)
{
    owned_mem char *number = mem_printf("project-%zu", out->project_count + 1);
    char *name = make_unique_name(names, number);
    out->projects[out->project_count++] =
        (struct intake_project){.name = name,
                                .source = mem_strdup(redact_url(url)),
                                .failure = mem_printf("%s (%s)", why->text, err_name(why)),
                                .is_clusters = !git_reason_is_projects(why->reason)};
}

int repositories_name(const struct git_request *request, const struct git_hosts *hosts,
                      struct intake_result *out, struct git_url *token_for, struct err *err)
{
    size_t good = 0;
    struct err first = ERR_INIT;
    struct names names = {.items = mem_new_array(request->url_count + 1, sizeof *names.items)};
    *out = (struct intake_result){.projects =
                                      mem_new_array(request->url_count + 1, sizeof *out->projects)};
    for (size_t i = 0; i < request->url_count; i++) {
        struct git_url url;
        struct err why = ERR_INIT;
        if (git_url_parse(&url, request->urls[i], hosts, &why) == 0) {
            if (good++ == 0)
                *token_for = url;
            add_repository(out, &names, &url);
            continue;
        }
        add_invalid_url(out, &names, request->urls[i], &why);
        if (request->url_count == 1)
            first = why;
        else if (first.code == ERR_NONE)
            (void)err_refuse(&first, why.code, why.reason, "projects[%zu]: %.400s", i, why.text);
    }
    names_fini(&names);
    qsort(out->projects, out->project_count, sizeof *out->projects, by_name);
    if (good > 0 && request->token && git_url_has_other_host(token_for, request->urls[0], hosts))
        return err_refuse(
            err, first.code, first.reason,
            "%.420s; correct or move this URL, because the token is for the first host",
            first.text);
    if (good > 0)
        return 0;
    *err = first;
    return first.code;
}

#include "cli/checkout.h"

#include "cli/local.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <git2.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define GIT_MS   60000
#define READ_MAX ((size_t)256 << 20) /* bytes of a file, or of git's output */
#define GITDIR   "gitdir: "

static void read_regular(const char *path, struct buf *out)
{
    struct stat stat_;
    struct err err = ERR_INIT;
    if (stat(path, &stat_) != 0 || !S_ISREG(stat_.st_mode) ||
        file_read(path, READ_MAX, out, &err) != 0)
        buf_clear(out);
}

/* Returns `path` as seen from `folder`, owned. */
static char *resolve(const char *folder, const char *path)
{
    return path[0] == '/' ? mem_strdup(path) : mem_printf("%s/%s", folder, path);
}

static void add_patterns(struct checkout *self, const char *top, const char *file)
{
    owned_mem char *path = resolve(top, file);
    owned_buf text = BUF_INIT;
    read_regular(path, &text);
    gitignore_add(&self->ignored, buf_str(&text), text.len, strlen(top) + 1);
}

void checkout_enter(struct checkout *self, const char *folder)
{
    add_patterns(self, folder, ".gitignore");
}

/* Returns the path of the user's own ignore file, owned. */
static char *find_user_file(git_config *config)
{
    const char *xdg = getenv("XDG_CONFIG_HOME"), *home = getenv("HOME");
    git_buf named = {0};
    char *path = NULL;
    if (config != NULL && git_config_get_path(&named, config, "core.excludesfile") == 0)
        path = mem_strdup(named.ptr);
    else if (xdg != NULL && *xdg != '\0')
        path = mem_printf("%s/git/ignore", xdg);
    else
        path = mem_printf("%s/.config/git/ignore", home != NULL ? home : "");
    git_buf_dispose(&named);
    return path;
}

/* `repository` is NULL for a plain folder. */
static struct checkout *create(const char *top, git_repository *repository)
{
    struct checkout *self = mem_new(sizeof *self);
    git_config *config = NULL;
    int folds_case = 0;
    *self = (struct checkout){.strip = strlen(top) + 1};
    if ((repository != NULL ? git_repository_config(&config, repository)
                            : git_config_open_default(&config)) != 0)
        config = NULL;
    self->ignored.folds_case = config != NULL &&
                               git_config_get_bool(&folds_case, config, "core.ignorecase") == 0 &&
                               folds_case;
    owned_mem char *user_file = find_user_file(config);
    add_patterns(self, top, user_file);
    git_config_free(config);
    return self;
}

/* For the forms of an index that libgit2 cannot read, such as a split or a sparse one. */
static void ask_git(struct checkout *self, const char *top)
{
    /* In a git hook, these variables would make every folder the top of the hook's repository. */
    const char *const argv[] = {"env",      "-u", "GIT_DIR", "-u", "GIT_INDEX_FILE",
                                "git",      "-C", top,       "-c", "core.fsmonitor=",
                                "ls-files", "-z", NULL};
    const struct local_run git = {.argv = argv, .timeout_ms = GIT_MS, .output_max = READ_MAX};
    owned_buf listing = BUF_INIT;
    struct err err = ERR_INIT;
    if (local_run(&git, &listing, &err) != 0)
        return;
    const char *names = buf_str(&listing);
    for (size_t at = 0; at < listing.len; at += strlen(names + at) + 1)
        opt_list_add(&self->tracked, names + at);
}

static void read_index(struct checkout *self, const char *top, const char *git_folder)
{
    owned_mem char *path = mem_printf("%s/index", git_folder);
    git_index *index = NULL;
    if (git_index_open(&index, path) != 0) {
        ask_git(self, top);
        return;
    }
    for (size_t i = 0; i < git_index_entrycount(index); i++)
        opt_list_add(&self->tracked, git_index_get_byindex(index, i)->path);
    git_index_free(index);
}

/* Returns the path, owned. In a worktree or a submodule, .git is a file that names the folder. */
static char *find_git_folder(const char *top)
{
    owned_mem char *path = mem_printf("%s/.git", top);
    owned_buf text = BUF_INIT;
    read_regular(path, &text);
    if (!str_starts_with(buf_str(&text), GITDIR))
        return steal_ptr(&path);
    const char *named = buf_str(&text) + strlen(GITDIR);
    owned_mem char *line = mem_strndup(named, strcspn(named, "\r\n"));
    return resolve(top, line);
}

struct checkout *checkout_open(const char *folder)
{
    owned_mem char *git_folder = find_git_folder(folder);
    if (!file_exists(git_folder))
        return NULL;
    struct checkout *self = NULL;
    git_repository *repository = NULL;
    git_libgit2_init();
    if (git_repository_open_bare(&repository, git_folder) == 0) {
        owned_mem char *exclude = resolve(git_repository_commondir(repository), "info/exclude");
        self = create(folder, repository);
        add_patterns(self, folder, exclude);
        read_index(self, folder, git_folder);
    }
    git_repository_free(repository);
    git_libgit2_shutdown();
    return self;
}

/* Enters the folders from the top to the one above `folder`. Returns whether their patterns ignore
 * it as a whole, by its name or, as "work/" followed by "*" does, by ignoring any module in it. */
static bool descend(struct checkout *self, const char *folder)
{
    bool is_ignored = false;
    for (size_t at = self->strip - 1, next; folder[at] != '\0'; at = next) {
        next = at + 1 + strcspn(folder + at + 1, "/");
        owned_mem char *above = mem_strndup(folder, at);
        owned_mem char *below = mem_strndup(folder, next);
        checkout_enter(self, above);
        is_ignored |= gitignore_matches(&self->ignored, below, true);
    }
    owned_mem char *module = mem_printf("%s/a.py", folder);
    return is_ignored || gitignore_matches(&self->ignored, module, false);
}

/* Returns the length of the path of the outermost folder whose .gitignore counts without git. */
static size_t outermost_len(const char *folder)
{
    const char *home = getenv("HOME");
    size_t len = home != NULL ? strlen(home) : 0;
    if (len == 0 || !str_starts_with(folder, home) || (folder[len] != '/' && folder[len] != '\0'))
        return 0;
    return folder[len] == '\0' ? len : len + 1 + strcspn(folder + len + 1, "/");
}

struct checkout *checkout_find(const char *folder)
{
    owned_mem char *top = mem_strdup(folder);
    struct checkout *self = NULL;
    git_libgit2_init();
    for (char *slash; (self = checkout_open(top)) == NULL && (slash = strrchr(top, '/')) != NULL;)
        *slash = '\0';
    for (size_t len = self != NULL ? strlen(top) : outermost_len(folder);;) {
        owned_mem char *start = mem_strndup(folder, len);
        self = self != NULL ? self : create(start, NULL);
        if (!descend(self, folder) || checkout_tracks(self, folder) || folder[len] == '\0')
            break;
        checkout_free(steal_ptr(&self));
        len += 1 + strcspn(folder + len + 1, "/");
    }
    git_libgit2_shutdown();
    return self;
}

/* Returns the first tracked name that does not sort before `name`, or "". */
static const char *first_from(const struct checkout *self, const char *name)
{
    const struct opt_list *all = &self->tracked;
    size_t at = array_lower_bound((const void *)&name, (const void *)all->items, all->count,
                                  sizeof *all->items, str_compare_items);
    return at < all->count ? all->items[at] : "";
}

bool checkout_tracks(const struct checkout *self, const char *path)
{
    if (strlen(path) <= self->strip)
        return self->tracked.count > 0;
    const char *name = path + self->strip;
    owned_mem char *as_folder = mem_printf("%s/", name);
    return strcmp(first_from(self, name), name) == 0 ||
           str_starts_with(first_from(self, as_folder), as_folder);
}

void checkout_free(struct checkout *self_owned)
{
    opt_list_fini(&self_owned->tracked);
    gitignore_truncate(&self_owned->ignored, 0);
    free(self_owned);
}

#include "cli/withheld.h"

#include "cli/checkout.h"
#include "cli/outline.h"
#include "cli/text.h"
#include "proto/base/array.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "proto/base/str.h"

#include <assert.h>
#include <dirent.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define KEY_HEAD_BYTES 1024
#define NAMES_SHOWN    80 /* bytes */

extern const unsigned char secrets_txt[];

enum scope {
    SCOPE_PROJECT, /* ignored files and secrets stay */
    SCOPE_SECRETS, /* only secrets */
    SCOPE_TOP,     /* only hidden secrets at the top, which belong to no student */
    SCOPE_NOTHING,
};

/* A folder of the walk. */
struct level {
    struct checkout *checkout;
    bool owns_checkout;
    bool is_ignored, is_secret;
    bool is_foreign;                  /* in a nested repository that the checkout does not track */
    size_t pattern_count, name_count; /* before it was entered */
};

struct withheld {
    const struct withheld_spec *spec;
    struct opt_list included; /* without "./" in front and "/" behind */
    enum scope scope;
    size_t strip;    /* the length of the top's path, with a final slash */
    bool is_tracked; /* git tracks a file below the top */
    struct level *levels;
    size_t depth, capacity;
    regex_t store, template, key_file, key, version, module, private_module;
    struct opt_list names; /* relative to the top; a folder's ends in a slash */
};

/* `is_whole`: the expression must match the whole text. */
static void compile_row(regex_t *out, const char *key, bool is_whole, int flags)
{
    owned_mem char *start = mem_printf("\n%s ", key);
    const char *row = strstr((const char *)secrets_txt, start);
    assert(row != NULL);
    row += strlen(start);
    owned_mem char *pattern = mem_printf("%s(%.*s)%s", is_whole ? "^" : "",
                                         (int)strcspn(row, "\r\n"), row, is_whole ? "$" : "");
    int rc = regcomp(out, pattern, REG_EXTENDED | REG_NOSUB | flags);
    assert(rc == 0);
}

static bool matches(const regex_t *pattern, const char *text)
{
    return regexec(pattern, text, 0, NULL, 0) == 0;
}

struct withheld *withheld_new(const struct withheld_spec *spec)
{
    struct withheld *self = mem_new(sizeof *self);
    *self = (struct withheld){.spec = spec};
    for (size_t i = 0; i < spec->included->count; i++) {
        const char *given = spec->included->items[i];
        given += str_starts_with(given, "./") ? 2 : 0;
        owned_mem char *pattern = mem_strndup(given, strlen(given) - str_ends_with(given, "/"));
        opt_list_add(&self->included, pattern);
    }
    compile_row(&self->store, "store", true, REG_ICASE);
    compile_row(&self->template, "template", true, 0);
    compile_row(&self->key_file, "key-file", true, 0);
    compile_row(&self->key, "key", false, 0);
    compile_row(&self->version, "version", true, 0);
    compile_row(&self->module, "module", true, 0);
    compile_row(&self->private_module, "private-module", true, REG_ICASE);
    return self;
}

static bool is_store(const struct withheld *self, const char *path)
{
    const char *name = path_base_name(path);
    return matches(&self->store, name) && !matches(&self->template, name);
}

/* Whether a module or a package counts as code, whatever its name suggests. */
static bool is_code(const struct withheld *self, const char *path, bool is_folder)
{
    owned_mem char *file = mem_printf("%s%s", path, is_folder ? "/__init__.py" : "");
    return !self->is_tracked && matches(&self->module, file + self->strip) &&
           !matches(&self->private_module, path + self->strip) && file_exists(file);
}

static bool has_private_key(const struct withheld *self, const char *path)
{
    char head[KEY_HEAD_BYTES + 1] = "";
    owned_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd >= 0 ? read(fd, head, KEY_HEAD_BYTES) : 0;
    for (ssize_t i = 0; i < len; i++)
        if (head[i] == '\0')
            head[i] = '\n';
    return matches(&self->key, head);
}

static size_t count_slashes(const char *text)
{
    size_t count = 0;
    for (; *text != '\0'; text++)
        count += *text == '/';
    return count;
}

/* Whether a pattern matches `name` or a folder above it; for a folder, also if it may match below.
 */
static bool is_included(const struct withheld *self, const char *name, bool is_folder)
{
    for (size_t i = 0; i < self->included.count; i++) {
        owned_mem char *pattern = mem_strdup(self->included.items[i]);
        while (is_folder && count_slashes(pattern) > count_slashes(name))
            *strrchr(pattern, '/') = '\0';
        if (fnmatch(pattern, name, FNM_LEADING_DIR | FNM_PATHNAME) == 0)
            return true;
    }
    return false;
}

/* Judges an entry of the current folder by its path, as if git did not track it. */
static struct level judge(const struct withheld *self, const char *path, bool is_folder)
{
    const struct level *parent = &self->levels[self->depth - 1];
    return (struct level){.checkout = parent->checkout,
                          .is_ignored =
                              self->scope == SCOPE_PROJECT &&
                              (parent->is_ignored ||
                               (gitignore_matches(&parent->checkout->ignored, path, is_folder) &&
                                !matches(&self->version, path_base_name(path)))),
                          .is_foreign = parent->is_foreign,
                          .is_secret = parent->is_secret || is_store(self, path)};
}

void withheld_enter(struct withheld *self, const char *folder)
{
    if (self == NULL)
        return;
    struct level level = {0};
    struct checkout *own = NULL;
    if (self->depth == 0) {
        self->strip = strlen(folder) + 1;
        own = checkout_find(folder);
        self->is_tracked = checkout_tracks(own, folder);
    } else {
        /* A submodule or a nested repository has its own rules, unless only --include leads here.
         */
        level = judge(self, folder, true);
        if (self->scope < SCOPE_TOP &&
            (!(level.is_ignored || level.is_secret) || checkout_tracks(level.checkout, folder)))
            own = checkout_open(folder);
        level.is_foreign |=
            own != NULL && self->is_tracked && !checkout_tracks(level.checkout, folder);
    }
    if (own != NULL) {
        level.checkout = own;
        level.owns_checkout = true;
        level.is_ignored = false;
    }
    assert(level.checkout != NULL); /* checkout_find() also serves a plain folder */
    level.pattern_count = level.checkout->ignored.count;
    level.name_count = self->names.count;
    if (self->scope == SCOPE_PROJECT)
        checkout_enter(level.checkout, folder);
    array_append(self->levels, self->depth, self->capacity, level);
}

static void remember(struct withheld *self, const char *path, bool is_folder)
{
    owned_mem char *name = mem_printf("%s%s", path + self->strip, is_folder ? "/" : "");
    opt_list_add(&self->names, name);
}

void withheld_leave(struct withheld *self, const char *folder, bool is_emptied)
{
    if (self == NULL)
        return;
    const struct level *level = &self->levels[--self->depth];
    gitignore_truncate(&level->checkout->ignored, level->pattern_count);
    if (level->owns_checkout)
        checkout_free(level->checkout);
    if (self->depth == 0 || !is_emptied || self->names.count == level->name_count)
        return;
    while (self->names.count > level->name_count)
        free(self->names.items[--self->names.count]);
    remember(self, folder, true);
}

static bool is_empty_folder(const char *path)
{
    DIR *listing = opendir(path);
    if (listing == NULL)
        return false;
    const struct dirent *entry;
    while ((entry = readdir(listing)) != NULL && !path_is_below(entry->d_name))
        continue;
    closedir(listing);
    return entry == NULL;
}

bool withheld_take(struct withheld *self, const char *path, mode_t mode)
{
    if (self == NULL || self->scope == SCOPE_NOTHING)
        return false;
    const char *name = path + self->strip;
    const struct level *parent = &self->levels[self->depth - 1];
    bool is_tracked = checkout_tracks(parent->checkout, path);
    if ((self->scope == SCOPE_TOP && name[0] != '.') || (is_tracked && !parent->is_foreign) ||
        is_included(self, name, S_ISDIR(mode)))
        return false;
    const struct level entry = judge(self, path, S_ISDIR(mode));
    bool may_be_key =
        S_ISREG(mode) && (entry.is_secret || matches(&self->key_file, path_base_name(path)));
    if ((!entry.is_ignored || is_tracked) &&
        (!entry.is_secret || is_code(self, path, S_ISDIR(mode))) &&
        !(may_be_key && has_private_key(self, path)))
        return false;
    if (S_ISDIR(mode) && is_empty_folder(path)) /* nothing is left out */
        return false;
    remember(self, path, S_ISDIR(mode));
    return true;
}

int withheld_review(struct withheld *self, char *const *folders, size_t count, bool *walks_again,
                    struct err *err)
{
    *walks_again = false;
    if (self == NULL || self->names.count == 0 || self->spec->is_one)
        return 0;
    owned_json *projects = outline_projects(folders, count, err);
    if (projects == NULL)
        return err->code;
    bool is_several = json_array_size(projects) > 1;
    bool is_download = json_object_get(json_array_get(projects, 0), "platform") != NULL;
    if (!is_several && !is_download && !self->spec->is_of_several)
        return 0;
    if (count == 1 && self->is_tracked)
        self->scope = SCOPE_SECRETS;
    else
        self->scope = count == 1 && is_several ? SCOPE_TOP : SCOPE_NOTHING;
    opt_list_fini(&self->names);
    *walks_again = true;
    return 0;
}

/* Upper levels come first, so that one crowded folder cannot fill the line. */
static int by_depth(const void *a, const void *b)
{
    const char *left = *(char *const *)a, *right = *(char *const *)b;
    size_t left_depth = count_slashes(left) - str_ends_with(left, "/");
    size_t right_depth = count_slashes(right) - str_ends_with(right, "/");
    return left_depth == right_depth ? strcmp(left, right) : left_depth < right_depth ? -1 : 1;
}

void withheld_put(struct withheld *self, struct buf *out)
{
    if (self == NULL || self->names.count == 0)
        return;
    qsort((void *)self->names.items, self->names.count, sizeof *self->names.items, by_depth);
    size_t max = self->spec->names_all ? SIZE_MAX : NAMES_SHOWN, shown = 0;
    owned_buf list = BUF_INIT;
    for (; shown < self->names.count; shown++) {
        const char *name = self->names.items[shown];
        if (shown > 0 && list.len + strlen(name) > max)
            break;
        buf_puts(&list, shown > 0 ? ", " : "");
        text_safe(name, max, &list);
    }
    if (shown < self->names.count)
        buf_printf(&list, " and %zu more", self->names.count - shown);
    buf_printf(out, "testmesh: not sent (ignored or secret): %s; --include NAME sends one\n",
               buf_str(&list));
}

void withheld_free(struct withheld *self_owned)
{
    if (self_owned == NULL)
        return;
    regfree(&self_owned->store);
    regfree(&self_owned->template);
    regfree(&self_owned->key_file);
    regfree(&self_owned->key);
    regfree(&self_owned->version);
    regfree(&self_owned->module);
    regfree(&self_owned->private_module);
    opt_list_fini(&self_owned->names);
    opt_list_fini(&self_owned->included);
    free(self_owned->levels);
    free(self_owned);
}

#include "cli/withheld.h"

#include "cli/local.h"
#include "cli/text.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "proto/base/str.h"

#include <assert.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define GIT_MS         60000
#define LISTING_MAX    ((size_t)256 << 20) /* bytes */
#define KEY_HEAD_BYTES 1024
#define NAMES_SHOWN    10
#define NAME_SHOWN     200 /* bytes */

extern const unsigned char secrets_txt[];

struct withheld {
    size_t top_len; /* of the folder's real path */
    const struct opt_list *included;
    struct buf listing;   /* git's output */
    const char **tracked; /* its names, sorted */
    size_t tracked_count, tracked_capacity;
    regex_t store, template, key_file, key;
    struct opt_list names;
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

struct withheld *withheld_new(const char *folder, const struct opt_list *included)
{
    owned_mem char *top = realpath(folder, NULL);
    owned_buf listing = BUF_INIT;
    /* In a git hook, these variables would make every folder the top of the hook's repository. */
    const char *const argv[] = {"env", "-u", "GIT_DIR",  "-u", "GIT_INDEX_FILE",       "git",
                                "-C",  top,  "ls-files", "-z", "--recurse-submodules", NULL};
    const struct local_run git = {.argv = argv, .timeout_ms = GIT_MS, .output_max = LISTING_MAX};
    struct err err = ERR_INIT;
    if (top == NULL || local_run(&git, &listing, &err) != 0 || listing.len == 0)
        return NULL;
    struct withheld *self = mem_new(sizeof *self);
    *self = (struct withheld){.top_len = strlen(top), .included = included, .listing = listing};
    listing = (struct buf)BUF_INIT;
    const char *names = buf_str(&self->listing);
    for (size_t at = 0; at < self->listing.len; at += strlen(names + at) + 1)
        array_append(self->tracked, self->tracked_count, self->tracked_capacity, names + at);
    qsort((void *)self->tracked, self->tracked_count, sizeof *self->tracked, str_compare_items);
    compile_row(&self->store, "store", true, REG_ICASE);
    compile_row(&self->template, "template", true, 0);
    compile_row(&self->key_file, "key-file", true, 0);
    compile_row(&self->key, "key", false, 0);
    return self;
}

static bool is_in_store(const struct withheld *self, const char *name)
{
    owned_mem char *copy = mem_strdup(name);
    for (char *rest = copy, *part; (part = strsep(&rest, "/")) != NULL;)
        if (matches(&self->store, part) && !matches(&self->template, part))
            return true;
    return false;
}

static bool is_private_key(const struct withheld *self, const char *path)
{
    char head[KEY_HEAD_BYTES + 1] = "";
    owned_fd int fd =
        matches(&self->key_file, path_base_name(path)) ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    ssize_t len = fd >= 0 ? read(fd, head, KEY_HEAD_BYTES) : 0;
    for (ssize_t i = 0; i < len; i++)
        if (head[i] == '\0')
            head[i] = '\n';
    return matches(&self->key, head);
}

bool withheld_take(struct withheld *self, const char *path, bool is_link)
{
    const char *name = self != NULL ? path + self->top_len + 1 : NULL;
    if (name == NULL || bsearch((const void *)&name, (const void *)self->tracked,
                                self->tracked_count, sizeof *self->tracked, str_compare_items))
        return false;
    for (size_t i = 0; i < self->included->count; i++) {
        const char *pattern = self->included->items[i];
        if (fnmatch(pattern + (str_starts_with(pattern, "./") ? 2 : 0), name,
                    FNM_LEADING_DIR | FNM_PATHNAME) == 0)
            return false;
    }
    if (!is_in_store(self, name) && (is_link || !is_private_key(self, path)))
        return false;
    opt_list_add(&self->names, name);
    return true;
}

void withheld_put(const struct withheld *self, struct buf *out)
{
    if (self == NULL || self->names.count == 0)
        return;
    buf_puts(out,
             "testmesh: not sent, because git does not track them and they look like secrets: ");
    for (size_t i = 0; i < self->names.count && i < NAMES_SHOWN; i++) {
        buf_puts(out, i > 0 ? ", " : "");
        text_safe(self->names.items[i], NAME_SHOWN, out);
    }
    if (self->names.count > NAMES_SHOWN)
        buf_printf(out, " and %zu more", self->names.count - NAMES_SHOWN);
    buf_puts(out, "; --include sends one\n");
}

void withheld_free(struct withheld *self_owned)
{
    if (self_owned == NULL)
        return;
    regfree(&self_owned->store);
    regfree(&self_owned->template);
    regfree(&self_owned->key_file);
    regfree(&self_owned->key);
    opt_list_fini(&self_owned->names);
    free((void *)self_owned->tracked);
    buf_fini(&self_owned->listing);
    free(self_owned);
}

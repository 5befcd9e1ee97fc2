/* Applies an instructor's rules for placing a student's files. "submission" names the folder that
 * they move into, "accept" a file name that similar names are corrected to, and "starter" a file of
 * the instructor's that must not replace the student's.
 *
 * A first pass over the project finds how much of the folder's path it already has, and the
 * candidates for each accepted name. After that, placement_path() maps each path on its own. */
#include "runner/intake/given/placement.h"

#include "proto/base/ini.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "runner/intake/archive/name.h"
#include "runner/intake/layout/fold.h"
#include "runner/intake/layout/layout_internal.h"
#include "runner/intake/layout/layout_platform.h"

#include <string.h>
#include <strings.h>

#define ACCEPTED_MAX 64
#define FOLDER_DEPTH 8
#define DIGITS       "0123456789"

/* A name of `accept`, and the project's files that could be meant by it. */
struct accepted {
    char *name;
    char *folded; /* the name, case-folded for comparisons */
    bool is_present;
    size_t candidate_count;
    char *candidates[2]; /* the paths of the first two */
};

struct placement {
    char *folder; /* the submission folder or ""; placement_decide() cuts it to `lacking_len` */
    char *given_folder; /* the whole value of `folder`, or "" */
    bool is_in_tests;
    size_t lacking_len; /* the length of the prefix of `folder` that the project lacks */
    struct accepted accepted[ACCEPTED_MAX];
    size_t accepted_count;
    char *starters; /* the starter paths, each between newlines */
};

/* ---- rules ----------------------------------------------------------------------------------- */

/* Validates and normalises a relative path. The project's root becomes "". */
static bool read_path(const char *text, size_t len, uint32_t depth, char out[ARCHIVE_PATH_MAX + 1])
{
    bool is_folder = false;
    return !memchr(text, '\n', len) &&
           name_decode((const uint8_t *)text, len, depth, out, &is_folder, NULL) == 0;
}

static const char *add_accepted(struct buf *rules, const char *list)
{
    static const char why[] = "must be names of files, without folders, separated by commas";
    size_t before = rules->len, count = 0;
    char name[ARCHIVE_PATH_MAX + 1];
    for (size_t len; *(list += strspn(list, ", \t\n")); list += len) {
        len = strcspn(list, ",\n");
        while (strchr(" \t", list[len - 1]))
            len--;
        if (!read_path(list, len, 1, name) || !name[0] || strchr(name, '/'))
            return why;
        buf_printf(rules, "accept=%s\n", name);
    }
    if (rules->len == before)
        return why;
    for (const char *line = buf_str(rules); *line; line = strchr(line, '\n') + 1)
        count += line[0] == 'a';
    return count > ACCEPTED_MAX ? "exceeds the limit of 64 names" : NULL;
}

static const char *add_path(struct buf *rules, const char *key, const char *value, uint32_t depth)
{
    char path[ARCHIVE_PATH_MAX + 1];
    if (!read_path(value, strlen(value), UINT32_MAX, path))
        return "must be a path inside the project, such as src/";
    if (!read_path(value, strlen(value), depth, path))
        return "exceeds the limit of 8 nested folders";
    buf_printf(rules, "%s=%s\n", key, path);
    return NULL;
}

const char *placement_add(struct buf *rules, const char *key, const char *value)
{
    const char *why = "is not a rule for placing files";
    if (strcasecmp(key, "accept") == 0)
        why = add_accepted(rules, value);
    else if (strcasecmp(key, "submission") == 0)
        why = add_path(rules, "submission", value, FOLDER_DEPTH);
    else if (strcasecmp(key, "folder") == 0)
        why = add_path(rules, "folder", value, FOLDER_DEPTH);
    else if (strcasecmp(key, "starter") == 0)
        why = add_path(rules, "starter", value, UINT32_MAX);
    return !why && rules->len > PLACEMENT_MAX ? "exceeds the limit of 64 KiB of file names" : why;
}

static int take_folder(void *arg, const struct ini_row *row, struct err *err)
{
    char *path = arg;
    (void)err;
    if (row->setting == SETTING_FOLDER &&
        !read_path(row->value, strlen(row->value), FOLDER_DEPTH, path))
        path[0] = '\0';
    return 0;
}

char *placement_read_folder(const char *settings)
{
    char path[ARCHIVE_PATH_MAX + 1] = "";
    ini_read_all(settings ? settings : "", take_folder, path);
    return path[0] ? mem_strdup(path) : NULL;
}

/* ---- similar names --------------------------------------------------------------------------- */

static bool cut_suffix(char *text, const char *ending)
{
    size_t len = strlen(text), ending_len = strlen(ending);
    if (ending_len == 0 || len <= ending_len || strcmp(text + len - ending_len, ending) != 0)
        return false;
    text[len - ending_len] = '\0';
    return true;
}

/* Cuts "(1)", "-1", " 1" or "-copy1". A number alone, or after "_", is usually part of a name. */
static bool cut_number(char *text)
{
    size_t end = strlen(text);
    bool has_bracket = end > 0 && text[end - 1] == ')';
    size_t at = end -= has_bracket;
    while (at > 0 && strchr(DIGITS, text[at - 1]))
        at--;
    if (at < end && !has_bracket && at > 4 && strncmp(text + at - 4, "copy", 4) == 0)
        at -= 4;
    if (at == end || at < 2 || !strchr(has_bracket ? "(" : "- ", text[at - 1]))
        return false;
    text[at - 1] = '\0';
    return true;
}

static bool cut_canvas_suffix(char *text)
{
    size_t len = strlen(text), stem = platform_canvas_stem(text, len);
    text[stem] = '\0';
    return stem < len;
}

/* Whether `base` is the accepted name plus suffixes that browsers, editors and file managers
 * add. */
static bool is_similar(const struct accepted *self, const char *base)
{
    char name[ARCHIVE_PATH_MAX + 1];
    const char *dot = strrchr(self->folded, '.'), *extension = dot ? dot : "";
    size_t stem_len = strlen(self->folded) - strlen(extension);
    bool has_extension = !dot;
    fold_path(base, name, sizeof name);
    for (;;) {
        if (has_extension && strlen(name) == stem_len && memcmp(name, self->folded, stem_len) == 0)
            return true;
        if (cut_suffix(name, extension))
            has_extension = true;
        else if (!cut_suffix(name, ".txt") && !cut_suffix(name, ".json") &&
                 !cut_suffix(name, " copy") && !cut_suffix(name, " -") && !cut_suffix(name, " ") &&
                 !cut_canvas_suffix(name) && !cut_number(name))
            return false;
    }
}

/* ---- one project ----------------------------------------------------------------------------- */

static bool begins_with_tests(const char *path)
{
    return layout_is_tests(&(struct layout_folder){.path = path, .len = strcspn(path, "/")});
}

static void apply_rule(struct placement *self, const char *key, const char *value,
                       struct buf *starters)
{
    if (strcmp(key, "submission") == 0 || strcmp(key, "folder") == 0) {
        free(self->folder);
        free(self->given_folder);
        self->folder = mem_strdup(value);
        self->given_folder = mem_strdup(strcmp(key, "folder") == 0 ? value : "");
    } else if (strcmp(key, "starter") == 0) {
        buf_printf(starters, "%s\n", value);
    } else {
        char folded[ARCHIVE_PATH_MAX + 1];
        fold_path(value, folded, sizeof folded);
        self->accepted[self->accepted_count++] =
            (struct accepted){.name = mem_strdup(value), .folded = mem_strdup(folded)};
    }
}

struct placement *placement_new(const char *rules)
{
    struct placement *self = mem_new(sizeof *self);
    owned_mem char *copy = mem_strdup(rules);
    owned_buf rewritten = BUF_INIT;
    owned_buf starters = BUF_INIT;
    self->folder = mem_strdup("");
    self->given_folder = mem_strdup("");
    buf_putc(&starters, '\n');
    for (char *rest = copy; rest && *rest;) {
        char *value = strsep(&rest, "\n");
        const char *key = strsep(&value, "=");
        if (!value || placement_add(&rewritten, key, value) ||
            strncmp(rules, rewritten.data, rewritten.len) != 0) {
            placement_free(self);
            return NULL;
        }
        apply_rule(self, key, value, &starters);
    }
    self->lacking_len = strlen(self->folder);
    self->is_in_tests = !*self->given_folder && begins_with_tests(self->folder);
    self->starters = mem_strdup(buf_str(&starters));
    return self;
}

void placement_free(struct placement *self)
{
    if (!self)
        return;
    for (size_t i = 0; i < self->accepted_count; i++) {
        free(self->accepted[i].name);
        free(self->accepted[i].folded);
        free(self->accepted[i].candidates[0]);
        free(self->accepted[i].candidates[1]);
    }
    free(self->folder);
    free(self->given_folder);
    free(self->starters);
    free(self);
}

static void match_folder(struct placement *self, const char *path)
{
    size_t len = strlen(path), folder_len = strlen(self->folder);
    if (len > folder_len || begins_with_tests(path)) /* ignore the project's own tests */
        return;
    size_t front = folder_len - len;
    if (strcmp(self->folder + front, path) != 0 || (front > 0 && self->folder[front - 1] != '/'))
        return;
    front -= front > 0;
    self->lacking_len = front < self->lacking_len ? front : self->lacking_len;
}

void placement_scan_item(struct placement *self, const struct tar_item *item)
{
    const char *base = path_base_name(item->path);
    bool is_taken = item->kind != ARCHIVE_FILE;
    if (item->kind == ARCHIVE_FOLDER)
        match_folder(self, item->path);
    if (item->path[0] == '.' || strstr(item->path, "/."))
        return; /* ignore hidden files, such as an editor's backups */
    for (size_t i = 0; i < self->accepted_count; i++)
        if (strcmp(self->accepted[i].name, base) == 0)
            is_taken = self->accepted[i].is_present = true;
    for (size_t i = 0; i < self->accepted_count && !is_taken; i++) {
        struct accepted *each = &self->accepted[i];
        is_taken = is_similar(each, base);
        if (is_taken && each->candidate_count++ < countof(each->candidates))
            each->candidates[each->candidate_count - 1] = mem_strdup(item->path);
    }
}

static bool is_renamed(const struct accepted *self)
{
    return !self->is_present && self->candidate_count == 1;
}

void placement_decide(struct placement *self, struct opt_list *notes)
{
    self->folder[self->lacking_len] = '\0';
    for (size_t i = 0; i < self->accepted_count; i++) {
        const struct accepted *each = &self->accepted[i];
        if (each->is_present || each->candidate_count == 0)
            continue;
        owned_mem char *note =
            is_renamed(each)
                ? mem_printf("%s is taken for %s", each->candidates[0], each->name)
                : mem_printf("%s is missing, and no file is taken for it, because %zu could be "
                             "meant: %s, %s%s",
                             each->name, each->candidate_count, each->candidates[0],
                             each->candidates[1], each->candidate_count > 2 ? ", …" : "");
        opt_list_add(notes, note);
    }
}

const char *placement_folder(const struct placement *self) { return self ? self->folder : ""; }

const char *placement_given_folder(const struct placement *self)
{
    return self ? self->given_folder : "";
}

static bool stays_at_top(const struct placement *self, const char *path)
{
    size_t len = strcspn(path, "/");
    if (strcspn(self->folder, "/") == len && strncmp(self->folder, path, len) == 0)
        return false; /* the new folder needs this name */
    return !path[len] && layout_is_requirements(path, len);
}

char *placement_path(const struct placement *self, const char *path)
{
    if (!self)
        return mem_strdup(path);
    const char *base = path_base_name(path), *name = base;
    for (size_t i = 0; i < self->accepted_count; i++)
        if (is_renamed(&self->accepted[i]) && strcmp(self->accepted[i].candidates[0], path) == 0)
            name = self->accepted[i].name;
    int front = stays_at_top(self, path) ? 0 : (int)self->lacking_len;
    return mem_printf("%.*s%s%.*s%s", front, self->folder, front ? "/" : "", (int)(base - path),
                      path, name);
}

bool placement_is_in_tests(const struct placement *self) { return self && self->is_in_tests; }

bool placement_is_starter(const struct placement *self, const char *path)
{
    for (size_t len = 0; self && path[len];) {
        len += 1 + strcspn(path + len + 1, "/");
        owned_mem char *line = mem_printf("\n%.*s\n", (int)len, path);
        if (strstr(self->starters, line))
            return true;
    }
    return false;
}

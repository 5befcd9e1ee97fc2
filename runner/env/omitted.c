/* Computes which lines of a project's requirements were dropped as uninstallable, and drops the
 * same lines again on another node. A suffix marks a line that was only stripped of its version, or
 * that was a constraint. */
#include "runner/env/omitted.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <stdlib.h>
#include <string.h>

#define VERSION     " # version"
#define CONSTRAINT  " # constraint"
#define NOTE_REASON "it could not be installed when the project was first prepared"

/* The sorted lines of a text. */
struct set {
    char *text;
    char **lines;
    size_t count;
};

static struct set set_parse(const char *text)
{
    struct set self = {.text = mem_strdup(text)};
    size_t capacity = 0;
    for (char *rest = self.text; rest != NULL && *rest != '\0';) {
        array_append(self.lines, self.count, capacity, strsep(&rest, "\n"));
    }
    if (self.count > 0)
        qsort(self.lines, self.count, sizeof *self.lines, str_compare_items);
    return self;
}

static bool set_has(const struct set *self, const char *line)
{
    return self->count > 0 &&
           bsearch(&line, self->lines, self->count, sizeof *self->lines, str_compare_items) != NULL;
}

static void set_fini(struct set *self)
{
    free(self->text);
    free(self->lines);
}

/* Returns the next line of a text, owned; NULL at the end. */
static char *next_line(const char **at)
{
    const char *line = *at;
    size_t len = strcspn(line, "\n");
    *at += len + (line[len] == '\n');
    return *line != '\0' ? mem_strndup(line, len) : NULL;
}

/* Returns the line without its hashes and with `suffix`, owned. */
static char *format_line(const char *line, const char *suffix)
{
    const char *hashes = strstr(line, " --hash=");
    size_t len = hashes != NULL ? (size_t)(hashes - line) : strlen(line);
    return mem_printf("%.*s%s", (int)len, line, suffix);
}

/* Returns the requirement's name, extras and marker, owned. Must agree with strip_version() in
 * sift.py. */
static char *strip_version(const char *line)
{
    const char *marker = strstr(line, " ; ");
    return mem_printf("%.*s%s", (int)strcspn(line, "<>=!~ "), line, marker != NULL ? marker : "");
}

static void find_dropped(const char *wanted, const char *kept, bool is_constraint, struct buf *out)
{
    struct set kept_lines = set_parse(kept);
    for (char *line; (line = next_line(&wanted)) != NULL; free(line)) {
        if (set_has(&kept_lines, line))
            continue;
        owned_mem char *unversioned = strip_version(line);
        const char *suffix = set_has(&kept_lines, unversioned) ? VERSION : "";
        owned_mem char *name = format_line(line, is_constraint ? CONSTRAINT : suffix);
        buf_printf(out, "%s\n", name);
    }
    set_fini(&kept_lines);
}

void omitted_find(struct omitted_lists wanted, struct omitted_lists kept, struct buf *lines)
{
    owned_buf found = BUF_INIT;
    find_dropped(wanted.requirements, kept.requirements, false, &found);
    find_dropped(wanted.constraints, kept.constraints, true, &found);
    struct set sorted = set_parse(buf_str(&found));
    for (size_t i = 0; i < sorted.count; i++)
        buf_printf(lines, "%s\n", sorted.lines[i]);
    set_fini(&sorted);
}

static bool is_omitted(const struct set *omitted, const char *line, const char *suffix)
{
    owned_mem char *name = format_line(line, suffix);
    return set_has(omitted, name);
}

static void add_note(const char *line, const char *action, struct buf *notes)
{
    owned_mem char *name = format_line(line, "");
    buf_printf(notes, "%s is %s: " NOTE_REASON "\n", name, action);
}

void omitted_apply(struct omitted_lists wanted, const char *lines, struct buf *requirements,
                   struct buf *constraints, struct buf *notes)
{
    struct set omitted = set_parse(lines);
    for (char *line; (line = next_line(&wanted.requirements)) != NULL; free(line)) {
        if (is_omitted(&omitted, line, "")) {
            add_note(line, "left out", notes);
        } else if (is_omitted(&omitted, line, VERSION)) {
            owned_mem char *unversioned = strip_version(line);
            buf_printf(requirements, "%s\n", unversioned);
            add_note(line, "taken in another version", notes);
        } else {
            buf_printf(requirements, "%s\n", line);
        }
    }
    for (char *line; (line = next_line(&wanted.constraints)) != NULL; free(line)) {
        if (is_omitted(&omitted, line, CONSTRAINT))
            add_note(line, "taken in another version", notes);
        else
            buf_printf(constraints, "%s\n", line);
    }
    set_fini(&omitted);
}

bool omitted_has_constraint(const char *lines, const char *constraint)
{
    owned_mem char *line = format_line(constraint, CONSTRAINT);
    return str_has_line(lines, line);
}

bool omitted_is_expired(const struct omitted *self, uint64_t now_ms)
{
    return self->lines.len > 0 &&
           (now_ms < self->found_ms || now_ms - self->found_ms >= OMITTED_LIFE_MS);
}

void omitted_put(const struct omitted *self, struct json_out *out)
{
    json_out_key_str(out, "left_out", buf_str(&self->notes));
    json_out_key_str(out, "missing", buf_str(&self->lines));
    json_out_key_str(out, "older", buf_str(&self->older));
    json_out_key_uint(out, "repair", self->repair);
    json_out_key_str(out, "repair_note", buf_str(&self->repair_note));
    json_out_key_bool(out, "missing_from_index", self->is_from_index);
    json_out_key_bool(out, "failed_build", self->has_failed_build);
    json_out_key_uint(out, "missing_since_ms", self->found_ms);
}

void omitted_read(struct omitted *self, const json_t *object)
{
    buf_puts(&self->notes, json_in_str(object, "left_out", ""));
    buf_puts(&self->lines, json_in_str(object, "missing", self->notes.len > 0 ? "?\n" : ""));
    buf_puts(&self->older, json_in_str(object, "older", ""));
    self->repair = repair_kind_of(json_in_int(object, "repair", 0));
    buf_puts(&self->repair_note, json_in_str(object, "repair_note", ""));
    self->is_from_index = json_is_true(json_object_get(object, "missing_from_index"));
    self->has_failed_build = json_in_bool(object, "failed_build", false);
    self->found_ms = (uint64_t)json_in_int(object, "missing_since_ms", 0);
}

void omitted_copy(struct omitted *self, const struct omitted *from)
{
    omitted_fini(self);
    *self = (struct omitted){.repair = from->repair,
                             .is_from_index = from->is_from_index,
                             .has_failed_build = from->has_failed_build,
                             .found_ms = from->found_ms};
    buf_puts(&self->lines, buf_str(&from->lines));
    buf_puts(&self->notes, buf_str(&from->notes));
    buf_puts(&self->older, buf_str(&from->older));
    buf_puts(&self->repair_note, buf_str(&from->repair_note));
}

void omitted_fini(struct omitted *self)
{
    buf_fini(&self->lines);
    buf_fini(&self->notes);
    buf_fini(&self->older);
    buf_fini(&self->repair_note);
}

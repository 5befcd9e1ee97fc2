#include "runner/env/given_set.h"

#include "proto/base/mem.h"
#include "proto/base/opt.h"
#include "proto/base/str.h"
#include "runner/env/omitted.h"
#include "runner/env/requirements.h"

#include <stdlib.h>
#include <string.h>

#define NAMES_SHOWN 10
#define HASH        " --hash="

struct joining {
    const struct given_set *set;
    struct buf *pins; /* the lines whose versions the student has chosen in vain */
    struct opt_list needless;
    bool frees_plugins; /* A plugin that was pinned for another pytest may break every test. */
};

static bool has_other_version(const struct given_set *set, const char *line)
{
    owned_mem char *bare = mem_strndup(line, strcspn(line, " "));
    return strpbrk(bare, "<>=") && !str_has_line(set->versions, bare);
}

static bool has_other_pytest(const struct given_set *set, const char *lines, const char *given)
{
    owned_mem char *text = mem_strdup(lines);
    for (char *rest = text; rest && *rest != '\0';) {
        const char *line = strsep(&rest, "\n");
        if (requirements_have(line, "pytest") && !str_has_line(given, line) &&
            has_other_version(set, line))
            return true;
    }
    return false;
}

static char *copy_without_hashes(const char *lines)
{
    owned_buf out = BUF_INIT;
    for (const char *hashes; (hashes = strstr(lines, HASH)) != NULL;) {
        buf_append(&out, lines, (size_t)(hashes - lines));
        lines = hashes + strcspn(hashes, "\n");
    }
    buf_puts(&out, lines);
    return mem_strdup(buf_str(&out));
}

static bool is_decided(const struct given_set *set, const char *name)
{
    return *name != '\0' &&
           (requirements_have(set->versions, name) || requirements_have(set->missing, name));
}

/* Appends what remains of the student's `lines`. `given` are the instructor's of the same kind. */
static void put_students(struct joining *self, const char *lines, const char *given,
                         bool are_requirements, struct buf *out)
{
    owned_mem char *text = copy_without_hashes(lines);
    for (char *rest = text; rest && *rest != '\0';) {
        const char *line = strsep(&rest, "\n");
        if (*line == '\0' || str_has_line(given, line) || str_has_line(REQUIREMENTS_PRE, line))
            continue;
        owned_mem char *name = requirements_copy_name(line);
        bool is_in_set = is_decided(self->set, name);
        if (!is_in_set && *name != '\0' && str_has_line(self->set->needless, name)) {
            opt_list_add(&self->needless, name);
            continue;
        }
        if (!is_in_set && !(self->frees_plugins && str_starts_with(name, "pytest-"))) {
            buf_printf(out, "%s\n", line);
            continue;
        }
        if (has_other_version(self->set, line))
            buf_printf(self->pins, "%s%s\n", name, line + strcspn(line, "<>=!~ "));
        const char *marker = strstr(line, " ; ");
        if (are_requirements && (!is_in_set || line[strlen(name)] == '['))
            buf_printf(out, "%.*s%s\n", (int)strcspn(line, "<>=!~ "), line, marker ? marker : "");
    }
}

void given_set_put_available(const struct given_set *self, const char *versions, struct buf *out)
{
    owned_mem char *text = mem_strdup(versions);
    owned_mem char *lost = mem_printf(" %s,", self->lost);
    for (char *rest = text; rest && *rest != '\0';) {
        const char *pin = strsep(&rest, "\n");
        owned_mem char *word = mem_printf(" %s,", pin);
        if (!strstr(lost, word))
            buf_printf(out, "%s\n", pin);
    }
}

static void put_pins(const char *versions, const char *requirements, struct buf *pins)
{
    owned_mem char *text = mem_strdup(versions);
    for (char *rest = text; rest && *rest != '\0';) {
        const char *pin = strsep(&rest, "\n");
        owned_mem char *name = requirements_copy_name(pin);
        if (requirements_have(requirements, name) && !str_has_line(requirements, pin))
            buf_printf(pins, "%s\n", pin);
    }
}

void given_put_note(const char *words, const struct opt_list *items, struct buf *notes)
{
    size_t count = 0;
    if (items->count == 0)
        return;
    for (size_t i = 0; i < items->count; i++)
        if ((i == 0 || strcmp(items->items[i - 1], items->items[i]) != 0) && ++count <= NAMES_SHOWN)
            buf_printf(notes, "%s%s", i == 0 ? words : ", ", items->items[i]);
    if (count > NAMES_SHOWN)
        buf_printf(notes, " and %zu more", count - NAMES_SHOWN);
    buf_putc(notes, '\n');
}

static void put_note(const char *words, struct opt_list *names, struct buf *notes)
{
    if (names->count > 0)
        qsort(names->items, names->count, sizeof *names->items, str_compare_items);
    given_put_note(words, names, notes);
}

static const char *skip_pre(const char *lines)
{
    return lines + (str_starts_with(lines, REQUIREMENTS_PRE) ? strlen(REQUIREMENTS_PRE) : 0);
}

/* The pins come first, so that pip names one that its index lacks, instead of a conflict. */
void given_set_join(const struct given_set *self, struct given_lists student,
                    struct given_join *out)
{
    owned_mem char *requirements = copy_without_hashes(self->lists.requirements);
    owned_mem char *constraints = copy_without_hashes(self->lists.constraints);
    const struct given_lists *given =
        &(struct given_lists){requirements, constraints, self->lists.overrides};
    owned_buf pins = BUF_INIT;
    owned_buf kept = BUF_INIT;
    owned_buf reasons = BUF_INIT;
    struct joining joining = {
        .set = self,
        .pins = &out->ignored,
        .frees_plugins = has_other_pytest(self, student.requirements, given->requirements) ||
                         has_other_pytest(self, student.constraints, given->constraints)};
    omitted_apply((struct omitted_lists){skip_pre(given->requirements), given->constraints},
                  self->missing, &kept, &out->constraints, &reasons);
    given_set_put_available(self, self->versions, &out->preferred);
    put_pins(buf_str(&out->preferred), buf_str(&kept), &pins);
    buf_printf(&out->fixed, "%s%s%s", buf_str(&pins), buf_str(&kept), buf_str(&out->constraints));
    buf_puts(&out->overrides, given->overrides);
    put_students(&joining, student.requirements, given->requirements, true, &out->added);
    put_students(&joining, student.constraints, given->constraints, false, &out->constraints);
    put_students(&joining, student.overrides, given->overrides, false, &out->overrides);
    bool has_pre = str_starts_with(student.requirements, REQUIREMENTS_PRE);
    buf_printf(&out->requirements, "%s%s%s%s", has_pre ? REQUIREMENTS_PRE : "", buf_str(&pins),
               buf_str(&kept), buf_str(&out->added));
    out->adds = !requirements_have_only(buf_str(&out->added), "pytest");
    if (out->adds && (strstr(student.requirements, HASH) || strstr(student.constraints, HASH)))
        buf_puts(&out->notes, "no hashes are checked, because the project adds packages to the "
                              "instructor's list\n");
    put_note(
        "beside the instructor's packages the code does not need these, so they are not added: ",
        &joining.needless, &out->notes);
    opt_list_fini(&joining.needless);
}

void given_set_note_added(const char *set_versions, const char *added, const char *versions,
                          struct buf *notes)
{
    struct opt_list names = {0};
    owned_mem char *text = mem_strdup(added);
    for (char *rest = text; rest && *rest != '\0';) {
        owned_mem char *name = requirements_copy_name(strsep(&rest, "\n"));
        if (requirements_have(versions, name) && !requirements_have(set_versions, name))
            opt_list_add(&names, name);
    }
    put_note("the project adds these packages to the instructor's: ", &names, notes);
    opt_list_fini(&names);
}

void given_set_note_moves(const char *set_versions, const char *versions, struct buf *notes)
{
    struct opt_list moved = {0};
    owned_mem char *text = mem_strdup(versions);
    for (char *rest = text; rest && *rest != '\0';) {
        const char *pin = strsep(&rest, "\n");
        owned_mem char *name = requirements_copy_name(pin);
        if (requirements_have(set_versions, name) && !str_has_line(set_versions, pin))
            opt_list_add(&moved, pin);
    }
    put_note("beside the project's own packages, these have other versions than with the "
             "instructor's list alone: ",
             &moved, notes);
    opt_list_fini(&moved);
}

void given_join_fini(struct given_join *self)
{
    struct buf *const all[] = {&self->requirements, &self->constraints, &self->overrides,
                               &self->fixed,        &self->preferred,   &self->notes,
                               &self->ignored,      &self->added};
    for (size_t i = 0; i < countof(all); i++)
        buf_fini(all[i]);
}

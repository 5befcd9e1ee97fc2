#include "runner/env/given_pins.h"

#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/env/graph.h"
#include "runner/env/omitted.h"
#include "runner/env/requirements.h"

#include <string.h>

/* Appends those of the requirements `lines` whose package is among `names`, or is not. Skips lines
 * that `out` has. */
static void put_selected(const char *lines, const char *names, bool is_among, struct buf *out)
{
    owned_mem char *text = mem_strdup(lines);
    for (char *rest = text; rest && *rest != '\0';) {
        const char *line = strsep(&rest, "\n");
        owned_mem char *name = requirements_copy_name(line);
        if (requirements_have(names, name) == is_among && !str_has_line(buf_str(out), line))
            buf_printf(out, "%s\n", line);
    }
}

/* An older version may not need a package that the code imports, so all packages are required. */
static void put_names(const char *versions, struct buf *requirements)
{
    owned_mem char *text = mem_strdup(versions);
    for (char *rest = text; rest && *rest != '\0';) {
        owned_mem char *name = requirements_copy_name(strsep(&rest, "\n"));
        if (!str_has_line(buf_str(requirements), name))
            buf_printf(requirements, "%s\n", name);
    }
}

static bool are_met(const char *versions, const char *pins)
{
    owned_mem char *text = mem_strdup(pins);
    for (char *rest = text; rest && *rest != '\0';)
        if (!requirements_is_met(versions, strsep(&rest, "\n")))
            return false;
    return true;
}

/* Appends the pins that count. `kept` gets the packages that keep their versions although the
 * instructor may not name them. */
static void choose(const struct given_set *set, const struct given_uses *uses, struct buf *pins,
                   struct buf *kept)
{
    owned_mem char *named = mem_printf("%s%s", set->lists.requirements, set->lists.constraints);
    owned_buf imported = BUF_INIT;
    owned_buf needed = BUF_INIT;
    owned_buf indirect = BUF_INIT;
    owned_buf open = BUF_INIT;
    buf_puts(kept, "pytest\n");
    graph_follow(uses->graph, "", kept);
    graph_put_suppliers(uses->graph, uses->given_imports, kept);
    graph_put_suppliers(uses->graph, uses->imports, &imported);
    buf_puts(&needed, buf_str(&imported));
    graph_follow(uses->graph, named, &needed);
    owned_mem char *closed = mem_printf("%s%s", named, buf_str(kept));
    put_selected(uses->pins, set->versions, true, &indirect);
    put_selected(buf_str(&indirect), closed, false, &open);
    put_selected(buf_str(&open), buf_str(&imported), true, pins);
    put_selected(buf_str(&open), buf_str(&needed), true, pins);
}

bool given_pins_join(const struct given_set *set, const struct given_base *base,
                     const struct given_uses *uses, struct given_join *out, struct buf *pins,
                     struct buf *held)
{
    owned_buf kept = BUF_INIT;
    owned_buf reasons = BUF_INIT;
    choose(set, uses, pins, &kept);
    if (are_met(base->versions, buf_str(pins)))
        return false;
    given_set_put_available(set, base->versions, &out->preferred);
    put_selected(buf_str(&out->preferred), buf_str(&kept), true, held);
    omitted_apply((struct omitted_lists){buf_str(&base->lists->requirements),
                                         buf_str(&base->lists->constraints)},
                  base->missing, &out->requirements, &out->constraints, &reasons);
    put_names(buf_str(&out->preferred), &out->requirements);
    buf_puts(&out->constraints, buf_str(held));
    buf_printf(&out->fixed, "%s%s", buf_str(&out->requirements), buf_str(&out->constraints));
    buf_puts(&out->constraints, buf_str(pins));
    buf_puts(&out->overrides, buf_str(&base->lists->overrides));
    return true;
}

void given_pins_note_ignored(const struct given_uses *uses, const char *versions,
                             const char *counted, const char *missing, struct buf *notes)
{
    owned_buf imported = BUF_INIT;
    owned_buf ordered = BUF_INIT;
    struct opt_list ignored = {0};
    graph_put_suppliers(uses->graph, uses->imports, &imported);
    put_selected(uses->pins, buf_str(&imported), true, &ordered);
    put_selected(uses->pins, buf_str(&imported), false, &ordered);
    for (char *rest = ordered.data; rest && *rest != '\0';) {
        char *pin = strsep(&rest, "\n");
        if (requirements_is_met(versions, pin) ||
            (str_has_line(counted, pin) && !omitted_has_constraint(missing, pin)))
            continue;
        opt_list_add(&ignored, strsep(&pin, " "));
    }
    given_put_note("beside the instructor's packages, these pins of the project are ignored: ",
                   &ignored, notes);
    opt_list_fini(&ignored);
}

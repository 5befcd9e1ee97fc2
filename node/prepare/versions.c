#include "node/prepare/versions.h"

#include "proto/base/mem.h"
#include "runner/env/requirements.h"

#include <assert.h>
#include <string.h>

uint64_t versions_name_list(const struct describe_list *list, const char *extended, unsigned python,
                            const char *as_of, bool needs_all)
{
    owned_buf text = BUF_INIT;
    owned_mem char *lines = mem_strdup(list->requirements);
    for (char *rest = lines; rest && *rest != '\0';) {
        const char *line = strsep(&rest, "\n");
        if (strcmp(line, "pytest") != 0) /* Every list gets it. */
            buf_printf(&text, "%s\n", line);
    }
    buf_printf(&text, "\n3.%u %s %d\n%s\n%s", python, as_of ? as_of : "", needs_all,
               list->constraints, list->overrides);
    for (size_t i = 0; i < list->row_count; i++) /* indexes, and lines that a node may refuse */
        buf_printf(&text, "\n%u %s %s", list->rows[i].kind, list->rows[i].value,
                   list->rows[i].hashes);
    buf_puts(&text, extended ? extended : "");
    return hash_u64(text.data, text.len) | 1;
}

uint64_t versions_name_step(uint64_t base, const char *text)
{
    return (base * 31 + hash_u64(text, strlen(text))) | 1;
}

bool versions_agree(const struct doc_set *a, const struct doc_set *b)
{
    return doc_choice_is_equal(a->left_out, b->left_out) &&
           requirements_pins_agree(a->versions, b->versions);
}

bool versions_lacks_no_more(const struct doc_set *set, const struct doc_set *before)
{
    owned_mem char *known = mem_printf("\n%s", before->left_out ? before->left_out : "");
    owned_mem char *lines = mem_strdup(set->left_out ? set->left_out : "");
    for (char *rest = lines; rest && *rest != '\0';) {
        owned_mem char *line = mem_printf("\n%s\n", strsep(&rest, "\n"));
        if (!strstr(known, line))
            return false;
    }
    return true;
}

static const struct doc_use *find_use(const struct doc_use *uses, size_t count, uint64_t list)
{
    for (size_t i = 0; i < count; i++)
        if (uses[i].list == list)
            return &uses[i];
    return NULL;
}

void versions_add(struct versions_basis *self, const struct doc *doc, struct doc_set outcome)
{
    bool is_inherited;
    const struct doc_set *known = doc_find_set(doc, outcome.list, &is_inherited);
    struct doc_use use = {.list = outcome.list};
    if (find_use(self->uses, self->use_count, use.list) || self->use_count == DOC_USES_MAX)
        return;
    if (known && outcome.versions && versions_agree(known, &outcome)) {
        use.set = known->id;
    } else if (known && !(is_inherited && outcome.versions)) {
        self->is_outdated = true;
    } else if (outcome.versions) {
        assert(self->proposed_count < countof(self->proposed));
        self->lacks_room |= !known && !doc_has_room_for_set(doc, &outcome);
        use.set = outcome.id = doc_set_id(&outcome);
        self->proposed[self->proposed_count++] = outcome;
    }
    self->uses[self->use_count++] = use;
}

bool versions_replace(const struct versions_basis *self, const struct doc_plan *plan)
{
    for (size_t i = 0; i < self->use_count; i++) {
        const struct doc_use *planned = find_use(plan->uses, plan->use_count, self->uses[i].list);
        if (planned && planned->set && self->uses[i].set && planned->set != self->uses[i].set)
            return true;
    }
    return false;
}

bool versions_fit(const struct versions_basis *self, const struct doc_plan *plan)
{
    bool has_its_list =
        plan->use_count == 0 || (self->use_count > 0 && plan->uses[0].list == self->uses[0].list);
    return has_its_list && !self->is_outdated && !versions_replace(self, plan);
}

/* Helpers for recipes, the records of how projects were set up: compares the choices of two
 * preparations, and copies the set-up that a rerun keeps. */
#include "node/doc/doc_recipe.h"

#include "node/doc/doc_tables.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <string.h>

bool doc_choice_is_equal(const char *a, const char *b)
{
    return a && b ? strcmp(a, b) == 0 : a == b;
}

bool doc_choices_are_equal(const struct doc_choices *a, const struct doc_choices *b)
{
    for (size_t i = 0; i < doc_choices_table.row_count; i++) {
        const struct field *row = &doc_choices_table.rows[i];
        if (!doc_choice_is_equal(field_text(row, a), field_text(row, b)))
            return false;
    }
    return true;
}

bool doc_recipe_is_locked(const struct doc_recipe *self, const char *sentence)
{
    if (self->list || !sentence)
        return self->is_locked;
    return strstr(sentence, ".lock") || strstr(sentence, "pylock.toml");
}

char *doc_recipe_shorten(const char *sentence)
{
    char *text = str_dup_or_null(sentence);
    char *folder_end = text ? strstr(text, "/: ") : NULL;
    char *sources = folder_end ? folder_end + strlen("/: ") : text;
    char *sources_end = sources ? strstr(sources, ": ") : NULL;
    if (sources_end && memmem(sources_end, strlen(sources_end), sources, strcspn(sources, " ,:")))
        *sources_end = '\0';
    return text;
}

const struct doc_kept *doc_copy_kept(struct arena *arena, const struct doc_kept *from, size_t count)
{
    return fields_clone(&doc_kept_table, from, count, arena);
}

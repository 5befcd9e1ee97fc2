#include "node/doc/doc_recipe.h"

#include "node/doc/put.h"
#include "node/doc/take.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>
#include <time.h>

bool doc_read_date(const char *text, char out[static DOC_DATE_TEXT])
{
    static const char *const forms[] = {"%Y-%m-%d", "%Y/%m/%d", "%Y.%m.%d"};
    if (strcasecmp(text, "none") == 0) {
        memcpy(out, "none", sizeof "none");
        return true;
    }
    for (size_t i = 0; i < countof(forms); i++) {
        struct tm date = {0};
        const char *rest = strptime(text, forms[i], &date);
        int day = date.tm_mday; /* timegm() moves 30 February into March */
        if (rest && *rest == '\0' && timegm(&date) >= 0 && date.tm_mday == day)
            return strftime(out, DOC_DATE_TEXT, "%Y-%m-%d", &date) > 0;
    }
    return false;
}

bool doc_choice_is_equal(const char *a, const char *b)
{
    return a && b ? strcmp(a, b) == 0 : a == b;
}

bool doc_choices_are_equal(const struct doc_choices *a, const struct doc_choices *b)
{
    static_assert(sizeof *a == 5 * sizeof a->tox, "every choice is compared");
    return doc_choice_is_equal(a->tox, b->tox) &&
           doc_choice_is_equal(a->tox_failure, b->tox_failure) &&
           doc_choice_is_equal(a->as_of, b->as_of) &&
           doc_choice_is_equal(a->todays_error, b->todays_error) &&
           doc_choice_is_equal(a->unanswered, b->unanswered);
}

struct doc_choices doc_copy_choices(struct arena *arena, struct doc_choices from)
{
    return (struct doc_choices){.tox = arena_text(arena, from.tox, DOC_TEXT_MAX),
                                .tox_failure = arena_text(arena, from.tox_failure, DOC_TEXT_MAX),
                                .as_of = arena_text(arena, from.as_of, DOC_TEXT_MAX),
                                .todays_error = arena_text(arena, from.todays_error, DOC_TEXT_MAX),
                                .unanswered = arena_text(arena, from.unanswered, DOC_TEXT_MAX)};
}

static void put_choices(struct json_out *json, const struct doc_choices *choices)
{
    put_optional(json, "tox", choices->tox);
    put_optional(json, "tox_failure", choices->tox_failure);
    put_optional(json, "as_of", choices->as_of);
    put_optional(json, "todays_error", choices->todays_error);
    put_optional(json, "unanswered", choices->unanswered);
}

static struct doc_choices take_choices(struct take *in, const json_t *from)
{
    struct doc_choices to;
    to.tox = take_optional(in, from, "tox", DOC_TEXT_MAX);
    to.tox_failure = take_optional(in, from, "tox_failure", DOC_TEXT_MAX);
    to.as_of = take_optional(in, from, "as_of", DOC_TEXT_MAX);
    to.todays_error = take_optional(in, from, "todays_error", DOC_TEXT_MAX);
    to.unanswered = take_optional(in, from, "unanswered", DOC_TEXT_MAX);
    return to;
}

struct doc_recipe doc_copy_recipe(struct arena *arena, struct doc_recipe from)
{
    return (struct doc_recipe){.choices = doc_copy_choices(arena, from.choices),
                               .line = arena_text(arena, from.line, DOC_TEXT_MAX),
                               .ini = from.ini,
                               .is_built = from.is_built,
                               .compared = arena_text(arena, from.compared, DOC_VERSIONS_MAX)};
}

void put_recipe(struct json_out *json, const struct doc_recipe *recipe)
{
    put_choices(json, &recipe->choices);
    put_optional(json, "recipe", recipe->line);
    put_hash(json, "ini", &recipe->ini);
    put_optional(json, "compared", recipe->compared);
    put_flag(json, "built", recipe->is_built);
}

struct doc_recipe take_recipe(struct take *in, const json_t *plan)
{
    struct doc_recipe to = {.choices = take_choices(in, plan)};
    to.line = take_optional(in, plan, "recipe", DOC_TEXT_MAX);
    to.ini = take_hash(in, plan, "ini");
    to.compared = take_optional(in, plan, "compared", DOC_VERSIONS_MAX);
    to.is_built = take_flag(in, plan, "built");
    return to;
}

const struct doc_kept *doc_copy_kept(struct arena *arena, const struct doc_kept *from, size_t count)
{
    assert(count <= DOC_PROJECTS_MAX);
    struct doc_kept *to = arena_take_array(arena, count, sizeof *to);
    for (size_t i = 0; i < count; i++) {
        assert(from[i].python && from[i].versions);
        to[i].choices = doc_copy_choices(arena, from[i].choices);
        to[i].python = arena_text(arena, from[i].python, DOC_NAME_MAX);
        to[i].versions = arena_text(arena, from[i].versions, DOC_VERSIONS_MAX);
    }
    return to;
}

void put_kept(struct json_out *json, const struct doc_req *req)
{
    if (req->kept_count == 0)
        return;
    json_out_key_array(json, "kept");
    for (size_t i = 0; i < req->kept_count; i++) {
        json_out_open_object(json);
        put_choices(json, &req->kept[i].choices);
        json_out_key_str(json, "python", req->kept[i].python);
        json_out_key_str(json, "versions", req->kept[i].versions);
        json_out_close_object(json);
    }
    json_out_close_array(json);
}

void take_kept(struct take *in, const json_t *req, struct doc_req *out)
{
    const json_t *array = take_array(in, req, "kept", DOC_PROJECTS_MAX, &out->kept_count);
    struct doc_kept *to = arena_take_array(in->arena, out->kept_count, sizeof *to);
    for (size_t i = 0; i < out->kept_count; i++) {
        const json_t *from = json_array_get(array, i);
        to[i].choices = take_choices(in, from);
        to[i].python = take_text(in, from, "python", DOC_NAME_MAX);
        to[i].versions = take_text(in, from, "versions", DOC_VERSIONS_MAX);
    }
    out->kept = to;
}

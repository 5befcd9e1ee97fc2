/* Encodes adjusted marks as facts (replicated keys whose highest revision wins), and applies them
 * to summaries. "Nota" is the automatic mark, and `_e5` values are in 1/100,000 of a mark. */
#include "node/marks/review.h"

#include "node/marks/mark.h"
#include "node/marks/names.h"
#include "node/marks/points.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/grade.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "proto/base/u64.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#define FACT_MARK  "mark/"
#define FACT_LOCAL "local/"
#define FACT_NAME  "name"
#define E5         100000

#define WARNING_OUTDATED      "adjustment-outdated"
#define WARNING_INCOMPLETE    "marks-incomplete"
#define WARNING_OTHER_ATTEMPT "points-other-attempt"
#define WARNING_ABOVE_MAXIMUM "points-above-maximum"

/* Returns owned. */
static char *make_mark_key(uint64_t project_id)
{
    return mem_printf(FACT_MARK "%016" PRIx64, project_id);
}

/* ---- one adjustment -------------------------------------------------------------------------- */

void adjustment_fini(struct adjustment *self)
{
    free(self->comment);
    free(self->by);
    *self = (struct adjustment){0};
}

static int refuse_adjustment(struct err *err, const char *why)
{
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-adjustment", "%s", why);
}

int adjustment_read(struct adjustment *out, const json_t *request,
                    const struct summary_project *project, const char *by, struct err *err)
{
    const char *comment = json_in_str(request, "comment", "");
    double mark = json_in_real(request, "mark", -1);
    *out = (struct adjustment){.mark_e5 = grade_from_real(mark),
                               .scale = project->marks.scale,
                               .has_nota = mark_has_nota(project),
                               .nota_e5 = mark_has_nota(project) ? project->marks.nota_e5 : 0,
                               .comment = mem_strdup(comment),
                               .by = str_dup_or_null(by)};
    /* Extra credit raises the limit, so that such a mark can be lowered a little. */
    uint32_t max_e5 = out->nota_e5 > out->scale * E5 ? out->nota_e5 : out->scale * E5;
    if (mark < 0 || out->mark_e5 > max_e5)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-adjustment",
                          "mark must be a number from 0 to %g", (double)max_e5 / E5);
    if (comment[strspn(comment, " \t\r\n")] == '\0')
        return refuse_adjustment(err, "comment must say why the mark is adjusted");
    if (strlen(comment) > REVIEW_COMMENT_MAX)
        return err_refuse(err, ERR_UNPROCESSABLE, "bad-adjustment",
                          "comment has more than %d bytes", REVIEW_COMMENT_MAX);
    return json_object_size(request) == 2
               ? 0
               : refuse_adjustment(err, "the only fields are mark and comment");
}

/* Compares rounded marks, because a conversion to another scale may change the last digits. */
bool adjustment_is_outdated(const struct adjustment *self, bool has_nota, uint32_t nota_e5)
{
    return self->has_nota != has_nota ||
           (has_nota && grade_round(self->nota_e5) != grade_round(nota_e5));
}

void adjustment_put(const struct adjustment *self, bool is_outdated, bool is_student,
                    struct json_out *out)
{
    char when[CLOCK_TEXT];
    json_out_key_real(out, "mark", (double)self->mark_e5 / E5, 5);
    json_out_key_object(out, "adjustment");
    json_out_key_str(out, "comment", self->comment);
    json_out_key_str(out, "at", clock_format(self->at_ms, when));
    if (!is_student) {
        json_out_key_str(out, "by", self->by);
        json_out_key(out, "nota");
        if (self->has_nota)
            json_out_real(out, (double)self->nota_e5 / E5, 5);
        else
            json_out_null(out);
        json_out_key_bool(out, "outdated", is_outdated);
    }
    json_out_close_object(out);
}

/* ---- reading a review ------------------------------------------------------------------------ */

static uint32_t convert_scale(int64_t mark_e5, int64_t from, uint32_t to)
{
    uint64_t mark = ((uint64_t)(uint32_t)mark_e5 * to * 2 + (uint64_t)from) / ((uint64_t)from * 2);
    return mark < UINT32_MAX ? (uint32_t)mark : UINT32_MAX;
}

json_t *review_read_fact(const struct doc *review, const char *key, uint64_t *at_ms)
{
    const struct doc_fact *fact = review ? doc_fact(review, key) : NULL;
    json_t *value = fact ? json_in_parse(fact->value, strlen(fact->value), NULL) : NULL;
    *at_ms = value ? fact->rev : 0;
    return value;
}

bool review_has_mark(const struct doc *review, uint64_t project_id)
{
    if (!review)
        return false;
    owned_mem char *key = make_mark_key(project_id);
    const struct doc_fact *fact = doc_fact(review, key);
    return fact && *fact->value != '\0';
}

size_t review_count_marks(const struct doc *review)
{
    size_t count = 0;
    for (const struct doc_fact *at = review ? doc_fact_after(review, FACT_MARK) : NULL;
         at && str_starts_with(at->key, FACT_MARK); at = doc_fact_after(review, at->key))
        count += *at->value != '\0';
    return count;
}

bool review_find(const struct doc *review, const char *project, uint32_t scale,
                 struct adjustment *out)
{
    assert(scale > 0 && scale <= DOC_SCALE_MAX);
    *out = (struct adjustment){0};
    if (!review)
        return false;
    owned_mem char *key = make_mark_key(review_project_id(project));
    uint64_t at_ms;
    owned_json *value = review_read_fact(review, key, &at_ms);
    int64_t stored_scale = json_in_int(value, "scale", 0);
    int64_t nota_e5 = json_in_int(value, "nota_e5", -1);
    const char *by = json_in_str(value, "by", NULL);
    if (stored_scale < 1 || stored_scale > DOC_SCALE_MAX)
        return false;
    *out = (struct adjustment){
        .mark_e5 = convert_scale(json_in_int(value, "mark_e5", 0), stored_scale, scale),
        .scale = scale,
        .has_nota = nota_e5 >= 0,
        .nota_e5 = nota_e5 >= 0 ? convert_scale(nota_e5, stored_scale, scale) : 0,
        .at_ms = at_ms,
        .comment = mem_strdup(json_in_str(value, "comment", "")),
        .by = str_dup_or_null(by)};
    return true;
}

const char *review_name(const struct doc *review, const char *name)
{
    const struct doc_fact *fact = review ? doc_fact(review, FACT_NAME) : NULL;
    return fact && *fact->value ? fact->value : name;
}

bool review_owns_warning(const char *kind)
{
    return strcmp(kind, WARNING_OUTDATED) == 0 || strcmp(kind, WARNING_INCOMPLETE) == 0 ||
           strcmp(kind, WARNING_OTHER_ATTEMPT) == 0 || strcmp(kind, WARNING_ABOVE_MAXIMUM) == 0;
}

/* Adds a warning about a project, or about the whole class if `project` is NULL. The first
 * warning about a project fills `names`. */
static void add_warning(struct summary *summary, struct names *names, const char *kind,
                        const struct summary_project *project, const struct buf *text)
{
    if (project && names->count == 0)
        names_add_projects(names, summary);
    const char *name =
        project ? names_label(names, &names->items[project - summary->projects]) : "";
    summary->warnings =
        mem_resize(summary->warnings, summary->warning_count + 1, sizeof *summary->warnings);
    summary->warnings[summary->warning_count++] = (struct summary_warning){
        .kind = kind,
        .path = mem_strdup(project ? project->name : ""),
        .why = mem_printf("%s%s%s", name, project ? ": " : "", buf_str(text))};
}

static void apply_adjustment(struct summary *summary, struct names *names,
                             struct summary_project *project, const struct adjustment *adjustment)
{
    owned_buf why = BUF_INIT;
    project->adjustment = adjustment;
    project->is_outdated =
        project->phase == SUMMARY_FINISHED && !summary->is_undecided &&
        !project->standing.is_pending &&
        adjustment_is_outdated(adjustment, mark_has_nota(project), project->marks.nota_e5);
    if (!project->is_outdated)
        return;
    mark_put_change(project, project->marks.scale * 100, &why);
    buf_puts(&why, "; the adjusted mark still counts");
    add_warning(summary, names, WARNING_OUTDATED, project, &why);
}

static void apply_points(struct review *self, const struct doc *review, struct summary *summary,
                         struct names *names)
{
    owned_buf count = BUF_INIT;
    size_t incomplete = 0;
    summary->criteria = self->criteria;
    for (size_t p = 0; p < self->count; p++) {
        struct summary_project *project = &summary->projects[p];
        owned_buf other = BUF_INIT;
        owned_buf above = BUF_INIT;
        project->criteria = self->criteria;
        project->points = self->points[p] = points_find(review, self->criteria, project->name);
        incomplete += mark_is_incomplete(project);
        if (points_put_warning(project, POINTS_OTHER_ATTEMPT, &other))
            add_warning(summary, names, WARNING_OTHER_ATTEMPT, project, &other);
        if (points_put_warning(project, POINTS_ABOVE_MAXIMUM, &above))
            add_warning(summary, names, WARNING_ABOVE_MAXIMUM, project, &above);
    }
    points_put_incomplete(incomplete, &count);
    if (incomplete > 0)
        add_warning(summary, names, WARNING_INCOMPLETE, NULL, &count);
}

uint64_t review_handed_back(const struct doc *review, uint64_t eval, uint64_t known)
{
    owned_mem char *key = review ? mem_printf(FACT_LOCAL "%" PRIu64, eval) : NULL;
    const struct doc_fact *fact = review ? doc_fact(review, key) : NULL;
    return u64_max(known, fact ? strtoull(fact->value, NULL, 10) : 0);
}

void review_apply(struct review *out, const struct doc *review, struct summary *summary)
{
    owned_names names = {.kind = NAMES_PROJECTS};
    *out = (struct review){.count = review ? summary->project_count : 0};
    out->adjustments = mem_new_array(out->count + 1, sizeof *out->adjustments);
    summary->name = review_name(review, summary->name);
    for (size_t p = 0; p < out->count; p++) {
        struct summary_project *project = &summary->projects[p];
        project->elsewhere = review_handed_back(review, summary->id, project->elsewhere);
        if (review_find(review, project->name, summary->scale, &out->adjustments[p]))
            apply_adjustment(summary, &names, project, &out->adjustments[p]);
    }
    struct criteria criteria;
    if (!criteria_find(&criteria, review))
        return;
    out->criteria = mem_new(sizeof *out->criteria);
    *out->criteria = criteria;
    out->points = (struct points **)mem_new_array(out->count + 1, sizeof(struct points *));
    apply_points(out, review, summary, &names);
}

void review_fini(struct review *self)
{
    for (size_t p = 0; p < self->count; p++) {
        adjustment_fini(&self->adjustments[p]);
        points_free(self->points ? self->points[p] : NULL, self->criteria);
    }
    free(self->adjustments);
    free((void *)self->points);
    free(self->criteria);
    *self = (struct review){0};
}

/* ---- changing a review ----------------------------------------------------------------------- */

void review_change_fini(struct review_change *self)
{
    for (size_t i = 0; i < self->count; i++) {
        free((char *)(uintptr_t)self->facts[i].key);
        free((char *)(uintptr_t)self->facts[i].value);
    }
    free(self->facts);
    *self = (struct review_change){0};
}

/* The revision is the time, but always above the stored revision, which may have come from a node
 * whose clock is ahead. */
void review_add_fact(const struct doc *review, const char *key, const char *value, uint64_t now_ms,
                     struct review_change *out)
{
    uint64_t next = review ? doc_fact_next_revision(review, key) : 1;
    array_append(out->facts, out->count, out->capacity,
                 (struct doc_fact){.key = mem_strdup(key),
                                   .rev = u64_max(next, now_ms),
                                   .value = mem_strdup(value)});
}

void review_adjust(const struct doc *review, const char *project,
                   const struct adjustment *adjustment, uint64_t now_ms, struct review_change *out)
{
    owned_mem char *key = make_mark_key(review_project_id(project));
    owned_buf value = BUF_INIT;
    if (adjustment) {
        struct json_out json;
        json_out_init(&json, &value);
        json_out_open_object(&json);
        json_out_key_uint(&json, "mark_e5", adjustment->mark_e5);
        json_out_key_uint(&json, "scale", adjustment->scale);
        if (adjustment->has_nota)
            json_out_key_uint(&json, "nota_e5", adjustment->nota_e5);
        json_out_key_str(&json, "comment", adjustment->comment);
        json_out_key_str(&json, "by", adjustment->by);
        json_out_close_object(&json);
    }
    review_add_fact(review, key, buf_str(&value), now_ms, out);
}

void review_rename(const struct doc *review, const char *name, uint64_t now_ms,
                   struct review_change *out)
{
    review_add_fact(review, FACT_NAME, name, now_ms, out);
}

void review_hand_back(const struct doc *review, uint64_t eval, uint64_t tests, uint64_t now_ms,
                      struct review_change *out)
{
    owned_mem char *key = mem_printf(FACT_LOCAL "%" PRIu64, eval);
    owned_mem char *value = mem_printf("%" PRIu64, tests);
    review_add_fact(review, key, value, now_ms, out);
}

void review_erase(const struct doc *review, uint64_t now_ms, struct review_change *out)
{
    for (const struct doc_fact *at = review ? doc_fact_after(review, "") : NULL; at;
         at = doc_fact_after(review, at->key))
        if (*at->value)
            review_add_fact(review, at->key, "", now_ms, out);
}

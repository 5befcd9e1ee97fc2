#include "node/marks/mark.h"

#include "node/marks/points.h"
#include "node/marks/review.h"
#include "proto/base/grade.h"
#include "proto/base/u64.h"

#define HUNDREDTHS_MAX ((uint64_t)MARK_OUT_OF_MAX * 100)

bool mark_read_out_of(const char *text, uint32_t *hundredths)
{
    uint64_t value = 0;
    unsigned decimals = 0;
    bool is_after_point = false;
    const char *at = text;
    for (; *at && value <= HUNDREDTHS_MAX; at++) {
        bool is_digit = *at >= '0' && *at <= '9';
        if (is_digit && decimals < 2) {
            value = value * 10 + (uint64_t)(*at - '0');
            decimals += is_after_point;
        } else if ((*at == '.' || *at == ',') && !is_after_point && at > text) {
            is_after_point = true;
        } else if (*at != '0') { /* "20.00000", as Moodle has it */
            return false;
        }
    }
    for (; decimals < 2; decimals++)
        value *= 10;
    *hundredths = (uint32_t)value;
    return !*at && value > 0 && value <= HUNDREDTHS_MAX;
}

bool mark_has_nota(const struct summary_project *project)
{
    return project->has_nota && project->phase == SUMMARY_FINISHED &&
           project->outcome != OUTCOME_CANCELLED;
}

uint64_t mark_tests_e5(const struct summary_project *project)
{
    return (uint64_t)project->marks.nota_e5 + project->standing.deducted_e5;
}

static bool has_unadjusted(const struct summary_project *project)
{
    return mark_has_nota(project) && !points_have_flaw(project, POINTS_EMPTY, NULL);
}

/* Returns the total of the criteria before lateness. */
static uint32_t sum_points_e5(const struct summary_project *project)
{
    const struct criteria *criteria = project->criteria;
    summary_wide sum = (summary_wide)mark_tests_e5(project) * criteria->weight.tests_e5;
    for (size_t i = 0; i < criteria->count; i++)
        sum += (summary_wide)project->points[i].e5 * project->marks.scale * 100000;
    sum = (sum + criteria->weight.all_e5 / 2) / criteria->weight.all_e5;
    return sum < UINT32_MAX ? (uint32_t)sum : UINT32_MAX;
}

static uint32_t unadjusted_e5(const struct summary_project *project)
{
    if (!project->criteria)
        return project->marks.nota_e5;
    uint32_t sum_e5 = sum_points_e5(project);
    return sum_e5 - (uint32_t)u64_min(sum_e5, project->standing.deduction_e5);
}

bool mark_is_known(const struct summary_project *project)
{
    return project->adjustment || has_unadjusted(project);
}

bool mark_is_incomplete(const struct summary_project *project)
{
    return mark_has_nota(project) && !mark_is_known(project);
}

uint32_t mark_late_cost_e5(const struct summary_project *project)
{
    if (project->adjustment || !has_unadjusted(project))
        return 0;
    return project->criteria ? sum_points_e5(project) - unadjusted_e5(project)
                             : project->standing.deducted_e5;
}

uint32_t mark_e5(const struct summary_project *project)
{
    return project->adjustment ? project->adjustment->mark_e5 : unadjusted_e5(project);
}

uint64_t mark_hundredths(const struct summary_project *project, uint32_t out_of)
{
    return grade_convert(mark_e5(project), project->marks.scale, out_of);
}

void mark_put(const struct summary_project *project, uint32_t out_of, char point, struct buf *to)
{
    if (mark_is_known(project))
        grade_put(mark_hundredths(project, out_of), point, to);
}

static void put_automatic_mark(bool has_nota, uint32_t nota_e5, uint32_t scale, uint32_t out_of,
                               struct buf *to)
{
    if (has_nota)
        grade_put(grade_convert(nota_e5, scale, out_of), '.', to);
    else
        buf_puts(to, "none");
}

void mark_put_origin(const struct summary_project *project, uint32_t out_of, struct buf *to)
{
    buf_puts(to, has_unadjusted(project) ? "adjusted from " : "set by hand");
    if (has_unadjusted(project))
        put_automatic_mark(true, unadjusted_e5(project), project->marks.scale, out_of, to);
}

void mark_put_change(const struct summary_project *project, uint32_t out_of, struct buf *to)
{
    const struct adjustment *adjustment = project->adjustment;
    buf_puts(to, "the automatic mark has changed from ");
    put_automatic_mark(adjustment->has_nota, adjustment->nota_e5, adjustment->scale, out_of, to);
    buf_puts(to, " to ");
    put_automatic_mark(mark_has_nota(project), project->marks.nota_e5, project->marks.scale, out_of,
                       to);
    buf_puts(to, " since the adjustment");
}

void mark_put_whole(uint32_t hundredths, char point, struct buf *to)
{
    if (hundredths % 100 > 0)
        grade_put(hundredths, point, to);
    else
        grade_put_short(hundredths, to);
}

#include "node/marks/result.h"

#include "node/marks/cells.h"
#include "node/marks/mark.h"
#include "node/marks/points.h"
#include "node/marks/review.h"
#include "proto/base/grade.h"

#include <inttypes.h>

static uint32_t maximum_e5(const struct summary_project *project)
{
    return project->marks.scale * 100000;
}

bool result_is_over(const struct summary_project *project)
{
    return mark_is_known(project) && mark_e5(project) > maximum_e5(project);
}

void result_put_capped(const struct summary_project *project, uint32_t out_of, char point,
                       struct buf *to)
{
    if (result_is_over(project))
        grade_put(out_of, point, to);
    else
        mark_put(project, out_of, point, to);
}

static void put_lateness(const struct summary_project *project, uint32_t out_of, struct buf *to)
{
    uint32_t days = project->standing.late_days, cost_e5 = mark_late_cost_e5(project);
    buf_printf(to, "Handed in %" PRIu32 " day%s late", days, days == 1 ? "" : "s");
    if (project->adjustment) {
        buf_puts(to, "; nothing is deducted from an adjusted mark");
    } else if (cost_e5 > 0) {
        buf_puts(to, ", which costs ");
        grade_put(grade_convert(cost_e5, project->marks.scale, out_of), '.', to);
    }
    buf_putc(to, '.');
}

bool result_put_change(const struct summary_project *project, enum result_change change,
                       uint32_t out_of, const char *before, struct buf *to)
{
    const struct doc_standing *standing = &project->standing;
    size_t start = to->len;
    if (change == RESULT_PROVISIONAL && project->is_provisional) {
        buf_printf(to, "%s" RESULT_MAY_CHANGE, before);
    } else if (change == RESULT_DEDUCTED &&
               (project->criteria ? standing->deduction_e5 : standing->deducted_e5) > 0) {
        buf_puts(to, before);
        put_lateness(project, out_of, to);
    } else if (change == RESULT_INCOMPLETE && mark_is_incomplete(project)) {
        buf_printf(to, "%sThe mark is incomplete: no points yet for ", before);
        (void)points_have_flaw(project, POINTS_EMPTY, to);
        buf_putc(to, '.');
    } else if (change == RESULT_ADJUSTED && project->adjustment) {
        buf_printf(to, "%sThe mark was ", before);
        mark_put_origin(project, out_of, to);
        buf_printf(to, ": %s", project->adjustment->comment);
    }
    return to->len > start;
}

void result_put_changes(const struct summary_project *project, uint32_t out_of, const char *before,
                        const char *after, struct buf *to)
{
    bool has_any = false;
    for (enum result_change change = 0; change < RESULT_CHANGES; change++)
        has_any |= result_put_change(project, change, out_of, has_any ? " " : before, to);
    if (has_any)
        buf_puts(to, after);
}

void result_put_reasons(const struct summary_project *project, struct json_out *out)
{
    json_out_key_array(out, "mark_reasons");
    for (enum result_change change = 0; change < RESULT_CHANGES; change++) {
        owned_buf sentence = BUF_INIT;
        if (result_put_change(project, change, project->marks.scale * 100, "", &sentence))
            json_out_str(out, buf_str(&sentence));
    }
    json_out_close_array(out);
}

void result_put_points(const struct summary_project *project, struct buf *to)
{
    for (size_t i = 0; project->criteria && i < project->criteria->count; i++) {
        const struct criterion *criterion = &project->criteria->items[i];
        const char *comment = project->points[i].comment;
        uint64_t points_e5;
        buf_printf(to, "%s: ", criterion->name);
        if (points_get(project, i, &points_e5)) {
            grade_put_short((points_e5 + 500) / 1000, to);
            buf_puts(to, " of ");
            criteria_put_number(criterion->max_e5, to);
        } else {
            buf_puts(to, "no points yet");
        }
        buf_printf(to, ".%s%s\n", comment ? " " : "", comment ? comment : "");
    }
}

void result_put_cap(uint32_t out_of, struct buf *to)
{
    buf_puts(to, "a worksheet caps it at ");
    mark_put_whole(out_of, '.', to);
}

void result_put_count(const struct summary_project *project, const char *before, const char *after,
                      struct buf *to)
{
    if (project->tests_total > 0)
        buf_printf(to, "%s%" PRIu64 " of %" PRIu64 " tests passed%s", before, project->tests_passed,
                   project->tests_total, after);
}

bool result_is_lost_skip(const struct scores *scores, const struct summary_module *module,
                         const char *test, const struct credit *reported, char letter)
{
    return cell_is_skip(letter) && scores_counts_skips(scores, module) &&
           scores_of(scores, module, test, reported, letter).points > 0;
}

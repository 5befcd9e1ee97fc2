#include "node/marks/result.h"

#include "node/marks/cells.h"
#include "node/marks/mark.h"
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

bool result_put_change(const struct summary_project *project, enum result_change change,
                       uint32_t out_of, const char *before, struct buf *to)
{
    const struct doc_standing *standing = &project->standing;
    size_t start = to->len;
    if (change == RESULT_PROVISIONAL && project->is_provisional) {
        buf_printf(to, "%s" RESULT_MAY_CHANGE, before);
    } else if (change == RESULT_DEDUCTED && standing->deducted_e5 > 0) {
        buf_printf(to, "%sHanded in %" PRIu32 " day%s late, which costs ", before,
                   standing->late_days, standing->late_days == 1 ? "" : "s");
        grade_put(grade_convert(standing->deducted_e5, project->marks.scale, out_of), '.', to);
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

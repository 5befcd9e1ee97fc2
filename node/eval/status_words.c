#include "node/eval/status_words.h"

#include "node/score/as_of.h"
#include "proto/base/grade.h"

#include <inttypes.h>
#include <string.h>

static enum status_state say(enum status_state state, const char *text, struct buf *words)
{
    buf_puts(words, text);
    return state;
}

/* The first line of a message, which says it mostly. */
static enum status_state say_message(const char *before, const char *message, struct buf *words)
{
    size_t len = message ? strcspn(message, "\r\n") : 0;
    buf_puts(words, before);
    if (len > 0) {
        buf_puts(words, ": ");
        buf_append(words, message, len);
    }
    return STATUS_ERROR;
}

enum status_state status_words(const struct summary_project *project, struct status_stand stand,
                               struct buf *words)
{
    uint64_t good = project->tests_passed;
    uint64_t all = project->tests_total;
    if (!stand.is_complete)
        return stand.is_cancelled ? say(STATUS_ERROR, "cancelled", words)
                                  : say(STATUS_PENDING, "the tests will run", words);
    if (project->needs_submodule)
        return say(STATUS_ERROR, project->message, words);
    if (project->is_over_limit || project->is_unsupported ||
        (project->is_ungraded && project->module_count == 0)) /* or its token was refused */
        return say_message("no mark", project->message, words);
    if (!project->has_nota && project->blame != BLAME_CLUSTER) /* the reason is not for students */
        return say(STATUS_ERROR, "no mark: the instructor's tests need a correction", words);
    if (!project->has_nota)
        return say_message("no mark: a fault of the mesh", project->message, words);
    if (project->outcome == OUTCOME_SETUP_FAILED)
        return say_message("could not run", project->message, words);
    if (project->fault_count > 0 && good == all) {
        (void)say_message("an error outside of the tests", project->faults[0]->text, words);
        return STATUS_FAILURE;
    }
    if (all == 0)
        return say(STATUS_ERROR, "no tests", words);
    grade_put_short(grade_round(project->marks.nota_e5), words);
    buf_printf(words, "/%u, %" PRIu64 " of %" PRIu64 " passed", project->marks.scale, good, all);
    if (project->repair.kind != REPAIR_NONE && good == all) {
        (void)say_message(", but not set up as declared", project->repair.text, words);
        return project->repair.kind == REPAIR_FAILED ? STATUS_FAILURE : STATUS_ERROR;
    }
    if (project->as_of) {
        buf_puts(words, "; ");
        as_of_put(project, words);
    }
    return good == all ? STATUS_SUCCESS : STATUS_FAILURE;
}

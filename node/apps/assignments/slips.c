#include "node/apps/assignments/slips.h"

#include "node/apps/assignments/moves.h"
#include "node/marks/table.h"
#include "proto/base/mem.h"

static int check_publishing(const struct ledger *after, uint64_t now_ms, struct err *err)
{
    const struct assignment *assignment = after->assignment;
    const struct assignee *first = NULL;
    size_t count = 0;
    for (const struct ledger_row *row = after->rows; row < after->rows + assignment->student_count;
         row++)
        if (row->has_hidden && ledger_admit(after, row, now_ms, NULL) == 0 && count++ == 0)
            first = row->student;
    if (!first)
        return 0;
    owned_mem char *who = count > 1 ? mem_printf("%.80s and %zu more", first->label, count - 1)
                                    : mem_printf("%.80s", first->label);
    return err_refuse(err, ERR_CONFLICT, "slip",
                      "publishing would show the hidden tests to %s, who can still hand in; %s",
                      who,
                      assignment_admit(assignment, NULL, now_ms, NULL) == 0
                          ? "end the hand-ins too, with --close"
                          : "wait until the last extension has ended");
}

static bool leaves_group(const struct move *move) { return move->leaves && move->from->is_group; }

int slips_check(const struct ledger *before, const struct ledger *after, uint64_t now_ms,
                struct err *err)
{
    size_t count;
    owned_mem struct move *moves = moves_find(before->assignment, after->assignment, &count);
    for (const struct move *move = moves; move < moves + count; move++)
        if (leaves_group(move))
            return err_refuse(err, ERR_CONFLICT, "slip",
                              "the roster takes %.80s out of %.80s, whose link would have to be "
                              "replaced and sent out again; to keep a group as it is, list all of "
                              "its members",
                              move->name, move->from->label);
    bool publishes =
        after->assignment->settings.is_published && !before->assignment->settings.is_published;
    return publishes ? check_publishing(after, now_ms, err) : 0;
}

static char *name_recipients(const struct assignee *group)
{
    struct buf text = BUF_INIT;
    buf_printf(&text, "The old link of %s no longer works. Send the new one to ", group->label);
    for (size_t m = 0; m < group->member_count; m++)
        buf_printf(&text, "%s%s", group->members[m].name, m + 1 < group->member_count ? ", " : ".");
    return buf_steal(&text);
}

/* These notes bypass the limit of edits_note(), because nobody may be left without a link. */
void slips_replace_links(const struct assignment *before, const struct assignment *after,
                         const struct doc *doc, struct edits *edits)
{
    size_t count;
    owned_table replaced = {0};
    owned_mem struct move *moves = moves_find(before, after, &count);
    for (const struct move *move = moves; move < moves + count; move++) {
        if (!leaves_group(move))
            continue;
        if (*table_at(&replaced, move->from->id) == TABLE_NONE) {
            owned_mem char *note = name_recipients(assignment_find(after, move->from->id));
            *table_at(&replaced, move->from->id) = 0;
            edits_revoke(edits, doc, move->from->id);
            opt_list_add(&edits->notes, note);
        }
        if (move->to) {
            owned_mem char *note =
                mem_printf("%s needs %s%s.", move->name,
                           move->to->is_group ? "the link of " : "a personal link",
                           move->to->is_group ? move->to->label : "");
            opt_list_add(&edits->notes, note);
        }
    }
}

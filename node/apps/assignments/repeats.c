#include "node/apps/assignments/repeats.h"

#include <string.h>

#define HAS_FILES "the student has an attempt with these files"

static bool has_files(const struct ledger_attempt *attempt, const struct hash *tree)
{
    return memcmp(&attempt->files->tree, tree, sizeof *tree) == 0;
}

/* A platform's download is exempt from the deadline and the limit. So it is no duplicate of an
 * attempt that was late or not permitted, even with the same files. */
static bool is_penalised(const struct ledger_attempt *attempt)
{
    return !attempt->files->hand_in.by_staff && (!attempt->is_permitted || attempt->late_days > 0);
}

static const struct ledger_attempt *find_newest(const struct ledger_row *row,
                                                const struct hash *tree, bool penalised)
{
    for (size_t a = row->attempt_count; a-- > 0;)
        if (is_penalised(&row->attempts[a]) == penalised && has_files(&row->attempts[a], tree))
            return &row->attempts[a];
    return NULL;
}

const struct ledger_attempt *repeats_find_penalised(const struct ledger_row *row,
                                                    const struct hash *tree)
{
    return find_newest(row, tree, true);
}

static const struct ledger_attempt *find_last_permitted(const struct ledger_row *row,
                                                        const struct ledger_attempt *from)
{
    const struct ledger_attempt *last = from;
    for (const struct ledger_attempt *at = from; at < row->attempts + row->attempt_count; at++)
        if (at->is_permitted)
            last = at;
    return last;
}

const char *repeats_why_code_skipped(const struct ledger_row *row, const struct hash *tree)
{
    const struct ledger_attempt *same = find_newest(row, tree, false);
    if (!same)
        return NULL;
    if (same->is_discarded)
        return "the attempt with this code was discarded, and can be restored";
    const struct ledger_attempt *last = find_last_permitted(row, same);
    return last != same && !last->files->hand_in.by_staff
               ? "the student has an attempt with this code, and has handed in other files since"
               : NULL;
}

const char *repeats_why_skipped(const struct ledger_row *row, const struct hash *tree,
                                const struct hash *sent, size_t sent_count)
{
    const struct ledger_attempt *same = find_newest(row, tree, false);
    if (!same)
        return NULL;
    if (same->is_discarded)
        return "the attempt with these files was discarded, and can be restored";
    const struct ledger_attempt *last = find_last_permitted(row, same);
    for (size_t i = 0; i < sent_count; i++)
        if (has_files(last, &sent[i]))
            return HAS_FILES;
    if (!last->files->hand_in.by_staff)
        return HAS_FILES ", and has handed in other files since";
    return nullptr;
}

/* repeats: detects duplicates when an instructor adds a course platform's download, so that adding
 * it twice creates no further attempts. Files are compared by their hash, the `tree`. Pure.
 *
 * Files that the student already has, from a download or handed in on time, are added again only if
 * the last attempt is from a different download. So after the downloads A, B and A, A counts, but a
 * repeated download never displaces the student's own newer hand-in. A discarded download is not
 * added again. */
#ifndef NODE_APPS_ASSIGNMENTS_REPEATS_H
#define NODE_APPS_ASSIGNMENTS_REPEATS_H

#include "node/apps/assignments/ledger.h"

/* Returns why the submission with the files `tree` is skipped, as static text; NULL if it becomes
 * an attempt. `sent` has the files of all submissions of this student in the download, `tree` among
 * them; a group can have several. */
const char *repeats_why_skipped(const struct ledger_row *row, const struct hash *tree,
                                const struct hash *sent, size_t sent_count);

/* The same for a submission with files beside its code, where `tree` is the hash of the code alone,
 * which is all that releases before 0.9.0 stored. It is added to complete such an attempt, but not
 * to bring back a discarded one, or to displace the student's newer hand-in. */
const char *repeats_why_code_skipped(const struct ledger_row *row, const struct hash *tree);

/* Returns an attempt with these files that is late, over the limit or discarded; or NULL. */
const struct ledger_attempt *repeats_find_penalised(const struct ledger_row *row,
                                                    const struct hash *tree);

#endif

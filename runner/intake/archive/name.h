/* name: from the bytes that an archive has for a name to a path that every system reads alike. */
#ifndef INTAKE_NAME_H
#define INTAKE_NAME_H

#include "runner/intake/archive/archive.h"
#include "runner/intake/archive/codepage.h"

#define NAME_SHOW_MAX 128

/* Decodes and checks a name in UTF-8; backslashes are separators, "." parts are dropped. `folder`
 * is set when it ends with a separator. An empty result is the top folder itself. Errors:
 * ERR_UNPROCESSABLE with archive-escape, archive-bad-name or archive-too-deep. */
int name_decode(const uint8_t *raw, size_t len, uint32_t depth_max, char out[ARCHIVE_PATH_MAX + 1],
                bool *folder, struct err *err) ERR_CHECKED;

/* How the names of a stranger's archive are to be read. */
struct name_reading {
    uint32_t depth_max;
    uint64_t names_max; /* bytes of all names of an archive together, for archive_add() */
    enum codepage page; /* of a name that is no UTF-8 */
    bool is_flagged;    /* it is said to be UTF-8 */
    bool is_kept;       /* accents stay as they are written */
};

/* As name_decode() for the name of a stranger's entry, which has a place in any case: accents are
 * composed (NFC; macOS takes them apart), a control character becomes its picture, and what no tree
 * can hold lies in the folder that it names, as "…". Returns what is wrong with the name, NULL for
 * nothing. With a fault and an empty `out` it lies in no folder of the archive at all. */
const struct archive_fault *name_place(const uint8_t *raw, size_t len,
                                       const struct name_reading *how,
                                       char out[ARCHIVE_PATH_MAX + 1], bool *folder);

/* Writes any bytes so that they can be shown in a message. Returns `out`. */
char *name_show(const uint8_t *raw, size_t len, char out[NAME_SHOW_MAX]);

#endif

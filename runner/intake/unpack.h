/* unpack: reads an archive of any kind in one go. What is kept of it becomes entries as those of
 * archive_walk(), whose content lies unpacked in a spool. */
#ifndef INTAKE_UNPACK_H
#define INTAKE_UNPACK_H

#include "runner/intake/archive.h"
#include "runner/intake/spool.h"

struct unpack_spec {
    const struct archive_limits *limits;
    struct spool *spool; /* what comes out is added to it */
    uint64_t bytes_max;  /* of all that comes out, being what is left of `bytes_named` */
    uint64_t bytes_named;
    uint32_t count_max; /* of all that is kept */
    bool is_exact;      /* as in intake_spec */
};

/* Fills `out`. What never belongs to a project is left out and noted. A file that cannot be read is
 * an entry with a fault, if the archive can be listed without it. On failure `out` is empty,
 * and what was added to the spool is of no use. Errors: ERR_UNPROCESSABLE with a reason of
 * archive.h, which is the archive's own fault; ERR_UNAVAILABLE (disk-full), ERR_IO. */
int unpack(struct archive *out, const struct archive_source *source, const struct unpack_spec *spec,
           struct err *err) ERR_CHECKED;

/* Runs unpack() in a process of its own and keeps nothing. An archive that crashes libarchive, or
 * keeps it busy for more than a few seconds, is refused with archive-bad-data and costs nothing
 * else. Other faults are left to unpack(). Errors: that one, ERR_IO. */
int unpack_try(const struct archive_source *source, const struct unpack_spec *spec,
               struct err *err) ERR_CHECKED;

#endif

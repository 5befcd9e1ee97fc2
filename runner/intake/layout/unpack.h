/* unpack: unpacks a whole archive of any format into a temporary file (a spool), and lists its
 * entries. It is used for uploads that are not zips, and for archives inside an upload. */
#ifndef INTAKE_UNPACK_H
#define INTAKE_UNPACK_H

#include "runner/intake/archive/archive.h"
#include "runner/intake/archive/spool.h"

struct unpack_spec {
    const struct archive_limits *limits;
    struct spool *spool; /* the unpacked content is appended here */
    uint64_t bytes_max;  /* the bytes that may still be unpacked; messages name `bytes_named` */
    uint64_t bytes_named;
    uint32_t count_max; /* the most entries that may be kept */
    bool is_exact;      /* keep all entries, and do not normalise their names */
};

/* Fills `out`. Files that never belong to a project, such as caches, are left out with a note. An
 * unreadable file becomes an entry with a fault, if the archive can be listed without it. On
 * failure `out` is empty, and the bytes added to the spool are useless. Errors: ERR_UNPROCESSABLE
 * if the archive is bad; ERR_UNAVAILABLE "disk-full"; ERR_IO. */
int unpack(struct archive *out, const struct archive_source *source, const struct unpack_spec *spec,
           struct err *err) ERR_CHECKED;

/* Tries unpack() in a child process and discards the result, so that a bad archive cannot take the
 * caller down. Errors: ERR_UNPROCESSABLE "archive-bad-data" if the child crashes or exceeds its CPU
 * time; ERR_IO. Other problems are left for unpack() to report. */
int unpack_try(const struct archive_source *source, const struct unpack_spec *spec,
               struct err *err) ERR_CHECKED;

#endif

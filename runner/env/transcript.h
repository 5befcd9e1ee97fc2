/* transcript: separates an installer's own output from that of packages' build scripts, so that the
 * cause of a failed installation can be found. No I/O.
 *
 * A build script may print anything, including an installer's phrases. uv and pip quote the output
 * of a failed script as an indented block below a heading. sift.py divides the output in the same
 * way. */
#ifndef ENV_TRANSCRIPT_H
#define ENV_TRANSCRIPT_H

#include "proto/base/buf.h"

struct transcript {
    struct buf installer; /* its own lines, and those of a nested pip for build requirements */
    struct buf scripts;   /* the lines of build scripts, without indentation */
    /* Of `scripts`: the first error of a compiler, else the last line that names an error, else the
     * last line. */
    struct buf reason;
};

/* Splits a copy of `output`. It may be any text, even with a "[... N bytes left out ...]" gap. */
void transcript_init(struct transcript *self, const char *output);
void transcript_fini(struct transcript *self);
#define owned_transcript __attribute__((cleanup(transcript_fini))) struct transcript

/* Returns the first line of `output` in which a compiler or linker reports an error, owned; or
 * NULL. */
char *transcript_find_compiler_error(const char *output);

#endif

/* transcript: separates an installer's own output from that of build scripts. Pure.
 *
 * A build script may print anything, also an installer's phrases. uv and pip quote the output of a
 * failed script as an indented block below a heading. sift.py divides it in the same way. */
#ifndef ENV_TRANSCRIPT_H
#define ENV_TRANSCRIPT_H

#include "proto/base/buf.h"

struct transcript {
    struct buf installer; /* includes the pip that installs the requirements of a build */
    struct buf scripts;   /* without indentation */
    struct buf reason;    /* their last line that names an error, or else their last line */
};

/* Copies from `output`, which may be any text, and may have the gap of a capture (capture.h). */
void transcript_init(struct transcript *self, const char *output);
void transcript_fini(struct transcript *self);
#define owned_transcript __attribute__((cleanup(transcript_fini))) struct transcript

#endif

/* deflate64: decompresses method 9 of zip, which Windows uses for large folders.
 *
 * It is Deflate (RFC 1951) with three changes: a window of 64 KiB, distance codes 30 and 31, and 16
 * extra bits for length code 285. zlib, libzip and libarchive do not read it, and libunarr reads
 * only whole archives from a path or from memory. Pure; its memory does not depend on the input. */
#ifndef INTAKE_DEFLATE64_H
#define INTAKE_DEFLATE64_H

#include <stddef.h>
#include <sys/types.h>

/* Reads up to `size` compressed bytes. Returns their number; 0 or less if there are no more. */
typedef ssize_t deflate64_input_fn(void *arg, void *out, size_t size);

struct deflate64;

/* Starts one stream. Borrows `arg`. Returns owned, to be released with free(). */
struct deflate64 *deflate64_new(deflate64_input_fn *input, void *arg);

/* Decompresses up to `size` bytes, which must be more than 0. Returns their number, or 0 after the
 * last block. Returns -1, also in all later calls, if the stream is invalid or ends too early. */
ssize_t deflate64_read(struct deflate64 *self, void *out, size_t size);

#endif

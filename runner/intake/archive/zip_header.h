/* zip_header: parses the header of a zip entry in the central directory, and checks it against the
 * local header before the entry's data. The zip reader (archive.h) uses it before any library sees
 * the file. No I/O. */
#ifndef INTAKE_ZIP_HEADER_H
#define INTAKE_ZIP_HEADER_H

#include "runner/intake/archive/archive.h"
#include "runner/intake/archive/archive_end.h"

#define ZIP_CENTRAL_BYTES 46u
#define ZIP_LOCAL_BYTES   30u

extern const struct archive_fault zip_is_outside;
extern const struct archive_fault zip_is_misplaced;

struct zip_central {
    const uint8_t *name; /* the UTF-8 name if there is one, else `old_name`; borrowed */
    size_t name_len;
    const uint8_t *old_name; /* the standard name field, which the local header repeats */
    size_t old_name_len;
    const struct archive_fault *fault; /* why the entry cannot be used; or NULL */
    uint64_t packed;
    uint64_t size;
    uint64_t header_offset;
    uint32_t crc;
    uint16_t method;
    uint16_t disk;
    enum archive_kind kind;
    bool executable;
    bool is_utf8; /* the header declares `name` to be UTF-8 */
    bool is_dos;  /* made by DOS or Windows */
};

/* Returns the length of a central header, including its name, extra fields and comment. */
static inline size_t zip_central_bytes(const uint8_t *head)
{
    return ZIP_CENTRAL_BYTES + (size_t)zip_u16(head + 28) + zip_u16(head + 30) + zip_u16(head + 32);
}

/* Parses a central header. `head` must have zip_central_bytes() readable bytes. */
struct zip_central zip_central_read(const uint8_t *head);

/* Compares a local header, followed by its name, with the central one, so that readers that trust
 * either see the same file. Returns the mismatch, or NULL. */
const struct archive_fault *zip_local_check(const uint8_t *local,
                                            const struct zip_central *central);

#endif

/* Parses and cross-checks the central and local headers of a zip entry. The offsets are those of
 * PKWARE's APPNOTE, 4.3.7 and 4.3.12. A problem is returned as a static "fault", whose text follows
 * the entry's name in a message. */
#include "runner/intake/archive/zip_header.h"

#include "proto/base/utf8.h"

#include <string.h>
#include <sys/stat.h>

#define SIGN_LOCAL    0x04034b50u
#define ZIP64_FIELD   0x0001u
#define UNICODE_FIELD 0x7075u

#define FLAG_ENCRYPTED  (1u << 0)
#define FLAG_DESCRIPTOR (1u << 3)
#define FLAG_PATCHED    (1u << 5)
#define FLAG_STRONG     (1u << 6)
#define FLAG_UTF8       (1u << 11)
#define FLAG_MASKED     (1u << 13)

enum host { HOST_FAT = 0, HOST_UNIX = 3, HOST_HPFS = 6, HOST_NTFS = 11, HOST_MACOS = 19 };

#define FAULT(name, reason, why) const struct archive_fault name = {reason, why, false}
FAULT(zip_is_outside, "archive-truncated", "is outside of the archive");
FAULT(zip_is_misplaced, "archive-header-lie",
      "is not at the position that the directory of the archive states");
static FAULT(no_sizes, "archive-size-lie", "has no sizes");
static FAULT(is_encrypted, "archive-encrypted", "is encrypted; send it without a password");
static FAULT(unsupported_method, "archive-method",
             "uses an unsupported compression method; only Deflate and Deflate64 are supported");
static FAULT(two_sizes, "archive-size-lie", "is not compressed but has two different sizes");
static FAULT(no_data, "archive-size-lie", "has a size but no data");
static FAULT(other_name, "archive-header-lie", "has a different name in its own header");
static FAULT(other_method, "archive-header-lie",
             "has a different compression method in its own header");
static FAULT(other_sizes, "archive-size-lie", "has different sizes in its own header");
static FAULT(other_crc, "archive-header-lie", "has a different checksum in its own header");

/* Returns an extra field of this kind, with its length; NULL where there is none. */
static const uint8_t *find_field(const uint8_t *head, unsigned kind, size_t *len)
{
    const uint8_t *at = head + ZIP_CENTRAL_BYTES + zip_u16(head + 28);
    const uint8_t *end = at + zip_u16(head + 30);
    for (; end - at >= 4; at += 4 + *len) {
        *len = zip_u16(at + 2);
        if (*len > (size_t)(end - at - 4))
            break;
        if (zip_u16(at) == kind)
            return at + 4;
    }
    return NULL;
}

/* Replaces each value that is 0xffffffff by its 64-bit value from the Zip64 field, which has them
 * in a fixed order. A file of exactly that size needs no such field, but is too large in any
 * case. */
static const struct archive_fault *read_zip64_values(struct zip_central *self, const uint8_t *head)
{
    bool size = self->size == UINT32_MAX;
    bool packed = self->packed == UINT32_MAX;
    bool offset = self->header_offset == UINT32_MAX;
    if (!size && !packed && !offset)
        return NULL;
    size_t len;
    const uint8_t *field = find_field(head, ZIP64_FIELD, &len);
    if (!field || len < 8u * (size_t)(size + packed + offset))
        return &no_sizes;
    self->size = size ? zip_u64(field) : self->size;
    self->packed = packed ? zip_u64(field + (size ? 8 : 0)) : self->packed;
    self->header_offset =
        offset ? zip_u64(field + 8u * (size_t)(size + packed)) : self->header_offset;
    return NULL;
}

/* Checks that the entry is unencrypted, uses method 0 (stored), 8 (Deflate) or 9 (Deflate64), and
 * has plausible sizes. */
static const struct archive_fault *check_content(const struct zip_central *self, unsigned flags)
{
    if (flags & (FLAG_ENCRYPTED | FLAG_STRONG | FLAG_MASKED))
        return &is_encrypted;
    if ((self->method != 0 && self->method != 8 && self->method != 9) || flags & FLAG_PATCHED)
        return &unsupported_method;
    if (self->method == 0 && self->packed != self->size)
        return &two_sizes;
    if (self->method != 0 && self->size > 0 && self->packed == 0)
        return &no_data;
    return NULL;
}

/* Only Unix systems write a mode. */
static void read_mode(struct zip_central *self, const uint8_t *head)
{
    bool is_unix = head[5] == HOST_UNIX || head[5] == HOST_MACOS;
    mode_t mode = is_unix ? (mode_t)(zip_u32(head + 38) >> 16) : 0;
    mode_t type = mode & S_IFMT;
    self->executable = (mode & 0111) != 0;
    self->kind = type == S_IFDIR                ? ARCHIVE_FOLDER
                 : type == S_IFLNK              ? ARCHIVE_LINK
                 : type == 0 || type == S_IFREG ? ARCHIVE_FILE
                                                : ARCHIVE_SPECIAL;
}

/* Computes zip's CRC-32 bit by bit. It is used only for names, so a table is not worthwhile. */
static uint32_t compute_crc(const uint8_t *bytes, size_t len)
{
    uint32_t crc = UINT32_MAX;
    for (size_t i = 0; i < len; i++) {
        crc ^= bytes[i];
        for (unsigned bit = 0; bit < 8; bit++)
            crc = crc >> 1 ^ (crc & 1 ? 0xedb88320u : 0);
    }
    return ~crc;
}

/* Uses the name in the Unicode Path extra field, if its checksum matches the standard name. */
static void read_unicode_name(struct zip_central *self, const uint8_t *head)
{
    size_t len;
    const uint8_t *field = find_field(head, UNICODE_FIELD, &len);
    if (self->is_utf8 || !field || len <= 5 || field[0] != 1 ||
        zip_u32(field + 1) != compute_crc(self->old_name, self->old_name_len) ||
        !utf8_is_valid((const char *)field + 5, len - 5))
        return;
    self->name = field + 5;
    self->name_len = len - 5;
    self->is_utf8 = true;
}

struct zip_central zip_central_read(const uint8_t *head)
{
    unsigned flags = zip_u16(head + 8);
    struct zip_central self = {.name = head + ZIP_CENTRAL_BYTES,
                               .name_len = zip_u16(head + 28),
                               .old_name = head + ZIP_CENTRAL_BYTES,
                               .old_name_len = zip_u16(head + 28),
                               .packed = zip_u32(head + 20),
                               .size = zip_u32(head + 24),
                               .header_offset = zip_u32(head + 42),
                               .crc = zip_u32(head + 16),
                               .method = zip_u16(head + 10),
                               .disk = zip_u16(head + 34),
                               .is_utf8 = flags & FLAG_UTF8,
                               .is_dos = head[5] == HOST_FAT || head[5] == HOST_HPFS ||
                                         head[5] == HOST_NTFS};
    self.fault = read_zip64_values(&self, head);
    if (!self.fault)
        self.fault = check_content(&self, flags);
    read_mode(&self, head);
    read_unicode_name(&self, head);
    return self;
}

/* Whether a local size agrees with the central one. It may be 0xffffffff for Zip64, or zero if a
 * data descriptor follows the data. */
static bool is_same_size(uint32_t local, uint64_t central, bool descriptor)
{
    return local == central || (local == UINT32_MAX) || (descriptor && local == 0);
}

const struct archive_fault *zip_local_check(const uint8_t *local, const struct zip_central *central)
{
    unsigned flags = zip_u16(local + 6);
    bool descriptor = flags & FLAG_DESCRIPTOR;
    if (zip_u32(local) != SIGN_LOCAL)
        return &zip_is_misplaced;
    if (zip_u16(local + 26) != central->old_name_len ||
        memcmp(local + ZIP_LOCAL_BYTES, central->old_name, central->old_name_len) != 0)
        return &other_name;
    if (zip_u16(local + 8) != central->method || flags & (FLAG_ENCRYPTED | FLAG_PATCHED))
        return &other_method;
    if (!is_same_size(zip_u32(local + 18), central->packed, descriptor) ||
        !is_same_size(zip_u32(local + 22), central->size, descriptor))
        return &other_sizes;
    if (zip_u32(local + 14) != central->crc && !(descriptor && zip_u32(local + 14) == 0))
        return &other_crc;
    return NULL;
}

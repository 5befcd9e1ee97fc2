#include "node/apps/assignments/student_link.h"

#include "node/request/ticket.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

#define PREFIX       "tml_"
#define PREFIX_BYTES (sizeof PREFIX - 1)
#define NUMBER_BYTES ((size_t)7)
#define BODY_BYTES   (3 * NUMBER_BYTES)
#define ALL_BYTES    (BODY_BYTES + TICKET_TAG_BYTES)
#define PURPOSE      "testmesh link 1"

static_assert(STUDENT_LINK_TEXT == PREFIX_BYTES + 2 * ALL_BYTES + 1, "two digits a byte");

char *student_link_write(const struct student_link *self, const struct keys *keys,
                         char out[STUDENT_LINK_TEXT])
{
    const uint64_t numbers[] = {self->assignment, self->student, self->epoch};
    uint8_t all[ALL_BYTES];
    for (size_t i = 0; i < BODY_BYTES; i++)
        all[i] = (uint8_t)(numbers[i / NUMBER_BYTES] >> (8 * (i % NUMBER_BYTES)));
    ticket_sign(PURPOSE, all, BODY_BYTES, &keys->key[0], all + BODY_BYTES);
    memcpy(out, PREFIX, sizeof PREFIX);
    sodium_bin2hex(out + PREFIX_BYTES, STUDENT_LINK_TEXT - PREFIX_BYTES, all, sizeof all);
    return out;
}

bool student_link_is_one(const char *text) { return strncmp(text, PREFIX, PREFIX_BYTES) == 0; }

bool student_link_read(struct student_link *out, const struct keys *keys, const char *text)
{
    uint8_t all[ALL_BYTES];
    uint64_t numbers[3] = {0};
    if (!student_link_is_one(text) || strlen(text) != STUDENT_LINK_TEXT - 1 ||
        sodium_hex2bin(all, sizeof all, text + PREFIX_BYTES, 2 * ALL_BYTES, NULL, NULL, NULL) ||
        !ticket_is_signed(PURPOSE, all, BODY_BYTES, keys, all + BODY_BYTES))
        return false;
    for (size_t i = 0; i < BODY_BYTES; i++)
        numbers[i / NUMBER_BYTES] |= (uint64_t)all[i] << (8 * (i % NUMBER_BYTES));
    *out = (struct student_link){numbers[0], numbers[1], numbers[2]};
    return true;
}

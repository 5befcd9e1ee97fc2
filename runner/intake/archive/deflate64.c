/* A streaming decoder for Deflate64, the variant of Deflate (RFC 1951) in large zips from Windows.
 *
 * Input is pulled through a callback, so decoding only has to pause between output bytes. A "run"
 * is the match or stored block that is being copied. Huffman codes are decoded bit by bit from the
 * number of codes of each length, without lookup tables. */
#include "runner/intake/archive/deflate64.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>

#define WINDOW_BYTES 65536u
#define BITS_MAX     15 /* the length of the longest Huffman code */
#define LITERALS     288
#define DISTANCES    32
#define END_OF_BLOCK 256u
#define LONG_LENGTH  285u

/* A canonical Huffman code. */
struct code {
    uint16_t counts[BITS_MAX + 1]; /* the number of codes of each length */
    uint16_t symbols[LITERALS];    /* in the order of their codes */
};

struct deflate64 {
    deflate64_input_fn *input;
    void *arg;
    uint8_t in[4096];
    size_t in_at;
    size_t in_len;
    uint32_t bits; /* buffered input bits; the lowest is next */
    unsigned bit_count;
    bool is_bad; /* the stream is invalid; until this is checked, missing input reads as zeros */
    bool is_last_block;
    bool is_in_codes; /* a compressed block is being decoded */
    struct code literals;
    struct code distances;
    uint32_t run_bytes;    /* left of a match or of a stored block */
    uint32_t run_distance; /* 0 for a stored block */
    uint64_t written;
    uint8_t window[WINDOW_BYTES];
};

struct deflate64 *deflate64_new(deflate64_input_fn *input, void *arg)
{
    struct deflate64 *self = mem_new(sizeof *self);
    self->input = input;
    self->arg = arg;
    return self;
}

static uint8_t read_byte(struct deflate64 *self)
{
    if (self->in_at == self->in_len) {
        ssize_t got = self->is_bad ? 0 : self->input(self->arg, self->in, sizeof self->in);
        self->is_bad = got <= 0;
        if (self->is_bad)
            return 0;
        self->in_at = 0;
        self->in_len = (size_t)got;
    }
    return self->in[self->in_at++];
}

/* Reads `count` bits, at most 16. Fewer than 8 stay in the buffer. */
static inline uint32_t read_bits(struct deflate64 *self, unsigned count)
{
    for (; self->bit_count < count; self->bit_count += 8)
        self->bits |= (uint32_t)read_byte(self) << self->bit_count;
    uint32_t value = self->bits & ((1u << count) - 1);
    self->bits >>= count;
    self->bit_count -= count;
    return value;
}

static uint32_t read_symbol(struct deflate64 *self, const struct code *code)
{
    uint32_t rank = 0; /* among the codes of this length and the prefixes of longer ones */
    const uint16_t *symbols = code->symbols;
    for (unsigned len = 1; len <= BITS_MAX; len++) {
        rank = rank << 1 | read_bits(self, 1);
        if (rank < code->counts[len])
            return symbols[rank];
        rank -= code->counts[len];
        symbols += code->counts[len];
    }
    self->is_bad = true;
    return 0;
}

/* Builds a Huffman code from the code length of each symbol. An incomplete code is accepted;
 * read_symbol() fails if the input uses one of its gaps. */
static void make_code(struct deflate64 *self, struct code *code, const uint8_t *lengths,
                      size_t count)
{
    unsigned starts[BITS_MAX + 2] = {0};
    int unused = 1;
    memset(code->counts, 0, sizeof code->counts);
    for (size_t i = 0; i < count; i++)
        code->counts[lengths[i]]++;
    for (unsigned len = 1; len <= BITS_MAX; len++) {
        unused = 2 * unused - code->counts[len];
        starts[len + 1] = starts[len] + code->counts[len];
    }
    self->is_bad |= unused < 0;
    for (size_t i = 0; i < count; i++)
        if (lengths[i] > 0)
            code->symbols[starts[lengths[i]]++] = (uint16_t)i;
}

static void use_fixed_codes(struct deflate64 *self)
{
    uint8_t lengths[LITERALS];
    for (unsigned i = 0; i < LITERALS; i++)
        lengths[i] = i < 144 ? 8 : i < 256 ? 9 : i < 280 ? 7 : 8;
    make_code(self, &self->literals, lengths, LITERALS);
    memset(lengths, 5, DISTANCES);
    make_code(self, &self->distances, lengths, DISTANCES);
}

/* Reads the two Huffman codes at the start of a dynamic block (RFC 1951, 3.2.7). */
static void read_dynamic_codes(struct deflate64 *self)
{
    static const uint8_t order[] = {16, 17, 18, 0, 8,  7, 9,  6, 10, 5,
                                    11, 4,  12, 3, 13, 2, 14, 1, 15};
    uint8_t lengths[LITERALS + DISTANCES] = {0};
    struct code length_code;
    uint32_t literals = 257 + read_bits(self, 5);
    uint32_t total = literals + 1 + read_bits(self, 5);
    uint32_t listed = 4 + read_bits(self, 4);
    for (uint32_t i = 0; i < listed; i++)
        lengths[order[i]] = (uint8_t)read_bits(self, 3);
    make_code(self, &length_code, lengths, countof(order));
    for (uint32_t at = 0, repeat; at < total; at += repeat) {
        uint32_t symbol = read_symbol(self, &length_code);
        repeat = symbol < 16    ? 1
                 : symbol == 16 ? 3 + read_bits(self, 2)
                 : symbol == 17 ? 3 + read_bits(self, 3)
                                : 11 + read_bits(self, 7);
        self->is_bad |= repeat > total - at || (symbol == 16 && at == 0);
        if (self->is_bad)
            return;
        memset(lengths + at,
               symbol < 16    ? (int)symbol
               : symbol == 16 ? lengths[at - 1]
                              : 0,
               repeat);
    }
    make_code(self, &self->literals, lengths, literals);
    make_code(self, &self->distances, lengths + literals, total - literals);
}

static void begin_block(struct deflate64 *self)
{
    self->is_last_block = read_bits(self, 1);
    uint32_t type = read_bits(self, 2);
    self->is_in_codes = type != 0;
    if (type == 0) {
        (void)read_bits(self, self->bit_count);
        self->run_bytes = read_bits(self, 16);
        self->run_distance = 0;
        uint32_t inverse = read_bits(self, 16);
        self->is_bad |= (self->run_bytes ^ inverse) != 0xffff;
    } else if (type == 1) {
        use_fixed_codes(self);
    } else if (type == 2) {
        read_dynamic_codes(self);
    } else {
        self->is_bad = true;
    }
}

/* A length or a distance, less its minimum. The first 2 * `group` codes stand for themselves; each
 * further `group` codes have one more extra bit. */
static uint32_t read_value(struct deflate64 *self, uint32_t code, uint32_t group)
{
    if (code < 2 * group)
        return code;
    unsigned extra = code / group - 1;
    return ((group + code % group) << extra) + read_bits(self, extra);
}

static void begin_match(struct deflate64 *self, uint32_t symbol)
{
    self->run_bytes = 3 + (symbol == LONG_LENGTH ? read_bits(self, 16)
                                                 : read_value(self, symbol - END_OF_BLOCK - 1, 4));
    self->run_distance = 1 + read_value(self, read_symbol(self, &self->distances), 2);
    self->is_bad |= symbol > LONG_LENGTH || self->run_distance > self->written;
}

static uint8_t read_run_byte(struct deflate64 *self)
{
    self->run_bytes--;
    return self->run_distance > 0
               ? self->window[(self->written - self->run_distance) % WINDOW_BYTES]
               : read_byte(self);
}

ssize_t deflate64_read(struct deflate64 *self, void *out, size_t size)
{
    assert(size > 0);
    uint8_t *to = out;
    size_t len = 0;
    while (len < size && !self->is_bad) {
        if (self->run_bytes == 0 && !self->is_in_codes) {
            if (self->is_last_block)
                break;
            begin_block(self);
            continue;
        }
        uint32_t symbol =
            self->run_bytes > 0 ? read_run_byte(self) : read_symbol(self, &self->literals);
        if (symbol < END_OF_BLOCK)
            to[len++] = self->window[self->written++ % WINDOW_BYTES] = (uint8_t)symbol;
        else if (symbol == END_OF_BLOCK)
            self->is_in_codes = false;
        else
            begin_match(self, symbol);
    }
    return self->is_bad ? -1 : (ssize_t)len;
}

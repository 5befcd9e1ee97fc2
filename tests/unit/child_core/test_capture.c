#include "runner/child/capture.h"

#include "proto/base/rand.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static void expect(struct capture *kept, const char *wanted)
{
    owned_buf text = BUF_INIT;
    capture_text(kept, &text);
    assert_string_equal(buf_str(&text), wanted);
}

static void what_fits_is_kept_whole(void **unused)
{
    (void)unused;
    struct capture kept;
    capture_init(&kept, 4, 4);
    capture_add(&kept, "abc", 3);
    capture_add(&kept, "defgh", 5);
    expect(&kept, "abcdefgh");
    assert_int_equal(capture_dropped(&kept), 0);
    capture_fini(&kept);
}

static void the_middle_is_left_out_and_counted(void **unused)
{
    (void)unused;
    struct capture kept;
    capture_init(&kept, 4, 4);
    capture_add(&kept, "abcdefghijkl", 12);
    expect(&kept, "abcd\n[... 4 bytes left out ...]\nijkl");
    assert_int_equal(kept.total_bytes, 12);
    capture_fini(&kept);
}

static void a_head_alone_needs_no_tail(void **unused)
{
    (void)unused;
    struct capture kept;
    capture_init(&kept, 2, 0);
    capture_add(&kept, "abc", 3);
    expect(&kept, "ab\n[... 1 bytes left out ...]\n");
    capture_fini(&kept);
}

/* However the bytes are cut into pieces, the same is kept. */
static void pieces_do_not_matter(void **unused)
{
    (void)unused;
    char all[1000];
    for (size_t i = 0; i < sizeof all; i++)
        all[i] = (char)('a' + i % 26);
    struct rand rand;
    rand_init(&rand, 7);
    for (int round = 0; round < 200; round++) {
        size_t len = rand_below(&rand, sizeof all);
        struct capture whole, cut;
        capture_init(&whole, 50, 70);
        capture_init(&cut, 50, 70);
        capture_add(&whole, all, len);
        for (size_t at = 0; at < len;) {
            size_t piece = 1 + rand_below(&rand, len - at);
            capture_add(&cut, all + at, piece);
            at += piece;
        }
        owned_buf one = BUF_INIT;
        owned_buf other = BUF_INIT;
        capture_text(&whole, &one);
        capture_text(&cut, &other);
        assert_string_equal(buf_str(&one), buf_str(&other));
        capture_fini(&whole);
        capture_fini(&cut);
    }
}

static struct capture_piece cut(const struct buf *text, uint64_t from)
{
    struct capture_piece piece;
    capture_cut(buf_str(text), text->len, from, &piece);
    return piece;
}

static void a_short_output_is_read_from_any_place(void **unused)
{
    (void)unused;
    owned_buf text = BUF_INIT;
    buf_puts(&text, "one \xc3\xa9 two \xe2\x82"); /* the last character has not come */
    struct capture_piece piece = cut(&text, 0);
    assert_int_equal(piece.len, text.len - 2);
    assert_int_equal(piece.next, text.len - 2);
    assert_int_equal(piece.from + piece.left_out, 0);
    piece = cut(&text, piece.next);
    assert_int_equal(piece.len, 2); /* nothing else is left */
    piece = cut(&text, text.len);
    assert_int_equal(piece.len, 0);
    assert_int_equal(piece.next, text.len);
    piece = cut(&text, text.len + 1); /* of an earlier, longer run */
    assert_int_equal(piece.from, 0);
    assert_int_equal(piece.next, text.len - 2);
}

static void a_long_output_is_read_around_its_gap(void **unused)
{
    (void)unused;
    const size_t half = CAPTURE_HEAD_BYTES, total = 3 * half;
    struct capture kept;
    owned_buf text = BUF_INIT;
    capture_init(&kept, half, half);
    for (size_t i = 0; i < total; i++)
        capture_add(&kept, i < half ? "h" : i < 2 * half ? "-" : "t", 1);
    capture_text(&kept, &text);
    struct capture_piece piece = cut(&text, 5);
    assert_int_equal(piece.len, half - 5);
    assert_int_equal(piece.next, half);
    piece = cut(&text, piece.next);
    assert_int_equal(piece.left_out, half);
    assert_int_equal(piece.len, half);
    assert_int_equal(piece.next, total);
    assert_null(memchr(piece.bytes, '-', piece.len));
    piece = cut(&text, total - 7);
    assert_int_equal(piece.left_out, 0);
    assert_int_equal(piece.len, 7);
    capture_fini(&kept);
}

static void the_last_line_is_whole_and_plain(void **unused)
{
    (void)unused;
    static const struct {
        const char *output, *line;
    } rows[] = {
        {"", ""},
        {"one\n", "one"},
        {"one\ntwo", "one"},
        {"one\r\n \n\n", "one"},
        {"1%\r2%\r3", "2%"},
        {" \033[1;3ma\tb\033[0m\n", "a b"},
        {"a\033[\n", "a"},
        {"a\033]0;title\ab\n", "ab"},
        {"\033[1ma\033(B\033[m\n", "a"}, /* the reset of `tput sgr0` */
        {"head is kept\nthe middle is not\nend\n", "end"},
        {"head is kept\nthis line is cut at its start\n", ""},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct capture kept;
        owned_buf line = BUF_INIT;
        capture_init(&kept, 16, 8);
        capture_add(&kept, rows[i].output, strlen(rows[i].output));
        capture_last_line(&kept, &line);
        assert_string_equal(buf_str(&line), rows[i].line);
        capture_fini(&kept);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_fits_is_kept_whole),
        cmocka_unit_test(the_middle_is_left_out_and_counted),
        cmocka_unit_test(a_head_alone_needs_no_tail),
        cmocka_unit_test(pieces_do_not_matter),
        cmocka_unit_test(the_last_line_is_whole_and_plain),
        cmocka_unit_test(a_short_output_is_read_from_any_place),
        cmocka_unit_test(a_long_output_is_read_around_its_gap),
    };
    return cmocka_run_group_tests_name("capture", tests, NULL, NULL);
}

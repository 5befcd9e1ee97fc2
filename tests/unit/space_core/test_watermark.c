#include "node/space/watermark.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define MB (UINT64_C(1) << 20)

static struct disk_space disk_of(uint64_t free_mb)
{
    return (struct disk_space){.total_bytes = 320 * MB, .free_bytes = free_mb * MB};
}

static uint64_t look(struct watermark *room, uint64_t free_mb, uint64_t now_ms)
{
    struct disk_space disk = disk_of(free_mb);
    return watermark_check(room, &disk, now_ms);
}

static void collected(struct watermark *room, uint64_t free_mb, uint64_t gone_mb, uint64_t now_ms)
{
    struct disk_space disk = disk_of(free_mb);
    watermark_end_eviction(room, &disk, gone_mb * MB, now_ms);
}

static void a_part_of_the_disk_is_kept_free(void **unused)
{
    (void)unused;
    struct disk_space small = disk_of(0);
    struct disk_space large = {.total_bytes = UINT64_C(10) << 40};
    assert_int_equal(watermark_target(&small), 40 * MB);
    assert_int_equal(watermark_minimum(&small), 10 * MB);
    assert_int_equal(watermark_target(&large), 2048 * MB);
    assert_int_equal(watermark_minimum(&large), 256 * MB);
}

static void room_is_made_before_it_is_missing(void **unused)
{
    (void)unused;
    struct watermark room = {0};
    assert_int_equal(look(&room, 41, 1), 0);
    assert_int_equal(look(&room, 30, 2), 30 * MB); /* 10 that are missing, and 20 for a while */
    assert_int_equal(look(&room, 30, 3), 0);       /* that is under way */
    assert_int_equal(room.missing_bytes, 30 * MB);
    collected(&room, 60, 30, 4);
    assert_int_equal(room.missing_bytes, 0);
    assert_false(room.is_short);
    assert_int_equal(look(&room, 60, 5), 0);
}

static void who_finds_nothing_looks_less_often(void **unused)
{
    (void)unused;
    struct watermark room = {0};
    uint64_t now_ms = 0, looks = 0;
    for (; now_ms < 600000; now_ms += 1000) {
        if (look(&room, 30, now_ms) == 0)
            continue;
        looks++;
        collected(&room, 30, 0, now_ms);
    }
    assert_in_range(looks, 10, 20);
    assert_false(room.is_short); /* there is more than the least */
}

static void a_full_disk_is_told_and_so_is_its_end(void **unused)
{
    (void)unused;
    struct watermark room = {0};
    assert_true(look(&room, 30, 0) > 0);
    collected(&room, 30, 0, 0);
    assert_true(look(&room, 5, 1) > 0); /* at once: it is urgent */
    assert_false(room.is_short);
    collected(&room, 5, 0, 2);
    assert_true(room.is_short);
    assert_int_equal(look(&room, 5, 3), 0);
    assert_true(look(&room, 15, 5000) > 0); /* still tries */
    collected(&room, 15, 10, 5001);
    assert_true(room.is_short); /* it would be full again at once */
    (void)look(&room, 20, 6001);
    assert_false(room.is_short);
}

static void an_upload_says_how_much_it_needs(void **unused)
{
    (void)unused;
    struct watermark room = {0};
    struct disk_space disk = disk_of(60);
    assert_true(watermark_request(&room, &disk, 50 * MB));
    assert_int_equal(look(&room, 60, 0), 0);
    assert_false(watermark_request(&room, &disk, 100 * MB));
    assert_int_equal(look(&room, 60, 1), 100 * MB);
    collected(&room, 160, 100, 2);
    disk = disk_of(160);
    assert_true(watermark_request(&room, &disk, 100 * MB));
    assert_int_equal(look(&room, 160, 3), 0);
}

/* The first collection is not for the second upload, which must not be refused for what came of it.
 */
static void who_asks_during_a_collection_gets_another(void **unused)
{
    (void)unused;
    struct watermark room = {0};
    struct disk_space disk = disk_of(60);
    assert_false(watermark_request(&room, &disk, 60 * MB));
    assert_int_equal(look(&room, 60, 1), 60 * MB);
    assert_false(watermark_request(&room, &disk, 100 * MB));
    assert_int_equal(look(&room, 60, 2), 0);
    collected(&room, 60, 0, 3);
    assert_int_equal(look(&room, 60, 3), 100 * MB);
    collected(&room, 60, 0, 4);
    assert_int_equal(room.requested_bytes, 0);
}

static uint64_t deficit_at(const struct watermark *room, uint64_t free_mb)
{
    struct disk_space disk = disk_of(free_mb);
    return watermark_deficit(room, &disk);
}

static void the_deficit_is_the_space_that_refused_work_needs(void **unused)
{
    (void)unused;
    struct watermark room = {0};
    struct disk_space disk = disk_of(15);
    assert_int_equal(deficit_at(&room, 15), 0);
    assert_int_equal(deficit_at(&room, 9), 11 * MB);
    assert_int_equal(deficit_at(&(struct watermark){.is_short = true}, 15), 5 * MB);
    assert_false(watermark_request(&room, &disk, 100 * MB));
    assert_true(look(&room, 15, 1) > 0);
    assert_int_equal(deficit_at(&room, 15), 95 * MB);
    assert_int_equal(deficit_at(&room, 9), 11 * MB); /* a huge request does not prevent recovery */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_part_of_the_disk_is_kept_free),
        cmocka_unit_test(room_is_made_before_it_is_missing),
        cmocka_unit_test(who_finds_nothing_looks_less_often),
        cmocka_unit_test(a_full_disk_is_told_and_so_is_its_end),
        cmocka_unit_test(an_upload_says_how_much_it_needs),
        cmocka_unit_test(who_asks_during_a_collection_gets_another),
        cmocka_unit_test(the_deficit_is_the_space_that_refused_work_needs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

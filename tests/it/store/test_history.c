/* The store finds evaluations and their files without reading or visiting the others. */
#include "node/doc/docs.h"
#include "node/doc/inventory.h"
#include "node/store/blob_check.h"
#include "node/store/lists.h"
#include "node/store/store_docs.h"
#include "tests/it/store/world.h"

#include <fcntl.h>

static void purge_evaluation(uint64_t id)
{
    struct delta delta;
    doc_purge(id, &delta);
    store_apply(store, &delta, NULL, NULL);
    store_flush(store);
}

/* Returns whether the store had the inventory, which must then be that of the document. */
static bool check_inventory(uint64_t id)
{
    struct docs docs;
    owned_inventory stored = {0}, derived = {0};
    owned_buf got = BUF_INIT, expected = BUF_INIT;
    store_docs(store, &docs);
    if (!docs.inventory(docs.arg, id, &stored))
        return false;
    inventory_init(&derived, docs.find(docs.arg, id));
    inventory_encode(&stored, &got);
    inventory_encode(&derived, &expected);
    assert_int_equal(got.len, expected.len);
    assert_memory_equal(got.data, expected.data, got.len);
    return true;
}

static int open_inventories(void)
{
    owned_mem char *path = mem_printf("%s/evals/inventories.bin", dir);
    return open(path, O_RDWR | O_CLOEXEC);
}

static void an_inventory_needs_no_result(void **unused)
{
    (void)unused;
    struct docs docs;
    owned_inventory inventory = {0};
    opened();
    said_up_to(1, WORLD_STEPS);
    said_up_to(2, WORLD_STEPS);
    purge_evaluation(1);
    reopened();
    store_docs(store, &docs);
    assert_true(docs.inventory(docs.arg, 2, &inventory));
    assert_true(inventory.file_count == 1 && inventory.files[0].hash.bytes[0] == 7);
    owned_mem char *unread = store_document_path(store, 2);
    assert_non_null(unread);
    assert_true(check_inventory(1) && check_inventory(2));
    owned_fd int fd = open_inventories();
    assert_int_equal(lseek(fd, 0, SEEK_END), INVENTORY_HEAD_BYTES + sizeof(struct wire_file));
}

static void a_damaged_inventory_is_rebuilt(void **unused)
{
    (void)unused;
    opened();
    said_up_to(1, WORLD_STEPS);
    owned_fd int fd = open_inventories();
    const off_t record_bytes = lseek(fd, 0, SEEK_END);
    assert_true(record_bytes > 0);
    for (off_t i = 0; i < record_bytes; i++) {
        uint8_t byte;
        off_t at = lseek(fd, 0, SEEK_END) - record_bytes + i;
        assert_int_equal(pread(fd, &byte, 1, at), 1);
        byte ^= 1;
        assert_int_equal(pwrite(fd, &byte, 1, at), 1);
        if (i % 16 == 7)
            reopened();
        assert_false(check_inventory(1));
        store_flush(store);
        assert_true(check_inventory(1));
    }
}

static void an_outdated_inventory_is_not_used(void **unused)
{
    (void)unused;
    opened();
    said_up_to(1, WORLD_STEPS);
    owned_fd int fd = open_inventories();
    const off_t before = lseek(fd, 0, SEEK_END);
    store_apply(store, &(struct delta){.id = 1, .degraded = true}, NULL, NULL);
    reopened();
    assert_true(check_inventory(1));
    store_apply(store, &(struct delta){.id = 1, .conflicts = DOC_TWO_REQUESTS}, NULL, NULL);
    closed();
    assert_int_equal(ftruncate(fd, before), 0); /* as after a power cut */
    opened();
    assert_false(check_inventory(1));
}

static void a_blob_that_goes_after_the_start_is_absent(void **unused)
{
    (void)unused;
    const struct store_found blob = {
        .thing.is_chosen = true, .hash = hash_of("1", 1), .ext = STORE_EXT_CASES};
    char hex[HASH_HEX];
    hash_hex(&blob.hash, hex);
    owned_mem char *path = mem_printf("%s/blobs/%.2s/%s.%s", dir, hex, hex, blob.ext);
    opened();
    for (int is_damaged = 0; is_damaged < 2; is_damaged++) {
        struct docs docs;
        store_put_blob(store, "1", 1, blob.ext, NULL, NULL);
        reopened();
        store_docs(store, &docs);
        assert_true(docs.has_blob_as(docs.arg, &blob.hash, blob.ext));
        if (is_damaged) {
            assert_int_equal(truncate(path, 0), 0);
            blob_check_start(store, &blob.hash, blob.ext, BLOB_INSPECT, NULL, NULL);
        } else {
            store_drop_blobs(store, &blob, 1);
        }
        store_flush(store);
        assert_false(docs.has_blob_as(docs.arg, &blob.hash, blob.ext));
    }
}

static bool append_digit(void *digits, const struct store_entry *entry)
{
    *(uint64_t *)digits = *(uint64_t *)digits * 10 + entry->id;
    return true;
}

/* Returns the ids of the open evaluations and of those in one list, as the digits of a number. */
static uint64_t visit_list(enum list_facet facet, uint64_t value, uint64_t before_id)
{
    owned_list_union lists = {.store = store};
    uint64_t digits = 0;
    list_union_add(&lists, LIST_OPEN, 0);
    list_union_add(&lists, facet, value);
    list_union_each(&lists, 1790000000000 + before_id, before_id, append_digit, &digits);
    return digits;
}

static void a_list_visits_only_its_evaluations(void **unused)
{
    (void)unused;
    opened();
    for (uint64_t id = 6; id > 0; id--)
        for (unsigned step = 0; step < (id == 3 ? 2 : WORLD_STEPS); step++) {
            struct statement statement;
            const struct delta *delta = say(&statement, id, step);
            statement.req.name = id == 2 ? "other" : "class";
            statement.req.hand_in.assignment = id == 4 ? 77 : 0;
            store_apply(store, delta, NULL, NULL);
        }
    store_flush(store);
    purge_evaluation(5);
    for (int life = 0; life < 3; life++) {
        assert_int_equal(visit_list(LIST_LIMITED, false, 9), 6321);
        assert_int_equal(visit_list(LIST_STATUS, SUMMARY_DONE, 3), 21);
        assert_int_equal(visit_list(LIST_NAME, list_hash_text("other"), 9), 32);
        assert_int_equal(visit_list(LIST_OPEN, 0, 9), 3);
        reopened();
    }
}

int main(void)
{
#define STORY(f) cmocka_unit_test_setup_teardown(f, fresh_dir, remove_dir)
    const struct CMUnitTest tests[] = {
        STORY(an_inventory_needs_no_result),
        STORY(a_damaged_inventory_is_rebuilt),
        STORY(an_outdated_inventory_is_not_used),
        STORY(a_blob_that_goes_after_the_start_is_absent),
        STORY(a_list_visits_only_its_evaluations),
    };
    return cmocka_run_group_tests_name("history", tests, NULL, NULL);
}

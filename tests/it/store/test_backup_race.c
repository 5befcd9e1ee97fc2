/* A backup of a store that changes meanwhile. */
#include "node/store/backup.h"
#include "tests/it/store/world.h"

#define EVALUATION 1
#define BLOB_BYTES (1u << 20) /* too large for the log */

static struct hash old_blob, new_blob;

static struct hash put(int byte)
{
    owned_mem char *bytes = mem_new(BLOB_BYTES);
    memset(bytes, byte, BLOB_BYTES);
    store_put_blob(store, bytes, BLOB_BYTES, STORE_EXT_BUNDLE, NULL, NULL);
    store_flush(store);
    return hash_of(bytes, BLOB_BYTES);
}

/* The steps of node/space/repack.h, when the backup has read the log and nothing else. */
static void replace_blob(size_t done, size_t total)
{
    (void)total;
    if (done > 1)
        return;
    new_blob = put('n');
    said_up_to(EVALUATION, 2);
    store_remove_blob(store, &old_blob, STORE_EXT_BUNDLE);
    store_flush(store);
}

static void do_nothing(size_t done, size_t total)
{
    (void)done;
    (void)total;
}

static void a_replaced_blob_is_saved_with_its_record(void **unused)
{
    (void)unused;
    struct err err = ERR_INIT;
    owned_buf said = BUF_INIT;
    owned_mem char *backup = mem_printf("%s/backup", dir), *data = mem_printf("%s/new", dir);
    opened();
    old_blob = put('o');
    said_up_to(EVALUATION, 1);
    assert_int_equal(backup_save(dir, backup, replace_blob, &said, &err), 0);
    closed();

    assert_int_equal(backup_restore(data, backup, do_nothing, &said, &err), 0);
    store = store_open(&(struct store_options){.dir = data, .base = base}, &err);
    assert_non_null(store);
    assert_false(store_has_blob(store, &old_blob, STORE_EXT_BUNDLE));
    assert_true(store_has_blob(store, &new_blob, STORE_EXT_BUNDLE));
    assert_true(knows(EVALUATION, 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_replaced_blob_is_saved_with_its_record, fresh_dir,
                                        remove_dir),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

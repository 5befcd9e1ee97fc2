/* Verification and quarantine of blobs. */
#include "node/store/blob_check.h"
#include "node/store/store_inner.h"
#include "tests/it/store/world.h"

#include <fcntl.h>
#include <semaphore.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <utime.h>

#define SMALL 100
#define LARGE (2u << 20)

static char content[LARGE];

static struct hash put(size_t len, const char *ext)
{
    store_put_blob(store, content, len, ext, NULL, NULL);
    store_flush(store);
    return hash_of(content, len);
}

static void damage(const struct hash *hash, const char *ext)
{
    owned_mem char *path = store_blob_path(store, hash, ext);
    assert_int_equal(truncate(path, 5), 0);
}

static void on_checked(void *arg, struct blob_checked *result) { *(int *)arg = result->err.code; }

static int check(const struct hash *hash, const char *ext)
{
    int code = ERR_INTERNAL;
    blob_check_start(store, hash, ext, BLOB_INSPECT, on_checked, &code);
    store_flush(store);
    return code;
}

static void damaged_files_are_quarantined_but_secrets_deleted(void **unused)
{
    (void)unused;
    static const char *const exts[] = {STORE_EXT_BUNDLE, STORE_EXT_SECRET, STORE_EXT_PARCEL};
    opened();
    for (size_t i = 0; i < countof(exts); i++) {
        owned_buf bytes = BUF_INIT;
        struct hash hash = put(SMALL, exts[i]);
        damage(&hash, exts[i]);
        assert_int_equal(store_read_blob(store, &hash, exts[i], SMALL, &bytes, NULL), ERR_CORRUPT);
        assert_int_equal(bytes.len, 0);
        assert_int_equal(check(&hash, exts[i]), ERR_CORRUPT);
        assert_int_equal(check(&hash, exts[i]), ERR_NOT_FOUND);
        assert_int_equal(files_in("quarantine"), 1);
    }
}

static sem_t disk_released;

static void hold_disk(struct disk_job *job, struct segments *log)
{
    (void)job;
    (void)log;
    sem_wait(&disk_released);
}

static void ignore_job(struct disk_job *job) { (void)job; }

static void a_replacement_during_the_check_stays(void **unused)
{
    (void)unused;
    static const size_t sizes[] = {SMALL, LARGE};
    opened();
    sem_init(&disk_released, 0, 0);
    for (size_t i = 0; i < countof(sizes); i++) {
        struct disk_job hold = {.run = hold_disk, .done = ignore_job};
        struct hash hash = put(sizes[i], "zst");
        int code = ERR_INTERNAL;
        damage(&hash, "zst");
        disk_submit(store->disk, &hold);
        store_put_blob(store, content, sizes[i], "zst", NULL, NULL);
        blob_check_start(store, &hash, "zst", BLOB_USE, on_checked, &code);
        while (disk_outstanding(store->disk) < 3) /* the third job is the quarantine */
            event_base_loop(base, EVLOOP_ONCE);
        sem_post(&disk_released);
        store_flush(store);
        assert_int_equal(code, ERR_NONE);
        assert_int_equal(files_in("quarantine"), 0);
    }
}

static void a_lack_of_descriptors_is_no_damage(void **unused)
{
    (void)unused;
    struct rlimit limit;
    opened();
    struct hash hash = put(SMALL, "zst");
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){3, limit.rlim_max}), 0);
    int code = check(&hash, "zst");
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(code, ERR_UNAVAILABLE);
    assert_int_equal(check(&hash, "zst"), ERR_NONE);
}

static void an_inspection_is_no_use(void **unused)
{
    (void)unused;
    struct stat st;
    opened();
    struct hash hash = put(SMALL, "zst");
    owned_mem char *path = store_blob_path(store, &hash, "zst");
    assert_int_equal(utime(path, &(struct utimbuf){1000, 1000}), 0);
    assert_int_equal(check(&hash, "zst"), ERR_NONE);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_atime, 1000);
}

static void a_large_file_is_hashed_again_after_a_write(void **unused)
{
    (void)unused;
    struct stat before, after;
    opened();
    struct hash hash = put(LARGE, "zst");
    owned_mem char *path = store_blob_path(store, &hash, "zst");
    owned_fd int fd = open(path, O_WRONLY | O_CLOEXEC);
    assert_int_equal(check(&hash, "zst"), ERR_NONE);
    assert_int_equal(check(&hash, "zst"), ERR_NONE);
    assert_int_equal(stat(path, &before), 0);
    do { /* the clock of a file system is coarse */
        assert_int_equal(pwrite(fd, "x", 1, 0), 1);
        assert_int_equal(stat(path, &after), 0);
    } while (after.st_ctime == before.st_ctime && after.st_ctim.tv_nsec == before.st_ctim.tv_nsec);
    assert_int_equal(check(&hash, "zst"), ERR_CORRUPT);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, fresh_dir, remove_dir)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(damaged_files_are_quarantined_but_secrets_deleted),
        TEST(a_replacement_during_the_check_stays),
        TEST(a_lack_of_descriptors_is_no_damage),
        TEST(an_inspection_is_no_use),
        TEST(a_large_file_is_hashed_again_after_a_write),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

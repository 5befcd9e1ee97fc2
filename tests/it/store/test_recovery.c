#include "node/store/losses.h"
#include "node/store/store_sweep.h"
#include "tests/it/store/world.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <sys/stat.h>

/* A log as a node left it that was killed: one segment, taken before the store is closed. */
static struct buf recorded;
static char *segment;

static void a_log_was_left(void)
{
    struct err err = ERR_INIT;
    opened();
    said_up_to(3, 3);
    said_up_to(4, WORLD_STEPS - 1);
    segment = mem_printf("%s/log/000001.jsonl", dir);
    buf_clear(&recorded);
    assert_int_equal(file_read(segment, 1 << 20, &recorded, &err), 0);
    closed();
}

static void in_folder(const char *script)
{
    owned_mem char *command = mem_printf("cd %s && %s", dir, script);
    assert_int_equal(system(command), 0);
}

static size_t losses(void)
{
    size_t count;
    store_losses(store, &count);
    return count;
}

/* The crash came before the sync of these bytes. */
static void found_at_start(const void *bytes, size_t len)
{
    struct err err = ERR_INIT;
    owned_mem char *snap = mem_printf("%s/snap", dir), *log = mem_printf("%s/log", dir);
    closed();
    assert_int_equal(file_remove_tree(snap, &err) | file_remove_tree(log, &err), 0);
    in_folder("rm -r log.end quarantine");
    assert_int_equal(file_make_dirs(log, 0700, &err), 0);
    assert_int_equal(file_replace(segment, bytes, len, 0600, &err), 0);
    opened();
}

static int forget(void **state)
{
    mem_free_at(&segment);
    buf_fini(&recorded);
    return remove_dir(state);
}

/* How many of the nine lines of the log are known, if they are the first ones; else -1. */
static int known_in_order(void)
{
    int known = 0;
    bool gap = false;
    for (unsigned i = 0; i < 3 + WORLD_STEPS - 1; i++) {
        if (!knows(i < 3 ? 3 : 4, i < 3 ? i : i - 3))
            gap = true;
        else if (gap)
            return -1;
        else
            known++;
    }
    return known;
}

static void every_cut_log_gives_the_lines_before_the_cut(void **unused)
{
    (void)unused;
    a_log_was_left();
    int lines = 0;
    for (size_t len = 0; len <= recorded.len; len++) {
        lines += len > 0 && recorded.data[len - 1] == '\n';
        bool edge = len == recorded.len || recorded.data[len] == '\n' ||
                    (len > 0 && recorded.data[len - 1] == '\n');
        if (!edge && len % 41 != 0) /* the pure scan is tested at every byte */
            continue;
        found_at_start(recorded.data, len);
        assert_int_equal(known_in_order(), lines);
        assert_int_equal(losses(), 0);
        assert_int_equal(files_in("quarantine"), len > 0 && recorded.data[len - 1] != '\n');
    }
}

static void a_torn_last_sector_is_forgotten(void **unused)
{
    (void)unused;
    a_log_was_left();
    memset(recorded.data + recorded.len - 100, 0, 100);
    found_at_start(recorded.data, recorded.len);
    assert_int_equal(known_in_order(), 8);
    assert_false(store_repairing(store));
    said_up_to(4, WORLD_STEPS); /* and can be written over */
    reopened();
    assert_int_equal(known_in_order(), 9);
}

static void rot_in_the_middle_is_kept_reported_and_stepped_over(void **unused)
{
    (void)unused;
    a_log_was_left();
    recorded.data[recorded.len / 2] ^= 4;
    found_at_start(recorded.data, recorded.len);
    assert_true(store_repairing(store));
    assert_int_equal(files_in("quarantine"), 1);
    assert_true(knows(3, 0) && knows(4, WORLD_STEPS - 2)); /* before it and behind it */
    reopened(); /* the damaged segment is gone from the log, but nobody has said that all is well */
    assert_true(store_repairing(store));
    store_repaired(store);
    assert_false(store_repairing(store));
    reopened();
    assert_false(store_repairing(store));
    assert_true(knows(3, 0) && knows(4, WORLD_STEPS - 2));
}

static void a_lost_rename_of_the_snapshot_loses_nothing(void **unused)
{
    (void)unused;
    a_log_was_left();
    struct err err = ERR_INIT;
    owned_mem char *tmp = mem_printf("%s/snap/snap.tmp", dir);
    in_folder("cp log.end before");
    opened();
    closed();
    in_folder("cp before log.end");
    /* as if neither the rename nor the removals had happened */
    owned_mem char *snap = mem_printf("%s/snap/000001.jsonl", dir);
    assert_int_equal(rename(snap, tmp), 0);
    assert_int_equal(file_replace(segment, recorded.data, recorded.len, 0600, &err), 0);
    opened();
    assert_int_equal(known_in_order(), 9);
    assert_false(file_exists(tmp));
    /* as if the snapshot were there and the removals had not happened */
    closed();
    assert_int_equal(file_replace(segment, recorded.data, recorded.len, 0600, &err), 0);
    opened();
    assert_int_equal(known_in_order(), 9);
    assert_int_equal(files_in("log"), 0);
    assert_int_equal(losses(), 0);
}

static char *the_sealed_file(void)
{
    owned_mem char *command = mem_printf("ls %s/evals/2*/*.json", dir);
    char line[512] = "";
    FILE *pipe = popen(command, "r");
    if (!pipe || !fgets(line, sizeof line, pipe))
        abort();
    pclose(pipe);
    line[strcspn(line, "\n")] = '\0';
    return mem_strdup(line);
}

static void a_sealed_document_that_does_not_match_its_name_is_put_aside(void **unused)
{
    (void)unused;
    opened();
    said_up_to(4, WORLD_STEPS);
    reopened();
    owned_mem char *path = the_sealed_file();
    owned_buf text = BUF_INIT;
    struct err err = ERR_INIT;
    assert_int_equal(file_read(path, 1 << 20, &text, &err), 0);
    char *at = strstr(text.data, "\"passed\":2");
    assert_non_null(at);
    at[9] = '9';
    assert_int_equal(file_replace(path, text.data, text.len, 0600, &err), 0);
    assert_null(store_find(store, 4, &err));
    assert_int_equal(err.code, ERR_CORRUPT);
    assert_false(store_repairing(store));
    assert_int_equal(files_in("quarantine"), 1);
    reopened();
    assert_true(store_has(store, 4) && losses() == 1);
    assert_int_equal(store_acknowledge(store, 5, &err), ERR_NOT_FOUND);
    assert_int_equal(store_acknowledge(store, 4, &err), 0);
    assert_false(store_has(store, 4));
    reopened();
    assert_true(!store_has(store, 4) && losses() == 0);
}

static void a_lost_result_is_listed_until_it_is_back(void **unused)
{
    (void)unused;
    static const char *const damages[] = {
        "truncate -s 200 evals/2*/*", "truncate -s 200 evals/2*/* && rm evals/index.jsonl",
        "rm evals/2*/*", "ln -sf /proc/self/mem evals/2*/*", "sed -i s/passed/pasted/ evals/2*/*"};
    opened();
    said_up_to(4, WORLD_STEPS);
    for (size_t i = 0; i < countof(damages); i++) {
        struct err err = ERR_INIT;
        reopened();
        closed();
        in_folder(damages[i]);
        opened();
        assert_null(store_find(store, 4, NULL));
        reopened();
        assert_true(!store_find(store, 4, &err) && err.code == ERR_CORRUPT);
        said_up_to(4, 2);
        assert_int_equal(losses(), 1);
        said_up_to(4, WORLD_STEPS);
        assert_int_equal(losses(), 0);
    }
}

static void acknowledging_leaves_the_other_evaluations(void **unused)
{
    (void)unused;
    opened();
    for (uint64_t i = 1; i <= 40; i++)
        said_up_to(i * i, WORLD_STEPS);
    reopened();
    in_folder("rm evals/2*/*[13579].*.json");
    reopened();
    assert_int_equal(losses(), 20);
    assert_int_equal(store_acknowledge(store, 0, NULL), 0);
    for (uint64_t i = 1; i <= 40; i++)
        assert_int_equal(store_find(store, i * i, NULL) != NULL, i % 2 == 0);
    assert_int_equal(store_count(store), 20);
}

static void a_later_format_and_a_lack_of_descriptors_are_no_damage(void **unused)
{
    (void)unused;
    struct rlimit limit;
    struct err err = ERR_INIT;
    opened();
    said_up_to(4, WORLD_STEPS);
    reopened();
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, limit.rlim_max}), 0);
    const struct doc *doc = store_find(store, 4, &err);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_true(!doc && err.code == ERR_UNAVAILABLE);
    assert_non_null(store_find(store, 4, &err));
    static const char body[] = "{\"id\":4,\"digest\":\"0123456789abcdef\",\"later\":1";
    owned_mem char *path = the_sealed_file();
    owned_mem char *text =
        mem_printf("%s,\"crc32c\":\"%08x\"}\n", body, hash_crc32c(0, body, strlen(body)));
    assert_int_equal(file_replace(path, text, strlen(text), 0600, &err), 0);
    reopened();
    assert_true(!store_find(store, 4, &err) && err.code == ERR_UNAVAILABLE);
    assert_true(losses() == 0 && file_exists(path));
}

static void synced_records_never_vanish_in_silence(void **unused)
{
    (void)unused;
    static const struct {
        const char *damage;
        bool is_blocking;
    } rows[] = {{"rm log/*", false},
                {"rm snap/*", false},
                {"sed -i '$d' log/*", false},
                {"sed -i '$d' snap/*", false},
                {"truncate -s -9 log/* && truncate -s +9 log/*", false},
                {"rm log.end && sed -i '$s/id/di/' log/*", false},
                {"rm log.end && truncate -s 0 log/* && truncate -s 999 log/*", false},
                {"echo rot >losses.jsonl", false},
                {"ln -sf /proc/self/mem snap/*", true},
                {"touch DAMAGED", true}};
    opened();
    for (size_t i = 0; i < countof(rows); i++) {
        said_up_to(3, 3);
        reopened();
        assert_int_equal(losses(), 0);
        said_up_to(4, 3);
        closed();
        in_folder(rows[i].damage);
        opened();
        store_had_no_peers(store);
        reopened();
        assert_int_equal(store_repairing(store), rows[i].is_blocking);
        store_repaired(store);
        assert_true(losses() == 1 && !store_repairing(store));
        assert_int_equal(store_acknowledge(store, 0, NULL), 0);
    }
}

static void a_lost_blob_ends_when_it_is_stored_or_acknowledged(void **unused)
{
    (void)unused;
    const struct hash one = hash_of("1", 1), two = hash_of("2", 1);
    opened();
    said_up_to(4, WORLD_STEPS);
    store_lose_blob(store, &one, 4);
    store_lose_blob(store, &two, 4);
    reopened();
    store_lose_blob(store, &two, 4);
    assert_int_equal(losses(), 2);
    store_put_blob(store, "1", 1, STORE_EXT_CASES, NULL, NULL);
    store_flush(store);
    assert_int_equal(losses(), 1);
    assert_int_equal(store_acknowledge(store, 0, NULL), 0);
    reopened();
    store_lose_blob(store, &two, 4);
    assert_int_equal(losses(), 0);
}

static void damaged_files_are_written_again_from_memory(void **unused)
{
    (void)unused;
    opened();
    said_up_to(3, 3);
    said_up_to(4, WORLD_STEPS);
    reopened();
    assert_non_null(store_find(store, 4, NULL));
    in_folder("truncate -s 99 snap/* evals/2*/*");
    store_rewrite_result(store, 4);
    store_flush(store);
    store_rewrite_records(store);
    reopened();
    assert_true(knows(3, 2) && knows(4, WORLD_STEPS - 1) && losses() == 0);
}

static void note_presence(void *is_here, const struct err *err, const struct hash *blob)
{
    *(bool *)is_here = err->code == ERR_NONE && store_has_blob(store, blob, STORE_EXT_CASES);
}

static void a_blob_that_is_stored_again_is_here_while_others_go(void **unused)
{
    (void)unused;
    bool is_here = false;
    struct store_found blob = {.thing.is_chosen = true, .hash = hash_of("1", 1), .ext = STORE_EXT_CASES};
    opened();
    store_drop_blobs(store, &blob, 1);
    store_put_blob(store, "1", 1, STORE_EXT_CASES, note_presence, &is_here);
    blob.hash = hash_of("2", 1);
    store_drop_blobs(store, &blob, 1);
    store_flush(store);
    assert_true(is_here);
}

static void the_index_is_made_again(void **unused)
{
    (void)unused;
    opened();
    said_up_to(4, WORLD_STEPS);
    said_up_to(6, WORLD_STEPS);
    closed();
    owned_mem char *index = mem_printf("%s/evals/index.jsonl", dir);
    owned_mem char *file = NULL;
    struct err err = ERR_INIT;
    struct stat before, after;
    assert_int_equal(stat(index, &before), 0);
    assert_int_equal(truncate(index, before.st_size / 2), 0);
    owned_mem char *half = mem_printf("%s/evals/2026-09/9.0000000000000000.json.tmp", dir);
    assert_int_equal(file_replace(half, "{", 1, 0600, &err), 0);
    opened();
    assert_false(file_exists(half));
    struct store_entry entry;
    assert_true(store_entry(store, 6, &entry));
    assert_int_equal(entry.tally.passed, 8);
    assert_int_equal(stat(index, &after), 0);
    assert_int_equal(after.st_size, before.st_size);
    file = the_sealed_file();
    assert_int_equal(unlink(file), 0); /* an operator's hand */
    reopened();
    assert_true(store_count(store) == 2 && losses() == 1);
}

static void a_late_statement_about_a_sealed_evaluation_is_sealed_again(void **unused)
{
    (void)unused;
    opened();
    said_up_to(4, WORLD_STEPS);
    reopened();
    struct statement late;
    (void)say(&late, 4, 2);
    late.rec.ballot.epoch = 9; /* it outranks the sealed one, and comes too late */
    late.rec.tally.passed = 100;
    struct answer answer;
    store_apply(store, &late.delta, on_answer, &answer);
    store_flush(store);
    assert_int_equal(answer.changed, DOC_CHANGED_RES);
    for (int i = 0; i < 2; i++) {
        struct store_entry entry;
        assert_true(store_entry(store, 4, &entry));
        assert_true(entry.final);
        assert_int_equal(entry.tally.passed, 8);
        assert_int_equal(files_in("evals"), 3);
        struct err err = ERR_INIT;
        assert_int_equal(doc_result(store_find(store, 4, &err), 0, 0)->tally.passed, 100);
        reopened();
    }
}

int main(void)
{
#define STORY(f) cmocka_unit_test_setup_teardown(f, fresh_dir, forget)
    const struct CMUnitTest tests[] = {
        STORY(every_cut_log_gives_the_lines_before_the_cut),
        STORY(a_torn_last_sector_is_forgotten),
        STORY(rot_in_the_middle_is_kept_reported_and_stepped_over),
        STORY(a_lost_rename_of_the_snapshot_loses_nothing),
        STORY(a_sealed_document_that_does_not_match_its_name_is_put_aside),
        STORY(a_lost_result_is_listed_until_it_is_back),
        STORY(acknowledging_leaves_the_other_evaluations),
        STORY(a_later_format_and_a_lack_of_descriptors_are_no_damage),
        STORY(synced_records_never_vanish_in_silence),
        STORY(a_lost_blob_ends_when_it_is_stored_or_acknowledged),
        STORY(a_blob_that_is_stored_again_is_here_while_others_go),
        STORY(damaged_files_are_written_again_from_memory),
        STORY(the_index_is_made_again),
        STORY(a_late_statement_about_a_sealed_evaluation_is_sealed_again),
    };
    return cmocka_run_group_tests_name("recovery", tests, NULL, NULL);
}

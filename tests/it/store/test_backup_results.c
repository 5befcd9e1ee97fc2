/* A saved result is restored, whatever is saved into the same folder before or after it. */
#include "node/store/backup.h"
#include "tests/it/store/world.h"

#define ID 1

enum version { RESULT, PROVISIONAL, EXPIRED, CHANGED_AND_EXPIRED, DELETED };

static void no_progress(size_t done, size_t total) { assert_true(done <= total); }

static void apply(const struct delta *delta)
{
    struct answer answer = {0};
    store_apply(store, delta, on_answer, &answer);
    store_flush(store);
    assert_true(answer.changed);
}

static void open_at(const char *data)
{
    struct err err = ERR_INIT;
    store = store_open(&(struct store_options){.dir = data, .base = base}, &err);
    assert_non_null(store);
}

static void finish(bool has_majority)
{
    struct statement statement;
    for (unsigned step = 0; step < WORLD_STEPS; step++) {
        say(&statement, ID, step);
        statement.req.switches.is_lasting = true;
        statement.delta.com = (struct ballot){0};
        statement.seal.state = has_majority ? DOC_COMMITTED : DOC_PROVISIONAL;
        statement.seal.ballot.epoch = has_majority ? 1 : 2;
        apply(&statement.delta);
    }
}

static void fill(enum version version)
{
    struct delta purge;
    doc_purge(ID, &purge);
    finish(version != PROVISIONAL);
    if (version == CHANGED_AND_EXPIRED)
        apply(&(struct delta){.id = ID, .cancel = true});
    if (version == EXPIRED || version == CHANGED_AND_EXPIRED)
        assert_int_equal(
            store_let_go(store, &(struct eviction_eval_rules){.cutoff_ms = UINT64_MAX}), 1);
    if (version == DELETED)
        apply(&purge);
    store_flush(store);
}

/* Saves a new node that has this version of the evaluation. */
static int save(enum version version)
{
    static unsigned nodes;
    struct err err = ERR_INIT;
    owned_buf said = BUF_INIT;
    owned_mem char *data = mem_printf("%s/%u", dir, nodes++), *to = mem_printf("%s/backup", dir);
    open_at(data);
    fill(version);
    int rc = backup_save(data, to, no_progress, &said, &err);
    closed();
    return rc;
}

/* Leaves the restored store open. */
static void restore_after(enum version first, enum version second)
{
    struct err err = ERR_INIT;
    owned_buf said = BUF_INIT;
    owned_mem char *data = mem_printf("%s/new", dir), *from = mem_printf("%s/backup", dir);
    closed();
    assert_int_equal(file_remove_tree(dir, &err), 0);
    assert_int_equal(file_make_dirs(dir, 0700, &err), 0);
    assert_int_equal(save(first), 0);
    assert_int_equal(save(second), 0);
    assert_int_equal(backup_restore(data, from, no_progress, &said, &err), 0);
    open_at(data);
}

static void the_result_of_a_majority_stays(void **unused)
{
    (void)unused;
    const enum version pairs[][2] = {
        {RESULT, PROVISIONAL}, {PROVISIONAL, RESULT},         {RESULT, EXPIRED},
        {EXPIRED, RESULT},     {RESULT, CHANGED_AND_EXPIRED}, {CHANGED_AND_EXPIRED, RESULT}};
    for (size_t i = 0; i < countof(pairs); i++) {
        restore_after(pairs[i][0], pairs[i][1]);
        const struct doc *doc = store_find(store, ID, NULL);
        assert_true(doc && doc->seal && doc->seal->state == DOC_COMMITTED && !doc->past);
    }
}

static void other_tombstones_are_restored(void **unused)
{
    (void)unused;
    const enum version pairs[][2] = {{RESULT, DELETED}, {DELETED, RESULT}, {EXPIRED, EXPIRED}};
    for (size_t i = 0; i < countof(pairs); i++) {
        restore_after(pairs[i][0], pairs[i][1]);
        assert_int_equal(store_count(store), 1);
        assert_false(store_has(store, ID));
    }
}

static void an_expiry_does_not_repair_a_result(void **unused)
{
    (void)unused;
    owned_mem char *damage = mem_printf("sed -i s/anna/anne/ %s/backup/evals/*/*.json", dir);
    assert_int_equal(save(RESULT), 0);
    assert_int_equal(system(damage), 0);
    assert_int_equal(save(EXPIRED), ERR_CORRUPT);
    assert_int_equal(save(RESULT), 0);
    assert_int_equal(save(EXPIRED), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_result_of_a_majority_stays, fresh_dir, remove_dir),
        cmocka_unit_test_setup_teardown(other_tombstones_are_restored, fresh_dir, remove_dir),
        cmocka_unit_test_setup_teardown(an_expiry_does_not_repair_a_result, fresh_dir, remove_dir),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

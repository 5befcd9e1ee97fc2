#include "node/doc/docs.h"
#include "node/doc/review_id.h"
#include "node/store/id_set.h"
#include "node/store/store_docs.h"
#include "node/store/store_sweep.h"
#include "node/store/store_inner.h"
#include "tests/it/store/world.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

static void a_record_is_seen_once_it_is_durable(void **unused)
{
    (void)unused;
    opened();
    struct statement statement;
    struct answer answer = {0};
    store_apply(store, say(&statement, 5, 0), on_answer, &answer);
    assert_false(store_has(store, 5));
    while (!answer.came)
        event_base_loop(base, EVLOOP_ONCE);
    assert_int_equal(answer.changed, DOC_CHANGED_REQ | DOC_CHANGED_FENCE);
    assert_true(knows(5, 0));
    reopened();
    assert_true(knows(5, 0));
    assert_false(knows(5, 1));
}

static void a_staging_folder_goes_with_all_in_it(void **unused)
{
    (void)unused;
    opened();
    owned_mem char *folder = mem_printf("%s/upload", store_tmp_dir(store));
    owned_mem char *inner = mem_printf("%s/file", folder);
    owned_mem char *path = mem_printf("%s/a.zst", inner);
    assert_int_equal(mkdir(folder, 0700), 0);
    assert_int_equal(mkdir(inner, 0700), 0);
    close(open(path, O_CREAT | O_WRONLY, 0600));
    store_remove_tmp(store, folder);
    store_remove_tmp(store, folder); /* what is gone is no failure */
    store_flush(store);
    assert_false(file_exists(folder));
    assert_true(file_exists(store_tmp_dir(store)));
}

static void another_request_is_refused_and_stays_refused(void **unused)
{
    (void)unused;
    opened();
    said_up_to(5, 1);
    struct statement statement;
    struct answer answer = {0};
    (void)say(&statement, 5, 0);
    statement.req.name = "other";
    store_apply(store, &statement.delta, on_answer, &answer);
    store_flush(store);
    assert_int_equal(answer.code, ERR_CONFLICT);
    reopened();
    assert_true(knows(5, 0));
}

static bool is_listed(uint64_t id, const struct hash *blob)
{
    for (const struct store_deletion *at = store_deletions(store); at; at = at->next)
        for (size_t i = 0; at->id == id && i < at->count; i++)
            if (memcmp(&at->blobs[i], blob, sizeof *blob) == 0)
                return true;
    return false;
}

struct sums {
    uint64_t passed, evaluations, projects, of_first;
};

static void on_totals(void *arg, const struct totals *totals)
{
    *(struct sums *)arg =
        (struct sums){.passed = totals->passed,
                      .evaluations = totals->evaluations,
                      .projects = totals->projects.different,
                      .of_first = totals->node_count ? totals->nodes[0].evaluation_count : 0};
}

static struct sums sums_now(void)
{
    struct sums sums;
    store_totals(store, on_totals, &sums);
    return sums;
}

static void a_final_evaluation_becomes_a_file_and_its_marks_stay(void **unused)
{
    (void)unused;
    opened();
    said_up_to(7, WORLD_STEPS);
    said_up_to(9, 3);
    store_flush(store);
    struct store_entry before, after;
    assert_true(store_entry(store, 7, &before));
    assert_true(before.final);
    assert_int_equal(before.status, SUMMARY_DONE);
    assert_int_equal(before.tally.passed, 8);
    assert_int_equal(files_in("evals"), 3); /* with the index and the inventories */
    struct sums sums_before = sums_now();
    reopened();
    struct sums sums_after = sums_now();
    assert_true(store_entry(store, 7, &after));
    assert_true(after.final && after.digest == before.digest);
    assert_int_equal(after.tally.passed, 8);
    assert_int_equal(after.marks.nota_e5, 2000000);
    assert_int_equal(after.eval_ms, before.eval_ms);
    assert_memory_equal(&sums_after, &sums_before, sizeof sums_before);
    assert_int_equal(sums_after.passed, 10);
    assert_int_equal(sums_after.of_first, 2);
    assert_true(knows(7, WORLD_STEPS - 1));
    assert_int_equal(files_in("log"), 0); /* compacted at the start */
}

static bool count_entry(void *arg, const struct store_entry *entry)
{
    (void)entry;
    ++*(size_t *)arg;
    return true;
}

static bool collect(void *arg, const struct store_entry *entry)
{
    buf_printf(arg, "%u ", (unsigned)entry->id);
    return true;
}

static void lists_are_newest_first_and_can_be_continued(void **unused)
{
    (void)unused;
    opened();
    for (uint64_t id = 1; id <= 5; id++)
        said_up_to(id, id == 3 ? WORLD_STEPS : 1);
    owned_buf all = BUF_INIT, rest = BUF_INIT;
    store_each(store, UINT64_MAX, UINT64_MAX, collect, &all);
    assert_string_equal(buf_str(&all), "5 4 3 2 1 ");
    store_each(store, 1790000000003, 3, collect, &rest);
    assert_string_equal(buf_str(&rest), "2 1 ");
}

static void the_second_process_is_turned_away(void **unused)
{
    (void)unused;
    opened();
    struct err err = ERR_INIT;
    struct store_options options = {.dir = dir, .base = base};
    assert_null(store_open(&options, &err));
    assert_int_equal(err.code, ERR_CONFLICT);
    assert_non_null(strstr(err.text, "--data"));
}

static void on_raised(void *raised, const struct err *err, uint64_t gen)
{
    assert_int_equal(err->code, ERR_NONE);
    *(uint64_t *)raised = gen;
}

static void a_raised_generation_counts_once_it_is_durable(void **unused)
{
    (void)unused;
    opened();
    uint64_t gen = store_identity(store)->gen + 1000000, raised = 0;
    store_raise_generation(store, gen, on_raised, &raised);
    assert_true(raised == 0 && store_identity(store)->gen < gen);
    store_flush(store);
    assert_true(raised == gen && store_identity(store)->gen == gen);
    reopened();
    assert_true(store_identity(store)->gen > gen);
}

static void a_node_keeps_its_name_and_every_life_has_a_later_generation(void **unused)
{
    (void)unused;
    opened();
    struct store_identity first = *store_identity(store);
    uint64_t gen = first.gen;
    for (int i = 0; i < 3; i++) {
        reopened();
        assert_memory_equal(&store_identity(store)->nid, &first.nid, sizeof first.nid);
        assert_true(store_identity(store)->gen > gen);
        gen = store_identity(store)->gen;
    }
    owned_mem char *newest = mem_printf("%s/node.b.json", dir); /* the fourth life's */
    closed();
    assert_int_equal(truncate(newest, 20), 0);
    opened();
    assert_memory_equal(&store_identity(store)->nid, &first.nid, sizeof first.nid);
    closed();
    owned_mem char *other = mem_printf("%s/node.a.json", dir);
    assert_int_equal(truncate(newest, 20) | truncate(other, 20), 0);
    struct err err = ERR_INIT;
    open_with(NULL, 0, 0, &err);
    assert_null(store);
    assert_int_equal(err.code, ERR_CORRUPT);
}

static void a_small_log_is_compacted_while_it_is_written(void **unused)
{
    (void)unused;
    struct err err = ERR_INIT;
    open_with(NULL, 2000, 6000, &err);
    for (uint64_t id = 1; id <= 12; id++)
        said_up_to(id, id % 3 ? WORLD_STEPS : 4);
    store_flush(store);
    assert_true(files_in("snap") == 1);
    assert_true(files_in("log") < 8);
    reopened();
    for (uint64_t id = 1; id <= 12; id++)
        for (unsigned step = 0; step < (id % 3 ? WORLD_STEPS : 4); step++)
            assert_true(knows(id, step));
    assert_int_equal(files_in("evals"), 10);
}

/* ---- blobs ----------------------------------------------------------------------------------- */

static struct hash put_hash;
static enum err_code put_code;

static void on_blob(void *arg, const struct err *err, const struct hash *hash)
{
    (void)arg;
    put_hash = *hash;
    put_code = err->code;
}

static struct hash put(const char *text)
{
    store_put_blob(store, text, strlen(text), "txt", on_blob, NULL);
    store_flush(store);
    assert_int_equal(put_code, ERR_NONE);
    return put_hash;
}

static void blobs_are_put_adopted_and_read(void **unused)
{
    (void)unused;
    opened();
    struct hash hash = put("hello");
    (void)put("hello");
    owned_buf text = BUF_INIT;
    struct err err = ERR_INIT;
    assert_int_equal(store_read_blob(store, &hash, "txt", 100, &text, &err), 0);
    assert_string_equal(buf_str(&text), "hello");
    assert_int_equal(store_read_blob(store, &hash, "txt", 3, &text, &err), ERR_TOO_LARGE);
    owned_mem char *path = mem_printf("%s/upload", store_tmp_dir(store));
    for (int i = 0; i < 2; i++) { /* the second time it is there already */
        struct hash bundle = hash_of("bundle", 6);
        assert_int_equal(file_replace(path, "bundle", 6, 0600, &err), 0);
        store_adopt_blob(store, path, &bundle, "zst", on_blob, NULL);
        store_flush(store);
        assert_int_equal(put_code, ERR_NONE);
        assert_true(store_has_blob(store, &bundle, "zst"));
        assert_false(file_exists(path));
    }
    store_adopt_blob(store, path, &(struct hash){{3}}, "", on_blob, NULL);
    store_flush(store);
    assert_int_equal(put_code, ERR_IO);
}

static void small_blobs_are_in_the_log_until_it_is_compacted(void **unused)
{
    (void)unused;
    opened();
    struct hash hash = put("small");
    owned_mem char *path = store_blob_path(store, &hash, "txt");
    owned_buf text = BUF_INIT;
    assert_int_equal(unlink(path), 0); /* as a power cut may leave it */
    reopened();
    assert_int_equal(store_read_blob(store, &hash, "txt", 100, &text, NULL), 0);
    assert_string_equal(buf_str(&text), "small");
    assert_int_equal(unlink(path), 0);
    reopened(); /* the last start has synced the file, and dropped the log */
    assert_false(store_has_blob(store, &hash, "txt"));
    assert_false(store_repairing(store));
}

struct survey {
    struct hash hash;
    enum eviction_rank use;
    uint64_t bytes;
    size_t blobs, trees;
};

static void on_found(void *arg, struct store_found *found, size_t count)
{
    struct survey *self = arg;
    self->use = EVICTION_RANKS;
    self->blobs = self->trees = 0;
    for (size_t i = 0; i < count; i++) {
        self->blobs += found[i].ext != NULL;
        self->trees += found[i].ext == NULL;
        if (memcmp(&found[i].hash, &self->hash, sizeof self->hash) == 0) {
            self->use = found[i].thing.use;
            self->bytes = found[i].thing.bytes;
        }
    }
}

/* What a blob, or a tree, is good for; EVICTION_RANKS: it is not there. */
static enum eviction_rank use_of(const struct hash *hash, const char *trees)
{
    struct survey survey = {.hash = *hash};
    store_survey(store, trees, on_found, &survey);
    store_flush(store);
    return survey.use;
}

static void drop_all(void *arg, struct store_found *found, size_t count)
{
    for (size_t i = 0; i < count; i++)
        found[i].thing.is_chosen = found[i].thing.use != EVICTION_NEVER;
    store_drop_blobs(store, found, count);
    *(bool *)arg = store_has_blob(store, &found[0].hash, "txt");
}

static void a_survey_tells_what_blobs_are_good_for(void **unused)
{
    (void)unused;
    opened();
    said_up_to(4, 1);
    struct hash named = put("named"), pinned = put("pinned"), young = put("young");
    struct doc_plan plan = {.ballot = WORLD_BALLOT, .setup = {.log = named}};
    struct delta delta = {.id = 4, .plans = &plan, .plan_count = 1};
    store_apply(store, &delta, NULL, NULL);
    store_flush(store);
    store_pin_blob(store, &pinned);
    assert_int_equal(use_of(&named, NULL), EVICTION_NEVER);
    assert_int_equal(use_of(&pinned, NULL), EVICTION_NEVER);
    assert_int_equal(use_of(&young, NULL), EVICTION_NEVER); /* its document may be on its way */
    store_unpin_blob(store, &pinned);
    reopened(); /* whoever had put them is no more */
    assert_int_equal(use_of(&named, NULL), EVICTION_NEVER);
    assert_int_equal(use_of(&pinned, NULL), EVICTION_FINISHED);
    bool has_first = true;
    store_survey(store, NULL, drop_all, &has_first);
    store_flush(store);
    assert_int_equal(use_of(&young, NULL), EVICTION_RANKS);
    assert_false(store_has_blob(store, &pinned, "txt"));
    assert_true(store_has_blob(store, &named, "txt"));
    put("young"); /* once more */
    assert_true(store_has_blob(store, &young, "txt"));
}

static bool has_points(const struct doc *review) { return doc_fact(review, "points") != NULL; }

/* Stores a finished evaluation, and returns the output of its first module. */
static struct hash finish_with_output(uint64_t id, bool has_tests, uint64_t rerun_of)
{
    struct statement statement;
    owned_mem char *text = mem_printf("output %d", (int)id);
    struct hash output = put(text);
    (void)say(&statement, id, 0);
    statement.req.overlay = (struct hash){{has_tests}};
    statement.req.rerun_of = rerun_of;
    store_apply(store, &statement.delta, NULL, NULL);
    store_apply(store, say(&statement, id, 1), NULL, NULL);
    (void)say(&statement, id, WORLD_STEPS - 1);
    statement.vec[0].out = output;
    store_apply(store, &statement.delta, NULL, NULL);
    store_flush(store);
    return output;
}

static void the_files_of_classes_are_kept(void **unused)
{
    (void)unused;
    opened();
    struct hash of_class = finish_with_output(1, true, 0), of_first = finish_with_output(2, false, 0);
    struct hash of_rerun = finish_with_output(3, false, 2), other = finish_with_output(4, false, 0);
    for (uint64_t id = 5; id < 300; id++) /* more than one turn of the loop marks */
        finish_with_output(id, true, 0);
    reopened();
    owned_mem char *inventories = mem_printf("%s/evals/inventories.bin", dir);
    assert_int_equal(unlink(inventories), 0); /* as in the folder of an earlier release */
    reopened();
    assert_int_equal(use_of(&of_class, NULL), EVICTION_FINISHED);
    store_keep_classes(store, has_points);
    assert_int_equal(use_of(&of_class, NULL), EVICTION_NEVER);
    assert_int_equal(use_of(&of_first, NULL), EVICTION_FINISHED);
    const struct doc_fact fact = {.key = "points", .rev = 1, .value = "1"};
    store_apply(store, &(struct delta){.id = review_id(2), .facts = &fact, .fact_count = 1}, NULL,
                NULL);
    store_flush(store);
    assert_int_equal(use_of(&of_class, NULL), EVICTION_NEVER);
    assert_int_equal(use_of(&of_first, NULL), EVICTION_NEVER);
    assert_int_equal(use_of(&of_rerun, NULL), EVICTION_NEVER);
    assert_int_equal(use_of(&other, NULL), EVICTION_FINISHED);
}

static void expect_recent(void *unused, struct store_found *found, size_t count)
{
    (void)unused;
    assert_int_equal(count, 2);
    for (size_t i = 0; i < count; i++)
        assert_true(found[i].thing.use == EVICTION_LATEST && found[i].thing.used_s > 1000);
}

static void a_base_is_kept_as_long_as_its_patch(void **unused)
{
    (void)unused;
    opened();
    struct statement statement;
    struct doc_project project = {.name = "a", .bundle = put("patch"), .base.bundle = put("base")};
    (void)say(&statement, 4, 0);
    statement.req.projects = &project;
    store_apply(store, &statement.delta, NULL, NULL);
    store_apply(store, say(&statement, 4, WORLD_STEPS - 1), NULL, NULL);
    store_flush(store);
    reopened();
    reopened(); /* now only the index names them */
    owned_mem char *path = store_blob_path(store, &project.base.bundle, "txt");
    assert_int_equal(utimensat(AT_FDCWD, path, (struct timespec[]){{1000, 0}, {1000, 0}}, 0), 0);
    store_survey(store, NULL, expect_recent, NULL);
    store_flush(store);
}

static void a_replaced_base_that_arrives_late_is_deleted(void **unused)
{
    (void)unused;
    opened();
    struct statement statement;
    struct doc_project project = {.name = "a", .base.bundle = hash_of("old", 3)};
    (void)say(&statement, 4, 0);
    statement.req.projects = &project;
    statement.delta.bases = &(struct doc_base){.bundle = hash_of("new", 3)};
    statement.delta.base_count = 1;
    store_apply(store, &statement.delta, NULL, NULL);
    store_flush(store);
    store_put_blob(store, "old", 3, STORE_EXT_BUNDLE, NULL, NULL);
    store_flush(store);
    assert_null(store_deletions(store));
    store_name_copy(store, &project.base.bundle, 4);
    assert_non_null(store_deletions(store));
    assert_true(is_listed(store_deletions(store)->id, &project.base.bundle));
}

static void evict_as_of(void *used_s, struct store_found *found, size_t count)
{
    for (size_t i = 0; i < count; i++)
        found[i].thing = (struct eviction_item){.is_chosen = true, .used_s = *(int64_t *)used_s};
    store_drop_blobs(store, found, count);
}

/* Evicts a file that was last used then; returns docs.evicted_ms() after a restart. */
static uint64_t evicted_ms_after(int64_t used_s)
{
    struct docs docs;
    put("old");
    store_survey(store, NULL, evict_as_of, &used_s);
    store_flush(store);
    reopened();
    store_docs(store, &docs);
    return docs.evicted_ms(docs.arg);
}

static void the_latest_eviction_is_remembered(void **unused)
{
    (void)unused;
    opened();
    assert_int_equal(evicted_ms_after(0), 0); /* as when an evaluation is deleted */
    assert_int_equal(evicted_ms_after(5000), 5002000);
    assert_int_equal(evicted_ms_after(4000), 5002000);
}

static size_t count_shown(void)
{
    size_t count = 0;
    store_each(store, UINT64_MAX, UINT64_MAX, count_entry, &count);
    return count;
}

static void what_is_deleted_stays_deleted(void **unused)
{
    (void)unused;
    opened();
    said_up_to(7, WORLD_STEPS);
    said_up_to(8, WORLD_STEPS);
    said_up_to(9, 3);
    struct hash shared = put("shared"), own = put("own");
    struct doc_plan plan = {.p = 1, .ballot = WORLD_BALLOT, .setup = {.log = shared}};
    struct doc_plan other = {.p = 2, .ballot = WORLD_BALLOT, .setup = {.log = own}};
    store_apply(store, &(struct delta){.id = 7, .plans = &plan, .plan_count = 1}, NULL, NULL);
    store_apply(store, &(struct delta){.id = 8, .plans = &plan, .plan_count = 1}, NULL, NULL);
    store_apply(store, &(struct delta){.id = 7, .plans = &other, .plan_count = 1}, NULL, NULL);
    store_flush(store);
    assert_int_equal(sums_now().evaluations, 3);
    for (uint64_t id = 7; id <= 9; id += 2) { /* one that is over, and one that is not */
        struct delta delta;
        doc_purge(id, &delta);
        store_apply(store, &delta, NULL, NULL);
    }
    store_flush(store);
    for (int life = 0; life < 3; life++) {
        assert_false(store_has(store, 7) || store_has(store, 9));
        assert_null(store_find(store, 7, NULL));
        assert_true(store_has(store, 8));
        assert_int_equal(count_shown(), 1);
        assert_int_equal(sums_now().evaluations, 1);
        assert_true(store_has_blob(store, &shared, "txt"));
        assert_true(is_listed(7, &own) && !is_listed(9, &own));
        said_up_to(7, WORLD_STEPS); /* somebody was away, and still has it */
        said_up_to(9, 3);
        store_flush(store);
        if (life == 1) {
            owned_mem char *index = mem_printf("%s/evals/index.jsonl", dir);
            assert_int_equal(unlink(index), 0);
        }
        reopened();
    }
}

static void an_ended_deletion_leaves_nothing_to_replay(void **unused)
{
    (void)unused;
    opened();
    said_up_to(7, 3);
    struct hash own = put("own");
    struct doc_plan plan = {.p = 1, .ballot = WORLD_BALLOT, .setup = {.log = own}};
    owned_id_set in_use = {0};
    store_apply(store, &(struct delta){.id = 7, .plans = &plan, .plan_count = 1}, NULL, NULL);
    store_each_blob_in_use(store, id_set_add_hash, &in_use);
    assert_true(in_use.count == 1 && in_use.ids[0] == hash_short(&own));
    struct delta purge;
    doc_purge(7, &purge);
    store_apply(store, &purge, NULL, NULL);
    store_flush(store);
    assert_true(store_discard_blob(store, &own, "txt"));
    store_end_deletion(store, store_deletions(store));
    reopened();
    assert_null(store_deletions(store));
    assert_false(store_has_blob(store, &own, "txt"));
}

static void what_is_let_go_stays_in_the_totals(void **unused)
{
    (void)unused;
    opened();
    for (uint64_t id = 1; id <= 6; id++)
        said_up_to(id, id == 6 ? 3 : WORLD_STEPS);
    store_flush(store);
    struct docs docs;
    store_docs(store, &docs);
    struct sums before = sums_now();
    uint64_t root = docs_root(&docs);
    assert_int_equal(store_let_go(store, &(struct eviction_eval_rules){0}), 0);
    size_t rounds = 0;
    for (; store_let_go(store, &(struct eviction_eval_rules){.cutoff_ms = UINT64_MAX}) > 0; rounds++)
        store_flush(store);
    assert_int_equal(rounds, 2); /* a few at a time, and none that is open */
    for (int life = 0; life < 3; life++) {
        assert_int_equal(count_shown(), 1);
        assert_true(store_has(store, 6));
        assert_null(store_find(store, 3, NULL));
        struct sums after = sums_now();
        assert_memory_equal(&after, &before, sizeof before);
        assert_true(docs_root(&docs) == root); /* others need not hear of it */
        said_up_to(3, WORLD_STEPS);
        store_flush(store);
        if (life == 1) {
            owned_mem char *index = mem_printf("%s/evals/index.jsonl", dir);
            assert_int_equal(unlink(index), 0);
        }
        reopened();
        store_docs(store, &docs);
    }
}

static void a_survey_measures_trees(void **unused)
{
    (void)unused;
    opened();
    char hex[HASH_HEX];
    struct err err = ERR_INIT;
    struct hash hash = hash_of("tree", 4);
    owned_mem char *trees = mem_printf("%s/cache", dir);
    owned_mem char *folder = mem_printf("%s/%s/src", trees, hash_hex(&hash, hex));
    owned_mem char *file = mem_printf("%s/a.py", folder);
    owned_mem char *strange = mem_printf("%s/notes", trees);
    owned_mem char *text = mem_new(100000);
    assert_int_equal(file_make_dirs(folder, 0755, &err), 0);
    assert_int_equal(file_make_dirs(strange, 0755, &err), 0);
    assert_int_equal(file_replace(file, text, 100000, 0644, &err), 0);
    struct survey survey = {.hash = hash};
    store_survey(store, trees, on_found, &survey);
    store_flush(store);
    assert_int_equal(survey.trees, 1); /* and not what has a name of somebody else's */
    assert_int_equal(survey.use, EVICTION_REBUILDABLE);
    assert_in_range(survey.bytes, 100000, 200000);
    owned_mem char *shared = mem_printf("%s/a.py", strange);
    assert_int_equal(link(file, shared), 0);
    survey = (struct survey){.hash = hash};
    store_survey(store, trees, on_found, &survey);
    store_flush(store);
    assert_in_range(survey.bytes, 50000, 99999);
}

static void durations_are_averaged_and_outlive_the_process(void **unused)
{
    (void)unused;
    opened();
    assert_int_equal(store_duration_get(store, "p", "a.py"), 0);
    store_duration_put(store, "p", "a.py", 1000);
    store_duration_put(store, "p", "a.py", 501);
    assert_int_equal(store_duration_get(store, "p", "a.py"), 750);
    for (int i = 0; i < 300; i++) {
        owned_mem char *name = mem_printf("m%d", i);
        store_duration_put(store, "q", name, (uint32_t)i + 1);
    }
    reopened();
    assert_int_equal(store_duration_get(store, "p", "a.py"), 750);
    assert_int_equal(store_duration_get(store, "q", "m299"), 300);
}

int main(void)
{
#define STORY(f) cmocka_unit_test_setup_teardown(f, fresh_dir, remove_dir)
    const struct CMUnitTest tests[] = {
        STORY(a_record_is_seen_once_it_is_durable),
        STORY(another_request_is_refused_and_stays_refused),
        STORY(a_staging_folder_goes_with_all_in_it),
        STORY(a_final_evaluation_becomes_a_file_and_its_marks_stay),
        STORY(lists_are_newest_first_and_can_be_continued),
        STORY(the_second_process_is_turned_away),
        STORY(a_raised_generation_counts_once_it_is_durable),
        STORY(a_node_keeps_its_name_and_every_life_has_a_later_generation),
        STORY(a_small_log_is_compacted_while_it_is_written),
        STORY(blobs_are_put_adopted_and_read),
        STORY(small_blobs_are_in_the_log_until_it_is_compacted),
        STORY(a_survey_tells_what_blobs_are_good_for),
        STORY(the_files_of_classes_are_kept),
        STORY(the_latest_eviction_is_remembered),
        STORY(a_survey_measures_trees),
        STORY(a_replaced_base_that_arrives_late_is_deleted),
        STORY(a_base_is_kept_as_long_as_its_patch),
        STORY(what_is_deleted_stays_deleted),
        STORY(an_ended_deletion_leaves_nothing_to_replay),
        STORY(what_is_let_go_stays_in_the_totals),
        STORY(durations_are_averaged_and_outlive_the_process),
    };
    return cmocka_run_group_tests_name("store", tests, NULL, NULL);
}

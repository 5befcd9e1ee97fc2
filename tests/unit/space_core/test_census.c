#include "node/prepare/unit_name.h"
#include "node/space/census.h"
#include "node/store/ext.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define NOW_S 1000000
#define DOCS  3

enum name { BUNDLE = 1, OVERLAY, TREE, LOG, CASES, OUTPUT, FILES, STRAY };

/* A store, with the document of id 1 at index 0. */
static struct world {
    struct doc *docs[DOCS];
    bool is_final[DOCS], is_lost[DOCS];
    struct census census;
    struct id_set in_use;
    struct unnamed unnamed;
    bool lacks_documents, lacks_blobs;
    bool was_complete;
} world;

static const struct doc *find(void *unused, uint64_t id)
{
    (void)unused;
    assert_false(world.is_final[id - 1]); /* that would block the loop */
    return world.is_lost[id - 1] ? NULL : world.docs[id - 1];
}

static void each(void *unused, docs_info_fn *fn, void *arg)
{
    (void)unused;
    for (size_t i = 0; i < DOCS; i++)
        if (world.docs[i])
            fn(arg, &(struct docs_info){.id = i + 1,
                                        .digest = world.docs[i]->digest,
                                        .is_final = world.is_final[i],
                                        .is_gone = doc_is_gone(world.docs[i])});
}

static bool info(void *unused, uint64_t id, struct docs_info *out)
{
    (void)unused;
    *out = (struct docs_info){.digest = world.docs[id - 1]->digest};
    return true;
}

static bool has_blob(void *unused, const struct hash *blob)
{
    (void)unused;
    (void)blob;
    return !world.lacks_blobs;
}

static const struct docs docs = {.find = find, .each = each, .info = info, .has_blob = has_blob};

static int reset(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < DOCS; i++)
        doc_free(world.docs[i]);
    census_fini(&world.census);
    id_set_fini(&world.in_use);
    unnamed_fini(&world.unnamed);
    world = (struct world){0};
    return 0;
}

static struct hash hash_for(unsigned name) { return hash_of(&name, sizeof name); }

static void apply(const struct delta *delta)
{
    struct err err = ERR_INIT;
    unsigned changed;
    if (!world.docs[delta->id - 1])
        world.docs[delta->id - 1] = doc_new(delta->id);
    assert_int_equal(doc_apply(world.docs[delta->id - 1], delta, &changed, &err), 0);
}

static void submit(uint64_t id)
{
    struct doc_project project = {.name = "a", .bundle = hash_for(BUNDLE), .tree = hash_for(TREE)};
    struct doc_req req = {
        .name = "", .overlay = hash_for(OVERLAY), .projects = &project, .project_count = 1};
    apply(&(struct delta){.id = id, .req = &req});
}

static void run(uint64_t id)
{
    struct doc_plan plan = {.ballot = {1, 1}, .setup.log = hash_for(LOG)};
    struct doc_rec rec = {.ballot = {1, 1},
                          .n = 1,
                          .addr = "",
                          .outcome = OUTCOME_PASSED,
                          .cases = hash_for(CASES),
                          .out = hash_for(OUTPUT),
                          .files = hash_for(FILES)};
    apply(&(struct delta){.id = id, .plans = &plan, .plan_count = 1, .res = &rec, .res_count = 1});
}

static void purge(uint64_t id)
{
    struct delta delta;
    doc_purge(id, &delta);
    apply(&delta);
}

static size_t read_unread(void)
{
    owned_id_set unread = {0};
    census_list_unread(&world.census, &docs, &unread);
    for (size_t i = 0; i < unread.count; i++)
        census_add(&world.census, census_row_new(world.docs[unread.ids[i] - 1]));
    return unread.count;
}

static enum census_verdict judge(struct census_file file)
{
    const struct census_node node = {.docs = &docs,
                                     .has_all_documents = !world.lacks_documents,
                                     .in_use = &world.in_use,
                                     .unnamed = &world.unnamed,
                                     .now_s = NOW_S};
    id_set_sort(&world.in_use);
    file.verdict = CENSUS_REMOVE; /* of an earlier call */
    world.was_complete = census_judge(&world.census, &node, &file, 1);
    return file.verdict;
}

static void expect(unsigned name, enum census_verdict verdict)
{
    struct census_file file = {.hash = hash_for(name), .ext = STORE_EXT_BUNDLE};
    for (file.kind = CENSUS_BLOB; file.kind <= CENSUS_TREE; file.kind++)
        assert_int_equal(judge(file), verdict);
}

static void expect_all(enum census_verdict verdict)
{
    static const enum name blobs[] = {BUNDLE, OVERLAY, LOG, CASES, OUTPUT, FILES};
    struct hash tree = hash_for(TREE), overlay = hash_for(OVERLAY);
    struct hash units[] = {unit_name(&tree, NULL, NULL), unit_name(&tree, &overlay, NULL)};
    for (size_t i = 0; i < countof(blobs); i++)
        expect(blobs[i], verdict);
    for (size_t i = 0; i < countof(units); i++)
        assert_int_equal(judge((struct census_file){.kind = CENSUS_TREE, .hash = units[i]}),
                         verdict);
}

/* Each document is absent, open, final and read, final and unread, lost, or deleted after a read.
 */
static void files_are_removed_only_if_no_document_can_name_them(void **unused)
{
    enum { ABSENT, OPEN, READ, UNREAD, LOST, DELETED, STATES };
    for (unsigned all = 0; all < STATES * STATES * STATES; all++) {
        bool is_named = false, is_known = true;
        for (unsigned id = 1, rest = all; id <= DOCS; id++, rest /= STATES) {
            unsigned state = rest % STATES;
            if (state == ABSENT)
                continue;
            submit(id);
            run(id);
            world.is_final[id - 1] = state != OPEN && state != LOST;
            world.is_lost[id - 1] = state == LOST;
            if (state != OPEN && state != UNREAD)
                census_add(&world.census, census_row_new(world.docs[id - 1]));
            if (state == DELETED)
                purge(id);
            is_named |= state != DELETED;
            is_known &= state != UNREAD && state != LOST;
        }
        expect_all(is_named ? CENSUS_KEEP : CENSUS_REMOVE);
        expect(STRAY, is_known ? CENSUS_REMOVE : CENSUS_KEEP);
        assert_int_equal(world.was_complete, is_known);
        world.lacks_documents = true;
        expect(STRAY, CENSUS_KEEP);
        reset(unused);
    }
}

static void a_document_that_has_changed_is_read_again(void **unused)
{
    (void)unused;
    submit(1);
    world.is_final[0] = true;
    assert_int_equal(read_unread(), 1);
    assert_int_equal(read_unread(), 0);
    expect(OUTPUT, CENSUS_REMOVE);
    run(1);
    expect(OUTPUT, CENSUS_KEEP);
    assert_false(world.was_complete);
    assert_int_equal(read_unread(), 1);
    expect(OUTPUT, CENSUS_KEEP);
    assert_true(world.was_complete);
}

static void files_in_use_and_uploads_wait(void **unused)
{
    (void)unused;
    struct hash used = hash_for(OUTPUT), uploaded = hash_for(BUNDLE);
    id_set_add_hash(&world.in_use, &used);
    unnamed_put(&world.unnamed, &uploaded, NOW_S);
    expect(OUTPUT, CENSUS_LATER);
    expect(BUNDLE, CENSUS_LATER);
    unnamed_name(&world.unnamed, &uploaded);
    expect(BUNDLE, CENSUS_REMOVE);
}

static void only_a_deletion_removes_a_young_blob_or_a_fresh_copy(void **unused)
{
    (void)unused;
    struct census_file young = {
        .hash = hash_for(STRAY), .ext = STORE_EXT_CASES, .written_s = NOW_S - CENSUS_GRACE_S};
    struct census_file copy = {.hash = hash_for(CASES), .ext = STORE_EXT_CASES};
    unnamed_put(&world.unnamed, &copy.hash, NOW_S);
    unnamed_mark_copy(&world.unnamed, &copy.hash);
    assert_true(judge(young) == CENSUS_KEEP && judge(copy) == CENSUS_KEEP);
    young.kind = copy.kind = CENSUS_DELETED_BLOB;
    assert_true(judge(young) == CENSUS_REMOVE && judge(copy) == CENSUS_REMOVE);
}

static void parcels_and_secrets_are_left_to_their_owners(void **unused)
{
    (void)unused;
    assert_int_equal(judge((struct census_file){.ext = STORE_EXT_PARCEL}), CENSUS_KEEP);
    assert_int_equal(judge((struct census_file){.ext = STORE_EXT_SECRET}), CENSUS_KEEP);
    assert_int_equal(judge((struct census_file){.ext = STORE_EXT_FILES}), CENSUS_REMOVE);
}

static void submit_patch(uint64_t id)
{
    struct doc_project project = {.name = "a",
                                  .bundle = hash_for(STRAY),
                                  .base = {.bundle = hash_for(BUNDLE), .tree = hash_for(TREE)}};
    struct doc_req req = {.name = "", .projects = &project, .project_count = 1};
    apply(&(struct delta){.id = id, .req = &req});
}

static void end(uint64_t id)
{
    world.is_final[id - 1] = true;
    read_unread();
}

static void a_base_stays_until_all_its_users_have_released_it(void **unused)
{
    (void)unused;
    struct census_file base = {.kind = CENSUS_DELETED_BLOB, .hash = hash_for(BUNDLE)};
    submit(1);
    submit_patch(2);
    end(2);
    assert_int_equal(judge(base), CENSUS_KEEP);
    purge(1);
    assert_int_equal(judge(base), CENSUS_REPACK);
    apply(&(struct delta){
        .id = 2, .bases = &(struct doc_base){.bundle = hash_for(LOG)}, .base_count = 1});
    end(2);
    assert_int_equal(judge(base), CENSUS_REPACK); /* the new base may be on other nodes only */
    struct census_users users = census_find_users(&world.census, &docs, &base.hash);
    free(users.items);
    base.released_by = users.digest;
    assert_int_equal(judge(base), CENSUS_REMOVE);
    submit_patch(3);
    assert_int_equal(judge(base), CENSUS_LATER);
    end(3);
    assert_int_equal(judge(base), CENSUS_REPACK);
}

static void an_unpacked_base_leaves_with_its_bundle(void **unused)
{
    (void)unused;
    struct hash tree = hash_for(TREE);
    struct census_file unit = {.kind = CENSUS_TREE, .hash = unit_name(&tree, NULL, NULL)};
    submit_patch(1);
    end(1);
    assert_int_equal(judge(unit), CENSUS_KEEP);
    world.lacks_blobs = true;
    assert_int_equal(judge(unit), CENSUS_REMOVE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(files_are_removed_only_if_no_document_can_name_them),
        cmocka_unit_test_teardown(a_document_that_has_changed_is_read_again, reset),
        cmocka_unit_test_teardown(files_in_use_and_uploads_wait, reset),
        cmocka_unit_test_teardown(only_a_deletion_removes_a_young_blob_or_a_fresh_copy, reset),
        cmocka_unit_test_teardown(parcels_and_secrets_are_left_to_their_owners, reset),
        cmocka_unit_test_teardown(a_base_stays_until_all_its_users_have_released_it, reset),
        cmocka_unit_test_teardown(an_unpacked_base_leaves_with_its_bundle, reset),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

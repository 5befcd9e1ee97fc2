/* Which version of the protocol knows a document: a key that an earlier one drops must never get
 * into a document that is shared with it. */
#include "tests/unit/doc_core/random_doc.h"

#include "proto/base/json.h"
#include "tests/lib/switches.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* The keys of version 1, by the key that their object, or list of objects, stands under. */
static const struct {
    const char *under, *keys;
} first[] = {
    {"", " id digest req fence sources plans cancel res seal com degraded "},
    {"req", " created_ms kind name options body key overlay secret statuses projects ignored "
            "remarks "},
    {"options", " timeout_s pytest_args retries priority network "},
    {"projects", " name source bundle tree bytes files failure clusters "},
    {"ignored", " path why "},
    {"remarks", " path why "},
    {"fence", " epoch owner gen reps "},
    {"sources", " p epoch owner hash source bundle tree bytes files failure clusters ignored "
                "remarks "},
    {"plans", " p epoch owner hash tree env requirements notes setup modules "},
    {"setup", " outcome blame message addr log "},
    {"modules", " path bytes "},
    {"res",
     " p plan m epoch owner n node addr real outcome blame message start_ms ms passed failed "
     "errors skipped xfailed xpassed deselected exit_code cached tier limit cases out "},
    {"limit", " name used allowed "},
    {"seal", " epoch owner gen at_ms cancelled sources plans vec "},
    {"com", " epoch owner "},
};

/* Later keys, and the version that brought them. */
static const struct {
    const char *under, *key;
    unsigned version;
} later[] = {
    {"options", "strict_requirements", 2},
    {"req", "grading", 2},
    {"res", "functions", 2},
    {"res", "late", 2},
    {"req", "search", 3},
    {"res", "found", 3},
    {"req", "by", 3},
    {"req", "rerun_of", 3},
    {"options", "paths", 3},
    {"req", "who", 3},
    {"req", "rules", 4},
    {"req", "origin", 4},
    {"req", "user", 4},
    {"req", "hand_in", 4},
    {"req", "user_name", 4},
    {"req", "user_limited", 4},
    {"req", "env", 4},
    {"req", "given_variables", 4},
    {"options", "strict", 4},
    {"options", "undivided", 4},
    {"options", "dist", 4},
    {"options", "coverage", 4},
    {"options", "directory", 4},
    {"options", "python", 4},
    {"options", "prefer_python", 4},
    {"options", "extras", 4},
    {"options", "groups", 4},
    {"options", "fetch", 4},
    {"options", "variables", 4},
    {"options", "services", 4},
    {"req", "services", 4},
    {"req", "given_services", 4},
    {"plans", "services", 4},
    {"plans", "fault", 4},
    {"plans", "undivided", 4},
    {"res", "files", 4},
    {"res", "fault", 4},
    {"res", "only_alone", 4},
    {"res", "only_together", 4},
    {"res", "coverage", 4},
    {"res", "python", 4},
    {"res", "details", 4},
    {"modules", "from", 4},
    {"modules", "to", 4},
    {"res", "collected", 4},
    {"res", "slice_ms", 4},
    {"options", "tox", 5},
    {"options", "setup", 5},
    {"options", "as_of", 5},
    {"options", "own_command", 5},
    {"options", "mirror", 5},
    {"options", "collected", 5},
    {"req", "given_setup", 5},
    {"req", "given_as_of", 5},
    {"req", "kept", 5},
    {"projects", "committed_s", 5},
    {"projects", "kept", 5},
    {"projects", "listed", 5},
    {"projects", "base", 5},
    {"projects", "base_tree", 5},
    {"projects", "base_gen", 5},
    {"", "bases", 5},
    {"sources", "committed_s", 5},
    {"plans", "tox", 5},
    {"plans", "tox_failure", 5},
    {"plans", "as_of", 5},
    {"plans", "todays_error", 5},
    {"plans", "recipe", 5},
    {"plans", "ini", 5},
    {"plans", "compared", 5},
    {"plans", "unanswered", 5},
    {"res", "skips", 5},
    {"projects", "tags", 6},
    {"sources", "tags", 6},
    {"plans", "built", 6},
    {"grading", "evidence", 6},
    {"grading", "listed", 6},
    {"plans", "replaced", 6},
    {"plans", "misplaced", 6},
    {"plans", "remedy", 6},
    {"details", "lacks", 6},
    {"req", "lasting", 6},
    {"projects", "lacks_access", 6},
    {"projects", "lacks_submodule", 6},
    {"sources", "lacks_access", 6},
    {"sources", "lacks_submodule", 6},
    {"req", "order_ms", 6},
    {"seal", "state", 6},
    {"seal", "taken_from", 6},
    {"seal", "taken_by", 6},
    {"fence", "first", 6},
    {"res", "follows_loss", 6},
    {"", "conflicts", 6},
    {"req", "version", 7},
    {"plans", "lacks_tools", 7},
    {"req", "key_hash", 7},
    {"plans", "yields", 7},
    {"res", "lost_on", 7},
    {"plans", "note_codes", 7},
    {"plans", "unset", 7},
    {"res", "codes", 7},
    {"grading", "solution_decides", 7},
    {"grading", "folder", 7},
    {"details", "fails", 7},
    {"details", "error", 7},
    {"details", "sought", 7},
    {"projects", "lacks_room", 7},
    {"sources", "lacks_room", 7},
    {"plans", "over_limit", 7},
    {"res", "over_limit", 7},
    {"ignored", "code", 7},
    {"remarks", "code", 7},
    {"options", "independent", 8},
    {"options", "together", 11},
    {"grading", "file_rules", 8},
    {"grading", "uses", 8},
    {"res", "repeats", 8},
    {"res", "repeat_changed", 8},
    {"options", "test_timeout_s", 9},
    {"req", "node_count", 9},
    {"res", "own_ms", 9},
    {"res", "startup_ms", 9},
    {"res", "repeat_ms", 9},
    {"grading", "generation", 9},
    {"grading", "timeout_chosen", 9},
    {"plans", "copies", 9},
    {"plans", "unchanged", 9},
    {"projects", "inner", 9},
    {"plans", "list", 9},
    {"plans", "date_open", 9},
    {"plans", "locked", 9},
    {"plans", "uses", 9},
    {"uses", "list", 9},
    {"uses", "set", 9},
    {"req", "sets", 9},
    {"seal", "sets", 9},
    {"sets", "list", 9},
    {"sets", "id", 9},
    {"sets", "chosen_ms", 9},
    {"sets", "versions", 9},
    {"sets", "left_out", 9},
    {"sets", "lost", 9},
    {"projects", "test_files", 9},
    {"sources", "test_files", 9},
    {"", "sets", 9},
    {"sets", "older", 10},
    {"sets", "aged", 10},
    {"seal", "periods", 10},
    {"periods", "from_ms", 10},
    {"periods", "kind", 10},
    {"projects", "left_out", 11},
};

static unsigned version_of(const char *under, const char *key)
{
    char word[64];
    snprintf(word, sizeof word, " %s ", key);
    for (size_t i = 0; i < countof(first); i++)
        if (strcmp(first[i].under, under) == 0 && strstr(first[i].keys, word))
            return 1;
    for (size_t i = 0; i < countof(later); i++)
        if (strcmp(later[i].under, under) == 0 && strcmp(later[i].key, key) == 0)
            return later[i].version;
    fail_msg("%s/%s: no version is known to bring it. A new key needs one: see doc_req_version()",
             under, key);
    return 0;
}

/* Returns the version that knows all keys in it. */
static unsigned highest(const char *under, const json_t *json)
{
    unsigned version = 1;
    const char *key;
    const json_t *value;
    size_t i;
    json_array_foreach(json, i, value)
    {
        unsigned inner = highest(under, value);
        version = inner > version ? inner : version;
    }
    json_object_foreach((json_t *)(uintptr_t)json, key, value)
    {
        unsigned own = version_of(under, key);
        bool has_later_keys = own == 1 || strcmp(key, "sets") == 0;
        unsigned inner =
            has_later_keys ? highest(strcmp(key, "vec") == 0 ? "res" : key, value) : own;
        version = inner > version ? inner : version;
    }
    return version;
}

static unsigned version_of_text(const char *text)
{
    struct err err = ERR_INIT;
    owned_json *json = json_in_parse(text, strlen(text), &err);
    assert_non_null(json);
    return highest("", json);
}

static void every_key_has_a_version(void **unused)
{
    (void)unused;
    struct rand rand;
    rand_init(&rand, 1);
    unsigned most = 0;
    for (unsigned i = 0; i < 2000; i++) {
        owned_doc *doc = random_doc(&rand);
        owned_mem char *text = text_of_doc(doc);
        unsigned version = version_of_text(text);
        most = version > most ? version : most;
        assert_true(version <= DOC_VERSION);
    }
    assert_int_equal(most, DOC_VERSION);
}

static void expect_version(const struct doc_req *req, unsigned version)
{
    owned_buf text = BUF_INIT;
    delta_encode(&(struct delta){.id = RANDOM_ID, .req = req}, &text);
    assert_int_equal(doc_req_version(req), version);
    assert_int_equal(version_of_text(buf_str(&text)), version);
}

/* Has only what version 1 knows. */
static struct doc_req first_req(void)
{
    struct doc_req req = random_req;
    req.switches.version = 0;
    req.grading = NULL;
    req.search = NULL;
    req.options = (struct doc_options){.timeout_s = 30,
                                       .pytest_args = random_args,
                                       .pytest_arg_count = 2,
                                       .paths = random_args,
                                       .priority = -3};
    req.by = NULL;
    req.rerun_of = req.origin = 0;
    req.who = 0;
    req.switches.rules = 0;
    req.services = req.given_services = 0;
    req.given_setup = req.given_as_of = NULL;
    req.kept_count = 0;
    req.env = req.given_variables = (struct doc_words){0};
    return req;
}

static void a_request_announces_what_is_new(void **unused)
{
    (void)unused;
    struct doc_req req = first_req();
    expect_version(&req, 1);
    req.options.has_strict_requirements = true;
    expect_version(&req, 2);
    req.user = (struct doc_user){.id = 7, .name = "token ana", .is_limited = true};
    expect_version(&req, 4);
    req.user = (struct doc_user){0};
    req.hand_in = (struct doc_hand_in){.assignment = 3, .student = 4, .at_ms = 5, .tests = 6};
    expect_version(&req, 4);
    req.hand_in = (struct doc_hand_in){0};
    req.options.has_strict_requirements = false;
    req.grading = &random_grading;
    expect_version(&req, 2);
    req.search = &random_search;
    expect_version(&req, 3);
    req.search = NULL;
    req.rerun_of = 1;
    expect_version(&req, 3);
    req.rerun_of = 0;
    req.by = "course desk";
    expect_version(&req, 3);
    req.by = NULL;
    req.options.path_count = 1;
    expect_version(&req, 3);
    req.options.path_count = 0;
    req.who = 1;
    expect_version(&req, 3);
    req.switches.rules = DOC_RULES;
    expect_version(&req, 4);
    req.switches.rules = DOC_RULES_RECIPES;
    assert_int_equal(doc_req_version(&req), 5);
    req.switches.rules = DOC_RULES_BUILDS;
    assert_int_equal(doc_req_version(&req), 6);
    req.switches.rules = DOC_RULES_RECIPES;
    req.grading = &(struct doc_grading){.switches.has_evidence = true};
    assert_int_equal(doc_req_version(&req), 6);
    req.grading = &(struct doc_grading){.listed = random_args, .listed_count = 1};
    assert_int_equal(doc_req_version(&req), 6);
}

static void without_its_request_only_the_newest_may_know(void **unused)
{
    (void)unused;
    owned_doc *doc = doc_new(RANDOM_ID);
    struct err err = ERR_INIT;
    unsigned changed;
    assert_int_equal(doc_version(doc), DOC_VERSION);
    struct doc_req req = first_req();
    assert_int_equal(doc_apply(doc, &(struct delta){.id = RANDOM_ID, .req = &req}, &changed, &err),
                     0);
    assert_int_equal(doc_version(doc), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_key_has_a_version),
        cmocka_unit_test(a_request_announces_what_is_new),
        cmocka_unit_test(without_its_request_only_the_newest_may_know),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include "proto/base/mem.h"
#include "runner/intake/archive/archive_list.h"
#include "runner/intake/archive/changes.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static const struct name_reading how = {.depth_max = 32, .names_max = 1 << 20};

/* Fills an archive with these files, one after the other with a bar between. */
static void fill(struct archive *archive, const char *names)
{
    struct err err = ERR_INIT;
    *archive = (struct archive){0};
    archive_reserve(archive, 64);
    for (size_t len; *names; names += len + (names[len] == '|')) {
        len = strcspn(names, "|");
        assert_int_equal(archive_add(archive, (struct archive_entry){.size_bytes = 1},
                                     (const uint8_t *)names, len, &how, &err),
                         0);
    }
    archive_sort_unique(archive);
}

/* The tree that comes of it, as the same files would be in one archive. */
static void comes_to(const char *before, const char *sent, const char *removed, const char *after)
{
    struct archive base;
    struct archive archive;
    struct archive whole;
    fill(&base, before);
    fill(&archive, sent);
    fill(&whole, after);
    changes_apply(&archive, &base, &removed, removed != NULL);
    assert_int_equal(archive.count, whole.count);
    for (size_t i = 0; i < whole.count; i++) {
        assert_string_equal(archive.entries[i].path, whole.entries[i].path);
        assert_int_equal(archive.entries[i].kind, whole.entries[i].kind);
    }
    archive_fini(&whole);
    archive_fini(&archive);
    archive_fini(&base);
}

static void what_was_not_sent_stays(void **unused)
{
    (void)unused;
    comes_to("a.py|b/c.py|b/d.py", "b/c.py|new/e.py", NULL, "a.py|b/c.py|b/d.py|new/e.py");
}

static void what_is_removed_goes_with_its_folder(void **unused)
{
    (void)unused;
    comes_to("a.py|b/c/d.py", "a.py", "b/c/d.py", "a.py");
    comes_to("a.py|b/c.py|b/d.py|bc.py", "a.py", "b", "a.py|bc.py");
    comes_to("a.py|b/c/d.py|b/e.py", "a.py", "b/c/d.py", "a.py|b/e.py");
}

static void a_removed_path_is_spelled_like_a_sent_one(void **unused)
{
    (void)unused;
    comes_to("a.py|e\xcc\x81", "a.py", "e\xcc\x81", "a.py");
    comes_to("a.py|b\\c", "a.py", "b\\c", "a.py");
    comes_to("a.py|e\xcc\x81|\xc3\xa9", "a.py", "e\xcc\x81", "a.py|\xc3\xa9");
}

static void files_and_folders_take_each_others_place(void **unused)
{
    (void)unused;
    comes_to("a/b.py|c.py", "a", NULL, "a|c.py");
    comes_to("a|c.py", "a/b.py", NULL, "a/b.py|c.py");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_was_not_sent_stays),
        cmocka_unit_test(what_is_removed_goes_with_its_folder),
        cmocka_unit_test(a_removed_path_is_spelled_like_a_sent_one),
        cmocka_unit_test(files_and_folders_take_each_others_place),
    };
    return cmocka_run_group_tests_name("changes", tests, NULL, NULL);
}

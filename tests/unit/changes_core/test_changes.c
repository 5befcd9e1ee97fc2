#include "node/report/changes.h"
#include "proto/base/buf.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* "a12 b3": a project for each word, with a module for each character behind the first; each
 * character stands for a text. */
static struct changes_fingerprint picture_of(const char *words)
{
    struct changes_fingerprint self;
    size_t p = 0, m = 0;
    changes_reserve(&self, 8, 32);
    for (const char *at = words; *at; at++) {
        if (*at == ' ') {
            p++;
        } else if (at == words || at[-1] == ' ') {
            self.projects[p].text = (uint64_t)*at;
        } else {
            self.modules[m] = (struct changes_module){.name = ++self.projects[p].module_count,
                                                      .text = (uint64_t)*at};
            m++;
        }
    }
    self.project_count = *words ? p + 1 : 0;
    self.module_count = m;
    return self;
}

/* What is new of `now`, in its own letters, with '.' for what is not; "whole" where that cannot be
 * told. */
static void expect(const char *before, const char *now, const char *expected)
{
    struct changes_fingerprint old = picture_of(before), new = picture_of(now);
    struct changes changes;
    owned_buf said = BUF_INIT;
    size_t p = 0, m = 0;
    bool is_list = changes_find(&old, &new, &changes);
    for (const char *at = now; *at && is_list; at++) {
        bool is_project = at == now || at[-1] == ' ';
        bool is_new = *at == ' ' || (is_project ? changes.projects[p++] : changes.modules[m++]);
        buf_putc(&said, is_new ? *at : '.');
    }
    assert_string_equal(is_list ? buf_str(&said) : "whole", expected);
    changes_fini(&changes);
    changes_fingerprint_fini(&old);
    changes_fingerprint_fini(&new);
}

static void what_is_as_it_was_is_left_out(void **unused)
{
    (void)unused;
    expect("a12 b3", "a12 b3", "... ..");
    expect("a12 b3", "a1x b3", "..x ..");
    expect("a12 b3", "c12 b3", "c.. ..");
    expect("a12 b3", "a12 by", "... .y");
    expect("", "", "");
}

static void all_of_a_new_project_or_module_is_new(void **unused)
{
    (void)unused;
    expect("", "a12 b3", "a12 b3");
    expect("a b3", "a12 b3", ".12 ..");
    expect("a1 b3", "a1 b3 c45", ".. .. c45");
}

static void what_is_gone_needs_the_whole(void **unused)
{
    (void)unused;
    expect("a12 b3", "a1 b3", "whole");
    expect("a12 b3", "a12", "whole");
    expect("a12 b3", "a b3", "whole");
}

static void another_module_in_the_place_of_one_needs_the_whole(void **unused)
{
    (void)unused;
    struct changes_fingerprint old = picture_of("a12"), new = picture_of("a12");
    struct changes changes;
    new.modules[1].name = 77;
    assert_false(changes_find(&old, &new, &changes));
    changes_fini(&changes);
    changes_fingerprint_fini(&old);
    changes_fingerprint_fini(&new);
}

static void the_rest_is_one_piece(void **unused)
{
    (void)unused;
    struct changes_fingerprint old = picture_of("a1"), new = picture_of("a1");
    struct changes changes;
    new.rest = 1;
    assert_true(changes_find(&old, &new, &changes));
    assert_true(changes.rest && !changes.projects[0] && !changes.modules[0]);
    changes_fini(&changes);
    changes_fingerprint_fini(&old);
    changes_fingerprint_fini(&new);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_as_it_was_is_left_out),
        cmocka_unit_test(all_of_a_new_project_or_module_is_new),
        cmocka_unit_test(what_is_gone_needs_the_whole),
        cmocka_unit_test(another_module_in_the_place_of_one_needs_the_whole),
        cmocka_unit_test(the_rest_is_one_piece),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

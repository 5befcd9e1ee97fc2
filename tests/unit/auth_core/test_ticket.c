#include "node/request/ticket.h"

#include "proto/base/id.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static const struct keys one = {.key = {{.bytes = {1}}}, .count = 1};
static const struct keys other = {.key = {{.bytes = {2}}}, .count = 1};
static const struct keys both = {.key = {{.bytes = {2}}, {.bytes = {1}}}, .count = 2};

static void it_is_read_back(void **unused)
{
    (void)unused;
    static const struct ticket tickets[] = {
        {1, 0, 0}, {4711, 3, 1800000000}, {ID_EVAL_MAX, UINT32_MAX, (UINT64_C(1) << 40) - 1}};
    char text[TICKET_TEXT];
    struct ticket back;
    for (size_t i = 0; i < countof(tickets); i++) {
        assert_true(ticket_is_well_formed(ticket_write(&tickets[i], &one, text)));
        assert_true(ticket_read(&back, &one, text));
        assert_true(back.account == tickets[i].account && back.epoch == tickets[i].epoch &&
                    back.expires_s == tickets[i].expires_s);
    }
}

/* While the key of a cluster is replaced, tickets under the old one are good. */
static void another_key_does_not_open_it(void **unused)
{
    (void)unused;
    char text[TICKET_TEXT];
    struct ticket back;
    ticket_write(&(struct ticket){.account = 5}, &one, text);
    assert_false(ticket_read(&back, &other, text));
    assert_true(ticket_read(&back, &both, text));
}

static void no_digit_can_be_changed(void **unused)
{
    (void)unused;
    char text[TICKET_TEXT];
    struct ticket back;
    ticket_write(&(struct ticket){.account = 5, .epoch = 1, .expires_s = 9}, &one, text);
    for (size_t i = 0; i < TICKET_TEXT - 1; i++) {
        char was = text[i];
        text[i] = was == '0' ? '1' : '0';
        assert_false(ticket_read(&back, &one, text));
        text[i] = was;
    }
    assert_true(ticket_read(&back, &one, text));
    text[TICKET_TEXT - 2] = '\0';
    assert_false(ticket_read(&back, &one, text));
    assert_false(ticket_read(&back, &one, ""));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_read_back),
        cmocka_unit_test(another_key_does_not_open_it),
        cmocka_unit_test(no_digit_can_be_changed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}

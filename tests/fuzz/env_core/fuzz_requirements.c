/* Text that is taken has no option but a hash, no control character and no place, whatever way
 * an installer splits its lines. */
#include "proto/base/mem.h"
#include "runner/env/given_pins.h"
#include "runner/env/graph.h"
#include "runner/env/omitted.h"
#include "runner/env/pytest_bound.h"
#include "runner/env/requirements.h"

#include <assert.h>
#include <ctype.h>
#include <stdint.h>
#include <string.h>

#define GRAPH_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-. \n"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_line(char *line)
{
    assert(isalnum((unsigned char)*line) && strpbrk(line, "$\\`") == NULL);
    for (const char *at = line; *at != '\0'; at++)
        assert(*at >= ' ' && *at <= '~');
    size_t name = strcspn(line, "[ <>=!~");
    assert(memchr(line, '/', name) == NULL && memchr(line, '.', name) == NULL);
    size_t extras = strcspn(line, " <>=!~;");
    assert(memchr(line, '@', extras) == NULL);
    assert(strncmp(line + extras, " @", 2) != 0);
    char *save = NULL;
    for (char *word = strtok_r(line, " ", &save); word != NULL; word = strtok_r(NULL, " ", &save))
        assert(*word != '#' && (*word != '-' || strncmp(word, "--hash=sha", 10) == 0));
}

/* The second half of the text says which of its lines to leave out. */
static void leave_out(const char *text)
{
    struct omitted_lists wanted = {text, text};
    owned_buf requirements = BUF_INIT;
    owned_buf constraints = BUF_INIT;
    owned_buf notes = BUF_INIT;
    owned_buf lines = BUF_INIT;
    omitted_apply(wanted, text + strlen(text) / 2, &requirements, &constraints, &notes);
    omitted_find(wanted, (struct omitted_lists){buf_str(&requirements), buf_str(&constraints)},
                 &lines);
    assert(lines.len == 0 || notes.len > 0);
}

/* The second half is the instructor's list. The lists are checked only afterwards. */
static void join_with_given(const char *text, const char *pins)
{
    const char *given = text + strlen(text) / 2;
    owned_given_join joined = {0};
    const struct given_set set = {{given, given, given}, pins, given, given, given};
    given_set_join(&set, (struct given_lists){text, text, text}, &joined);
    given_set_note_moves(pins, pins, &joined.notes);
    assert(requirements_pins_agree(buf_str(&joined.preferred), pins));

    owned_given_join pinned = {0};
    owned_buf graph = BUF_INIT;
    owned_buf counted = BUF_INIT;
    owned_buf held = BUF_INIT;
    graph_put_package("pytest", text, given, &graph);
    assert(strspn(buf_str(&graph), GRAPH_CHARS) == graph.len);
    const struct given_uses uses = {buf_str(&graph), text, given, buf_str(&joined.ignored)};
    (void)given_pins_join(&set, &(struct given_base){&joined, pins, given}, &uses, &pinned,
                          &counted, &held);
    assert(!requirements_have(buf_str(&counted), "pytest"));
    given_pins_note_ignored(&uses, pins, buf_str(&counted), given, &pinned.notes);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    owned_mem char *text = mem_strndup((const char *)data, size);
    struct err err = ERR_INIT;
    owned_buf pins = BUF_INIT;
    requirements_put_pins(text, &pins);
    join_with_given(text, buf_str(&pins));
    (void)pytest_bound_is_exceeded(text);
    assert(requirements_check(buf_str(&pins), &err) != ERR_UNPROCESSABLE);
    int rc = requirements_check(text, &err);
    assert(rc == 0 || (err.code == rc && err.text[0] != '\0'));
    if (rc != 0)
        return 0;
    leave_out(text);
    (void)requirements_have(text, "pytest");
    (void)requirements_is_met(text, text + strlen(text) / 2);
    (void)requirements_are_pins(text);
    (void)requirements_cover(text, text);
    char *save = NULL;
    char *line = strtok_r(text, "\n", &save);
    if (line != NULL && strcmp(line, "--pre") == 0)
        line = strtok_r(NULL, "\n", &save);
    for (; line != NULL; line = strtok_r(NULL, "\n", &save))
        check_line(line);
    return 0;
}

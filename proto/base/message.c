#include "proto/base/message.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

static const char *const codes[] = {
#define MESSAGE(name, code, meaning) [MESSAGE_##name] = (code),
#include "proto/base/messages.tbl"
#undef MESSAGE
};

static const bool is_caveat[countof(codes)] = {
#define MESSAGE(name, code, meaning)
#define CAVEAT(name, code, meaning) [MESSAGE_##name] = true,
#include "proto/base/messages.tbl"
#undef MESSAGE
};

/* The sentences that a release wrote without a code. They stay as they are when today's texts
 * change. */
static const struct sentence {
    enum message message;
    bool is_start; /* The text begins with the words; otherwise it contains them. */
    const char *words;
} released[] = {
    {MESSAGE_NO_TESTS, true, "no tests found"},
    {MESSAGE_AS_OF, true, "packages as of "},
    {MESSAGE_SERVICE, true, "the service "},
    {MESSAGE_LEFT_TO_CALLER, true, "tests left to the caller's machine"},
    {MESSAGE_NOT_IMPORTED, false, ": not imported, because "},
    {MESSAGE_NO_PYTHON, true, "contains no Python files"},
    {MESSAGE_URL_OF_FILE, true, "the URL is that of a file; "},
    {MESSAGE_MIGRATION, true, "migrate: pytest-django "},
    {MESSAGE_OLD_ORDER, false, " runs a release before 0.3.0, so a network partition may change"},
    {MESSAGE_VERSIONS_LOST, true, "the earlier versions of its packages could not be kept"},
    {MESSAGE_NO_EFFECT, false, " has no effect: a rerun keeps the earlier value"},
    {MESSAGE_PARTIAL_CREDIT, true, "did not earn all its points"},
    {MESSAGE_PARTIAL_CREDIT, true, "points were deducted"},
    {MESSAGE_KNOWN_CAUSE, false, " installs it"},
    {MESSAGE_KNOWN_CAUSE, false, "; the environment variable"},
    {MESSAGE_KNOWN_CAUSE, false, "; no server runs on port "},
    {MESSAGE_KNOWN_CAUSE, false, " was reached (--module-"},
    {MESSAGE_KNOWN_CAUSE, false, " seems to be generated"},
    {MESSAGE_KNOWN_CAUSE, false, "; it is in "},
    {MESSAGE_KNOWN_CAUSE, false, " lists its package"},
    {MESSAGE_KNOWN_CAUSE, false, " waits for input"},
    {MESSAGE_KNOWN_CAUSE, false, " lacks the standard module"},
};

/* Returns the position of the sentence's words in `text`, or NULL. */
static const char *find_sentence(const struct sentence *sentence, const char *text)
{
    const char *at = text ? strstr(text, sentence->words) : NULL;
    return sentence->is_start && at != text ? NULL : at;
}

const char *message_code(enum message message)
{
    assert(message < countof(codes));
    return codes[message];
}

bool message_is_caveat(enum message message)
{
    assert(message < countof(is_caveat));
    return is_caveat[message];
}

enum message message_identify(const char *code, const char *text)
{
    if (code && *code) {
        for (size_t i = MESSAGE_NONE + 1; i < countof(codes); i++)
            if (strcmp(codes[i], code) == 0)
                return (enum message)i;
        return MESSAGE_NONE;
    }
    for (size_t i = 0; i < countof(released); i++)
        if (find_sentence(&released[i], text))
            return released[i].message;
    return MESSAGE_NONE;
}

/* The argument of a released sentence is the start of its line. */
static char *find_released(enum message message, const char *text)
{
    for (size_t i = 0; i < countof(released); i++) {
        const char *end = released[i].message == message ? find_sentence(&released[i], text) : NULL;
        if (!end)
            continue;
        const char *start = end;
        while (start > text && start[-1] != '\n')
            start--;
        return mem_strndup(start, (size_t)(end - start));
    }
    return NULL;
}

char *message_find(enum message message, const char *lines, const char *text)
{
    assert(message != MESSAGE_NONE);
    if (!lines)
        return find_released(message, text);
    const char *code = message_code(message);
    size_t len = strlen(code);
    for (const char *at = lines; *at; at += *at == '\n') {
        size_t line_len = strcspn(at, "\n");
        if (strncmp(at, code, len) == 0 && at[len] == ' ')
            return mem_strndup(at + len + 1, line_len - len - 1);
        at += line_len;
    }
    return NULL;
}

enum message message_of_note(const char *lines, const char *note)
{
    for (size_t i = MESSAGE_NONE + 1; lines && i < countof(codes); i++) {
        owned_mem char *argument = message_find((enum message)i, lines, NULL);
        if (argument && strcmp(argument, note) == 0)
            return (enum message)i;
    }
    return message_identify(NULL, note) == MESSAGE_MIGRATION ? MESSAGE_MIGRATION : MESSAGE_NONE;
}

/* Describes disturbances, in which load on the machine may have made a test fail. Whether a failure
 * can depend on load is guessed from words in its text, including the parts of CamelCase names. */
#include "runner/job/disturbance.h"

#include "proto/base/mem.h"

#include <assert.h>
#include <ctype.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

void disturbance_add(struct disturbance *self, struct disturbance other)
{
    if (other.kind > self->kind)
        *self = other;
}

static bool starts_with_any_case(const char *text, const char *start)
{
    return strncasecmp(text, start, strlen(start)) == 0;
}

static bool is_about_time(const char *word)
{
    static const char *const starts[] = {
        "time",    "timing",  "clock",  "perf_counter", "monotonic", "elapsed",    "duration",
        "seconds", "took",    "slow",   "deadline",     "sleep",     "wait",       "poll",
        "alarm",   "sigalrm", "thread", "async",        "socket",    "connection", "queue.empty"};
    for (size_t i = 0; i < countof(starts); i++)
        if (starts_with_any_case(word, starts[i]))
            return !starts_with_any_case(word, "timeout=") &&
                   !starts_with_any_case(word, "timeout(") && !starts_with_any_case(word, "times");
    return false;
}

bool disturbance_may_explain(const char *text)
{
    unsigned char before = ' ';
    for (const char *at = text; at && *at; before = (unsigned char)*at++) {
        unsigned char letter = (unsigned char)*at;
        bool begins_word = isalpha(before) ? islower(before) && isupper(letter) : isalpha(letter);
        if (begins_word && is_about_time(at))
            return true;
    }
    return false;
}

void disturbance_describe(struct disturbance self, char *out, size_t size)
{
    assert(size > 0 && self.kind != DISTURBANCE_NONE);
    snprintf(out, size, "%s for %u%% of the time %s",
             self.is_pause ? "the node was paused" : "other processes had the CPU",
             (unsigned)self.percent,
             self.kind < DISTURBANCE_LATE ? "of a failed test" : "before a timeout");
}

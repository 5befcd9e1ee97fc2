/* Parses the names that course platforms give to submitted files into the student (`who`), an id,
 * the time (`when`) and the original file name:
 *
 *     Moodle       Ana Silva_41234_assignsubmission_file_calc.py
 *     Canvas       silvaana_LATE_10231_884411_calc.py
 *     Blackboard   TP1_asilva_attempt_2026-11-02-10-11-12_calc.py
 *     Brightspace  12345-6789 - Ana Silva - Oct 3, 2025 1105 AM - calc.py */
#include "runner/intake/layout/layout_platform.h"

#include "proto/base/mem.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#define DIGITS "0123456789"

static struct platform_part make_part(const char *name, const char *from, const char *to)
{
    return (struct platform_part){(uint8_t)(from - name), (uint8_t)(to - from)};
}

static struct platform_part make_tail_part(const char *name, const char *from)
{
    return make_part(name, from, from + strlen(from));
}

static bool read_moodle(const char *name, struct platform_name *out)
{
    static const char infix[] = "_assignsubmission_";
    const char *at = strstr(name, infix);
    if (!at || at == name)
        return false;
    const char *id = at;
    while (id > name && id[-1] >= '0' && id[-1] <= '9')
        id--;
    bool has_id = id < at && id - name > 1 && id[-1] == '_';
    const char *kind = at + strlen(infix); /* file, onlinetext, … */
    const char *file = kind + strcspn(kind, "_");
    out->who = make_part(name, name, has_id ? id - 1 : at);
    out->id = has_id ? make_part(name, id, at) : out->id;
    out->file = make_tail_part(name, file + (*file == '_'));
    return true;
}

/* Returns the text after at least `digits_min` digits and an underscore, or NULL if there is
 * none. */
static const char *skip_number(const char *at, size_t digits_min)
{
    size_t len = strspn(at, DIGITS);
    return len >= digits_min && at[len] == '_' && at[len + 1] ? at + len + 1 : NULL;
}

static bool is_page(const char *file)
{
    return strcmp(file, "text.html") == 0 || strcmp(file, "link.html") == 0;
}

static const char *strip_late(const char *name, const char *end)
{
    static const char late[] = "_LATE";
    size_t len = strlen(late);
    return (size_t)(end - name) > len && strncasecmp(end - len, late, len) == 0 ? end - len : end;
}

/* An upload has two numbers, the student's and the file's; a text or a link has the first alone. */
static bool read_canvas(const char *name, struct platform_name *out)
{
    const char *start = strncmp(name, "LATE_anon_", 10) == 0 ? name + 5 : name;
    bool is_anonymous = strncmp(start, "anon_", 5) == 0;
    const char *from = is_anonymous ? strchr(start + 5, '_') : strchr(name + (*name != 0), '_');
    for (const char *at = from; at; at = strchr(at + 1, '_')) {
        const char *second = is_anonymous ? at + 1 : skip_number(at + 1, 1);
        const char *file = second ? skip_number(second, 3) : NULL;
        if (!file && second && is_page(second))
            file = second;
        if (!file)
            continue;
        out->who = make_part(name, start, is_anonymous ? at : strip_late(name, at));
        out->id = is_anonymous ? out->id : make_part(name, at + 1, second - 1);
        out->file = make_tail_part(name, file);
        out->is_late = start > name || start + out->who.len < at;
        return strspn(start, DIGITS) < out->who.len;
    }
    return false;
}

/* In `form`, '0' is a decimal digit and 'x' a hexadecimal one. */
static bool has_form(const char *text, const char *form)
{
    for (; *form; form++, text++) {
        unsigned char c = (unsigned char)*text;
        if (*form == '0' ? !isdigit(c) : *form == 'x' ? !isxdigit(c) : *text != *form)
            return false;
    }
    return true;
}

size_t platform_canvas_stem(const char *stem, size_t len)
{
    static const char *const forms[] = {"-0", "-00", "-xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"};
    for (size_t i = 0; i < countof(forms); i++) {
        size_t suffix = strlen(forms[i]);
        if (len > suffix && stem[len - suffix - 1] != '.' &&
            has_form(stem + len - suffix, forms[i]))
            return len - suffix;
    }
    return len;
}

static bool read_blackboard(const char *name, struct platform_name *out)
{
    static const char infix[] = "_attempt_";
    static const char form[] = "0000-00-00-00-00-00";
    const char *at = strstr(name, infix);
    if (!at || at == name)
        return false;
    const char *when = at + strlen(infix);
    for (size_t i = 0; form[i]; i++) {
        bool is_digit = when[i] >= '0' && when[i] <= '9';
        if (form[i] == '0' ? !is_digit : when[i] != form[i])
            return false;
        out->when = is_digit ? out->when * 10 + (uint64_t)(when[i] - '0') : out->when;
    }
    const char *end = when + strlen(form);
    if (*end != '_' && *end != '\0' && strcmp(end, ".txt") != 0)
        return false;
    out->who = make_part(name, name, at);
    out->file = make_tail_part(name, *end == '_' ? end + 1 : end + strlen(end));
    return true;
}

/* Parses a date such as "Oct 3, 2025 1105 AM". A date in another language is recognised by its year
 * alone, and leaves `when` unchanged. */
static bool read_date(const char *text, size_t len, uint64_t *when)
{
    char copy[64];
    struct tm tm = {0};
    if (len >= sizeof copy)
        return false;
    memcpy(copy, text, len);
    copy[len] = '\0';
    const char *end = strptime(copy, "%b %d, %Y %I%M %p", &tm);
    if (end && *end == '\0') {
        *when =
            ((((uint64_t)tm.tm_year * 12 + (uint64_t)tm.tm_mon) * 31 + (uint64_t)tm.tm_mday) * 24 +
             (uint64_t)tm.tm_hour) *
                60 +
            (uint64_t)tm.tm_min;
        return true;
    }
    const char *year = strstr(copy, " 20");
    return year && strspn(year + 1, DIGITS) == 4 && (year[5] == ' ' || year[5] == ',');
}

static bool read_brightspace(const char *name, struct platform_name *out)
{
    static const char separator[] = " - ";
    size_t first = strspn(name, DIGITS);
    size_t second = first > 0 && name[first] == '-' ? strspn(name + first + 1, DIGITS) : 0;
    const char *student = name + first + 1 + second;
    if (second == 0 || strncmp(student, separator, 3) != 0)
        return false;
    out->id = make_part(name, name, student);
    student += 3;
    for (const char *at = strstr(student, separator); at; at = strstr(at + 3, separator)) {
        const char *date = at + 3;
        const char *end = strstr(date, separator);
        size_t len = end ? (size_t)(end - date) : strlen(date);
        if (at == student || !read_date(date, len, &out->when))
            continue;
        out->who = make_part(name, student, at);
        out->file = make_tail_part(name, end ? end + 3 : date + len);
        return true;
    }
    return false;
}

static const struct {
    const char *title;
    const char *key;
    bool (*read)(const char *name, struct platform_name *out);
} platforms[] = {
    [PLATFORM_NONE] = {"", "", NULL},
    [PLATFORM_MOODLE] = {"Moodle", "moodle", read_moodle},
    [PLATFORM_CANVAS] = {"Canvas", "canvas", read_canvas},
    [PLATFORM_BLACKBOARD] = {"Blackboard", "blackboard", read_blackboard},
    [PLATFORM_BRIGHTSPACE] = {"Brightspace", "brightspace", read_brightspace},
    [PLATFORM_GRADESCOPE] = {"Gradescope", "gradescope", NULL},
};

/* The student and the file name become path segments. Neither may be "." or "..", and the student's
 * folder must not be hidden. */
static bool is_safe_in_path(const char *name, const struct platform_name *read)
{
    return read->who.len > 0 && name[read->who.at] != '.' &&
           strcmp(name + read->file.at, ".") != 0 && strcmp(name + read->file.at, "..") != 0;
}

/* Canvas's names are the least distinctive, so it is tried last. */
bool platform_read(const char *name, struct platform_name *out)
{
    static const uint8_t order[] = {PLATFORM_MOODLE, PLATFORM_BLACKBOARD, PLATFORM_BRIGHTSPACE,
                                    PLATFORM_CANVAS};
    for (size_t i = 0; strlen(name) <= UINT8_MAX && i < sizeof order; i++) {
        *out = (struct platform_name){.platform = order[i]};
        if (platforms[order[i]].read(name, out) && is_safe_in_path(name, out))
            return true;
    }
    *out = (struct platform_name){0};
    return false;
}

const char *platform_title(enum platform platform) { return platforms[platform].title; }

const char *platform_key(enum platform platform) { return platforms[platform].key; }

enum platform platform_of_key(const char *key)
{
    for (size_t i = 0; i < countof(platforms); i++)
        if (strcmp(platforms[i].key, key) == 0)
            return (enum platform)i;
    return PLATFORM_NONE;
}

struct platform_part platform_user(const char *name, const struct platform_name *read)
{
    const char *id = name + read->id.at;
    return read->platform == PLATFORM_BRIGHTSPACE ? make_part(name, id, id + strspn(id, DIGITS))
                                                  : read->id;
}

#include "proto/base/setting.h"

#include "proto/base/buf.h"
#include "proto/base/mem.h"
#include "proto/base/opt.h"
#include "proto/base/saved.h"

#include <assert.h>
#include <ctype.h>
#include <string.h>
#include <strings.h>
#include <time.h>

static const char source_letters[SETTING_SOURCES + 1] = "-FEPIR";

/* The KEYS of runner/formats, each between spaces. A test compares the two lists. */
static const char format_keys[] = " assignment classroom compare conceal doctest_flags doctests "
                                  "gradescope ignore_case maximum pairs program tolerance ";

static const struct row {
    const char *key;
    enum setting_type type;
    uint32_t max;
    const char *const *choices; /* ends with NULL */
    const char *fallback;
    const char *sources[SETTING_MODES];
} rows[] = {
#define TYPE_CHOICE(...)                                                                           \
    TYPE_CHOICE, .choices = (const char *const[]) { __VA_ARGS__, NULL }
#define TYPE_NUMBER(max_) TYPE_NUMBER, .max = (max_)
#define SETTING(name, key_, type_, fallback_, in_project, in_class, in_mirror, ...)                \
    {.key = (key_),                                                                                \
     .type = TYPE_##type_,                                                                         \
     .fallback = (fallback_),                                                                      \
     .sources = {in_project, in_class, in_mirror}},
#include "proto/base/settings.tbl"
#undef SETTING
#undef TYPE_NUMBER
#undef TYPE_CHOICE
};

/* Returns an owned copy without the surrounding whitespace and quotes. */
static char *unquote(const char *text)
{
    size_t len = strlen(text);
    saved_unquote(&text, &len);
    saved_trim(&text, &len);
    return mem_strndup(text, len);
}

/* ---- the table ------------------------------------------------------------------------------- */

enum setting setting_find(const char *section, const char *key)
{
    bool is_key = *section == '\0' || strcasecmp(section, "testmesh") == 0;
    owned_mem char *name = is_key ? mem_strdup(key) : mem_printf("[%s]", section);
    for (enum setting setting = 0; setting < SETTING_COUNT; setting++)
        if (strcasecmp(rows[setting].key, name) == 0 &&
            is_key == (rows[setting].type != TYPE_SECTION))
            return setting;
    return is_key ? SETTING_UNKNOWN_KEY : SETTING_UNKNOWN_SECTION;
}

const char *setting_key(enum setting setting)
{
    assert(setting < SETTING_COUNT);
    return rows[setting].key;
}

enum setting_type setting_type(enum setting setting)
{
    return setting < SETTING_COUNT ? rows[setting].type : TYPE_TEXT;
}

static bool has_effect(enum setting setting, enum setting_source source, enum setting_mode mode)
{
    return strchr(rows[setting].sources[mode], source_letters[source]) != NULL;
}

bool setting_has_source(enum setting setting, enum setting_source source)
{
    for (enum setting_mode mode = 0; setting < SETTING_COUNT && mode < SETTING_MODES; mode++)
        if (has_effect(setting, source, mode))
            return true;
    return false;
}

bool setting_is_format_key(const char *name)
{
    owned_mem char *word = mem_printf(" %s ", name);
    return !strchr(name, ' ') && strcasestr(format_keys, word);
}

char *setting_explain_unknown(const char *name, bool is_section)
{
    owned_buf known = BUF_INIT;
    for (size_t i = 0; i < countof(rows); i++)
        if ((rows[i].type == TYPE_SECTION) == is_section)
            buf_printf(&known, "%.*s ", (int)strcspn(rows[i].key + is_section, "]"),
                       rows[i].key + is_section);
    buf_puts(&known, is_section ? "testmesh" : format_keys);
    owned_mem char *word = mem_strdup(name);
    for (char *at = word; *at != '\0'; at++)
        *at = (char)tolower((unsigned char)*at);
    size_t len = 0;
    const char *nearest = opt_nearest(word, buf_str(&known), &len);
    if (is_section && nearest)
        return mem_printf("unknown section [%.100s]; did you mean [%.*s]?", name, (int)len,
                          nearest);
    if (is_section)
        return mem_printf("unknown section [%.100s]; the sections are [testmesh] and [env], and "
                          "for instructors [points] and [hidden]",
                          name);
    if (!nearest)
        return mem_printf("unknown key \"%.100s\"", name);
    return mem_printf("unknown key \"%.100s\"; did you mean \"%.*s\"?", name, (int)len, nearest);
}

char *setting_explain_variable(const char *name)
{
    enum setting setting = setting_find("", name);
    if (setting >= SETTING_COUNT || strcmp(rows[setting].key, name) != 0)
        return NULL;
    return mem_printf("%s is in [env], so it is a variable; the setting belongs in [testmesh]",
                      name);
}

/* ---- values ---------------------------------------------------------------------------------- */

bool setting_read_date(const char *text, char out[static SETTING_DATE_TEXT])
{
    static const char *const formats[] = {"%Y-%m-%d", "%Y/%m/%d", "%Y.%m.%d"};
    owned_mem char *word = unquote(text);
    if (strcasecmp(word, "none") == 0) {
        memcpy(out, "none", sizeof "none");
        return true;
    }
    for (size_t i = 0; i < countof(formats); i++) {
        struct tm date = {0};
        const char *rest = strptime(word, formats[i], &date);
        int day = date.tm_mday; /* timegm() moves 30 February into March */
        if (rest && *rest == '\0' && timegm(&date) >= 0 && date.tm_mday == day)
            return strftime(out, SETTING_DATE_TEXT, "%Y-%m-%d", &date) > 0;
    }
    return false;
}

static bool is_name(const char *word)
{
    while (isalnum((unsigned char)*word) || (*word != '\0' && strchr("_.-", *word)))
        word++;
    return *word == '\0';
}

static bool read_word(const struct row *row, const char *word, uint64_t *number)
{
    bool is_yes = false;
    int64_t count = 0;
    switch (row->type) {
    case TYPE_NAME:
        return is_name(word);
    case TYPE_DATE:
        return setting_read_date(word, (char[SETTING_DATE_TEXT]){0});
    case TYPE_BOOL:
        if (!opt_read_bool(word, &is_yes))
            return false;
        *number = is_yes;
        return true;
    case TYPE_CHOICE:
        while (row->choices[*number] && strcasecmp(row->choices[*number], word) != 0)
            ++*number;
        return row->choices[*number] != NULL;
    case TYPE_NUMBER:
        *number = opt_read_int(word, &count) ? (uint64_t)count : 0;
        return *number >= 1 && *number <= row->max;
    case TYPE_DURATION:
        return strcasecmp(word, "none") == 0 ||
               (opt_read_duration_ms(word, number) && *number <= SETTING_DURATION_MAX_MS);
    case TYPE_TEXT:
    case TYPE_COMMAND:
    case TYPE_PACKAGES:
    case TYPE_SECTION:
        break;
    }
    return true;
}

bool setting_parse(enum setting setting, const char *text, struct setting_value *out)
{
    assert(setting < SETTING_COUNT);
    owned_mem char *word = unquote(text);
    uint64_t number = 0;
    *out = (struct setting_value){0};
    if (*word == '\0' && rows[setting].type != TYPE_COMMAND &&
        setting_has_source(setting, FROM_PROJECT))
        return true;
    if (!read_word(&rows[setting], word, &number))
        return false;
    *out = (struct setting_value){.is_set = true, .number = (uint32_t)number, .text = text};
    return true;
}

const char *setting_word(enum setting setting, uint32_t number)
{
    if (setting_type(setting) == TYPE_BOOL)
        return number ? "yes" : "no";
    assert(setting_type(setting) == TYPE_CHOICE);
    return rows[setting].choices[number];
}

char *setting_explain_invalid(enum setting setting, const char *text)
{
    static const char *const advice[] = {[TYPE_NAME] = "one name, or none",
                                         [TYPE_DATE] = "a date such as 2020-08-07",
                                         [TYPE_BOOL] = "yes or no",
                                         [TYPE_CHOICE] = "",
                                         [TYPE_NUMBER] = "a whole number from 1 to ",
                                         [TYPE_DURATION] =
                                             "a time such as 10s or 2m, at most 24h, or none"};
    if (setting >= SETTING_COUNT || setting_parse(setting, text, &(struct setting_value){0}))
        return NULL;
    const struct row *row = &rows[setting];
    owned_mem char *word = unquote(text);
    struct buf why = BUF_INIT;
    if (*word == '\0')
        buf_printf(&why, "%s has no value", row->key);
    else
        buf_printf(&why, "%s = %.100s is not valid", row->key, word);
    buf_printf(&why, "; write %s", advice[row->type]);
    for (size_t i = 0; row->choices && row->choices[i]; i++)
        buf_printf(&why, "%s%s",
                   i == 0                ? ""
                   : row->choices[i + 1] ? ", "
                                         : " or ",
                   row->choices[i]);
    if (row->max > 0)
        buf_printf(&why, "%u", row->max);
    return buf_steal(&why);
}

/* ---- sources --------------------------------------------------------------------------------- */

void setting_offer(struct setting_sources *self, enum setting setting, enum setting_source source,
                   const char *text)
{
    struct setting_value value;
    if (text && setting_parse(setting, text, &value)) {
        value.origin = source;
        self->values[setting][source] = value;
    }
}

void setting_offer_number(struct setting_sources *self, enum setting setting,
                          enum setting_source source, uint32_t number)
{
    assert(setting_type(setting) >= TYPE_BOOL);
    self->values[setting][source] =
        (struct setting_value){.is_set = true, .origin = source, .number = number};
}

enum setting_source setting_offer_file(struct setting_sources *self, const json_t *file)
{
    enum setting_source source =
        json_in_bool(file, "is_given", false) ? FROM_INSTRUCTOR : FROM_PROJECT;
    const json_t *stated = json_object_get(file, "stated");
    for (enum setting setting = 0; setting < SETTING_COUNT; setting++)
        if (setting_has_source(setting, source)) /* the file's parser notes the others */
            setting_offer(self, setting, source, json_in_str(stated, rows[setting].key, NULL));
    return source;
}

struct setting_value setting_resolve(const struct setting_sources *self, enum setting setting)
{
    assert(setting < SETTING_COUNT);
    const struct setting_value *values = self->values[setting];
    for (const char *letter = rows[setting].sources[self->mode]; *letter != '\0'; letter++) {
        const struct setting_value *value =
            &values[strchr(source_letters, *letter) - source_letters];
        if (value->is_set)
            return *value;
    }
    struct setting_value fallback = values[FROM_DEFAULT];
    if (!fallback.is_set && rows[setting].fallback)
        (void)setting_parse(setting, rows[setting].fallback, &fallback);
    return fallback;
}

/* A value that asks for what happens anyway, such as `tox = none` in a class, is not in vain. */
static bool is_in_vain(const struct setting_sources *self, enum setting setting,
                       enum setting_source source)
{
    const struct setting_value *value = &self->values[setting][source];
    if (!value->is_set || has_effect(setting, source, self->mode))
        return false;
    struct setting_value resolved = setting_resolve(self, setting);
    if (!resolved.is_set && !value->text)
        return true;
    if (!resolved.is_set) {
        owned_mem char *word = unquote(value->text);
        return *word != '\0' && strcasecmp(word, "none") != 0;
    }
    /* The default limit is that of an instructor's tests. */
    if (resolved.origin == FROM_DEFAULT && setting == SETTING_TEST_TIMEOUT)
        return value->number > 0;
    return rows[setting].type >= TYPE_BOOL ? value->number != resolved.number
                                           : strcmp(value->text, resolved.text) != 0;
}

char *setting_explain_ignored(const struct setting_sources *self, enum setting_source source)
{
    static const char *const titles[SETTING_SOURCES] = {
        [FROM_PROJECT] = "the project's testmesh.ini",
        [FROM_INSTRUCTOR] = "the instructor's testmesh.ini",
        [FROM_REQUEST] = "options"};
    static const char *const reasons[] = {
        [IN_PROJECT] = "without an instructor's test modules",
        [IN_CLASS] = "when an instructor's tests run",
        [IN_MIRROR] = "in mirror mode, which takes Python and the packages from your environment"};
    assert(titles[source]);
    owned_buf keys = BUF_INIT;
    size_t count = 0;
    for (enum setting setting = 0; setting < SETTING_COUNT; setting++)
        if (is_in_vain(self, setting, source))
            buf_printf(&keys, "%s%s", count++ > 0 ? ", " : "", rows[setting].key);
    return count == 0 ? NULL
                      : mem_printf("%s: %s %s no effect %s", titles[source], buf_str(&keys),
                                   count == 1 ? "has" : "have", reasons[self->mode]);
}

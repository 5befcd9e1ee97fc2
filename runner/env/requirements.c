#include "runner/env/requirements.h"

#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <ctype.h>
#include <stdint.h>
#include <string.h>
#include <strings.h>

#define NAME_CHARS "abcdefghijklmnopqrstuvwxyz0123456789-"
#define DIGITS     "0123456789"
#define HEX        "0123456789abcdef"
#define INFO       ".dist-info"
#define WORD_CHARS NAME_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZ._"

struct line {
    const char *text;
    size_t len;
    size_t name_len;
};

/* Takes the next line off the text; false at its end. */
static bool next_line(const char **at, struct line *line)
{
    if (**at == '\0')
        return false;
    *line = (struct line){.text = *at, .len = strcspn(*at, "\n")};
    line->name_len = strspn(*at, NAME_CHARS);
    *at += line->len + ((*at)[line->len] == '\n');
    return true;
}

static bool begins(const struct line *line, size_t at, const char *words)
{
    return line->len - at >= strlen(words) && memcmp(line->text + at, words, strlen(words)) == 0;
}

/* An installer takes a word that begins with "-" for an option; a hash is the only one. */
static bool is_hash(const struct line *line, size_t at)
{
    static const char *const kinds[] = {" --hash=sha256:", " --hash=sha384:", " --hash=sha512:"};
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        if (!begins(line, at, kinds[i]))
            continue;
        size_t end = at + strlen(kinds[i]);
        end += strspn(line->text + end, HEX);
        return end == line->len || line->text[end] == ' ';
    }
    return false;
}

static bool is_plain(const struct line *line)
{
    size_t at = line->name_len;
    if (at == 0 || line->text[0] == '-')
        return false;
    if (at < line->len && line->text[at] == '[') {
        at += 1 + strspn(line->text + at + 1, NAME_CHARS ",");
        if (line->text[at++] != ']')
            return false;
    }
    if (at < line->len && strchr("<>=!~", line->text[at]) == NULL && !begins(line, at, " ; ") &&
        !begins(line, at, " --hash="))
        return false;
    for (; at < line->len; at++) {
        const char *c = line->text + at;
        if (*c < ' ' || *c > '~' || strchr("$\\`", *c) != NULL || begins(line, at, " #") ||
            (begins(line, at, " -") && !is_hash(line, at)))
            return false;
    }
    return true;
}

int requirements_check(const char *text, struct err *err)
{
    struct line line;
    if (strlen(text) > REQUIREMENTS_MAX_BYTES)
        return err_refuse(err, ERR_TOO_LARGE, "requirement-limit",
                          "the list of packages has more than 4 MiB");
    if (strncmp(text, REQUIREMENTS_PRE, strlen(REQUIREMENTS_PRE)) == 0)
        text += strlen(REQUIREMENTS_PRE);
    while (next_line(&text, &line)) {
        if (!is_plain(&line))
            return err_refuse(err, ERR_UNPROCESSABLE, "requirement-syntax",
                              "the list of packages has an unsupported line: %.*s",
                              line.len < 100 ? (int)line.len : 100, line.text);
    }
    return 0;
}

void requirements_put_name(const char *text, struct buf *out)
{
    const unsigned char *name = (const unsigned char *)text;
    for (size_t i = 0, len = strspn(text, WORD_CHARS); i < len; i++)
        if (isalnum(name[i]))
            buf_putc(out, (char)tolower(name[i]));
        else if (isalnum(name[i + 1]))
            buf_putc(out, '-');
}

bool requirements_name_same_package(const char *a, const char *b)
{
    owned_buf name_a = BUF_INIT;
    owned_buf name_b = BUF_INIT;
    requirements_put_name(a, &name_a);
    requirements_put_name(b, &name_b);
    return strcmp(buf_str(&name_a), buf_str(&name_b)) == 0;
}

void requirements_put_pins(const char *text, struct buf *out)
{
    for (struct line line; next_line(&text, &line);) {
        const unsigned char *name = (const unsigned char *)line.text;
        size_t len = strspn(line.text, WORD_CHARS);
        if (!isalnum(name[0]) || !begins(&line, len, "==") || !isdigit(name[len + 2]) ||
            len + 2 + strspn(line.text + len + 2, WORD_CHARS "+!") != line.len)
            continue;
        requirements_put_name(line.text, out);
        buf_append(out, line.text + len, line.len - len);
        buf_putc(out, '\n');
    }
}

bool requirements_pins_agree(const char *a, const char *b)
{
    if (strcmp(a, b) == 0)
        return true;
    owned_mem char *others = mem_printf("\n%s", b);
    for (struct line line; next_line(&a, &line);) {
        owned_mem char *name = mem_printf("\n%.*s==", (int)line.name_len, line.text);
        owned_mem char *pin = mem_printf("\n%.*s\n", (int)line.len, line.text);
        if (strstr(others, name) && !strstr(others, pin))
            return false;
    }
    return true;
}

bool requirements_is_name(const char *text)
{
    return *text != '\0' && *text != '-' && text[strspn(text, NAME_CHARS)] == '\0';
}

char *requirements_copy_name(const char *line)
{
    return mem_strndup(line, *line == '-' ? 0 : strcspn(line, "[<>=!~ "));
}

bool requirements_have(const char *text, const char *name)
{
    struct line line;
    while (next_line(&text, &line)) {
        if (line.name_len == strlen(name) && begins(&line, 0, name))
            return true;
    }
    return false;
}

/* The fields of a version (PEP 440), in the order in which they are compared. */
enum { EPOCH, RELEASE, PHASE = RELEASE + 16, PRE, POST, DEV, FIELD_COUNT };
enum { ONLY_DEV, ALPHA, BETA, CANDIDATE, FINAL }; /* the values of PHASE */

struct version {
    int64_t key[FIELD_COUNT]; /* POST is -1 and DEV is INT64_MAX if the text has none */
    size_t release_end;       /* the field after the last number of the release */
    const char *rest;         /* "", a local label such as "+cpu", ".*", or invalid text */
};

/* Leaves the digits that would overflow, which makes the version invalid. */
static int64_t take_number(const char **at)
{
    int64_t number = 0;
    while (isdigit((unsigned char)**at) && number < INT64_MAX / 10)
        number = number * 10 + (*(*at)++ - '0');
    return number;
}

static const char *skip_mark(const char *at) { return at + (*at && strchr("-_.", *at)); }

/* Takes a suffix such as "rc1" or "-post.2", whose word is among the `words`. */
static bool take_suffix(const char **at, const char *words, int64_t *number)
{
    for (size_t len; (len = strcspn(words, " ")) > 0; words += len + (words[len] == ' ')) {
        if (strncasecmp(skip_mark(*at), words, len) == 0) {
            *at = skip_mark(skip_mark(*at) + len);
            *number = take_number(at);
            return true;
        }
    }
    return false;
}

static struct version read_version(const char *at)
{
    struct version self = {.key = {[POST] = -1, [DEV] = INT64_MAX}, .release_end = RELEASE + 1};
    int64_t *key = self.key;
    at += *at == 'v' || *at == 'V';
    if (at[strspn(at, DIGITS)] == '!') {
        key[EPOCH] = take_number(&at);
        at++;
    }
    key[RELEASE] = take_number(&at);
    while (self.release_end < PHASE && *at == '.' && isdigit((unsigned char)at[1])) {
        at++;
        key[self.release_end++] = take_number(&at);
    }
    key[PHASE] = take_suffix(&at, "alpha a", &key[PRE])            ? ALPHA
                 : take_suffix(&at, "beta b", &key[PRE])           ? BETA
                 : take_suffix(&at, "preview pre rc c", &key[PRE]) ? CANDIDATE
                                                                   : FINAL;
    if (!take_suffix(&at, "post rev r", &key[POST]) && *at == '-' && strspn(at + 1, DIGITS)) {
        at++; /* "1.0-1" means 1.0.post1 */
        key[POST] = take_number(&at);
    }
    if (take_suffix(&at, "dev", &key[DEV]) && key[PHASE] == FINAL && key[POST] < 0)
        key[PHASE] = ONLY_DEV;
    self.rest = at;
    return self;
}

/* Compares the fields before `end`. */
static int compare_versions(const struct version *a, const struct version *b, size_t end)
{
    for (size_t i = 0; i < end; i++)
        if (a->key[i] != b->key[i])
            return a->key[i] < b->key[i] ? -1 : 1;
    return 0;
}

/* Compares local labels, in which case, the kind of separator and leading zeros do not matter. */
static bool is_same_label(const char *a, const char *b)
{
    for (size_t len; *a && *b; a += len, b += len) {
        size_t len_a = strcspn(++a, "-_."), len_b = strcspn(++b, "-_.");
        if (strspn(a, DIGITS) == len_a && strspn(b, DIGITS) == len_b) {
            a += strspn(a, "0");
            b += strspn(b, "0");
        }
        len = strcspn(a, "-_.");
        if (len != strcspn(b, "-_.") || strncasecmp(a, b, len) != 0)
            return false;
    }
    return *a == *b;
}

/* `clause` is an operator and a version, such as ">=1.2" or "==1.*". */
static bool meets_clause(const char *text, const char *clause)
{
    const char *bound = clause + strspn(clause, "<>=!~");
    bool is_same_text = strcasecmp(text, bound) == 0;
    struct version have = read_version(text), want = read_version(bound);
    bool is_prefix = strcmp(want.rest, ".*") == 0;
    if (str_starts_with(clause, "===") || bound == clause || (*have.rest && *have.rest != '+') ||
        (*want.rest && *want.rest != '+' && !is_prefix))
        return *clause == '=' && is_same_text;
    int order = compare_versions(&have, &want, is_prefix ? want.release_end : FIELD_COUNT);
    if (*clause == '=' || *clause == '!')
        return (order == 0 && (*want.rest != '+' || is_same_label(have.rest, want.rest))) ==
               (*clause == '=');
    if (*clause == '~')
        return order >= 0 && compare_versions(&have, &want, want.release_end - 1) == 0;
    if (clause[1] == '=')
        return *clause == '<' ? order <= 0 : order >= 0;
    bool is_dev = want.key[DEV] != INT64_MAX, is_post = want.key[POST] >= 0;
    if (*clause == '>') /* ">1" excludes 1.post1 */
        return compare_versions(&have, &want, is_dev || is_post ? FIELD_COUNT : POST) > 0;
    /* "<2" excludes 2rc1, and "<2.post1" excludes 2.post1.dev0. */
    size_t end = is_dev || want.key[PHASE] != FINAL ? FIELD_COUNT : is_post ? DEV : PHASE;
    return compare_versions(&have, &want, end) < 0;
}

bool requirements_is_met(const char *versions, const char *line)
{
    owned_mem char *name = requirements_copy_name(line);
    owned_mem char *clauses = mem_strndup(line + strlen(name), strcspn(line + strlen(name), " "));
    for (struct line pin; next_line(&versions, &pin);) {
        if (pin.name_len != strlen(name) || !begins(&pin, 0, name) || !begins(&pin, pin.name_len, "=="))
            continue;
        owned_mem char *version = mem_strndup(pin.text + pin.name_len + 2, pin.len - pin.name_len - 2);
        for (char *rest = clauses; rest;)
            if (!meets_clause(version, strsep(&rest, ",")))
                return false;
        return true;
    }
    return false;
}

bool requirements_have_only(const char *text, const char *name)
{
    for (struct line line; next_line(&text, &line);)
        if (line.text[0] != '-' && (line.name_len != strlen(name) || !begins(&line, 0, name)))
            return false;
    return true;
}

/* name[extras]==version, then " ; …" or " --hash…". */
static bool is_pin(const struct line *line)
{
    size_t at = line->name_len;
    if (line->text[at] == '[')
        at += strcspn(line->text + at, "]") + 1;
    if (!begins(line, at, "==") || begins(line, at, "==="))
        return false;
    size_t end = at + strcspn(line->text + at, " \n");
    return memchr(line->text + at, ',', end - at) == NULL &&
           memchr(line->text + at, '*', end - at) == NULL;
}

bool requirements_are_pins(const char *text)
{
    struct line line;
    bool is_any = *text != '\0';
    while (next_line(&text, &line)) {
        if (!is_pin(&line))
            return false;
    }
    return is_any;
}

bool requirements_are_exact(const char *text)
{
    return requirements_are_pins(text) && strpbrk(text, " [") == NULL;
}

/* Whether a line without a marker pins what has this name in any spelling (PEP 503). */
static bool is_forced(const char *text, const char *name, size_t len)
{
    struct line line;
    while (next_line(&text, &line)) {
        size_t at = 0;
        size_t i = 0;
        for (; i < len && at < line.name_len; i++, at++) {
            bool is_mark = strchr("-_.", name[i]) != NULL;
            while (is_mark && i + 1 < len && strchr("-_.", name[i + 1]) != NULL)
                i++;
            if (line.text[at] != (is_mark ? '-' : (char)tolower((unsigned char)name[i])))
                break;
        }
        if (i == len && at == line.name_len && is_pin(&line) &&
            memmem(line.text, line.len, " ; ", 3) == NULL)
            return true;
    }
    return false;
}

bool requirements_cover(const char *text, const char *installed)
{
    for (const char *at = installed; *at != '\0';) {
        size_t len = strcspn(at, "\n");
        const char *dash = memchr(at, '-', len);
        bool is_info =
            len > strlen(INFO) && memcmp(at + len - strlen(INFO), INFO, strlen(INFO)) == 0;
        if (dash == NULL || dash == at || !is_info || !is_forced(text, at, (size_t)(dash - at)))
            return false;
        at += len + (at[len] == '\n');
    }
    return true;
}

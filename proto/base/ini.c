/* Parses testmesh.ini line by line. An indented line may continue a value, so a key stays pending
 * until the next key, the next section or the end of the text; only then does the callback get its
 * row. The syntax depends on the key: ";" may begin a requirement's marker rather than a comment,
 * shell commands are kept verbatim, and names of tests may contain ":" and "#". */
#include "proto/base/ini.h"

#include "proto/base/buf.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/saved.h"

#include <assert.h>
#include <stdint.h>
#include <string.h>
#include <strings.h>

struct reader {
    ini_row_fn *fn;
    void *arg;
    struct err *err;
    bool is_lenient; /* mistakes become rows instead of errors */
    size_t value_max;
    const char *wanted_section; /* parsing stops with the result 1 at this section; or NULL */
    struct buf section;
    struct buf key;
    struct buf value;
    struct buf text;
    enum setting setting; /* of `key` */
    bool was_read[SETTING_COUNT];
    bool has_semicolon_comment;
    unsigned line;     /* the current line number */
    unsigned key_line; /* the line of the pending key; 0 if there is none */
    size_t key_indent;
    size_t empty_lines; /* since the last line of the value */
};

static int refuse_line(const struct reader *self, const char *why)
{
    if (!self->is_lenient)
        return err_set(self->err, ERR_INVALID, "line %u: %s", self->line, why);
    struct ini_row row = {"", "", why, why, .line = self->line, .setting = SETTING_MISTAKE};
    return self->fn(self->arg, &row, self->err);
}

static int refuse_value(const struct reader *self)
{
    owned_mem char *why =
        mem_printf("the value is too long: it may have %zu bytes", self->value_max);
    return refuse_line(self, why);
}

static bool is_blank(char c) { return c == ' ' || c == '\t'; }

static bool is_one_of(char c, const char *set) { return c != '\0' && strchr(set, c); }

static const char *skip_word(const char *text, const char *word)
{
    size_t len = strlen(word);
    return strncmp(text, word, len) == 0 ? text + len + strspn(text + len, " \t") : text;
}

/* Whether the rest of a line begins as an environment marker does (PEP 508): with a string, or with
 * a name and an operator. The name is not checked, so that a misspelt one is reported. */
static bool is_marker(const char *text)
{
    const char *name = text + strspn(text, " \t(");
    const char *next = name + strspn(name, "abcdefghijklmnopqrstuvwxyz_.");
    if (next == name)
        return is_one_of(*name, "\"'");
    next += strspn(next, " \t");
    const char *in = skip_word(next, "not"), *string = skip_word(in, "in");
    return is_one_of(*next, "<>=") || (is_one_of(*next, "!~") && next[1] == '=') ||
           (string > in && is_one_of(*string, "\"'"));
}

/* Returns the length of a value without its comment. A comment begins after whitespace, outside of
 * the quotes that the value starts with. With `has_markers`, `text` must extend to the end of its
 * line. */
static size_t length_before_comment(const char *text, size_t len, bool has_markers)
{
    size_t at = 0;
    while (at < len && is_blank(text[at]))
        at++;
    size_t quoted = saved_quoted_length(text + at, len - at);
    if (quoted == 0 && at < len && is_one_of(text[at], "\"'"))
        return len;
    for (at += quoted; at < len; at++)
        if (at > 0 && is_blank(text[at - 1]) &&
            (text[at] == '#' || (text[at] == ';' && !(has_markers && is_marker(text + at + 1)))))
            return at;
    return len;
}

static void append_unquoted(struct buf *to, const char *text, size_t len)
{
    saved_unquote(&text, &len);
    buf_append(to, text, len);
}

void ini_value(const char *text, size_t len, struct buf *out)
{
    saved_trim(&text, &len);
    if (len > 0 && !is_one_of(text[0], "#;"))
        append_unquoted(out, text, length_before_comment(text, len, false));
}

static bool is_quoted(const char *text, size_t len)
{
    saved_trim(&text, &len);
    return saved_quoted_length(text, len) == len;
}

/* Appends the rest of a line to the value of the pending key. */
static void parse_value(struct reader *self, const char *text, size_t len)
{
    assert(self->key_line > 0);
    enum setting_type type = setting_type(self->setting);
    size_t kept = length_before_comment(text, len, type == TYPE_PACKAGES);
    bool is_verbatim = type == TYPE_COMMAND && !is_quoted(text, kept);
    if (is_verbatim) /* the shell reads its quotes, "#" and ";" */
        kept = len;
    self->has_semicolon_comment |= kept < len && text[kept] == ';';
    self->empty_lines = 0;
    saved_trim(&text, &kept);
    buf_append(&self->text, text, kept);
    if (!is_verbatim)
        saved_unquote(&text, &kept);
    buf_append(&self->value, text, kept);
}

/* Passes the pending key, if any, to the callback. */
static int emit_row(struct reader *self)
{
    if (self->key_line == 0)
        return 0;
    bool is_key = self->setting < SETTING_COUNT && setting_type(self->setting) != TYPE_SECTION;
    struct ini_row row = {.section = buf_str(&self->section),
                          .key = buf_str(&self->key),
                          .value = buf_str(&self->value),
                          .text = buf_str(&self->text),
                          .line = self->key_line,
                          .setting = self->setting,
                          .is_repeated = is_key && self->was_read[self->setting],
                          .has_semicolon_comment = self->has_semicolon_comment};
    if (is_key)
        self->was_read[self->setting] = true;
    self->key_line = 0;
    return row.setting == SETTING_UNKNOWN_SECTION ? 0 : self->fn(self->arg, &row, self->err);
}

static int parse_section(struct reader *self, const char *text, size_t len)
{
    const char *end = memchr(text, ']', len);
    if (!end)
        return refuse_line(self, "a section's name ends with ]");
    if ((size_t)(end - text) > INI_NAME_MAX)
        return refuse_line(self, "the section's name has more than 1024 bytes");
    buf_clear(&self->section);
    append_unquoted(&self->section, text + 1, (size_t)(end - text) - 1);
    const char *name = buf_str(&self->section);
    if (self->wanted_section)
        return strcasecmp(name, self->wanted_section) == 0;
    struct ini_row row = {name, "", "", "", .line = self->line, .setting = setting_find(name, "")};
    return row.setting == SETTING_UNKNOWN_SECTION ? self->fn(self->arg, &row, self->err) : 0;
}

/* A key ends at the first "=" or colon, or at a comment. The name of a test may contain colons and
 * "#", so there an "=" wins. Only in [env] does a double colon end a key: "DISPLAY::0". */
static size_t key_length(const char *text, size_t len, enum setting section)
{
    bool is_test = section == SETTING_POINTS || section == SETTING_HIDDEN;
    const char *equals = memchr(text, '=', len);
    size_t end = equals ? (size_t)(equals - text) : len;
    if (is_test && equals)
        return end;
    if (!is_test)
        end = length_before_comment(text, end, false);
    for (size_t i = 1; i < end; i++)
        if (text[i] == ':' &&
            (section == SETTING_ENV || (text[i - 1] != ':' && text[i + 1] != ':')))
            return i;
    return end;
}

static void append_key(struct buf *to, const char *text, size_t len, enum setting section)
{
    saved_unquote(&text, &len);
    if (section == SETTING_ENV) {
        saved_trim(&text, &len);
        size_t prefix = (size_t)(skip_word(text, "export") - text);
        if (prefix > strlen("export") && prefix < len) {
            text += prefix;
            len -= prefix;
        }
    }
    buf_append(to, text, len);
}

static int parse_key(struct reader *self, const char *text, size_t len, size_t indent)
{
    assert(self->key_line == 0 && len > 0);
    enum setting section = setting_find(buf_str(&self->section), "");
    size_t key_len = key_length(text, len, section);
    if (key_len > INI_NAME_MAX)
        return refuse_line(self, "the line is too long: a key may have 1024 bytes");
    if (len - key_len > self->value_max)
        return refuse_value(self);
    buf_clear(&self->key);
    buf_clear(&self->value);
    buf_clear(&self->text);
    append_key(&self->key, text, key_len, section);
    if (self->key.len == 0)
        return refuse_line(self, "the value has no key");
    self->setting = setting_find(buf_str(&self->section), buf_str(&self->key));
    self->has_semicolon_comment = false;
    self->key_line = self->line;
    self->key_indent = indent;
    size_t start = key_len < len && is_one_of(text[key_len], "=:") ? key_len + 1 : len;
    parse_value(self, text + start, len - start);
    return 0;
}

static int parse_line(struct reader *self, const char *line, size_t len)
{
    size_t indent = strspn(line, " \t");
    const char *text = line;
    saved_trim(&text, &len);
    self->empty_lines += len == 0;
    if (len == 0 || text[0] == '#' || text[0] == ';')
        return 0;
    if (self->key_line > 0 && indent > self->key_indent) {
        if (self->value.len + len > self->value_max)
            return refuse_value(self);
        buf_putc(&self->value, '\n');
        for (size_t i = 0; i <= self->empty_lines; i++)
            buf_putc(&self->text, '\n');
        parse_value(self, text, len);
        return 0;
    }
    int rc = emit_row(self);
    if (rc)
        return rc;
    if (text[0] == '[')
        return parse_section(self, text, len);
    return parse_key(self, text, len, indent);
}

static int read_lines(struct reader self, const char *text)
{
    int rc = 0;
    while (*text && !rc) {
        size_t len = strcspn(text, "\n");
        self.line++;
        rc = parse_line(&self, text, len);
        text += len + (text[len] == '\n');
    }
    if (!rc)
        rc = emit_row(&self);
    buf_fini(&self.section);
    buf_fini(&self.key);
    buf_fini(&self.value);
    buf_fini(&self.text);
    return rc;
}

int ini_read(const char *text, ini_row_fn *fn, void *arg, struct err *err)
{
    return read_lines((struct reader){fn, arg, err, .value_max = INI_VALUE_MAX}, text);
}

void ini_read_all(const char *text, ini_row_fn *fn, void *arg)
{
    int rc = read_lines((struct reader){fn, arg, .is_lenient = true, .value_max = SIZE_MAX}, text);
    assert(rc == 0);
}

static int skip_row(void *arg, const struct ini_row *row, struct err *err)
{
    (void)arg;
    (void)row;
    (void)err;
    return 0;
}

bool ini_has_section(const char *text, const char *name)
{
    struct reader reader = {skip_row, .is_lenient = true, .value_max = SIZE_MAX,
                            .wanted_section = name};
    return read_lines(reader, text) != 0;
}

bool ini_is_garbled(const struct ini_row *row)
{
    return saved_is_garbled(row->key) || saved_is_garbled(row->value);
}

char *ini_explain_mistake(const struct ini_row *row)
{
    if (row->setting == SETTING_MISTAKE)
        return mem_strdup(row->value);
    if (ini_is_garbled(row))
        return mem_strdup(INI_GARBLED);
    if (row->setting == SETTING_UNKNOWN_SECTION)
        return setting_explain_unknown(row->section, true);
    if (row->setting == SETTING_UNKNOWN_KEY && !setting_is_format_key(row->key))
        return setting_explain_unknown(row->key, false);
    return setting_explain_invalid(row->setting, row->text);
}

void ini_put_row(struct json_out *json, const struct ini_row *row)
{
    if (row->setting == SETTING_MISTAKE || row->setting == SETTING_UNKNOWN_SECTION)
        return;
    const char *title =
        setting_type(row->setting) == TYPE_SECTION ? setting_key(row->setting) : "[testmesh]";
    owned_mem char *section = mem_strndup(title + 1, strlen(title) - 2);
    owned_mem char *mistake = setting_explain_invalid(row->setting, row->text);
    char date[SETTING_DATE_TEXT];
    bool is_date = setting_type(row->setting) == TYPE_DATE && setting_read_date(row->text, date);
    json_out_open_array(json);
    json_out_str(json, section);
    json_out_str(json, row->key);
    json_out_str(json, is_date ? date : row->value);
    json_out_uint(json, row->line);
    json_out_str(json, row->text);
    json_out_str(json, mistake);
    json_out_bool(json, setting_has_source(row->setting, FROM_PROJECT));
    json_out_close_array(json);
}

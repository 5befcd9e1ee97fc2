/* Builds and caches the compact results of modules.
 *
 * The cache approximates LRU with two generations, each with half of the memory. An entry that is
 * added or used goes to the new generation. When that is full, the old generation is dropped and
 * the new one becomes the old. Entries are reference-counted, so eviction never frees cells in
 * use. */
#include "node/marks/cells.h"

#include "node/marks/case_credit.h"
#include "node/marks/case_text.h"
#include "node/marks/plain.h"
#include "proto/base/array.h"
#include "proto/base/buf.h"
#include "proto/base/byid.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "proto/base/utf8.h"

#include <ctype.h>
#include <string.h>

static const struct {
    const char *outcome;
    char letter;
} letters[] = {{"passed", '.'},  {"failed", 'F'},  {"error", 'E'},
               {"skipped", 's'}, {"xfailed", 'x'}, {"xpassed", 'X'}};

char cell_letter(const char *outcome)
{
    for (size_t i = 0; i < countof(letters); i++)
        if (strcmp(letters[i].outcome, outcome) == 0)
            return letters[i].letter;
    return CELL_NONE;
}

const char *cell_outcome(char letter)
{
    for (size_t i = 0; i < countof(letters); i++)
        if (letters[i].letter == letter)
            return letters[i].outcome;
    return "";
}

bool cell_is_bad(char letter) { return letter == 'F' || letter == 'E'; }

bool cell_is_skip(char letter) { return letter == 's' || letter == 'x'; }

const char *cells_message(const struct cells *self, uint32_t test)
{
    size_t low = 0, high = self->message_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (self->messages[middle].test < test)
            low = middle + 1;
        else
            high = middle;
    }
    return low < self->message_count && self->messages[low].test == test ? self->messages[low].text
                                                                         : NULL;
}

/* ---- a list ---------------------------------------------------------------------------------- */

struct cells_builder {
    struct buf names; /* each ends with a zero byte */
    struct buf letters;
    struct cells_message *messages;
    size_t message_count;
    size_t message_capacity;
    struct cells_format_info *format_info;
    size_t format_info_count;
    size_t format_info_capacity;
    size_t message_bytes; /* the memory of the messages and of the formats' data */
};

struct cells_builder *cells_builder_new(void) { return mem_new(sizeof(struct cells_builder)); }

static void free_messages(struct cells_message *messages, size_t count)
{
    for (size_t i = 0; i < count; i++)
        free(messages[i].text);
    free(messages);
}

static void free_format_info(struct cells_format_info *format_info, size_t count)
{
    for (size_t i = 0; i < count; i++)
        free(format_info[i].title);
    free(format_info);
}

void cells_builder_free(struct cells_builder *self)
{
    free_format_info(self->format_info, self->format_info_count);
    buf_fini(&self->names);
    buf_fini(&self->letters);
    free_messages(self->messages, self->message_count);
    free(self);
}

/* Returns an owned, truncated copy of a message without addresses such as that in "<Ring object at
 * 0x7f614bd3a520>", which differ from run to run. */
static char *strip_addresses(const char *text)
{
    static const char mark[] = " at 0x";
    owned_buf out = BUF_INIT;
    owned_mem char *plain = plain_text(text);
    utf8_repair(plain, strlen(plain), CELL_MESSAGE_MAX, &out);
    size_t to = 0;
    for (size_t from = 0; from < out.len;) {
        size_t digits = from + strlen(mark);
        if (str_starts_with(out.data + from, mark) && isxdigit((unsigned char)out.data[digits])) {
            from = digits;
            while (isxdigit((unsigned char)out.data[from]))
                from++;
        } else {
            out.data[to++] = out.data[from++];
        }
    }
    return mem_strndup(buf_str(&out), to);
}

static void add_format_info(struct cells_builder *self, const json_t *test, const char *name)
{
    const char *parts = strstr(name, "::");
    const struct cells_format_info format_info = {
        (uint32_t)self->letters.len, case_credit_read(test),
        case_credit_title(test, parts ? parts + 2 : name)};
    if (!format_info.credit.is_reported && format_info.credit.visibility == VISIBILITY_ALL &&
        !format_info.title)
        return;
    array_append(self->format_info, self->format_info_count, self->format_info_capacity,
                 format_info);
    self->message_bytes += sizeof format_info + (format_info.title ? strlen(format_info.title) : 0);
}

void cells_builder_line(struct cells_builder *self, const char *line, size_t len)
{
    owned_json *test = json_in_parse(line, len, NULL);
    const char *name = json_in_str(test, "test", NULL);
    if (!name)
        return;
    char letter = cell_letter(json_in_str(test, "outcome", ""));
    const char *message =
        json_in_str(test, case_text_is_in_output(test) ? "stdout" : "message", NULL);
    if ((cell_is_bad(letter) || cell_is_skip(letter)) && message && *message) {
        self->messages = mem_grow(self->messages, &self->message_capacity, self->message_count + 1,
                                  sizeof *self->messages);
        struct cells_message *to = &self->messages[self->message_count++];
        *to = (struct cells_message){(uint32_t)self->letters.len, strip_addresses(message)};
        self->message_bytes += sizeof *to + strlen(to->text);
    }
    add_format_info(self, test, name);
    buf_append(&self->names, name, strlen(name) + 1);
    buf_putc(&self->letters, letter);
}

/* ---- the cache ------------------------------------------------------------------------------- */

/* One half of the cache. Its items are sorted by id. */
struct generation {
    struct cells **items;
    size_t count;
    size_t capacity;
    size_t bytes;
};

struct cells_cache {
    struct generation new, old;
    size_t generation_bytes;
    struct cells_names **names;
    size_t name_count;
    size_t name_capacity;
};

struct cells_cache *cells_cache_new(size_t bytes_max)
{
    struct cells_cache *self = mem_new(sizeof *self);
    self->generation_bytes = bytes_max / 2;
    return self;
}

static void release_names(struct cells_cache *self, struct cells_names *names)
{
    if (--names->ref_count > 0)
        return;
    byid_remove(self->names, &self->name_count, names->id);
    free(names->items);
    free(names->text);
    free(names);
}

void cells_release(struct cells_cache *self, const struct cells *held)
{
    struct cells *cells = (struct cells *)(uintptr_t)held;
    if (--cells->ref_count > 0)
        return;
    release_names(self, cells->names);
    free(cells->letters);
    free_messages(cells->messages, cells->message_count);
    free_format_info(cells->format_info, cells->format_info_count);
    free(cells);
}

static void drop_generation(struct cells_cache *self, struct generation *generation)
{
    for (size_t i = 0; i < generation->count; i++)
        cells_release(self, generation->items[i]);
    free(generation->items);
    *generation = (struct generation){0};
}

void cells_cache_free(struct cells_cache *self)
{
    if (!self)
        return;
    drop_generation(self, &self->new);
    drop_generation(self, &self->old);
    free(self->names);
    free(self);
}

static void put_in_cache(struct cells_cache *self, struct cells *cells)
{
    if (self->new.bytes + cells->bytes > self->generation_bytes) {
        drop_generation(self, &self->old);
        self->old = self->new;
        self->new = (struct generation){0};
    }
    self->new.items = byid_add(self->new.items, &self->new.count, &self->new.capacity, cells);
    self->new.bytes += cells->bytes;
}

static uint64_t hash_to_id(const struct hash *list)
{
    uint64_t id;
    memcpy(&id, list->bytes, sizeof id);
    return id;
}

const struct cells *cells_hold(struct cells_cache *self, const struct hash *list)
{
    uint64_t id = hash_to_id(list);
    struct cells *cells = byid_find(self->new.items, self->new.count, id);
    if (!cells) {
        cells = byid_find(self->old.items, self->old.count, id);
        if (!cells)
            return NULL;
        byid_remove(self->old.items, &self->old.count, id);
        self->old.bytes -= cells->bytes;
        put_in_cache(self, cells);
    }
    cells->ref_count++;
    return cells;
}

/* Returns a reference to the shared copy of `count` names. If they are new, takes over `text`. */
static struct cells_names *intern_names(struct cells_cache *self, struct buf *text, size_t count)
{
    uint64_t id = hash_u64(text->data, text->len);
    struct cells_names *names = byid_find(self->names, self->name_count, id);
    if (!names) {
        names = mem_new(sizeof *names);
        *names = (struct cells_names){.id = id, .count = count, .text = buf_steal(text)};
        names->items = mem_new_array(count + 1, sizeof *names->items);
        const char *at = names->text;
        for (size_t i = 0; i < count; i++, at += strlen(at) + 1)
            names->items[i] = at;
        self->names = byid_add(self->names, &self->name_count, &self->name_capacity, names);
    }
    names->ref_count++;
    return names;
}

const struct cells *cells_builder_end(struct cells_builder *self, struct cells_cache *cache,
                                      const struct hash *list)
{
    const struct cells *known = cells_hold(cache, list); /* another request was faster */
    if (known) {
        cells_builder_free(self);
        return known;
    }
    struct cells *cells = mem_new(sizeof *cells);
    size_t count = self->letters.len;
    size_t name_bytes = self->names.len + count * sizeof(char *);
    *cells = (struct cells){.id = hash_to_id(list),
                            .ref_count = 2, /* the cache and the caller */
                            .names = intern_names(cache, &self->names, count),
                            .letters = buf_steal(&self->letters),
                            .messages = self->messages,
                            .message_count = self->message_count,
                            .format_info = steal_ptr(&self->format_info),
                            .format_info_count = self->format_info_count};
    bool is_first = cells->names->ref_count == 1;
    cells->bytes = sizeof *cells + count + self->message_bytes + (is_first ? name_bytes : 0);
    self->messages = NULL;
    self->message_count = self->format_info_count = 0;
    cells_builder_free(self);
    put_in_cache(cache, cells);
    return cells;
}

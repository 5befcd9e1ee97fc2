/* Matches two lists of people in rounds, from the strongest evidence (a platform's id) to the
 * weakest (the letters of a name). Each round reduces the known people to hash keys, sorts these
 * into an index, and looks up every sought person who is still unpaired. A pair is made only if it
 * is unique in both directions, and both people then leave the later rounds. An ambiguous person
 * stays unpaired rather than being guessed. */
#include "proto/base/people.h"

#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <stdlib.h>
#include <string.h>

#include <utf8proc.h>

#define SEVERAL     (PEOPLE_NONE - 1)
#define SHARERS_MAX 100 /* a key with more entries than this matches nobody */

/* ---- keys: hashes of texts, 0 for none ------------------------------------------------------- */

static bool is_letter(char c)
{
    return (unsigned char)c >= 0x80 || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z');
}

static char *lower_ascii(const char *text)
{
    char *copy = mem_strdup(text ? text : "");
    for (char *at = copy; *at; at++)
        *at = *at >= 'A' && *at <= 'Z' ? (char)(*at | 0x20) : *at;
    return copy;
}

static utf8proc_int32_t plain_apostrophe(utf8proc_int32_t c, void *unused)
{
    (void)unused;
    return c == 0x2019 ? '\'' : c;
}

static char *normalise_text(const char *text, utf8proc_option_t extra_options)
{
    const char *at = text;
    while (*at && (unsigned char)*at < 0x80)
        at++;
    if (!*at)
        return lower_ascii(text);
    utf8proc_uint8_t *out = NULL;
    utf8proc_ssize_t len =
        utf8proc_map_custom((const utf8proc_uint8_t *)text, 0, &out,
                            UTF8PROC_NULLTERM | UTF8PROC_STABLE | UTF8PROC_DECOMPOSE |
                                UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | extra_options,
                            plain_apostrophe, NULL);
    return len >= 0 ? (char *)out : mem_strdup(text);
}

char *people_fold(const char *text) { return normalise_text(text, UTF8PROC_STRIPMARK); }

char *people_spelling(const char *text) { return normalise_text(text, UTF8PROC_IGNORE); }

/* Returns whether `c` is a combining mark that writers may omit: an accent of Latin, Greek or
 * Cyrillic, or a point of Hebrew or Arabic. In the scripts from U+0900 on, a mark is part of its
 * letter. */
static bool is_accent(utf8proc_int32_t c)
{
    return c < 0x900 && utf8proc_category(c) == UTF8PROC_CATEGORY_MN;
}

static char *without_accents(const char *text)
{
    char *plain = people_spelling(text), *to = plain;
    for (const char *at = plain; *at;) {
        utf8proc_int32_t c;
        utf8proc_ssize_t len =
            utf8proc_iterate((const utf8proc_uint8_t *)at, (utf8proc_ssize_t)strnlen(at, 4), &c);
        if (len > 1 && is_accent(c))
            at += len;
        else
            *to++ = *at++;
    }
    *to = '\0';
    return plain;
}

/* Normalises a text: either people_spelling() or without_accents(). */
typedef char *fold_fn(const char *text);

static char *keep_letters(char *text)
{
    char *to = text;
    for (const char *at = text; *at; at++)
        if (is_letter(*at))
            *to++ = *at;
    *to = '\0';
    return text;
}

char *people_letters(const char *text) { return keep_letters(people_fold(text)); }

static bool have_same_letters(char *a_owned, char *b_owned)
{
    owned_mem char *a = keep_letters(a_owned);
    owned_mem char *b = keep_letters(b_owned);
    return strcmp(a, b) == 0;
}

bool people_are_alike(const char *a, const char *b)
{
    return have_same_letters(people_spelling(a), people_spelling(b)) ||
           have_same_letters(without_accents(a), people_spelling(b)) ||
           have_same_letters(people_spelling(a), without_accents(b));
}

static uint64_t key_exact(const char *text)
{
    return text && *text ? hash_u64(text, strlen(text)) : 0;
}

static uint64_t key_any_case(const char *text)
{
    owned_mem char *lower = lower_ascii(text);
    return key_exact(lower);
}

/* Adds up the hashes of the words, so that their order does not matter. */
static uint64_t key_words(const char *text, fold_fn *fold_text)
{
    owned_mem char *folded = fold_text(text ? text : "");
    uint64_t sum = 0;
    for (size_t at = 0, len; folded[at]; at += len > 0 ? len : 1) {
        for (len = 0; is_letter(folded[at + len]);)
            len++;
        sum += len > 0 ? hash_u64(folded + at, len) : 0;
    }
    return sum;
}

/* Hashes the letters from `first` to `end`, followed by those before `first`. This rotation swaps
 * given and family names. */
static uint64_t key_letters(const char *text, size_t first, size_t end, fold_fn *fold_text)
{
    owned_mem char *rotated = mem_new(end + 1);
    memcpy(rotated, text + first, end - first);
    memcpy(rotated + end - first, text, first);
    owned_mem char *letters = keep_letters(fold_text(rotated));
    return strlen(letters) > 1 ? key_exact(letters) : 0;
}

uint64_t people_number_key(const char *text)
{
    if (!text || !*text || strcasestr(text, "e+") || strchr(text, '!'))
        return 0;
    size_t len = strlen(text), zeros = 0;
    while (zeros < 2 && zeros + 1 < len && text[len - zeros - 1] == '0')
        zeros++;
    owned_mem char *whole =
        mem_strndup(text, strchr(".,", text[len - zeros - 1]) ? len - zeros : len);
    owned_mem char *letters = people_letters(whole);
    return strpbrk(letters, "0123456789") ? key_exact(letters + strspn(letters, "0")) : 0;
}

/* ---- an index of keys ------------------------------------------------------------------------ */

/* The hashes of a text without its accents and with them; equal if it has none. */
struct key {
    uint64_t plain, spelled;
};

static struct key plain_key(uint64_t hash) { return (struct key){hash, hash}; }

static bool has_accents(struct key key) { return key.plain != key.spelled; }

struct entry {
    struct key key;
    size_t person;
};

struct index {
    struct entry *entries;
    size_t count, capacity;
};

static void index_add(struct index *self, struct key key, size_t person)
{
    if (key.plain == 0)
        return;
    array_append(self->entries, self->count, self->capacity, (struct entry){key, person});
}

static int compare_entries(const void *a, const void *b)
{
    const struct entry *left = a, *right = b;
    return u64_compare(left->key.plain, right->key.plain);
}

static void index_sort(struct index *self)
{
    if (self->count > 0)
        qsort(self->entries, self->count, sizeof *self->entries, compare_entries);
}

/* Returns the position of the first entry whose key is not smaller. */
static size_t index_find(const struct index *self, uint64_t key)
{
    const struct entry wanted = {.key = plain_key(key)};
    return array_lower_bound(&wanted, self->entries, self->count, sizeof wanted, compare_entries);
}

static bool index_has(const struct index *self, size_t at, uint64_t key)
{
    return at < self->count && self->entries[at].key.plain == key;
}

/* ---- matching -------------------------------------------------------------------------------- */

struct candidate {
    const struct person *person; /* NULL: skipped, or already paired */
    const char *name;            /* remains set after pairing */
    uint64_t platform, id, email, number;
    bool shares_email;
};

struct list {
    struct candidate *items;
    size_t count;
};

static struct list make_candidates(const struct person *const *people, size_t count)
{
    struct list out = {mem_new_array(count + 1, sizeof *out.items), count};
    struct index emails = {0};
    for (size_t i = 0; i < count; i++) {
        if (!people[i])
            continue;
        uint64_t platform = key_exact(people[i]->platform);
        out.items[i] = (struct candidate){.person = people[i],
                                          .name = people[i]->name,
                                          .platform = platform,
                                          .id = platform ? key_exact(people[i]->id) : 0,
                                          .email = key_any_case(people[i]->email),
                                          .number = people_number_key(people[i]->number)};
        index_add(&emails, plain_key(out.items[i].email), i);
    }
    index_sort(&emails);
    for (size_t i = 1; i < emails.count; i++)
        if (emails.entries[i].key.plain == emails.entries[i - 1].key.plain)
            out.items[emails.entries[i].person].shares_email =
                out.items[emails.entries[i - 1].person].shares_email = true;
    free(emails.entries);
    return out;
}

static bool are_conflicting(uint64_t a, uint64_t b) { return a && b && a != b; }

static bool are_distinct(const struct candidate *a, const struct candidate *b)
{
    return (a->platform == b->platform && are_conflicting(a->id, b->id)) ||
           are_conflicting(a->email, b->email) || are_conflicting(a->number, b->number);
}

static struct key rotated_key(const char *text, size_t first, size_t end)
{
    return (struct key){key_letters(text, first, end, without_accents),
                        key_letters(text, first, end, people_spelling)};
}

/* Returns the key by which a candidate is compared in `round`. `text` is the candidate's name or an
 * alias. */
static struct key round_key(const struct candidate *self, const char *text, enum people_by round)
{
    switch (round) {
    case PEOPLE_BY_ID:
        return plain_key(self->id ? self->id + self->platform : 0);
    case PEOPLE_BY_EMAIL:
        return plain_key(self->shares_email ? 0 : self->email);
    case PEOPLE_BY_NUMBER:
        return plain_key(self->number ? self->number + key_words(text, without_accents) : 0);
    case PEOPLE_BY_NAME:
        return plain_key(self->person->is_file_name ? 0 : key_any_case(text));
    case PEOPLE_BY_LOGIN:
        return plain_key(text && !strchr(text, ' ') ? key_exact(text) : 0);
    case PEOPLE_BY_WORDS:
        return (struct key){key_words(text, without_accents), key_words(text, people_spelling)};
    case PEOPLE_BY_LETTERS:
    case PEOPLE_ROUNDS:
    default:
        return text ? rotated_key(text, 0, strlen(text)) : plain_key(0);
    }
}

/* Indexes one text of the known person `k`. The last round also indexes it rotated, since the
 * family name may come first or last, and the login with which an e-mail address begins. */
static void add_text(struct index *index, const struct list *known, size_t k, const char *text,
                     enum people_by round)
{
    index_add(index, round_key(&known->items[k], text, round), k);
    if (round != PEOPLE_BY_LETTERS || !text)
        return;
    const char *half = strchr(text, ',') ? strchr(text, ',') : strrchr(text, ' ');
    if (half)
        index_add(index, rotated_key(text, (size_t)(half - text), strlen(text)), k);
    if (strchr(text, '@'))
        index_add(index, rotated_key(text, 0, strcspn(text, "@")), k);
}

static struct index build_index(const struct list *known, enum people_by round)
{
    struct index index = {0};
    for (size_t k = 0; k < known->count; k++) {
        const struct person *person = known->items[k].person;
        if (person || round >= PEOPLE_BY_WORDS) /* see has_several_spellings() */
            add_text(&index, known, k, known->items[k].name, round);
        if (!person || round < PEOPLE_BY_LOGIN)
            continue;
        add_text(&index, known, k, person->email, round);
        add_text(&index, known, k, person->number, round);
        for (const char *const *alias = person->aliases; alias && *alias; alias++)
            add_text(&index, known, k, *alias, round);
    }
    index_sort(&index);
    return index;
}

/* Whether a name has different accents among the sought person and the known ones, paired or not.
 * Its spelling without accents then stands for none of them. */
static bool has_several_spellings(const struct index *index, const struct list *known,
                                  const struct candidate *sought, struct key key)
{
    for (size_t at = index_find(index, key.plain); index_has(index, at, key.plain); at++) {
        const struct entry *entry = &index->entries[at];
        /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): the index has this entry */
        if (!has_accents(entry->key) || are_distinct(&known->items[entry->person], sought))
            continue;
        if (has_accents(key) && key.spelled != entry->key.spelled)
            return true;
        key = entry->key;
    }
    return false;
}

/* Returns the only known person that fits, PEOPLE_NONE or SEVERAL. */
static size_t find_person(const struct index *index, const struct list *known,
                          const struct candidate *sought, const char *text, enum people_by round)
{
    struct key key = round_key(sought, text, round);
    size_t found = PEOPLE_NONE, first = index_find(index, key.plain);
    if (index_has(index, first + SHARERS_MAX, key.plain))
        return PEOPLE_NONE;
    bool needs_exact = has_several_spellings(index, known, sought, key), has_exact = false;
    for (size_t at = first; found != SEVERAL && index_has(index, at, key.plain); at++) {
        size_t k = index->entries[at].person;
        bool is_exact = index->entries[at].key.spelled == key.spelled;
        if (!known->items[k].person || (needs_exact && has_accents(key) && !is_exact) ||
            (round > PEOPLE_BY_EMAIL && are_distinct(&known->items[k], sought)))
            continue;
        found = found == PEOPLE_NONE || found == k ? k : SEVERAL;
        has_exact |= is_exact;
    }
    return found != SEVERAL && needs_exact && !has_exact ? PEOPLE_NONE : found;
}

static size_t choose_match(const struct index *index, const struct list *known,
                           const struct candidate *sought, enum people_by round)
{
    if (!sought->person)
        return PEOPLE_NONE;
    size_t found = find_person(index, known, sought, sought->person->name, round);
    const char *const *alias = round == PEOPLE_BY_LETTERS ? sought->person->aliases : NULL;
    for (; found == PEOPLE_NONE && alias && *alias; alias++)
        found = find_person(index, known, sought, *alias, round);
    return found;
}

/* Runs one round, and returns how many sought people are still unpaired. */
static size_t match_round(struct list *known, struct list *sought, enum people_by round,
                          struct people_match *matches)
{
    struct index index = build_index(known, round);
    owned_mem size_t *choices = mem_new_array(sought->count + 1, sizeof *choices);
    owned_mem size_t *claims = mem_new_array(known->count + 1, sizeof *claims);
    size_t left = 0;
    for (size_t s = 0; s < sought->count; s++) {
        choices[s] = choose_match(&index, known, &sought->items[s], round);
        if (choices[s] < SEVERAL)
            claims[choices[s]]++;
    }
    for (size_t s = 0; s < sought->count; s++) {
        size_t k = choices[s];
        if (k < SEVERAL && claims[k] == 1) {
            matches[s] = (struct people_match){.known = k, .by = round};
            known->items[k].person = sought->items[s].person = NULL;
        } else if (k < SEVERAL) {
            matches[s].has_rival = true;
        } else if (k == SEVERAL && !matches[s].is_ambiguous) {
            matches[s].is_ambiguous = true;
            matches[s].by = round;
        }
        left += sought->items[s].person != NULL;
    }
    free(index.entries);
    return left;
}

struct people_match *people_match(const struct person *const *known, size_t known_count,
                                  const struct person *const *sought, size_t sought_count)
{
    struct list known_list = make_candidates(known, known_count),
                sought_list = make_candidates(sought, sought_count);
    struct people_match *matches = mem_new_array(sought_count + 1, sizeof *matches);
    for (size_t s = 0; s < sought_count; s++)
        matches[s] = (struct people_match){.known = PEOPLE_NONE, .by = PEOPLE_ROUNDS};
    for (enum people_by round = 0; round < PEOPLE_ROUNDS && known_count > 0; round++)
        if (match_round(&known_list, &sought_list, round, matches) == 0)
            break;
    free(known_list.items);
    free(sought_list.items);
    return matches;
}

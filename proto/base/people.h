/* people: matches the people of one list (the sought) with those of another (the known), although
 * their names may be spelled differently. It links submissions to rosters and gradebooks, and finds
 * the student that a command names. Does no I/O, and takes O(n log n) time. */
#ifndef PROTO_BASE_PEOPLE_H
#define PROTO_BASE_PEOPLE_H

#include <stddef.h>
#include <stdint.h>

#define PEOPLE_NONE SIZE_MAX

/* Texts are borrowed UTF-8. An unknown text is NULL or "". */
struct person {
    const char *name;
    const char *email;
    const char *id;
    const char *platform;       /* the learning platform that issued `id`, such as "moodle" */
    const char *number;         /* the school's student number */
    const char *const *aliases; /* logins and other possible names; NULL, or ends with NULL */
    bool is_file_name; /* `name` comes from a file name, and may have lost accents or word order */
};

/* The rounds of matching, in their order. Each round pairs people that are still unpaired. The
 * rounds after PEOPLE_BY_EMAIL never pair people whose ids on one platform, addresses or numbers
 * differ. The last three compare the sought name with the name, address, number and aliases.
 * In the last two, a spelling without accents matches the only spelling with accents; spellings
 * with different accents or vowel signs never match. */
enum people_by {
    PEOPLE_BY_ID,
    PEOPLE_BY_EMAIL,   /* unless several people of one list share the address */
    PEOPLE_BY_NUMBER,  /* together with the words of the name */
    PEOPLE_BY_NAME,    /* as spelled, in any case of ASCII; not for a file's name */
    PEOPLE_BY_LOGIN,   /* a single word, exactly */
    PEOPLE_BY_WORDS,   /* in any order and case: "Silva, Inês" is "ines silva" */
    PEOPLE_BY_LETTERS, /* "silvaana" is "Ana Silva"; also tries the sought person's aliases */
    PEOPLE_ROUNDS,
};

struct people_match {
    size_t known;      /* the index of the matching known person, or PEOPLE_NONE */
    enum people_by by; /* the round that found `known`, else the first that found several */
    bool is_ambiguous; /* unpaired, and several known people fit */
    bool has_rival;    /* unpaired, and another sought person fits the same known one */
};

/* Returns an owned array with an item for each of `sought`. No known person is paired twice. NULL
 * items of both lists are skipped. */
struct people_match *people_match(const struct person *const *known, size_t known_count,
                                  const struct person *const *sought, size_t sought_count);

/* Whether two names have the same letters and digits in any case, and the same accents unless one
 * of them has none. */
bool people_are_alike(const char *a, const char *b);

/* Returns an owned copy of `text`, case-folded and in a Unicode normal form. Text that is not UTF-8
 * is copied unchanged. */
char *people_spelling(const char *text);

/* Like people_spelling(), but also removes accents and vowel signs. The names of different people
 * can then be equal. */
char *people_fold(const char *text);

/* Like people_fold(), but keeps only letters and digits. */
char *people_letters(const char *text);

/* Returns a hash of a student number that ignores a spreadsheet's formatting: "#007001", "7,001"
 * and "7001.0" have the same one. 0 for NULL, a text without digits, "#DIV/0!" and a rounded
 * "7.0E+3". */
uint64_t people_number_key(const char *text);

#endif

/* codepage: guesses the encoding of file names in an archive that does not use UTF-8. Archives do
 * not record it. The reader passes all names to codepage_vote(), and then chooses the code page in
 * which they look most like words. */
#ifndef INTAKE_CODEPAGE_H
#define INTAKE_CODEPAGE_H

#include <stddef.h>
#include <stdint.h>

enum codepage {
    CODEPAGE_437,  /* DOS in the USA; the default of zip (APPNOTE appendix D) */
    CODEPAGE_850,  /* DOS in western Europe, and Windows' own zips there */
    CODEPAGE_1252, /* Windows in western Europe */
    CODEPAGE_866,  /* DOS in Cyrillic */
    CODEPAGE_1251, /* Windows in Cyrillic */
    CODEPAGE_COUNT,
};

struct codepage_votes {
    int64_t scores[CODEPAGE_COUNT];
};

/* Adds the scores of one name that is not valid UTF-8. `self` starts zeroed. */
void codepage_vote(struct codepage_votes *self, const uint8_t *name, size_t len);

/* Returns the page with the best score. A tie goes to 850 for an archive from DOS or Windows
 * (`is_dos`), as in unzip, and otherwise to 437. */
enum codepage codepage_choose(const struct codepage_votes *self, bool is_dos);

/* Returns the code point of a byte above 0x7f. It is below U+10000 and no control character. */
uint32_t codepage_character(enum codepage page, uint8_t byte);

#endif

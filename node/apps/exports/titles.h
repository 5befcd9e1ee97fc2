/* titles: recognises the column titles and special cells of rosters and worksheets, in common
 * languages. Letter case, accents, spaces and punctuation are ignored. Pure. */
#ifndef NODE_APPS_EXPORTS_TITLES_H
#define NODE_APPS_EXPORTS_TITLES_H

enum title {
    TITLE_FULL_NAME,
    TITLE_NAME, /* the full name, or the part that no other column has */
    TITLE_FAMILY_NAME,
    TITLE_GIVEN_NAME,
    TITLE_STUDENT,
    TITLE_EMAIL,
    TITLE_STUDENT_NUMBER,
    TITLE_NUMBER, /* of the student, or of the row */
    TITLE_GROUP,
    TITLE_MARK,
    TITLE_UNKNOWN,
};

/* Returns the meaning of a column's title. */
enum title title_read(const char *text);

/* Whether a group's cell is "-", or Moodle's text for a student with no group or with several. */
bool title_is_no_group(const char *text);

/* Whether a text begins as Moodle's "Participant 41234" does. */
bool title_is_participant(const char *text);

/* Whether a column with this title has the students' class, year or group. */
bool title_is_class(const char *text);

/* Whether a row that begins with this text has sums or averages. */
bool title_is_total(const char *text);

#endif

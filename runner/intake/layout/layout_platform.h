/* layout_platform: parses the file names in a course platform's download of submissions, which
 * encode the student, the time and the original file name. layout_download.c uses it to sort such
 * files into students' folders. No I/O. */
#ifndef INTAKE_LAYOUT_PLATFORM_H
#define INTAKE_LAYOUT_PLATFORM_H

#include <stddef.h>
#include <stdint.h>

enum platform {
    PLATFORM_NONE,
    PLATFORM_MOODLE,      /* Ana Silva_41234_assignsubmission_file[_calc.py] */
    PLATFORM_CANVAS,      /* silvaana[_LATE]_10231_884411_calc[-1].py; files only */
    PLATFORM_BLACKBOARD,  /* TP1_asilva_attempt_2026-11-02-10-11-12[_calc.py], .txt: a receipt */
    PLATFORM_BRIGHTSPACE, /* 12345-6789 - Ana Silva - Oct 3, 2025 1105 AM[ - calc.py] */
    PLATFORM_GRADESCOPE,  /* submission_9001; a file beside the folders names the students */
};

/* A substring of the parsed name, as offset and length in bytes. */
struct platform_part {
    uint8_t at;
    uint8_t len;
};

struct platform_name {
    uint8_t platform;
    struct platform_part who;  /* the student's name; Blackboard puts the assignment before it */
    struct platform_part id;   /* distinguishes students of the same name; may be empty */
    struct platform_part file; /* the original file name; empty for a folder or a receipt */
    uint64_t when;             /* orders attempts by time; 0 if the name has no date */
    bool is_late;              /* Canvas has marked the submission as late */
};

/* Parses the name of a file or folder. Returns false if it fits no platform or exceeds 255
 * bytes. */
bool platform_read(const char *name, struct platform_name *out);

/* Returns the student's id: `read->id` without the assignment's number that Brightspace adds. */
struct platform_part platform_user(const char *name, const struct platform_name *read);

/* Canvas appends "-1" to "-7", and then "-" and a UUID, to a file name that a user has uploaded
 * before. Returns the length of `stem` (`len` bytes, no extension) without such a suffix. */
size_t platform_canvas_stem(const char *stem, size_t len);

/* Return the platform's name for messages ("Moodle") and for stored data ("moodle"). Both are
 * static. */
const char *platform_title(enum platform platform);
const char *platform_key(enum platform platform);

/* The inverse of platform_key(). Returns PLATFORM_NONE for an unknown key. */
enum platform platform_of_key(const char *key);

#endif

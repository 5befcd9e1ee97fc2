/* layout_platform: the names that course platforms give to what students hand in. */
#ifndef INTAKE_LAYOUT_PLATFORM_H
#define INTAKE_LAYOUT_PLATFORM_H

#include <stdbool.h>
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

struct platform_part {
    uint8_t at;
    uint8_t len;
};

struct platform_name {
    uint8_t platform;
    struct platform_part who;  /* for people; Blackboard's has the assignment in front */
    struct platform_part id;   /* keeps two of one name apart; can be empty */
    struct platform_part file; /* its own name; empty for a folder and a receipt */
    uint64_t when;             /* the larger the later; 0 where it is not said */
    bool is_late;              /* Canvas says so */
};

/* Reads the name of a file or folder, at most 255 bytes. Returns whether a platform gave it. */
bool platform_read(const char *name, struct platform_name *out);

/* The part of `read->id` that is the student's alone: Brightspace adds the assignment's number. */
struct platform_part platform_user(const char *name, const struct platform_name *read);

/* Canvas appends "-1" to "-7", and then "-" and a UUID, to a file name that a user has uploaded
 * before. Returns the length of `stem` (`len` bytes, no extension) without such a suffix. */
size_t platform_canvas_stem(const char *stem, size_t len);

/* "Moodle" for people, and "moodle" as in struct student_facts; static. */
const char *platform_title(enum platform platform);
const char *platform_key(enum platform platform);

/* PLATFORM_NONE for a key that is not known. */
enum platform platform_of_key(const char *key);

#endif

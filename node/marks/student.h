/* student: identifies the author of a project, for exports and look-ups by name. The identity is
 * stored with the project when it is unpacked. For projects of earlier releases, it is parsed from
 * the file name that the course platform chose. Pure. */
#ifndef NODE_MARKS_STUDENT_H
#define NODE_MARKS_STUDENT_H

#include "node/score/summary.h"
#include "runner/intake/layout/layout_platform.h"

#define STUDENT_TEXT (STUDENT_FACT_MAX + 1)

/* A text that is not known is "". */
struct student {
    enum platform platform;   /* PLATFORM_NONE unless from a course platform's download */
    char id[STUDENT_TEXT];    /* on the platform. Moodle's can be the id of a group */
    char name[STUDENT_TEXT];  /* the display name, else the project's */
    char group[STUDENT_TEXT]; /* Gradescope: the members' names, joined by ", " */
    char file[STUDENT_TEXT];  /* Canvas: the number of the submitted file */
    bool is_late;
};

void student_read(const struct summary_project *project, struct student *out);

/* Like student_read(), for a project as the evaluation's document stores it. */
void student_read_stored(const struct doc_project *project, struct student *out);

#endif

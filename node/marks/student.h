/* student: who a project belongs to. Intake stores the facts with the project; a project of an
 * earlier release has none, and they are read from the name that the platform gave it. Pure. */
#ifndef NODE_MARKS_STUDENT_H
#define NODE_MARKS_STUDENT_H

#include "node/score/summary.h"
#include "runner/intake/layout_platform.h"

#define STUDENT_TEXT (STUDENT_FACT_MAX + 1)

/* A text that is not known is "". */
struct student {
    enum platform platform;   /* PLATFORM_NONE: the project came in no such download */
    char id[STUDENT_TEXT];    /* on the platform. Moodle's can be the id of a group */
    char name[STUDENT_TEXT];  /* the display name, else the project's */
    char group[STUDENT_TEXT]; /* Gradescope: the members' names, joined by ", " */
    char file[STUDENT_TEXT];  /* Canvas: the number of the submitted file */
    bool is_late;
};

void student_read(const struct summary_project *project, struct student *out);

/* The same for a project of a request. */
void student_read_stored(const struct doc_project *project, struct student *out);

#endif

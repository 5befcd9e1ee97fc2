/* student_facts: identifies the student who submitted a project, as far as the download from a
 * learning platform says. Reports and exports use it to name and match students. */
#ifndef PROTO_BASE_STUDENT_FACTS_H
#define PROTO_BASE_STUDENT_FACTS_H

#define STUDENT_FACT_MAX 255 /* bytes of each text */

/* Each text is UTF-8, or NULL where the upload does not say. */
struct student_facts {
    const char *platform; /* "moodle", "canvas", "blackboard", "brightspace" or "gradescope" */
    const char *id;       /* the student's id on that platform */
    const char *name;     /* the display name: "O'Brien" where the project is "O_Brien" */
    const char *group;
    bool is_late; /* Canvas has flagged the submission as late */
};

/* Returns a copy that owns its texts, to be ended by student_facts_fini(). */
struct student_facts student_facts_copy(const struct student_facts *from);
void student_facts_fini(struct student_facts *self);

#endif

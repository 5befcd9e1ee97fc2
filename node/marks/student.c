#include "node/marks/student.h"

#include <stdio.h>
#include <string.h>

static void copy_text(char out[STUDENT_TEXT], const char *text, size_t len)
{
    snprintf(out, STUDENT_TEXT, "%.*s", (int)(len < STUDENT_TEXT ? len : STUDENT_TEXT - 1), text);
}

static void copy_known(char out[STUDENT_TEXT], const char *text)
{
    if (text)
        copy_text(out, text, strlen(text));
}

static void read_source(const char *source, struct student *out)
{
    struct platform_name name;
    if (strchr(source, '/') || !platform_read(source, &name)) /* only repositories have a slash */
        return;
    out->platform = name.platform;
    out->is_late = name.is_late;
    copy_text(out->id, source + name.id.at, platform_user(source, &name).len);
    if (name.platform == PLATFORM_MOODLE)
        copy_text(out->name, source + name.who.at, name.who.len);
    if (name.platform == PLATFORM_CANVAS) {
        const char *file = source + name.id.at + name.id.len;
        file += *file == '_';
        copy_text(out->file, file, strspn(file, "0123456789"));
    }
}

void student_read_stored(const struct doc_project *project, struct student *out)
{
    const struct student_facts *facts = &project->student;
    *out = (struct student){0};
    copy_known(out->name, project->name);
    read_source(project->source ? project->source : "", out);
    copy_known(out->name, facts->name);
    copy_known(out->id, facts->id);
    copy_known(out->group, facts->group);
    if (facts->platform) {
        out->platform = platform_of_key(facts->platform);
        out->is_late = facts->is_late;
    }
}

void student_read(const struct summary_project *project, struct student *out)
{
    student_read_stored(&(struct doc_project){.name = project->name,
                                              .source = project->source,
                                              .student = project->student},
                        out);
}

#include "proto/base/student_facts.h"

#include "proto/base/mem.h"
#include "proto/base/str.h"

static void free_text(const char *text_owned)
{
    union {
        const char *in;
        char *out;
    } text = {.in = text_owned};
    free(text.out);
}

struct student_facts student_facts_copy(const struct student_facts *from)
{
    return (struct student_facts){.platform = str_dup_or_null(from->platform),
                                  .id = str_dup_or_null(from->id),
                                  .name = str_dup_or_null(from->name),
                                  .group = str_dup_or_null(from->group),
                                  .is_late = from->is_late};
}

void student_facts_fini(struct student_facts *self)
{
    free_text(self->platform);
    free_text(self->id);
    free_text(self->name);
    free_text(self->group);
    *self = (struct student_facts){0};
}

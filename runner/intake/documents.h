/* documents: recognises PDF, office and image files by their names, in any letter case. Pure. */
#ifndef INTAKE_DOCUMENTS_H
#define INTAKE_DOCUMENTS_H

#include <stdbool.h>

#define DOCUMENTS_ONLY "only PDF, office or image files"

bool documents_include(const char *path);

/* The kinds of files in a project. A zeroed value has none. */
struct documents {
    bool has_document;
    bool has_other;
};

/* Notes one file. Hidden files, such as .gitignore, and desktop metadata are of neither kind. */
void documents_note(struct documents *self, const char *path);

static inline bool documents_are_all(struct documents self)
{
    return self.has_document && !self.has_other;
}

#endif

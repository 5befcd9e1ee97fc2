/* documents: detects a submission that has only PDF, office or image files, and thus no code. Files
 * are recognised by their extensions, in any letter case. No I/O. */
#ifndef INTAKE_DOCUMENTS_H
#define INTAKE_DOCUMENTS_H

#define DOCUMENTS_ONLY "only PDF, office or image files"

/* Whether `path` has the extension of a PDF, office or image file. */
bool documents_include(const char *path);

/* The kinds of files in a project. A zeroed value has none. */
struct documents {
    bool has_document;
    bool has_other;
};

/* Notes one file. Hidden files, such as .gitignore, and desktop metadata are of neither kind. */
void documents_note(struct documents *self, const char *path);

/* Whether there was at least one document, and no other file. */
static inline bool documents_are_all(struct documents self)
{
    return self.has_document && !self.has_other;
}

#endif

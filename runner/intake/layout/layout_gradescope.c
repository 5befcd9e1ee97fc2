/* Recognises an upload that is an export from Gradescope, and reads its students. Each submission
 * has a numbered folder, and submission_metadata.yml says who submitted it. */
#include "proto/base/mem.h"
#include "runner/intake/layout/layout_internal.h"
#include "runner/intake/layout/submitters.h"

#include <string.h>

#define METADATA_BYTES_MAX ((size_t)128 << 20) /* the file includes every test's output */

static bool has_submission(const struct archive *archive, const struct layout_folder *folder)
{
    static const char prefix[] = "submission_";
    struct layout_folder child;
    for (size_t at = folder->begin; layout_next(archive, folder, &at, &child);) {
        const char *base;
        layout_base(&child, &base);
        if (layout_is_folder(archive, &child) && strncmp(base, prefix, strlen(prefix)) == 0)
            return true;
    }
    return false;
}

bool layout_is_gradescope(const struct archive *archive, const struct layout_folder *folder)
{
    const struct archive_entry *file = layout_in(archive, folder, SUBMITTERS_FILE);
    return file && file->kind == ARCHIVE_FILE && !file->fault && !file->skipped &&
           has_submission(archive, folder);
}

static void add_student(void *arg, const char *folder, const struct student_facts *student)
{
    struct layout_download *self = arg;
    if (self->student_count < 2 * (size_t)LAYOUT_PROJECTS_MAX)
        layout_download_add(self, mem_strdup(folder), NULL, student);
}

void layout_read_gradescope(struct layout_download *self, const struct archive *archive,
                            const struct layout_folder *folder)
{
    const struct archive_entry *file = layout_in(archive, folder, SUBMITTERS_FILE);
    size_t size = file->size_bytes < METADATA_BYTES_MAX ? file->size_bytes : METADATA_BYTES_MAX;
    owned_mem char *text = mem_new(size + 1);
    size_t len = archive->peek ? archive->peek(archive->peek_arg, file, text, size) : 0;
    while (len > 0 && len < file->size_bytes && text[len - 1] != '\n') /* drop a truncated line */
        len--;
    text[len] = '\0';
    submitters_read(text, add_student, self);
}

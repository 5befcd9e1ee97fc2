/* Recognises PDF, office and image files, to detect submissions that contain nothing else. */
#include "runner/intake/layout/documents.h"

#include "proto/base/mem.h"
#include "proto/base/path.h"

#include <string.h>
#include <strings.h>

bool documents_include(const char *path)
{
    static const char *const endings[] = {"pdf",   "doc",  "docx", "docm", "dotx", "rtf", "odt",
                                          "pages", "xls",  "xlsx", "xlsm", "xlsb", "ods", "numbers",
                                          "ppt",   "pptx", "pptm", "pps",  "ppsx", "odp", "odg",
                                          "png",   "jpg",  "jpeg", "jfif", "gif",  "bmp", "tif",
                                          "tiff",  "webp", "heic", "heif", "avif", "svg"};
    const char *dot = strrchr(path, '.');
    for (size_t i = 0; dot && i < countof(endings); i++)
        if (strcasecmp(dot + 1, endings[i]) == 0)
            return true;
    return false;
}

void documents_note(struct documents *self, const char *path)
{
    const char *base = path_base_name(path);
    if (documents_include(base))
        self->has_document = true;
    else if (*base != '.' && strcasecmp(base, "Thumbs.db") != 0 &&
             strcasecmp(base, "desktop.ini") != 0)
        self->has_other = true;
}

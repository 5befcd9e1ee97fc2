/* attributes: finds the settings in a .gitattributes with which a checkout on Linux differs from
 * the stored files (gitattributes(5)). Pure. */
#ifndef GIT_ATTRIBUTES_H
#define GIT_ATTRIBUTES_H

#include <stddef.h>

#define ATTRIBUTES_FILE ".gitattributes"

/* Returns the name of the first such attribute, static, or NULL. The filter of Git LFS does not
 * count, because its pointers are recognised by their content. */
const char *attributes_find_conversion(const char *bytes, size_t len);

#endif

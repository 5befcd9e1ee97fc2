/* attributes: finds the settings in a .gitattributes that make git convert files when it checks
 * them out on Linux (gitattributes(5)). With these, a user's files differ from the stored files
 * that a node fetches. No I/O. */
#ifndef GIT_ATTRIBUTES_H
#define GIT_ATTRIBUTES_H

#include <stddef.h>

#define ATTRIBUTES_FILE ".gitattributes"

/* Returns the name of the first such attribute, static, or NULL. The filter of Git LFS does not
 * count, because its pointers are recognised by their content. */
const char *attributes_find_conversion(const char *bytes, size_t len);

#endif

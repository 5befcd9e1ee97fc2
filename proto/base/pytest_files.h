/* pytest_files: the files in which pytest looks for its settings. The Python code has them in
 * runner/describe/describe_places.py; a test compares the two. */
#ifndef PROTO_BASE_PYTEST_FILES_H
#define PROTO_BASE_PYTEST_FILES_H

#include <stddef.h>

#define PYTEST_FILE_COUNT 7

struct pytest_file {
    const char *name;
    const char *section; /* the file configures pytest if it contains this text, which may be "" */
};

/* In pytest's order. */
extern const struct pytest_file pytest_files[PYTEST_FILE_COUNT];

/* Returns the `section` of the file whose name is these `len` bytes; NULL if there is none. */
const char *pytest_files_section(const char *name, size_t len);

#endif

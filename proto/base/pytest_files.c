/* The table of pytest's settings files. */
#include "proto/base/pytest_files.h"

#include <string.h>

const struct pytest_file pytest_files[PYTEST_FILE_COUNT] = {
    {"pytest.toml", ""},
    {".pytest.toml", ""},
    {"pytest.ini", ""},
    {".pytest.ini", ""},
    {"pyproject.toml", "[tool.pytest"},
    {"tox.ini", "[pytest]"},
    {"setup.cfg", "[tool:pytest]"},
};

const char *pytest_files_section(const char *name, size_t len)
{
    for (size_t i = 0; i < PYTEST_FILE_COUNT; i++)
        if (strlen(pytest_files[i].name) == len && memcmp(pytest_files[i].name, name, len) == 0)
            return pytest_files[i].section;
    return NULL;
}

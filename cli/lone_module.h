/* lone_module: catches a habit of pytest users, who give `testmesh run` only tests instead of
 * their project. */
#ifndef CLI_LONE_MODULE_H
#define CLI_LONE_MODULE_H

#include "proto/base/err.h"

/* Refuses "tests/test_a.py" and "test_a.py::test_b" if the module lies in a folder of tests or
 * beside other Python files: sent alone, it would lack the code that it tests. It also refuses a
 * folder of tests that imports code of the surrounding project. Errors: ERR_INVALID, with the
 * command that runs it. Any other argument passes. */
int lone_module_check(const char *argument, struct err *err) ERR_CHECKED;

/* Prints a note if `argument` is a folder of a git checkout, and pytest's settings or a uv
 * workspace lie above it. */
void lone_module_note_settings(const char *argument);

#endif

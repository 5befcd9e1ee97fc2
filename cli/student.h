/* student: finds the student of an assignment whom a command's argument names. Does no I/O. */
#ifndef CLI_STUDENT_H
#define CLI_STUDENT_H

#include "proto/base/json.h"

/* Finds a student or group in the JSON of an assignment, which may be any value. `text` is a name,
 * an e-mail address, a student number, an id, a label or a project. Returns the student's JSON,
 * borrowed, or NULL. Errors: ERR_NOT_FOUND; ERR_INVALID with the candidates and their ids if
 * several match. */
const json_t *assignment_find_student(const json_t *assignment, const char *text,
                                      struct err *err) ERR_CHECKED;

/* Returns the student's unique label, borrowed. */
const char *student_label(const json_t *student);

#endif

/* The values that releases have stored as `rules` in a request, and in its `grading`. */
#ifndef TESTS_LIB_SWITCHES_H
#define TESTS_LIB_SWITCHES_H

enum {
    DOC_RULES = 1,
    DOC_RULES_RECIPES,
    DOC_RULES_BUILDS,
    DOC_RULES_FITTING,
    DOC_RULES_ORIGINS,
    DOC_RULES_CAVEATS,
    DOC_RULES_WHOLE_JOB = 8
};

enum doc_marking { DOC_MARKING_IMITATED, DOC_MARKING_REAL_RUNNERS };

#endif

/* credit: a test's points and visibility. Tests in the format of another grader, such as
 * Gradescope, report these besides their outcome (runner/harness/grades.py). The runner, the stored
 * results and the marking all use these types. */
#ifndef BASE_CREDIT_H
#define BASE_CREDIT_H

#include <stdint.h>

#define CREDIT_POINT INT64_C(1000000000)       /* points are counted in 1/CREDIT_POINT */
#define CREDIT_MAX   INT64_C(1000000000000000) /* a million points, of a test or a function */

/* The messages of a test that passed, but scored less than its points. */
#define CREDIT_PARTIAL  "did not earn all its points"
#define CREDIT_NEGATIVE "points were deducted"

__extension__ typedef __int128 credit_wide;

static inline int64_t credit_clamp(credit_wide points)
{
    return points > CREDIT_MAX ? CREDIT_MAX : points < -CREDIT_MAX ? -CREDIT_MAX : (int64_t)points;
}

/* How much students see of a test. The numbers are stored, and must not change. */
enum visibility {
    VISIBILITY_ALL,
    VISIBILITY_NAME,      /* its name and outcome, but no messages */
    VISIBILITY_PUBLISHED, /* VISIBILITY_COUNT until the marks are published, then VISIBILITY_ALL */
    VISIBILITY_COUNT,     /* only that there is such a test, and its outcome */
    VISIBILITIES
};

/* Returns the API's name for a visibility, as a static string. */
static inline const char *visibility_name(enum visibility visibility)
{
    static const char *const names[VISIBILITIES] = {"visible", "name", "published", "count"};
    return names[visibility];
}

/* The credit of one test, or the sum over the tests of a function. If it is all zero, only outcomes
 * count. */
struct credit {
    bool is_reported;           /* credit was reported, so `points` and `earned` are set */
    bool has_points;            /* the format gave `points`; else each test has one point */
    int64_t points;             /* 0 … CREDIT_MAX */
    int64_t earned;             /* may exceed `points`, or be negative */
    enum visibility visibility; /* in a sum, the strictest of the tests */
    bool is_withheld;           /* the format could not grade it, so the project gets no mark */
};

#endif

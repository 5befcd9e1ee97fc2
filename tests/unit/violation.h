/* The assertion of the tests of invariants. The test file defines find_violation(). */
#ifndef TESTS_UNIT_VIOLATION_H
#define TESTS_UNIT_VIOLATION_H

/* Asserts that the state is sound, and that setting `field` to `value` causes the violation
 * `expected`. Restores the field. */
#define assert_breaks(field, value, expected)                                                      \
    do {                                                                                           \
        typeof(field) saved_ = (field);                                                            \
        assert_null(find_violation());                                                             \
        (field) = (value);                                                                         \
        const char *found_ = find_violation();                                                     \
        (field) = saved_;                                                                          \
        assert_string_equal(found_ ? found_ : "no violation", expected);                           \
    } while (0)

#endif

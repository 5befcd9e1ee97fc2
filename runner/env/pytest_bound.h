/* pytest_bound: the first major version of pytest that testmesh is not tested with. Builds of
 * environments stay below it unless a project requires more. The bound is not part of an
 * environment's requirement lists or cache key. No I/O. */
#ifndef ENV_PYTEST_BOUND_H
#define ENV_PYTEST_BOUND_H

#define PYTEST_BOUND_MAJOR 10

/* Whether `text` has a requirement that excludes every pytest below the bound, such as
 * "pytest<11,>=10". Takes any text: a list in plain form, or the output of an installer. */
bool pytest_bound_is_exceeded(const char *text);

#endif

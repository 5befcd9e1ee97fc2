/* For each test, the failures are sorted by message, and each run of equal messages gives a set of
 * projects. A hash table finds an existing fault by that set with the function, or with the
 * message. */
#include "node/marks/faults.h"

#include "node/marks/table.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <string.h>

/* The failure of the current test in the project with the index `p`. */
struct failure {
    uint64_t message_hash;
    uint32_t p;
};

static int by_message(const void *a, const void *b)
{
    const struct failure *left = a, *right = b;
    if (left->message_hash != right->message_hash)
        return left->message_hash < right->message_hash ? -1 : 1;
    return u64_compare(left->p, right->p);
}

static uint64_t hash_message(const char *text) { return text ? hash_u64(text, strlen(text)) : 0; }

static uint64_t combine_hashes(uint64_t a, uint64_t b)
{
    const uint64_t both[] = {a, b};
    return hash_u64(both, sizeof both);
}

static uint64_t hash_function_name(const struct matrix *matrix, uint32_t test)
{
    const char *name = matrix->tests[test];
    return hash_u64(name, matrix_function_length(name, matrix->modules[test]));
}

static void add_test(struct fault *fault, uint32_t test)
{
    /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): the table has this fault */
    array_append(fault->tests, fault->test_count, fault->test_capacity, test);
}

/* Adds failures of one test that have the same message. They must be sorted by project. */
static void add_failures(struct faults *self, struct table *known, const struct matrix *matrix,
                         uint32_t test, const struct failure *failures, size_t count)
{
    owned_mem uint32_t *projects = mem_new_array(count, sizeof *projects);
    for (size_t i = 0; i < count; i++)
        projects[i] = failures[i].p;
    uint64_t projects_hash = hash_u64(projects, count * sizeof *projects);
    uint64_t keys[] = {combine_hashes(projects_hash, hash_function_name(matrix, test)),
                       combine_hashes(projects_hash, failures[0].message_hash)};
    uint32_t at = TABLE_NONE;
    for (size_t i = 0; i < countof(keys) && at == TABLE_NONE; i++)
        at = *table_at(known, keys[i]);
    if (at == TABLE_NONE) {
        size_t cell = (size_t)projects[0] * matrix->test_count + test;
        at = (uint32_t)self->count;
        array_append(self->items, self->count, self->capacity,
                     (struct fault){.message = matrix->messages[cell],
                                    .letter = matrix->letters[cell],
                                    .projects = steal_ptr(&projects),
                                    .project_count = count});
    }
    for (size_t i = 0; i < countof(keys); i++)
        *table_at(known, keys[i]) = at;
    add_test(&self->items[at], test);
}

static int by_projects(const void *a, const void *b)
{
    const struct fault *left = a, *right = b;
    if (left->project_count != right->project_count)
        return left->project_count > right->project_count ? -1 : 1;
    return u64_compare(left->tests[0], right->tests[0]);
}

void faults_init(struct faults *out, const struct matrix *matrix)
{
    size_t projects = matrix->summary->project_count;
    owned_table known = {0};
    owned_mem struct failure *failures = mem_new_array(projects + 1, sizeof *failures);
    *out = (struct faults){0};
    for (uint32_t t = 0; t < matrix->test_count; t++) {
        size_t count = 0;
        for (uint32_t p = 0; p < projects; p++)
            if (cell_is_bad(matrix_letter(matrix, p, t)))
                failures[count++] = (struct failure){
                    hash_message(matrix->messages[(size_t)p * matrix->test_count + t]), p};
        if (count > 1)
            qsort(failures, count, sizeof *failures, by_message);
        for (size_t from = 0, end; from < count; from = end) {
            for (end = from + 1;
                 end < count && failures[end].message_hash == failures[from].message_hash;)
                end++;
            add_failures(out, &known, matrix, t, &failures[from], end - from);
        }
    }
    if (out->count > 1)
        qsort(out->items, out->count, sizeof *out->items, by_projects);
}

void faults_fini(struct faults *self)
{
    for (size_t i = 0; i < self->count; i++) {
        free(self->items[i].tests);
        free(self->items[i].projects);
    }
    free(self->items);
    *self = (struct faults){0};
}

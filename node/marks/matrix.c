/* Builds the matrix in three passes. The module runs of all projects are sorted by path. For each
 * path, the union of the test names gives the columns. Then each run writes its letters. Most
 * projects have the same list of names, so each distinct list is mapped to columns only once.
 *
 * A project that could not collect a parametrized function lists it once, without parameters. That
 * name gets no column in the result; its error is copied to all columns of the function. */
#include "node/marks/matrix.h"

#include "node/marks/table.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <assert.h>
#include <string.h>

#define NO_COLUMN UINT32_MAX

/* One module of one project. */
struct module_run {
    const struct summary_module *module;
    const struct cells *cells; /* NULL if the module reported no tests */
    const uint32_t *columns;   /* the column of each test; NULL without cells */
    size_t first, end;         /* the columns of its module */
};

struct column {
    const char *name;
    const char *module;
    uint32_t function;    /* the first column of the same function */
    uint32_t next;        /* the function's next column, or NO_COLUMN */
    uint32_t last;        /* in a function's first column: its last column */
    bool has_parameters;  /* in a function's first column: some column has parameters */
    bool is_only_missing; /* every project that lists this instructor's test has an error */
    uint32_t index;       /* in the finished matrix; NO_COLUMN if it is left out */
};

struct builder {
    struct matrix *out;
    struct module_run *runs; /* in order of (path, project) */
    size_t run_count;
    struct column *columns; /* of all modules */
    size_t column_count;
    size_t column_capacity;
    uint32_t **maps; /* for each distinct list of test names, the column of each name */
    size_t map_count;
    size_t map_capacity;
    size_t format_info_capacity;
};

bool matrix_has_list(const struct summary_module *module)
{
    return module->phase == SUMMARY_FINISHED && module->blame != BLAME_CLUSTER && module->rec &&
           doc_hash_is_set(&module->rec->cases);
}

bool matrix_is_lost(const struct summary_module *module)
{
    return module->phase == SUMMARY_FINISHED && module->blame != BLAME_CLUSTER &&
           module->outcome != OUTCOME_NONE && module->outcome != OUTCOME_PASSED &&
           module->outcome != OUTCOME_NO_TESTS && module->outcome != OUTCOME_SKIPPED &&
           module->outcome != OUTCOME_CANCELLED;
}

static int by_path(const void *a, const void *b)
{
    const struct summary_module *left = ((const struct module_run *)a)->module;
    const struct summary_module *right = ((const struct module_run *)b)->module;
    int order = strcmp(left->path, right->path);
    return order ? order : u64_compare(left->p, right->p);
}

static void collect_runs(struct builder *self, matrix_find_fn *find, void *arg)
{
    const struct summary *summary = self->out->summary;
    self->runs = mem_new_array(summary->module_count + 1, sizeof *self->runs);
    self->out->lacks_details = mem_new_array(summary->project_count + 1, sizeof(bool));
    for (size_t i = 0; i < summary->module_count; i++) {
        struct module_run module_run = {.module = &summary->modules[i]};
        bool has_list = matrix_has_list(module_run.module);
        if (has_list)
            module_run.cells = find(arg, module_run.module);
        self->out->waiting += has_list && !module_run.cells;
        self->out->lacks_details[module_run.module->p] |= has_list && !module_run.cells;
        if (has_list ? module_run.cells != NULL : matrix_is_lost(module_run.module))
            self->runs[self->run_count++] = module_run;
    }
    qsort(self->runs, self->run_count, sizeof *self->runs, by_path);
}

/* ---- columns --------------------------------------------------------------------------------- */

size_t matrix_function_length(const char *name, const char *module)
{
    size_t path = strlen(module);
    size_t skipped = strncmp(name, module, path) == 0 ? path : 0;
    return skipped + strcspn(name + skipped, "[");
}

static uint32_t add_column(struct builder *self, struct table *functions, const char *name,
                           const char *module)
{
    size_t len = matrix_function_length(name, module);
    uint32_t at = (uint32_t)self->column_count;
    uint32_t *first = table_at(functions, hash_u64(name, len));
    if (*first == TABLE_NONE)
        *first = at;
    array_append(self->columns, self->column_count, self->column_capacity,
                 (struct column){.name = name,
                                 .module = module,
                                 .function = *first,
                                 .next = NO_COLUMN,
                                 .last = at,
                                 .is_only_missing = true});
    struct column *function = &self->columns[*first];
    function->has_parameters |= name[len] != '\0';
    if (*first != at)
        self->columns[function->last].next = at;
    function->last = at;
    return at;
}

struct tables {
    struct table columns;   /* by name */
    struct table functions; /* by name without parameters */
    struct table maps;      /* by the list of names */
};

static uint32_t add_map(struct builder *self, struct tables *tables,
                        const struct module_run *module_run)
{
    const struct cells_names *names = module_run->cells->names;
    uint32_t *map = mem_new_array(names->count + 1, sizeof *map);
    for (size_t i = 0; i < names->count; i++) {
        const char *name = names->items[i];
        uint32_t *at = table_at(&tables->columns, hash_u64(name, strlen(name)));
        if (*at == TABLE_NONE)
            *at = add_column(self, &tables->functions, name, module_run->module->path);
        map[i] = *at;
    }
    self->maps = mem_grow(self->maps, &self->map_capacity, self->map_count + 1, sizeof *self->maps);
    self->maps[self->map_count] = map;
    return (uint32_t)self->map_count++;
}

/* Finds the columns of runs[from … end-1], which have the same module path. */
static void find_columns(struct builder *self, size_t from, size_t end)
{
    struct tables tables = {0};
    size_t before = self->column_count;
    for (size_t i = from; i < end; i++) {
        struct module_run *module_run = &self->runs[i];
        if (!module_run->cells)
            continue;
        uint32_t *map = table_at(&tables.maps, module_run->cells->names->id);
        if (*map == TABLE_NONE)
            *map = add_map(self, &tables, module_run);
        assert(self->maps && *map < self->map_count);
        module_run->columns = self->maps[*map];
        for (size_t t = 0; t < module_run->cells->names->count; t++)
            self->columns[module_run->columns[t]].is_only_missing &=
                module_run->module->is_given && module_run->cells->letters[t] == 'E';
    }
    if (self->column_count == before) /* no project lists a test: use the module's path */
        add_column(self, &tables.functions, self->runs[from].module->path,
                   self->runs[from].module->path);
    for (size_t i = from; i < end; i++) {
        self->runs[i].first = before;
        self->runs[i].end = self->column_count;
    }
    table_fini(&tables.columns);
    table_fini(&tables.functions);
    table_fini(&tables.maps);
}

static void number_columns(struct builder *self)
{
    struct matrix *out = self->out;
    out->tests = mem_new_array(self->column_count + 1, sizeof *out->tests);
    out->modules = mem_new_array(self->column_count + 1, sizeof *out->modules);
    for (size_t i = 0; i < self->column_count; i++) {
        struct column *column = &self->columns[i];
        bool is_plain = column->name[matrix_function_length(column->name, column->module)] == '\0';
        column->index = NO_COLUMN;
        if (is_plain && column->is_only_missing && self->columns[column->function].has_parameters)
            continue;
        column->index = (uint32_t)out->test_count;
        out->modules[out->test_count] = column->module;
        out->tests[out->test_count++] = column->name;
    }
}

/* ---- letters --------------------------------------------------------------------------------- */

static void put_cell(struct builder *self, uint32_t p, const struct column *column, char letter,
                     const char *message)
{
    size_t at = (size_t)p * self->out->test_count + column->index;
    if (column->index == NO_COLUMN)
        return;
    self->out->letters[at] = letter;
    self->out->messages[at] = message;
}

static void put_format_info(struct builder *self, const struct module_run *module_run)
{
    struct matrix *out = self->out;
    for (size_t i = 0; module_run->columns && i < module_run->cells->format_info_count; i++) {
        const struct cells_format_info *format_info = &module_run->cells->format_info[i];
        uint32_t index = self->columns[module_run->columns[format_info->test]].index;
        if (index == NO_COLUMN)
            continue;
        array_append(out->format_info, out->format_info_count, self->format_info_capacity,
                     (struct matrix_format_info){module_run->module->p * out->test_count + index,
                                                 index, module_run->module, format_info});
    }
}

static int by_cell(const void *a, const void *b)
{
    size_t left = ((const struct matrix_format_info *)a)->cell,
           right = ((const struct matrix_format_info *)b)->cell;
    return u64_compare(left, right);
}

const struct matrix_format_info *matrix_format_info(const struct matrix *self, size_t project,
                                                    size_t test)
{
    const struct matrix_format_info key = {.cell = project * self->test_count + test};
    return self->format_info
               ? bsearch(&key, self->format_info, self->format_info_count, sizeof key, by_cell)
               : NULL;
}

struct score matrix_score(const struct matrix *self, const struct scores *scores,
                          const struct matrix_format_info *cell)
{
    return scores_of(scores, cell->module, self->tests[cell->test], &cell->format_info->credit,
                     self->letters[cell->cell]);
}

static void put_run(struct builder *self, const struct module_run *module_run)
{
    uint32_t p = module_run->module->p;
    const char *why = module_run->module->rec ? module_run->module->rec->message : NULL;
    for (size_t i = module_run->first; !module_run->columns && i < module_run->end; i++)
        put_cell(self, p, &self->columns[i], 'E', why);
    for (uint32_t t = 0; module_run->columns && t < module_run->cells->names->count; t++) {
        uint32_t at = module_run->columns[t];
        char letter = module_run->cells->letters[t];
        const char *message = cells_message(module_run->cells, t);
        bool is_whole_function = self->columns[at].index == NO_COLUMN;
        for (at = is_whole_function ? self->columns[at].function : at; at != NO_COLUMN;
             at = is_whole_function ? self->columns[at].next : NO_COLUMN)
            put_cell(self, p, &self->columns[at], letter, message);
    }
}

static int fill_cells(struct builder *self, struct err *err)
{
    struct matrix *out = self->out;
    size_t projects = out->summary->project_count;
    number_columns(self);
    if (projects > 0 && out->test_count > MATRIX_CELLS_MAX / projects)
        return err_refuse(err, ERR_UNPROCESSABLE, "matrix-too-large",
                          "%zu projects have %zu different tests; a matrix may have %zu cells",
                          projects, out->test_count, MATRIX_CELLS_MAX);
    size_t count = projects * out->test_count;
    out->letters = mem_new(count + 1);
    out->messages = mem_new_array(count + 1, sizeof *out->messages);
    memset(out->letters, CELL_NONE, count);
    for (size_t i = 0; i < self->run_count; i++) {
        put_run(self, &self->runs[i]);
        put_format_info(self, &self->runs[i]);
    }
    if (out->format_info)
        qsort(out->format_info, out->format_info_count, sizeof *out->format_info, by_cell);
    return 0;
}

int matrix_init(struct matrix *out, const struct summary *summary, matrix_find_fn *find, void *arg,
                struct err *err)
{
    struct builder builder = {.out = out};
    *out = (struct matrix){.summary = summary};
    collect_runs(&builder, find, arg);
    for (size_t from = 0, end; from < builder.run_count; from = end) {
        const char *path = builder.runs[from].module->path;
        for (end = from + 1;
             end < builder.run_count && strcmp(builder.runs[end].module->path, path) == 0;)
            end++;
        find_columns(&builder, from, end);
    }
    int rc = fill_cells(&builder, err);
    for (size_t i = 0; i < builder.map_count; i++)
        free(builder.maps[i]);
    free(builder.maps);
    free(builder.columns);
    free(builder.runs);
    if (rc)
        matrix_fini(out);
    return rc;
}

void matrix_fini(struct matrix *self)
{
    free(self->tests);
    free(self->modules);
    free(self->letters);
    free(self->lacks_details);
    free(self->messages);
    free(self->format_info);
    *self = (struct matrix){0};
}

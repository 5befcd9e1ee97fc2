/* The command `testmesh diff`, which fetches two evaluations and prints the marks and tests that
 * changed between them. */
#include "cli/client.h"
#include "cli/compare.h"
#include "cli/resolve.h"
#include "cli/terminal.h"
#include "cli/verb.h"
#include "proto/base/mem.h"

#include <stdio.h>

struct diff_options {
    struct verb_shared shared;
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct diff_options),
    VERB_JSON_ROW(struct diff_options, "Print the changes as JSON"),
};

static const struct opt_table table = {
    .program = "testmesh diff",
    .usage = "[options] FIRST [SECOND]",
    .examples = "week-3 week-3-late\n",
    .about =
        "Shows what changed between two evaluations: marks, and tests that pass or fail only in "
        "the second, which is the latest by default. Exit code 1 means that a test fails only "
        "in the second.",
    .rows = rows,
    .row_count = countof(rows),
};

/* One of the two evaluations: its marks, and the outcome of each test in each project. */
struct side {
    struct result result;
    struct grid grid;
};

static int fetch_side(struct http_client *http, const struct verb_shared *shared,
                      const char *wanted, struct side *out, struct err *err)
{
    owned_answer answer = {0};
    owned_buf body = BUF_INIT;
    owned_mem char *id = resolve_evaluation(http, shared, wanted, err);
    if (id == NULL)
        return err->code;
    owned_mem char *path = mem_printf("/evaluation/%s", id);
    int rc = http_expect(http, &(struct http_request){.path = path}, &answer, err);
    if (rc == 0)
        rc = result_read_answer(&out->result, buf_str(&answer.body), answer.body.len, err);
    return rc != 0 ? rc : client_get_grid(http, id, &out->grid, &body, err);
}

static int print_changes(const struct side *first, const struct side *second, bool is_json)
{
    struct terminal terminal;
    owned_compare compare = {0};
    owned_buf out = BUF_INIT;
    terminal_init(&terminal, stdout);
    compare_init(&compare, &first->grid, &first->result, &second->grid, &second->result);
    if (is_json) {
        compare_put_json(&compare, &out);
        verb_print(&out);
    } else {
        compare_put_table(&compare, terminal.colour, &out);
        verb_say(&out);
    }
    owned_buf pairing = BUF_INIT;
    compare_put_pairing(&compare, &pairing);
    if (pairing.len > 0)
        fprintf(stderr, "testmesh: %s\n", buf_str(&pairing));
    if (first->grid.waiting + second->grid.waiting > 0)
        fprintf(stderr, "testmesh: some tests are missing: no reachable node has them\n");
    return compare.failing > 0 ? CLI_FAILED : CLI_PASSED;
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)parts;
    const struct diff_options *self = options;
    struct err err = ERR_INIT;
    struct side sides[2] = {0};
    owned_http *http = verb_connect(&self->shared, &err);
    int rc = http == NULL ? err.code : 0;
    for (size_t i = 0; i < countof(sides) && rc == 0; i++)
        rc = fetch_side(http, &self->shared, opt_list_at(operands, i), &sides[i], &err);
    int code = rc != 0 ? verb_fail(&err) : print_changes(&sides[0], &sides[1], self->shared.json);
    for (size_t i = 0; i < countof(sides); i++) {
        result_fini(&sides[i].result);
        grid_fini(&sides[i].grid);
    }
    return code;
}

const struct cli_verb diff_verb = {.name = "diff",
                                   .summary = "Show what changed between two evaluations",
                                   .table = &table,
                                   .target_size = sizeof(struct diff_options),
                                   .operands_min = 1,
                                   .operands_max = 2,
                                   .without_node = TEMPORARY_NODE_READS,
                                   .run = run};

/* A refusal from any JSON, also as the cells of a table: its words never drive a terminal. */
#include "cli/advice.h"
#include "cli/tabular.h"

#include <assert.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct tabular_column columns[] = {{.title = "a", .kind = TABULAR_PATH},
                                                    {.title = "b", .kind = TABULAR_NOTE}};
    owned_json *problem = json_in_parse((const char *)data, size, NULL);
    owned_tabular table = {.columns = columns, .column_count = 2};
    owned_buf words = BUF_INIT;
    owned_buf out = BUF_INIT;
    advice_put(&(struct advice_refusal){.url = "u", .status = 400, .problem = problem}, &words);
    tabular_add(&table, TEXT_PLAIN, "%s", buf_str(&words));
    tabular_add(&table, TEXT_PLAIN, "%s", buf_str(&words));
    tabular_put(&table, size % 100, false, &out);
    assert(words.len > 0 && strchr(buf_str(&words), 0x1b) == NULL);
    return 0;
}

/* A list of tests from any bytes, as another node may send it: its letters are pytest's, one a
 * name, and only what failed or was skipped has words. */
#include "node/marks/cells.h"

#include <assert.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct cells_cache *shelf = cells_cache_new(1 << 16);
    struct cells_builder *maker = cells_builder_new();
    struct hash list = hash_of(data, size);
    const char *at = (const char *)data, *end = at + size, *stop;
    for (; at < end && (stop = memchr(at, '\n', (size_t)(end - at))) != NULL; at = stop + 1)
        cells_builder_line(maker, at, (size_t)(stop - at));
    const struct cells *cells = cells_builder_end(maker, shelf, &list);
    for (uint32_t i = 0; i < cells->names->count; i++) {
        const char *message = cells_message(cells, i);
        assert(strchr(".FEsxX-", cells->letters[i]) && cells->letters[i]);
        assert(!message || cell_is_bad(cells->letters[i]) || cell_is_skip(cells->letters[i]));
        assert(!message || strlen(message) <= CELL_MESSAGE_MAX);
    }
    cells_release(shelf, cells);
    cells_cache_free(shelf);
    return 0;
}

/* matrix_reader: parses each module's stored list of tests into `struct cells`, a compact form of
 * its outcomes. The cells are cached by the list's hash, so modules with equal lists share them,
 * and a later request reads only new lists. A request holds its cells in the cache until it has
 * responded. */
#include "node/report/matrix_reader.h"

#include "node/marks/table.h"
#include "node/report/cache.h"
#include "proto/base/mem.h"

#include <string.h>

struct matrix_reader {
    struct reader reader;
    matrix_respond_fn *respond;
    void *arg;
    const struct cells **cells; /* held, one for each added module; NULL if its list is missing */
    size_t count;
    struct table by_hash;        /* maps a cache key to an index in `cells` */
    struct cells_builder *maker; /* parses the current module's list; or NULL */
};

static struct reports *cache_of(const struct reader *reader)
{
    return reader->pending.request.backend->reports;
}

/* Returns the cache key of a module's cells. If students get the texts of a second run (one without
 * the hidden tests), the key covers the lists of both runs. */
static struct hash cache_key_of(const struct reader *reader, const struct summary_module *module)
{
    struct hash lists[2] = {module->rec->cases};
    if (module->second && module->second->rec)
        lists[1] = module->second->rec->cases;
    return view_replaces_texts(&reader->view, module) ? hash_of(lists, sizeof lists) : lists[0];
}

static uint32_t *index_of(struct matrix_reader *self, const struct summary_module *module)
{
    const struct hash list = cache_key_of(&self->reader, module);
    uint64_t key;
    memcpy(&key, list.bytes, sizeof key);
    return table_at(&self->by_hash, key);
}

static int open_report(struct reader *reader, struct err *err)
{
    struct matrix_reader *self = (struct matrix_reader *)reader;
    const struct summary *summary = &reader->view.summary;
    (void)err;
    self->cells = mem_new_array(summary->module_count + 1, sizeof(const struct cells *));
    for (size_t i = 0; i < summary->module_count; i++) {
        const struct summary_module *module = &summary->modules[i];
        uint32_t *index = matrix_has_list(module) ? index_of(self, module) : NULL;
        if (index && *index == TABLE_NONE) {
            *index = (uint32_t)self->count++;
            reader_add(reader, module);
        }
    }
    return 0;
}

static enum reader_choice begin(struct reader *reader, const struct summary_module *module)
{
    struct matrix_reader *self = (struct matrix_reader *)reader;
    struct reports *cache = cache_of(reader);
    const struct hash list = cache_key_of(reader, module);
    pthread_mutex_lock(&cache->cells_mutex);
    self->cells[reader->at] = cells_hold(cache->cells, &list);
    pthread_mutex_unlock(&cache->cells_mutex);
    if (self->cells[reader->at])
        return READER_SKIP;
    self->maker = cells_builder_new();
    return READER_READ;
}

static void take_line(struct reader *reader, const char *line, size_t len)
{
    cells_builder_line(((struct matrix_reader *)reader)->maker, line, len);
}

static void end(struct reader *reader, const struct summary_module *module, bool is_whole)
{
    struct matrix_reader *self = (struct matrix_reader *)reader;
    struct reports *cache = cache_of(reader);
    const struct hash list = cache_key_of(reader, module);
    struct cells_builder *maker = steal_ptr(&self->maker);
    if (!is_whole) {
        cells_builder_free(maker);
        return;
    }
    pthread_mutex_lock(&cache->cells_mutex);
    self->cells[reader->at] = cells_builder_end(maker, cache->cells, &list);
    pthread_mutex_unlock(&cache->cells_mutex);
}

static const struct cells *find_cells(void *arg, const struct summary_module *module)
{
    struct matrix_reader *self = arg;
    uint32_t at = *index_of(self, module);
    return at == TABLE_NONE ? NULL : self->cells[at];
}

static void release_cells(struct matrix_reader *self)
{
    struct reports *cache = cache_of(&self->reader);
    if (self->count == 0)
        return;
    pthread_mutex_lock(&cache->cells_mutex);
    for (; self->count > 0; self->count--)
        if (self->cells[self->count - 1])
            cells_release(cache->cells, self->cells[self->count - 1]);
    pthread_mutex_unlock(&cache->cells_mutex);
}

static void respond_with_matrix(struct reader *reader, struct http_exchange *x)
{
    struct matrix_reader *self = (struct matrix_reader *)reader;
    struct err err = ERR_INIT;
    owned_matrix matrix = {0};
    if (matrix_init(&matrix, &reader->view.summary, find_cells, self, &err))
        http_reply_problem(x, &err);
    else
        self->respond(x, &reader->view, &matrix, self->arg);
    /* Releasing may free a lot of memory, so it is done here and not on the event loop. */
    release_cells(self);
}

static void fini(struct reader *reader)
{
    struct matrix_reader *self = (struct matrix_reader *)reader;
    release_cells(self);
    if (self->maker)
        cells_builder_free(self->maker);
    table_fini(&self->by_hash);
    free(self->cells);
    free(self->arg);
}

void matrix_read(const struct request *request, const struct doc *doc, enum audience recipient,
                 matrix_respond_fn *respond, void *arg_owned)
{
    static const struct reader_kind kind = {.size = sizeof(struct matrix_reader),
                                            .open = open_report,
                                            .begin = begin,
                                            .line = take_line,
                                            .end = end,
                                            .respond = respond_with_matrix,
                                            .fini = fini};
    struct matrix_reader *self = reader_new(request, doc, &kind);
    self->respond = respond;
    self->arg = arg_owned;
    self->reader.recipient = recipient;
    reader_start(&self->reader);
}

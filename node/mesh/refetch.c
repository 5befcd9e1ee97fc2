/* Restores damaged and missing files from peers.
 *
 * A damaged file is known only by its hash, so a pass reads the inventories to find the
 * evaluations that name it. Each step reads a few of them and then pauses, to keep the event loop
 * responsive. An evaluation with absent files starts a fetch and is put on the list of the next
 * pass, which checks whether they have arrived. Passes repeat with exponential backoff until that
 * list is empty. */
#include "node/mesh/refetch.h"

#include "node/mesh/copies.h"
#include "node/mesh/keeper.h"
#include "node/mesh/step.h"
#include "proto/base/array.h"
#include "proto/base/byid.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <stdlib.h>

#define STEP_DOCS 32
#define PAUSE_MS  20 /* The pause between steps, plus 1 ms for every FILES_PER_MS files. */
/* The pause while no file is absent and this node is still offering copies to peers. */
#define YIELD_MS     1000
#define FILES_PER_MS 16
#define RETRY_MS     500 /* The first delay between passes; it doubles. */
#define RETRY_MAX_MS 300000

struct evals {
    uint64_t *ids;
    size_t count, capacity;
};

struct refetch {
    uint64_t **sought; /* The short hashes of the absent files, sorted. */
    size_t sought_count, sought_capacity;
    struct evals pass; /* The evaluations that this pass has yet to read, from the end. */
    struct evals next; /* The evaluations of the next pass. */
    bool has_new_damage;
    bool is_fetching;
    uint32_t retry_ms;
    uint64_t next_ms;  /* The time of the next step. */
    uint64_t renew_ms; /* The time of the next daily pass over all assignments. */
};

static void evals_add(struct evals *evals, uint64_t id)
{
    array_append(evals->ids, evals->count, evals->capacity, id);
}

static uint64_t *find_sought(const struct refetch *refetch, const struct hash *blob)
{
    return byid_find(refetch->sought, refetch->sought_count, hash_short(blob));
}

static void add_sought(struct refetch *refetch, const struct hash *blob)
{
    if (find_sought(refetch, blob))
        return;
    uint64_t *id = mem_new(sizeof *id);
    *id = hash_short(blob);
    refetch->sought =
        byid_add(refetch->sought, &refetch->sought_count, &refetch->sought_capacity, id);
}

/* ---- one evaluation -------------------------------------------------------------------------- */

static void fetch_files(struct mesh *self, uint64_t eval, const struct wire_file *files,
                        size_t count)
{
    size_t alive_count, source_count = 0;
    const uint64_t *alive = swim_alive(self->swim, &alive_count);
    uint64_t *sources = step_scratch(self, alive_count * sizeof *sources);
    struct swim_view view;
    for (size_t i = 0; i < alive_count; i++)
        if (swim_member(self->swim, alive[i], &view) && !view.is_self && view.is_compatible &&
            !wire_member_is_worker(&view.member))
            sources[source_count++] = alive[i];
    struct pending_blobs wanted = keeper_blobs(self, eval, files, count);
    wanted.is_sought = true;
    (void)pending_fetch(self, &wanted, sources, source_count);
    self->refetch->is_fetching = true;
    evals_add(&self->refetch->next, eval);
}

/* Fetches the evaluation's absent files, if any. Returns the number of all its files. */
static size_t repair_evaluation(struct mesh *self, uint64_t eval)
{
    struct refetch *refetch = self->refetch;
    const struct docs *docs = self->config.docs;
    struct docs_info info;
    bool is_wanted = docs->info(docs->arg, eval, &info) && !keeper_is_unwanted(self, &info);
    owned_inventory inventory = {0};
    if (!is_wanted || !keeper_find_inventory(self, eval, &inventory))
        return 0;
    struct wire_file *files = inventory.files;
    size_t count = inventory.file_count, absent = 0;
    bool needs_all = info.is_kept && info.is_final && copies_is_keeper(self, &inventory);
    for (size_t i = 0; i < count; i++) {
        const struct hash *blob = &files[i].hash;
        uint64_t *sought = find_sought(refetch, blob);
        if ((needs_all || sought) && !keeper_has_file(self, &files[i])) {
            add_sought(refetch, blob);
            files[absent++] = files[i];
        } else if (sought) {
            byid_remove(refetch->sought, &refetch->sought_count, *sought);
            free(sought);
            copies_got_files(self, eval);
        }
    }
    if (absent > 0)
        fetch_files(self, eval, files, absent);
    return count;
}

/* ---- passes ---------------------------------------------------------------------------------- */

static void add_stored(void *arg, const struct docs_info *info)
{
    struct refetch *refetch = arg;
    if (info->is_kept || refetch->sought_count > 0)
        evals_add(&refetch->next, info->id);
}

static void begin_pass(struct mesh *self)
{
    struct refetch *refetch = self->refetch;
    if (refetch->has_new_damage || refetch->renew_ms <= self->now_ms) {
        refetch->next.count = 0;
        self->config.docs->each(self->config.docs->arg, add_stored, refetch);
        refetch->has_new_damage = false;
        refetch->renew_ms = self->now_ms + COPIES_RENEW_MS;
        refetch->retry_ms = RETRY_MS;
    } else if (refetch->retry_ms * 2 <= RETRY_MAX_MS) {
        refetch->retry_ms *= 2;
    }
    free(refetch->pass.ids);
    refetch->pass = refetch->next;
    refetch->next = (struct evals){0};
}

/* Before a node has caught up it may not know its peers, and would take their files for lost. */
uint64_t refetch_deadline(const struct mesh *self)
{
    const struct refetch *refetch = self->refetch;
    if (!self->copies || self->is_draining || self->is_short || refetch->is_fetching ||
        catch_up_state(self->catch_up) != CATCH_UP_DONE)
        return UINT64_MAX;
    if (refetch->pass.count > 0 || refetch->has_new_damage)
        return refetch->next_ms;
    return refetch->next.count > 0 ? refetch->next_ms + refetch->retry_ms : refetch->renew_ms;
}

void refetch_tick(struct mesh *self)
{
    struct refetch *refetch = self->refetch;
    size_t files = 0;
    if (refetch_deadline(self) > self->now_ms)
        return;
    if (refetch->pass.count == 0)
        begin_pass(self);
    for (size_t i = 0; i < STEP_DOCS && refetch->pass.count > 0; i++) {
        files += repair_evaluation(self, refetch->pass.ids[--refetch->pass.count]);
        if (refetch->is_fetching || files >= KEEPER_STEP_FILES)
            break;
    }
    bool yields =
        refetch->pass.count > 0 && refetch->sought_count == 0 && mesh_unconfirmed(self) > 0;
    refetch->next_ms = self->now_ms + (yields ? YIELD_MS : PAUSE_MS) + files / FILES_PER_MS;
}

/* ---- events ---------------------------------------------------------------------------------- */

void refetch_init(struct mesh *self)
{
    self->refetch = mem_new(sizeof *self->refetch);
    self->refetch->renew_ms = self->now_ms;
}

void refetch_free(struct mesh *self)
{
    struct refetch *refetch = self->refetch;
    for (size_t i = 0; i < refetch->sought_count; i++)
        free(refetch->sought[i]);
    free(refetch->sought);
    free(refetch->pass.ids);
    free(refetch->next.ids);
    free(refetch);
}

void refetch_damaged(struct mesh *self, const struct hash *blob)
{
    if (!self->copies || OWN_BREAKS(self, OWN_NO_REFETCH))
        return;
    add_sought(self->refetch, blob);
    self->refetch->has_new_damage = true;
}

/* The document that names an absent file may have been damaged too, so it is read when its final
 * result comes back. */
void refetch_changed(struct mesh *self, uint64_t eval, unsigned changed)
{
    if (self->refetch->sought_count > 0 && (changed & DOC_CHANGED_COM))
        evals_add(&self->refetch->next, eval);
}

void refetch_fetched(struct mesh *self)
{
    assert(self->refetch->is_fetching);
    self->refetch->is_fetching = false;
}

/* Replaces whole files of the data folder in the disk thread.
 *
 * Each new text queues a job, and takes the place of the text that still waits. The first job to
 * run writes the newest text, and the later ones find nothing to do. So a slow disk gets few
 * writes, and yet each text, or a newer one, is durable before anything that is queued later. */
#include "node/store/line.h"
#include "node/store/store_inner.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <string.h>

#define PEERS_FILE      "peers.txt"
#define PEERS_MAX_BYTES (1 << 20)

struct rewrite_job {
    struct disk_job job;
    struct store *store;
    _Atomic(char *) *waiting;
    const char *file; /* static */
};

static void run_rewrite(struct disk_job *job, struct segments *log)
{
    (void)log;
    const struct rewrite_job *self = (struct rewrite_job *)job;
    owned_mem char *text = atomic_exchange(self->waiting, NULL);
    owned_mem char *path = mem_printf("%s/%s", self->store->dir, self->file);
    owned_mem char *tmp = mem_printf("%s/rewritten", self->store->tmp_dir);
    if (text)
        (void)!disk_place_file(self->store->ops, tmp, path, text, strlen(text), &job->err);
}

static void done_rewrite(struct disk_job *job)
{
    owned_mem struct rewrite_job *self = (struct rewrite_job *)job;
    bool is_peers = strcmp(self->file, PEERS_FILE) == 0;
    if (job->err.code != ERR_NONE)
        log_warn(is_peers ? "peers_not_written" : "store_index", "why=%s", job->err.text);
}

/* While the store is being opened there is no disk thread, and the file is written at once. */
static void rewrite_file(struct store *self, const char *file, _Atomic(char *) *waiting,
                         const char *text)
{
    struct rewrite_job *job = mem_new(sizeof *job);
    *job = (struct rewrite_job){.job = {.run = run_rewrite, .done = done_rewrite},
                                .store = self,
                                .waiting = waiting,
                                .file = file};
    free(atomic_exchange(waiting, mem_strdup(text)));
    if (self->disk) {
        disk_submit(self->disk, &job->job);
    } else {
        run_rewrite(&job->job, NULL);
        done_rewrite(&job->job);
    }
}

void store_save_peers(struct store *self, const char *text)
{
    rewrite_file(self, PEERS_FILE, &self->waiting_peers, text);
}

void store_read_peers(const struct store *self, struct buf *out)
{
    owned_mem char *path = mem_printf("%s/" PEERS_FILE, self->dir);
    if (file_read(path, PEERS_MAX_BYTES, out, NULL))
        buf_clear(out);
}

/* An evaluation that is being sealed may lose its line. The next start then reads its file. */
void store_write_index(struct store *self)
{
    owned_buf text = BUF_INIT;
    for (size_t i = 0; i < self->entries.count; i++) {
        const struct entry *entry = self->entries.order[i];
        if (!entry->final)
            continue;
        owned_buf json = BUF_INIT;
        entry_encode(entry, &json);
        line_encode(json.data, json.len, &text);
    }
    rewrite_file(self, "evals/index.jsonl", &self->waiting_index, buf_str(&text));
}

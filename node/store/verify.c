/* `testmesh verify`: audits every file of a data folder or backup, and counts the blobs that
 * documents refer to but the folder lacks. Those are no faults, since they may be evicted or on
 * other nodes. */
#include "node/store/verify.h"

#include "node/store/backup.h"
#include "node/store/nodefile.h"
#include "node/store/records.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <unistd.h>

struct verify {
    struct audit audit;
    struct records records;
    struct id_set named; /* the blobs that documents refer to */
};

static void verify_fini(struct verify *self)
{
    audit_fini(&self->audit);
    records_fini(&self->records);
    id_set_fini(&self->named);
}

static int on_file(void *arg, const struct walk_file *file, const struct walk_content *content,
                   struct err *err)
{
    struct verify *self = arg;
    (void)err;
    if (file->kind == WALK_RECORDS)
        records_add(&self->records, &content->records, NULL);
    else if (file->kind == WALK_RESULT)
        doc_each_blob(content->doc, id_set_add_hash, &self->named);
    return 0;
}

static size_t count_absent(struct verify *self)
{
    size_t count = 0;
    for (size_t i = 0; i < self->records.count; i++)
        doc_each_blob(self->records.docs[i], id_set_add_hash, &self->named);
    id_set_sort(&self->named);
    for (size_t i = 0; i < self->named.count; i++)
        count += !id_set_has(&self->audit.blobs, self->named.ids[i]);
    return count;
}

/* Checks that the folder is a data folder or a backup, and verifies the files that identify it. */
static int check_kind(struct audit *audit, struct err *err)
{
    owned_mem char *log = mem_printf("%s/log", audit->root);
    struct err cause = ERR_INIT;
    if (access(log, F_OK) && errno == EACCES)
        return err_set(err, ERR_FORBIDDEN, "read %s: %m", audit->root);
    int rc = backup_check_format(audit->root, &cause);
    if (rc == ERR_INVALID)
        return err_set(err, ERR_INVALID, "%s", cause.text);
    if (rc == ERR_NOT_FOUND && !file_exists(log))
        return err_set(err, ERR_NOT_FOUND, "%s is neither a data folder nor a backup", audit->root);
    if (rc == ERR_CORRUPT || nodefile_verify(audit->root, &cause))
        audit_fault(audit, &cause);
    return 0;
}

int verify_folder(const char *folder, audit_progress_fn *progress, struct buf *report,
                  struct err *err)
{
    __attribute__((cleanup(verify_fini))) struct verify self = {0};
    self.audit = (struct audit){.root = folder,
                                .last = WALK_ENV,
                                .on_file = on_file,
                                .arg = &self,
                                .progress = progress,
                                .report = report};
    if (check_kind(&self.audit, err) || audit_run(&self.audit, err))
        return err->code;
    size_t absent = count_absent(&self);
    buf_printf(report, "checked %s: %zu files, %.1f MB\n", folder, self.audit.files,
               (double)self.audit.bytes / 1e6);
    if (absent > 0)
        buf_printf(report,
                   "absent sources and outputs: %zu; they may be evicted or on other nodes\n",
                   absent);
    return audit_verdict(&self.audit, err);
}

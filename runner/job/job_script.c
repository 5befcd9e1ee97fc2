/* Passes the source and the standard input of a script job to its sandbox. Both are sealed
 * in-memory files, which cannot be changed and leave nothing on the disk. */
#include "proto/base/file.h"
#include "runner/job/job_inner.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#define SEALS (F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE)

/* Creates such a file, and adds it to `theirs`, the descriptors that the job's process receives. */
static int pass_sealed_file(struct job *self, const char *name, const void *bytes, size_t len,
                            struct err *err)
{
    int fd = memfd_create(name, MFD_CLOEXEC | MFD_ALLOW_SEALING);
    if (fd < 0)
        return err_set(err, ERR_IO, "memfd: %m");
    self->theirs[self->their_count++] = fd;
    int code = len > 0 ? file_write_all(fd, bytes, len, err) : 0;
    if (code != 0)
        return code;
    if (lseek(fd, 0, SEEK_SET) != 0 || fcntl(fd, F_ADD_SEALS, SEALS) < 0)
        return err_set(err, ERR_IO, "seal: %m");
    return 0;
}

int job_open_script(struct job *self, struct err *err)
{
    const struct job_script *script = self->spec.script;
    int code = pass_sealed_file(self, "script", script->source, script->source_len, err);
    return code ? code : pass_sealed_file(self, "stdin", script->input, script->input_len, err);
}

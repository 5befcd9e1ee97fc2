/* The harness, as it is inside this binary, and how it gets to disk. */
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/jail/jail.h"
#include "runner/job/engine.h"

#include <string.h>
#include <sys/stat.h>

/* The build writes runtime_files.tbl, with a row for each file. */
#define RUNTIME_FILE(name, symbol)                                                                 \
    extern const unsigned char symbol[];                                                           \
    extern const size_t symbol##_len;
#include <runtime_files.tbl>
#undef RUNTIME_FILE

/* A file that is there already is left alone: syncing a disk takes longer than starting a node. */
static int write_file(const char *path, const unsigned char *bytes, size_t len, struct err *err)
{
    owned_buf there = BUF_INIT;
    struct err unused = ERR_INIT;
    if (file_read(path, len, &there, &unused) == 0 && there.len == len &&
        memcmp(there.data, bytes, len) == 0)
        return 0;
    return file_replace(path, bytes, len, 0644, err);
}

int engine_write_runtime(const char *dir, struct err *err)
{
    const struct {
        const char *name;
        const unsigned char *bytes;
        size_t len;
    } files[] = {
#define RUNTIME_FILE(name, symbol) {name, symbol, symbol##_len},
#include <runtime_files.tbl>
#undef RUNTIME_FILE
    };
    int code = jail_write_runtime(dir, err);
    for (size_t i = 0; i < countof(files) && code == 0; i++) {
        owned_mem char *path = mem_printf("%s/%s", dir, files[i].name);
        code = write_file(path, files[i].bytes, files[i].len, err);
    }
    if (code == 0 && chmod(dir, 0755) < 0)
        code = err_set(err, ERR_IO, "chmod %s: %m", dir);
    return code;
}

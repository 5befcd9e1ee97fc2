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

typedef int file_fn(const char *path, const unsigned char *bytes, size_t len, struct err *err);

static int check_file(const char *path, const unsigned char *bytes, size_t len, struct err *err)
{
    owned_buf there = BUF_INIT;
    int code = file_read(path, len, &there, err);
    if (code == ERR_NOT_FOUND || code == ERR_TOO_LARGE ||
        (code == 0 && (there.len != len || memcmp(buf_str(&there), bytes, len) != 0)))
        return err_set(err, ERR_CORRUPT, "%s is missing or has changed", path);
    return code;
}

/* A file that is there already is left alone: syncing a disk takes longer than starting a node. */
static int write_file(const char *path, const unsigned char *bytes, size_t len, struct err *err)
{
    struct err unused = ERR_INIT;
    if (check_file(path, bytes, len, &unused) == 0)
        return 0;
    return file_replace(path, bytes, len, 0644, err);
}

static int each_file(const char *dir, file_fn *fn, struct err *err)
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
    int code = 0;
    for (size_t i = 0; i < countof(files) && code == 0; i++) {
        owned_mem char *path = mem_printf("%s/%s", dir, files[i].name);
        code = fn(path, files[i].bytes, files[i].len, err);
    }
    return code;
}

int engine_check_runtime(const char *dir, struct err *err)
{
    return each_file(dir, check_file, err);
}

int engine_write_runtime(const char *dir, struct err *err)
{
    int code = jail_write_runtime(dir, err);
    if (code == 0)
        code = each_file(dir, write_file, err);
    if (code == 0 && chmod(dir, 0755) < 0)
        code = err_set(err, ERR_IO, "chmod %s: %m", dir);
    return code;
}

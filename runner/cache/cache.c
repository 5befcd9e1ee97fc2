/* Verifies cached projects and environments against their manifests, the lists of checksums that
 * were written with them. */
#include "runner/cache/cache.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/cache/cache_manifest.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

static int needs_check(const struct dirent *entry)
{
    const char *name = entry->d_name;
    return name[0] != '.' && !str_ends_with(name, CACHE_CODES_EXT) &&
           !str_starts_with(name, CACHE_RUN_PREFIX);
}

/* Checks an entry against its manifest. If it is a manifest, the entry that it describes must
 * exist. */
static int verify_entry(const char *dir, const char *name, uint64_t *bytes, struct err *err)
{
    owned_mem char *path = mem_printf("%s/%s", dir, name);
    if (!str_ends_with(name, CACHE_MANIFEST_EXT))
        return cache_manifest_check(path, bytes, err);
    path[strlen(path) - strlen(CACHE_MANIFEST_EXT)] = '\0';
    return file_exists(path) ? 0 : err_set(err, ERR_CORRUPT, "%s is missing", path);
}

int cache_verify_tree(const char *dir, uint64_t *bytes, struct err *err)
{
    owned_mem struct dirent **entries = NULL;
    int count = scandir(dir, &entries, needs_check, NULL);
    if (count < 0)
        return err_set(err, errno == ENOENT ? ERR_NOT_FOUND : ERR_UNAVAILABLE, "read %s: %m", dir);
    int rc = 0;
    for (int i = 0; i < count; i++) {
        struct err cause = ERR_INIT;
        int entry_rc = rc == ERR_CORRUPT ? 0 : verify_entry(dir, entries[i]->d_name, bytes, &cause);
        if (entry_rc && (rc == 0 || entry_rc != ERR_NOT_FOUND)) /* keep the most serious error */
            rc = err_set(err, cause.code, "%s", cause.text);
        free(entries[i]);
    }
    return rc;
}

int cache_verify_env(const char *dir, uint64_t *bytes, struct err *err)
{
    owned_mem char *marker = mem_printf("%s/" CACHE_ENV_MARKER, dir);
    struct stat info;
    int rc = cache_manifest_check(dir, bytes, err);
    if (rc == ERR_NOT_FOUND && lstat(marker, &info) == 0 && !(info.st_mode & S_IWUSR))
        return err_set(err, ERR_CORRUPT, "%s" CACHE_MANIFEST_EXT " is missing", dir);
    return rc;
}

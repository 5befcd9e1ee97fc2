/* Builds the Landlock rule set for tests and installers that run without a sandbox. System folders
 * are readable and temporary ones writable. "Secrets" are paths that must stay unreadable even
 * inside a readable folder. */
#include "runner/jail/file_rules.h"

#include "proto/base/dir.h"
#include "proto/base/mem.h"

#include <fcntl.h>
#include <linux/landlock.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define ABI_MIN      2 /* version 1 forbids every move of a file to another folder */
#define ABI_TRUNCATE 3

#define TRUNCATE    (UINT64_C(1) << 14) /* Debian 12's headers lack it */
#define ALL         (TRUNCATE | (TRUNCATE - 1))
#define READ        (LANDLOCK_ACCESS_FS_EXECUTE | LANDLOCK_ACCESS_FS_READ_FILE)
#define WRITE       (ALL & ~(LANDLOCK_ACCESS_FS_MAKE_BLOCK | LANDLOCK_ACCESS_FS_MAKE_CHAR))
#define FILE_RIGHTS (READ | LANDLOCK_ACCESS_FS_WRITE_FILE | TRUNCATE)

/* resolv.conf is often a link that leads out of /etc. */
static const char *const readable[] = {"/usr",   "/bin",   "/sbin",           "/lib",
                                       "/lib32", "/lib64", "/libx32",         "/etc",
                                       "/proc",  "/sys",   "/etc/resolv.conf"};
static const char *const writable[] = {"/tmp",      "/var/tmp",  "/dev/shm",    "/dev/null",
                                       "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom",
                                       "/dev/tty",  "/dev/ptmx", "/dev/pts"};

struct rules {
    int fd;
    uint64_t supported; /* the access rights that this kernel knows */
    const char *const *secrets;
};

static bool is_below(const char *path, const char *folder)
{
    size_t len = strlen(folder);
    return strncmp(path, folder, len) == 0 && path[len] == '/';
}

/* A path for which no rule can be made stays forbidden. */
static void allow_path(const struct rules *self, const char *path, uint64_t rights)
{
    struct stat st;
    owned_fd int fd = open(path, O_PATH | O_CLOEXEC);
    if (fd < 0 || fstat(fd, &st) != 0)
        return;
    const struct landlock_path_beneath_attr rule = {
        .parent_fd = fd,
        .allowed_access = rights & self->supported & (S_ISDIR(st.st_mode) ? ALL : FILE_RIGHTS)};
    (void)syscall(SYS_landlock_add_rule, self->fd, LANDLOCK_RULE_PATH_BENEATH, &rule, 0);
}

/* Landlock has no rule that forbids, so a folder with a secret is allowed entry by entry. */
static void allow_except_secrets(const struct rules *self, const char *real_path)
{
    bool has_secret = false;
    for (const char *const *secret = self->secrets; *secret != NULL; secret++) {
        if (strcmp(*secret, real_path) == 0)
            return;
        has_secret = has_secret || is_below(*secret, real_path);
    }
    if (!has_secret) {
        allow_path(self, real_path, READ);
        return;
    }
    owned_dir DIR *folder = opendir(real_path);
    for (const char *name; (name = dir_next_name(folder));) {
        struct stat st;
        owned_mem char *path = mem_printf("%s/%s", real_path, name);
        if (lstat(path, &st) == 0 && !S_ISLNK(st.st_mode))
            allow_except_secrets(self, path);
    }
}

static void allow_reading(const struct rules *self, const char *path)
{
    owned_mem char *real_path = realpath(path, NULL);
    if (real_path != NULL)
        allow_except_secrets(self, real_path);
}

int file_rules_open(const struct jail_bind *paths, size_t count, const char *const *secrets,
                    struct err *err)
{
    long abi = syscall(SYS_landlock_create_ruleset, NULL, 0, LANDLOCK_CREATE_RULESET_VERSION);
    if (abi < ABI_MIN) {
        err_set(err, ERR_UNAVAILABLE, "they need Linux 5.19 or later with Landlock");
        return -1;
    }
    struct rules rules = {.supported = abi >= ABI_TRUNCATE ? ALL : ALL & ~TRUNCATE,
                          .secrets = secrets};
    const struct landlock_ruleset_attr handled = {.handled_access_fs = rules.supported};
    rules.fd = (int)syscall(SYS_landlock_create_ruleset, &handled, sizeof handled, 0);
    if (rules.fd < 0) {
        err_set(err, ERR_UNAVAILABLE, "create Landlock rules: %m");
        return -1;
    }
    allow_path(&rules, "/", LANDLOCK_ACCESS_FS_READ_DIR);
    for (size_t i = 0; i < countof(readable); i++)
        allow_reading(&rules, readable[i]);
    for (size_t i = 0; i < countof(writable); i++)
        allow_path(&rules, writable[i], WRITE);
    for (size_t i = 0; i < count; i++) {
        if (paths[i].writable)
            allow_path(&rules, paths[i].source, WRITE);
        else
            allow_reading(&rules, paths[i].source);
    }
    return rules.fd;
}

bool file_rules_protect(const char *secret)
{
    for (size_t i = 0; i < countof(writable); i++) {
        owned_mem char *folder = realpath(writable[i], NULL);
        if (folder != NULL && is_below(secret, folder))
            return false;
    }
    return true;
}

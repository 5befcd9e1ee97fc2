/* Lists an environment's packages from the names of its .dist-info folders. */
#include "runner/env/packages.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/env/graph.h"
#include "runner/env/requirements.h"

#include <dirent.h>
#include <string.h>
#include <sys/stat.h>

#define GRAPH_READ_MAX ((size_t)16 << 20)

static const char ending[] = ".dist-info";

/* The characters that an index allows in names and versions. With any other, a folder's name could
 * smuggle more text into a list that is installed later. */
static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._+!-";

/* The last hyphen of "typing_extensions-4.12.2.dist-info" ends the name, since versions have
 * none. */
void packages_put(const char *folder, struct buf *out)
{
    size_t len = strlen(folder);
    size_t end = sizeof ending - 1;
    if (len <= end || strspn(folder, allowed) != len || folder[0] == '-' ||
        strcmp(folder + len - end, ending) != 0)
        return;
    size_t name = len - end;
    while (name > 0 && folder[name - 1] != '-')
        name--;
    if (name < 2 || name == len - end)
        return;
    buf_append(out, folder, name - 1);
    buf_puts(out, "==");
    buf_append(out, folder + name, len - end - name);
    buf_putc(out, '\n');
}

/* Returns the owned path of site-packages on the node, outside of a sandbox. */
static char *locate_site(const struct env *env)
{
    return mem_printf("%s%s", env->dir, env->site_packages + strlen(env->root));
}

void packages_list(const struct env *env, struct buf *out)
{
    struct dirent **names = NULL;
    owned_mem char *path = locate_site(env);
    int count = scandir(path, &names, NULL, alphasort);
    if (count < 0)
        return;
    buf_printf(out, "# Python %s\n", env->python_version);
    for (int i = 0; i < count; i++) {
        packages_put(names[i]->d_name, out);
        free(names[i]);
    }
    free(names);
}

void packages_list_pins(const struct env *env, struct buf *out)
{
    owned_buf list = BUF_INIT;
    packages_list(env, &list);
    requirements_put_pins(buf_str(&list), out);
}

/* A build script may have left anything in the folder, such as a pipe. */
static void read_info(const char *folder, const char *name, size_t *budget, struct buf *out)
{
    owned_mem char *path = mem_printf("%s/%s", folder, name);
    struct stat st;
    if (lstat(path, &st) == 0 && S_ISREG(st.st_mode) && (size_t)st.st_size <= *budget &&
        file_read(path, *budget, out, NULL) == 0)
        *budget -= out->len;
}

void packages_list_graph(const struct env *env, struct buf *out)
{
    struct dirent **names = NULL;
    size_t budget = GRAPH_READ_MAX;
    owned_mem char *site = locate_site(env);
    int count = scandir(site, &names, NULL, alphasort);
    for (int i = 0; i < count; i++) {
        owned_mem char *folder = mem_printf("%s/%s", site, names[i]->d_name);
        owned_buf pin = BUF_INIT;
        owned_buf name = BUF_INIT;
        owned_buf metadata = BUF_INIT;
        owned_buf record = BUF_INIT;
        packages_put(names[i]->d_name, &pin);
        free(names[i]);
        requirements_put_name(buf_str(&pin), &name);
        if (!requirements_is_name(buf_str(&name)))
            continue;
        read_info(folder, "METADATA", &budget, &metadata);
        read_info(folder, "RECORD", &budget, &record);
        graph_put_package(buf_str(&name), buf_str(&metadata), buf_str(&record), out);
    }
    free(names);
}

/* A namespace package has no __init__.py, and other packages add to it. */
static bool has_module(const struct env *env, const char *name)
{
    owned_mem char *site = locate_site(env);
    owned_mem char *file = mem_printf("%s/%s.py", site, name);
    owned_mem char *package = mem_printf("%s/%s/__init__.py", site, name);
    return !strpbrk(name, "./") && (file_exists(file) || file_exists(package));
}

void packages_list_needless(const struct env *env, const char *supplies, struct buf *out)
{
    owned_mem char *text = mem_strdup(supplies);
    for (char *rest = text; rest && *rest != '\0';) {
        char *modules = strsep(&rest, "\n");
        const char *package = strsep(&modules, " ");
        bool has_all = true;
        while (modules && has_all)
            has_all = has_module(env, strsep(&modules, " "));
        if (has_all)
            buf_printf(out, "%s\n", package);
    }
}

/* Reads the files of control groups, and finds this process's groups through /proc/self. */
#include "runner/child/cgroup_files.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FILE_MAX ((size_t)1 << 20)

int cgroup_read(const char *folder, const char *name, struct buf *out)
{
    char path[512];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    return file_read(path, FILE_MAX, out, NULL);
}

uint64_t cgroup_read_number(const char *folder, const char *name)
{
    owned_buf text = BUF_INIT;
    return cgroup_read(folder, name, &text) == 0 ? strtoull(buf_str(&text), NULL, 10) : 0;
}

uint64_t cgroup_read_keyed(const char *folder, const char *name, const char *key)
{
    owned_buf text = BUF_INIT;
    if (cgroup_read(folder, name, &text) != 0)
        return 0;
    size_t len = strlen(key);
    for (const char *line = buf_str(&text); line; line = strchr(line, '\n')) {
        line += *line == '\n';
        if (strncmp(line, key, len) == 0 && line[len] == ' ')
            return strtoull(line + len, NULL, 10);
    }
    return 0;
}

/* Whether a comma-separated list contains `item`. The empty list contains the empty string. */
static bool has_item(const char *list, const char *item)
{
    size_t len = strlen(item);
    for (const char *at = list;; at++) {
        size_t next = strcspn(at, ",");
        if (next == len && memcmp(at, item, len) == 0)
            return true;
        at += next;
        if (*at == '\0')
            return false;
    }
}

bool cgroup_find_mount(const char *type, const char *option, char *out, size_t size)
{
    owned_buf text = BUF_INIT;
    if (file_read("/proc/self/mounts", FILE_MAX, &text, NULL) != 0)
        return false;
    char *save = NULL;
    for (char *line = strtok_r(text.data, "\n", &save); line; line = strtok_r(NULL, "\n", &save)) {
        char path[192], kind[32], options[512];
        if (sscanf(line, "%*s %191s %31s %511s", path, kind, options) != 3 ||
            strcmp(kind, type) != 0)
            continue;
        if (option && !has_item(options, option))
            continue;
        snprintf(out, size, "%s", path);
        return true;
    }
    return false;
}

bool cgroup_find_path(const char *controller, char *out, size_t size)
{
    owned_buf text = BUF_INIT;
    if (file_read("/proc/self/cgroup", FILE_MAX, &text, NULL) != 0)
        return false;
    char *save = NULL;
    for (char *line = strtok_r(text.data, "\n", &save); line; line = strtok_r(NULL, "\n", &save)) {
        char *list = strchr(line, ':');
        char *path = list ? strchr(list + 1, ':') : NULL;
        if (!path)
            continue;
        *path++ = '\0';
        if (!has_item(list + 1, controller))
            continue;
        snprintf(out, size, "%s", strcmp(path, "/") == 0 ? "" : path);
        return true;
    }
    return false;
}

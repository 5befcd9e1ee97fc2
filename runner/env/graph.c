#include "runner/env/graph.h"

#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/env/requirements.h"

#include <string.h>
#include <strings.h>

#define NEEDS        "Requires-Dist:"
#define MODULE_CHARS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_"

/* An empty line ends the headers. A marker on the system is taken to hold. */
static void put_needs(const char *name, const char *metadata, struct buf *graph)
{
    owned_mem char *text = mem_strdup(metadata);
    for (char *rest = text; rest && !strchr("\r\n", *rest) && graph->len < GRAPH_MAX_BYTES;) {
        const char *line = strsep(&rest, "\n");
        const char *marker = strchr(line, ';');
        if (strncasecmp(line, NEEDS, strlen(NEEDS)) != 0 || (marker && strstr(marker, "extra")))
            continue;
        owned_buf need = BUF_INIT;
        line += strlen(NEEDS);
        requirements_put_name(line + strspn(line, " \t"), &need);
        if (requirements_is_name(buf_str(&need)))
            buf_printf(graph, "%s %s\n", name, buf_str(&need));
    }
}

/* RECORD lists the files of one module together. */
static void put_modules(const char *name, const char *record, struct buf *graph)
{
    const char *last = "";
    for (const char *line = record; *line != '\0' && graph->len < GRAPH_MAX_BYTES;) {
        size_t len = strspn(line, MODULE_CHARS);
        if (len > 0 && (line[len] == '/' || line[len] == '.') &&
            strncmp(line, last, len + 1) != 0) {
            buf_printf(graph, ".%.*s %s\n", (int)len, line, name);
            last = line;
        }
        line = strchrnul(line, '\n');
        line += *line == '\n';
    }
}

void graph_put_package(const char *name, const char *metadata, const char *record,
                       struct buf *graph)
{
    put_needs(name, metadata, graph);
    put_modules(name, record, graph);
}

/* Appends the ends of the edges that begin with `start`, unless `packages` has them. */
static void put_ends(const char *graph, const char *start, struct buf *packages)
{
    size_t len = strlen(start);
    for (const char *at = graph; (at = strstr(at, start)) != NULL; at += len) {
        owned_mem char *end = mem_strndup(at + len, strcspn(at + len, "\n"));
        if ((at == graph || at[-1] == '\n') && !str_has_line(buf_str(packages), end))
            buf_printf(packages, "%s\n", end);
    }
}

void graph_put_suppliers(const char *graph, const char *modules, struct buf *packages)
{
    owned_mem char *text = mem_strdup(modules);
    for (char *rest = text; rest && *rest != '\0';) {
        owned_mem char *start = mem_printf(".%s ", strsep(&rest, "\n"));
        put_ends(graph, start, packages);
    }
}

void graph_follow(const char *graph, const char *ends, struct buf *packages)
{
    for (size_t at = 0, len; at < packages->len; at += len + 1) { /* The loop appends to them. */
        len = strcspn(packages->data + at, "\n");
        owned_mem char *name = mem_strndup(packages->data + at, len);
        owned_mem char *start = mem_printf("%s ", name);
        if (!requirements_have(ends, name))
            put_ends(graph, start, packages);
    }
}

#include "node/submit/stress_bundle.h"

#include "proto/base/mem.h"
#include "runner/intake/bundle/bundle.h"

#include <stdio.h>
#include <string.h>

/* Indexes into `search_programs`, sorted by name, because a bundle's files must be in that
 * order. */
static const size_t order[SEARCH_PROGRAMS] = {3, 0, 1, 2};

static int add_program(struct bundle_writer *writer, const char *name,
                       const struct stress_program *program, struct err *err)
{
    struct tar_item item = {.kind = ARCHIVE_FILE, .size_bytes = strlen(program->source)};
    (void)snprintf(item.path, sizeof item.path, "%s.%s", name, program->language->ending);
    int code = bundle_writer_item(writer, &item, err);
    return code ? code : bundle_writer_bytes(writer, program->source, item.size_bytes, err);
}

static int write_programs(struct bundle_writer *writer, const struct stress_request *request,
                          struct intake_project *project, struct err *err)
{
    int code = 0;
    for (size_t i = 0; i < SEARCH_PROGRAMS && !code; i++) {
        const struct stress_program *program = &request->programs[order[i]];
        if (!program->language)
            continue;
        code = add_program(writer, search_programs[order[i]], program, err);
        project->source_bytes += strlen(program->source);
        project->file_count++;
    }
    return code;
}

/* Returns an owned project name that depends on all programs but the tested one. The name selects
 * the preferred node, so a search with a corrected program finds the others already compiled
 * there. */
static char *name_of(const struct stress_request *request)
{
    struct hash_state state;
    struct hash hash;
    char hex[HASH_HEX];
    hash_init(&state);
    for (size_t i = 0; i < SEARCH_PROGRAMS; i++)
        if (strcmp(search_programs[i], "tested") != 0 && request->programs[i].source)
            hash_update(&state, request->programs[i].source, strlen(request->programs[i].source));
    hash_final(&state, &hash);
    return mem_printf("search-%.16s", hash_hex(&hash, hex));
}

int stress_bundle(const struct stress_request *request, int fd_owned, const char *path,
                  struct intake_result *out, struct err *err)
{
    struct bundle_writer writer;
    struct bundle_facts facts;
    struct intake_project *project = mem_new(sizeof *project);
    *out = (struct intake_result){.projects = project, .project_count = 1};
    project->name = request ? name_of(request) : NULL;
    project->folder = mem_strdup("");
    bundle_writer_init(&writer);
    bundle_writer_begin(&writer, fd_owned);
    int code = request ? write_programs(&writer, request, project, err) : 0;
    if (!code)
        code = bundle_writer_end(&writer, &facts, err);
    bundle_writer_fini(&writer);
    if (code)
        return code;
    project->path = mem_strdup(path);
    project->bundle = facts.bundle;
    project->tree = facts.tree;
    project->bundle_bytes = facts.bundle_bytes;
    return 0;
}

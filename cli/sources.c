#include "cli/sources.h"

#include "cli/text.h"
#include "cli/unpack.h"
#include "proto/base/mem.h"
#include "proto/base/percent.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define TEXT_SHOWN 300 /* bytes */

struct tally {
    size_t written, lost;
};

static void print_left_out(const char *project, const char *why)
{
    owned_buf line = BUF_INIT;
    text_safe(project, TEXT_SHOWN, &line);
    buf_puts(&line, " is left out: ");
    text_safe(why, TEXT_SHOWN, &line);
    (void)fprintf(stderr, "note: %s\n", buf_str(&line));
}

static int write_project(struct http_client *http, const char *id, const char *project,
                         const char *folder, struct tally *tally, struct err *err)
{
    owned_buf path = BUF_INIT;
    owned_answer answer = {0};
    /* The node makes names that are safe in paths, but the client does not rely on it. */
    if (strchr(project, '/') != NULL || project[strspn(project, ".")] == '\0')
        return err_set(err, ERR_CORRUPT, "the node sent a project's name that is no folder name");
    buf_printf(&path, "/evaluation/%s/sources/", id);
    percent_encode(project, "", &path);
    if (http_expect(http, &(struct http_request){.path = buf_str(&path)}, &answer, err) != 0) {
        if (answer.status != 404 && answer.status != 410)
            return err->code;
        print_left_out(project, err->text);
        tally->lost += answer.status == 410;
        return 0;
    }
    owned_mem char *target = mem_printf("%s/%s", folder, project);
    tally->written++;
    return unpack_bundle(target, &answer.body, (struct unpack_overlay){.is_whole = true}, err);
}

int sources_write(struct http_client *http, const json_t *document, const char *folder,
                  struct err *err)
{
    json_t *projects = json_object_get(document, "projects");
    struct tally tally = {0};
    if (mkdir(folder, 0777) != 0)
        return errno == EEXIST
                   ? err_set(err, ERR_INVALID, "%.300s exists; name a new folder with -o", folder)
                   : err_set(err, ERR_IO, "create %.300s: %m", folder);
    for (void *at = json_object_iter(projects); at; at = json_object_iter_next(projects, at))
        if (write_project(http, json_in_str(document, "id", ""), json_object_iter_key(at), folder,
                          &tally, err) != 0)
            return err->code;
    (void)fprintf(stderr, "wrote %zu folder%s into %s\n", tally.written,
                  tally.written == 1 ? "" : "s", folder);
    return tally.lost == 0 ? 0
                           : err_set(err, ERR_NOT_FOUND, "the files of %zu project%s are gone",
                                     tally.lost, tally.lost == 1 ? "" : "s");
}

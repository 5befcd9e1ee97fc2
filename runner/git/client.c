#include "runner/git/client.h"

#include "proto/base/mem.h"
#include "runner/git/answer.h"

#include <string.h>

static int feed_refs(void *arg, const char *bytes, size_t len, struct err *err)
{
    return refs_feed(arg, bytes, len, err);
}

struct download {
    struct answer answer;
    struct objects *objects;
};

static int feed_pack(void *arg, const char *bytes, size_t len, struct err *err)
{
    struct download *self = arg;
    while (len > 0) {
        struct answer_out out;
        int rc = answer_step(&self->answer, bytes, len, &out, err);
        if (!rc && out.data_len > 0)
            rc = objects_feed(self->objects, out.data, out.data_len, err);
        if (rc)
            return rc;
        bytes += out.used;
        len -= out.used;
    }
    return 0;
}

static int download(struct transport *transport, const struct refs *refs, struct objects *objects,
                    struct err *err)
{
    struct download self = {.objects = objects};
    owned_buf body = BUF_INIT;
    bool is_shallow;
    refs_put_request(refs, &body, &is_shallow);
    const struct transport_request request = {.path = "/git-upload-pack",
                                              .type = "application/x-git-upload-pack-result",
                                              .body_type = "application/x-git-upload-pack-request",
                                              .body = body.data,
                                              .body_len = body.len,
                                              .feed = feed_pack,
                                              .arg = &self};
    int rc;
    do {
        answer_fini(&self.answer);
        answer_init(&self.answer, is_shallow);
        self.answer.token = transport_token(transport);
        rc = transport_send(transport, &request, err);
    } while (self.answer.is_refused && transport_try_token(transport));
    if (!rc)
        rc = answer_end(&self.answer, err);
    if (!rc)
        rc = objects_end(objects, err);
    answer_fini(&self.answer);
    return rc;
}

static int ask_refs(struct transport *transport, const struct git_url *url, struct refs *refs,
                    struct err *err)
{
    const struct transport_request request = {.path = "/info/refs?service=git-upload-pack",
                                              .type = "application/x-git-upload-pack-advertisement",
                                              .feed = feed_refs,
                                              .arg = refs};
    int rc;
    do {
        refs_fini(refs);
        refs_init(refs, url);
        refs->token = transport_token(transport);
        rc = transport_send(transport, &request, err);
    } while (refs->is_refused && transport_try_token(transport));
    return rc ? rc : refs_end(refs, err);
}

/* Most hosts have a repository at both "name.git" and "name", and some at one of them only. What
 * the first says counts where neither is there. */
static int find_refs(struct transport *transport, const struct git_url *url, struct refs *refs,
                     struct err *err)
{
    struct err other = ERR_INIT;
    int rc = ask_refs(transport, url, refs, err);
    bool is_absent = rc && err->reason &&
                     (refs->is_refused || strcmp(err->reason, "repo-not-found") == 0 ||
                      (strcmp(err->reason, "repo-not-git") == 0 && refs->place == REFS_SERVICE));
    if (!is_absent)
        return rc;
    transport_drop_git(transport);
    if (ask_refs(transport, url, refs, &other) == 0)
        return 0;
    if (strcmp(err_name(&other), "repo-rate-limit") == 0 ||
        strcmp(err_name(&other), "repo-refused") == 0)
        *err = other;
    return err->code;
}

int client_fetch(struct transport *transport, const struct git_url *url, struct objects *objects,
                 struct client_result *out, struct err *err)
{
    struct refs refs = {0};
    int rc = find_refs(transport, url, &refs, err);
    if (!rc)
        rc = download(transport, &refs, objects, err);
    refs_list_tags(&refs, out->tags);
    memcpy(out->commit, refs.commit, sizeof out->commit);
    memcpy(out->folder, refs.folder, strlen(refs.folder) + 1);
    refs_fini(&refs);
    return rc;
}

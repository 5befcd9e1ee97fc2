#include "runner/git/refs.h"

#include "proto/base/mem.h"
#include "runner/git/refusal.h"

#include <stdio.h>
#include <string.h>

#define NOT_GIT(...) err_refuse(err, ERR_UNPROCESSABLE, "repo-not-git", __VA_ARGS__)
#define OID_LEN      (GIT_OID_HEX - 1)
#define TAGS_BYTES   (4u << 20) /* for about 80,000 tags */

void refs_init(struct refs *self, const struct git_url *url)
{
    *self = (struct refs){.url = url, .folder = url->folder};
}

void refs_fini(struct refs *self)
{
    buf_fini(&self->line);
    buf_fini(&self->tags);
    buf_fini(&self->abilities);
}

static bool is_hex(const char *text, size_t len) { return strspn(text, "0123456789abcdef") >= len; }

/* ---- what it can ----------------------------------------------------------------------------- */

/* Whether a blank-separated list has the word; one that ends with "=" needs only to begin so.
 * Returns what is behind it, NULL for none. */
static const char *find_word(const char *list, const char *word)
{
    size_t len = strlen(word);
    for (const char *at = list; *at; at += strcspn(at, " "), at += *at == ' ')
        if (strncmp(at, word, len) == 0 &&
            (word[len - 1] == '=' || at[len] == ' ' || at[len] == '\0'))
            return at + len;
    return NULL;
}

/* Nothing may be used that was not offered. */
static bool use(struct refs *self, const char *list, const char *word, const char *value)
{
    if (!find_word(list, word))
        return false;
    buf_printf(&self->abilities, " %s%s", word, value);
    return true;
}

static void take_abilities(struct refs *self, const char *list)
{
    const char *format = find_word(list, "object-format=");
    self->is_sha256 = format && strncmp(format, "sha1", 4) != 0;
    self->has_sideband = use(self, list, "side-band-64k", "") || use(self, list, "side-band", "");
    self->has_shallow = find_word(list, "shallow") != NULL;
    self->has_any_commit = find_word(list, "allow-tip-sha1-in-want") != NULL ||
                           find_word(list, "allow-reachable-sha1-in-want") != NULL;
    (void)use(self, list, "ofs-delta", "");
    (void)use(self, list, "no-progress", "");
    (void)use(self, list, "agent=", "testmesh");
}

/* ---- which of them is meant ------------------------------------------------------------------ */

/* How many bytes of what is wanted are this name; it may have a folder behind it. */
static size_t count_common(const char *wanted, const char *name)
{
    size_t len = strlen(name);
    return strncmp(wanted, name, len) == 0 && (wanted[len] == '/' || wanted[len] == '\0') ? len : 0;
}

/* The same for the first digits of a commit. */
static size_t count_digits(const char *wanted, const char *oid)
{
    size_t len = git_count_hex(wanted);
    return len >= GIT_SHORT_OID && strncasecmp(wanted, oid, len) == 0 &&
                   (wanted[len] == '/' || wanted[len] == '\0')
               ? len
               : 0;
}

/* The longest name wins; of two that are alike a branch before a tag, and that before a commit. */
enum { FIT_COMMIT = 1, FIT_TAG, FIT_BRANCH, FIT_KINDS };

static size_t fit_of(const struct refs *self, const char *ref, const char *oid)
{
    static const char heads[] = "refs/heads/", tags[] = "refs/tags/";
    const char *wanted = self->url->name;
    bool is_branch = strncmp(ref, heads, sizeof heads - 1) == 0;
    bool is_tag = strncmp(ref, tags, sizeof tags - 1) == 0;
    if (self->url->want == GIT_WANT_DEFAULT)
        return strcmp(ref, "HEAD") == 0 ? FIT_BRANCH : is_branch;
    if (self->url->want == GIT_WANT_COMMIT)
        return strcmp(oid, self->url->commit) == 0;
    size_t len = count_common(wanted, ref);
    if (len == 0 && (is_branch || is_tag))
        len = count_common(wanted, ref + (is_branch ? sizeof heads : sizeof tags) - 1);
    if (len > 0)
        return len * FIT_KINDS + (is_tag ? FIT_TAG : FIT_BRANCH);
    len = count_digits(wanted, oid);
    return len > 0 ? len * FIT_KINDS + FIT_COMMIT : 0;
}

/* The wanted commit may come later in the list, so the tags of all commits are kept. */
static void keep_tag(struct refs *self, const char *ref, const char *oid)
{
    static const char tags[] = "refs/tags/";
    if (strncmp(ref, tags, sizeof tags - 1) != 0 || self->tags.len > TAGS_BYTES)
        return;
    const char *name = ref + sizeof tags - 1;
    char first = name[*name == 'v' || *name == 'V'];
    if (first >= '0' && first <= '9' && name[strspn(name, REFS_TAG_LETTERS)] == '\0')
        buf_printf(&self->tags, "%s%s\n", oid, name);
}

void refs_list_tags(const struct refs *self, char out[static GIT_TAGS_MAX + 1])
{
    size_t used = 0;
    *out = '\0';
    for (const char *at = buf_str(&self->tags); *at != '\0'; at += strcspn(at, "\n") + 1) {
        size_t len = strcspn(at + OID_LEN, "\n");
        if (strncmp(at, self->commit, OID_LEN) == 0 && used + 1 + len <= GIT_TAGS_MAX)
            used += (size_t)snprintf(out + used, GIT_TAGS_MAX + 1 - used, "%s%.*s",
                                     used > 0 ? " " : "", (int)len, at + OID_LEN);
    }
}

/* Behind a tag's line there is one for what it leads to, "refs/tags/v1^{}": that is the commit, but
 * the tag is what a server lets be asked for. */
static void judge(struct refs *self, const char *ref, const char *oid)
{
    static const char end[] = "^{}";
    size_t len = strlen(ref), end_len = sizeof end - 1;
    bool is_peeled = len > end_len && strcmp(ref + len - end_len, end) == 0;
    owned_mem char *name = mem_strndup(ref, is_peeled ? len - end_len : len);
    if (!is_peeled)
        memcpy(self->last, oid, sizeof self->last);
    keep_tag(self, name, oid);
    size_t fit = fit_of(self, name, oid);
    if (fit <= self->fit && !(is_peeled && fit > 0 && strcmp(self->last, self->commit) == 0))
        return;
    self->fit = fit;
    memcpy(self->asked, self->last, sizeof self->asked);
    memcpy(self->commit, oid, sizeof self->commit);
    if (self->url->want == GIT_WANT_NAME) {
        const char *behind = self->url->name + fit / FIT_KINDS;
        self->folder = behind + (*behind == '/');
    }
}

/* "<commit> <name>", and behind the first one's name a NUL and what the server can. A repository
 * that has not all of its history says at the end where that begins. */
static int take_ref(struct refs *self, const char *line, size_t len, struct err *err)
{
    size_t text = strlen(line);
    char oid[GIT_OID_HEX] = "";
    if (self->place == REFS_FIRST)
        take_abilities(self, text < len ? line + text + 1 : "");
    if (self->is_sha256 || (self->place == REFS_REST && strncmp(line, "shallow ", 8) == 0))
        return 0; /* the first is said at the end */
    if (strcspn(line, " ") != OID_LEN || !is_hex(line, OID_LEN) ||
        (self->place == REFS_REST && text != len))
        return NOT_GIT("the server's list of branches is invalid");
    memcpy(oid, line, OID_LEN);
    const char *ref = line + OID_LEN + 1;
    if (strcmp(ref, "capabilities^{}") == 0)
        return 0;
    self->has_any = true;
    self->branches += strncmp(ref, "refs/heads/", 11) == 0;
    judge(self, ref, oid);
    return 0;
}

/* ---- the lines ------------------------------------------------------------------------------- */

static int take_line(struct refs *self, struct err *err)
{
    const char *line = buf_str(&self->line);
    size_t len = self->line.len;
    if (len > 0 && line[len - 1] == '\n')
        self->line.data[--len] = '\0';
    self->is_refused = strncmp(line, "ERR ", 4) == 0;
    if (self->is_refused)
        return refusal_judge_packet(line + 4, REFUSAL_OF_LIST, self->token, err);
    switch (self->place) {
    case REFS_SERVICE:
        if (strcmp(line, "# service=git-upload-pack") != 0)
            return NOT_GIT("the response is not a list of branches");
        self->place = REFS_SERVICE_END;
        return 0;
    case REFS_FIRST:
    case REFS_REST: {
        int rc = take_ref(self, line, len, err);
        self->place = REFS_REST;
        return rc;
    }
    case REFS_SERVICE_END:
    case REFS_END:
        break;
    }
    return NOT_GIT("the server's list of branches continues after its end");
}

static int take_flush(struct refs *self, struct err *err)
{
    if (self->place == REFS_SERVICE_END)
        self->place = REFS_FIRST;
    else if (self->place == REFS_FIRST || self->place == REFS_REST)
        self->place = REFS_END;
    else
        return NOT_GIT("the response is not a list of branches");
    return 0;
}

int refs_feed(struct refs *self, const char *bytes, size_t len, struct err *err)
{
    for (;;) {
        struct pkt_out out;
        int rc = 0;
        pkt_step(&self->lines, bytes, len, &out);
        bytes += out.used;
        len -= out.used;
        switch (out.event) {
        case PKT_MORE:
            return 0;
        case PKT_BAD:
            return NOT_GIT("the response does not come from a git server");
        case PKT_FLUSH:
            rc = take_flush(self, err);
            break;
        case PKT_DATA:
            buf_append(&self->line, out.data, out.data_len);
            if (out.is_last) {
                rc = take_line(self, err);
                buf_clear(&self->line);
            }
            break;
        }
        if (rc)
            return rc;
    }
}

/* None of the names is the one, nor is a commit that was named one of theirs. */
static int refuse_absent(struct refs *self, struct err *err)
{
    const char *name = self->url->name;
    switch (self->url->want) {
    case GIT_WANT_DEFAULT:
        break;
    case GIT_WANT_COMMIT:
        return err_refuse(err, ERR_UNPROCESSABLE, "repo-commit",
                          "this host only serves commits that are the newest of a branch or a tag; "
                          "use one of these");
    case GIT_WANT_NAME:
        return err_refuse(err, ERR_UNPROCESSABLE, "repo-branch",
                          "the repository has no branch or tag \"%s\"%s", name,
                          git_count_hex(name) < GIT_SHORT_OID
                              ? ""
                              : "; for any other commit, use all 40 digits of its id");
    }
    return err_refuse(err, ERR_UNPROCESSABLE, "repo-branch",
                      "the repository has no default branch; select one with /tree/<branch>");
}

int refs_end(struct refs *self, struct err *err)
{
    const struct git_url *url = self->url;
    if (self->place != REFS_END || !pkt_is_between(&self->lines))
        return NOT_GIT("the server's list of branches is incomplete");
    if (self->is_sha256)
        return err_refuse(err, ERR_UNPROCESSABLE, "repo-format",
                          "the repository uses SHA-256, which is not supported");
    if (!self->has_any)
        return err_refuse(err, ERR_UNPROCESSABLE, "repo-empty", "the repository is empty");
    if (self->fit == 0 && url->want == GIT_WANT_COMMIT && self->has_any_commit) {
        memcpy(self->asked, url->commit, sizeof self->asked);
        memcpy(self->commit, url->commit, sizeof self->commit);
    } else if (self->fit == 0 ||
               (url->want == GIT_WANT_DEFAULT && self->fit < FIT_BRANCH && self->branches > 1)) {
        return refuse_absent(self, err);
    }
    if (!self->has_sideband)
        return NOT_GIT("the server does not support side-band");
    return 0;
}

void refs_put_request(const struct refs *self, struct buf *out, bool *is_shallow)
{
    *is_shallow = self->has_shallow;
    pkt_put(out, "want %s%.*s\n", self->asked, (int)self->abilities.len, self->abilities.data);
    if (*is_shallow)
        pkt_put(out, "deepen 1\n");
    pkt_put_flush(out);
    pkt_put(out, "done\n");
}

/* refs: what a git server says it has (gitprotocol-http(5), version 0), and what is asked of it.
 *
 * The advertisement comes in any split; of it only what fits the link best is kept, so that a
 * repository with a million branches costs what a small one does. Of "main/hw1" that is the longest
 * beginning that is the name of a branch or a tag; the rest is a folder. Tags that may be versions
 * are kept too, within a limit. */
#ifndef GIT_REFS_H
#define GIT_REFS_H

#include "proto/base/buf.h"
#include "proto/base/err.h"
#include "runner/git/pkt.h"
#include "runner/git/url.h"

#include <stdbool.h>

#define REFS_TAG_LETTERS "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.!+_-"

enum refs_place { REFS_SERVICE, REFS_SERVICE_END, REFS_FIRST, REFS_REST, REFS_END };

struct refs {
    const struct git_url *url; /* borrowed */
    struct pkt lines;
    struct buf line;
    enum refs_place place;
    bool has_any;             /* some branch or tag */
    size_t fit;               /* of the best ref so far; 0: none */
    char asked[GIT_OID_HEX];  /* its object: the commit, or a tag that leads there */
    char commit[GIT_OID_HEX]; /* "" until seen */
    const char *folder;       /* of the commit's tree; "" for all. Borrowed from the URL */
    char last[GIT_OID_HEX];   /* the object of the line before */
    size_t branches;
    struct buf tags; /* lines of an object and a name, without a space */
    bool is_sha256;
    struct buf abilities; /* those that the request uses: the server has said that it has them */
    bool has_sideband;
    bool has_shallow;
    bool has_any_commit; /* any commit may be asked for, not only those that have names */
    const char *token; /* to mask in the server's words; borrowed, or NULL */
    bool is_refused;   /* an ERR packet has come */
};

void refs_init(struct refs *self, const struct git_url *url);
void refs_fini(struct refs *self);

/* Takes the next bytes. Errors: ERR_UNPROCESSABLE with repo-not-git, or those of
 * refusal_judge_packet(). */
int refs_feed(struct refs *self, const char *bytes, size_t len, struct err *err) ERR_CHECKED;

/* All bytes have come: `commit` is there, or the error says why not (repo-empty, repo-branch,
 * repo-commit, repo-format, repo-not-git). */
int refs_end(struct refs *self, struct err *err) ERR_CHECKED;

/* After refs_end(): writes the tags of `commit` that begin like a version ("1…", "v1…"), separated
 * by spaces, as many as fit. */
void refs_list_tags(const struct refs *self, char out[static GIT_TAGS_MAX + 1]);

/* Appends the body of the request for the pack with that one commit. With a server that can, only
 * its tree comes with it, and no history: *is_shallow. */
void refs_put_request(const struct refs *self, struct buf *out, bool *is_shallow);

#endif

/* url: the links by which people name a repository, and what each of them means.
 *
 *     https://github.com/owner/name          its default branch
 *     github.com/owner/name.git/#readme      the same, as are http://, ssh://git@… and git@host:…
 *     …/tree/<branch>, …/-/tree/<branch>     a branch or a tag, and maybe a folder in it
 *     …/tree/<40 hex digits>, …/commit/<…>   a commit
 *     …/blob/…, …/releases/tag/<tag>, …      the version that such a page shows (page.h)
 *
 * All of them are fetched by https. Only hosts that were named are taken (hosts.h). Which part of
 * "main/hw1" is the branch is known when the server has said what there is (refs.h). */
#ifndef GIT_URL_H
#define GIT_URL_H

#include "proto/base/buf.h"
#include "proto/base/err.h"
#include "runner/git/hosts.h"
#include "runner/git/names.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define GIT_URL_MAX      2000 /* bytes, as are the next ones */
#define GIT_URL_PATH_MAX 512
#define GIT_TAGS_MAX 255 /* bytes of the tags of one commit */
#define GIT_NAME_MAX     384 /* with all of it escaped a URL has room for it */
#define GIT_PARTS_MAX    20  /* of a path: groups may be nested */
#define GIT_OID_HEX      41  /* SHA-1, with the terminating zero */
#define GIT_SHORT_OID    7   /* digits that an abbreviated one has at least */

enum git_want { GIT_WANT_DEFAULT, GIT_WANT_NAME, GIT_WANT_COMMIT };

struct git_url {
    char host[GIT_HOST_MAX + 1]; /* lower case */
    uint16_t port;
    char path[GIT_URL_PATH_MAX + 1]; /* "owner/name": no slash at either end, no ".git" */
    enum git_want want;
    char name[GIT_NAME_MAX + 1];   /* of NAME: "main", "main/hw1", "refs/tags/v1", "0a1b2c3" */
    char commit[GIT_OID_HEX];      /* of COMMIT; lower case */
    char folder[GIT_NAME_MAX + 1]; /* of COMMIT: what of its tree is meant; "": all */
};

/* Reads a link. Errors: ERR_UNPROCESSABLE with "repo-url", "repo-page" or "repo-host"; the words
 * never repeat what may be a secret (a user, a password, a query). */
int git_url_parse(struct git_url *self, const char *text, const struct git_hosts *hosts,
                  struct err *err) ERR_CHECKED;

/* The same for any host. One whose port nobody said has 443. */
int git_url_read(struct git_url *self, const char *text, struct err *err) ERR_CHECKED;

/* Whether `text`, which may be an invalid URL, names a host or port other than that of `self`. */
bool git_url_has_other_host(const struct git_url *self, const char *text,
                            const struct git_hosts *hosts);

/* The last part of the path; borrowed. */
const char *git_url_name(const struct git_url *self);

/* Appends "https://host/owner/name", the port only where it is not 443. */
void git_url_put_repository(const struct git_url *self, struct buf *out);

/* Appends the URL in its one form, with what is wanted. git_url_parse() reads it again. */
void git_url_put(const struct git_url *self, struct buf *out);

/* It was found to be this commit (40 digits), and this folder in it ("": all). */
void git_url_pin(struct git_url *self, const char *commit, const char *folder);

#endif

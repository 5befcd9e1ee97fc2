/* token: splits a user's credential for a git host into the user name and password of HTTP basic
 * authentication. It is "TOKEN", or "USER:TOKEN" if the host needs the name for which the token was
 * made (deploy tokens of GitLab, app passwords of Bitbucket). */
#ifndef GIT_TOKEN_H
#define GIT_TOKEN_H

/* Returns USER, or else "x-access-token", which hosts accept with any token. The caller frees
 * it. */
char *token_user(const char *token);

/* Returns TOKEN, as a pointer into `token`. */
const char *token_secret(const char *token);

#endif

#include "cli/repositories.h"

#include "cli/link.h"
#include "cli/link_list.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/tokens.h"

#include <string.h>

#define TOKEN_ALONE_MIN 16 /* characters of a token that others may stand behind */
#define LIST_MAX        ((size_t)4 << 20)
#define URLS_MAX        1000 /* that a node takes at once */

bool repositories_is(const char *operand)
{
    return operand[0] == '@' || (link_is_repository(operand) && !file_exists(operand));
}

/* ---- URLs ------------------------------------------------------------------------------------ */

static int add(void *arg, const char *url, struct err *err)
{
    struct repositories *self = arg;
    if (self->urls.count == URLS_MAX)
        return err_set(err, ERR_INVALID, "more than %d repositories", URLS_MAX);
    opt_list_add(&self->urls, url);
    return 0;
}

static int add_file(struct repositories *self, const char *path, struct err *err)
{
    owned_buf text = BUF_INIT;
    bool is_stdin = strcmp(path, "-") == 0;
    if (file_read(is_stdin ? "/dev/stdin" : path, LIST_MAX, &text, err) != 0)
        return err->code;
    return link_list_read(is_stdin ? "standard input" : path, text.data, text.len, add, self, err);
}

static int read_urls(struct repositories *self, const struct opt_list *operands, struct err *err)
{
    for (size_t i = 0; i < operands->count; i++) {
        const char *operand = operands->items[i];
        if (!repositories_is(operand))
            return err_set(err, ERR_INVALID,
                           "%.300s: this is a path, but the other arguments are URLs of "
                           "repositories; `run` takes either local files or repositories",
                           operand);
        int rc = operand[0] == '@' ? add_file(self, operand + 1, err) : add(self, operand, err);
        if (rc != 0)
            return rc;
    }
    return self->urls.count > 0 ? 0
                                : err_set(err, ERR_INVALID, "the URL of a repository is missing");
}

/* ---- the token ------------------------------------------------------------------------------- */

/* Words behind a token were never sent; a short one in front of others is no token. */
static int take_token(void *arg, const char *text, struct err *err)
{
    struct repositories *self = arg;
    size_t len = strcspn(text, " \t");
    if (self->token != NULL)
        return 0; /* the first one counts */
    if (text[len] != '\0' && len < TOKEN_ALONE_MIN)
        return err_set(err, ERR_INVALID, "the file must contain only the token");
    for (size_t i = 0; i < len; i++)
        if (text[i] <= ' ' || text[i] == 0x7f || strchr("\"'{}<>", text[i]) != NULL)
            return err_set(err, ERR_INVALID, "character %zu is not allowed in a token", i + 1);
    self->token = mem_strndup(text, len);
    return 0;
}

/* The node sends a token to the host of the first URL. */
static int read_variable(struct repositories *self, struct err *err)
{
    const char *value = getenv("GITHUB_TOKEN");
    const char *const servers[] = {getenv("GITHUB_SERVER_URL"), getenv("GH_HOST")};
    if (value == NULL || value[0] == '\0')
        return 0;
    for (size_t i = 0; i < self->urls.count; i++)
        if (!link_is_of_github(self->urls.items[i], servers, countof(servers)))
            self->token_hint = "$GITHUB_TOKEN goes only to the host of the first URL, and only if "
                               "that is GitHub or $GH_HOST; use --git-token-file for another host";
    if (!link_is_of_github(self->urls.items[0], servers, countof(servers)))
        return 0;
    self->token_words = "the token in $GITHUB_TOKEN";
    return tokens_each(value, strlen(value), take_token, self, err) == 0
               ? 0
               : err_wrap(err, "$GITHUB_TOKEN");
}

static int read_token_file(struct repositories *self, const char *path, struct err *err)
{
    self->token_words = "the token of --git-token-file";
    return tokens_read(path, take_token, self, err) == 0 ? 0 : err_wrap(err, "--git-token-file");
}

int repositories_read(struct repositories *self, const struct opt_list *operands,
                      const char *token_file, struct err *err)
{
    *self = (struct repositories){0};
    int rc = read_urls(self, operands, err);
    if (rc != 0)
        return rc;
    if (token_file != NULL)
        return read_token_file(self, token_file, err);
    return read_variable(self, err);
}

void repositories_fini(struct repositories *self)
{
    if (self->token != NULL)
        explicit_bzero(self->token, strlen(self->token));
    free(self->token);
    opt_list_fini(&self->urls);
    *self = (struct repositories){0};
}

#include "node/unsandboxed.h"

#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <sys/stat.h>
#include <unistd.h>

/* As root, lets other users traverse the data folder (`secrets[0]`), or restores its mode. A
 * failure is ignored here: the probes of the restrictions detect and report its effect. */
static void allow_traversal(const struct unsandboxed *self, bool is_allowed)
{
    if (geteuid() == 0 && self->secrets[0] != NULL)
        (void)chmod(self->secrets[0], self->data_mode | (is_allowed ? S_IXOTH : 0));
}

int unsandboxed_init(struct unsandboxed *self, const struct node_options *options,
                     const char *program, struct err *err)
{
    struct stat st;
    owned_mem char *data = realpath(options->data, NULL);
    if (data == NULL || stat(data, &st) != 0)
        return err_set(err, ERR_IO, "open %s: %m", options->data);
    *self = (struct unsandboxed){.secrets = {steal_ptr(&data)}, .data_mode = st.st_mode & ALLPERMS};
    const char *const files[] = {options->key_file, options->token_file};
    for (size_t i = 0, count = 1; i < countof(files); i++) {
        self->secrets[count] = files[i] != NULL ? realpath(files[i], NULL) : NULL;
        count += self->secrets[count] != NULL;
    }
    self->tests = self->installers =
        (struct restrictions){.helper = program, .secrets = (const char *const *)self->secrets};
    allow_traversal(self, true);
    return 0;
}

void unsandboxed_settle(const struct unsandboxed *self, const char *why_no_sandbox)
{
    owned_buf text = BUF_INIT;
    allow_traversal(self,
                    self->tests.has[RESTRICTION_USER] || self->installers.has[RESTRICTION_USER]);
    restrictions_describe(&self->tests, &text);
    buf_puts(&text, "; installers: ");
    restrictions_describe(&self->installers, &text);
    log_warn("unsandboxed", "no sandbox (%s); tests: %s", why_no_sandbox, buf_str(&text));
}

void unsandboxed_describe(const struct unsandboxed *self, struct buf *out)
{
    buf_puts(out, "             tests: ");
    restrictions_describe(&self->tests, out);
    buf_puts(out, "\n             installers: ");
    restrictions_describe(&self->installers, out);
    buf_putc(out, '\n');
}

void unsandboxed_fini(struct unsandboxed *self)
{
    allow_traversal(self, false);
    for (size_t i = 0; i < countof(self->secrets); i++)
        free(self->secrets[i]);
}

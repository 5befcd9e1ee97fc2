/* The child process that hashes or verifies one password, so that the node's event loop does not
 * block. It reads a JSON request, and prints the new hash, "right" or "wrong". */
#include "node/apps/accounts/passwords.h"

#include "proto/base/json.h"
#include "runner/git/request.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

static int report_failure(const char *why)
{
    (void)fprintf(stderr, "%s\n", why);
    return 1;
}

int helper_password_main(int argc, char **argv)
{
    owned_buf text = BUF_INIT;
    char new_hash[crypto_pwhash_STRBYTES];
    (void)argc;
    (void)argv;
    if (!request_receive(&text))
        return report_failure("no request");
    owned_json *request = json_in_parse(buf_str(&text), text.len, NULL);
    const char *password = json_in_str(request, "password", NULL);
    const char *hash = json_in_str(request, "hash", NULL);
    if (!password)
        return report_failure("no password");
    if (hash) {
        bool is_right = crypto_pwhash_str_verify(hash, password, strlen(password)) == 0;
        return puts(is_right ? "right" : "wrong") < 0;
    }
    if (crypto_pwhash_str_alg(new_hash, password, strlen(password),
                              crypto_pwhash_OPSLIMIT_INTERACTIVE,
                              crypto_pwhash_MEMLIMIT_INTERACTIVE, crypto_pwhash_ALG_ARGON2ID13))
        return report_failure("out of memory");
    return puts(new_hash) < 0;
}

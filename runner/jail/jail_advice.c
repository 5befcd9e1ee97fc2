/* Tells the operator how to make sandboxes work. The likely cause (bubblewrap, Kubernetes,
 * AppArmor, Docker or disabled user namespaces) is guessed from phrases in the error message. */
#include "runner/jail/jail_advice.h"

#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/shell.h"

#include <assert.h>
#include <ctype.h>
#include <string.h>

#define CONTAINER                                                                                  \
    "In a container, run testmesh as a user other than root, and give `docker run`\n"              \
    "these options, where FILE is deploy/seccomp/testmesh.json of the source tree:\n"              \
    "  --security-opt seccomp=FILE --security-opt apparmor=unconfined"
#define NAMESPACES                                                                                 \
    "The sandbox needs user namespaces. If they are disabled, run as root:\n"                      \
    "  sysctl user.max_user_namespaces=10000 kernel.unprivileged_userns_clone=1\n" CONTAINER
#define BWRAP_PROFILE                                                                              \
    "The likely cause is AppArmor's profile bwrap-userns-restrict (Ubuntu 25.04\n"                 \
    "and later), which takes all capabilities from children of /usr/bin/bwrap.\n"                  \
    "This remedy is untested. Use a copy of bubblewrap at another path:\n"                         \
    "  sudo install -D /usr/bin/bwrap /usr/local/lib/testmesh/bwrap\n"                             \
    "  export PATH=/usr/local/lib/testmesh:$PATH\n"
#define RESTRICTED                                                                                 \
    "AppArmor restricts user namespaces, as it does on Ubuntu 24.04 and later.\n"                  \
    "For a container, lift the restriction on the host, for all its programs:\n"                   \
    "  sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0\n"                               \
    "Without a container, an exception is enough.\n"

static void put_profile_name(const char *program, struct buf *out)
{
    buf_printf(out, "testmesh-%08x", (unsigned)hash_crc32c(0, program, strlen(program)));
}

void jail_put_apparmor(const char *program, struct buf *out)
{
    assert(program[0] == '/');
    buf_puts(out, "# Lets testmesh create user namespaces for its sandboxes. It confines nothing.\n"
                  "abi <abi/4.0>,\n\nprofile ");
    put_profile_name(program, out);
    buf_puts(out, " \"");
    for (const unsigned char *at = (const unsigned char *)program; *at != '\0'; at++) {
        if (isalnum(*at) || strchr("/._- ", *at) != NULL)
            buf_putc(out, (char)*at);
        else /* AppArmor would read it as part of a pattern or variable */
            buf_printf(out, "\\x%02x", *at);
    }
    buf_puts(out, "\" flags=(unconfined) {\n  userns,\n}\n");
}

static void advise_apparmor(const char *cause, const char *program, struct buf *out)
{
    owned_buf name = BUF_INIT;
    put_profile_name(program, &name);
    buf_puts(out, cause);
    buf_puts(out, "Install a profile that allows user namespaces for this program:\n  ");
    shell_put_word(program, out);
    buf_printf(out,
               " doctor --apparmor | sudo tee /etc/apparmor.d/%s\n"
               "  sudo apparmor_parser -r /etc/apparmor.d/%s",
               buf_str(&name), buf_str(&name));
}

void jail_advise(const char *problem, const char *program, bool is_in_kubernetes, struct buf *out)
{
    static const struct {
        const char *phrase;
        const char *advice;
    } bwrap_problems[] = {
        {"not installed", "Install it, as root: apt install bubblewrap"},
        {"Unknown option", "Install bubblewrap 0.7 or later."},
    };
    for (size_t i = 0; i < countof(bwrap_problems); i++) {
        if (strstr(problem, bwrap_problems[i].phrase)) {
            buf_puts(out, bwrap_problems[i].advice);
            return;
        }
    }
    if (is_in_kubernetes)
        buf_puts(out, "In Kubernetes the pod needs seccompProfile Unconfined or Localhost\n"
                      "(RuntimeDefault forbids namespaces), appArmorProfile Unconfined, and a\n"
                      "host that allows user namespaces.");
    else if (strstr(problem, "RTM_NEWADDR") || strstr(problem, "uid map"))
        advise_apparmor(RESTRICTED, program, out);
    else if (strstr(problem, "a pid namespace inside: Operation not permitted") ||
             strstr(problem, "a pid namespace inside: Permission denied"))
        advise_apparmor(BWRAP_PROFILE, program, out);
    else if (strstr(problem, "make / slave") || strstr(problem, "mount namespace"))
        buf_puts(out, CONTAINER);
    else
        buf_puts(out, NAMESPACES);
}

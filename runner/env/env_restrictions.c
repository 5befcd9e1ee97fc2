/* On a machine without a sandbox, finds out at start-up which weaker restrictions (separate user,
 * seccomp filter, file rules) tests and installers can run under. This file lists the interpreters
 * and paths that they need, and restrictions_probe() tries them. */
#include "proto/base/mem.h"
#include "runner/env/env_inner.h"
#include "runner/jail/restrictions.h"

static void probe_with_pythons(const struct env_store *self, struct restrictions *restrictions,
                               struct restrictions_needs needs, const char *const *more_paths,
                               size_t more_count)
{
    size_t count = 0;
    owned_mem const char **pythons = mem_new_array(self->python_count + 1, sizeof *pythons);
    owned_mem const char **paths =
        mem_new_array(self->python_count * PYTHON_BINDS_MAX + more_count + 2, sizeof *paths);
    paths[count++] = self->config.dir;
    for (size_t i = 0; i < more_count; i++)
        paths[count++] = more_paths[i];
    for (size_t i = 0; i < self->python_count; i++) {
        pythons[i] = self->pythons[i].executable;
        for (size_t k = 0; k < self->pythons[i].bind_count; k++)
            paths[count++] = self->pythons[i].binds[k];
    }
    needs.pythons = pythons;
    needs.paths = paths;
    restrictions_probe(restrictions, &needs);
}

void env_probe_installers(const struct env_store *self)
{
    probe_with_pythons(self, self->config.restrictions,
                       (struct restrictions_needs){.uid = self->config.uid, .program = self->uv},
                       (const char *const *)self->settings.binds, self->settings.bind_count);
}

void env_store_probe_tests(const struct env_store *self, const char *runtime_dir, uid_t uid,
                           struct restrictions *restrictions)
{
    probe_with_pythons(self, restrictions, (struct restrictions_needs){.uid = uid}, &runtime_dir,
                       1);
}

bool env_has_own_user(const struct env_config *config)
{
    return config->runtime_dir != NULL ? geteuid() == 0
                                       : restrictions_have(config->restrictions, RESTRICTION_USER);
}

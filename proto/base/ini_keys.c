#include "proto/base/ini_keys.h"

#include "proto/base/buf.h"
#include "proto/base/mem.h"
#include "proto/base/opt.h"

#include <assert.h>
#include <string.h>
#include <strings.h>

/* The keys of testmesh.ini. The first row that matches applies, and NULL matches any name. Keys of
 * the kind INI_DESCRIBED are read only by the Python code that describes a project. */
static const struct ini_key keys[] = {
    {"testmesh", "requirements", .kind = INI_DESCRIBED, .has_markers = true},
    {"testmesh", "dependencies", .kind = INI_DESCRIBED, .has_markers = true},
    {"testmesh", "constraints", .kind = INI_DESCRIBED, .has_markers = true},
    {"testmesh", "install", .kind = INI_DESCRIBED},
    {"testmesh", "dist", .kind = INI_DESCRIBED},
    {"testmesh", "independent", .kind = INI_DESCRIBED},
    {"testmesh", "migrate", .kind = INI_DESCRIBED, .is_command = true},
    {"testmesh", "migrate_inputs", .kind = INI_DESCRIBED},
    {"testmesh", "migrate_outputs", .kind = INI_DESCRIBED},
    {"testmesh", "preload", .kind = INI_DESCRIBED},
    {"testmesh", "python", .kind = INI_PYTHON},
    {"testmesh", "services", .kind = INI_SERVICES},
    {"testmesh", "tox", .kind = INI_DESCRIBED},
    {"testmesh", "setup", .kind = INI_SETUP, .is_command = true},
    {"testmesh", "as_of", .kind = INI_AS_OF},
    {"testmesh", "own_tests", .kind = INI_OWN_TESTS, .is_for_class = true},
    {"testmesh", "own_plugins", .kind = INI_OWN_PLUGINS, .is_for_class = true},
    {"testmesh", "solution", .kind = INI_SOLUTION, .is_for_class = true},
    {"testmesh", "test_timeout", .kind = INI_TEST_TIMEOUT, .is_for_class = true},
    {"testmesh", "scale", .kind = INI_SCALE, .is_for_class = true},
    {"testmesh", "submission", .kind = INI_PLACEMENT, .is_for_class = true},
    {"testmesh", "folder", .kind = INI_PLACEMENT, .is_for_class = true},
    {"testmesh", "accept", .kind = INI_PLACEMENT, .is_for_class = true},
    {"testmesh", NULL, .kind = INI_UNKNOWN_KEY},
    {"env", NULL, .kind = INI_ENV},
    {"points", NULL, .kind = INI_POINTS, .is_for_class = true},
    {"hidden", NULL, .kind = INI_HIDDEN, .is_for_class = true},
    {NULL, NULL, .kind = INI_UNKNOWN_SECTION},
};

static bool matches(const char *wanted, const char *name)
{
    return !wanted || strcasecmp(wanted, name) == 0;
}

const struct ini_key *ini_keys_find(const char *section, const char *name)
{
    const struct ini_key *key = keys;
    while (!matches(key->section, *section ? section : "testmesh") || !matches(key->name, name)) {
        key++;
        assert(key < keys + countof(keys));
    }
    return key;
}

char *ini_keys_explain(const char *name, const char *extra_keys)
{
    assert(ini_keys_find("", name)->kind == INI_UNKNOWN_KEY);
    owned_buf known = BUF_INIT;
    for (size_t i = 0; keys[i].name; i++)
        buf_printf(&known, "%s%s", i > 0 ? " " : "", keys[i].name);
    buf_printf(&known, "%s ", extra_keys);
    owned_mem char *word = mem_printf(" %s ", name);
    if (!strchr(name, ' ') && strcasestr(buf_str(&known), word))
        return NULL;
    size_t len = 0;
    const char *nearest = opt_nearest(name, buf_str(&known), &len);
    if (!nearest)
        return mem_printf("unknown key \"%.100s\"", name);
    return mem_printf("unknown key \"%.100s\"; did you mean \"%.*s\"?", name, (int)len, nearest);
}

char *ini_keys_explain_variable(const char *name)
{
    const char *key = ini_keys_find("", name)->name;
    if (!key || strcmp(key, name) != 0)
        return NULL;
    return mem_printf("%s is in [env], so it is a variable; the setting belongs in [testmesh]",
                      key);
}

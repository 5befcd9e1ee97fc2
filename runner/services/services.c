/* The generated table of servers that can run beside tests, and conversions between their names and
 * sets. In a set, bit i stands for row i. */
#include "runner/services/services.h"

#include "proto/base/buf.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>
#include <strings.h>

static const struct service services[] = {
#include <services.inc>
};

static_assert(countof(services) <= 31, "a set has 32 bits, and the last is SERVICE_BUILD_TOOLS");

const struct service *service_all(size_t *count)
{
    *count = countof(services);
    return services;
}

uint32_t service_find(const char *name)
{
    for (size_t i = 0; i < countof(services); i++) {
        const char *const *alias = services[i].aliases;
        while (*alias && strcasecmp(name, *alias) != 0)
            alias++;
        if (*alias || strcasecmp(name, services[i].name) == 0)
            return 1u << i;
    }
    return 0;
}

int service_read_set(const char *text, uint32_t *set, struct err *err)
{
    owned_mem char *copy = mem_strdup(text);
    *set = 0;
    for (char *rest = copy; rest;) {
        const char *name = strsep(&rest, ", \t\r\n\"'[]");
        if (*name != '\0' && strcasecmp(name, "none") != 0 && !service_find(name)) {
            owned_mem char *known = service_name_set(UINT32_MAX);
            return err_set(err, ERR_INVALID, "names the unknown service \"%.60s\"; known are %s",
                           name, known);
        }
        *set |= service_find(name);
    }
    return 0;
}

char *service_name_set(uint32_t set)
{
    owned_buf names = BUF_INIT;
    for (size_t i = 0; i < countof(services); i++)
        if (set >> i & 1)
            buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", services[i].name);
    return mem_strdup(buf_str(&names));
}
